package backup

import (
	"encoding/hex"
	"errors"
	"strconv"
	"strings"
	"time"

	"statnet/chain/record"
)

// After these times a backup, or a gateway's newest deposit, is stale. Both are normally renewed within five minutes.
const (
	MaxAge        = 15 * time.Minute
	MaxDepositAge = 20 * time.Minute
)

// ErrUnconfirmed is the fault of a backup while the issuer cannot learn the ledger's size. `statnet status` matches its text.
var ErrUnconfirmed = errors.New("the verifiers do not answer the issuer")

// Report is what a ward's issuer knows of its backup, or another node of the deposits that it holds.
type Report struct {
	Dir      string               // the folder that the operator has chosen; "" for none
	Saved    time.Time            // when it last had the whole ledger; zero if not since the issuer's start
	Tried    time.Time            // when the last finished attempt began
	Fault    string               // why it has failed
	Deposits map[string]time.Time // the newest of each gateway of the roster, by id; zero for none

	IsInDataDir bool // see [Folder.IsInDataDir]; Saved is then when the deposits were last listed

	ProofKeys      record.Hash // the manifest of the newest proof keys that the folder has whole; zero for none
	LacksProofKeys bool        // neither the folder nor any verifier has all files of the keys in force

	KeysFault string            // why the archive of keys would not restore
	Damaged   map[string]string // what is wrong with the deposits that the folder holds, by the gateway's id
	Refused   map[string]string // why the folder has not taken a gateway's deposit, by its id
}

// Cause is the meaning of [Report.Fault], which travels as an English sentence.
type Cause int

// The causes of a backup's fault.
const (
	NoFault     Cause = iota
	Unconfirmed       // see [ErrUnconfirmed]
	Ahead             // see [ErrAhead]
	Changed           // see [ErrChanged]
	Unmarked          // nothing shows the folder to be this ward's
	Denied            // the node's user lacks a permission
	OtherFault
)

// Cause parses the fault. No other code may search that sentence.
func (r Report) Cause() Cause {
	switch {
	case r.Fault == "":
		return NoFault
	case r.Fault == ErrUnconfirmed.Error():
		return Unconfirmed
	case strings.HasSuffix(r.Fault, ErrAhead.Error()):
		return Ahead
	case strings.HasSuffix(r.Fault, ErrChanged.Error()):
		return Changed
	case strings.HasSuffix(r.Fault, ErrForeign.Error()), strings.HasSuffix(r.Fault, "ward.age: "+ErrDamaged.Error()):
		return Unmarked
	case strings.Contains(r.Fault, "permission denied"):
		return Denied
	}
	return OtherFault
}

// HasBadFiles reports whether the keys or a gateway's deposits are damaged, or a deposit could not be stored.
func (r Report) HasBadFiles() bool {
	return r.KeysFault != "" || r.LacksProofKeys || len(r.Damaged) > 0 || len(r.Refused) > 0
}

// The keys of a [Report] among the details of a status.
const (
	dirKey        = "backup_dir"
	savedKey      = "backup_saved"
	triedKey      = "backup_tried"
	faultKey      = "backup_fault"
	keysFaultKey  = "backup_keys_fault"
	proofKeysKey  = "backup_proof_keys"
	lacksKeysKey  = "backup_lacks_proof_keys"
	inDataDirKey  = "backup_in_data_dir"
	depositPrefix = "deposit "
	damagedPrefix = "deposit_damaged "
	refusedPrefix = "deposit_refused "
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
	detail[keysFaultKey], detail[inDataDirKey] = r.KeysFault, strconv.FormatBool(r.IsInDataDir)
	detail[proofKeysKey], detail[lacksKeysKey] = hex.EncodeToString(r.ProofKeys[:]), strconv.FormatBool(r.LacksProofKeys)
	for id, damage := range r.Damaged {
		detail[damagedPrefix+id] = damage
	}
	for id, cause := range r.Refused {
		detail[refusedPrefix+id] = cause
	}
}

// ReportIn returns the report among the details of a status. A time that cannot be read is zero.
func ReportIn(detail map[string]string) Report {
	r := Report{Dir: detail[dirKey], Fault: detail[faultKey], Deposits: map[string]time.Time{}}
	r.Saved, _ = time.Parse(time.RFC3339, detail[savedKey])
	r.Tried, _ = time.Parse(time.RFC3339Nano, detail[triedKey])
	for id, newest := range withPrefix(detail, depositPrefix) {
		r.Deposits[id], _ = time.Parse(time.RFC3339, newest)
	}
	r.KeysFault, r.Damaged, r.Refused = detail[keysFaultKey], withPrefix(detail, damagedPrefix), withPrefix(detail, refusedPrefix)
	if manifest, err := hex.DecodeString(detail[proofKeysKey]); err == nil && len(manifest) == len(r.ProofKeys) {
		r.ProofKeys = record.Hash(manifest)
	}
	r.LacksProofKeys, _ = strconv.ParseBool(detail[lacksKeysKey])
	r.IsInDataDir, _ = strconv.ParseBool(detail[inDataDirKey])
	return r
}

// TakeReport is like [ReportIn], and also removes the report from the details.
func TakeReport(detail map[string]string) Report {
	r, keys := ReportIn(detail), map[string]string{}
	r.AddTo(keys)
	for key := range keys {
		delete(detail, key)
	}
	return r
}

// withPrefix returns the details whose keys have a prefix, by the rest of their keys.
func withPrefix(detail map[string]string, prefix string) map[string]string {
	found := map[string]string{}
	for key, value := range detail {
		if rest, ok := strings.CutPrefix(key, prefix); ok {
			found[rest] = value
		}
	}
	return found
}

// VerifierWarning says that a ward's computer cannot be restored once a verifier with a new id has joined.
func VerifierWarning(id string) string {
	return "once " + id + " has joined, NO BACKUP RESTORES THE WARD'S COMPUTER, and statnet up does not start " + id + ". " +
		"If all verifiers still run on that computer, repair one by a restore instead: statnet doctor with that verifier's --config prints the steps"
}
