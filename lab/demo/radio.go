package demo

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/provision"
	"statnet/lab/radio"
	"statnet/lab/radio/patch"
	"statnet/roles/querier"
)

const (
	connectTime = time.Minute      // until every patch must have been received
	askLater    = 2 * time.Second  // the question must not come too early
	waitLine    = 30 * time.Second // between two lines that say what is waited for
)

// Radio is the simulated air of a demonstration: one adapter and a few patches
// for every gateway.
//
//	air of gw-1: 3 patches ──▶ shim ──▶ gateway gw-1 ▸ its radio child ▸ go-ble
//
// The hearts, the patches and the adapters are simulated; time is not. Patches
// are received for Listen at least, the epoch in which that is reached is waited
// for, and then the time that every question must leave to gateways.
type Radio struct {
	Kind   patch.Kind
	Listen time.Duration

	airs  map[string]*radio.Radio // by gateway
	whose map[string]*patch.Patch // by patient
}

// plan is the figure with a Bluetooth patch for every patient. Its window only
// serves to rehearse the question: the real one follows from when patches are
// received.
func (r *Radio) plan(now time.Time) Plan {
	spec := figure()
	spec.Patients, spec.Gateways, spec.Adjust = figurePatients, figureGateways, r.adjust
	to := floor(now.Add(-querier.EpochDelay))
	return Plan{Spec: spec, From: to.Add(-grain), To: to,
		Says: fmt.Sprintf("%d simulated Bluetooth patches (%s), %d to each of %d gateways, received through go-ble",
			figurePatients, r.Kind, figurePatients/figureGateways, figureGateways)}
}

// adjust gives every patient a Bluetooth patch: the n-th of its gateway has the
// n-th address of that gateway's air.
func (r *Radio) adjust(cluster *config.Cluster, nodes map[string]*config.Node) {
	for _, gw := range cluster.Gateways {
		var patches []config.Patch
		for i, patient := range gw.Patients {
			address := radio.AddressOf(i)
			kind := "public"
			if address.Random {
				kind = "random"
			}
			patches = append(patches, config.Patch{ID: fmt.Sprintf("patch-%d", i+1), Patient: patient,
				Address: address.String(), AddressType: kind, Profile: string(r.Kind)})
		}
		nodes[config.RoleGateway+"/"+gw.ID].Patches = patches
	}
}

// turnOn starts the patches. Nobody receives them yet.
func (r *Radio) turnOn(cluster *config.Cluster) error {
	r.airs, r.whose = map[string]*radio.Radio{}, map[string]*patch.Patch{}
	for _, gw := range cluster.Gateways {
		air, err := radio.New(radio.Config{Patches: len(gw.Patients), Kind: r.Kind, Seed: uint64(1 + len(r.whose)), Remember: true})
		if err != nil {
			return err
		}
		r.airs[gw.ID] = air
		for i, patient := range gw.Patients {
			r.whose[patient] = air.Patches[i]
		}
	}
	return nil
}

// launch starts a gateway in its air, and any other node as it is.
func (r *Radio) launch(name string, cmd *exec.Cmd) error {
	air, ok := r.airs[name]
	if !ok {
		return cmd.Start()
	}
	_, err := air.Start(cmd, "")
	return err
}

// received is since when all patches are received, and whose are not yet.
func (r *Radio) received() (since time.Time, silent []string) {
	for patient, p := range r.whose {
		first, ok := p.First()
		if !ok {
			silent = append(silent, patient)
		}
		if first.After(since) {
			since = first
		}
	}
	slices.Sort(silent)
	return since, silent
}

// sent counts frames, and the times that a stream was interrupted.
func (r *Radio) sent() (frames int64, broken int) {
	for _, p := range r.whose {
		_, streams := p.SentIntervals(time.Time{}, time.Time{})
		frames += p.Counts().Sent
		broken += max(streams-1, 0)
	}
	return frames, broken
}

// connected waits until every patch is received, and returns since when.
func (r *Radio) connected(ctx context.Context) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		since, silent := r.received()
		if len(silent) == 0 {
			return since, nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return since, fmt.Errorf("the patches of %s were not received within %v: %w", strings.Join(silent, ", "), connectTime, context.Cause(ctx))
		}
	}
}

// window is the whole epochs in which patches that are received since then will
// have been received for long enough.
func (r *Radio) window(since time.Time) (from, to time.Time) {
	return floor(since), floor(since.Add(r.Listen + grain - 1))
}

// askRadio listens to the patches, waits until the window may be asked about,
// asks, and compares the answer with the hearts.
func (d *Demo) askRadio(ctx context.Context, written *provision.Written) (cli.Code, error) {
	since, err := d.Radio.connected(ctx)
	if err != nil {
		return cli.Unavailable, err
	}
	d.Plan.From, d.Plan.To = d.Radio.window(since)
	at := d.Plan.To.Add(querier.EpochDelay + askLater)
	d.Progress("all %d patches are received since %s UTC; the question will be about %s to %s, whose first %v nobody observed",
		len(d.Radio.whose), since.UTC().Format("15:04:05"), d.Plan.From.Format("15:04"), d.Plan.To.Format("15:04"), since.Sub(d.Plan.From).Round(time.Second))
	d.Progress("waiting %v, until %s UTC: that window must be over, and %v later gateways have committed to it and proven it",
		time.Until(at).Round(time.Second), at.UTC().Format("15:04:05"), querier.EpochDelay)
	if err := d.waitUntil(ctx, at); err != nil {
		return cli.Interrupted, err
	}
	return d.askAndCompare(ctx, written)
}

// waitUntil shows how the time passes.
func (d *Demo) waitUntil(ctx context.Context, at time.Time) error {
	began, every := time.Now(), waitLine
	if d.Terminal != nil {
		every = time.Second
	}
	total := int(time.Until(at).Seconds())
	return d.steps("receiving", func(show Progress) error {
		tick := time.NewTicker(every)
		defer tick.Stop()
		done := time.NewTimer(time.Until(at))
		defer done.Stop()
		for {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-done.C:
				return nil
			case <-tick.C:
			}
			frames, broken := d.Radio.sent()
			show(min(int(time.Since(began).Seconds()), total-1), total, fmt.Sprintf("%d frames, %s; seconds", frames, cli.Count(broken, "interruption")))
		}
	})
}

// explainAir gives a machine that cannot simulate a radio its exit code and
// reason. Whether another supervisor listens already shows only when a program
// is started in simulated air.
func explainAir() error {
	air, err := radio.New(radio.Config{Patches: 1})
	if err != nil {
		return err
	}
	cmd := exec.Command("/proc/self/exe", "version")
	if _, err = air.Start(cmd, ""); err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		return &cli.Error{Code: cli.Unavailable, What: "demo --radio", Cause: err.Error(), Err: err,
			Next: "statnet demo, or run it on Linux 5.14 or newer, amd64, arm64 or arm, outside other sandboxes"}
	}
	return nil
}
