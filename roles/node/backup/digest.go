package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"statnet/internal/disk"
)

// The size and the SHA-256 of a deposit are the name of an empty file beside it, so one listing yields them all, and none
// can be half written:
//
//	00000007-000001.age  00000007-000001.SIZE.SHA256.digest
//
// A digest is deleted before its deposit is replaced, and created after that. A crash thus leaves a deposit without a
// digest, and never one with a wrong digest.

const digestSuffix = ".digest"

// digest describes the content of a file. The zero value means that the content is unknown.
type digest struct {
	size int64
	sum  [sha256.Size]byte
}

func (d digest) isKnown() bool { return d != digest{} }

// copyAndDigest copies r to w, and returns the digest of what it has copied.
func copyAndDigest(w io.Writer, r io.Reader) (digest, error) {
	hash := sha256.New()
	size, err := io.Copy(io.MultiWriter(w, hash), r)
	return digest{size, [sha256.Size]byte(hash.Sum(nil))}, err
}

func digestName(series, number uint64, d digest) string {
	return fmt.Sprintf("%08d-%06d.%d.%x%s", series, number, d.size, d.sum, digestSuffix)
}

// parseDigestName returns series 0 for any other file.
func parseDigestName(name string) (series, number uint64, d digest) {
	var sum string
	if _, err := fmt.Sscanf(strings.TrimSuffix(name, digestSuffix), "%d-%d.%d.%s", &series, &number, &d.size, &sum); err != nil {
		return 0, 0, digest{}
	}
	decoded, _ := hex.DecodeString(sum) // the comparison below rejects what is not hexadecimal
	copy(d.sum[:], decoded)
	if name != digestName(series, number, d) {
		return 0, 0, digest{}
	}
	return series, number, d
}

// An issuer of statnet 0.6 may have replaced a deposit, and left its digest. But it received each deposit of changes in a
// file with the guard's name, which it then renamed. So the digests of a folder are valid only while its guard is intact.
const (
	guardFile = "incoming"
	guardText = "statnet-digests 1\n"
)

func (d Deposits) hasGuard() (bool, error) {
	f, err := os.Open(filepath.Join(d.dir(), guardFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, int64(len(guardText))+1))
	return string(text) == guardText, err
}

// ensureGuard writes the guard unless it is intact, after deleting the digests that may be outdated.
func (d Deposits) ensureGuard() error {
	if isIntact, err := d.hasGuard(); isIntact || err != nil {
		return err
	}
	err := removeEntries(d.dir(), func(name string) bool {
		series, _, _ := parseDigestName(name)
		return series != 0
	})
	if err != nil {
		return err
	}
	return disk.WriteFile(filepath.Join(d.dir(), guardFile), []byte(guardText))
}

// What every file that a [Secret] has encrypted has in common (age-encryption.org/v1).
const (
	sealedPrefix  = "age-encryption.org/v1\n-> scrypt "
	headerSize    = 149 // with a work factor of one digit
	nonceSize     = 16
	tagSize       = 16 // of the authentication tag that ends the file
	minSealedSize = headerSize + nonceSize + tagSize
)

// checkSealed returns [ErrDamaged] if a file cannot be the output of [Secret.Seal]. It needs no secret, and so finds only
// what a power cut typically leaves: a file that is too short, or that begins or ends with zeros.
func checkSealed(file io.ReaderAt, size int64) error {
	if size < minSealedSize {
		return ErrDamaged
	}
	prefix, tag := make([]byte, len(sealedPrefix)), make([]byte, tagSize)
	if _, err := file.ReadAt(prefix, 0); err != nil {
		return err
	}
	if _, err := file.ReadAt(tag, size-tagSize); err != nil {
		return err
	}
	if string(prefix) != sealedPrefix || bytes.Equal(tag, make([]byte, tagSize)) {
		return ErrDamaged
	}
	return nil
}

// readBackFile reads a whole file from its disk. It returns [ErrDamaged] if the file is missing, has a bad sector or
// differs from its digest.
func readBackFile(ctx context.Context, path string, want digest) error {
	err := compareFile(ctx, path, want)
	if isLost(err) && !IsDamage(err) {
		err = fmt.Errorf("%w: %w", err, ErrDamaged)
	}
	if err != nil {
		return fmt.Errorf("read back %s: %w", path, err)
	}
	return nil
}

func compareFile(ctx context.Context, path string, want digest) error {
	f, err := disk.OpenUncached(path)
	if err != nil {
		return err
	}
	defer f.Close()
	got, err := copyAndDigest(io.Discard, cancellable{ctx, f})
	switch {
	case err != nil:
		return err
	case !want.isKnown():
		return checkSealed(f, got.size)
	case got != want:
		return ErrDamaged
	}
	return nil
}

// readUncached returns the content that a file has on its disk.
func readUncached(path string) ([]byte, error) {
	f, err := disk.OpenUncached(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

// cancellable is a reader that fails once its context is done.
type cancellable struct {
	ctx context.Context
	r   io.Reader
}

func (c cancellable) Read(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	return c.r.Read(p)
}
