package stat

import (
	"time"

	"statnet/ecg/event"
)

// Sources of an event.
const (
	FromECG  = "ecg"              // the gateway's analysis of the signal
	FromSums = "five_minute_sums" // means of five minutes, noted pauses and missing epochs
)

// Event is a timed finding in a patient's course.
type Event struct {
	Kind      event.Kind `json:"kind"`
	From      time.Time  `json:"from"`
	To        time.Time  `json:"to"`
	HeartRate int        `json:"heart_rate,omitempty"` // mean, 1/min
	Ongoing   bool       `json:"ongoing,omitempty"`    // it had not ended when the window or the recording did
	Source    string     `json:"source"`
}

// EventTotal adds up the events of one kind, also those for which an epoch's notes had no slot.
type EventTotal struct {
	Kind    event.Kind `json:"kind"`
	Count   uint64     `json:"count"`
	Seconds uint64     `json:"seconds"`
}
