package intake

import (
	"slices"
	"time"

	"statnet/roles/gateway/intake/bluetooth"
)

// reportCheck is the minimum interval between checks for changes to report.
const reportCheck = 5 * time.Second

// reporter keeps the report for `statnet doctor` up to date. Only the hub's goroutine may use
// it.
type reporter struct {
	dir     string // "" for no report
	checked time.Time
	last    bluetooth.Report
	failed  bool // the last write failed
}

// remove deletes the report once no radio is running.
func (r *reporter) remove() {
	if r.dir != "" {
		bluetooth.RemoveReport(r.dir)
	}
	*r = reporter{dir: r.dir}
}

// writeReport writes the report only if it has changed or is due, to spare the SD card.
func (h *hub) writeReport() {
	r := &h.reporter
	if r.dir == "" || time.Since(r.checked) < reportCheck {
		return
	}
	r.checked = time.Now()
	report := bluetooth.Report{At: time.Now().UTC(), Radio: h.status().State}
	for _, p := range h.sources() {
		st := p.linkStatus()
		report.Patches = append(report.Patches, bluetooth.PatchReport{ID: p.patch, Up: st.Up && st.Failed == "",
			Encrypted: st.Encrypted, Unusable: st.Unusable || st.Failed != "", State: st.summary()})
	}
	if report.Radio == r.last.Radio && slices.Equal(report.Patches, r.last.Patches) && report.At.Sub(r.last.At) < bluetooth.ReportEvery {
		return
	}
	err := report.Write(r.dir)
	if err != nil && !r.failed {
		h.log.Warn("statnet doctor cannot show the patches", "err", err)
	}
	if r.failed = err != nil; !r.failed {
		r.last = report
	}
}
