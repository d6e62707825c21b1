//go:build e2e && linux

package bluez

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/store"
)

const (
	nodeFile      = "/etc/statnet/node.yaml"
	flushInterval = 3 * time.Second
)

// patch is the number N of patch-N, which the patient p-000N wears.
type patch int

func (p patch) id() string      { return fmt.Sprintf("patch-%d", p) }
func (p patch) patient() string { return fmt.Sprintf("p-%04d", p) }

// entry returns the patch's line in node.yaml, with further keys such as ", paired: true".
func (p patch) entry(s *strap, keys string) string {
	return fmt.Sprintf("  - {id: %s, patient: %s, address: %q, address_type: public, profile: polar-pmd%s}\n", p.id(), p.patient(), s.public, keys)
}

// installGateway creates a cluster in /tmp/ward and installs its gateway, as the manual describes.
// The node file stays as init writes it, except for the patches and a short flush interval.
func installGateway(t *testing.T, entries ...string) {
	t.Helper()
	const withoutProofs = "$(statnet init --help | grep -q -e --proofs && echo --proofs=false)" // 0.11 lacks the flag
	shell(t, fmt.Sprintf("statnet init /tmp/ward --gateways 1 --servers 1 --verifiers 1 --patients %d %s", max(len(entries), 1), withoutProofs))
	replaceInFile(t, "/tmp/ward/gw-1/node.yaml", `(?m)^flush_interval:.*`, "flush_interval: "+flushInterval.String())
	if len(entries) > 0 {
		replaceInFile(t, "/tmp/ward/gw-1/node.yaml", `(?m)^patches: \[\].*\n`, "patches:\n"+strings.Join(entries, ""))
	}
	shell(t, "statnet install /tmp/ward/gw-1")
}

func replaceInFile(t *testing.T, file, pattern, replacement string) {
	t.Helper()
	text, err := os.ReadFile(file)
	check(t, err)
	expression := regexp.MustCompile(pattern)
	check(t, unless(expression.Match(text), "%s has no match for %s:\n%s", file, pattern, text))
	check(t, os.WriteFile(file, expression.ReplaceAllLiteral(text, []byte(replacement)), 0))
}

// gatewayProcesses returns the process IDs of the gateway's service: the gateway and its radio child.
func gatewayProcesses() (pids []int) {
	list, _ := os.ReadFile("/sys/fs/cgroup/system.slice/statnet-gateway.service/cgroup.procs")
	for _, field := range strings.Fields(string(list)) {
		pid, _ := strconv.Atoi(field)
		pids = append(pids, pid)
	}
	slices.Sort(pids)
	return pids
}

// wantNoCapabilities checks that the gateway and its radio child are not root, and have no capability in any set.
func wantNoCapabilities(t *testing.T) {
	t.Helper()
	pids := gatewayProcesses()
	check(t, unless(len(pids) == 2, "the service has the processes %v, want a gateway and a radio child", pids))
	for _, pid := range pids {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		check(t, err)
		for _, set := range []string{"CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb"} {
			check(t, unless(strings.Contains(string(status), set+":\t0000000000000000\n"), "want an empty %s in:\n%s", set, status))
		}
		check(t, unless(!strings.Contains(string(status), "Uid:\t0\t"), "process %d runs as root", pid))
	}
	t.Logf("processes %v are not root and have no capabilities", pids)
}

// linkStatus is the running gateway's report on a patch.
type linkStatus struct {
	ID, State     string
	Up, Encrypted bool
}

// awaitStatus waits until the gateway's report about the patch satisfies a condition.
func (p patch) awaitStatus(t *testing.T, what string, holds func(linkStatus) bool) (status linkStatus) {
	t.Helper()
	await(t, p.id()+" "+what, func() error {
		var report struct{ Patches []linkStatus }
		text, err := os.ReadFile("/var/lib/statnet/radio.json")
		if err := errors.Join(err, json.Unmarshal(text, &report)); err != nil {
			return err
		}
		for _, status = range report.Patches {
			if status.ID == p.id() && holds(status) {
				return nil
			}
		}
		return fmt.Errorf("the gateway reports %s", text)
	})
	return status
}

// recording holds the gateway's stored data about a patient.
type recording struct {
	beats  []ecg.Beat
	gaps   []store.Gap
	strips []strip.Strip
}

// stored reads a copy of the store. The gateway is suspended while the copy is made.
func (p patch) stored(t *testing.T) (r recording) {
	t.Helper()
	signal := func(s unix.Signal) {
		for _, pid := range gatewayProcesses() {
			unix.Kill(pid, s)
		}
	}
	signal(unix.SIGSTOP)
	data, err := os.ReadFile("/var/lib/statnet/gateway.db")
	signal(unix.SIGCONT)
	check(t, errors.Join(err, os.RemoveAll("/tmp/copy"), os.Mkdir("/tmp/copy", 0o700), os.WriteFile("/tmp/copy/gateway.db", data, 0o600)))
	st, err := store.Open("/tmp/copy/gateway.db", store.Options{})
	check(t, err)
	defer st.Close()
	if r.gaps, err = st.Gaps(p.patient()); errors.Is(err, store.ErrPatient) {
		return r
	}
	check(t, errors.Join(err,
		st.Beats(p.patient(), 0, math.MaxInt64, func(b ecg.Beat) error { r.beats = append(r.beats, b); return nil }),
		st.EachStrip(p.patient(), func(s strip.Strip) error { r.strips = append(r.strips, s); return nil })))
	return r
}

// between returns the beats in a half-open range.
func (r recording) between(from, to time.Time) []ecg.Beat {
	return slices.DeleteFunc(slices.Clone(r.beats), func(b ecg.Beat) bool { return b.At < from.UnixMicro() || b.At >= to.UnixMicro() })
}

// awaitBeats waits until the gateway has stored five beats that are later than this call.
func (p patch) awaitBeats(t *testing.T) (r recording) {
	t.Helper()
	from := time.Now()
	time.Sleep(5*rr + flushInterval) // reading the store is expensive, and cannot succeed earlier
	await(t, "the gateway stores new beats of "+p.id(), func() error {
		r = p.stored(t)
		n := len(r.between(from, time.Now()))
		report, _ := os.ReadFile("/var/lib/statnet/radio.json")
		return unless(n >= 5, "it has stored %d, and reports %s", n, report)
	})
	return r
}

// awaitEncryptedBeats is awaitBeats for a link that the gateway must report as encrypted.
func (p patch) awaitEncryptedBeats(t *testing.T) recording {
	t.Helper()
	p.awaitStatus(t, "is connected with encryption", func(s linkStatus) bool { return s.Up && s.Encrypted })
	return p.awaitBeats(t)
}

// wantNoLoss checks that the recording has no gap, and that each beat follows the previous one
// after the strap's RR interval, to within one sample.
func (r recording) wantNoLoss(t *testing.T) {
	t.Helper()
	check(t, unless(len(r.gaps) == 0, "the recording has gaps: %+v", r.gaps))
	for i := 1; i < len(r.beats); i++ {
		got := time.Duration(r.beats[i].At-r.beats[i-1].At) * time.Microsecond
		check(t, unless((got-rr).Abs() <= time.Second/rateHz, "beat %d of %d follows after %v, want %v", i, len(r.beats), got, rr))
	}
	t.Logf("the store has %d consecutive beats, %v apart, and no gap", len(r.beats), rr)
}

// wantNothingSince checks that the recording has neither a beat nor an ECG sample after a time.
func (r recording) wantNothingSince(t *testing.T, from time.Time) {
	t.Helper()
	beats := r.between(from, time.Now().Add(time.Hour))
	check(t, unless(len(beats) == 0, "the gateway has stored %d beats since %v, want none", len(beats), from.Format(time.TimeOnly)))
	for _, s := range r.strips {
		end := time.UnixMicro(s.From + int64(len(s.Microvolts))*1e9/s.RateMilliHz)
		check(t, unless(end.Before(from), "the gateway has stored ECG until %v, want none since %v", end, from))
	}
}
