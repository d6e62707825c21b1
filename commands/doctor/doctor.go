// Package doctor checks that a machine meets the requirements of its node, and gives advice for
// each problem.
//
//	node.yaml ──▶ files · certificate · clock · disk · databases · ports · connections · Bluetooth ──▶ OK | WARN | FAIL, next step
//	running gateway ──radio.json in data_dir──▶ its patches ─────────────────────────────────────────┘
//
// It changes nothing and does not disturb a running node, but a stopped node cannot start while its
// databases are checked. It does not check the health of the cluster,
// as `statnet status` does: it asks the verifiers for the current members, and only tests that each
// accepts a TCP connection.
package doctor

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/host"
)

// Level is the outcome of a check.
type Level string

// The levels.
const (
	OK   Level = "OK"
	Warn Level = "WARN"
	Fail Level = "FAIL"
)

// Line is the result of one check.
type Line struct {
	Level Level  `json:"level"`
	Check string `json:"check"`
	Found string `json:"found"`
	Next  string `json:"next,omitempty"` // advice; "" if Level is OK
}

// Doctor examines one node.
type Doctor struct {
	Node    *config.Node
	Cluster *config.Cluster

	move   config.WardMove
	system bool // node.yaml is that of the machine's service
	joined bool // cluster.yaml does not list the node

	bits   int    // of this program's addresses
	root   string // where /proc and /sys are; "" outside tests
	now    func() time.Time
	dial   func(ctx context.Context, address string) error
	synced func() (bool, error)                                     // whether a time server sets the clock
	free   func(path string) (bytes uint64, percent int, err error) // free space on the disk of path
	bluez  func(ctx context.Context, name string) (adapter, error)  // as bluetoothd manages it
}

// New returns a Doctor that examines this machine.
func New(node *config.Node, cluster *config.Cluster) *Doctor {
	return &Doctor{Node: node, Cluster: cluster, move: node.WardMove(cluster), system: isSystemConfig(node.File), bits: strconv.IntSize, now: time.Now, dial: dialTCP, synced: host.ClockSynchronised, free: host.DiskFree,
		bluez: openAdapter}
}

// Examine runs every check and returns the lines in a fixed order.
func (d *Doctor) Examine(ctx context.Context) []Line {
	lines := []Line{{OK, "configuration", d.Node.File + ", role " + d.Node.Role, ""}, d.checkKeys(), d.checkFiles(), d.checkCertificate(), d.checkClock(ctx), d.checkDisk()}
	lines = slices.Concat(lines, d.checkStreams(ctx), d.checkQuotas(), d.checkDivergence(), d.checkDatabases(), d.checkWordSize(), d.checkLedgerSize(), d.checkJournal(), d.checkHostNames(), d.checkPorts(ctx))
	lines = append(lines, d.checkConnections(ctx)...)
	if d.countRadioPatches() > 0 {
		lines = append(lines, d.checkBluetooth(ctx)...)
	}
	return append(lines, d.checkPatients(ctx)...)
}

func (d *Doctor) countRadioPatches() (n int) {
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

// failureError returns an error if any check failed.
func failureError(lines []Line) error {
	bad := slices.DeleteFunc(slices.Clone(lines), func(l Line) bool { return l.Level != Fail })
	if len(bad) == 0 {
		return nil
	}
	return &cli.Error{Code: cli.Unavailable, What: fmt.Sprintf("%d of %d checks failed", len(bad), len(lines)),
		Cause: bad[0].Check + ": " + bad[0].Found, Next: bad[0].Next}
}
