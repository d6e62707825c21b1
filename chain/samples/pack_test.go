package samples_test

import (
	"bytes"
	"crypto/sha256"
	"os"
	"slices"
	"testing"

	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// packedEpoch returns the list of all gateways' SAMPLEs of an epoch, and its pack.
func packedEpoch(t *testing.T, l *fsmtest.Ledger, epoch uint64) (list, pack []byte) {
	var leaves [][]byte
	for _, g := range l.Gateways {
		s := l.SampleRecord(g, epoch)
		for i, c := range s.Patients {
			proof := make([]byte, record.EpochProofSize)
			copy(proof, c.Proof[:])
			s.Patients[i].Proof = sha256.Sum256(proof)
			pack = append(pack, proof...)
		}
		leaves = append(leaves, l.Seal(g, s))
	}
	return listOf(t, leaves...), pack
}

func packName(list []byte) record.Hash { return samples.PackName(sha256.Sum256(list)) }

func TestThePackNameInvertsTheDigest(t *testing.T) {
	name := samples.PackName(record.Hash{0x0f})
	must.Equal(t, name[:], append([]byte{0xf0}, bytes.Repeat([]byte{0xff}, 31)...))
}

func TestOnlyTheNamedProofsAreAPack(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true, Patients: 30})
	list, pack := packedEpoch(t, l, 100)
	must.OK(t, samples.CheckPack(list, pack))
	must.Equal(t, len(pack) <= samples.PackLimit(list), true)
	const one = record.EpochProofSize
	for name, c := range map[string]struct{ list, pack []byte }{
		"no proofs":           {list, nil},
		"a byte less":         {list, pack[:len(pack)-1]},
		"a proof more":        {list, slices.Concat(pack, pack[:one])},
		"another order":       {list, slices.Concat(pack[one:], pack[:one])},
		"another last byte":   {list, slices.Concat(pack[:len(pack)-1], []byte{1})},
		"a truncated list":    {list[:len(list)-1], pack},
		"a list with a CUT":   {listOf(t, l.Seal(l.Verifiers[0], l.CutRecord())), nil},
		"a list with garbage": {listOf(t, []byte("no record")), nil},
	} {
		if samples.CheckPack(c.list, c.pack) == nil {
			t.Errorf("%s: the pack passes", name)
		}
	}
}

func TestAPackLastsAsLongAsItsList(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	x, path := begun(t, nil)
	list, pack := packedEpoch(t, l, 100)
	rival, rivalPack := packedEpoch(t, l, 101)
	must.OK(t, x.KeepList(0, rival, rivalPack))
	must.OK(t, x.KeepList(0, list, nil))
	must.Equal(t, x.Pack(packName(list)), nil)
	must.OK(t, x.KeepList(0, list, pack))
	written := testkit.Read(t, path)
	must.OK(t, x.KeepList(0, list, pack))
	must.OK(t, x.KeepList(0, list, nil))
	must.Equal(t, bytes.Equal(testkit.Read(t, path), written), true)
	must.OK(t, x.Close())

	x = open(t, path)
	must.Equal(t, x.Pack(packName(list)), pack)
	must.Equal(t, x.List(packName(list)), nil)
	must.OK(t, x.AddAll(samples.Batch{Leaf: 7, List: list, Pack: pack}))
	must.Equal(t, x.Pack(packName(rival)), nil)

	must.OK(t, x.AddAll(samples.Batch{Leaf: 8, Previous: 7, List: rival, Pack: rivalPack}))
	must.OK(t, x.RollBack(7))
	must.OK(t, x.Add(8, 7, rival))
	must.Equal(t, x.Pack(packName(rival)), nil)
	must.Equal(t, x.Pack(packName(list)), pack)
}

func TestADamagedPageOfPacksDoesNotStopTheIndex(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true, Patients: 10})
	x, path := begun(t, nil)
	var all []samples.Batch
	for i := range uint64(30) {
		list, pack := packedEpoch(t, l, 100+i)
		all = append(all, samples.Batch{Leaf: i + 1, Previous: i, List: list, Pack: pack})
	}
	first, last := all[0], all[len(all)-1]
	must.OK(t, x.AddAll(all[:len(all)-1]...))
	page := bytes.Index(testkit.Read(t, path), first.Pack) / os.Getpagesize()
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	must.OK(t, err)
	defer f.Close()
	_, err = f.WriteAt(make([]byte, os.Getpagesize()), int64(page*os.Getpagesize()))
	must.OK(t, err)

	must.Equal(t, x.Pack(packName(first.List)), nil)
	must.OK(t, x.Damage())
	must.Equal(t, x.List(sha256.Sum256(first.List)), first.List)
	must.OK(t, x.AddAll(last))
	must.Equal(t, x.Pack(packName(last.List)), last.Pack)
}
