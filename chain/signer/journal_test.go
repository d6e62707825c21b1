package signer

import (
	"slices"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAStartReadsOnlyTheEndOfALongJournal puts noise where a start must not read, and checks that the journal goes on at
// the right place after a torn write.
func TestAStartReadsOnlyTheEndOfALongJournal(t *testing.T) {
	const last = newestEntries + 10
	m := tree(last+1, "leaf-")
	id, key := identity()
	short, path := signed(t, m, last)
	must.OK(t, short.Close())
	one := testkit.Read(t, path)
	var earlier []byte
	for size := uint64(1); size < last; size++ {
		earlier = append(earlier, Entry{Size: size}.marshal()...)
	}
	earlier[0] ^= 1
	whole := slices.Concat(one[:headerSize], earlier, one[headerSize:])

	testkit.Write(t, path, append(slices.Clone(whole), "torn"...))
	must.Equal(t, damaged(CheckFile(path), path), true)
	s := open(t, path, m)
	must.Equal(t, s.Last().Size, last)
	_, err := s.Sign(checkpoint(m, last+1), proof(t, m, last, last+1), 1795000001)
	must.OK(t, err)
	must.Equal(t, testkit.Read(t, path), append(slices.Clone(whole), s.Last().marshal()...))

	clear(whole[len(whole)-newestEntries*entrySize:])
	if _, err := Open(testkit.Write(t, path, whole), id, key, roots(m)); !damaged(err, path) {
		t.Errorf("a blank end: %v, want damage", err)
	}
	whole[headerSize] ^= 1 // only the blank end remains
	must.Equal(t, damaged(CheckFile(testkit.Write(t, path, whole)), path), true)
	must.OK(t, CheckFile(testkit.Write(t, path, append(one, "torn"...))))
}
