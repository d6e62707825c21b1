package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"sync"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"

	"statnet/crypto/zk"
	"statnet/roles/operator/provision"
)

// cacheVariable is the environment variable that overrides the folder of the
// test keys, so that tests can share them.
const cacheVariable = "STATNET_ZK_CACHE"

// KeyCache returns the folder in which test keys are cached between runs. In the user's cache each proof
// system has its own, because a cluster of demo --keep goes on reading the keys with which it began.
func KeyCache() (string, error) {
	if dir := os.Getenv(cacheVariable); dir != "" {
		return filepath.Abs(dir)
	}
	base, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find a folder for the test keys, e.g. %s=/var/tmp/statnet-proofs: %w", cacheVariable, err)
	}
	return filepath.Join(base, "statnet", "proofs", path.Base(zk.System)), nil
}

// TestKeys runs a single-party trusted setup under dir unless its keys are
// already there. The keys are insecure, because the machine that generates them
// can forge any proof.
//
// The setup cannot be interrupted. If ctx ends, TestKeys returns and the caller
// is expected to exit.
func TestKeys(ctx context.Context, dir string, show Progress) (provision.Proofs, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return provision.Proofs{}, fmt.Errorf("make the folder for the test keys: %w", err)
	}
	type made struct {
		manifest [32]byte
		err      error
	}
	done := make(chan made, 1)
	go func() {
		m, err := zk.Insecure(dir, func(c zk.Circuit, k, total int) { show(k, total, string(c)) })
		done <- made{m, err}
	}()
	select {
	case <-ctx.Done():
		return provision.Proofs{}, ctx.Err()
	case m := <-done:
		if m.err != nil {
			return provision.Proofs{}, fmt.Errorf("generate test keys in %s: %w", dir, m.err)
		}
		return provision.Proofs{Manifest: m.manifest, File: filepath.Join(dir, "manifest.json"), Insecure: true}, nil
	}
}

// Progress reports that k of total steps are done, and names the current step.
type Progress func(k, total int, step string)

// ProgressLines returns a Progress that prints one line per step, for a file or
// a pipe.
func ProgressLines(what string, say func(format string, args ...any)) Progress {
	return func(k, total int, step string) {
		if k < total {
			say("%s: %s (%d of %d)", what, step, k+1, total)
		}
	}
}

// progressBar shows steps as one bar on a terminal. The returned function takes it off
// the screen.
func progressBar(w io.Writer, what string) (Progress, func()) {
	p := mpb.New(mpb.WithOutput(w), mpb.WithWidth(32), mpb.WithRefreshRate(150*time.Millisecond))
	var b *mpb.Bar
	var mu sync.Mutex // the bar is drawn by a goroutine of its own
	current := what
	name := func(decor.Statistics) string {
		mu.Lock()
		defer mu.Unlock()
		return current + " "
	}
	show := func(k, total int, step string) {
		if b == nil {
			if k == total {
				return // the keys were cached
			}
			b = p.AddBar(int64(total), mpb.BarRemoveOnComplete(), mpb.PrependDecorators(decor.Any(name)),
				mpb.AppendDecorators(decor.CountersNoUnit("%d/%d "), decor.Elapsed(decor.ET_STYLE_GO)))
		}
		mu.Lock()
		current = what + ": " + step
		mu.Unlock()
		b.SetCurrent(int64(k))
	}
	return show, func() {
		if b != nil {
			b.Abort(true)
		}
		p.Wait()
	}
}

// withProgress calls work with a progress bar on a terminal, and with progress
// lines elsewhere.
func (d *Demo) withProgress(what string, work func(Progress) error) error {
	if d.Terminal == nil {
		return work(ProgressLines(what, d.Progress))
	}
	show, end := progressBar(d.Terminal, what)
	err := work(show)
	end()
	return err
}
