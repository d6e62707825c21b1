package record

import (
	"bytes"
	"encoding/hex"
	"errors"
	"testing"

	"statnet/test/must"
)

func someReplies() []Reply {
	return []Reply{
		{Gateway: "gateway/a", Code: CodeValid, Answers: [][]byte{{1, 2}}},
		{Gateway: "gateway/b", Code: CodeInvalid, Answers: [][]byte{{3}}, Objections: [][]byte{{4}, {5}}},
		{Gateway: "gateway/c", Code: CodeSignature, Answers: [][]byte{{6}, {7}}},
		{Gateway: "gateway/d", Code: ExcludedMissing},
		{Gateway: "gateway/e", Code: ExcludedDeclined + Code(DeclinedInternal), Answers: [][]byte{{8}}},
	}
}

// lines are encoded as they are, whatever EncodeReplies says.
func lines(t *testing.T, all ...Reply) []byte {
	t.Helper()
	data, err := EncodeSequence(all)
	must.OK(t, err)
	return data
}

func TestRepliesRoundTrip(t *testing.T) {
	all := someReplies()
	for n := range len(all) + 1 {
		data, err := EncodeReplies(all[:n])
		must.OK(t, err)
		got, err := DecodeReplies(data)
		if err != nil || len(got) != n || !bytes.Equal(lines(t, got...), lines(t, all[:n]...)) {
			t.Errorf("%d lines: %+v, %v", n, got, err)
		}
	}
}

func TestRepliesRefusals(t *testing.T) {
	valid, two := someReplies()[0], someReplies()[1]
	with := func(edit func(*Reply)) []Reply {
		r := someReplies()[0]
		edit(&r)
		return []Reply{r}
	}
	for _, tt := range []struct {
		name string
		all  []Reply
	}{
		{"no path", with(func(r *Reply) { r.Gateway = "a" })},
		{"a server", with(func(r *Reply) { r.Gateway = "server/a" })},
		{"code 0", with(func(r *Reply) { r.Code = 0 })},
		{"code that nothing has", with(func(r *Reply) { r.Code = ExcludedDeclined })},
		{"in the sum without an answer", with(func(r *Reply) { r.Answers = nil })},
		{"in the sum with two", with(func(r *Reply) { r.Answers = [][]byte{{1}, {2}} })},
		{"in the sum against an objection", with(func(r *Reply) { r.Objections = [][]byte{{1}} })},
		{"three answers", with(func(r *Reply) { r.Code, r.Answers = CodeSignature, [][]byte{{1}, {2}, {3}} })},
		{"an answer twice", with(func(r *Reply) { r.Code, r.Answers = CodeSignature, [][]byte{{1}, {1}} })},
		{"a gateway twice", []Reply{valid, valid}},
		{"out of order", []Reply{two, valid}},
	} {
		if _, err := EncodeReplies(tt.all); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: encode: %v, want ErrMalformed", tt.name, err)
		}
		if _, err := DecodeReplies(lines(t, tt.all...)); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: decode: %v, want ErrMalformed", tt.name, err)
		}
	}
	const good = "8469676174657761792f61018142010280" // gateway/a
	for name, text := range map[string]string{
		"cut off":         good[:len(good)-2],
		"a byte too many": good + "00",
		"a long length":   "847809" + good[4:],
		"null for a list": good[:len(good)-2] + "f6",
		"a line of five":  "85" + good[2:] + "80",
		"endless":         "9f" + good[2:] + "ff",
	} {
		data, err := hex.DecodeString(text)
		must.OK(t, err)
		if _, err := DecodeReplies(data); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %v, want ErrMalformed", name, err)
		}
	}
	if data, err := hex.DecodeString(good); err != nil || !bytes.Equal(data, lines(t, valid)) {
		t.Errorf("%v: the line without faults is another one", err)
	}
}

// TestLargestList has exactly as many bytes as there may be, and then one more.
func TestLargestList(t *testing.T) {
	r := Reply{Gateway: "gateway/a", Code: CodeValid, Answers: [][]byte{make([]byte, MaxReplies/2)}}
	r.Answers[0] = make([]byte, MaxReplies/2+MaxReplies-len(lines(t, r)))
	data, err := EncodeReplies([]Reply{r})
	if err != nil || len(data) != MaxReplies {
		t.Fatalf("%d bytes, %v; want %d", len(data), err, MaxReplies)
	}
	if all, err := DecodeReplies(data); err != nil || len(all) != 1 {
		t.Errorf("%d lines, %v", len(all), err)
	}
	r.Answers[0] = append(r.Answers[0], 0)
	if _, err := EncodeReplies([]Reply{r}); !errors.Is(err, ErrTooLarge) {
		t.Errorf("encode a byte more: %v, want ErrTooLarge", err)
	}
	if _, err := DecodeReplies(lines(t, r)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("decode a byte more: %v, want ErrTooLarge", err)
	}
}

func FuzzReplies(f *testing.F) {
	for n := range someReplies() {
		data, err := EncodeReplies(someReplies()[:n+1])
		must.OK(f, err)
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		all, err := DecodeReplies(data)
		if err != nil {
			return
		}
		if again, err := EncodeReplies(all); err != nil || !bytes.Equal(again, data) {
			t.Fatalf("accepted list re-encodes differently: %v", err)
		}
	})
}
