package validate_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/chain/validate"
	"statnet/crypto/zk"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// asking returns a ledger with an open query, and a validator for its answers.
func asking(t *testing.T, o fsmtest.Options) (*fsmtest.Ledger, *validate.Validator) {
	t.Helper()
	l := fsmtest.Keyed(t, o)
	if o.Proofs {
		l.Sample(l.LastEpoch()-1, l.LastEpoch())
		l.Cut(1000)
	}
	q := l.Query(l.Ask(l.QueryRecord()))
	return l, &validate.Validator{Origin: l.State.Origin(), Query: q, HE: fsmtest.NewHE(t), Key: keys.AnswerKey{ID: [32]byte{9}}}
}

// ciphertexts returns n ciphertexts of a key generation, under a throwaway key.
func ciphertexts(t *testing.T, j *validate.Validator, generation uint64, n int) (all [][]byte) {
	t.Helper()
	key := fsmtest.NewKey(t, j.HE, fsmtest.ClusterOf(t, fsmtest.Options{}), generation).Public
	for range n {
		all = append(all, fsmtest.Encode(j.Query, fsmtest.Encrypted(t, j.HE, key, 1)))
	}
	return all
}

// answered is a gateway's answer whose parts name the blobs.
func answered(l *fsmtest.Ledger, q *fsm.Query, gateway string, blobs ...[]byte) *validate.Answer {
	a := &validate.Answer{Gateway: gateway, Record: l.AnswerRecord(q.ID, gateway), Blobs: blobs}
	own := a.Record.AllPatients()
	a.Record.Parts = nil
	each := 1
	if q.Proven() {
		each = 2
	}
	for i := 0; i < len(blobs); i += each {
		p := record.Part{Ciphertext: sha256.Sum256(blobs[i]), Patients: own[:1]}
		if own = own[1:]; i+each >= len(blobs) { // the last part has the rest
			p.Patients = append(p.Patients[:1:1], own...)
		}
		if q.Proven() {
			p.Proof, p.ProofSize = sha256.Sum256(blobs[i+1]), uint64(len(blobs[i+1]))
		}
		a.Record.Parts = append(a.Record.Parts, p)
	}
	return a
}

// expect checks one answer's fault code, 0 for none, and that a valid answer yields its ciphertexts.
func expect(t *testing.T, q *fsm.Query, name string, a *validate.Answer, got *validate.Fault, want record.Code) {
	t.Helper()
	if (got == nil) != (want == 0) || got != nil && (got.Code != want || got.Error() == "") {
		t.Errorf("%s: %v, want code %d", name, got, want)
	}
	if want != 0 {
		return
	}
	all := validate.Encoded(q, a.Blobs)
	must.Equal(t, len(all), len(a.Record.Parts))
	for i, data := range all {
		must.Equal(t, sha256.Sum256(data), a.Record.Parts[i].Ciphertext)
	}
}

// With two encodings, a gateway could submit another's ciphertext under a new digest.
func TestAQueryAcceptsOneEncoding(t *testing.T) {
	for _, tt := range []struct {
		options fsmtest.Options
		size    int
	}{
		{fsmtest.Options{}, truncatedSize},
		{fsmtest.Options{Proofs: true, Protocol: 7}, wholeSize},
		{fsmtest.Options{Protocol: 6}, wholeSize},
	} {
		l, j := asking(t, tt.options)
		expectOneEncoding(t, l, j, tt.size)
	}
}

// Bytes of a ciphertext in its two encodings.
const wholeSize, truncatedSize = 108_592, 57_712

// expectOneEncoding requires that only a ciphertext of the given size is accepted, and that the
// statement of its proof has exactly the coefficients that were sent.
func expectOneEncoding(t *testing.T, l *fsmtest.Ledger, j *validate.Validator, size int) {
	t.Helper()
	ct := fsmtest.Encrypted(t, j.HE, fsmtest.NewKey(t, j.HE, l.Cluster, j.Query.KeyGeneration).Public, 1)
	c0, c1 := ct.Residues()
	if size == truncatedSize {
		c0 = c0.Head(256)
	}
	j.Verify = func(_ context.Context, _ record.Hash, items []zk.Item) ([]int, error) {
		st := items[0].Statement.(zk.AnswerStatement)
		must.Equal(t, st.C0, zk.Residues(c0))
		must.Equal(t, st.C1, zk.Residues(c1))
		return nil, nil
	}
	for _, data := range [][]byte{ct.Bytes(), ct.Truncated(fsm.K - 8), ct.Truncated(fsm.K), ct.Truncated(fsm.K + 8)} {
		blobs := [][]byte{data}
		if j.Query.Proven() {
			blobs = append(blobs, []byte("proof"))
		}
		faults, err := j.Check(t.Context(), []*validate.Answer{answered(l, j.Query, "gateway/gw-1", blobs...)})
		must.OK(t, err)
		if (faults[0] == nil) != (len(data) == size) {
			t.Errorf("proof system %s, %d bytes: %v; want only %d accepted", j.Query.ProofSystem(), len(data), faults[0], size)
		}
	}
}

func TestCiphertexts(t *testing.T) {
	l, j := asking(t, fsmtest.Options{})
	cts := ciphertexts(t, j, j.Query.KeyGeneration, 2)
	other := ciphertexts(t, j, j.Query.KeyGeneration+1, 1)[0]
	flipped := bytes.Clone(cts[0])
	flipped[len(flipped)/2] ^= 1
	large := bytes.Clone(cts[0])
	copy(large[len(large)-16:], bytes.Repeat([]byte{0xff}, 16)) // no residue
	const gw = "gateway/gw-1"
	with := func(blobs ...[]byte) *validate.Answer {
		a := answered(l, j.Query, gw, cts...)
		a.Blobs = blobs
		return a
	}
	tests := []struct {
		name string
		a    *validate.Answer
		want record.Code
	}{
		{"right", answered(l, j.Query, gw, cts...), 0},
		{"declined", &validate.Answer{Gateway: gw, Record: &record.Answer{QueryID: j.Query.ID, Outcome: record.DeclinedNoData}}, 0},
		{"no blobs", with(), record.CodeMalformed},
		{"one of two", with(cts[0]), record.CodeMalformed},
		{"one too many", with(cts[0], cts[1], cts[1]), record.CodeMalformed},
		{"in another order", with(cts[1], cts[0]), record.CodeMalformed},
		{"a bit changed on the way", with(cts[0], flipped), record.CodeMalformed},
		{"cut off", answered(l, j.Query, gw, cts[0], cts[1][:len(cts[1])-1]), record.CodeMalformed},
		{"no ciphertext", answered(l, j.Query, gw, large), record.CodeMalformed},
		{"of another generation", answered(l, j.Query, gw, other), record.CodeMalformed},
		{"right again", answered(l, j.Query, "gateway/gw-2", cts[1]), 0},
	}
	var all []*validate.Answer
	for _, tt := range tests {
		all = append(all, tt.a)
	}
	for range 2 { // judging again changes nothing
		faults, err := j.Check(t.Context(), all)
		if err != nil || len(faults) != len(all) {
			t.Fatalf("%d faults, %v; want one place for each of %d answers", len(faults), err, len(all))
		}
		for i, tt := range tests {
			expect(t, j.Query, tt.name, tt.a, faults[i], tt.want)
		}
	}
}

// TestTrends checks that the sealed data and its commitments must be those that the gateway
// signed.
func TestTrends(t *testing.T) {
	l, j := asking(t, fsmtest.Options{Proofs: true})
	fsmtest.Asking(j.Query.Record, stat.Trend, 0)
	sealed, commitments := make([]byte, validate.TrendFormat(j.Query).SealedSize(j.Query.Record)), []byte("commitments")
	for name, tt := range map[string]struct {
		signed, came [][]byte
		right        bool
	}{
		"right":             {[][]byte{sealed, commitments}, [][]byte{sealed, commitments}, true},
		"a byte less":       {[][]byte{sealed[1:], commitments}, [][]byte{sealed[1:], commitments}, false},
		"a byte changed":    {[][]byte{sealed, commitments}, [][]byte{append([]byte{1}, sealed[1:]...), commitments}, false},
		"other commitments": {[][]byte{sealed, commitments}, [][]byte{sealed, []byte("others")}, false},
	} {
		a := answered(l, j.Query, "gateway/gw-1", tt.signed...)
		a.Blobs = tt.came
		if faults, err := j.Check(t.Context(), []*validate.Answer{a}); err != nil || (faults[0] == nil) != tt.right {
			t.Errorf("%s: %v, %v", name, faults, err)
		}
	}
}

// TestTheSizeOfATrendFollowsTheProtocol checks that queries of older protocol versions keep their sizes.
func TestTheSizeOfATrendFollowsTheProtocol(t *testing.T) {
	for protocol, size := range map[int]func(epochs int) int{
		fsm.TallyVersion:      func(epochs int) int { return 1024 + 216*epochs + 1136 },
		int(fsm.NotesV2):      func(epochs int) int { return 1024 + 358*epochs + 1136 },
		int(fsm.NotesV3):      func(epochs int) int { return 1024 + 427*epochs + 1136 },
		int(fsm.AllIntervals): func(epochs int) int { return 1024 + 444*epochs + 1136 },
	} {
		l := fsmtest.Keyed(t, fsmtest.Options{Protocol: protocol})
		j := &validate.Validator{Origin: l.State.Origin(), Query: l.Query(l.Ask(l.QueryRecord()))}
		q := fsmtest.Asking(j.Query.Record, stat.Trend, 0)
		for _, format := range []trend.Format{trend.NotesV1, trend.NotesV2, trend.NotesV3, trend.AllIntervals} {
			n := format.SealedSize(q)
			faults, err := j.Check(t.Context(), []*validate.Answer{answered(l, j.Query, "gateway/gw-1", make([]byte, n))})
			if want := size(int((q.To - q.From) / record.WindowGrain)); err != nil || (faults[0] == nil) != (n == want) {
				t.Errorf("rules %d, %d bytes: %v, %v; want only %d accepted", protocol, n, faults, err, want)
			}
		}
	}
}

// TestProofs checks that each part's proof is verified against the commitments of that part's own
// patients, and that an invalid proof is blamed on the answer that contains it.
func TestProofs(t *testing.T) {
	l, j := asking(t, fsmtest.Options{Proofs: true})
	cts := ciphertexts(t, j, j.Query.KeyGeneration, 5)
	proof := func(s string) []byte { return []byte("proof " + s) }
	two := answered(l, j.Query, "gateway/gw-1", cts[0], proof("1.0"), cts[1], proof("1.1"))
	swapped := answered(l, j.Query, "gateway/gw-2", cts[2], proof("2.0"))
	swapped.Blobs[1] = proof("1.0")
	fine := answered(l, j.Query, "gateway/gw-3", cts[3], proof("3.0"))
	few := answered(l, j.Query, "gateway/gw-2", cts[4], proof("4.0"))
	few.Record.Opened = few.Record.Opened[:1]
	unproven := answered(l, j.Query, "gateway/gw-2", cts[4], proof("5.0"))
	unproven.Blobs = unproven.Blobs[:1]
	all := []*validate.Answer{swapped, two, few, fine, unproven}

	own := map[string][]record.Pseudonym{two.Gateway: l.Own(two.Gateway), fine.Gateway: l.Own(fine.Gateway)}
	want := []struct {
		gateway  string
		part     uint16
		patients []record.Pseudonym
		ct       []byte
		proof    string
	}{
		{two.Gateway, 0, own[two.Gateway][:1], cts[0], "proof 1.0"},
		{two.Gateway, 1, own[two.Gateway][1:], cts[1], "proof 1.1"},
		{fine.Gateway, 0, own[fine.Gateway], cts[3], "proof 3.0"},
	}
	var bad []int
	var broken error
	j.Verify = func(_ context.Context, manifest record.Hash, items []zk.Item) ([]int, error) {
		if manifest != j.Query.Proofs || len(items) != len(want) {
			t.Fatalf("%d proofs under the keys of %x, want %d under those of the query", len(items), manifest[:4], len(want))
		}
		for i, w := range want {
			st := items[i].Statement.(zk.AnswerStatement)
			if st.Gateway != w.gateway || st.Part != w.part || st.Ciphertext != sha256.Sum256(w.ct) || string(items[i].Proof) != w.proof || len(st.End) != len(w.patients) {
				t.Errorf("proof %d: %q of %s, part %d, %d patients; want %+v", i, items[i].Proof, st.Gateway, st.Part, len(st.End), w)
				continue
			}
			for k, p := range w.patients {
				if st.Pseudonyms[k] != p || st.Start[k] == st.End[k] || st.End[k] != [32]byte(fsmtest.Commitment(p, l.LastEpoch())) {
					t.Errorf("proof %d opens other commitments than those of its patient %d", i, k)
				}
			}
		}
		return bad, broken
	}
	for _, tt := range []struct {
		name      string
		bad       []int
		two, fine record.Code
	}{
		{"all verify", nil, 0, 0},
		{"a second part does not", []int{1}, record.CodeInvalid, 0},
		{"both parts do not", []int{0, 1}, record.CodeInvalid, 0},
		{"the last does not", []int{2}, 0, record.CodeInvalid},
	} {
		bad = tt.bad
		faults, err := j.Check(t.Context(), all)
		must.OK(t, err)
		expect(t, j.Query, tt.name+": another proof", swapped, faults[0], record.CodeMalformed)
		expect(t, j.Query, tt.name+": two parts", two, faults[1], tt.two)
		expect(t, j.Query, tt.name+": commitments of one of two", few, faults[2], record.CodeMalformed)
		expect(t, j.Query, tt.name+": one part", fine, faults[3], tt.fine)
		expect(t, j.Query, tt.name+": no proof", unproven, faults[4], record.CodeMalformed)
	}
	broken = errors.New("no keys")
	if faults, err := j.Check(t.Context(), all); !errors.Is(err, broken) || faults != nil {
		t.Errorf("%v, %v; want %v and nothing concluded", faults, err, broken)
	}
}
