package he

import (
	"bytes"
	"testing"

	"statnet/test/must"
)

func TestTruncatedCiphertextsHaveTheSameSum(t *testing.T) {
	n := newNetwork(t, tiny(t, 16), 1, 1, 1)
	a, b := n.ciphertext(t, 1), n.ciphertext(t, 2)
	for k := 1; k <= 16; k++ {
		got0, got1 := n.sum(t, k, a.Truncated(k), b.Truncated(k)).Hashes()
		want0, want1 := n.sum(t, k, a.Bytes(), b.Bytes()).Hashes()
		must.Equal(t, [2]Digest{got0, got1}, [2]Digest{want0, want1})
	}
}

func TestAParsedTruncatedCiphertextHasTheResiduesThatWereSent(t *testing.T) {
	const k = 3
	c := tiny(t, 16)
	ct := newNetwork(t, c, 1, 1, 1).ciphertext(t, 1)
	parsed, err := c.ParseTruncated(1, k, ct.Truncated(k))
	must.OK(t, err)
	got0, got1 := parsed.Residues()
	want0, want1 := ct.Residues()
	must.Equal(t, got0.Head(k), Residues{Q0: want0.Q0[:k], Q1: want0.Q1[:k]})
	must.Equal(t, got0.Q0[k:], make([]uint64, 16-k))
	must.Equal(t, got1, want1)
	_, err = c.ParseTruncated(1, k, ct.Bytes())
	must.Is(t, err, ErrEncoding)
}

// TestEncryptTruncatedRepeatedly checks that encryptions in reused memory are fresh, and leave earlier ones intact.
func TestEncryptTruncatedRepeatedly(t *testing.T) {
	const k, count = 3, 3 * DefaultPool
	n := newNetwork(t, tiny(t, 16), 1, 1, 1)
	e := encryptor(t, n.pk, DefaultPool)
	var all [][]byte
	distinct := map[string]bool{}
	for range count {
		b, err := e.EncryptTruncated([]uint16{1, 0, 2}, k)
		must.OK(t, err)
		all, distinct[string(b)] = append(all, b), true
	}
	must.Equal(t, len(distinct), count)
	q := n.ask(t, "truncated", k, []int{1}, all...)
	q.wantOpen(t, q.shares(t), count, 0, 2*count)
}

func TestMalformedTruncatedCiphertextsAreRefused(t *testing.T) {
	const k = 3
	c := tiny(t, 16)
	n := newNetwork(t, c, 1, 1, 1)
	ct := n.ciphertext(t, 1)
	good := ct.Truncated(k)
	with := func(at int, put ...byte) []byte {
		b := bytes.Clone(good)
		copy(b[at:], put)
		return b
	}
	ones := bytes.Repeat([]byte{0xff}, 7)
	must.OK(t, c.CheckTruncated(1, k, good))
	must.Is(t, c.CheckTruncated(2, k, good), ErrGeneration)
	for name, b := range map[string][]byte{
		"empty":                 nil,
		"a coefficient less":    ct.Truncated(k - 1),
		"a coefficient more":    ct.Truncated(k + 1),
		"a share":               with(5, byte(KindShare)),
		"a large residue in c0": with(headerSize, ones...),
		"a large residue in c1": with(len(good)-len(ones), ones...),
		"padding":               with(headerSize+limbSize(k)-1, 0x80),
	} {
		t.Run(name, func(t *testing.T) {
			must.Is(t, c.CheckTruncated(1, k, b), ErrEncoding)
			_, err := c.ParseTruncated(1, k, b)
			must.Is(t, err, ErrEncoding)
			must.Is(t, n.sum(t, k).AddEncoded(b), ErrEncoding)
		})
	}
}

// FuzzParseTruncated checks that an accepted input can be added, and is the only encoding of its value.
func FuzzParseTruncated(f *testing.F) {
	const k = 3
	c := tiny(f, 16)
	n := newNetwork(f, c, 1, 1, 1)
	f.Add(n.ciphertext(f, 1).Truncated(k))
	f.Fuzz(func(t *testing.T, b []byte) {
		if c.CheckTruncated(1, k, b) == nil {
			must.Equal(t, n.sum(t, k, b).parsed.Truncated(k), b)
		}
	})
}
