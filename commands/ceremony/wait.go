package ceremony

import (
	"context"
	"strings"
	"time"

	"statnet/chain/record"
	"statnet/roles/node/clock"
	"statnet/roles/node/health"
)

// pollInterval is the pause between two looks at the cluster.
const pollInterval = time.Second

// await calls poll until it returns no wait. It names each wait once, and again when its reason changes.
func await(ctx context.Context, progress func(string), poll func() ([]health.Wait, error)) error {
	named := map[string]string{}
	for {
		waits, err := poll()
		if ctx.Err() != nil { // every node then seems unreachable
			return ctx.Err()
		}
		if err != nil || len(waits) == 0 {
			return err
		}
		for _, w := range waits {
			if named[w.For] == w.Reason {
				continue
			}
			named[w.For] = w.Reason
			progress("waiting for " + w.For + ": " + w.Reason)
			if w.Remedy != "" {
				progress("  " + strings.ReplaceAll(w.Remedy, "\n", "\n  "))
			}
		}
		if !clock.Sleep(ctx, pollInterval) {
			return ctx.Err()
		}
	}
}

// backupGate judges whether a backup could take new keys. The issuer looks at the folder at least once a minute, and its
// disk may have gone since, so only a round that has ended since the previous call is evidence.
type backupGate struct {
	isKnown bool
	tried   time.Time // of the previous call
}

// waits returns nothing if b is nil, or has just been found current.
func (g *backupGate) waits(b *health.Backup) []health.Wait {
	if b == nil {
		return nil
	}
	isFresh := g.isKnown && !b.Tried.Equal(g.tried)
	g.isKnown, g.tried = true, b.Tried
	switch {
	case !b.IsCurrent:
		return []health.Wait{{For: health.TheBackup, Reason: b.Health, Remedy: b.Remedy}}
	case !isFresh:
		return []health.Wait{{For: health.TheBackup, Reason: "the issuer checks it once a minute"}}
	}
	return nil
}

// waitsForKeys returns nothing if b is nil, or has the proof keys of a manifest.
func waitsForKeys(b *health.Backup, manifest record.Hash) []health.Wait {
	switch {
	case b == nil:
		return nil
	case !b.IsCurrent:
		return []health.Wait{{For: health.TheBackup, Reason: b.Health, Remedy: b.Remedy}}
	case b.ProofKeys != manifest:
		return []health.Wait{{For: health.TheBackup, Reason: "it does not have the new keys yet",
			Remedy: "if that lasts for minutes, restart the ward, whose issuer may run an earlier version"}}
	}
	return nil
}
