package demo

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/lab/cheat"
	"statnet/roles/operator/fleet"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// copied is a test ledger as the querier's copy.
type copied struct{ *fsmtest.Ledger }

func (c copied) View(f func(*fsm.State)) { f(c.State) }

func (c copied) Leaf(i uint64) ([]byte, error) {
	if i >= uint64(len(c.Leaves)) {
		return nil, errors.New("no such leaf")
	}
	return c.Leaves[i], nil
}

func cheatOf(t *testing.T, text string) cheat.Cheat {
	t.Helper()
	c, err := cheat.Parse(text, []string{"gw-1", "gw-2", "gw-3", "s1", "s2", "s3", "v1", "v4"})
	must.OK(t, err)
	return c
}

// TestFind: in one ledger a server spoils the first key generation, gw-1 commits
// to a false epoch, gw-2 leaves a patient out, gw-3 answers falsely and v4 calls
// a valid answer invalid. The sum is decrypted, or a share of s2 is wrong.
func TestFind(t *testing.T) {
	for _, wrong := range []bool{false, true} {
		t.Run(fmt.Sprint("wrong share ", wrong), func(t *testing.T) { findIn(t, wrong) })
	}
}

func findIn(t *testing.T, wrong bool) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	for round := uint8(record.RoundCommit); round <= record.RoundKey; round++ {
		for _, r := range l.KeygenRound(1, round) {
			l.Must(r.Path, r.Record)
		}
	}
	l.Must("server/s2", &record.KeyGen{Epoch: 1, Round: record.RoundComplaint, Set: 3})
	l.Keygen()
	last := l.LastEpoch()
	l.Sample(last-12, last-6)

	refuses := l.Must("verifier/v1", l.BatchRecord(record.BatchBody{Previous: l.State.LastBatch(), Refused: []record.Refused{{Gateway: "gateway/gw-1", Epoch: last, Code: record.CodeInvalid}}}))
	l.Cut(1000)

	id := l.Ask(l.QueryRecord())
	short := l.AnswerWithout(id, "gateway/gw-2", record.CauseNoBeats, l.Own("gateway/gw-2")[1])
	false3 := l.Seal("gateway/gw-3", l.AnswerRecord(id, "gateway/gw-3"))
	objects := func(by string, place int, answer []byte) []byte {
		return l.Seal(by, record.Objection(id, place, sha256.Sum256(answer), record.CodeInvalid, "zk/1"))
	}
	lines, err := record.DecodeReplies(l.RepliesOf(id, map[string]*record.Answer{"gateway/gw-1": l.AnswerRecord(id, "gateway/gw-1"), "gateway/gw-2": short}))
	must.OK(t, err)
	lines[2] = record.Reply{Gateway: "gateway/gw-3", Code: record.CodeInvalid, Answers: [][]byte{false3},
		Objections: [][]byte{objects("verifier/v1", 2, false3), objects("verifier/v2", 2, false3)}}
	list, err := record.EncodeReplies(lines)
	must.OK(t, err)
	evidence := l.Must("verifier/v1", &record.Evidence{Kind: record.EvidenceVerdict, Accused: "verifier/v4", First: objects("verifier/v4", 0, lines[0].Answers[0]),
		Second: []byte("zk/1: the answer is valid here")})
	l.Settle(id, list)
	tally := l.Query(id).LatestTally().Leaf

	verifiers := func(digest record.Hash) ([]byte, error) {
		if digest != sha256.Sum256(list) {
			return nil, errors.New("no such list")
		}
		return list, nil
	}
	key, _ := l.State.Key(1)
	want := []string{
		fmt.Sprintf("leaf %d: 3 verifiers refuse the SAMPLE of gateway/gw-1 for epoch %d: proof_invalid", refuses, last),
		fmt.Sprintf("leaf %d: EVIDENCE by verifier/v1: verifier/v4 gave a verdict that a check contradicts: the answer is valid here", evidence),
		"key generation 1 was aborted: " + key.Reason,
		fmt.Sprintf("leaf %d: the answer of gateway/gw-2 omits 1 of the patients who have accepted SAMPLEs in the window", tally),
		fmt.Sprintf("leaf %d: the answer of gateway/gw-3 is proof_invalid, by the signed objection of v1, v2", tally),
	}
	end := l.EndRecord(id).Body
	if wrong {
		end.Outcome, end.Shares = record.OutcomeShareInvalid, end.Shares[1:]
	}
	if leaf := l.Must("verifier/v1", l.EndOf(end)); wrong {
		want = append(want, fmt.Sprintf("leaf %d: the verifiers reject the key-switch share of server/s2 for the aggregate of leaf %d", leaf, tally))
	}
	got, err := collectFindings(copied{l}, verifiers)
	must.OK(t, err)
	if !slices.Equal(got.lines, want) {
		t.Errorf("lines:\n%s\nwant:\n%s", strings.Join(got.lines, "\n"), strings.Join(want, "\n"))
	}
	if !got.rejected["gateway/gw-1"] || len(got.rejected) != 1 {
		t.Errorf("a SAMPLE was rejected of %v, want gw-1 alone", got.rejected)
	}
	if got.query == nil || got.query.ID != id || len(got.query.AcceptedGateways()) != 2 {
		t.Errorf("query %v, want %x with two answers", got.query, id)
	}
	for text, caught := range map[string]bool{"gw-1=range": true, "gw-2=omit": true, "gw-2=value": false, "gw-3=value": true, "gw-3=omit": false,
		"v4=reject-all": true, "v1=reject-all": false, "v1=approve-all": !wrong, "s1=early": !wrong, "s1=absent": false, "s3=absent": true, "s2=rogue": true,
		"s1=drop": false, "s2=share": wrong} {
		if got.caught(cheatOf(t, text)) != caught {
			t.Errorf("%s is caught: %t, want %t", text, !caught, caught)
		}
	}
	for _, tt := range []struct {
		size uint64
		path string
		want bool
	}{{evidence + 1, "verifier/v4", true}, {l.State.Size(), "verifier/v4", true}, {evidence, "verifier/v4", false}, {l.State.Size(), "verifier/v1", false}} {
		if accused(copied{l}, tt.size, tt.path) != tt.want {
			t.Errorf("%s is accused in %d leaves: %t, want %t", tt.path, tt.size, !tt.want, tt.want)
		}
	}
	l.Leaves[2] = []byte("x")
	if _, err := collectFindings(copied{l}, verifiers); err == nil {
		t.Error("a ledger with a leaf that is no record is read")
	}
	l.Leaves = l.Leaves[:2]
	if _, err := collectFindings(copied{l}, verifiers); err == nil {
		t.Error("a ledger without most of its leaves is read")
	}
}

func TestEvidenceInWords(t *testing.T) {
	for _, tt := range []struct {
		kind uint8
		want string
	}{
		{record.EvidenceTwoRoots, "equivocated by signing two ledgers"},
		{record.EvidenceInconsistent, "equivocated by signing two ledgers"},
		{record.EvidenceTwoRecords, "equivocated by signing two conflicting records"},
		{record.EvidenceVerdict, "gave a verdict that a check contradicts: c0 is 00ff"},
	} {
		if got := evidenceOf(&record.Evidence{Kind: tt.kind, Second: []byte("zk/1: c0 is 00ff")}); got != tt.want {
			t.Errorf("kind %d: %q, want %q", tt.kind, got, tt.want)
		}
	}
}

// TestTries: each attempt once, as the double's log has it.
func TestTries(t *testing.T) {
	f := &fleet.Fleet{LogDir: t.TempDir()}
	log := `time=1 level=INFO msg=started
time=2 level=INFO msg=cheat tries="a \"false\" sum" hears=accepted
time=3 level=INFO msg=cheat tries="a \"false\" sum" hears=accepted
time=4 level=INFO msg=cheat tries=again hears="refused: late"
`
	testkit.Write(t, filepath.Join(f.LogDir, "gw-1.log"), log)
	got := loggedAttempts(f, []cheat.Cheat{cheatOf(t, "gw-1=value")})
	if want := []string{`gw-1: a "false" sum: accepted`, "gw-1: again: refused: late"}; !slices.Equal(got, want) {
		t.Errorf("tries = %q, want %q", got, want)
	}
	if got := loggedAttempts(f, []cheat.Cheat{cheatOf(t, "gw-2=value")}); len(got) != 1 || !strings.Contains(got[0], "gw-2.log") {
		t.Errorf("tries without a log = %q, want why", got)
	}
}
