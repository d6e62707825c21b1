package backup

import (
	"errors"
	"strings"
	"time"
)

// After these times a backup, or a gateway's newest deposit, is stale. Both are normally renewed within five minutes.
const (
	MaxAge        = 15 * time.Minute
	MaxDepositAge = 20 * time.Minute
)

// ErrUnconfirmed is the fault of a backup while the issuer cannot learn the ledger's size. `statnet status` matches its text.
var ErrUnconfirmed = errors.New("the verifiers do not answer the issuer")

// Report is what a ward's issuer knows of its backup.
type Report struct {
	Dir      string               // the folder that the operator has chosen; "" for none
	Saved    time.Time            // when it last had the whole ledger; zero if not since the issuer's start
	Tried    time.Time            // when the last finished attempt began
	Fault    string               // why it has failed
	Deposits map[string]time.Time // the newest of each gateway of the roster, by id; zero for none
}

// The keys of a [Report] among the details of the issuer's status.
const (
	dirKey        = "backup_dir"
	savedKey      = "backup_saved"
	triedKey      = "backup_tried"
	faultKey      = "backup_fault"
	depositPrefix = "deposit "
)

// AddTo adds the report to the details of a status.
func (r Report) AddTo(detail map[string]string) {
	if r.Dir == "" {
		return
	}
	detail[dirKey], detail[savedKey], detail[faultKey] = r.Dir, r.Saved.UTC().Format(time.RFC3339), r.Fault
	detail[triedKey] = r.Tried.UTC().Format(time.RFC3339Nano)
	for id, newest := range r.Deposits {
		detail[depositPrefix+id] = newest.UTC().Format(time.RFC3339)
	}
}

// ReportIn returns the report among the details of a status. A time that cannot be read is zero.
func ReportIn(detail map[string]string) Report {
	r := Report{Dir: detail[dirKey], Fault: detail[faultKey], Deposits: map[string]time.Time{}}
	r.Saved, _ = time.Parse(time.RFC3339, detail[savedKey])
	r.Tried, _ = time.Parse(time.RFC3339Nano, detail[triedKey])
	for key, value := range detail {
		if id, ok := strings.CutPrefix(key, depositPrefix); ok {
			r.Deposits[id], _ = time.Parse(time.RFC3339, value)
		}
	}
	return r
}
