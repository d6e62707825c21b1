package roster

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestAnOmittedGatewayIsShownToRevert checks a document without gateways, which undoes a move.
func TestAnOmittedGatewayIsShownToRevert(t *testing.T) {
	w := newPolicyLedger(t, treating)
	w.do(movePatient("p-0001", "gw-2"))
	_, rest, _ := strings.Cut(string(policyText(w.State)), "cohorts:\n")
	b := made(t, w.Ledger, PolicyChange{Document: []byte("version: 1\ncohorts:\n" + rest)}.body)
	changes := b.changes(w.State)
	wantLines(t, changes[:len(changes)-1], "~ patient p-0001 moves from gateway/gw-2 to gateway/gw-1",
		"! results about earlier times include what gw-2 recorded of p-0001 only while gw-2 is in the roster and answers", "! after the move, assign each patch on gw-1")
}

// subset returns at least so many of the names, in a random order.
func subset(r *rand.Rand, names []string, least int) []string {
	names = slices.Clone(names)
	r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names[:least+r.IntN(len(names)-least+1)]
}

func pick[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func randomRule(r *rand.Rand, c *config.Cluster) config.Rule {
	return config.Rule{Querier: pick(r, "dr-a", "dr-b"), Statistics: subset(r, ids("mean variance count"), 1), Signals: subset(r, allSignals, 1),
		Cohorts: subset(r, cohortIDs(c), 1), MinCohort: 10 + r.IntN(2), Purpose: pick(r, clinical, clinical, research),
		Grain: config.Duration(pick(r, time.Hour, 2*time.Hour)), MaxRepeats: 1 + r.IntN(2), Budget: 1 + r.IntN(2)}
}

// mutate makes one random edit, which may leave the cluster as it is or make it invalid.
func mutate(r *rand.Rand, c *config.Cluster) {
	g, other := &c.Gateways[r.IntN(len(c.Gateways))], &c.Gateways[r.IntN(len(c.Gateways))]
	i, j := r.IntN(len(c.Policy)), r.IntN(len(c.Policy))
	switch r.IntN(12) {
	case 0:
		g.Server = pick(r, c.Servers...).ID
	case 1:
		moved := subset(r, g.Patients, 0)
		g.Patients = without(g.Patients, moved)
		other.Patients = union(other.Patients, moved)
	case 2:
		g.Patients = union(without(g.Patients, ids("p-0010")), subset(r, ids("p-0010"), 0))
	case 3:
		c.Cohorts[r.IntN(len(c.Cohorts))].Patients = subset(r, patientIDs(c), 1)
	case 4:
		c.Cohorts = append(c.Cohorts[:2:2], config.Cohort{ID: "room-2", Patients: ids("p-0003")})[:2+r.IntN(2)]
	case 5:
		c.Policy[i], c.Policy[j] = c.Policy[j], c.Policy[i]
	case 6:
		if len(c.Policy) > 2 {
			c.Policy = slices.Delete(c.Policy, i, i+1)
		} else {
			c.Policy = slices.Insert(c.Policy, i, pick(r, randomRule(r, c), c.Policy[j]))
		}
	default: // any field of a rule, also one that is added after this test
		from := randomRule(r, c)
		from.Patients = subset(r, patientIDs(c), 0)
		field := r.IntN(reflect.TypeOf(from).NumField())
		reflect.ValueOf(&c.Policy[i]).Elem().Field(field).Set(reflect.ValueOf(from).Field(field))
	}
}

// fact is one atom of the effective state. A line of the preview must have all of its words.
type fact [3]string

func factsOf(c *config.Cluster, end uint64) map[fact]bool {
	out := map[fact]bool{}
	if end != 0 {
		out[fact{"the policy", "end", formatUnix(end)}] = true
	}
	for _, g := range c.Gateways {
		out[fact{g.ID, "server", g.Server}] = true
		for _, p := range g.Patients {
			out[fact{g.ID, "patient", p}] = true
		}
	}
	for _, h := range c.Cohorts {
		for _, p := range h.Patients {
			out[fact{h.ID, "cohort", p}] = true
		}
	}
	return out
}

// rulesOf prints every field of a querier's rules by reflection, with lists as sets but for the
// default cohort.
func rulesOf(c *config.Cluster, querier string) (out [][]string) {
	for _, rule := range c.Rules(querier) {
		fields := slices.Clone(rule.Cohorts[:min(1, len(rule.Cohorts))])
		for v, i := reflect.ValueOf(rule), 0; i < v.NumField(); i++ {
			value := v.Field(i).Interface()
			if list, ok := value.([]string); ok {
				value = slices.Sorted(slices.Values(list))
			}
			fields = append(fields, fmt.Sprint(value))
		}
		out = append(out, fields)
	}
	return out
}

// TestThePreviewShowsEveryDifference submits random policies, and compares each preview with the
// policy that then takes effect on the ledger. It also checks that a derived document loses
// nothing.
func TestThePreviewShowsEveryDifference(t *testing.T) {
	level.SkipIfQuick(t)
	r := rand.New(rand.NewPCG(1, 2))
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	now, changed := uint64(l.State.LedgerTime()/1000), 0
	rounds := 100
	if level.Long {
		rounds = 3000
	}
	for range rounds {
		before, oldEnd := l.State.Cluster(), l.State.Policy().To
		next, _ := amendment{edit: func(*fsm.State, *config.Cluster, time.Time) error { return nil }}.apply(l.State, ledgerTime(l.State))
		for range 1 + r.IntN(2) {
			mutate(r, next)
		}
		complete := r.IntN(8) > 0
		if !complete {
			next.Gateways = next.Gateways[:r.IntN(len(next.Gateways))]
		}
		end := oldEnd
		if r.IntN(8) == 0 {
			end = pick(r, 0, now+3600, now+7200)
		}
		b := &record.PolicyBody{Seq: l.State.Policy().Seq + 1, Document: documentText(next), From: now, To: end}
		if l.State.CheckPolicy(b) != nil {
			continue
		}
		preview := policyChanges(l.State, b)
		lines := slices.DeleteFunc(slices.Clone(preview), func(line string) bool { return !strings.ContainsAny(line[:1], "+-~") })
		shown := func(words ...string) bool {
			return slices.ContainsFunc(lines, func(line string) bool {
				return !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(line, w) })
			})
		}
		l.Must("operator/op-1", l.PolicyOf(*b))
		after := l.State.Cluster()
		was, is := factsOf(before, oldEnd), factsOf(after, end)
		differs := !maps.Equal(was, is)
		for _, f := range slices.Concat(slices.Collect(maps.Keys(was)), slices.Collect(maps.Keys(is))) {
			if was[f] != is[f] && !shown(f[:]...) {
				t.Fatalf("%v changes, and the preview is %q", f, preview)
			}
		}
		for _, querier := range ids("dr-a dr-b") {
			other := !reflect.DeepEqual(rulesOf(before, querier), rulesOf(after, querier))
			if differs = differs || other; other != shown(querier+", rule") {
				t.Fatalf("the rules of %s change from %v to %v, and the preview is %q", querier, before.Rules(querier), after.Rules(querier), preview)
			}
			if complete && (!reflect.DeepEqual(rulesOf(next, querier), rulesOf(after, querier)) || !maps.Equal(factsOf(next, end), is)) {
				t.Fatalf("the document loses something of %+v:\n%s", next.Policy, b.Document)
			}
		}
		if differs == slices.Contains(preview, noChange) {
			t.Fatalf("the state changes: %t, and the preview is %q", differs, preview)
		}
		if differs {
			changed++
		}
	}
	if changed < rounds/3 {
		t.Errorf("only %d policies changed anything", changed)
	}
}

// TestEveryFieldOfARuleIsShownAndKept fails when config.Rule gets a field that the preview or the
// derived document does not know.
func TestEveryFieldOfARuleIsShownAndKept(t *testing.T) {
	old := config.Rule{Querier: "dr-a", Statistics: ids("mean"), Signals: ids("rr"), Cohorts: ids("ward-a"), Patients: ids("p-0001"), MinCohort: 3, Purpose: clinical,
		Grain: config.DefaultGrain, MaxRepeats: 32, Budget: 1000}
	other := config.Rule{Querier: "dr-b", Statistics: ids("count"), Signals: ids("hr"), Cohorts: ids("room-1"), Patients: ids("p-0002"), MinCohort: 17, Purpose: research,
		Grain: config.Duration(7 * 24 * time.Hour), MaxRepeats: 19, Budget: 23,
		Former: []config.FormerPatient{{Patient: "p-0003", Admission: 2, Until: time.Date(2027, 3, 28, 1, 2, 3, 4, time.UTC)}}}
	doc, err := config.ParseDocument("policy.yaml", documentText(&config.Cluster{Policy: []config.Rule{other}}))
	must.OK(t, err)
	must.Equal(t, doc.Policy[0], other)
	for i := 1; i < reflect.TypeOf(old).NumField(); i++ { // rules are compared by querier
		key, value, next := reflect.TypeOf(old).Field(i).Tag.Get("yaml"), reflect.ValueOf(other).Field(i), old
		reflect.ValueOf(&next).Elem().Field(i).Set(value)
		text := strings.Trim(fmt.Sprint(value.Interface()), "[]")
		if key == "former" {
			text = "p-0003 (admission 2, until 2027-03-28T01:02:03.000000004Z)"
		}
		if got := joinNames(fieldChanges(old, next)); value.IsZero() || !strings.Contains(got, key) || !strings.Contains(got, text) || !strings.Contains(describeRule(next, 0), text) {
			t.Errorf("%s becomes %q: the preview has %q and %q", key, text, got, describeRule(next, 0))
		}
	}
}

func TestThePreviewShowsARevival(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	handAround(t, l, made(t, l, PolicyChange{Document: policyText(l.State), For: config.Duration(time.Hour)}.body))
	for _, want := range []string{"~ the policy was to end at 2026-11-18T12:10:00Z, and now has no end", "~ the policy ended at 2026-11-18T12:10:00Z; queries are allowed again"} {
		wantLines(t, made(t, l, PolicyChange{Document: policyText(l.State), IsEndless: true}.body).changes(l.State)[:1], want)
		l.Cut(3600_000)
	}
}
