package stat

import (
	"math"
	"slices"
	"strconv"
	"time"

	"statnet/ecg/event"
)

// PatientTrend is the trend of one named patient in epochs of five minutes. The value of [Trend]
// is a list with one for each patient.
type PatientTrend struct {
	Patient         string        `json:"patient"`
	Gateway         string        `json:"gateway"`           // her last one in the window
	Missing         string        `json:"missing,omitempty"` // why there is no data: a reason of providers.excluded or of an [Absence], "no_data" or "check_failed"
	HeartRate       Decimal       `json:"heart_rate"`        // of all beats, 1/min
	RecordedSeconds uint64        `json:"recorded_seconds"`
	Beats           uint64        `json:"beats"` // accepted or not
	RejectedBeats   uint64        `json:"rejected_beats"`
	Slowest         *Extreme      `json:"slowest"` // null if no epoch was recorded well enough
	Fastest         *Extreme      `json:"fastest"`
	Episodes        []Episode     `json:"episodes"` // of irregular rhythm
	Pauses          []Pause       `json:"pauses"`   // over 3 s, of which the gateway has noted the time
	FiveMinutes     []FiveMinutes `json:"five_minutes"`
	ECG             []ECG         `json:"ecg,omitempty"` // strips, ascending, if the querier may see them

	Events           []Event      `json:"events"` // most urgent first
	EventTotals      []EventTotal `json:"event_totals"`
	AnalysedSeconds  uint64       `json:"analysed_seconds"`  // of epochs whose ECG the gateway searched for events
	VentricularBeats uint64       `json:"ventricular_beats"` // in those epochs
	UnreadSeconds    uint64       `json:"unread_seconds"`    // of the window: no signal, artefact, Absences and Elsewhere

	AF                    *AFSummary `json:"atrial_fibrillation"`    // null if no epoch was searched for AF
	SupraventricularBeats uint64     `json:"supraventricular_beats"` // see [FiveMinutes.AtrialAnalysed]

	RRVariance Decimal `json:"rr_variance,omitempty"` // of the accepted intervals, ms²; statnet 0.8 and earlier stored none

	Absences  []Absence   `json:"absences,omitempty"`  // oldest first
	Elsewhere []Elsewhere `json:"elsewhere,omitempty"` // likewise
	Admitted  *time.Time  `json:"admitted,omitempty"`  // set if the trend is empty because she was admitted about when the window ended

	// Like RRVariance, these describe the accepted intervals. statnet 0.9 and earlier stored none.
	RRMean  Decimal `json:"rr_mean,omitempty"`  // ms
	RRSDNN  Decimal `json:"rr_sdnn,omitempty"`  // ms
	RRRMSSD Decimal `json:"rr_rmssd,omitempty"` // ms
	RRPNN50 Decimal `json:"rr_pnn50,omitempty"` // from 0 to 1

	Cohorts []string `json:"cohorts,omitempty"` // those to which she belonged at some time in the window

	// The querier adds these for its reports. They are not in the JSON, which audits compare between releases.
	Cut       []Period `json:"-" cbor:"cut,omitempty"`        // the parts of the typed window that the trend leaves out
	AfterFile *Period  `json:"-" cbor:"after_file,omitempty"` // from the end of her imported file to the window's end
	Redated   bool     `json:"-" cbor:"redated,omitempty"`    // a study's gateway may have given her file another date

	// Overall is not in the JSON either. It is nil without data, and statnet 0.12 and earlier stored none.
	Overall *Overall `json:"-" cbor:"overall,omitempty"`

	displayed bool // see ForDisplay
}

// Overall holds the figures that [Variance] gives for one patient over the window of her trend.
type Overall struct {
	HeartRate   Decimal `cbor:"heart_rate,omitempty"`   // see [HeartRate]; it is not corrected for gaps
	AllVariance Decimal `cbor:"all_variance,omitempty"` // of all intervals, ms²; absent below two, and if Uncounted
	Uncounted   bool    `cbor:"uncounted,omitempty"`    // an epoch lacks the sums of all intervals
}

// overallOf returns the figures of some epochs, whose sum is all.
func overallOf(epochs []Epoch, all Totals) *Overall {
	o := &Overall{HeartRate: HeartRate(all.N, all.S1, all.REJ, all.OBS)}
	o.Uncounted = slices.ContainsFunc(epochs, func(e Epoch) bool { return e.All.N < e.N })
	if v := sampleVariance(all.All.N, all.All.S1, all.All.S2); !o.Uncounted && v != nil && v.Sign() >= 0 {
		o.AllVariance = decimal(v)
	}
	return o
}

// MarkUncountedBefore removes the variance of all intervals if the patient has beats before t, when
// gateways began to count those. The sums alone do not reveal that of an epoch without an accepted
// interval, as in pure bigeminy.
func (c *PatientTrend) MarkUncountedBefore(t time.Time) {
	isEarlier := func(f FiveMinutes) bool { return f.Beats > 0 && f.From.Before(t) }
	if c.Overall != nil && slices.ContainsFunc(c.FiveMinutes, isEarlier) {
		c.Overall = &Overall{HeartRate: c.Overall.HeartRate, Uncounted: true}
	}
}

// Pause is an interval of more than 3 s between two heartbeats.
type Pause struct {
	From      time.Time `json:"from"` // the heartbeat before it
	Ms        uint64    `json:"ms"`
	Disturbed bool      `json:"disturbed"` // artefact in the ECG may hide a beat
	NoECG     bool      `json:"no_ecg,omitempty"`
}

// ECG is a continuous strip of at most 30 s.
type ECG struct {
	From       time.Time `json:"from"`
	RateHz     float64   `json:"rate_hz"`
	Microvolts []int32   `json:"microvolts"`
}

// Extreme is the epoch with the lowest or highest mean heart rate.
type Extreme struct {
	From      time.Time `json:"from"`
	HeartRate Decimal   `json:"heart_rate"`
}

// Episode is a period of irregular rhythm. It ends after two consecutive epochs that are not
// irregular, whether recorded or not.
type Episode struct {
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	HeartRate Decimal   `json:"heart_rate"` // of all beats in it
}

// FiveMinutes summarises one recorded epoch.
type FiveMinutes struct {
	From            time.Time `json:"from"`
	HeartRate       Decimal   `json:"heart_rate"`
	Beats           uint64    `json:"beats"` // accepted or not
	ObservedSeconds uint64    `json:"observed_seconds"`
	Analysable      bool      `json:"analysable"`
	Irregular       bool      `json:"irregular"`
	Pauses          uint64    `json:"pauses"` // intervals over 3 s

	ECGAnalysed      bool   `json:"ecg_analysed"`
	VentricularBeats uint64 `json:"ventricular_beats"`
	RateUnreliable   bool   `json:"rate_unreliable,omitempty"` // ventricular rhythm, asystole, artefact or a flat signal falsify HeartRate

	AFAnalysed            bool   `json:"af_analysed"` // it was searched for AF, in the ECG or in the RR intervals
	AFSeconds             uint64 `json:"af_seconds"`
	AFReadableSeconds     uint64 `json:"af_readable_seconds"`
	SupraventricularBeats uint64 `json:"supraventricular_beats"`

	// RejectedBeats is not in the JSON, which audits compare between releases. statnet 0.10 and earlier stored none.
	RejectedBeats uint64 `json:"-" cbor:"rejected_beats,omitempty"`
}

// HasReliableRate reports whether enough of the epoch was observed, and its beats could be counted.
func (f FiveMinutes) HasReliableRate() bool {
	return !f.HeartRate.Absent() && !f.RateUnreliable && f.ObservedSeconds >= MinRhythmSeconds
}

// RateWithin returns the rate of the epoch, 1/min; ok is false unless that is reliable and the epoch lies within an event.
func (f FiveMinutes) RateWithin(e Event) (rate int, ok bool) {
	if f.From.Before(e.From) || f.end().After(e.To) {
		return 0, false
	}
	exact, _ := f.HeartRate.Float()
	rate = int(math.Round(exact))
	return rate, rate > 0 && f.HasReliableRate()
}

// AtrialAnalysed reports whether the epoch was searched for supraventricular beats and tachycardia.
func (f FiveMinutes) AtrialAnalysed() bool { return f.ECGAnalysed && f.AFAnalysed }

// Epoch is one epoch's contribution to a patient's totals.
type Epoch struct {
	Number int64 // Unix seconds / EpochSeconds
	Totals
	ECG *event.Summary // nil if it was not searched for events
}

func (e Epoch) ecgAnalysed() bool { return e.ECG != nil && e.ECG.Scope != event.IntervalsOnly }

func (e Epoch) afAnalysed() bool { return e.ECG != nil && e.ECG.Scope != event.ECGWithoutAtrial }

func epochStart(number int64) time.Time { return time.Unix(number*EpochSeconds, 0).UTC() }

// TrendOf describes a patient by the recorded epochs, ascending. Its events are those from the first
// epoch to the last; a caller that knows the window and the pauses then calls [PatientTrend.FindEvents].
func TrendOf(patient, gateway string, epochs []Epoch) PatientTrend {
	c := PatientTrend{Patient: patient, Gateway: gateway, Episodes: []Episode{}, Pauses: []Pause{}, FiveMinutes: []FiveMinutes{}}
	var all, episode Totals
	var slowest, fastest float64
	regular := int64(0) // first epoch after the last irregular one
	for _, e := range epochs {
		five := FiveMinutes{From: epochStart(e.Number), HeartRate: rateOf(e.Totals), Beats: e.N + e.REJ, RejectedBeats: e.REJ, ObservedSeconds: e.OBS,
			Analysable: e.Analysable > 0, Irregular: e.Irregular > 0, Pauses: e.Pauses, RateUnreliable: e.rateUnreliable(), AFAnalysed: e.afAnalysed()}
		if e.ecgAnalysed() {
			five.ECGAnalysed, five.VentricularBeats, five.SupraventricularBeats = true, uint64(e.ECG.VentricularBeats), uint64(e.ECG.SupraventricularBeats)
			c.SupraventricularBeats += five.SupraventricularBeats
			c.AnalysedSeconds, c.VentricularBeats = c.AnalysedSeconds+EpochSeconds, c.VentricularBeats+five.VentricularBeats
		}
		c.FiveMinutes = append(c.FiveMinutes, five)
		all.Add(e.Totals)
		if rate, _ := five.HeartRate.Float(); five.HasReliableRate() {
			x := &Extreme{five.From, five.HeartRate}
			if c.Slowest == nil || rate < slowest {
				c.Slowest, slowest = x, rate
			}
			if c.Fastest == nil || rate > fastest {
				c.Fastest, fastest = x, rate
			}
		}
		goesOn := len(c.Episodes) > 0 && e.Number < regular+episodeEnd
		if !five.Irregular {
			if goesOn {
				episode.Add(e.Totals)
			}
			continue
		}
		if !goesOn {
			c.Episodes, episode = append(c.Episodes, Episode{From: five.From}), Totals{}
		}
		regular = e.Number + 1
		episode.Add(e.Totals)
		last := &c.Episodes[len(c.Episodes)-1]
		last.To, last.HeartRate = epochStart(regular), rateOf(episode)
	}
	c.HeartRate, c.RecordedSeconds, c.Beats, c.RejectedBeats = rateOfAll(epochs), all.OBS, all.N+all.REJ, all.REJ
	c.setVariability(all)
	c.Overall = overallOf(epochs, all)
	var from, to time.Time
	if n := len(epochs); n > 0 {
		from, to = epochStart(epochs[0].Number), epochStart(epochs[n-1].Number+1)
	}
	c.FindEvents(epochs, from, to)
	return c
}

// MaxTrend is the longest window of a trend, in epochs: 7 days.
const MaxTrend = 7 * 288

// episodeEnd is the number of consecutive regular epochs that end an episode.
const episodeEnd = 2

// Limits from which the mean rate of an epoch is unreliable, s.
const (
	unreliableVT   = 10 // the detector loses beats in fast wide rhythms
	unreliableFlat = 30 // observed time without a signal, which lowers the rate
)

// RejectedPerEctopicBeat is how many intervals an ectopic beat can cost: its own, the pause after it, and the next.
const RejectedPerEctopicBeat = 3

// rateUnreliable reports whether the analysis of the ECG shows that the epoch's beats were not counted right.
func (e Epoch) rateUnreliable() bool {
	if !e.ecgAnalysed() {
		return false
	}
	t := e.ECG.Totals
	return t[event.VentricularFibrillation].Count > 0 || t[event.Asystole].Count > 0 || t[event.VentricularTachycardia].Seconds >= unreliableVT ||
		2*t[event.Artefact].Seconds > EpochSeconds-t[event.SignalLost].Seconds || e.flatSeconds() >= unreliableFlat ||
		e.rejectionsUnexplained()
}

// flatSeconds returns the time that was observed but had no signal. A loss of signal is timed from beat to beat,
// so it includes up to one interval on either side of a gap. That time is left out: lost frames would
// otherwise make the slowest rates unreliable first, and hide a heart block.
func (e Epoch) flatSeconds() int {
	lost, unobserved := e.ECG.Totals[event.SignalLost], EpochSeconds-int(min(e.OBS, EpochSeconds))
	besideGaps := min(lost.Count*2*MaxRR/1000, unobserved)
	return lost.Seconds - unobserved - besideGaps
}

// rejectionsUnexplained reports whether most intervals were rejected and too few remain to judge the rhythm,
// while a tenth of the signal looks like artefact. The detector then counts other waves as beats, such as tall
// T waves. AF and ectopic beats, which cost up to three intervals each, explain rejections and keep their rate.
func (e Epoch) rejectionsUnexplained() bool {
	t, ectopic := e.ECG.Totals, uint64(e.ECG.VentricularBeats+e.ECG.SupraventricularBeats)
	return e.REJ > e.N+RejectedPerEctopicBeat*ectopic && e.M < MinRhythmPairs &&
		10*uint64(t[event.Artefact].Seconds) >= e.OBS && 2*uint64(t[event.AtrialFibrillation].Seconds) < e.OBS
}

// MeanRate returns the heart rate to report, 1/min: that of all beats, without the epochs
// whose rate is unreliable. Slowest and Fastest ignore the same epochs.
func (c PatientTrend) MeanRate() Decimal {
	for _, f := range c.FiveMinutes {
		if f.RateUnreliable {
			return meanRate(c.FiveMinutes)
		}
	}
	return c.HeartRate
}

// meanRate returns the rate of all beats in the epochs whose rate is reliable; absent if there are none.
func meanRate(five []FiveMinutes) Decimal {
	var beats, minutes float64
	for _, f := range five {
		if rate, ok := f.HeartRate.Float(); ok && rate > 0 && !f.RateUnreliable {
			observed := float64(f.ObservedSeconds) / 60
			beats, minutes = beats+rate*observed, minutes+observed
		}
	}
	if minutes == 0 {
		return ""
	}
	return Decimal(strconv.FormatFloat(beats/minutes, 'f', 3, 64)) // readers round it again
}

// VentricularShare returns the ventricular beats as a share of all beats in the analysed epochs; ok is
// false if there are no such beats.
func (c PatientTrend) VentricularShare() (share float64, ok bool) {
	var beats uint64
	for _, f := range c.FiveMinutes {
		if f.ECGAnalysed {
			beats += max(f.Beats, f.VentricularBeats)
		}
	}
	return float64(c.VentricularBeats) / float64(max(beats, 1)), beats > 0
}

// SupraventricularShare is like [PatientTrend.VentricularShare] for supraventricular beats.
func (c PatientTrend) SupraventricularShare() (share float64, ok bool) {
	var beats uint64
	for _, f := range c.FiveMinutes {
		if f.AtrialAnalysed() {
			beats += max(f.Beats, f.SupraventricularBeats)
		}
	}
	return float64(c.SupraventricularBeats) / float64(max(beats, 1)), beats > 0
}

// setVariability sets the figures of the accepted intervals, as [Summary] has them for one patient. They are
// absent below two beats, and for sums that no intervals can have.
func (c *PatientTrend) setVariability(t Totals) {
	v := computation{spec: Spec{Signal: RR}, s: &Sums{N: t.N, S1: t.S1, S2: t.S2}}.variance()
	if v == nil || v.Sign() < 0 {
		return
	}
	c.RRMean, c.RRVariance, c.RRSDNN = decimal(fraction(t.S1, t.N)), decimal(v), root(v)
	c.RRRMSSD, c.RRPNN50 = root(fraction(t.D2, t.M)), decimal(fraction(t.NN50, t.M))
}
