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

// Pauses between two looks at a node that is at work, or away.
const (
	workPause = 2 * time.Second
	awayPause = 10 * time.Second
)

// conductor carries a ceremony's files between the nodes. It has no secret.
type conductor struct {
	n     *node.Node
	dir   string
	since time.Duration // before now, from when on there are proofs; 0: from the next epoch
	say   func(string)
	told  sync.Map // what was said of a node, by path

	system string // proof system of the keys
}

func (c *conductor) run(ctx context.Context) (leaf uint64, body *record.RosterBody, err error) {
	var cluster *config.Cluster
	var rules uint64
	if err := c.ledger(ctx, func(s *fsm.State) { cluster, rules = s.Cluster(), s.Rules() }); err != nil {
		return 0, nil, err
	}
	if rules < fsm.TallyRules { // before hours of work
		return 0, nil, &cli.Error{Code: cli.Unavailable, What: "the ledger takes no new keys now", Cause: chain.Updating, Next: "statnet status, which says which verifiers to update"}
	}
	for _, s := range cluster.Servers { // they may have moved, or replaced those of cluster.yaml
		c.n.Dialer.SetAddress(config.RoleServer+"/"+s.ID, s.Address)
	}
	manifest, files, err := c.testKeyFiles()
	if err != nil {
		return 0, nil, err
	}
	if files == nil {
		if manifest, err = c.hold(ctx, cluster); err != nil {
			return 0, nil, err
		}
	}
	return c.start(ctx, manifest, files)
}

func (c *conductor) ledger(ctx context.Context, look func(*fsm.State)) error {
	return c.n.Read(ctx, func(f *chain.Follower) error { f.View(look); return nil })
}

// testKeyFiles lists the keys that `ceremony insecure` has made in the folder; none if it
// holds a ceremony, or nothing.
func (c *conductor) testKeyFiles() (manifest record.Hash, files []wire.CeremonyFile, err error) {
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

// hold takes a ceremony from where it is to the keys that every contributor computes.
func (c *conductor) hold(ctx context.Context, cluster *config.Cluster) (manifest record.Hash, err error) {
	cer, err := ceremony.Open(c.dir, circuits, c.say)
	if errors.Is(err, os.ErrNotExist) {
		var set *ceremony.Setting
		if set, err = circuits(); err == nil {
			cer, err = ceremony.Begin(c.dir, set, cluster.Name, contributor.Contributors(cluster), c.say)
		}
	}
	if err == nil {
		c.system = cer.System()
		err = contributor.SameRoster(cer.Head(), cluster)
	}
	if err != nil {
		return manifest, cli.Usagef("statnet ceremony run NEW --config NODE.yaml", "%s: %v", c.dir, err)
	}
	for {
		round, by, more := cer.Due()
		switch {
		case !more:
			return c.replay(ctx, cer)
		case cer.NeedsSeal():
			c.say("start of phase 2: a quarter of an hour on this machine")
			if _, _, err := cer.Seal(); err != nil {
				return manifest, explain(c.dir, cer, err)
			}
		default:
			c.say(fmt.Sprintf("%s: %s", by.Path, roundText[round]))
			if err := c.turn(ctx, cer, by.Path); err != nil {
				return manifest, err
			}
		}
	}
}

// turn has a node take its turn and fetches what it made.
func (c *conductor) turn(ctx context.Context, cer *ceremony.Ceremony, path string) error {
	t, err := c.ask(ctx, cer, path)
	if err != nil {
		return err
	}
	err = cer.Accept(t.Transcript, func(f ceremony.File) (data []byte, err error) {
		err = c.patiently(ctx, path, func(client *wire.CeremonyClient) (bool, error) {
			data, err = client.Get(ctx, f.SHA256[:])
			return err == nil, err
		})
		return data, err
	})
	return explain(c.dir, cer, err)
}

// ask gives a node the transcript and the files it needs, and waits until it has done
// what follows.
func (c *conductor) ask(ctx context.Context, cer *ceremony.Ceremony, path string) (t wire.Turn, err error) {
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
	err = c.patiently(ctx, path, func(client *wire.CeremonyClient) (bool, error) {
		if t, err = client.Turn(ctx, transcript, files); err != nil {
			return false, err
		}
		return t.Transcript != nil || t.Manifest != nil, c.bring(ctx, client, files, t.Missing)
	})
	return t, err
}

// bring gives a node the files that it lacks.
func (c *conductor) bring(ctx context.Context, client *wire.CeremonyClient, files []wire.CeremonyFile, missing [][]byte) error {
	for _, digest := range missing {
		i := slices.IndexFunc(files, func(f wire.CeremonyFile) bool { return bytes.Equal(f.Digest[:], digest) })
		if i < 0 {
			return fmt.Errorf("a node asks for file %x, which is none of these", digest[:min(8, len(digest))])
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

// patiently calls a node until it is done. One that is away is waited for, and named
// once.
func (c *conductor) patiently(ctx context.Context, path string, call func(*wire.CeremonyClient) (done bool, err error)) error {
	for {
		done, err := call(c.n.Dialer.Ceremony(path))
		pause := workPause
		switch {
		case done && err == nil:
			c.told.Delete(path)
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil && !away(err):
			return &cli.Error{Code: cli.Refused, What: path + " does not take its part", Cause: err.Error(), Err: err,
				Next: "the same command again, once that is mended; if who takes part has changed, with a new DIR"}
		case err != nil:
			pause = awayPause
			if old, _ := c.told.Swap(path, err.Error()); old != err.Error() {
				c.say(fmt.Sprintf("%s: waiting: %v", path, err))
			}
		}
		if !clock.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}

// away reports an error that passes.
func away(err error) bool {
	return slices.Contains([]string{wire.CodeUnavailable, wire.CodeDeadline, wire.CodeRate, wire.CodeDiskLow}, wire.Code(err))
}

// replay has every contributor compute the keys, all at once.
func (c *conductor) replay(ctx context.Context, cer *ceremony.Ceremony) (manifest record.Hash, err error) {
	all := cer.Head().Contributors
	c.say(fmt.Sprintf("all turns are done: %d nodes compute the keys, each for itself", len(all)))
	manifests := make([][]byte, len(all))
	eg, ctx := errgroup.WithContext(ctx)
	for i, by := range all {
		eg.Go(func() error {
			t, err := c.ask(ctx, cer, by.Path)
			if manifests[i] = t.Manifest; err == nil {
				c.say(fmt.Sprintf("%s: has computed keys %x", by.Path, t.Manifest[:min(8, len(t.Manifest))]))
			}
			return err
		})
	}
	if err := eg.Wait(); err != nil {
		return manifest, err
	}
	for i, m := range manifests {
		if len(m) != len(manifest) || !bytes.Equal(m, manifests[0]) {
			return manifest, failed(c.dir, fmt.Errorf("%s has other keys than %s", all[i].Path, all[0].Path))
		}
	}
	return record.Hash(manifests[0]), nil
}

// start has all servers and verifiers sign the keys, and puts them on the ledger.
func (c *conductor) start(ctx context.Context, manifest record.Hash, files []wire.CeremonyFile) (leaf uint64, body *record.RosterBody, err error) {
	var paths []string
	err = c.ledger(ctx, func(s *fsm.State) {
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
			err := c.patiently(asking, path, func(client *wire.CeremonyClient) (bool, error) {
				var err error
				if t, err = client.Approve(asking, text, files); err != nil {
					return false, err
				}
				return t.Approval != nil, c.bring(asking, client, files, t.Missing)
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
