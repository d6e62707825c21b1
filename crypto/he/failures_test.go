package he

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"statnet/test/must"
)

// TestRandomnessThatEnds: however much there was, nothing is made of less than
// all that it takes.
func TestRandomnessThatEnds(t *testing.T) {
	c := tiny(t, 16)
	net := newNetwork(t, c, 1, 3, 2)
	e := encryptor(t, net.pk, 0)
	source := c.rand
	defer func() { c.rand = source }()
	for name, make1 := range map[string]func() (made bool, err error){
		"ciphertext":   func() (bool, error) { x, w, err := e.Encrypt([]uint16{1}); return x != nil || w != nil, err },
		"contribution": func() (bool, error) { x, err := c.Contribute(net.crs, net.sets[0]); return x != nil, err },
		"querier key":  func() (bool, error) { x, err := c.NewQuerierKey(1); return x != nil, err },
	} {
		failed := 0
		for limit := int64(0); ; limit += 8 {
			c.rand = io.LimitReader(rand.NewChaCha8([32]byte{1}), limit)
			made, err := make1()
			if err == nil && made {
				break
			}
			if failed++; made || !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Fatalf("%s of %d random bytes: made %t, %v", name, limit, made, err)
			}
		}
		if failed < 4 {
			t.Errorf("%s: takes fewer than 32 random bytes", name)
		}
	}
}

// TestStoredSecretsThatAreRefused: cut, of another generation, or of another kind.
func TestStoredSecretsThatAreRefused(t *testing.T) {
	c := tiny(t, 16)
	net := newNetwork(t, c, 1, 3, 2)
	k, q := net.contribute(t, net.sets[0]), net.querierKey(t)
	dealer, err1 := k.Export()
	querier, err2 := q.Export()
	seed, err3 := c.ExportSeed(k.Seed())
	must.OK(t, errors.Join(err1, err2, err3))
	for name, tt := range map[string]struct {
		file []byte
		read func(generation uint64, b []byte) (bool, error)
	}{
		"contribution": {dealer, func(g uint64, b []byte) (bool, error) {
			x, err := c.RestoreContribution(net.crsOf(g), b)
			return x != nil, err
		}},
		"querier key": {querier, func(g uint64, b []byte) (bool, error) { x, err := c.RestoreQuerierKey(g, b); return x != nil, err }},
		"seed": {seed, func(g uint64, b []byte) (bool, error) {
			x, err := c.ParseSeed(net.crsOf(g), b)
			return x != nil, err
		}},
	} {
		if ok, err := tt.read(1, tt.file); !ok || err != nil {
			t.Errorf("%s as it was: %v", name, err)
		}
		other := bytes.Clone(tt.file)
		other[5]++ // the kind
		for what, file := range map[string][]byte{"cut": tt.file[:len(tt.file)-1], "with a byte more": append(bytes.Clone(tt.file), 0), "of another kind": other, "empty": nil} {
			if ok, err := tt.read(1, file); ok || err == nil {
				t.Errorf("%s %s is read: %v", name, what, err)
			}
		}
		if ok, err := tt.read(2, tt.file); ok || !errors.Is(err, ErrGeneration) {
			t.Errorf("%s of another generation: %v, want %v", name, err, ErrGeneration)
		}
	}
	// A set that this committee does not have.
	wide := newCRS(t, c, 1, 4, 2)
	if _, err := c.RestoreContribution(wide, dealer); !errors.Is(err, ErrCommittee) {
		t.Errorf("a contribution to another committee: %v, want %v", err, ErrCommittee)
	}
}

// TestWhoseNonceIsWrong: the error names the server and its place.
func TestWhoseNonceIsWrong(t *testing.T) {
	c := tiny(t, 16)
	var m []Member
	for i, id := range []string{"s1", "s2", "s3"} {
		m = append(m, Member{ID: id, Key: []byte{1}, Commit: c.NonceCommit(5, i+1, [32]byte{})})
	}
	m[1].Nonce[0]++
	if _, err := c.NewCRS(5, 2, m); !errors.Is(err, ErrCommitment) || !strings.Contains(err.Error(), "server s2 (2)") {
		t.Errorf("NewCRS = %v, want that it names s2", err)
	}
}
