package gateway

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/roles/node/health"
	"statnet/roles/node/numbered"
)

// The collector never sees a label. It gets the patients' own entries of node.yaml, and each lent patch as an entry of its wearer:
//
//	node.yaml ──┬─ own entries ──────────────────────┬─▶ collector
//	            └─ numbered patches ─▶ loans of a policy ┘
//
// Any policy ends a loan at once. Only a policy that is known to be current begins one; see numbered_current.go.

// The causes for which a gateway does not follow a loan, besides [numbered.Doubt] and [health.WithheldAsMissing].
const (
	withheldBehind    = "the gateway has not caught up with the ledger, so its policy may be outdated"
	withheldReplaced  = " may be another device by now, because the gateway's node.yaml is an old copy"
	withheldFile      = " is a file, which is never lent"
	withheldSynthetic = " is synthetic, and would delete this patient's real recordings"
	withheldUnknown   = " is synthetic, and this patient's recordings cannot be read"
)

// loan is a numbered patch that the gateway records for a patient.
type loan struct {
	patch numbered.Patch
	entry config.Patch // of node.yaml
	since time.Time
}

// lending holds the entries of node.yaml, and whom they record.
type lending struct {
	// mu guards all fields but the last. It is held until the collector agrees with them, and must not be taken within a View of the ledger.
	mu sync.Mutex

	entries  []config.Patch
	stock    map[numbered.Patch]config.Patch // the entries that are numbered patches
	loans    map[string]loan                 // by patient
	withheld map[string]string               // by patient: why the loan of the policy is not followed

	currency

	// laterWearers holds the patients of [Gateway.addConfirmedLoans]. The collector reads it without the lock.
	laterWearers sync.Map
}

// openLending returns the entries with which the collector starts. No loan begins before the gateway runs.
func (g *Gateway) openLending() (own []config.Patch) {
	l, policy := &g.lending, g.Config.Live()
	l.entries, l.loans = g.Config.Patches, map[string]loan{}
	own, l.stock = splitEntries(policy, l.entries)
	wanted, withheld := planLoans(policy, g.Config.ID, own, l.stock)
	for patient := range wanted {
		withheld[patient] = withheldBehind
	}
	l.withheld, l.isStarting, l.doubted = withheld, true, time.Now()
	l.caughtUp, _ = g.Store.CaughtUp()        // 0 withholds every loan, and the jobs that write to the store report its damage
	l.confirmed, _ = g.Store.ConfirmedLoans() // likewise
	g.formerSize.Store(l.caughtUp)
	if g.isRefetching() {
		g.Config.Log.Warn("no patch is recorded until the verifiers have supplied what the copy of the ledger has lost", "records", l.caughtUp)
	}
	return own
}

// splitEntries separates the patients' own entries from the numbered patches.
func splitEntries(c *config.Cluster, entries []config.Patch) (own []config.Patch, stock map[numbered.Patch]config.Patch) {
	stock = map[numbered.Patch]config.Patch{}
	for _, p := range entries {
		if n, ok := numbered.InStock(c, p.Patient); ok {
			stock[n] = p
		} else {
			own = append(own, p)
		}
	}
	return own, stock
}

// planLoans returns the loans that a policy makes to the patients of a gateway, and why it cannot follow the others.
func planLoans(c *config.Cluster, gateway string, own []config.Patch, stock map[numbered.Patch]config.Patch) (loans map[string]loan, withheld map[string]string) {
	loans, withheld = map[string]loan{}, map[string]string{}
	for _, patient := range c.PatientsAt(gateway) {
		hasOwnEntry := hasEntry(own, patient)
		if hasOwnEntry || len(numbered.LentTo(c, patient)) == 0 {
			continue
		}
		n := numbered.WornBy(c, patient)
		entry, isInStock := stock[n]
		switch {
		case n == numbered.None:
			withheld[patient] = numbered.Doubt(c, patient)
		case !isInStock:
			withheld[patient] = health.WithheldAsMissing(n)
		case !isLendable(entry):
			withheld[patient] = n.String() + withheldFile
		default:
			loans[patient] = loan{patch: n, entry: entry}
		}
	}
	return loans, withheld
}

func hasEntry(entries []config.Patch, patient string) bool {
	return slices.ContainsFunc(entries, func(p config.Patch) bool { return p.Patient == patient })
}

func isLendable(p config.Patch) bool { return p.Radio() || isSynthetic(p) }

func isSynthetic(p config.Patch) bool { return p.Source.Kind == config.SourceSynth }

// patchFor returns the entry by which the collector records the wearer.
func (l loan) patchFor(patient string) config.Patch {
	p := l.entry
	p.Patient = patient
	if isSynthetic(p) { // it brings nothing from before the loan
		p.Source.History, p.Source.Start, p.Source.Live = 0, time.Time{}, true
	}
	return p
}

// changeLending calls change, which may be nil, under the lock. It then starts and stops the sources that the entries and the
// policy ask for. It fails only if the store does, or the gateway stops.
func (g *Gateway) changeLending(ctx context.Context, change func(*lending)) error {
	l := &g.lending
	l.mu.Lock()
	defer l.mu.Unlock()
	if change != nil {
		change(l)
	}
	isRefetching := g.isRefetching() // first, because the copy may grow
	var policy *config.Cluster
	var isCurrent bool
	g.Ledger.View(func(s *fsm.State) { policy, isCurrent = s.Cluster(), isPolicyOf(s, l.caughtUp) })
	if !isCurrent {
		g.setCaughtUp(0)
	}
	own, stock := splitEntries(g.Config.Live(), l.entries)
	wanted, withheld := planLoans(policy, g.Config.ID, own, stock)
	if !isRefetching {
		g.confirmLoans(wanted, isCurrent)
	} else if g.failures.stuck.Load() {
		g.addConfirmedLoans(wanted, withheld, own, stock)
	}

	// The loans that end are stored first, because their recordings decide whether a synthetic patch may follow.
	maps.DeleteFunc(l.loans, func(patient string, old loan) bool {
		return !hasPatch([]config.Patch{wanted[patient].entry}, old.entry)
	})
	if err := g.collector.SetPatches(ctx, l.patches(own)); err != nil {
		return err
	}
	kept := len(l.loans)
	for patient, next := range wanted {
		if _, isKept := l.loans[patient]; isKept {
			continue
		}
		if why := g.whyNotBegin(patient, next); why != "" {
			withheld[patient] = why
			continue
		}
		if isSynthetic(next.entry) {
			g.Config.Log.Warn("a synthetic patch is lent: its heartbeats are generated, not recorded", "patch", next.entry.ID)
		}
		next.since = g.reportTime()
		l.loans[patient] = next
	}
	g.logWithheld(withheld)
	l.stock, l.withheld = stock, withheld
	if len(l.loans) == kept {
		return nil
	}
	return g.collector.SetPatches(ctx, l.patches(own))
}

// patches returns what the collector records.
func (l *lending) patches(own []config.Patch) []config.Patch {
	all := slices.Clone(own)
	for _, patient := range slices.Sorted(maps.Keys(l.loans)) {
		all = append(all, l.loans[patient].patchFor(patient))
	}
	return all
}

// whyNotBegin returns why a loan cannot begin now, or "". The caller holds the lock, and the patient has no source.
func (g *Gateway) whyNotBegin(patient string, next loan) string {
	if !g.mayBegin(patient, next) {
		return withheldBehind
	}
	if g.isReplacedInDeposits(next.entry) {
		return next.patch.String() + withheldReplaced
	}
	if !isSynthetic(next.entry) {
		return ""
	}
	switch kind, err := recordingsIn(g.Store, patient); {
	case err != nil:
		return next.patch.String() + withheldUnknown
	case kind == RealRecordings:
		return next.patch.String() + withheldSynthetic
	}
	return ""
}

// logWithheld logs each new cause, but for the one that precedes every loan. The caller holds the lock.
func (g *Gateway) logWithheld(withheld map[string]string) {
	for patient, why := range withheld {
		if why != withheldBehind && why != g.lending.withheld[patient] {
			g.Config.Log.Warn("a lent patch is not recorded", "patient", g.memberOf(patient).logName(), "why", why)
		}
	}
}

// isRecording reports whether a patient's source runs, or will as soon as the gateway has caught up. The last epoch before a
// restart or a change of patches is then still open.
func (g *Gateway) isRecording(patient string) bool {
	g.lending.mu.Lock()
	defer g.lending.mu.Unlock()
	return g.collector.State(patient) == intake.Running || g.lending.withheld[patient] == withheldBehind
}
