package wire

import (
	"bytes"
	"context"
	"crypto/sha256"
	"strings"
	"testing"

	"statnet/test/must"
)

// Turn implements CeremonyHandler. It reports the files that were not uploaded
// as missing.
func (n *fakeNode) Turn(ctx context.Context, transcript []byte, files []CeremonyFile) (t Turn, err error) {
	for _, f := range files {
		if _, err := n.GetBlob(ctx, f.Digest[:]); err != nil {
			t.Missing = append(t.Missing, f.Digest[:])
		}
	}
	if t.Missing == nil {
		t.Transcript, t.Manifest = append(transcript, " and mine"...), make([]byte, 32)
	}
	return t, nil
}

// Approve implements CeremonyHandler.
func (n *fakeNode) Approve(_ context.Context, body []byte, _ []CeremonyFile) (Turn, error) {
	return Turn{Approval: append([]byte("signed "), body...)}, nil
}

// TestCeremony checks that an operator can upload files to a node and download
// its results.
func TestCeremony(t *testing.T) {
	node := &fakeNode{}
	s := startServer(t, "server/s1", node)
	c := dialAs(t, "operator/op-1", s).Ceremony("server/s1")
	data := bytes.Repeat([]byte("points "), ChunkSize/3)
	digest := sha256.Sum256(data)
	files := []CeremonyFile{{"phase1/01-server-s1.bin", digest}}
	turn, err := c.Turn(t.Context(), []byte("yours"), files)
	if err != nil || len(turn.Missing) != 1 || !bytes.Equal(turn.Missing[0], digest[:]) || turn.Transcript != nil {
		t.Fatalf("before the file: %+v, %v", turn, err)
	}
	if err := c.Put(t.Context(), digest[:], data[1:]); Code(err) != CodeMalformed {
		t.Errorf("a file under another digest: %v", err)
	}
	must.OK(t, c.Put(t.Context(), digest[:], data))
	if turn, err = c.Turn(t.Context(), []byte("yours"), files); err != nil || string(turn.Transcript) != "yours and mine" || len(turn.Manifest) != 32 {
		t.Errorf("with the file: %+v, %v", turn, err)
	}
	if got, err := c.Get(t.Context(), digest[:]); err != nil || !bytes.Equal(got, data) {
		t.Errorf("given back: %d bytes, %v", len(got), err)
	}
	if turn, err = c.Approve(t.Context(), []byte("body"), nil); err != nil || string(turn.Approval) != "signed body" {
		t.Errorf("approve: %+v, %v", turn, err)
	}
	for name, err := range map[string]error{
		"no transcript": errorOf(c.Turn(t.Context(), nil, nil)),
		"a long name":   errorOf(c.Turn(t.Context(), []byte("x"), []CeremonyFile{{strings.Repeat("x", maxText+1), digest}})),
		"many files":    errorOf(c.Approve(t.Context(), []byte("x"), make([]CeremonyFile, maxCeremonyFiles+1))),
	} {
		if code := Code(err); code != CodeMalformed && code != CodeTooLarge {
			t.Errorf("%s: %v, want it refused", name, err)
		}
	}
	if _, err := dialAs(t, "querier/dr-a", s).Ceremony("server/s1").Approve(t.Context(), []byte("x"), nil); Code(err) != CodeNotAllowed {
		t.Errorf("a querier conducts: %v", err)
	}
}
