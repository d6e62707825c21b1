package record

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"
	"testing"
)

func digest(b byte) Hash { return Hash(bytes.Repeat([]byte{b}, 32)) }

// openedAnswer names the commitments that its proof opens.
func openedAnswer() *Answer {
	return &Answer{QueryID: digest(0xaa), ProofSystem: ProofRhythm, HomeServer: "server/s1",
		Parts:  []Part{{Ciphertext: digest(0xbb), Proof: digest(0xcc), ProofSize: ProofSize, Patients: []Pseudonym{Pseudonym(bytes.Repeat([]byte{7}, 16))}}},
		Opened: []Opened{{Start: digest(1), End: digest(2)}}}
}

// TestKnownAnswersOfThreeRecords compares with encodings that were derived from RFC 8949 without
// the encoder.
func TestKnownAnswersOfThreeRecords(t *testing.T) {
	h := func(b string) string { return "5820" + strings.Repeat(b, 32) }
	text := func(head, s string) string { return head + hex.EncodeToString([]byte(s)) }
	tally := TallyBody{QueryID: digest(0xaa), Attempt: 1, Newest: 300, List: digest(1), Patients: []byte{5}, Cells: []uint64{2, 3}, Gateways: 24,
		C0: digest(2), C1: digest(3), Servers: []byte{1, 3}}
	share := EndShare{Server: 2, Share: digest(1), Proof: digest(2)}
	for _, tt := range []struct {
		p    Payload
		want string
	}{
		{&Tally{Body: tally}, "a201" + "aa00" + h("aa") + "0101" + "0219012c" + "03" + h("01") + "044105" + "05820203" + "061818" + "07" + h("02") + "08" + h("03") + "09420103" + "0280"},
		{&End{Body: EndBody{QueryID: digest(0xaa), Outcome: OutcomePartial, Shares: []EndShare{share}, Tally: 7}},
			"a201" + "a400" + h("aa") + "0101" + "04818302" + h("01") + h("02") + "0507" + "0280"},
		{&End{Body: EndBody{QueryID: digest(0xaa), Outcome: OutcomeTooClose, List: digest(1), Near: digest(2)}},
			"a201" + "a400" + h("aa") + "010b" + "02" + h("01") + "03" + h("02") + "0280"},
		{openedAnswer(), "a700" + h("aa") + "0100" + "028184" + h("bb") + h("cc") + "18e4" + "8150" + strings.Repeat("07", 16) +
			"03" + text("6f", "groth16-bn254/2") + "05" + text("69", "server/s1") + "0600" + "0b8182" + h("01") + h("02")},
	} {
		if got, err := Encode(tt.p); err != nil || hex.EncodeToString(got) != tt.want {
			t.Errorf("%s: %x, %v\nwant %s", tt.p.Type(), got, err, tt.want)
		}
	}
	if other := samples()[TypeTally].(*Tally).Body; !tally.Same(tally) || tally.Same(other) {
		t.Error("a TALLY is not the same as itself, or as another one")
	}
	lines := []Reply{
		{Gateway: "gateway/a", Code: CodeValid, Answers: [][]byte{{1, 2}}},
		{Gateway: "gateway/b", Code: CodeInvalid, Answers: [][]byte{{3}}, Objections: [][]byte{{4}, {5}}},
	}
	want := "84" + text("69", "gateway/a") + "01" + "81420102" + "80" + "84" + text("69", "gateway/b") + "02" + "814103" + "8241044105"
	if got, err := EncodeReplies(lines); err != nil || hex.EncodeToString(got) != want {
		t.Errorf("list: %x, %v\nwant %s", got, err, want)
	}
}

// TestTallyAndEndRefusals uses records that each differ from a valid one by a single change.
func TestTallyAndEndRefusals(t *testing.T) {
	id := Hash{1}
	for _, tt := range []struct {
		name string
		p    Payload
		good bool
	}{
		{"TALLY 2", edited(func(t *Tally) { t.Body.Attempt = AttemptReissue }), true},
		{"TALLY of most cells, by the last server", edited(func(t *Tally) { t.Body.Cells, t.Body.Servers = make([]uint64, MaxCells), []byte{255} }), true},
		{"TALLY of no query", edited(func(t *Tally) { t.Body.QueryID = Hash{} }), false},
		{"TALLY 0", edited(func(t *Tally) { t.Body.Attempt = AttemptPartial }), false},
		{"TALLY 3", edited(func(t *Tally) { t.Body.Attempt = AttemptReissue + 1 }), false},
		{"25 cells", edited(func(t *Tally) { t.Body.Cells = make([]uint64, MaxCells+1) }), false},
		{"TALLY of no gateways", edited(func(t *Tally) { t.Body.Gateways = 0 }), false},
		{"TALLY of no patients", edited(func(t *Tally) { t.Body.Patients = nil }), false},
		{"nobody opens", edited(func(t *Tally) { t.Body.Servers = nil }), false},
		{"server 0 opens", edited(func(t *Tally) { t.Body.Servers = []byte{0, 1} }), false},
		{"a server opens twice", edited(func(t *Tally) { t.Body.Servers = []byte{2, 2} }), false},
		{"servers out of order", edited(func(t *Tally) { t.Body.Servers = []byte{3, 1} }), false},

		{"no answers, and a list that says so", &End{Body: EndBody{QueryID: id, Outcome: OutcomeNoAnswers, List: Hash{2}}}, true},
		{"nothing that a quorum agrees on", &End{Body: EndBody{QueryID: id, Outcome: OutcomeNoVerdicts}}, true},
		{"shares missing after TALLY", &End{Body: EndBody{QueryID: id, Outcome: OutcomeShareMissing, Tally: 3}}, true},
		{"last outcome", &End{Body: EndBody{QueryID: id, Outcome: OutcomeCellTooSmall}}, true},
		{"outcome 13", &End{Body: EndBody{QueryID: id, Outcome: OutcomeCellTooSmall + 1}}, false},
		{"END of no query", edited(func(e *End) { e.Body.QueryID = Hash{} }), false},
		{"too close to no one query", &End{Body: EndBody{QueryID: id, Outcome: OutcomeTooClose}}, true},
		{"an earlier query beside an answer", edited(func(e *End) { e.Body.Near = Hash{2} }), false},
		{"opened without shares", edited(func(e *End) { e.Body.Shares = nil }), false},
		{"opened without a TALLY", edited(func(e *End) { e.Body.Tally = 0 }), false},
		{"shares of an unopened sum", edited(func(e *End) { e.Body.Outcome = OutcomeShareMissing }), false},
		{"wrong shares", edited(func(e *End) { e.Body.Outcome = OutcomeShareInvalid }), true},
		{"a wrong share, and not whose", edited(func(e *End) { e.Body.Outcome, e.Body.Shares = OutcomeShareInvalid, nil }), false},
		{"wrong shares without a TALLY", edited(func(e *End) { e.Body.Outcome, e.Body.Tally = OutcomeShareInvalid, 0 }), false},
		{"list beside that of the TALLY", edited(func(e *End) { e.Body.List = Hash{2} }), false},
		{"share of server 0", edited(func(e *End) { e.Body.Shares[0].Server = 0 }), false},
		{"two shares of a server", edited(func(e *End) { e.Body.Shares[1].Server = e.Body.Shares[0].Server }), false},
		{"shares out of order", edited(func(e *End) { slices.Reverse(e.Body.Shares) }), false},

		{"commitments of one of two patients", edited(func(a *Answer) { a.Opened = []Opened{{End: Hash{1}}} }), false},
		{"commitments of both, one of them new", edited(func(a *Answer) { a.Opened = []Opened{{End: Hash{1}}, {Start: Hash{2}, End: Hash{3}}} }), true},
		{"commitments of three", edited(func(a *Answer) { a.Opened = make([]Opened, 3) }), false},
		{"declined with commitments", &Answer{QueryID: id, Outcome: DeclinedBudget, HomeServer: "server/s1", Opened: make([]Opened, 1)}, false},
	} {
		judged(t, tt.name, tt.p, tt.good)
	}
}

// TestChosen checks for all bitmaps of up to nine patients that [PatientsInBitmap] accepts the
// valid ones and [PatientBitmap] reproduces them.
func TestChosen(t *testing.T) {
	var all []Pseudonym
	for n := range 10 {
		size := (n + 7) / 8
		for set := range 1 << (8 * size) {
			bits := []byte{byte(set), byte(set >> 8)}[:size]
			some, ok := PatientsInBitmap(all, bits)
			if want := set>>n == 0; ok != want {
				t.Fatalf("%d patients, bits %08b: %t, want %t", n, bits, ok, want)
			}
			if !ok {
				continue
			}
			for i, p := range all {
				if in := slices.Contains(some, p); in != (set>>i&1 == 1) {
					t.Fatalf("%d patients, bits %08b: patient %d is chosen: %t", n, bits, i, in)
				}
			}
			if got := PatientBitmap(all, some); !bytes.Equal(got, bits) {
				t.Fatalf("%d patients: %08b come back as %08b", n, bits, got)
			}
		}
		for _, wrong := range []int{size - 1, size + 1} {
			if wrong < 0 {
				continue
			}
			if _, ok := PatientsInBitmap(all, make([]byte, wrong)); ok {
				t.Errorf("%d patients in %d bytes: accepted", n, wrong)
			}
		}
		all = append(all, Pseudonym{byte(n), 1})
	}
}

// TestPlaces checks that with proofs a patient occurs once for each span, in adjacent entries.
func TestPlaces(t *testing.T) {
	part := func(digest byte, patients ...byte) Part {
		p := Part{Ciphertext: Hash{digest}, Proof: Hash{digest}, ProofSize: ProofSize}
		for _, x := range patients {
			p.Patients = append(p.Patients, Pseudonym{x})
		}
		return p
	}
	for _, tt := range []struct {
		name     string
		parts    []Part
		opened   int
		patients int // 0: refused
	}{
		{"two places", []Part{part(1, 4, 4, 7)}, 3, 2},
		{"the second one in the next part", []Part{part(1, 4, 7), part(2, 7, 9)}, 4, 3},
		{"apart", []Part{part(1, 4, 7), part(2, 4, 9)}, 4, 0},
		{"one commitment for both", []Part{part(1, 4, 4, 7)}, 2, 0},
		{"without proofs", []Part{part(1, 4, 4, 7)}, 0, 0},
	} {
		a := &Answer{QueryID: Hash{1}, ProofSystem: ProofRhythm, HomeServer: "server/s1", Parts: tt.parts, Opened: make([]Opened, tt.opened)}
		if _, err := Encode(a); (err == nil) != (tt.patients > 0) || err == nil && a.Patients() != tt.patients {
			t.Errorf("%s: %d patients, %v", tt.name, a.Patients(), err)
		}
	}
}
