// Package node opens what every process of a cluster needs before it can be
// anything: its configuration, its identity and keys, the roster, the pinned
// first record of the ledger, and connections to the verifiers.
//
//	configuration, ─▶ Open ─┬─ GENESIS, cluster.yaml   ─▶ checked against each other
//	roster, GENESIS         ├─ certificate, record key ─▶ checked against the roster
//	                        └─ Dialer ─▶ Verifiers (as one), Follower (checked ledger)
package node

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/he"
	"statnet/crypto/pki"
	"statnet/crypto/zk"
	"statnet/internal/disk"
	"statnet/internal/host"
	"statnet/internal/node/clock"
	"statnet/internal/node/nodeconfig"
	"statnet/internal/node/proofkeys"
	"statnet/internal/node/quorum"
	"statnet/wire"
)

// Node is an opened node. Its fields are read only.
type Node struct {
	// OnReload, if set before Maintain, checks a node.yaml that is read again, and returns the function
	// that makes the role take it over.
	OnReload func(next *config.Node) (apply func(context.Context) error, err error)

	Config      *config.Node
	Cluster     *config.Cluster
	Genesis     []byte      // leaf 0
	Origin      string      // of the ledger
	Policy      note.Policy // whose signatures make a checkpoint
	Credentials pki.Credentials
	Key         *pki.RecordKey
	Dialer      *wire.Dialer
	Verifiers   *Verifiers
	HE          *he.Context
	ZK          *zk.Keys         // that NODE.yaml names; nil if it names none
	Proofs      *proofkeys.Store // those, and what the ledger has started since
	Clock       *clock.Clock     // certificates are judged by its Now
	Log         *slog.Logger

	live        atomic.Pointer[ledger]  // see Follow
	seen        atomic.Pointer[view]    // what OpenEnrolled read; nil once the own ledger has as much
	entry       *record.GenesisVerifier // see Entry
	setup       *nodeconfig.Setup       // what the command line gave; nil without one
	maintenance *maintenance            // nil unless Maintain began
	unread      error                   // why the renewed certificate is not used; nil if it is, or there is none
}

// Open checks that everything a node was given belongs together: GENESIS is the
// one of the cluster, the certificate names this node and comes from a root of
// the cluster, the roster lists this node's key. It connects to nothing.
// A node that cluster.yaml does not list is a *NotListedError; OpenEnrolled asks
// the ledger about it.
func Open(cfg *config.Node, cluster *config.Cluster, genesis []byte, log *slog.Logger) (*Node, error) {
	n, err := open(cfg, cluster, genesis, log)
	if err == nil {
		err = n.Listed()
	}
	if err != nil {
		return nil, err
	}
	return n, nil
}

// open is Open, whatever cluster.yaml lists.
func open(cfg *config.Node, cluster *config.Cluster, genesis []byte, log *slog.Logger) (*Node, error) {
	n, err := check(cfg, cluster, genesis)
	if err != nil {
		return nil, err
	}
	if err := disk.MakeFolder(cfg.DataDir); err != nil {
		return nil, fmt.Errorf("data_dir %s: cannot be made, e.g. data_dir: data: %w", cfg.DataDir, err)
	}
	n.Log = log
	if n.unread != nil {
		log.Warn("the renewed certificate cannot be read, the one before is used", "err", n.unread)
	}
	if n.ZK != nil && n.ZK.Insecure() {
		log.Warn(InsecureProofs, "manifest", cfg.Proofs.Manifest)
	}
	n.Dialer = wire.NewDialer(wire.DialerConfig{Credentials: n.Credentials, Addresses: addresses(cluster), Log: log, Rules: fsm.Version})
	n.Verifiers = newVerifiers(n.Dialer, n.Live, cfg.Path())
	n.Proofs = n.proofKeys()
	return n, nil
}

// Check is Open without a data directory and without a dialler, for
// `statnet config validate`: what it accepts, a node starts with, once it is
// enrolled (see Listed).
func Check(cfg *config.Node, cluster *config.Cluster, genesis []byte) (*Node, error) {
	if err := host.Writable(cfg.DataDir); err != nil {
		return nil, fmt.Errorf("data_dir %s: %w; e.g. data_dir: /var/lib/statnet", cfg.DataDir, err)
	}
	return check(cfg, cluster, genesis)
}

// Listed reports whether cluster.yaml lists the node as its NODE.yaml says;
// otherwise the ledger must.
func (n *Node) Listed() error {
	has, _ := n.Cluster.RecordKey(n.Config.Path())
	if bytes.Equal(has, n.Key.Public()) {
		return nil
	}
	return &NotListedError{Path: n.Config.Path(), Key: n.Key.Public(), File: n.Config.Keys.RecordKeyFile, Has: has}
}

func check(cfg *config.Node, cluster *config.Cluster, genesis []byte) (*Node, error) {
	n := &Node{Config: cfg, Cluster: cluster, Genesis: genesis, Origin: record.Origin(cluster.Name, genesis)}
	if err := n.openGenesis(); err != nil {
		return nil, err
	}
	if err := n.openIdentity(); err != nil {
		return nil, err
	}
	var err error
	if n.HE, err = he.New(he.Std4096()); err != nil {
		return nil, err
	}
	if id := n.HE.ID(); !bytes.Equal(id[:], cluster.Params) {
		return nil, fmt.Errorf("%s: params %s: this program has parameter set %x", cfg.Cluster, cluster.Params, id)
	}
	if err := n.openProofs(); err != nil {
		return nil, err
	}
	return n, nil
}

// Close breaks the connections and ends what Maintain began. What a command has written with
// sudo belongs to the owner of the data directory from then on.
func (n *Node) Close() error {
	if n.maintenance != nil {
		n.maintenance.close()
	}
	return errors.Join(n.Dialer.Close(), disk.KeepOwner(n.Config.DataDir))
}

// ErrOtherCluster reports a cluster.yaml that the ledger did not begin with.
var ErrOtherCluster = errors.New("not the file that")

// openGenesis lets the rules themselves decide: they accept one first record for
// a cluster.yaml.
func (n *Node) openGenesis() error {
	e, err := record.Decode(n.Genesis)
	if err != nil {
		return fmt.Errorf("%s is no ledger record: %w", n.Config.Genesis, err)
	}
	g, ok := e.Payload.(*record.Genesis)
	if !ok {
		return fmt.Errorf("%s is a ledger record, but not the first one: %s", n.Config.Genesis, e.Type)
	}
	// The commonest mistake first: one of the two files was edited, or comes from
	// another cluster.
	if g.Cluster != n.Cluster.Digest {
		return fmt.Errorf("%s (SHA-256 %x…) is %w %s was made for (SHA-256 %x…): one of them was changed, or is of another cluster; both are the same bytes on every node",
			n.Config.Cluster, n.Cluster.Digest[:8], ErrOtherCluster, n.Config.Genesis, g.Cluster[:8])
	}
	command, err := record.Command(n.Genesis)
	if err == nil {
		_, err = fsm.New(n.Cluster).Step(0, command)
	}
	if err != nil {
		return fmt.Errorf("%s is not the first record of this cluster's ledger: %w", n.Config.Genesis, err)
	}
	n.Policy = receipt.PolicyOf(n.Origin, g)
	return nil
}

func (n *Node) openIdentity() error {
	keys := n.Config.Keys
	n.Clock = clock.Open(n.Config.DataDir)
	renewed := filepath.Join(n.Config.DataDir, RenewedFile)
	n.unread = pki.Unread(renewed)
	creds, err := pki.LoadCredentialsAt(pki.Newest(keys.Certificate, renewed), keys.TLSKeyFile, keys.Root, n.Clock.Now)
	if err != nil {
		return errors.Join(clockHint(err), n.unread)
	}
	var roots []string
	for _, r := range n.Cluster.Roots {
		roots = append(roots, hex.EncodeToString(r))
	}
	if err := creds.CheckRoots(roots); err != nil {
		return err
	}
	path := n.Config.Path()
	if creds.Identity.Cluster != n.Cluster.Name || creds.Identity.Path() != path {
		return fmt.Errorf("%s is the certificate of %s, this node is %s of %s", keys.Certificate, creds.Identity.URI(), path, n.Cluster.Name)
	}
	key, err := pki.LoadRecordKey(keys.RecordKeyFile, path)
	if err != nil {
		return err
	}
	n.Credentials, n.Key = creds, key
	return nil
}

// clockHint says of a certificate that is not valid yet what it nearly always
// means: this machine does not know the time.
func clockHint(err error) error {
	if !errors.Is(err, pki.ErrNotYetValid) {
		return err
	}
	return fmt.Errorf("%w; this machine's clock is behind: wait until it is set from the network (timedatectl), or set it", err)
}

func addresses(cluster *config.Cluster) map[string]string {
	out := map[string]string{}
	for _, m := range cluster.Members() {
		if m.Address != "" {
			out[m.Path()] = m.Address
		}
	}
	return out
}

// Follower returns this node's checked copy of the ledger, kept in its data
// directory, beginning with another verifier than its neighbours do.
func (n *Node) Follower() (*chain.Follower, error) {
	return n.follower(n.ledgerFile())
}

func (n *Node) ledgerFile() string { return filepath.Join(n.Config.DataDir, "ledger.db") }

// follower is Follower with another file; "" keeps nothing.
func (n *Node) follower(file string) (*chain.Follower, error) {
	var sources []chain.Source
	for _, v := range quorum.From(n.Config.Path(), n.Cluster.Verifiers) {
		sources = append(sources, n.source(v.ID))
	}
	later := func(v record.GenesisVerifier) chain.Source {
		n.Dialer.SetAddress(config.RoleVerifier+"/"+v.ID, v.Address)
		return n.source(v.ID)
	}
	var f *chain.Follower
	forked := func(err error) { KeepFork(n.evidenceDir(), n.Origin, f.Policy, n.Log, err) }
	f, err := chain.NewFollower(chain.FollowerConfig{
		Genesis: n.Genesis, Cluster: n.Cluster, Sources: sources, Later: later,
		Forked: forked, Evidence: n.evidence(),
		File: file, Log: n.Log,
	})
	if err != nil {
		return nil, err
	}
	n.Follow(f)
	return f, nil
}

// WireError gives the errors of the ledger their code on the wire; nil for
// errors that shall not leave the process.
func WireError(err error) *wire.Error {
	if r, ok := fsm.AsRefusal(err); ok {
		return wire.NewError(string(r.Code), "%s", r.Error())
	}
	switch {
	case errors.Is(err, chain.ErrUnavailable), errors.Is(err, chain.ErrStopped):
		return wire.NewError(wire.CodeUnavailable, "%v", err)
	case errors.Is(err, chain.ErrRate):
		return wire.NewError(wire.CodeRate, "%v", err)
	case errors.Is(err, chain.ErrDiskLow):
		return wire.NewError(wire.CodeDiskLow, "%v", err)
	case errors.Is(err, chain.ErrNotFound), errors.Is(err, chain.ErrNotCosigned):
		return wire.NewError(wire.CodeNotFound, "%v", err)
	case errors.Is(err, chain.ErrTicket):
		return wire.NewError(wire.CodeStale, "%v", err)
	}
	return nil
}
