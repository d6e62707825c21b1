package server

import (
	"bytes"
	"path/filepath"
	"slices"
	"testing"

	"statnet/crypto/he"
	"statnet/test/must"
)

// TestVaultIsAShareLog reopens the vault after every change, to expose state that is held only in
// memory.
func TestVaultIsAShareLog(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	rec := func(octx byte, generation uint64, attempt uint32, cts ...he.Digest) he.ShareRecord {
		return he.ShareRecord{
			Generation:  generation,
			Decrypted:   he.Decrypted{Context: he.Digest{octx}, Subject: he.Digest{0xee}, Attempt: attempt, Active: []int{1, 3, 16}},
			Ciphertexts: cts,
			Share:       bytes.Repeat([]byte{octx}, 57712),
			Proof:       bytes.Repeat([]byte{octx}, int(generation)-5), // empty in generation 5
		}
	}
	a, b, c := he.Digest{1}, he.Digest{2}, he.Digest{3}
	first, again, other := rec(10, 5, 1, a, b), rec(11, 5, 2, a, b), rec(12, 6, 1, c)
	for i, s := range []struct {
		store   he.ShareRecord
		refused bool
		last    map[he.Digest]he.ShareRecord // expected from Last afterwards
		count   map[uint64]int               // expected from Decryptions afterwards
		kept    []he.ShareRecord             // expected from Share afterwards
	}{
		{first, false, map[he.Digest]he.ShareRecord{a: first, b: first}, map[uint64]int{5: 1, 6: 0}, []he.ShareRecord{first}},
		{first, true, map[he.Digest]he.ShareRecord{a: first, b: first}, map[uint64]int{5: 1, 6: 0}, []he.ShareRecord{first}},
		{again, false, map[he.Digest]he.ShareRecord{a: again, b: again}, map[uint64]int{5: 2, 6: 0}, []he.ShareRecord{first, again}},
		{other, false, map[he.Digest]he.ShareRecord{a: again, c: other}, map[uint64]int{5: 2, 6: 1}, []he.ShareRecord{first, again, other}},
	} {
		v := newVault(t, dir)
		if err := v.Store(s.store); (err != nil) != s.refused {
			t.Errorf("step %d: Store = %v, want an error: %v", i, err, s.refused)
		}
		must.OK(t, v.Close())
		v = newVault(t, dir)
		checkLog(t, v, s.last, s.count, s.kept)
		_ = v.Close() // for the next step
	}
}

func checkLog(t *testing.T, log he.ShareLog, last map[he.Digest]he.ShareRecord, count map[uint64]int, kept []he.ShareRecord) {
	t.Helper()
	for d, want := range last {
		o, found, err := log.Last(d)
		w := want.Decrypted
		if err != nil || !found || o.Context != w.Context || o.Subject != w.Subject || o.Attempt != w.Attempt || !slices.Equal(o.Active, w.Active) {
			t.Errorf("Last(%x) = %v, %v, %v, want %v", d[:1], o, found, err, w)
		}
	}
	for generation, want := range count {
		if n, err := log.Decryptions(generation); err != nil || n != want {
			t.Errorf("Decryptions(%d) = %d, %v, want %d", generation, n, err, want)
		}
	}
	for _, want := range kept {
		b, proof, found, err := log.Share(want.Decrypted.Context)
		if err != nil || !found || !bytes.Equal(b, want.Share) || !bytes.Equal(proof, want.Proof) {
			t.Errorf("Share(%x) = %d and %d bytes, %v, %v, want the %d and %d stored", want.Decrypted.Context[:1], len(b), len(proof), found, err, len(want.Share), len(want.Proof))
		}
	}
	if o, found, err := log.Last(he.Digest{0xff}); err != nil || found {
		t.Errorf("Last of an unknown ciphertext = %v, %v, %v", o, found, err)
	}
	if _, _, found, err := log.Share(he.Digest{0xff}); err != nil || found {
		t.Errorf("Share of an unknown context is found = %v, %v", found, err)
	}
}
