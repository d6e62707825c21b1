package zk

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
)

// Size limits for key files. The largest real ones have 2 kB, 21 MB and 4 MB.
const (
	maxVerifyingKey = 16 << 10
	maxProvingKey   = 64 << 20
	maxLagrange     = 8 << 20
)

// readHashed reads a file of at most limit bytes and compares its SHA-256
// before anything decodes it: the library's decoders trust their input.
func readHashed(path, want string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := readAtMost(f, limit)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if got := hashHex(b); got != want {
		return nil, fmt.Errorf("%s has hash %.16s, manifest says %.16s: %w", path, got, want, ErrKeys)
	}
	return b, nil
}

func readAtMost(r io.Reader, limit int64) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(b)) > limit {
		return nil, fmt.Errorf("more than %d bytes: %w", limit, ErrKeys)
	}
	return b, err
}

func hashHex(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// parseHash reads 64 lower-case hexadecimal digits.
func parseHash(s string) (h [32]byte, err error) {
	b, err := hex.DecodeString(s)
	if err != nil || len(b) != len(h) || hex.EncodeToString(b) != s {
		return h, fmt.Errorf("%.70q is not a SHA-256 in 64 lower-case hexadecimal digits: %w", s, ErrEncoding)
	}
	return [32]byte(b), nil
}

// verifying is a checked verifying key. Read-only.
type verifying struct {
	key     *groth16.VerifyingKey
	circuit Circuit
	public  int // public inputs, without the constant 1
}

// parseVerifying decodes a verifying key whose hash has been checked. It
// rejects a key that a complete trusted setup cannot have produced.
func parseVerifying(c Circuit, b []byte) (*verifying, error) {
	key := new(groth16.VerifyingKey)
	n, err := key.ReadFrom(bytes.NewReader(b))
	if err != nil || n != int64(len(b)) {
		return nil, fmt.Errorf("no key in %d bytes: %w", len(b), ErrKeys)
	}
	v := &verifying{key: key, circuit: c, public: len(key.G1.K) - 1 - c.lists()}
	if err := v.check(); err != nil {
		return nil, err
	}
	return v, nil
}

func (v *verifying) check() error {
	g := &v.key.G2
	if g.Delta.Equal(&g.Gamma) {
		return fmt.Errorf("delta = gamma: the second phase of the trusted setup was skipped, anyone can forge: %w", ErrKeys)
	}
	if _, _, _, generator := bn254.Generators(); g.Delta.Equal(&generator) {
		return fmt.Errorf("delta is the generator: the second phase of the trusted setup was skipped, anyone can forge: %w", ErrKeys)
	}
	if v.key.G1.Alpha.IsInfinity() || g.Beta.IsInfinity() || g.Gamma.IsInfinity() || g.Delta.IsInfinity() {
		return fmt.Errorf("a point of the key is the point at infinity: %w", ErrKeys)
	}
	lists := v.key.PublicAndCommitmentCommitted
	if v.public < 1 || len(lists) != v.circuit.lists() || len(v.key.CommitmentKeys) != len(lists) {
		return fmt.Errorf("key has %d lists and %d points: %w", len(lists), len(v.key.G1.K), ErrKeys)
	}
	for i, ck := range v.key.CommitmentKeys {
		if ck.G.IsInfinity() || ck.GSigmaNeg.IsInfinity() || !ck.G.Equal(&v.key.CommitmentKeys[0].G) {
			return fmt.Errorf("commitment key %d is not usable: %w", i, ErrKeys)
		}
		// With one σ for both lists, a prover could move wires into the second, and choose them after the challenge.
		if i > 0 && ck.GSigmaNeg.Equal(&v.key.CommitmentKeys[0].GSigmaNeg) {
			return fmt.Errorf("both commitment keys have the same trapdoor, anyone can forge: %w", ErrKeys)
		}
	}
	return v.checkLists(lists)
}

// checkLists checks that the first commitment is hashed with public inputs
// only, and the second with the first challenge only.
func (v *verifying) checkLists(lists [][]int) error {
	last := 0
	for _, i := range lists[0] {
		if i <= last || i > v.public {
			return fmt.Errorf("first commitment lists input %d of %d: %w", i, v.public, ErrKeys)
		}
		last = i
	}
	if len(lists) == 2 && (len(lists[1]) != 1 || lists[1][0] != v.public+1) {
		return fmt.Errorf("second commitment lists %v, want the first challenge: %w", lists[1], ErrKeys)
	}
	return nil
}

// parseProving decodes a proving key whose hash has been checked. It leaves the
// points to checkKey.
func parseProving(b []byte) (*groth16.ProvingKey, error) {
	key := new(groth16.ProvingKey)
	n, err := key.UnsafeReadFrom(bytes.NewReader(b))
	if err != nil || n != int64(len(b)) {
		return nil, fmt.Errorf("no key in %d bytes: %w", len(b), ErrKeys)
	}
	return key, nil
}

// writeFile atomically replaces dir/name with the output of write and returns
// its SHA-256.
func writeFile(dir, name string, write func(io.Writer) (int64, error)) (hash string, err error) {
	f, err := os.CreateTemp(dir, name+".tmp-")
	if err != nil {
		return "", err
	}
	defer os.Remove(f.Name()) // fails harmlessly after the rename
	h := sha256.New()
	w := bufio.NewWriterSize(io.MultiWriter(f, h), 1<<16) // the library writes point by point
	_, err = write(w)
	err = errors.Join(err, w.Flush(), f.Chmod(0o644)) // keys are public; the trapdoor is never written
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return "", fmt.Errorf("write %s: %w", filepath.Join(dir, name), err)
	}
	if err := os.Rename(f.Name(), filepath.Join(dir, name)); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
