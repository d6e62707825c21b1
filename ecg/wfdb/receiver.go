package wfdb

import (
	"fmt"
	"slices"
)

// blockSamples is the number of samples that a reader delivers at once. They fit the processor's
// first cache.
const blockSamples = 1 << 10

// receiver takes the samples of a signal in blocks, which it neither keeps nor changes, and runs of
// n > 0 missing ones. A sample in a block may be Missing, too.
type receiver struct {
	samples func([]int32) error
	gap     func(n int64) error
}

// collect passes on, in blocks, what read delivers sample by sample. The samples before an error of
// read are passed on first.
func (to receiver) collect(read func(sample func(int32) error, gap func(n int64) error) error) error {
	block := make([]int32, 0, blockSamples)
	flush := func() error {
		full := block
		block = block[:0]
		return to.samples(full)
	}
	readErr := read(func(count int32) error {
		if block = append(block, count); len(block) < blockSamples {
			return nil
		}
		return flush()
	}, func(n int64) error {
		if err := flush(); err != nil {
			return err
		}
		return to.gap(n)
	})
	if err := flush(); err != nil {
		return err
	}
	return readErr
}

// lengthBefore returns the number of counts before the first that equals mark.
func lengthBefore(counts []int32, mark int32) int {
	if n := slices.Index(counts, mark); n >= 0 {
		return n
	}
	return len(counts)
}

// maxAbsent bounds the samples that were not recorded: a year at 2,048 Hz. A
// header can announce any number of them.
const maxAbsent = 1 << 36

// absent reports n samples that were not recorded.
func (to receiver) absent(n int64) error {
	if n > maxAbsent {
		return fmt.Errorf("%d samples in a row were not recorded, more than %d", n, int64(maxAbsent))
	}
	if n == 0 {
		return nil
	}
	return to.gap(n)
}
