package health

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/node/nodestate"
	"statnet/wire"
)

// Wait is something for which a change of proof keys waits. Its texts have no figures that change while it lasts.
type Wait struct {
	For    string // a node's path, or "the backup"
	Reason string
	Remedy string // "" if it ends by itself
}

// TheBackup is [Wait.For] of a ward's backup.
const TheBackup = "the backup"

// A gateway's report is a few seconds old when the keys change. Gateways begin to prove an epoch within half a minute of its
// end, so around that time the report that nothing is pending is no evidence.
const (
	beforeEpochEnd = 5 * time.Second
	afterEpochEnd  = 35 * time.Second
)

// GatewayWaits returns the gateways that could lose signed epochs if the proof keys were replaced now.
func (c *Cluster) GatewayWaits(s *fsm.State, now time.Time) (waits []Wait) {
	if !s.Proofs() { // no gateway has signed an epoch
		return nil
	}
	const epoch = record.WindowGrain * time.Second
	isEpochEnding := now.Add(beforeEpochEnd).Sub(now.Add(beforeEpochEnd).Truncate(epoch)) < beforeEpochEnd+afterEpochEnd
	for _, g := range s.Cluster().Gateways {
		n := c.Gateway(g.ID)
		if g.Removed || !maySign(s, n.Path, now) {
			continue
		}
		switch w := (Wait{For: n.Path}); {
		case !n.Running():
			w.Reason, w.Remedy = "it is away, and may have signed epochs that the new keys would void", c.awayRemedy(n)
			waits = append(waits, w)
		case n.commits != wire.CommitsDecided.String():
			w.Reason, w.Remedy = describePending(n)
			waits = append(waits, w)
		case isEpochEnding:
			w.Reason = epochUnderWay
			waits = append(waits, w)
		}
	}
	return waits
}

// maySign reports whether a gateway may have signed a SAMPLE that a BATCH could accept, or may soon do so. That
// includes one that seems never to have run, because its first SAMPLEs may only await a BATCH.
func maySign(s *fsm.State, gateway string, now time.Time) bool {
	_, isSuspended := s.Suspended(gateway)
	isRecent := func(x fsm.Stay) bool { return x.To > uint64(now.Add(-fsm.MaxSampleAge).Unix()) }
	return !isSuspended && slices.ContainsFunc(s.StaysAt(gateway), isRecent)
}

const epochUnderWay = "it has an epoch under way"

// describePending says why an attached gateway has not reported that all its SAMPLEs are decided.
func describePending(n Node) (reason, remedy string) {
	switch {
	case n.Importing():
		return "it is " + nodestate.ImportingPrefix, ""
	case n.CatchingUp != nil:
		return "it is catching up; statnet status shows how far it is", ""
	case n.is(nodestate.OK, nodestate.NotCommitted):
		return epochUnderWay, ""
	}
	return cli.Printable(n.Health), n.Remedy
}

// awayRemedy says how to get a gateway back and, only as the last resort, how to do without it.
func (c *Cluster) awayRemedy(n Node) string {
	if n.AwaitedServer() != "" {
		return c.remedyFor(n)
	}
	file := "remove-" + n.ID() + ".json"
	return c.startRemedy(n) +
		"\nif its disk or card has died, restore it on a new one from its backup file: sudo statnet restore FILE" +
		"\nonly if it cannot be restored, remove it, which takes all its recordings out of later results: " +
		c.operatorCommand("roster propose --remove "+n.Path+" --out "+cli.QuotePath(file)) + " && " + c.operatorCommand("roster approve "+cli.QuotePath(file))
}

// operatorCommand returns a command for the operator that has polled the cluster.
func (c *Cluster) operatorCommand(args string) string {
	switch ward := filepath.Dir(c.wardDir); {
	case c.wardDir != "":
		return wardCommand(ward, args)
	case c.operatorFile != "":
		return "statnet " + args + " --config " + cli.QuotePath(c.operatorFile)
	}
	return "as an operator: statnet " + args
}

func wardCommand(ward, args string) string {
	if sudo := nodeconfig.Sudo(ward); sudo != "" {
		return sudo + "statnet " + args
	}
	return "statnet " + args + " --config " + cli.QuotePath(filepath.Join(ward, nodeconfig.OperatorLink, "node.yaml"))
}

// CeremonyCommand returns the command that replaces the lost proof keys of the ward in a folder.
func CeremonyCommand(ward string, lost record.Hash) string {
	return wardCommand(ward, ceremonyAfter(lost))
}

// ceremonyAfter names a folder that cannot hold the ceremony of the lost keys themselves.
func ceremonyAfter(lost record.Hash) string {
	return fmt.Sprintf("ceremony run keys-after-%x", lost[:4])
}

// WithoutProofKeys returns a server that needs a new ceremony, and whether there is one.
func (c *Cluster) WithoutProofKeys() (Node, bool) {
	return c.find(func(n Node) bool { return n.is(nodestate.NoProofKeys) })
}

// KeyWaits returns what keeps the servers from answering under a collective key that is proven with the ledger's proof keys.
func (c *Cluster) KeyWaits(s *fsm.State) (waits []Wait) {
	k, ok := s.CurrentKey()
	isProven := ok && k.Proofs == s.Manifest()
	for _, n := range c.Nodes {
		switch {
		case n.Role != config.RoleServer:
		case !isProven && !n.Running():
			waits = append(waits, Wait{n.Path, "it is unreachable, and the new collective key needs every server", n.Remedy})
		case isProven && n.Running() && parseNumber(n.Detail["key_epoch"]) < k.Generation:
			waits = append(waits, Wait{n.Path, "it has yet to load its share of key generation " + strconv.FormatUint(k.Generation, 10), ""})
		}
	}
	if !isProven {
		waits = append(waits, Wait{"the servers", "they are generating a collective key with the new proof keys", ""})
	}
	return waits
}

// AskForBackup returns the state of the ward's backup for any of its operators, or nil if the cluster has no backup.
func (c *Cluster) AskForBackup(ctx context.Context, n *node.Node) *Backup {
	if nodeconfig.IsOnCoordinator(n.Config.Dir) { // its issuer keeps only deposits
		return nil
	}
	if _, b := c.AskIssuer(ctx, n); b.kind() != backupNone {
		return b
	}
	if n.Config.Issuer.On() || !n.IsBesideWard() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	b := &Backup{Health: issuerIsSilent}
	if status, err := n.Issuer().Status(ctx); err == nil {
		r := backup.ReportIn(status.Detail)
		if b.Dir = r.Dir; r.Dir == "" || r.IsInDataDir {
			return nil
		}
		b.judge(c, r, nodeconfig.Service{}, time.Now())
	}
	b.Remedy = "on the ward's computer: sudo statnet status"
	return b
}
