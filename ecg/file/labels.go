package file

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"statnet/ecg/wfdb"
)

// LabelsOnly is the error for WFDB annotations in the place of a recording: an annotation file, or
// a record that has no signals.
type LabelsOnly struct {
	Record    string // its path, without an extension
	Annotator string // the extension of a file that labels heartbeats
	reason    string
}

func (e *LabelsOnly) Error() string { return e.reason }

// explainPartOfRecord returns a better error than refusal if path belongs to a WFDB record on disk
// that [HeaderOf] does not lead to, or that has only labels.
func explainPartOfRecord(path string, refusal error) error {
	isBinary := errors.Is(refusal, errBinary)
	header := HeaderOf(wfdb.Disk, path)
	if isBinary {
		header = wfdb.HeaderPath(strings.TrimSuffix(path, filepath.Ext(path)))
	}
	h, err := wfdb.ReadHeader(header)
	if err != nil {
		return refusal
	}
	record, name := strings.TrimSuffix(header, filepath.Ext(header)), filepath.Base(path)
	holdsSignal := slices.ContainsFunc(h.Signals, func(s wfdb.Signal) bool { return strings.EqualFold(s.File, name) })
	hasNoSignals := len(h.Signals) == 0 && len(h.Segments) == 0
	if !isBinary && !hasNoSignals {
		return refusal
	}
	annotators, named := wfdb.BeatAnnotators(record), strings.TrimPrefix(filepath.Ext(path), ".")
	switch {
	case slices.Contains(annotators, named) && !holdsSignal:
		return &LabelsOnly{record, named, path + " is a WFDB annotation file, which labels heartbeats and holds no ECG"}
	case hasNoSignals && len(annotators) > 0:
		return &LabelsOnly{record, annotators[0], "record " + h.Name + " has no signals, only labels"}
	case isBinary:
		return &Unsupported{"binary data beside a WFDB header", "name the record's header, " + header}
	}
	return refusal
}
