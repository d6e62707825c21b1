package contributor

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// TestAnUploadCannotMarkKeysAsComputed sends test keys whose manifest claims a ceremony, together
// with a file named like the marker of a replay. The node must neither approve them nor report
// them as the result of a transcript.
func TestAnUploadCannotMarkKeysAsComputed(t *testing.T) {
	cache, _ := fsmtest.InsecureKeys(t)
	text := bytes.Replace(testkit.Read(t, cache, "manifest.json"), []byte(`"insecure-setup"`), []byte(`"ceremony"`), 1)
	f := newFixture(t, true)
	body, files := f.asks(t, sha256.Sum256(text), nil), f.bring(t, cache, text)

	transcript := sha256.Sum256([]byte("a transcript that this node never replayed"))
	marker := wire.CeremonyFile{Name: "replayed", Digest: sha256.Sum256(transcript[:])}
	must.OK(t, f.PutBlob(t.Context(), marker.Digest[:], transcript[:]))

	// The first request places the marker, and the second finds it.
	for i, list := range [][]wire.CeremonyFile{append(files, marker), files} {
		if turn, _ := f.until(func() (wire.Turn, error) { return f.Approve(t.Context(), body, list) }); turn.Approval != nil {
			t.Errorf("request %d: the node approves uploaded keys as those of a ceremony", i+1)
		}
	}
	if manifest := f.computedManifest(transcript); manifest != nil {
		t.Errorf("the node reports that it computed keys %x", manifest[:8])
	}
}

// TestTestKeysComeUnderTheirOwnNames checks that an upload is stored only under a name that the manifest
// lists for it.
func TestTestKeysComeUnderTheirOwnNames(t *testing.T) {
	cache, manifest := fsmtest.InsecureKeys(t)
	f := newFixture(t, true)
	body, files := f.asks(t, manifest, nil), f.bring(t, cache, testkit.Read(t, cache, "manifest.json"))
	for _, name := range []string{"other.pk", "../" + files[0].Name, files[1].Name} {
		_, err := f.Approve(t.Context(), body, []wire.CeremonyFile{{Name: name, Digest: files[0].Digest}})
		must.Equal(t, wire.Code(err), wire.CodeMalformed)
	}
}
