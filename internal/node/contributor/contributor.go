// Package contributor is a node's part in making the keys of the proofs, while it runs:
// an operator's machine carries the files (statnet ceremony run).
//
//	Turn    ─▶ statnet ceremony contribute: a process that takes the turn, and forgets its secret
//	Turn    ─▶ statnet ceremony seal: replays the whole transcript, which gives the keys
//	Approve ─▶ signature, if the keys are those, and this node's own turns are in them
//
// One thing is done at a time, in the background and at the lowest priority. Who asks
// comes back to hear how far it is.
package contributor

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/zk"
	"statnet/crypto/zk/ceremony"
	"statnet/internal/host"
	"statnet/internal/node"
	"statnet/internal/node/proofkeys"
	"statnet/wire"
)

// Config is what a Contributor needs of its node.
type Config struct {
	Dir      string // data directory
	Origin   string // of the ledger
	Signer   record.Signer
	View     func(look func(*fsm.State)) // the own copy of the ledger
	Keys     *proofkeys.Store
	Insecure bool // test keys are accepted
	Now      func() time.Time
	Log      *slog.Logger
	// Run is `statnet ceremony WHAT DIR` in a process of its own.
	Run func(ctx context.Context, what, dir string) error
}

// NonceFile keeps a node's part of the beacons, in its data directory.
const NonceFile = "ceremony.nonce"

// replayed is a file beside keys that this node has computed itself. It holds the digest
// of the transcript.
const replayed = "replayed"

// maxFrom is how far from now proofs may begin: a week, and time to sign that.
const maxFrom = 8 * 24 * time.Hour

// Contributor takes a node's turns. It implements wire.CeremonyHandler.
type Contributor struct {
	Config
	dir  string // of the ceremony
	jobs chan *job

	mu   sync.Mutex
	last *job // the newest; guarded by mu
}

// job is one thing to do. Its result is there once done is closed.
type job struct {
	id   [32]byte // of the request
	do   func(ctx context.Context) (wire.Turn, error)
	done chan struct{}
	turn wire.Turn
	err  error
}

// Of is the Contributor of an opened node.
func Of(n *node.Node, view func(func(*fsm.State))) *Contributor {
	return New(Config{
		Dir: n.Config.DataDir, Origin: n.Origin, Signer: n.Key, View: view, Keys: n.Proofs, Insecure: n.Config.Proofs.Insecure,
		Now: n.Clock.Now, Log: n.Log, Run: process(n.Config.File),
	})
}

// process runs a command of statnet for the node of a NODE.yaml, at the lowest priority.
func process(file string) func(ctx context.Context, what, dir string) error {
	return func(ctx context.Context, what, dir string) error {
		program, err := os.Executable()
		if err != nil {
			return err
		}
		out, err := host.Background(ctx, program, "ceremony", what, dir, "--config", file).CombinedOutput()
		if err != nil {
			lines := strings.Split(strings.TrimSpace(string(out)), "\n")
			return fmt.Errorf("statnet ceremony %s: %w: %s", what, err, strings.Join(lines[max(0, len(lines)-3):], "; "))
		}
		return nil
	}
}

// New makes a Contributor, which works while Serve runs.
func New(cfg Config) *Contributor {
	return &Contributor{Config: cfg, dir: filepath.Join(cfg.Dir, "ceremony"), jobs: make(chan *job, 1)}
}

// Serve serves a listener, and does what is asked for there, until ctx ends.
func (c *Contributor) Serve(ctx context.Context, s *wire.Server, lis net.Listener) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.Go(func() error { return s.Serve(ctx, lis) })
	eg.Go(func() error { c.work(ctx); return nil })
	return eg.Wait()
}

func (c *Contributor) work(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case j := <-c.jobs:
			j.turn, j.err = j.do(ctx)
			if j.err != nil && ctx.Err() == nil {
				c.Log.Error("part in making the keys of the proofs not taken", "err", j.err)
			}
			close(j.done)
		}
	}
}

var errBusy = wire.NewError(wire.CodeRate, "still at work on what was asked for before")

// begun returns how far the newest request is, if it is this one. One that has failed is
// tried again when it is asked for again.
func (c *Contributor) begun(id [32]byte) (t wire.Turn, ok bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	j := c.last
	if j == nil {
		return t, false, nil
	}
	select {
	case <-j.done:
		if j.id != id {
			return t, false, nil
		}
		if j.err != nil {
			c.last = nil
		}
		return j.turn, true, refusal(j.err)
	default:
		if j.id != id {
			err = errBusy
		}
		return t, true, err
	}
}

// start has a request done in the background, after the one before.
func (c *Contributor) start(id [32]byte, do func(context.Context) (wire.Turn, error)) (wire.Turn, error) {
	j := &job{id: id, do: do, done: make(chan struct{})}
	select {
	case c.jobs <- j:
	default: // two operators at once
		return wire.Turn{}, errBusy
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = j
	return wire.Turn{}, nil
}

// refusal lets the reason reach the operator.
func refusal(err error) error {
	if err == nil {
		return nil
	}
	return wire.NewError(wire.CodeStale, "%v", err)
}

// Turn implements wire.CeremonyHandler: it takes this node's turn; once all are done it
// replays them.
func (c *Contributor) Turn(_ context.Context, transcript []byte, files []wire.CeremonyFile) (wire.Turn, error) {
	t, err := ceremony.Parse(transcript)
	if err == nil {
		c.View(func(s *fsm.State) { err = SameRoster(t.Head, s.Cluster()) })
	}
	if err != nil {
		return wire.Turn{}, refusal(err)
	}
	_, by, more := t.Due()
	if more && by.Path != c.Signer.Path() {
		return wire.Turn{}, wire.NewError(wire.CodeStale, "it is the turn of %s", by.Path)
	}
	id := sha256.Sum256(transcript)
	if turn, ok, err := c.begun(id); ok {
		return turn, err
	}
	if manifest := c.computed(id); manifest != nil {
		return wire.Turn{Manifest: manifest}, nil
	}
	if err := c.keepOnly(t); err != nil {
		return wire.Turn{}, err
	}
	missing, err := c.take(c.dir, files, ceremony.IsFile)
	if err != nil || len(missing) > 0 {
		return wire.Turn{Missing: missing}, err
	}
	return c.start(id, func(ctx context.Context) (wire.Turn, error) {
		if err := os.WriteFile(c.transcript(), transcript, 0o600); err != nil {
			return wire.Turn{}, err
		}
		if more {
			return c.contribute(ctx)
		}
		if err := t.Own(c.Signer.Path(), filepath.Join(c.Dir, NonceFile)); err != nil {
			return wire.Turn{}, err
		}
		return c.replay(ctx, id)
	})
}

// computed is the manifest of the keys that this node has computed from a transcript;
// nil if it has not.
func (c *Contributor) computed(transcript [32]byte) []byte {
	marks, err := filepath.Glob(filepath.Join(filepath.Dir(c.Keys.Folder(record.Hash{})), "*", replayed))
	for _, path := range marks {
		of, readErr := os.ReadFile(path)
		manifest, nameErr := hex.DecodeString(filepath.Base(filepath.Dir(path)))
		if errors.Join(err, readErr, nameErr) == nil && bytes.Equal(of, transcript[:]) {
			return manifest
		}
	}
	return nil
}

func (c *Contributor) transcript() string { return filepath.Join(c.dir, "transcript.json") }

// keepOnly forgets the files of an earlier ceremony.
func (c *Contributor) keepOnly(t *ceremony.Transcript) error {
	if b, err := os.ReadFile(c.transcript()); err == nil {
		if old, err := ceremony.Parse(b); err == nil && t.Continues(old) {
			return nil
		}
		if err := os.RemoveAll(c.dir); err != nil {
			return err
		}
	}
	return os.MkdirAll(c.dir, 0o700)
}

func (c *Contributor) contribute(ctx context.Context) (wire.Turn, error) {
	if err := c.Run(ctx, "contribute", c.dir); err != nil {
		return wire.Turn{}, err
	}
	after, err := os.ReadFile(c.transcript())
	return wire.Turn{Transcript: after}, err
}

// replay computes the keys from the transcript and keeps them. The files that they were
// made of are not needed any more.
func (c *Contributor) replay(ctx context.Context, transcript [32]byte) (wire.Turn, error) {
	if err := c.Run(ctx, "seal", c.dir); err != nil {
		return wire.Turn{}, err
	}
	keys := filepath.Join(c.dir, ceremony.KeysDir)
	text, err := os.ReadFile(filepath.Join(keys, zk.ManifestFile(record.Hash{}).Name))
	if err != nil {
		return wire.Turn{}, err
	}
	manifest := sha256.Sum256(text)
	folder := c.Keys.Folder(manifest)
	err = errors.Join(os.RemoveAll(folder), os.MkdirAll(filepath.Dir(folder), 0o700))
	if err == nil {
		err = os.WriteFile(filepath.Join(keys, replayed), transcript[:], 0o600)
	}
	if err == nil {
		err = os.Rename(keys, folder)
	}
	if err == nil {
		err = errors.Join(os.RemoveAll(c.dir), os.RemoveAll(c.inbox()))
	}
	return wire.Turn{Manifest: manifest[:]}, err
}

// Approve implements wire.CeremonyHandler: it signs the record that starts keys, if this
// node has computed them itself. Test keys come with the request, for nodes that accept
// those.
func (c *Contributor) Approve(_ context.Context, body []byte, files []wire.CeremonyFile) (wire.Turn, error) {
	b, err := c.startsKeys(body)
	if err != nil {
		return wire.Turn{}, refusal(err)
	}
	id := sha256.Sum256(body)
	if turn, ok, err := c.begun(id); ok {
		return turn, err
	}
	folder := c.Keys.Folder(record.Hash(b.Manifest))
	_, err = os.Stat(filepath.Join(folder, replayed))
	own := err == nil
	if !own && !c.Insecure {
		return wire.Turn{}, wire.NewError(wire.CodeStale, "this node has not computed keys %x itself, and accepts no test keys (proofs: {insecure: true})", b.Manifest[:8])
	}
	if !own {
		missing, err := c.take(folder, files, func(name string) bool { return filepath.Base(name) == name && name[0] != '.' })
		if err != nil || len(missing) > 0 {
			return wire.Turn{Missing: missing}, err
		}
	}
	return c.start(id, func(ctx context.Context) (wire.Turn, error) {
		approval, err := c.sign(ctx, b, own)
		return wire.Turn{Approval: approval}, err
	})
}

// startsKeys reads a record that starts keys of proofs about now, and that the ledger would take.
func (c *Contributor) startsKeys(body []byte) (b record.RosterBody, err error) {
	if err := record.DecodeStrict(body, &b); err != nil {
		return b, err
	}
	if b.Kind != record.RosterProofs || len(b.Manifest) != len(record.Hash{}) {
		return b, errors.New("this is no record that starts keys of proofs")
	}
	c.View(func(s *fsm.State) { err = s.CheckRoster(&b) })
	if from := time.Unix(int64(b.From), 0); err == nil && from.Sub(c.Now()).Abs() > maxFrom {
		err = fmt.Errorf("proofs would begin at %s", from.UTC().Format(time.RFC3339))
	}
	return b, err
}

// sign approves a record whose keys are what it says. own: this node has computed them.
func (c *Contributor) sign(ctx context.Context, b record.RosterBody, own bool) ([]byte, error) {
	k, err := c.Keys.Get(ctx, record.Hash(b.Manifest))
	if err != nil {
		return nil, err
	}
	if !own && !k.Insecure() {
		return nil, errors.New("these are no test keys, and this node has not computed them")
	}
	if system := cmp.Or(b.System, record.ProofGroth16); k.System() != system {
		return nil, fmt.Errorf("these are keys of %s, and the record says %s", k.System(), system)
	}
	a, err := record.Approve(c.Origin, c.Signer, record.TypeRoster, b)
	if err != nil {
		return nil, err
	}
	return record.EncodeStrict(a)
}

// Contributors are all servers, then all verifiers, in roster order.
func Contributors(c *config.Cluster) (out []ceremony.Contributor) {
	for _, role := range []string{config.RoleServer, config.RoleVerifier} {
		for _, m := range c.Members() {
			if m.Role == role {
				out = append(out, ceremony.Contributor{Path: m.Path(), Key: ceremony.Hash(m.RecordKey)})
			}
		}
	}
	return out
}

// SameRoster reports whether a ceremony is among the servers and verifiers of a cluster.
func SameRoster(h ceremony.Head, c *config.Cluster) error {
	want := Contributors(c)
	if h.Network != c.Name || len(h.Contributors) != len(want) {
		return fmt.Errorf("it is of %d contributors of %s, cluster.yaml has %d of %s", len(h.Contributors), h.Network, len(want), c.Name)
	}
	if i := slices.IndexFunc(want, func(w ceremony.Contributor) bool { return !slices.Contains(h.Contributors, w) }); i >= 0 {
		return fmt.Errorf("contributor %d is %s, cluster.yaml says %s with another key or place", i+1, h.Contributors[i].Path, want[i].Path)
	}
	return nil
}
