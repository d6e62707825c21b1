// Package ecg detects the QRS complexes in one ECG lead and returns R-peak
// times, RR intervals and flags.
//
//	samples ──Detector──▶ Peak ──Cleaner──▶ Beat{At, RR, Flags}
//	   │  band-pass ▸ slope ▸ square ▸ window ▸ thresholds ▸ parabola on the raw signal
//	   └─ a gap ends the segment: End, and everything starts anew
//
// The detector is that of Pan and Tompkins (IEEE Trans. Biomed. Eng.
// 32(3):230-236, 1985) with the improvements of Hamilton and Tompkins (same
// journal, 33(12):1157-1165, 1986). Filter lengths are given in milliseconds,
// so it works at any rate from 100 to 1000 Hz. It uses only integer arithmetic,
// so every platform finds the same beats.
//
// The package reads no clock and does no I/O. It does not classify beats by
// morphology, and it does not check that the samples are an ECG.
package ecg
