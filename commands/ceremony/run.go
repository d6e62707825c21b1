package ceremony

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/zk"
	"statnet/crypto/zk/ceremony"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/node/clock"
	"statnet/internal/node/contributor"
	"statnet/wire"
)

// The intervals at which a busy node and an offline node are polled.
const (
	busyInterval    = 2 * time.Second
	offlineInterval = 10 * time.Second
)

// coordinator relays a ceremony's files between the nodes. It holds no secret.
type coordinator struct {
	n         *node.Node
	dir       string
	since     time.Duration // proofs begin this long before now; 0 means the next epoch
	progress  func(string)
	lastError sync.Map // the last error printed for each node, by path

	system string // proof system of the keys
}

func (c *coordinator) run(ctx context.Context) (leaf uint64, body *record.RosterBody, err error) {
	var cluster *config.Cluster
	var writable bool
	if err := c.viewLedger(ctx, func(s *fsm.State) { cluster, writable = s.Cluster(), s.Has(fsm.TallyRecords) }); err != nil {
		return 0, nil, err
	}
	if !writable { // fail before hours of work
		return 0, nil, &cli.Error{Code: cli.Unavailable, What: "the ledger cannot accept new proof keys yet", Cause: chain.Updating, Next: "statnet status shows which verifiers to update"}
	}
	for _, s := range cluster.Servers { // they may have moved, or replaced those of cluster.yaml
		c.n.Dialer.SetAddress(config.RoleServer+"/"+s.ID, s.Address)
	}
	manifest, files, err := c.testKeyFiles()
	if err != nil {
		return 0, nil, err
	}
	if files == nil {
		if manifest, err = c.runCeremony(ctx, cluster); err != nil {
			return 0, nil, err
		}
	}
	return c.activateKeys(ctx, manifest, files)
}

func (c *coordinator) viewLedger(ctx context.Context, look func(*fsm.State)) error {
	return c.n.Read(ctx, func(f *chain.Follower) error { f.View(look); return nil })
}

// testKeyFiles lists the files of the keys that `ceremony insecure` wrote to the folder. It returns
// none if the folder is empty or holds a ceremony.
func (c *coordinator) testKeyFiles() (manifest record.Hash, files []wire.CeremonyFile, err error) {
	text, err := os.ReadFile(filepath.Join(c.dir, zk.ManifestFile(manifest).Name))
	if errors.Is(err, os.ErrNotExist) {
		return manifest, nil, nil
	}
	if err != nil {
		return manifest, nil, err
	}
	if c.system, err = zk.SystemOf(text); err != nil {
		return manifest, nil, err
	}
	manifest = sha256.Sum256(text)
	named, err := zk.Files(text, zk.Circuits())
	for _, f := range append(named, zk.ManifestFile(manifest)) {
		files = append(files, wire.CeremonyFile{Name: f.Name, Digest: f.SHA256})
	}
	return manifest, files, err
}

// runCeremony starts or resumes the ceremony, and returns the manifest of the keys that all
// contributors have computed.
func (c *coordinator) runCeremony(ctx context.Context, cluster *config.Cluster) (manifest record.Hash, err error) {
	cer, err := ceremony.Open(c.dir, circuits, c.progress)
	if errors.Is(err, os.ErrNotExist) {
		var set *ceremony.Setting
		if set, err = circuits(); err == nil {
			cer, err = ceremony.Begin(c.dir, set, cluster.Name, contributor.Contributors(cluster), c.progress)
		}
	}
	if err == nil {
		c.system = cer.System()
		err = contributor.CheckRoster(cer.Head(), cluster)
	}
	if err != nil {
		return manifest, cli.Usagef("statnet ceremony run NEW --config NODE.yaml", "%s: %v", c.dir, err)
	}
	for {
		round, by, more := cer.Due()
		switch {
		case !more:
			return c.computeKeys(ctx, cer)
		case cer.NeedsSeal():
			c.progress("computing the start of phase 2: about 15 minutes on this machine")
			if _, _, err := cer.Seal(); err != nil {
				return manifest, explain(c.dir, cer, err)
			}
		default:
			c.progress(fmt.Sprintf("%s: %s", by.Path, roundText[round]))
			if err := c.runTurn(ctx, cer, by.Path); err != nil {
				return manifest, err
			}
		}
	}
}

// runTurn asks a node for its contribution and fetches the resulting files.
func (c *coordinator) runTurn(ctx context.Context, cer *ceremony.Ceremony, path string) error {
	t, err := c.requestTurn(ctx, cer, path)
	if err != nil {
		return err
	}
	err = cer.Accept(t.Transcript, func(f ceremony.File) (data []byte, err error) {
		err = c.callUntilDone(ctx, path, func(client *wire.CeremonyClient) (bool, error) {
			data, err = client.Get(ctx, f.SHA256[:])
			return err == nil, err
		})
		return data, err
	})
	return explain(c.dir, cer, err)
}

// requestTurn sends a node the transcript and the files that it needs, and waits until it has
// completed its next step.
func (c *coordinator) requestTurn(ctx context.Context, cer *ceremony.Ceremony, path string) (t wire.Turn, err error) {
	transcript, err := cer.Transcript()
	if err != nil {
		return t, err
	}
	needs, err := cer.Needs()
	if err != nil {
		return t, err
	}
	var files []wire.CeremonyFile
	for _, f := range needs {
		files = append(files, wire.CeremonyFile{Name: f.Name, Digest: f.SHA256})
	}
	err = c.callUntilDone(ctx, path, func(client *wire.CeremonyClient) (bool, error) {
		if t, err = client.Turn(ctx, transcript, files); err != nil {
			return false, err
		}
		return t.Transcript != nil || t.Manifest != nil, c.uploadMissing(ctx, client, files, t.Missing)
	})
	return t, err
}

// uploadMissing sends a node the files that it lacks.
func (c *coordinator) uploadMissing(ctx context.Context, client *wire.CeremonyClient, files []wire.CeremonyFile, missing [][]byte) error {
	for _, digest := range missing {
		i := slices.IndexFunc(files, func(f wire.CeremonyFile) bool { return bytes.Equal(f.Digest[:], digest) })
		if i < 0 {
			return fmt.Errorf("a node requests file %x, which is not part of the ceremony", digest[:min(8, len(digest))])
		}
		data, err := os.ReadFile(filepath.Join(c.dir, filepath.FromSlash(files[i].Name)))
		if err == nil {
			err = client.Put(ctx, digest, data)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// callUntilDone repeats call until it reports that it is done. It waits for an offline node, and
// prints each new error once.
func (c *coordinator) callUntilDone(ctx context.Context, path string, call func(*wire.CeremonyClient) (done bool, err error)) error {
	for {
		done, err := call(c.n.Dialer.Ceremony(path))
		pause := busyInterval
		switch {
		case done && err == nil:
			c.lastError.Delete(path)
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil && !isTransient(err):
			return &cli.Error{Code: cli.Refused, What: path + " refuses to contribute", Cause: err.Error(), Err: err,
				Next: "fix the cause and run the command again; if servers or verifiers have changed, use a new DIR"}
		case err != nil:
			pause = offlineInterval
			if old, _ := c.lastError.Swap(path, err.Error()); old != err.Error() {
				c.progress(fmt.Sprintf("%s: waiting: %v", path, err))
			}
		}
		if !clock.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}

// isTransient reports whether a call that failed with err is worth retrying.
func isTransient(err error) bool {
	return slices.Contains([]string{wire.CodeUnavailable, wire.CodeDeadline, wire.CodeRate, wire.CodeDiskLow}, wire.Code(err))
}

// computeKeys has all contributors compute the keys concurrently, and checks that they agree.
func (c *coordinator) computeKeys(ctx context.Context, cer *ceremony.Ceremony) (manifest record.Hash, err error) {
	all := cer.Head().Contributors
	c.progress(fmt.Sprintf("all turns are done: %d nodes compute the keys independently", len(all)))
	manifests := make([][]byte, len(all))
	eg, ctx := errgroup.WithContext(ctx)
	for i, by := range all {
		eg.Go(func() error {
			t, err := c.requestTurn(ctx, cer, by.Path)
			if manifests[i] = t.Manifest; err == nil {
				c.progress(fmt.Sprintf("%s: has computed keys %x", by.Path, t.Manifest[:min(8, len(t.Manifest))]))
			}
			return err
		})
	}
	if err := eg.Wait(); err != nil {
		return manifest, err
	}
	for i, m := range manifests {
		if len(m) != len(manifest) || !bytes.Equal(m, manifests[0]) {
			return manifest, verificationError(c.dir, fmt.Errorf("%s and %s computed different keys", all[i].Path, all[0].Path))
		}
	}
	return record.Hash(manifests[0]), nil
}

// activateKeys collects the approvals of all servers and verifiers, and submits the ROSTER record
// that activates the keys.
func (c *coordinator) activateKeys(ctx context.Context, manifest record.Hash, files []wire.CeremonyFile) (leaf uint64, body *record.RosterBody, err error) {
	var paths []string
	err = c.viewLedger(ctx, func(s *fsm.State) {
		from := c.n.Clock.Now().Add(record.WindowGrain*time.Second - c.since).Unix()
		body = &record.RosterBody{Seq: s.RosterSeq() + 1, Kind: record.RosterProofs, Manifest: manifest[:],
			From: uint64(from) / record.WindowGrain * record.WindowGrain}
		if c.system != record.ProofGroth16 {
			body.System = c.system
		}
		for _, by := range contributor.Contributors(s.Cluster()) {
			paths = append(paths, by.Path)
		}
		err = s.CheckRoster(body)
	})
	if err != nil {
		return 0, nil, &cli.Error{Code: cli.Refused, What: "the ledger would refuse these keys", Cause: err.Error(), Err: err, Next: "statnet status"}
	}
	text, err := record.EncodeStrict(*body)
	if err != nil {
		return 0, nil, err
	}
	approvals := make([]record.Approval, len(paths))
	eg, asking := errgroup.WithContext(ctx)
	for i, path := range paths {
		eg.Go(func() error {
			var t wire.Turn
			err := c.callUntilDone(asking, path, func(client *wire.CeremonyClient) (bool, error) {
				var err error
				if t, err = client.Approve(asking, text, files); err != nil {
					return false, err
				}
				return t.Approval != nil, c.uploadMissing(asking, client, files, t.Missing)
			})
			if err != nil {
				return err
			}
			return record.DecodeStrict(t.Approval, &approvals[i])
		})
	}
	if err := eg.Wait(); err != nil {
		return 0, nil, err
	}
	slices.SortFunc(approvals, func(a, b record.Approval) int { return cmp.Compare(a.Path, b.Path) })
	sealed, err := record.Seal(c.n.Origin, c.n.Key, &record.Roster{Body: *body, Approvals: approvals})
	if err != nil {
		return 0, nil, err
	}
	leaf, err = c.n.Verifiers.Submit(ctx, sealed)
	return leaf, body, err
}
