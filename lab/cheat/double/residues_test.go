package double

import (
	"bytes"
	"testing"

	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/lab/cheat"
	"statnet/test/must"
)

// TestEncodingIsTheirs checks that encode matches package he. Otherwise a double would be caught
// for its encoding, and its attack would never be tested.
func TestEncodingIsTheirs(t *testing.T) {
	c, err := he.New(he.Std4096())
	must.OK(t, err)
	key, err := c.NewQuerierKey(1)
	must.OK(t, err)
	data := key.Public().Bytes()
	b, a := key.Public().Residues()
	if got := encode(nil, zk.Residues(b)); !bytes.Equal(got, data[len(data)-len(got):]) {
		t.Error("encode is not how package he encodes a polynomial")
	}
	if got := header(he.KindQuerierKey, 1); !bytes.Equal(got, data[:headerSize]) {
		t.Errorf("header = %x, want %x", got, data[:headerSize])
	}
	sum := plus(zk.Residues(a), zk.Residues(b))
	if got := minus(sum, zk.Residues(b)); !equal(got, zk.Residues(a)) {
		t.Error("a + b - b is not a")
	}
	if got := shifted(zk.Residues(a), sumAt, one()); equal(got, zk.Residues(a)) {
		t.Error("shifted changes nothing")
	}
}

func equal(a, b zk.Residues) bool {
	return bytes.Equal(encode(nil, a), encode(nil, b))
}

// TestEveryCheatHasItsDouble checks that every attack in the catalogue is implemented.
func TestEveryCheatHasItsDouble(t *testing.T) {
	for _, k := range cheat.Kinds {
		ok := false
		switch k.Role {
		case "gateway":
			ok = Gateway(k.Name) != nil
		case "server":
			ok = Server(k.Name) != nil
		case "verifier":
			_, ok = verifiers[k.Name]
		}
		if !ok {
			t.Errorf("%s of a %s has no double", k.Name, k.Role)
		}
	}
	if n := len(gateways) + len(servers) + len(verifiers); n != len(cheat.Kinds) {
		t.Errorf("%d doubles, %d cheats in the list", n, len(cheat.Kinds))
	}
}
