package zk

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"testing"

	"statnet/test/must"
)

// The known answers were computed by an independent program; they are equal on
// amd64 and 386.

func wantHex(t *testing.T, what string, got []byte, want string) {
	t.Helper()
	if g := hex.EncodeToString(got); g != want {
		t.Errorf("%s = %s, want %s", what, g, want)
	}
}

func knownRho() (rho [20]byte) {
	for i := range rho {
		rho[i] = byte(i + 1)
	}
	return rho
}

func TestKnownGenesis(t *testing.T) {
	com := GenesisCommitment()
	wantHex(t, "Com(genesis)", com[:], "244bc3a368621cade35c1f7d627efb7850922cab4da5c28a8956a05937d549dc")
}

func TestKnownState(t *testing.T) {
	s := State{N: 1000, M: 990, NN50: 100, NIRR: 50, OBS: 300, REJ: 7,
		S1: 800000, S2: 650000000, D2: 900000, H1: 75000, H2: 5700000,
		Epoch: 5984434, LastTS: 1795330200123, LastRR: 812, Rho: knownRho()}
	for k := range s.Bins {
		s.Bins[k] = uint64(k + 1)
	}
	elements := s.elements()
	for i, want := range map[int]string{
		7:  "0000000080000000fc000001f0000003d00000078000000ec000001d00000039",
		8:  "0000000000000000000000070000012c0000003200000064000003de000003e8",
		9:  "000000000056f9a000000124f8000000000dbba000000026be368000000c3500",
		10: "0014131211100f0e0d0c0b0a090807060504030201032c01a20204d23b5b50b2",
	} {
		b := elements[i].Bytes()
		wantHex(t, "element", b[:], want)
	}
	com := s.Commit()
	wantHex(t, "Com", com[:], "1ce29a833b800a6ff7b625d6385b16755a3428cf77d98a0aa54d1a180b35f914")
}

// knownEpoch is six beats from genesis.
func knownEpoch() EpochInput {
	return EpochInput{Epoch: 5984434, Delta: 3, Observed: 10, Rejected: 2, Rho: knownRho(), Beats: []Beat{
		{RR: 800, Gap: 1795330200200}, {RR: 800}, {RR: 900}, {RR: 600}, {RR: 640, Gap: 5000}, {RR: 639},
	}}
}

func TestKnownEpoch(t *testing.T) {
	got := applied(t, State{}, knownEpoch())
	want := State{N: 6, M: 4, NN50: 2, NIRR: 2, OBS: 10, REJ: 2, S1: 4379, S2: 3267921, D2: 100001, H1: 5044, H2: 4331454,
		Epoch: 5984434, LastTS: 1795330209582, LastRR: 639, Rho: knownRho()}
	want.Bins[15], want.Bins[16], want.Bins[17], want.Bins[25], want.Bins[30] = 1, 1, 1, 2, 1
	if got != want {
		t.Errorf("state = %+v, want %+v", got, want)
	}
	com := got.Commit()
	wantHex(t, "Com", com[:], "2305a5c10775a2f356258765d5962c411e9c01e0337904a8d5ca5f304887e0d2")
}

func TestKnownPlaintext(t *testing.T) {
	end := applied(t, State{}, knownEpoch())
	w, err := difference(&State{}, &end)
	must.OK(t, err)
	if w.values[12] != 71981 || w.rr != (division{3195940, 1}) {
		t.Errorf("W_RR = %d by %+v, want 71981 by {3195940 1}", w.values[12], w.rr)
	}
	if w.values[13] != 91132 || w.h != (division{4240322, 4}) {
		t.Errorf("W_h = %d by %+v, want 91132 by {4240322 4}", w.values[13], w.h)
	}
	want := make([]uint16, Opened)
	copy(want, []uint16{1, 1, 0, 0, 0, 6, 0, 0, 0, 283, 1, 0, 0, 3409, 797, 0, 0, 4, 0, 0, 0, 1697, 24, 0, 0, 2, 0, 0, 0, 2, 0, 0, 0,
		948, 1, 0, 0, 1982, 1057, 0, 0, 10, 0, 0, 0, 2, 0, 0, 0, 2349, 17, 0, 0, 1020, 22, 0, 0})
	want[158], want[160], want[162], want[178], want[188] = 1, 1, 1, 2, 1
	got, err := Plaintext(0xffff, []State{{}}, []State{end})
	must.OK(t, err)
	if !slices.Equal(got, want) {
		t.Errorf("coefficients = %v, want %v", got, want)
	}
}

func TestKnownChallengeAndDigest(t *testing.T) {
	msg := make([]byte, 96)
	msg[95] = 1
	c := challenge(msg)
	wantHex(t, "HTF", c.Marshal(), "0de2343ffce84e79b0bfb959b78d138e1e750620e789efe31b0c0c2da1c974c8")
	d := statementDigest("statnet/v1/zk/test", []byte{1, 2, 3})
	wantHex(t, "digest", d.Marshal(), "00e0464df3070ec2de058580eeb0e9611396a905eeac53b95b090a919d35fa1b")
}

// knownStates returns the state after knownEpoch in each version of the encoding: as it is, with a
// pause, and with all intervals.
func knownStates(t testing.TB) [3]State {
	t.Helper()
	paused, all := knownEpoch(), knownEpoch()
	paused.Rhythm, paused.Pauses = true, 1
	all.Rhythm, all.All, all.Added = true, true, prematureBeats(1)
	return [3]State{applied(t, State{}, knownEpoch()), applied(t, State{}, paused), applied(t, State{}, all)}
}

// TestKnownEncodings also shows that states without the sums of all intervals keep their bytes.
func TestKnownEncodings(t *testing.T) {
	for i, want := range []string{
		"8653fb0c1197eb4ccdd776314a61bf660768d5f0c6ad5734d87f2dbc1fdaf0b4",
		"438eaa58173321594f54f0c8b02353329515dfb79c8205274f4b99ebf85d733d",
		"fe87a9d6137198d21c4b1f84f9c88b7faca482ba53051d3139e7f76a5935790c",
	} {
		sum := sha256.Sum256(knownStates(t)[i].Marshal())
		wantHex(t, fmt.Sprint("SHA-256 of version ", i+1), sum[:], want)
	}
}

// TestKnownSumsOfAllIntervals has one answer that comes from this package: the commitment.
func TestKnownSumsOfAllIntervals(t *testing.T) {
	s := knownStates(t)[2]
	must.Equal(t, s.All, Moments{N: 8, S1: 5979, S2: 4727921, M: 5, D2: 460001})
	element := s.All.element()
	wantHex(t, "twelfth element", element.Marshal(), "00000000000704e100000000000500000048247100000000175b000000000008")
	com := s.Commit()
	wantHex(t, "Com", com[:], "013a4a5cf07cc3f9bd62e902464dbce60b2b7711d8001a7380ba76c6a1cee561")
}
