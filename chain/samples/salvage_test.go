package samples_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"os"
	"testing"

	"statnet/chain/samples"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// packedFile returns a closed index of 30 BATCHes, of which the last is only approved.
func packedFile(t *testing.T) (path string, all []samples.Batch) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true, Patients: 10})
	x, path := begun(t, nil)
	for i := range uint64(30) {
		list, pack := packedEpoch(t, l, 100+i)
		all = append(all, samples.Batch{Leaf: i + 1, Previous: i, List: list, Pack: pack})
	}
	must.OK(t, x.AddAll(all[:29]...))
	must.OK(t, x.KeepList(29, all[29].List, all[29].Pack))
	must.OK(t, x.Close())
	return path, all
}

// salvage replaces the index at path, and returns the leaves whose lists and packs are lost.
func salvage(t *testing.T, path string, all []samples.Batch) (lists, packs []uint64) {
	x, err := samples.Replace(path)
	must.OK(t, err)
	defer x.Close()
	s := x.OpenSalvage()
	defer s.Close()
	for _, b := range all {
		if list := s.List(b.Leaf, sha256.Sum256(b.List)); !bytes.Equal(list, b.List) {
			must.Equal(t, list, nil)
			lists = append(lists, b.Leaf)
		}
		if pack := s.Pack(b.Leaf, b.List); !bytes.Equal(pack, b.Pack) {
			must.Equal(t, pack, nil)
			packs = append(packs, b.Leaf)
		}
	}
	return lists, packs
}

func TestADamagedPageOfPacksCostsOnlyItsPacks(t *testing.T) {
	for name, n := range map[string]int{"oldest": 0, "middle": 14, "newest": 28} {
		t.Run(name, func(t *testing.T) {
			path, all := packedFile(t)
			data, size := testkit.Read(t, path), os.Getpagesize()
			at := bytes.Index(data, all[n].Pack)
			page := at / size * size
			for !bytes.Equal(data[page+2:page+10], []byte{0, 0, 0, 0, 0, 0, 2, 0}) { // an overflow page has no header
				page -= size
			}
			clear(data[page:][:size])
			testkit.Write(t, path, data)
			_, err := samples.Open(path)
			must.Equal(t, errors.As(err, new(*disk.DamageError)), true)

			for range 3 { // the new file may be damaged too
				lists, packs := salvage(t, path, all)
				must.Equal(t, lists, nil)
				if most := max(4, size/len(all[n].Pack)); len(packs) == 0 || len(packs) > most {
					t.Fatalf("lost packs: %v, want 1 to %d", packs, most)
				}
			}
		})
	}
}

func TestOnlyWhatMatchesItsDigestIsSalvaged(t *testing.T) {
	path, all := packedFile(t)
	for _, bucket := range []string{"sample", "pack"} {
		editFirstValue(t, path, bucket, func(v []byte) []byte { v[len(v)-1] ^= 1; return v })
	}
	lists, packs := salvage(t, path, all)
	must.Equal(t, lists, []uint64{1})
	must.Equal(t, packs, []uint64{1})
}
