package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"testing"

	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestARestoreTakesVerifyingKeysFromTheSurvivors(t *testing.T) {
	files, former := proofKeys(t)
	provingKey := []byte("a proving key")
	vk, pk := record.Hash(sha256.Sum256([]byte("a key"))), record.Hash(sha256.Sum256(provingKey))
	text := bytes.ReplaceAll(files[former], fmt.Appendf(nil, `"pk": "%x`, vk), fmt.Appendf(nil, `"pk": "%x`, pk))
	manifest := record.Hash(sha256.Sum256(text))
	files[manifest], files[pk] = text, provingKey

	w := newWard(t)
	writer := w.save()
	r, err := w.startRebuild()
	must.OK(t, err)
	requireLoss := func(want KeyLoss) {
		t.Helper()
		got, err := w.folder.LossOf(manifest, r.Keys)
		must.OK(t, err)
		must.Equal(t, got, want)
	}
	must.OK(t, r.AddCopy("gateway/gw-1", Records{From: r.Saved})) // it offers no keys
	requireLoss(AllKeysLost)

	sent := w.copyOf("gateway/gw-2", w.prefix(w.size(), w.size()), r.Saved)
	must.Equal(t, sent.Keys.Files, [][]byte{[]byte("a key of gateway/gw-2")})
	sent.Keys.Files = append(sent.Keys.Files, text, files[vk])
	must.OK(t, r.AddCopy("gateway/gw-2", sent))
	requireLoss(ProvingKeysLost)
	dir := t.TempDir()
	must.OK(t, w.folder.RestoreProofKeys(dir, manifest, nil, r.Keys))
	must.Equal(t, string(testkit.Read(t, dir, string(zk.Epoch)+".vk")), "a key")

	fetch := func(_ context.Context, digest record.Hash, _ int64) ([]byte, error) { return files[digest], nil }
	must.OK(t, writer.SaveProofKeys(t.Context(), manifest, fetch))
	requireLoss(NoKeysLost)
	must.OK(t, os.Truncate(w.folder.proofFile(pk), 1))
	_, err = w.folder.LossOf(manifest, r.Keys)
	must.Is(t, err, ErrDamaged)
}
