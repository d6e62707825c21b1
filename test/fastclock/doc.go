// Package fastclock runs unchanged programs on a shared clock that skips the time in which they all
// wait. Computing takes as long as ever, so a slow machine mostly slows the clock.
//
//	Build: the program + an overlay of Go's standard library ─▶ a binary that maps the file
//	                                                              │ time skipped ▲ │ busy since
//	Start: a pacer that advances the clock every millisecond ─────┴── the file ──┴─┘
//
// The overlay is generated from the local GOROOT. It changes Go's clocks and timers, CLOCK_BOOTTIME
// and the modification times of files. It needs linux/amd64, and has these limits:
//
//   - The clock is the file [Path], because a gateway's radio process gets no environment. Each run
//     therefore needs a mount namespace of its own.
//   - The timers of TCP, adjtimex, CPU times and other programs stay real.
//   - A process that waits for a core does not hold the clock. Other work on the machine therefore
//     causes timeouts of a few seconds, such as Raft's.
//   - Durations are inflated, so a test must judge no latency. File times can be a second early.
//   - A run must end within 5.8 real hours, and its dates must not fall into those hours.
package fastclock

// Path is the file through which the programs share the clock.
const Path = "/run/statnet-clock"
