package wfdb

import (
	"errors"
	"fmt"
	"slices"
)

// errLength is part of the error for a signal file of another size than its header announces.
var errLength = errors.New("do not hold")

// adoptLength makes a record, none of whose files has the announced size, as long as its shortest
// file. A wrong format or number of signals changes the size, too, so the samples must agree with the
// header's first values and checksums; otherwise adoptLength returns refusal.
func (r *Record) adoptLength(refusal error) error {
	h, shortest := r.Header, int64(maxSamples)
	r.Signals, r.doubts = slices.Clone(h.Signals), nil
	for from, to := 0, 0; to < len(r.Signals); {
		from, to = r.sharing(to)
		if r.Samples = 0; r.Signals[from].Format == noFormat || r.measure(r.Signals[from:to]) != nil || r.Samples == 0 {
			continue
		}
		shortest = min(shortest, r.Samples)
		for i := from; i < to; i++ {
			r.Signals[i].Fault = ""
		}
	}
	r.Samples = shortest
	readable := false
	for i, s := range r.Signals {
		if s.Fault != "" || s.Format == noFormat {
			continue
		}
		if readable = r.agrees(i, !readable); !readable {
			break
		}
	}
	if !readable {
		r.Header = h
		return refusal
	}
	r.noteLength()
	return nil
}

// agrees reports whether a signal begins with the header's first value and, if whole is set and all
// announced samples are there, has the header's checksum. Writers put 0 for what they did not compute.
func (r *Record) agrees(signal int, whole bool) bool {
	s := r.Signals[signal]
	first, err := r.First(signal, 1)
	if err != nil || len(first) == 0 || s.Init != 0 && first[0] != s.Init && first[0] != Missing {
		return false
	}
	if whole && s.Checksum != 0 && r.Samples >= r.announced {
		err = r.Read(signal, func(int32) error { return nil })
	}
	return err == nil && !slices.Contains(r.doubts, checksumDoubt(signal))
}

// noteLength warns of a file that holds more or less than its header announces.
func (r *Record) noteLength() {
	switch {
	case r.announced == 0:
		r.doubt("the header does not say how long the recording is, as if it had been interrupted; the whole file is read")
	case r.Samples < r.announced:
		r.doubt(fmt.Sprintf("the file is cut off: it holds %.0f %% of what its header announces", 100*float64(r.Samples)/float64(r.announced)))
	case r.Samples > r.announced:
		r.doubt(fmt.Sprintf("the file is longer than its header announces, by %.3g %%; the whole file is read", 100*float64(r.Samples-r.announced)/float64(r.announced)))
	}
}

// AsReleased reduces the record to what released builds read of it: no more than the announced
// length, and only voltages in their usual spelling. Gateways have stored digests of that.
func (r *Record) AsReleased() {
	if r.announced > 0 && len(r.Segments) == 0 {
		r.Samples = min(r.Samples, r.announced)
	}
	for i, s := range r.Signals {
		if s.IsVoltage() && !slices.Contains([]string{"nV", "uV", "µV", "mV", "V"}, s.Units) {
			r.Signals[i].Units = "none"
		}
	}
}
