package backup

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// sealed returns a deposit as a gateway makes it. No two are the same.
func sealed(t *testing.T, rows string) []byte {
	var file bytes.Buffer
	must.OK(t, NewKey().Seal(&file, func(w io.Writer) error {
		_, err := io.WriteString(w, rows)
		return err
	}))
	return file.Bytes()
}

// newSeries returns a gateway's deposits with the numbers 0 to 2 of series 5.
func newSeries(t *testing.T) Deposits {
	d := newFolder(t, "ward").DepositsOf("gw-1", []byte{1})
	for number := range uint64(3) {
		must.OK(t, d.Put(5, number, bytes.NewReader(sealed(t, "rows"))))
	}
	return d
}

// putAsReleased stores a deposit of changes by the steps of d9791532.
func putAsReleased(t *testing.T, d Deposits, series, number uint64, file []byte) {
	testkit.Write(t, filepath.Join(d.dir(), "incoming"), file)
	must.OK(t, os.Rename(filepath.Join(d.dir(), "incoming"), d.file(series, number)))
}

func flipBit(t *testing.T, file string) {
	data := testkit.Read(t, file)
	data[len(data)/2] ^= 1
	testkit.Write(t, file, data)
}

// verdict is the part of a [Held] that says whether the series restores.
type verdict struct {
	Intact, Undigested uint64
	HasGap             bool
}

func requireVerdicts(t *testing.T, d Deposits, bySize, byDigest verdict) {
	t.Helper()
	h, err := d.Held()
	must.OK(t, err)
	must.Equal(t, verdict{h.Intact, h.Undigested, h.HasGap()}, bySize)
	h, err = d.ReadBack(t.Context())
	must.OK(t, err)
	must.Equal(t, verdict{h.Intact, h.Undigested, h.HasGap()}, byDigest)
	if h.Intact > 0 {
		last, err := os.Stat(d.file(h.Series, h.Intact-1))
		must.OK(t, err)
		must.Equal(t, h.IntactUntil, last.ModTime())
	}
}

func TestABadDepositIsAGap(t *testing.T) {
	whole, gap := verdict{Intact: 3}, verdict{Intact: 1, HasGap: true}
	for name, c := range map[string]struct {
		number           uint64
		harm             func(t *testing.T, file string)
		bySize, byDigest verdict
	}{
		"untouched":        {1, func(*testing.T, string) {}, whole, whole},
		"empty":            {1, func(t *testing.T, file string) { must.OK(t, os.Truncate(file, 0)) }, gap, gap},
		"a byte short":     {1, func(t *testing.T, file string) { must.OK(t, os.Truncate(file, minSealedSize+3)) }, gap, gap},
		"missing":          {1, func(t *testing.T, file string) { must.OK(t, os.Remove(file)) }, gap, gap},
		"one bit":          {1, flipBit, whole, gap},
		"another deposit":  {1, func(t *testing.T, file string) { testkit.Write(t, file, sealed(t, "rows")) }, whole, gap},
		"the dump":         {0, flipBit, whole, verdict{HasGap: true}},
		"the last is gone": {2, func(t *testing.T, file string) { must.OK(t, os.Remove(file)) }, verdict{2, 0, true}, verdict{2, 0, true}},
	} {
		t.Run(name, func(t *testing.T) {
			d := newSeries(t)
			c.harm(t, d.file(5, c.number))
			requireVerdicts(t, d, c.bySize, c.byDigest)
		})
	}
}

func TestADepositWithoutADigestIsGoodUnlessItIsImpossible(t *testing.T) {
	whole, gap := verdict{4, 4, false}, verdict{3, 4, true}
	shortest := sealed(t, "")
	for name, c := range map[string]struct {
		file             []byte
		bySize, byDigest verdict
	}{
		"the shortest":     {shortest, whole, whole},
		"a byte shorter":   {shortest[:len(shortest)-1], gap, gap},
		"empty":            {[]byte{}, gap, gap},
		"zeros":            {make([]byte, 4096), whole, gap},
		"zeros at its end": {append(bytes.Clone(shortest), make([]byte, tagSize)...), whole, gap},
		"not encrypted":    {bytes.Repeat([]byte("rows"), 100), whole, gap},
	} {
		t.Run(name, func(t *testing.T) {
			d := newSeries(t)
			putAsReleased(t, d, 5, 3, c.file)
			requireVerdicts(t, d, c.bySize, c.byDigest)
		})
	}
}

func TestARepeatedDepositIsNoDamage(t *testing.T) {
	d := newSeries(t)
	must.OK(t, d.Put(5, 2, bytes.NewReader(sealed(t, "more rows"))))
	requireVerdicts(t, d, verdict{Intact: 3}, verdict{Intact: 3})

	putAsReleased(t, d, 5, 2, sealed(t, "rows that 0.6 has replaced"))
	requireVerdicts(t, d, verdict{3, 3, false}, verdict{3, 3, false})
	testkit.Write(t, filepath.Join(d.dir(), "incoming"), []byte{}) // that build has crashed in its next upload
	requireVerdicts(t, d, verdict{3, 3, false}, verdict{3, 3, false})

	must.OK(t, d.Put(5, 3, bytes.NewReader(sealed(t, "rows after the second update"))))
	requireVerdicts(t, d, verdict{4, 3, false}, verdict{4, 3, false})
}

func TestACrashBeforeTheDigestIsNoDamage(t *testing.T) {
	d := newSeries(t)
	must.OK(t, removeEntries(d.dir(), func(name string) bool {
		return strings.HasPrefix(name, "00000005-000002") && strings.HasSuffix(name, digestSuffix)
	}))
	requireVerdicts(t, d, verdict{3, 1, false}, verdict{3, 1, false})
}

func TestADepositThatIsReplacedWhileItIsReadIsNoDamage(t *testing.T) {
	d, isFirst := newSeries(t), true
	h, err := d.inspect(func(s series) (Held, error) {
		if !isFirst {
			return s.held(), nil
		}
		isFirst = false
		return s.heldUpTo(2), d.Put(5, 2, bytes.NewReader(sealed(t, "rows")))
	})
	must.OK(t, err)
	must.Equal(t, h.HasGap(), false)
}

func TestAReadBackCanBeCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := newSeries(t).ReadBack(ctx)
	must.Is(t, err, context.Canceled)
}

func TestAWholeSeriesIsNotDeletedForABadOne(t *testing.T) {
	for name, harm := range map[string]func(t *testing.T, file string){
		"empty":   func(t *testing.T, file string) { must.OK(t, os.Truncate(file, 0)) },
		"one bit": flipBit,
	} {
		t.Run(name, func(t *testing.T) {
			d := newSeries(t)
			must.OK(t, put(d, 6, 0))
			harm(t, d.file(6, 0))
			must.Is(t, put(d, 6, 1), ErrDamaged)
			requireHeld(t, d, 5, 3, 3)
			requireVerdicts(t, d, verdict{Intact: 3}, verdict{Intact: 3})
			must.OK(t, put(d, 7, 0))
			must.Is(t, d.Put(7, 1, strings.NewReader("")), ErrIncomplete)
			requireHeld(t, d, 5, 3, 4)
			must.OK(t, put(d, 7, 1))
			requireHeld(t, d, 7, 2, 2)
		})
	}
}

// lossyDisk delivers a deposit, and then alters the file in which it has arrived.
type lossyDisk struct {
	t    *testing.T
	file string
}

func (l lossyDisk) Read([]byte) (int, error) {
	flipBit(l.t, l.file)
	return 0, io.EOF
}

func TestADepositThatTheDiskAltersIsRefused(t *testing.T) {
	d := newSeries(t)
	altered := func(incoming string) io.Reader {
		return io.MultiReader(strings.NewReader("rows"), lossyDisk{t, filepath.Join(d.dir(), incoming)})
	}
	must.Is(t, d.Put(5, 2, altered(incomingChanges)), ErrDamaged)
	must.Is(t, d.Put(6, 0, altered(incomingWhole)), ErrDamaged)
	must.OK(t, put(d, 7, 0))
	must.Is(t, d.Put(7, 1, altered(incomingChanges)), ErrDamaged)
	requireHeld(t, d, 5, 3, 4)
	requireVerdicts(t, d, verdict{Intact: 3}, verdict{Intact: 3})
}

func TestAnEmptyDumpDoesNotHideAGoodOne(t *testing.T) {
	d := newFolder(t, "ward").DepositsOf("gw-1", []byte{1})
	must.OK(t, put(d, 5, 0))
	must.OK(t, put(d, 6, 0))
	requireHeld(t, d, 6, 1, 2)
	must.OK(t, os.Truncate(d.file(6, 0), 0))
	requireHeld(t, d, 5, 1, 2)
}

func TestForeignFilesAmongDepositsStay(t *testing.T) {
	d := newSeries(t)
	d.quota = 3*(minSealedSize+4) + 8
	foreign := []string{".DS_Store", "._00000005-000001.age", "00000009-000001.age.bak", "00000005-000009.1.00.digest"}
	for _, name := range foreign {
		testkit.Write(t, filepath.Join(d.dir(), name), make([]byte, 100))
	}
	must.OK(t, os.Mkdir(filepath.Join(d.dir(), "@eaDir"), 0o700))
	requireVerdicts(t, d, verdict{Intact: 3}, verdict{Intact: 3})
	must.OK(t, put(d, 6, 0))
	must.OK(t, put(d, 6, 1))
	for _, name := range append(foreign, "@eaDir") {
		_, err := os.Stat(filepath.Join(d.dir(), name))
		must.OK(t, err)
	}
}
