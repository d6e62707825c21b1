package fsm_test

import (
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func TestGenesisRefusals(t *testing.T) {
	good := fsmtest.New(t, fsmtest.Options{})
	fresh := func() *fsmtest.Ledger {
		return &fsmtest.Ledger{T: t, Cluster: good.Cluster, State: fsm.New(good.Cluster)}
	}
	for _, tt := range []struct {
		name string
		code fsm.Code
		edit func(*record.Genesis)
	}{
		{"another cluster.yaml", fsm.Stale, func(g *record.Genesis) { g.Cluster[0] ^= 1 }},
		{"another quorum", fsm.Malformed, func(g *record.Genesis) { g.Q = 2 }},
		{"mode that promises more", fsm.Malformed, func(g *record.Genesis) { g.Mode = record.ModeNotLive }},
		{"a swapped member key", fsm.Malformed, func(g *record.Genesis) { g.Members[0].Key, g.Members[1].Key = g.Members[1].Key, g.Members[0].Key }},
		{"a member more", fsm.Malformed, func(g *record.Genesis) { g.Members = append(g.Members, record.Member{Path: "querier/eve"}) }},
		{"another cosigning key", fsm.Malformed, func(g *record.Genesis) { g.Verifiers[2].CosignKey[0] ^= 1 }},
		{"no rules", fsm.Malformed, func(g *record.Genesis) { g.FSM = 0 }},
		{"another root certificate", fsm.Malformed, func(g *record.Genesis) { g.Roots[0][0] ^= 1 }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			g := fsm.Genesis(good.Cluster, fsmtest.StartMS)
			tt.edit(g)
			refused(t, fresh(), "operator/op-1", g, tt.code, "")
		})
	}
	g := fsm.Genesis(good.Cluster, fsmtest.StartMS)
	refused(t, fresh(), "server/s1", g, fsm.WrongRole, "")
	refused(t, fresh(), "operator/eve", g, fsm.UnknownSigner, "")
	refused(t, fresh(), "verifier/v1", good.CutRecord(), fsm.WrongPhase, "")
	refused(t, good, "operator/op-1", fsm.Genesis(good.Cluster, fsmtest.StartMS+1), fsm.Conflict, "")
	refused(t, good, "operator/op-2", fsm.Genesis(good.Cluster, fsmtest.StartMS), fsm.WrongPhase, "")
}

// A cluster that two quorums could split never gets a ledger, whatever its
// configuration file was checked with.
func TestQuorumRuleAtGenesis(t *testing.T) {
	c := *fsmtest.New(t, fsmtest.Options{}).Cluster
	c.Ledger.Quorum = 2
	l := &fsmtest.Ledger{T: t, Cluster: &c, State: fsm.New(&c)}
	refused(t, l, "operator/op-1", fsm.Genesis(&c, fsmtest.StartMS), fsm.Malformed, "")

	c = *fsmtest.New(t, fsmtest.Options{Servers: 7, Threshold: 7}).Cluster
	c.Decryption.Threshold = 4 // 35 sub-keys
	l = &fsmtest.Ledger{T: t, Cluster: &c, State: fsm.New(&c)}
	refused(t, l, "operator/op-1", fsm.Genesis(&c, fsmtest.StartMS), fsm.Malformed, "")
}

func TestSignatureRefusals(t *testing.T) {
	l := newLedger(t)
	q := l.QueryRecord()
	leaf := l.Seal("querier/dr-a", q)
	bad := slices.Clone(leaf)
	bad[len(bad)-1] ^= 1
	refusedLeaf(t, l, bad, fsm.BadSignature, "")

	other, err := record.Seal("other.example/00", fsmtest.Signer("querier/dr-a"), q)
	must.OK(t, err)
	refusedLeaf(t, l, other, fsm.BadSignature, "")
	refused(t, l, "querier/eve", q, fsm.UnknownSigner, "")
	refused(t, l, "server/s1", q, fsm.WrongRole, "")
	refused(t, l, "gateway/gw-1", l.CutRecord(), fsm.WrongRole, "")
	refused(t, l, "querier/dr-a", &record.KeyGen{Epoch: 2, Round: 1}, fsm.WrongRole, "")

	// The idem key of a command must be its record's own: otherwise one record
	// could be logged twice.
	cmd, err := record.Command(leaf)
	must.OK(t, err)
	cmd[0] ^= 1
	if _, err := l.State.Step(l.State.Size(), cmd); code(err) != fsm.Malformed {
		t.Errorf("foreign idem key: %v, want malformed", err)
	}
	if _, err := l.State.Step(l.State.Size(), make([]byte, record.MaxCommand+1)); code(err) != fsm.TooLarge {
		t.Errorf("command over the limit: %v, want too_large", err)
	}
	if _, err := l.State.Step(l.State.Size()+1, cmd); err == nil {
		t.Error("command at a later index: accepted")
	}
}

// TestVouched checks that under a checkpoint the verifiers' signatures are skipped, and on a
// gateway also those of other gateways. A querier's signature is always verified.
func TestVouched(t *testing.T) {
	for _, tt := range []struct {
		reader, signer string
		vouched, want  bool
	}{
		{"", "verifier/v1", false, false},
		{"", "verifier/v1", true, true},
		{"", "gateway/gw-1", true, false},
		{"gateway/gw-1", "gateway/gw-1", true, false},
		{"gateway/gw-1", "gateway/gw-2", true, true},
		{"gateway/gw-1", "querier/dr-a", true, false},
	} {
		l := ledgerOf(t, fsmtest.Options{Protocol: fsm.BatchVersion}) // which has ANSWERs
		id := l.Ask(l.QueryRecord())
		var p record.Payload
		switch tt.signer {
		case "verifier/v1":
			c := l.CutRecord()
			c.Claims[0].Sig[0] ^= 1
			p = c
		case "querier/dr-a":
			q := l.QueryRecord()
			q.Nonce[0] ^= 1
			p = q
		default:
			p = l.AnswerRecord(id, tt.signer)
		}
		leaf := l.Seal(tt.signer, p)
		leaf[len(leaf)-1] ^= 1
		if tt.vouched {
			l.State.AssumeCheckpointed(tt.reader)
		}
		if err := step(l.State, l.State.Size(), leaf); (err == nil) != tt.want || err != nil && code(err) != fsm.BadSignature {
			t.Errorf("read by %q, vouched %t: forged record of %s: %v, want it accepted: %t", tt.reader, tt.vouched, tt.signer, err, tt.want)
		}
	}
}

func TestIdempotence(t *testing.T) {
	l := newLedger(t)
	a := &record.Audit{Day: l.NowMS / oneDay}
	index := l.Must(gw1, a)
	if e, err := record.Decode(l.Leaves[index]); err != nil {
		t.Error(err)
	} else if leaf, ok := l.State.Leaf(e.IdemKey()); !ok || leaf != index {
		t.Errorf("leaf of its idem key: %d, %t; want %d", leaf, ok, index)
	}
	before := l.State.Digest()
	res, err := l.Post(gw1, a)
	must.OK(t, err)
	must.Equal(t, res.Duplicate, true)
	must.Equal(t, res.Index, index)
	must.Equal(t, res.Leaf, nil)
	if l.State.Digest() != before {
		t.Error("duplicate changed the state")
	}
	a.Digest[0] ^= 1
	leaf := l.Seal(gw1, a)
	refusedLeaf(t, l, leaf, fsm.Conflict, "")
	leaf[len(leaf)-1] ^= 1
	refusedLeaf(t, l, leaf, fsm.BadSignature, "") // no conflict on a stranger's word
}

func TestQueryRefusals(t *testing.T) {
	l := newLedger(t)
	for _, tt := range []struct {
		name string
		code fsm.Code
		rule string
		edit func(*record.Query)
	}{
		{"statistic that is not listed", fsm.PolicyRule, "P1", func(q *record.Query) { fsmtest.Asking(q, stat.Median, 0) }},
		{"signal that is not listed", fsm.PolicyRule, "P1", func(q *record.Query) { q.Params = stat.Spec{Statistic: stat.Mean, Signal: stat.HR}.Params() }},
		{"cohort that is not listed", fsm.PolicyRule, "P1", func(q *record.Query) { q.Cohort = "ward-b" }},
		{"another purpose", fsm.PolicyRule, "P1", func(q *record.Query) { q.Purpose = "research" }},
		{"named patient of another doctor", fsm.PolicyRule, "P2", func(q *record.Query) { l.ByName(q, "p-0002") }},
		{"more patients demanded than there are", fsm.PolicyRule, "P3", func(q *record.Query) { q.MinCohort = 7 }},
		{"cohort below the policy's minimum", fsm.PolicyRule, "P3", func(q *record.Query) {
			q.Cohort, q.CohortHash = "room-1", record.CohortDigest(l.Cohort("room-1"))
		}},
		{"other patients than the cohort's", fsm.Stale, "", func(q *record.Query) { q.CohortHash[0] ^= 1 }},
		{"parameters of another statistic", fsm.Malformed, "", func(q *record.Query) { q.Params = []byte("v1 rr bins=3") }},
		{"a window that could wrap", fsm.PolicyRule, "P0", func(q *record.Query) { q.From = 0 }},
		{"a policy leaf", fsm.Stale, "", func(q *record.Query) { q.PolicyLeaf = 3 }},
		{"another parameter set", fsm.Stale, "", func(q *record.Query) { q.ParamsID[0] ^= 1 }},
		{"another key", fsm.Stale, "", func(q *record.Query) { q.KeyLeaf-- }},
		{"a coordinator outside the roster", fsm.Stale, "", func(q *record.Query) { q.Coordinator = "server/s9" }},
		{"a window that ends in the future", fsm.Stale, "", func(q *record.Query) { q.To += 300 }},
		{"not_after now", fsm.Late, "", func(q *record.Query) { q.NotAfter = l.NowMS }},
		{"not_after in 10 min and 1 ms", fsm.Stale, "", func(q *record.Query) { q.NotAfter = l.NowMS + record.MaxAheadMS + 1 }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			q := l.QueryRecord()
			tt.edit(q)
			refused(t, l, "querier/dr-a", q, tt.code, tt.rule)
			if tt.code == fsm.PolicyRule {
				if _, err := fsm.Allowed(l.Cluster, "querier/dr-a", q); code(err) != fsm.PolicyRule {
					t.Errorf("a gateway's own check: %v, want a policy refusal", err)
				}
			}
		})
	}
	refused(t, l, "querier/dr-b", l.QueryRecord(), fsm.PolicyRule, "P1")
	refused(t, fsmtest.New(t, fsmtest.Options{}), "querier/dr-a", l.QueryRecord(), fsm.Stale, "") // it has no key

	edge := l.QueryRecord()
	edge.NotAfter = l.NowMS + record.MaxAheadMS
	l.Ask(edge)
	own := l.ByName(l.QueryRecord(), "p-0001")
	if q := l.Query(l.Ask(own)); q.Minimum != 1 || !slices.Equal(q.Asked, []string{"gateway/gw-1"}) {
		t.Errorf("named patient: minimum %d, asked %v; want 1, gateway/gw-1", q.Minimum, q.Asked)
	}
}

// TestCohortWithoutGateway checks that a query about a cohort that no gateway holds is refused.
func TestCohortWithoutGateway(t *testing.T) {
	l := newLedger(t)
	c := *l.Cluster
	c.Gateways = nil
	if _, err := fsm.Allowed(&c, "querier/dr-a", l.QueryRecord()); code(err) != fsm.PolicyRule {
		t.Errorf("cohort without a gateway: %v, want a policy refusal", err)
	}
}

// An answer has room for 50 ciphertexts; a longer list could never be posted.
func TestTooManyParts(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Gateways: 1, Patients: 110})
	q := fsmtest.Asking(l.QueryRecord(), stat.Variance, 0)
	q.From = q.To - stat.MaxEpochs*record.WindowGrain // two patients a ciphertext fit
	_, err := fsm.Allowed(l.Cluster, "querier/dr-a", q)
	if r, ok := fsm.AsRefusal(err); !ok || r.Rule != "P0" || !strings.Contains(r.Text, "55 ciphertexts") {
		t.Errorf("110 patients over 455 days: %v, want 55 ciphertexts refused", r)
	}
}
