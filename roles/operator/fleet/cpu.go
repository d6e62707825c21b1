package fleet

import (
	"errors"
	"fmt"
	"time"
)

// ErrNoProcessorTime means that the system does not report the CPU time of
// other processes.
var ErrNoProcessorTime = errors.New("processor time of other processes is not known on this system")

// ProcessorTimes returns the CPU time of every running process by name. If a
// process has ended, it returns an error that quotes the end of its log.
func (f *Fleet) ProcessorTimes() (map[string]time.Duration, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := make(map[string]time.Duration, len(f.nodes))
	for _, p := range f.nodes {
		select {
		case <-p.done:
			return nil, fmt.Errorf("%s has ended (%v):\n%s", p.name, p.err, lastLines(p.log.Name(), 6))
		default:
		}
		used, err := ProcessorTime(p.cmd.Process.Pid)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", p.name, err)
		}
		out[p.name] = used
	}
	return out, nil
}
