package fsm

import (
	"bytes"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
)

// settings holds a roster and a policy, indexed for the state machine. It is immutable once it is in
// force, so a query can keep the settings of its own leaf.
type settings struct {
	cluster    *config.Cluster
	n, f, q    int
	keys       map[string][32]byte // record keys by node path
	verifiers  []string            // roster order
	servers    []string            // roster order; index 1 is servers[0]
	threshold  int
	sets       []uint16                       // sub-key sets, lexicographic; bit i-1 is server i
	placements map[record.Pseudonym]placement // of the admitted patients, also at removed gateways
	patients   map[string][]record.Pseudonym  // the same by gateway, sorted, without removed gateways
	homeServer map[string]string              // gateway path -> server path
	cohorts    map[string]cohort
	grants     map[string][]grant // by querier path
	policyLeaf uint64             // POLICY record of the policy; 0 is cluster.yaml's own
	suspended  map[string]uint64  // leaf of EVIDENCE, by gateway
	version    uint64             // ledger protocol version; 0 without a ledger
	origin     string             // of the ledger
	own        *settings          // the settings of cluster.yaml alone, before any ROSTER and POLICY
}

// cohort is a set of patients with the gateways that hold them. Computing one takes milliseconds
// with 1,000 gateways, so the policy's cohorts are precomputed.
type cohort struct {
	patients []record.Pseudonym // sorted
	digest   record.Hash
	asked    []string // gateways that have a segment of theirs and may answer, sorted
	spans    []int    // parallel to asked: the number of segments at each gateway
	retained int      // patients with a segment
}

// grant is one rule of the policy, with the pseudonyms of the patients that it names.
type grant struct {
	config.Rule
	named  []record.Pseudonym // sorted
	former map[record.Pseudonym][]config.FormerPatient
}

func newGrant(cluster string, r config.Rule) grant {
	g := grant{Rule: r, named: pseudonyms(cluster, r.Patients), former: map[record.Pseudonym][]config.FormerPatient{}}
	for _, f := range r.Former {
		p := record.PseudonymOf(cluster, f.Patient)
		g.former[p] = append(g.former[p], f)
	}
	return g
}

// names reports whether the rule lets its querier read all that a query covers of a patient. For a
// former patient it relies on the stays in the query, which [State.checkSubject] has checked.
func (g grant) names(q *record.Query, p record.Pseudonym) bool {
	has := func(a record.Access) bool {
		return slices.ContainsFunc(q.StaysOf(p), func(x record.Stay) bool { return x.Access == a })
	}
	switch {
	case contains(g.named, p):
		return true
	case g.former[p] == nil:
		return false
	case has(record.Granted): // a stay that only the right to a present patient covers
		return false
	}
	return has(record.GrantedFormer) || !has(record.NoRight)
}

// Purposes of a query.
const (
	clinical = "clinical"
	research = "research"
)

// onGrain reports whether a window begins and ends at a multiple of the rule's grain.
func (g grant) onGrain(q *record.Query) bool {
	grain := uint64(g.Grain.Std() / time.Second)
	return grain != 0 && q.From%grain == 0 && q.To%grain == 0
}

// minCohort returns the minimum number of patients in a result about a cohort. It is at least 10
// for research.
func (g grant) minCohort() uint64 {
	if g.Purpose == research {
		return uint64(max(g.MinCohort, 10))
	}
	return uint64(max(g.MinCohort, 1))
}

func newSettings(c *config.Cluster, suspended map[string]uint64) *settings {
	cfg := &settings{
		cluster: c, n: c.N(), f: c.F(), q: c.Q(), threshold: c.Decryption.Threshold,
		keys: map[string][32]byte{}, patients: map[string][]record.Pseudonym{}, homeServer: map[string]string{},
		grants: map[string][]grant{}, placements: map[record.Pseudonym]placement{},
	}
	for _, m := range c.Members() {
		if len(m.RecordKey) == 32 {
			cfg.keys[m.Path()] = [32]byte(m.RecordKey)
		}
		switch m.Role {
		case config.RoleVerifier:
			cfg.verifiers = append(cfg.verifiers, m.Path())
		case config.RoleServer:
			cfg.servers = append(cfg.servers, m.Path())
		}
	}
	for _, g := range c.Gateways {
		cfg.addGateway(g)
	}
	for _, p := range c.Policy {
		path := record.RoleQuerier + "/" + p.Querier
		cfg.grants[path] = append(cfg.grants[path], newGrant(c.Name, p))
	}
	cfg.sets = subKeySets(len(cfg.servers), cfg.threshold)
	cfg.setSuspended(suspended)
	return cfg
}

func (cfg *settings) addGateway(g config.Gateway) {
	path := gatewayPath(g.ID)
	var own []record.Pseudonym
	for _, id := range g.Patients {
		p := record.PseudonymOf(cfg.cluster.Name, id)
		if _, elsewhere := cfg.placements[p]; !elsewhere || !g.Removed {
			cfg.placements[p] = placement{id: id, gateway: path}
		}
		own = append(own, p)
	}
	if !g.Removed {
		cfg.patients[path], cfg.homeServer[path] = record.SortPseudonyms(own), record.RoleServer+"/"+g.Server
	}
}

// setSuspended excludes the given gateways from queries and recomputes the cohorts. It may be
// called only while cfg is being built.
func (cfg *settings) setSuspended(gateways map[string]uint64) {
	cfg.suspended, cfg.cohorts = gateways, map[string]cohort{}
	for _, h := range cfg.cluster.Cohorts {
		cfg.cohorts[h.ID] = cfg.cohortOf(pseudonyms(cfg.cluster.Name, h.Patients), &record.Query{To: record.Always})
	}
}

// cohortOf returns the cohort of some sorted patients under the stays and gaps of q.
func (cfg *settings) cohortOf(patients []record.Pseudonym, q *record.Query) cohort {
	c := cohort{patients: patients, digest: record.CohortDigest(patients)}
	spans := map[string]int{}
	for _, p := range patients {
		segments := cfg.segmentsOf(q, p)
		c.retained += min(len(segments), 1)
		for _, x := range segments {
			spans[x.Gateway]++
		}
	}
	for _, path := range sortedKeys(spans) {
		if cfg.answers(path) {
			c.asked, c.spans = append(c.asked, path), append(c.spans, spans[path])
		}
	}
	return c
}

func pseudonyms(cluster string, ids []string) []record.Pseudonym {
	out := make([]record.Pseudonym, len(ids))
	for i, id := range ids {
		out[i] = record.PseudonymOf(cluster, id)
	}
	return record.SortPseudonyms(out)
}

// subKeySets returns the sets of n-t+1 of n servers in lexicographic order, as
// masks. It returns nil if the threshold or the number of sets is out of bounds.
func subKeySets(n, t int) []uint16 {
	switch {
	case n < 1 || n > config.MaxServers:
		return nil
	case t < 1 || t > n:
		return nil
	case config.SubKeys(n, t) > config.MaxSubKeys:
		return nil
	}
	var sets []uint16
	var walk func(next, left int, mask uint16)
	walk = func(next, left int, mask uint16) {
		if left == 0 {
			sets = append(sets, mask)
			return
		}
		for i := next; i <= n-left; i++ {
			walk(i+1, left-1, mask|1<<i)
		}
	}
	walk(0, n-t+1, 0)
	return sets
}

// members returns the servers of a sub-key set, ascending; the first is its
// dealer.
func (cfg *settings) members(set uint16) []string {
	var out []string
	for i, s := range cfg.servers {
		if set&(1<<i) != 0 {
			out = append(out, s)
		}
	}
	return out
}

// intersect returns the intersection of two sorted lists.
func intersect(a, b []record.Pseudonym) []record.Pseudonym {
	return slices.DeleteFunc(slices.Clone(a), func(p record.Pseudonym) bool { return !contains(b, p) })
}

func contains(sorted []record.Pseudonym, p record.Pseudonym) bool {
	_, ok := searchPatients(sorted, p)
	return ok
}

// searchPatients returns the position that a patient has or would have in a sorted list.
func searchPatients(sorted []record.Pseudonym, p record.Pseudonym) (i int, found bool) {
	return slices.BinarySearchFunc(sorted, p, func(a, b record.Pseudonym) int { return bytes.Compare(a[:], b[:]) })
}

// Covers reports whether a policy rule allows a statistic. The right to a statistic includes the
// right to its parts. A summary or profile may include the rhythm only if the rule allows that too.
func Covers(r config.Rule, spec stat.Spec) bool {
	has := func(s stat.Statistic) bool { return slices.Contains(r.Statistics, string(s)) }
	rhythm := has(stat.Burden) || has(stat.Arrhythmia)
	rhythmAllowed := rhythm || !spec.Rhythm
	switch spec.Statistic {
	case stat.Burden:
		return rhythm
	case stat.Trend:
		ecgAllowed := !spec.ECG || has(config.ECG)
		return has(stat.Trend) && ecgAllowed
	case stat.Profile:
		hourly := has(stat.Profile) || has(stat.Series)
		return hourly && rhythmAllowed
	case stat.Summary:
		return has(stat.Summary) && rhythmAllowed
	}
	return has(spec.Statistic)
}

// Plan is the outcome of checking a query against the policy: its participants and limits.
type Plan struct {
	Patients []record.Pseudonym // sorted
	Asked    []string           // gateways that have a segment of theirs and may answer, sorted
	Minimum  uint64             // patients that the sum must contain
	PartSize int                // patients that one part of an ANSWER may hold

	// Individual marks a cohort query whose querier could ask the same of each patient by name.
	// Disclosure control neither trims its result nor records it in the release history.
	Individual bool

	Apart      uint64 // k of disclosure control: no combination of results may isolate fewer patients
	MaxRepeats int    // how often the querier may run the same query
	Budget     int    // units a day that a gateway spends on one patient
	Cost       int    // units of this query: 1, or a profile's open cells, or a trend's hours
}

// authorise checks a query against the policy and returns its plan. patients are the members of its
// cohort; nil stands for the current members.
func (cfg *settings) authorise(querier string, q *record.Query, patients []record.Pseudonym) (Plan, error) {
	spec, err := stat.ParseSpec(q.Statistic, q.Params)
	if err != nil {
		return Plan{}, refuse(Malformed, "QUERY: %v", err)
	}
	if spec.All && !cfg.has(AllIntervals) {
		return Plan{}, refuse(Malformed, "QUERY: parameter all is unknown in protocol version %d", cfg.version)
	}
	if q.PolicyLeaf != cfg.policyLeaf {
		return Plan{}, refuse(Stale, "policy is that of leaf %d, not leaf %d (leaf 0 is cluster.yaml)", cfg.policyLeaf, q.PolicyLeaf)
	}
	g, err := cfg.findGrant(querier, spec, q)
	if err != nil {
		return Plan{}, err
	}
	if !g.onGrain(q) {
		return Plan{}, refuseByPolicy("P4", "window of %d s to %d s does not begin and end at a multiple of %s", q.From, q.To, g.Grain)
	}
	d := Plan{Minimum: max(1, q.MinCohort), Apart: 1, MaxRepeats: g.MaxRepeats, Budget: g.Budget, Cost: 1}
	switch spec.Statistic {
	case stat.Profile:
		d.Cost, err = g.profileCost(spec, q)
	case stat.Trend:
		d.Cost, err = g.trendCost(q)
	}
	if err != nil {
		return Plan{}, err
	}
	var c cohort
	if q.Cohort == "" {
		if len(q.Without) > 0 && cfg.has(GaplessNamedQueries) { // gaps would cut finer than the grain
			return Plan{}, refuse(Malformed, "QUERY: a query by name suppresses nothing, this one has %d gaps", len(q.Without))
		}
		c = cfg.cohortOf(q.Pseudonyms, &record.Query{From: q.From, To: q.To, Stays: q.Stays}) // gaps from before GaplessNamedQueries do not count
	} else {
		if c = cfg.cohorts[q.Cohort]; patients == nil {
			patients = c.patients
		}
		if len(q.Without)+len(q.Stays) > 0 || !slices.Equal(patients, c.patients) {
			c = cfg.cohortOf(patients, q)
		}
		d.Apart = g.minCohort()
		d.Minimum = max(d.Minimum, d.Apart)
		d = cfg.markIndividualLevel(querier, spec, q, c.patients, d)
	}
	if c.digest != q.CohortHash {
		return Plan{}, refuse(Stale, "QUERY: cohort digest is not that of the cohort in force")
	}
	if isAudited := q.Cohort != "" && !d.Individual; isAudited {
		if err := g.checkAllGranted(spec); err != nil {
			return Plan{}, err
		}
	}
	if err := cfg.checkCountedOnce(q, c.patients, g, d); err != nil {
		return Plan{}, err
	}
	if slices.ContainsFunc(q.Without, func(g record.Gap) bool { return !contains(c.patients, g.Patient) }) {
		return Plan{}, refuse(Malformed, "QUERY: suppresses a patient who is not in the cohort")
	}
	if err := cfg.checkCohortSize(q, c, d.Minimum); err != nil {
		return Plan{}, err
	}
	d.Patients, d.Asked = c.patients, c.asked
	d.PartSize, err = cfg.partSize(spec, q, c)
	return d, err
}

// checkCohortSize refuses a query with fewer than the minimum of patients, or without a gateway to ask.
func (cfg *settings) checkCohortSize(q *record.Query, c cohort, minimum uint64) error {
	switch n := uint64(c.retained); {
	case n == 0 && q.Cohort == "":
		return refuseByPolicy("P3", "none of these patients has a stay in the window that a gateway answers for")
	case n < minimum:
		return refuseByPolicy("P3", "cohort has %d patients, policy requires %d", n, minimum)
	case len(c.asked) == 0:
		return cfg.noGatewayError(q, c.patients)
	}
	return nil
}

// covers reports whether the rule allows the statistic, signal and purpose of a query.
func (g grant) covers(spec stat.Spec, q *record.Query) bool {
	return Covers(g.Rule, spec) && slices.Contains(g.Signals, string(spec.Signal)) && g.Purpose == q.Purpose
}

// findGrant returns the querier's first policy rule that allows the query. It refuses with P1 for a
// cohort, and with P2 for named patients.
func (cfg *settings) findGrant(querier string, spec stat.Spec, q *record.Query) (grant, error) {
	if len(cfg.grants[querier]) == 0 {
		return grant{}, refuseByPolicy("P1", "%s may ask nothing", querier)
	}
	for _, g := range cfg.grants[querier] {
		if !g.covers(spec, q) {
			continue
		}
		if q.Cohort != "" && slices.Contains(g.Cohorts, q.Cohort) {
			return g, nil
		}
		if q.Cohort == "" && q.Purpose == clinical && !slices.ContainsFunc(q.Pseudonyms, func(p record.Pseudonym) bool { return !g.names(q, p) }) {
			return g, nil
		}
	}
	if q.Cohort == "" {
		return grant{}, refuseByPolicy("P2", "%s may not query %s of %s for these patients for purpose %q",
			querier, config.Word(spec.Statistic), spec.Signal, q.Purpose)
	}
	return grant{}, refuseByPolicy("P1", "%s may not query %s of %s for cohort %q for purpose %q",
		querier, config.Word(spec.Statistic), spec.Signal, q.Cohort, q.Purpose)
}

// Genesis returns the only GENESIS that [State.Step] accepts for a cluster. One of its operators
// must sign it. Ledger time starts at unixMS.
func Genesis(c *config.Cluster, unixMS uint64) *record.Genesis {
	g := &record.Genesis{
		Name: c.Name, N: uint64(c.N()), F: uint64(c.F()), Q: uint64(c.Q()), Mode: record.FaultMode(c.Mode()),
		Cluster: c.Digest, FSM: Version, Operators: record.KeySet{K: uint64(c.Approvals.Operators)}, UnixMS: unixMS,
		Params: fixed32(c.Params),
	}
	for _, v := range c.Verifiers {
		gv := record.GenesisVerifier{ID: v.ID, Address: v.Address, Raft: v.Raft,
			CosignKey: fixed32(v.CosignKey), RecordKey: fixed32(v.RecordKey)}
		copy(gv.Instance[:], v.Instance)
		g.Verifiers = append(g.Verifiers, gv)
	}
	for _, m := range c.Members() {
		if m.Role != config.RoleVerifier {
			g.Members = append(g.Members, record.Member{Path: m.Path(), Key: fixed32(m.RecordKey)})
		}
	}
	for _, root := range c.Roots {
		g.Roots = append(g.Roots, fixed32(root))
	}
	for _, o := range c.Operators {
		g.Operators.Keys = append(g.Operators.Keys, fixed32(o.RecordKey))
	}
	if len(c.Officers) > 0 {
		g.Officers.K = uint64(c.Approvals.Officers)
	}
	for _, o := range c.Officers {
		g.Officers.Keys = append(g.Officers.Keys, fixed32(o.RecordKey))
	}
	return g
}

func fixed32(h config.Hex) (out [32]byte) {
	copy(out[:], h)
	return out
}
