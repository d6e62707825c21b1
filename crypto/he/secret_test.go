package he

import (
	"bytes"
	"crypto/sha256"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
)

// secrets returns one value of every secret type, by value and by pointer.
func secrets(t *testing.T) map[string]any {
	t.Helper()
	c := tiny(t, 16)
	net := newNetwork(t, c, 1, 3, 2)
	k := net.contribute(t, net.sets[0])
	q := net.querierKey(t)
	_, w := encrypted(t, encryptor(t, net.pk, 0), 1234)
	m, err := c.drawMask(4)
	must.OK(t, err)
	return map[string]any{
		"*Seed": k.Seed(), "Seed": *k.Seed(), "*KeyWitness": k.Witness(), "KeyWitness": *k.Witness(),
		"*Contribution": k, "Contribution": *k, "*ServerKey": net.keys[0], "ServerKey": *net.keys[0],
		"*QuerierKey": q, "QuerierKey": *q, "*Witness": w, "Witness": *w, "*mask": m,
	}
}

func TestSecretsDoNotPrint(t *testing.T) {
	for name, v := range secrets(t) {
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%X", "%d", "%t", "%p"} {
			if verb == "%p" && name[0] != '*' {
				continue // fmt asks no method for it; vet refuses %p of a struct
			}
			got := fmt.Sprintf(verb, v)
			if verb == "%p" && strings.HasPrefix(got, "0x") && len(got) <= 18 {
				continue // an address, not a value
			}
			if got != secretText {
				t.Errorf("%s with %s prints %q, want %q", name, verb, got, secretText)
			}
		}
		if got := fmt.Sprintf("%v", []any{v}); got != "["+secretText+"]" {
			t.Errorf("%s in a slice prints %q", name, got)
		}
		j, err := json.Marshal(map[string]any{"k": v})
		if err != nil || string(j) != `{"k":"`+secretText+`"}` {
			t.Errorf("%s as JSON: %s, %v", name, j, err)
		}
		for _, h := range []func(*bytes.Buffer) slog.Handler{
			func(b *bytes.Buffer) slog.Handler { return slog.NewTextHandler(b, nil) },
			func(b *bytes.Buffer) slog.Handler { return slog.NewJSONHandler(b, nil) },
		} {
			var b bytes.Buffer
			slog.New(h(&b)).Info("key", "k", v)
			if !strings.Contains(b.String(), secretText) || strings.Contains(b.String(), "[") {
				t.Errorf("%s logged as %s", name, b.String())
			}
		}
	}
}

func TestSecretsDoNotMarshal(t *testing.T) {
	for name, v := range secrets(t) {
		if m, ok := v.(interface{ MarshalBinary() ([]byte, error) }); !ok {
			t.Errorf("%s has no MarshalBinary that refuses", name)
		} else if _, err := m.MarshalBinary(); !errors.Is(err, errSecret) {
			t.Errorf("%s: MarshalBinary error %v, want %v", name, err, errSecret)
		}
		if m, ok := v.(interface{ MarshalCBOR() ([]byte, error) }); !ok {
			t.Errorf("%s has no MarshalCBOR that refuses", name)
		} else if _, err := m.MarshalCBOR(); !errors.Is(err, errSecret) {
			t.Errorf("%s: MarshalCBOR error %v, want %v", name, err, errSecret)
		}
		if err := gob.NewEncoder(new(bytes.Buffer)).Encode(v); err == nil {
			t.Errorf("%s was gob-encoded", name)
		}
		text, err := v.(interface{ MarshalText() ([]byte, error) }).MarshalText()
		if err != nil || string(text) != secretText {
			t.Errorf("%s as text: %q, %v", name, text, err)
		}
		if y, err := v.(interface{ MarshalYAML() (any, error) }).MarshalYAML(); err != nil || y != secretText {
			t.Errorf("%s as YAML: %v, %v", name, y, err)
		}
		if got := v.(fmt.GoStringer).GoString() + v.(fmt.Stringer).String(); got != secretText+secretText {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestDestroyClears(t *testing.T) {
	c := tiny(t, 16)
	net := newNetwork(t, c, 1, 3, 2)
	k := net.contribute(t, net.sets[0])
	w, seed := k.Witness(), k.Seed().value
	k.Destroy()
	k.Destroy()
	if !zero8(w.S) || !zero8(w.E) || *seed != [32]byte{} {
		t.Error("Contribution.Destroy leaves secrets")
	}
	if _, err := k.Export(); !errors.Is(err, ErrClosed) {
		t.Errorf("Export after Destroy: error %v, want %v", err, ErrClosed)
	}
	if _, err := c.ExportSeed(k.Seed()); !errors.Is(err, ErrClosed) {
		t.Errorf("ExportSeed after Destroy: error %v, want %v", err, ErrClosed)
	}
	if err := c.CheckSeed(net.crs, k.Seed(), net.reveals[0]); !errors.Is(err, ErrClosed) {
		t.Errorf("CheckSeed after Destroy: error %v, want %v", err, ErrClosed)
	}

	q := net.querierKey(t)
	s, secret := q.s, q.secret
	q.Destroy()
	q.Destroy()
	if !s.equal(c.newPoly()) || *secret != [32]byte{} {
		t.Error("QuerierKey.Destroy leaves secrets")
	}
	if _, err := q.Export(); !errors.Is(err, ErrClosed) {
		t.Errorf("Export after Destroy: error %v, want %v", err, ErrClosed)
	}

	sub := net.keys[0].subs[net.sets[0]]
	net.keys[0].Destroy()
	net.keys[0].Destroy()
	if !sub.equal(c.newPoly()) {
		t.Error("ServerKey.Destroy leaves sub-keys")
	}

	ct, ew := encrypted(t, encryptor(t, net.pk, 0), 7)
	ew.Destroy()
	ct.Destroy()
	if !zero8(ew.U) || !zero8(ew.E0) || !zero8(ew.E1) {
		t.Error("Witness.Destroy leaves the randomness")
	}
	if ew.M[0] != 0 {
		t.Error("Witness.Destroy leaves the message")
	}
	if !ct.c0.equal(c.newPoly()) || !ct.c1.equal(c.newPoly()) {
		t.Error("Ciphertext.Destroy leaves values")
	}
}

func zero8(v []int8) bool { return slices.Equal(v, make([]int8, len(v))) }

// A querier's key is found in a content-addressed store under the digest that the signed query names.
func TestQuerierBlob(t *testing.T) {
	c := std(t)
	k, err := c.NewQuerierKey(3)
	must.OK(t, err)
	pub := k.Public()
	blob := pub.Blob()
	if got := sha256.Sum256(blob); got != pub.Digest() {
		t.Errorf("SHA-256 of the blob is %x, the digest %x", got[:8], pub.Digest())
	}
	got, err := c.ParseQuerierBlob(3, blob)
	if err != nil || !bytes.Equal(got.Bytes(), pub.Bytes()) {
		t.Errorf("ParseQuerierBlob = %v, want the key back", err)
	}
	for name, at := range map[string]int{"length of the label": 0, "label": 3, "length of a field": 24, "parameter set": 30, "length of the polynomial": 98} {
		bad := bytes.Clone(blob)
		bad[at] ^= 1
		if _, err := c.ParseQuerierBlob(3, bad); err == nil {
			t.Errorf("another %s was accepted", name)
		}
	}
	high := bytes.Clone(blob)
	copy(high[len(high)-16:], bytes.Repeat([]byte{0xff}, 16))
	for name, bad := range map[string][]byte{"short": blob[1:], "long": append(bytes.Clone(blob), 0), "none": nil, "residue above its prime": high} {
		if _, err := c.ParseQuerierBlob(3, bad); err == nil {
			t.Errorf("%s blob was accepted", name)
		}
	}
}
