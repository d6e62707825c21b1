package zk

import (
	"reflect"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"statnet/test/must"
)

// knownStatement is a statement with its digest under knownKey, which an independent program computed.
type knownStatement struct {
	st     Statement
	digest string

	// outside names the fields that the digest may omit. Each is a public input of its own, or a
	// polynomial that the caller checks against a field of the digest.
	outside []string
}

var knownKey = [32]byte{1}

func knownStatements(t testing.TB, sh shape) []knownStatement {
	t.Helper()
	s := newSampler(sh, 41)
	b := s.uniform()
	for i := range uint64(sh.n) {
		b.Q0[i], b.Q1[i] = i, i<<44
	}
	epoch := EpochStatement{Origin: "ledger", Gateway: "gateway", Pseudonym: [16]byte{2}, EpochOld: 3, Epoch: 4}
	subKey := KeyShareStatement{Origin: "ledger", ParamsID: [32]byte{2}, KeyGeneration: 3, Set: 4, CRS: [32]byte{5}, A: s.uniform(), B: b}
	answer, _ := s.someAnswer(t, 2, 1)
	answer.Origin, answer.QueryID, answer.Gateway, answer.PKID = "ledger", [32]byte{2}, "gateway", [32]byte{3}
	answer.Part, answer.From, answer.To = 4, 100, 102
	answer.Pseudonyms, answer.Ciphertext = [][16]byte{{5}, {6}}, [32]byte{7}
	share, _ := s.keySwitch(1)
	share.Origin, share.Octx, share.Server, share.Share, share.B = "ledger", [32]byte{2}, 3, [32]byte{4}, b
	return []knownStatement{
		{epoch, "00bfff29897c0c66ff5712fbed601e01f9627190384566a67dca9f14c61fcdb1", []string{"ComOld", "ComNew", "EpochOld", "Epoch"}},
		{answer, "00ac1ac65b6aafc4220f4e0edd56c28d55b0709ad4a65026233fee39786d423e", []string{"Sel", "Start", "End", "C0", "C1", "PublicKey"}},
		{subKey, "00e82bc11ae910f3edbb43196ec5da1616761e6e4675b8b603c4d5cffdda96dd", []string{"A"}},
		{share, "00e92b0f72df3855738172f38981d393a588fb0a82630550a93962f87ae1fc05", []string{"A", "AQ", "BQ", "C1", "H0", "H1"}},
	}
}

// boundDigest returns the first public input of a statement.
func boundDigest(t testing.TB, sh shape, st Statement, vk [32]byte) *fr.Element {
	t.Helper()
	public, err := st.bind(sh, vk)
	must.OK(t, err)
	return &public(nil)[0]
}

func TestKnownDigestsOfStatements(t *testing.T) {
	forShapes(t, toyShapes, func(t *testing.T, sh shape) {
		for _, known := range knownStatements(t, sh) {
			wantHex(t, string(known.st.circuit()), boundDigest(t, sh, known.st, knownKey).Marshal(), known.digest)
		}
	})
}

// TestDigestsBindEveryField takes the fields from the types, so that a new field must be bound, too.
// A proof would also fail for another B that the digest omits, but a forger could choose that B
// after gamma.
func TestDigestsBindEveryField(t *testing.T) {
	forShapes(t, toyShapes, func(t *testing.T, sh shape) {
		for _, known := range knownStatements(t, sh) {
			honest := boundDigest(t, sh, known.st, knownKey)
			if boundDigest(t, sh, known.st, [32]byte{2}).Equal(honest) {
				t.Errorf("the digest of %T omits the verifying key", known.st)
			}
			for _, field := range reflect.VisibleFields(reflect.TypeOf(known.st)) {
				if slices.Contains(known.outside, field.Name) {
					continue
				}
				other := reflect.New(reflect.TypeOf(known.st))
				other.Elem().Set(reflect.ValueOf(known.st))
				changeEnd(other.Elem().FieldByIndex(field.Index))
				if boundDigest(t, sh, other.Interface().(Statement), knownKey).Equal(honest) {
					t.Errorf("the digest of %T omits %s", known.st, field.Name)
				}
			}
		}
	})
}

// changeEnd changes the last part of a value, in a copy of each slice.
func changeEnd(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(v.String() + "x")
	case reflect.Struct:
		changeEnd(v.Field(v.NumField() - 1))
	case reflect.Slice:
		v.Set(reflect.AppendSlice(reflect.Zero(v.Type()), v))
		changeEnd(v.Index(v.Len() - 1))
	case reflect.Array:
		changeEnd(v.Index(v.Len() - 1))
	default:
		v.SetUint(v.Uint() + 1)
	}
}
