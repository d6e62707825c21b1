package report

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"statnet/stat"
)

// Trend is a patient's trend in compressed form, with the summary that a ward's finding and order need.
// Code that presents a ward unpacks one patient at a time. [PackTrend] and [ParseTrend] create a Trend,
// which is read only afterwards.
type Trend struct {
	Summary stat.PatientTrend // without five-minute values, events, pauses, episodes and ECG
	Finding TrendFinding      // see [TrendFinding.Brief]
	HasECG  bool

	meanRate    stat.Decimal // see [stat.PatientTrend.MeanRate]
	isDisturbed bool         // an epoch has [stat.FiveMinutes.RateUnreliable], so its intervals may be no heartbeats
	omitted     []omission   // those that apply to some of its time
	packed      []byte
}

// PackTrend compresses a trend over a window of the given length.
func PackTrend(c stat.PatientTrend, window time.Duration) (Trend, error) {
	packed, err := packTrend(c)
	if err != nil {
		return Trend{}, fmt.Errorf("compress the trend of %s: %w", c.Patient, err)
	}
	return ParseTrend(packed, window) // a gateway's values may encode and yet not decode
}

// ParseTrend checks and summarises what [Trend.Bytes] has returned, and keeps packed.
func ParseTrend(packed []byte, window time.Duration) (Trend, error) {
	c, err := unpackTrend(packed)
	if err != nil {
		return Trend{}, err
	}
	out := SummariseTrend(c, window)
	out.packed = packed
	return out, nil
}

// SummariseTrend returns a Trend that has only its exported fields, and must not be unpacked or stored.
func SummariseTrend(c stat.PatientTrend, window time.Duration) Trend {
	out := Trend{Finding: FindingOf(c, window).Brief(), HasECG: len(c.ECG) > 0, meanRate: c.MeanRate()}
	out.isDisturbed = slices.ContainsFunc(c.FiveMinutes, func(f stat.FiveMinutes) bool { return f.RateUnreliable })
	for _, o := range omissions {
		if d, _ := o.extent(c); d > 0 {
			out.omitted = append(out.omitted, o)
		}
	}
	c.FiveMinutes, c.Events, c.Pauses, c.Episodes, c.ECG = nil, nil, nil, nil, nil
	out.Summary = c
	return out
}

// Bytes returns the compressed trend, for storage.
func (c Trend) Bytes() []byte { return c.packed }

// Unpack returns the whole trend, which the caller may change.
func (c Trend) Unpack() stat.PatientTrend {
	whole, err := unpackTrend(c.packed)
	if err != nil {
		panic("report: unpack a trend: " + err.Error()) // ParseTrend has decoded these bytes
	}
	return whole
}

// MarshalJSON writes the whole trend.
func (c Trend) MarshalJSON() ([]byte, error) { return json.Marshal(c.Unpack()) }

// Trends is the value of a result of [stat.Trend], sorted by patient.
type Trends []Trend

// Unpacked yields the whole trends, one at a time.
func (all Trends) Unpacked() iter.Seq[stat.PatientTrend] {
	return func(yield func(stat.PatientTrend) bool) {
		for _, c := range all {
			if !yield(c.Unpack()) {
				return
			}
		}
	}
}

// Summaries returns the Summary of each trend.
func (all Trends) Summaries() (out []stat.PatientTrend) {
	for _, c := range all {
		out = append(out, c.Summary)
	}
	return out
}

// byUrgency returns the trends with the most urgent first, and missing patients last.
func (all Trends) byUrgency() Trends {
	var known, absent Trends
	for _, c := range all {
		if IsMissing(c.Summary) {
			absent = append(absent, c)
		} else {
			known = append(known, c)
		}
	}
	slices.SortStableFunc(known, func(a, b Trend) int { return a.Finding.Compare(b.Finding) })
	return append(known, absent...)
}

// TrendsOf returns the patients' trends in a result, or nil for another statistic.
func TrendsOf(r stat.Result) Trends {
	all, _ := r.Value.Object.(Trends)
	return all
}

// IsMissing reports whether a trend has no data. c.Missing then holds the reason.
func IsMissing(c stat.PatientTrend) bool { return c.Missing != "" }

// TrendResult returns the result that consists of the given trends. Its totals count only the
// patients with data.
func TrendResult(all Trends) stat.Result {
	r := stat.Result{Statistic: stat.Trend, Signal: stat.RR, Unit: "mixed", Value: stat.Value{Object: all}}
	for _, c := range all.Summaries() {
		if IsMissing(c) {
			continue
		}
		r.Patients.Count++
		r.ObservedSeconds.Count += c.RecordedSeconds
		r.Beats.Count += c.Beats - c.RejectedBeats
		r.RejectedBeats.Count += c.RejectedBeats
	}
	return r
}

// A packed trend is the CBOR of a [stat.PatientTrend], with the keys of its JSON, compressed with gzip.
// Queriers store it, so the encoding must not change. The checksum of gzip detects damage.

// maxUnpacked bounds the CBOR of a trend, in bytes. A week usually has under 1 MB, but each epoch may list 127 pauses.
const maxUnpacked = 128 << 20

// The options are constant and valid, so there is no error.
var (
	trendEncoding, _ = cbor.EncOptions{Time: cbor.TimeRFC3339Nano, TextMarshaler: cbor.TextMarshalerTextString}.EncMode()
	trendDecoding, _ = cbor.DecOptions{MaxArrayElements: 1 << 20, UTF8: cbor.UTF8DecodeInvalid, TextUnmarshaler: cbor.TextUnmarshalerTextString}.DecMode()
)

func packTrend(c stat.PatientTrend) ([]byte, error) {
	var b bytes.Buffer
	w, err := gzip.NewWriterLevel(&b, 2) // fast, and the receipt is far larger anyway
	if err == nil {
		err = errors.Join(trendEncoding.NewEncoder(w).Encode(c), w.Close())
	}
	return bytes.Clone(b.Bytes()), err // without the buffer's spare capacity
}

func unpackTrend(packed []byte) (c stat.PatientTrend, err error) {
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return c, err
	}
	data, err := io.ReadAll(io.LimitReader(r, maxUnpacked+1))
	if err != nil {
		return c, err
	}
	if len(data) > maxUnpacked {
		return c, fmt.Errorf("more than %d bytes", maxUnpacked)
	}
	err = trendDecoding.Unmarshal(data, &c)
	return c, err
}

// redated is the caveat of a trend with [stat.PatientTrend.Redated].
const redated = "the dates and times may not be the true ones, because a study moves a file that is old or has no date"

// ErrRedated refuses the FHIR bundle of such a trend.
var ErrRedated = errors.New("a study may have moved the recording, so a FHIR bundle would put false dates into a health record")

// RedatedWarnings names the patients whose trends may not have their true dates.
func (all Trends) RedatedWarnings() []string {
	var patients []string
	for _, c := range all {
		if c.Summary.Redated {
			patients = append(patients, c.Summary.Patient)
		}
	}
	if patients == nil {
		return nil
	}
	return []string{"for " + ListNames(patients) + " " + redated}
}
