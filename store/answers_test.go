package store_test

import (
	"bytes"
	"errors"
	"testing"

	"statnet/store"
	"statnet/test/must"
)

const day = 20_779 // 2026-11-22

func sampleAnswer() store.Answer {
	return store.Answer{
		Parts: []store.Part{{Ciphertext: bytes.Repeat([]byte{7}, 131_073), Digest: [32]byte{1, 2}}, {Ciphertext: []byte{9}}},
		Leaf:  []byte("sealed ANSWER"),
		Spent: []store.Spending{{Patient: "p-0001", Day: day, Units: 3, Limit: 10}, {Patient: "p-0002", Day: day, Units: 1}},
	}
}

func spent(t *testing.T, s *file, patient string) uint64 {
	t.Helper()
	n, err := s.Spent(patient, day)
	must.OK(t, err)
	return n
}

func TestAnswersAreStoredOnce(t *testing.T) {
	s := open(t)
	id, want := [32]byte{0xaa}, sampleAnswer()
	if _, ok, err := s.Answer(id); ok || err != nil {
		t.Errorf("answer before it is saved = %v, %v, want none", ok, err)
	}
	for range 2 { // a retry spends nothing
		must.OK(t, s.SaveAnswer(id, want))
	}
	other := sampleAnswer()
	other.Parts[1].Ciphertext = []byte{10}
	if err := s.SaveAnswer(id, other); !errors.Is(err, store.ErrConflict) {
		t.Errorf("another answer to the same query: %v, want ErrConflict", err)
	}
	s.restart(t)
	got, ok, err := s.Answer(id)
	must.OK(t, err)
	must.Equal(t, ok, true)
	must.Equal(t, got, want)
	if a, b := spent(t, s, "p-0001"), spent(t, s, "p-0002"); a != 3 || b != 1 {
		t.Errorf("spent = %d, %d, want 3, 1", a, b)
	}
}

func TestBudgetIsSpentWithTheAnswerOrNotAtAll(t *testing.T) {
	s := open(t)
	for i, want := range []error{nil, nil, nil, store.ErrBudget} { // 3, 6, 9, 12 of 10
		a := sampleAnswer()
		a.Spent[0], a.Spent[1] = a.Spent[1], a.Spent[0] // the one that fails comes last
		if err := s.SaveAnswer([32]byte{byte(i)}, a); !errors.Is(err, want) {
			t.Errorf("answer %d: %v, want %v", i, err, want)
		}
	}
	if a, b := spent(t, s, "p-0001"), spent(t, s, "p-0002"); a != 9 || b != 3 {
		t.Errorf("spent = %d, %d, want 9, 3: nothing of the refused answer", a, b)
	}
	if _, ok, err := s.Answer([32]byte{3}); ok || err != nil {
		t.Errorf("refused answer is stored: %v, %v", ok, err)
	}
	full := store.Answer{Spent: []store.Spending{{Patient: "p-0001", Day: day, Units: 1<<64 - 1}}}
	if err := s.SaveAnswer([32]byte{9}, full); !errors.Is(err, store.ErrBudget) {
		t.Errorf("units that wrap: %v, want ErrBudget", err)
	}
}

// A budget is refunded once, and only if the sum was not decrypted. The ciphertexts are deleted,
// but the record that the query was answered remains.
func TestClosingAQuery(t *testing.T) {
	for name, tt := range map[string]struct {
		opened bool
		want   uint64
	}{"opened": {true, 6}, "not opened": {false, 3}} {
		t.Run(name, func(t *testing.T) {
			s := open(t)
			id, other := [32]byte{1}, [32]byte{2}
			if err := s.CloseQuery(id, tt.opened); !errors.Is(err, store.ErrNoAnswer) {
				t.Errorf("close a query without an answer: %v, want ErrNoAnswer", err)
			}
			for _, id := range [][32]byte{id, other} {
				must.OK(t, s.SaveAnswer(id, sampleAnswer()))
			}
			if ids, err := s.OpenQueries(); err != nil || len(ids) != 2 {
				t.Fatalf("open queries: %d, %v, want both", len(ids), err)
			}
			for _, opened := range []bool{tt.opened, false, true} { // the first counts
				must.OK(t, s.CloseQuery(id, opened))
				if got := spent(t, s, "p-0001"); got != tt.want {
					t.Errorf("spent = %d, want %d", got, tt.want)
				}
			}
			if ids, err := s.OpenQueries(); err != nil || len(ids) != 1 || ids[0] != other {
				t.Errorf("open queries: %x, %v, want the other one", ids, err)
			}
			a, ok, err := s.Answer(id)
			must.OK(t, err)
			must.Equal(t, ok, true)
			must.Equal(t, a.Parts, nil) // only the record remains once the query is closed
			must.Equal(t, a.Leaf, sampleAnswer().Leaf)
			if err := s.SaveAnswer(id, sampleAnswer()); !errors.Is(err, store.ErrConflict) {
				t.Errorf("answer a closed query: %v, want ErrConflict", err)
			}
		})
	}
}

func TestSaveAnswerRefusesWhatIsTooLarge(t *testing.T) {
	s := open(t)
	for name, a := range map[string]store.Answer{
		"51 parts":         {Parts: make([]store.Part, 51)},
		"large ciphertext": {Parts: []store.Part{{Ciphertext: make([]byte, 1<<20+1)}}},
		"large record":     {Leaf: make([]byte, 64<<10+1)},
		"nobody's budget":  {Spent: []store.Spending{{Units: 1}}},
		"day before 1970":  {Spent: []store.Spending{{Patient: "p-0001", Day: -1, Units: 1}}},
		"day far away":     {Spent: []store.Spending{{Patient: "p-0001", Day: 1<<31 + 1, Units: 1}}},
	} {
		if err := s.SaveAnswer([32]byte{1}, a); !errors.Is(err, store.ErrBatch) {
			t.Errorf("%s: %v, want ErrBatch", name, err)
		}
	}
}

// TestBudgetIsOfOneDay checks that an exhausted budget affects neither the next day nor a patient
// whose name has the same prefix.
func TestBudgetIsOfOneDay(t *testing.T) {
	s := open(t)
	save := func(id byte, patient string, day int64) error {
		return s.SaveAnswer([32]byte{id}, store.Answer{Spent: []store.Spending{{Patient: patient, Day: day, Units: 1, Limit: 1}}})
	}
	for i, tt := range []struct {
		patient string
		day     int64
		want    error
	}{
		{"p-1", day, nil},
		{"p-1", day, store.ErrBudget},
		{"p-1", day + 1, nil},
		{"p-1", day - 1, nil},
		{"p-10", day, nil},
		{"p-1", 0, nil}, // the row of before
		{"p-1", day + 1, store.ErrBudget},
	} {
		if err := save(byte(i), tt.patient, tt.day); !errors.Is(err, tt.want) {
			t.Errorf("answer %d about %s on day %d: %v, want %v", i, tt.patient, tt.day, err, tt.want)
		}
	}
}
