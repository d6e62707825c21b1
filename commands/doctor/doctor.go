// Package doctor checks what a node needs from its machine before anything else
// can work, and says for each thing what to do.
//
//	node.yaml ──▶ files · certificate · clock · disk · ports · who can be reached · Bluetooth ──▶ OK | WARN | FAIL, next step
//	running gateway ──radio.json in data_dir──▶ its patches ─────────────────────────────┘
//
// It changes nothing, proves nothing about the cluster (`statnet status` asks
// that), and may run beside a running node. It asks verifiers who belongs to the
// cluster now, then connects to each and hangs up.
package doctor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/host"
)

// Level is how a check ended.
type Level string

// The levels.
const (
	OK   Level = "OK"
	Warn Level = "WARN"
	Fail Level = "FAIL"
)

// Line is one check.
type Line struct {
	Level Level  `json:"level"`
	Check string `json:"check"`
	Found string `json:"found"`
	Next  string `json:"next,omitempty"` // what to do; "" when all is well
}

// Doctor examines one node.
type Doctor struct {
	Node    *config.Node
	Cluster *config.Cluster

	system bool // node.yaml is that of the machine's service
	joined bool // cluster.yaml does not list the node

	root   string // where /proc and /sys are; "" outside tests
	now    func() time.Time
	dial   func(ctx context.Context, address string) error
	synced func() (bool, error)                                     // by a time server
	free   func(path string) (bytes uint64, percent int, err error) // room where path is
	bluez  func(ctx context.Context, number int) (adapter, error)   // as bluetoothd manages it
}

// New is a Doctor that asks this machine.
func New(node *config.Node, cluster *config.Cluster) *Doctor {
	return &Doctor{Node: node, Cluster: cluster, system: service(node.File), now: time.Now, dial: dialTCP, synced: host.ClockSynchronised, free: host.DiskFree,
		bluez: openAdapter}
}

// Examine runs every check and returns the lines in a fixed order.
func (d *Doctor) Examine(ctx context.Context) []Line {
	lines := []Line{{OK, "configuration", d.Node.File + ", role " + d.Node.Role, ""}, d.keys(), d.files(), d.certificate(), d.clock(), d.disk()}
	lines = slices.Concat(lines, d.journal(), d.hostNames(), d.ports(ctx))
	lines = append(lines, d.reachable(ctx)...)
	if d.radioPatches() > 0 {
		lines = append(lines, d.bluetooth(ctx)...)
	}
	return append(lines, d.waitingPatches(ctx)...)
}

func (d *Doctor) radioPatches() (n int) {
	for _, p := range d.Node.Patches {
		if p.Radio() {
			n++
		}
	}
	return n
}

func rows(lines []Line) cli.Rows {
	r := cli.Rows{Head: []string{"", "CHECK", "FOUND"}}
	for _, l := range lines {
		r.Add(l.Level, l.Check, l.Found)
		if l.Next != "" {
			r.Notes = append(r.Notes, fmt.Sprintf("%s %s, next: %s", l.Level, l.Check, l.Next))
		}
	}
	return r
}

// verdict is the error of a run with a FAIL, nil without.
func verdict(lines []Line) error {
	bad := slices.DeleteFunc(slices.Clone(lines), func(l Line) bool { return l.Level != Fail })
	if len(bad) == 0 {
		return nil
	}
	return &cli.Error{Code: cli.Unavailable, What: fmt.Sprintf("%d of %d checks failed", len(bad), len(lines)),
		Cause: bad[0].Check + ": " + bad[0].Found, Next: bad[0].Next}
}
