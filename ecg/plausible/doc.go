// Package plausible checks whether a series of numbers behaves like what it was taken for.
//
//	samples and their rate ─▶ QRS ───────▶ does the series contain QRS complexes?
//	intervals in ms ────────▶ Intervals ─▶ could a heart have produced the series?
//
// Both checks read a series of any length in constant memory. They ignore offset, gain and
// polarity, and they never change a value. docs/accuracy.md has the measured error rates.
package plausible
