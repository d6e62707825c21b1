package ceremony

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	cs "github.com/consensys/gnark/constraint/bn254"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestNeedsSeal follows a ceremony of one contributor: between the rounds there is
// work for anybody when the nonces are revealed, and when all is done.
func TestNeedsSeal(t *testing.T) {
	level.SkipIfQuick(t)
	set := toy(t)
	ms, contributors := members(t, "server/s1")
	dir := filepath.Join(t.TempDir(), "ceremony")
	var told []string
	c, err := Begin(dir, set, "ward.example", contributors, func(line string) { told = append(told, line) })
	must.OK(t, err)
	if h := c.Head(); h.Network != "ward.example" || !slices.Equal(h.Contributors, contributors) || h.Version != 3 || h.Domain != set.domain() {
		t.Errorf("head = %+v", h)
	}
	for i, step := range []struct {
		seal  bool // this step is Prepare
		needs bool // before it
	}{{false, false}, {false, false}, {false, false}, {true, true}, {false, false}, {false, false}, {true, true}} {
		if got := c.NeedsSeal(); got != step.needs {
			t.Errorf("step %d: needs Seal: %t, want %t", i+1, got, step.needs)
		}
		if round, by, ok := c.Due(); i < 6 && (!ok || by != contributors[0] || round != rounds[[]int{0, 1, 2, 3, 3, 4}[i]]) {
			t.Errorf("step %d: due is %s by %s, %t", i+1, round, by.Path, ok)
		}
		if step.seal {
			err = c.Prepare()
		} else {
			_, err = c.Contribute(ms[0], ms[0].nonce)
		}
		if err != nil {
			t.Fatalf("step %d: %v", i+1, err)
		}
	}
	_, err = c.SealAs(ms[0].path, ms[0].nonce)
	must.OK(t, err)
	must.OK(t, os.Remove(filepath.Join(dir, "phase2/large/00-wires.bin")))
	if !c.NeedsSeal() {
		t.Error("finished keys can be made again at any time")
	}
	if said := strings.Join(told, "\n"); !strings.Contains(said, "phase1/01-server-s1.bin: ") || !strings.Contains(said, "phase 2, circuit large: 1 contributions, sealed") {
		t.Errorf("told:\n%s", said)
	}
	parts, err := filepath.Glob(filepath.Join(dir, "*", ".tmp-*"))
	if err != nil || len(parts) > 0 {
		t.Errorf("left behind: %v, %v", parts, err)
	}
}

func TestBeginRefuses(t *testing.T) {
	set := toy(t)
	_, two := members(t, "server/s1", "server/s2")
	file := filepath.Join(t.TempDir(), "file")
	testkit.Write(t, file, "")
	for _, tt := range []struct {
		name, dir, network string
		set                *Setting
		contributors       []Contributor
		want               error
	}{
		{"no network", "", "", set, two, ErrTranscript},
		{"no contributors", "", "a", set, nil, ErrTranscript},
		{"one twice", "", "a", set, append(slices.Clone(two), two[0]), ErrTranscript},
		{"no circuits", "", "a", &Setting{}, two, ErrTranscript},
		{"a file", file, "a", set, two, nil},
	} {
		dir := tt.dir
		if dir == "" {
			dir = filepath.Join(t.TempDir(), "ceremony")
		}
		if _, err := Begin(dir, tt.set, tt.network, tt.contributors, nil); err == nil || tt.want != nil && !errors.Is(err, tt.want) {
			t.Errorf("%s: %v, want a refusal", tt.name, err)
		}
		if _, err := os.Stat(dir); tt.dir == "" && !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %s was made: %v", tt.name, dir, err)
		}
	}
	empty := t.TempDir()
	if _, err := Begin(empty, set, "a", two, nil); err != nil {
		t.Errorf("an empty directory: %v", err)
	}
	if _, err := Open(t.TempDir(), given(set), nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("open where none has begun: %v", err)
	}
	broken := errors.New("broken")
	if _, err := Open(empty, func() (*Setting, error) { return nil, broken }, nil); !errors.Is(err, broken) {
		t.Errorf("open without circuits: %v", err)
	}
}

// TestNonces: that of an interrupted turn is used again, and one that was lost
// ends the ceremony.
func TestNonces(t *testing.T) {
	file := filepath.Join(t.TempDir(), "nonce")
	head := Hash{1}
	first, err := newNonce(file, head)
	if err != nil || first == (Hash{}) {
		t.Fatalf("nonce %x, %v", first, err)
	}
	if again, err := newNonce(file, head); err != nil || again != first {
		t.Errorf("after an interruption: another nonce, %v", err)
	}
	if _, err := readNonce(file, Hash{2}); err == nil {
		t.Error("the nonce of another ceremony is read")
	}
	if again, err := newNonce(file, Hash{2}); err != nil || again == first {
		t.Errorf("in another ceremony: %x, %v, want a new one", again[:4], err)
	}
	for _, old := range [][]byte{first[:31], first[:]} { // a cut nonce, and one of statnet 0.1, which names no ceremony
		testkit.Write(t, file, old)
		if again, err := newNonce(file, head); err != nil || again == first {
			t.Errorf("over %d bytes: %x, %v, want a new one", len(old), again[:4], err)
		}
	}
	if _, err := newNonce(filepath.Join(file, "x"), head); err == nil {
		t.Error("a nonce that cannot be kept is used")
	}

	f := begun(t, "server/s1")
	for range 2 {
		_, err := f.turn(t, f.ms[0])
		must.OK(t, err)
	}
	nonce := testkit.Read(t, f.ms[0].nonce)
	for name, data := range map[string][]byte{"short": nonce[:31], "other": bytes.Repeat([]byte{1}, 32)} {
		testkit.Write(t, f.ms[0].nonce, data)
		if _, err := f.turn(t, f.ms[0]); err == nil {
			t.Errorf("%s nonce is revealed", name)
		}
	}
	if _, err := f.open(t).Contribute(f.ms[0], "absent"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("lost nonce: %v", err)
	}
}

// short is a signer whose signatures are none.
type short struct{ member }

func (short) Sign([]byte) ([]byte, error) { return []byte("x"), nil }

func TestSignaturesOfAnotherSize(t *testing.T) {
	f := begun(t, "server/s1")
	c := f.open(t)
	if _, err := c.Contribute(short{f.ms[0]}, f.ms[0].nonce); err == nil || !strings.Contains(err.Error(), "signature of 1 bytes, want 64") || len(c.t.Entries) != 0 {
		t.Errorf("a signature of one byte: %v, %d entries", err, len(c.t.Entries))
	}
}

// TestDomain is the least power of two that holds the constraints, and phase 1
// serves the largest circuit.
func TestDomain(t *testing.T) {
	set := toy(t)
	for _, c := range set.circuits {
		if n, d := uint64(c.ccs.GetNbConstraints()), c.domain(); d&(d-1) != 0 || d < n || d/2 >= n {
			t.Errorf("%s: %d points for %d constraints", c.name, d, n)
		}
	}
	if d := (circuit{ccs: new(cs.R1CS)}).domain(); d != 2 {
		t.Errorf("%d points for no constraint, want 2", d)
	}
	if set.domain() != set.circuits[1].domain() || set.domain() == set.circuits[0].domain() {
		t.Errorf("phase 1 has %d points, the circuits %d and %d", set.domain(), set.circuits[0].domain(), set.circuits[1].domain())
	}
}

func TestFilesAreBounded(t *testing.T) {
	file := filepath.Join(t.TempDir(), "x")
	testkit.Write(t, file, "12345")
	if b, err := readFile(file, 5); err != nil || string(b) != "12345" {
		t.Errorf("five bytes, limit five: %q, %v", b, err)
	}
	for path, limit := range map[string]int64{file: 4, filepath.Dir(file): 1 << 20} {
		if _, err := readFile(path, limit); !errors.Is(err, ErrTranscript) {
			t.Errorf("%s with limit %d: %v, want %v", path, limit, err, ErrTranscript)
		}
	}
	if _, err := Parse(bytes.Repeat([]byte(" "), maxTranscript+1)); !errors.Is(err, ErrTranscript) || !strings.Contains(err.Error(), "limit") {
		t.Errorf("a transcript that is too long: %v", err)
	}
	var h Hash
	for text, ok := range map[string]bool{strings.Repeat("0a", 32): true, strings.Repeat("0A", 32): false, strings.Repeat("0a", 31): false, strings.Repeat("0g", 32): false} {
		if err := h.UnmarshalText([]byte(text)); (err == nil) != ok {
			t.Errorf("hash %.4s… of %d digits: %v, want that it is read: %t", text, len(text), err, ok)
		}
	}
}

// TestNothingFollowsADamagedFile: whose turn it is hears of it, in both phases,
// and can go on once the file is as it was.
func TestNothingFollowsADamagedFile(t *testing.T) {
	level.SkipIfQuick(t)
	f := begun(t, "server/s1", "server/s2")
	damage := func(name string) { flip(name, 36)(t, f.dir) }
	for _, round := range rounds {
		if round == RoundPhase2 {
			damage("phase1/02-server-s2.bin")
			if err := f.open(t).Prepare(); !errors.Is(err, ErrTranscript) {
				t.Errorf("Prepare over a damaged contribution: %v", err)
			}
			damage("phase1/02-server-s2.bin")
			must.OK(t, f.open(t).Prepare())
		}
		for i, m := range f.ms {
			before := map[Round]string{RoundPhase1: "phase1/01-server-s1.bin", RoundPhase2: "phase2/large/01-server-s1.bin"}[round]
			if i == 0 && round == RoundPhase2 {
				before = "phase2/large/00-wires.bin"
			}
			if before != "" && (i == 1 || round == RoundPhase2) {
				damage(before)
				c := f.open(t)
				if _, err := c.Contribute(m, m.nonce); !errors.Is(err, ErrTranscript) || len(c.t.Entries) != len(f.open(t).t.Entries) {
					t.Errorf("%s by %s after damage to %s: %v", round, m.path, before, err)
				}
				damage(before)
			}
			if _, err := f.turn(t, m); err != nil {
				t.Fatalf("%s by %s: %v", round, m.path, err)
			}
		}
	}
}
