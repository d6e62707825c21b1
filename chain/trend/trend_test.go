package trend_test

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/crypto/zk"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/test/must"
	"statnet/test/property"
)

const first = 5_984_352

// day has the states of a window of so many epochs, behind a first one. An ill heart has few
// pairs, many bins and large squares.
func day(t testing.TB, epochs int, ill bool, seed uint64) trend.Trend {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 1))
	s, c := zk.State{}, trend.Trend{Points: []trend.Point{{}}}
	for i := range epochs {
		in := zk.EpochInput{Epoch: uint32(first + i), Observed: 300, Rhythm: true}
		start, at := int64(in.Epoch)*300_000, int64(s.LastTS)
		for at < start+297_000 {
			b := zk.Beat{RR: 800}
			if ill {
				b.RR = uint16(200 + random.IntN(2800))
				if in.Rejected++; in.Rejected < 100 {
					in.Pauses++
				}
			}
			if at < start {
				b.Gap = uint64(start - at)
			}
			if at += int64(b.Gap) + int64(b.RR); at >= start+300_000 {
				break
			}
			in.Beats = append(in.Beats, b)
		}
		notes := strip.Opening{R: [16]byte{1, byte(i)}, Notes: strip.Notes{Strip: [32]byte{byte(i)}}}
		for n := range min(in.Pauses, 3) {
			notes.Notes.Pauses = append(notes.Notes.Pauses, strip.Pause{End: uint32(n) * 4000, Ms: 3100 + uint16(i)})
		}
		in.Rho = notes.Rho()
		var err error
		if s, err = s.Apply(in); err != nil {
			t.Fatalf("epoch %d: %v", i, err)
		}
		c.Points = append(c.Points, trend.Point{State: s, Notes: notes})
	}
	return c
}

// encoded is a trend as a gateway writes it.
func encoded(t testing.TB, c trend.Trend, epochs int, ecg bool) []byte {
	t.Helper()
	plain, err := trend.NotesV3.Encode(c, epochs, ecg)
	must.OK(t, err)
	return plain
}

func TestATrendOpensToOneKey(t *testing.T) {
	key, err := trend.NewKey()
	must.OK(t, err)
	of := trend.Context{Query: record.Hash{1}, Gateway: "gateway/gw-1", Patient: record.Pseudonym{2}}
	var sizes []int
	for _, ill := range []bool{false, true} {
		want := day(t, 288, ill, 7)
		if ill {
			want.Strips = [][]byte{bytes.Repeat([]byte{7}, 2000), {1}}
		}
		plain := encoded(t, want, 288, true)
		sealed, err := trend.Seal(key.Public(), plain, of)
		must.OK(t, err)
		sizes = append(sizes, len(sealed))
		opened, err := key.Open(sealed, of)
		must.OK(t, err)
		got, err := trend.NotesV3.Decode(opened)
		must.OK(t, err)
		must.Equal(t, got, want)
		for name, wrong := range map[string]trend.Context{
			"query":   {record.Hash{9}, of.Gateway, of.Patient},
			"gateway": {of.Query, "gateway/gw-2", of.Patient},
			"patient": {of.Query, of.Gateway, record.Pseudonym{9}},
		} {
			if _, err := key.Open(sealed, wrong); err == nil {
				t.Errorf("opens as that of another %s", name)
			}
		}
	}
	if want := trend.NotesV3.Size(288, true) + trend.Overhead; sizes[0] != want || sizes[1] != want {
		t.Errorf("a healthy and an ill day have %d bytes, want %d each", sizes, want)
	}
	secret, err := key.Bytes()
	must.OK(t, err)
	again, err := trend.ParseKey(secret)
	if err != nil || !bytes.Equal(again.Public(), key.Public()) || len(key.Public()) != trend.PublicSize {
		t.Errorf("a stored key has another public half of %d bytes: %v", len(key.Public()), err)
	}
}

// TestAChainFixesEveryState checks that any later change to a state changes the chain.
func TestAChainFixesEveryState(t *testing.T) {
	honest := day(t, 12, true, 3)
	want := honest.Chain().Digest()
	for name, change := range map[string]func(p []trend.Point) []trend.Point{
		"a beat less":           func(p []trend.Point) []trend.Point { p[5].N--; return p },
		"a rhythm made regular": func(p []trend.Point) []trend.Point { p[12].Irregular++; return p },
		"a pause less":          func(p []trend.Point) []trend.Point { p[7].Pauses--; return p },
		"five minutes left out": func(p []trend.Point) []trend.Point { return slices.Delete(p, 4, 5) },
		"the last ones":         func(p []trend.Point) []trend.Point { return p[:10] },
		"another epoch":         func(p []trend.Point) []trend.Point { p[12].Epoch++; return p },
	} {
		if (trend.Trend{Points: change(slices.Clone(honest.Points))}).Chain().Digest() == want {
			t.Errorf("%s: not seen", name)
		}
	}
	// A state does not contain the notes. Its values are derived from them when it is decoded.
	honest.Points[3].Notes.Notes.Pauses[0].Ms++
	plain := encoded(t, honest, 12, false)
	if got, err := trend.NotesV3.Decode(plain); err != nil || got.Chain().Digest() == want {
		t.Errorf("a longer pause: not seen, %v", err)
	}
}

func TestEncodeRefusesWhatDoesNotGrow(t *testing.T) {
	p := day(t, 3, false, 1).Points
	for name, wrong := range map[string][]trend.Point{
		"a sum that falls":  {p[0], p[2], {Epoch: p[2].Epoch + 1}},
		"an epoch again":    {p[0], p[1], p[1]},
		"more than fits in": p,
	} {
		if _, err := trend.NotesV3.Encode(trend.Trend{Points: wrong}, 2, false); err == nil {
			t.Errorf("%s: taken", name)
		}
	}
}

// TestDecodeIsTheInverse checks that Decode accepts only the encodings that Encode produces.
func TestDecodeIsTheInverse(t *testing.T) {
	whole := encoded(t, day(t, 4, true, 2), 4, false)
	property.Check(t, func(t *rapid.T) {
		b := slices.Clone(whole)
		at := rapid.IntRange(0, len(b)-1).Draw(t, "at")
		b[at] ^= rapid.Byte().Draw(t, "by")
		c, err := trend.NotesV3.Decode(b)
		if err != nil {
			return
		}
		again, err := trend.NotesV3.Encode(c, 4, len(c.Strips) > 0)
		if err != nil {
			return // more strips than are sent
		}
		if twice, err := trend.NotesV3.Decode(again); err != nil || !reflect.DeepEqual(twice.Points, c.Points) {
			t.Fatalf("byte %d: decoded, and encoded otherwise: %v", at, err)
		}
	})
}

func FuzzDecode(f *testing.F) {
	f.Add(make([]byte, trend.NotesV3.Size(0, false)))
	c := day(f, 3, true, 1)
	note(c, 1, piece(event.Asystole, 1, 280, 300))
	f.Add(encoded(f, c, 3, false))
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, format := range []trend.Format{trend.NotesV3, trend.AllIntervals} {
			if c, err := format.Decode(b); err == nil {
				telling(c, 12)
			}
		}
	})
}
