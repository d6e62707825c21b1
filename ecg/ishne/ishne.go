// Package ishne opens ISHNE files, the exchange format of Holter software: a
// header of fixed fields followed by interleaved 16-bit samples, which package
// wfdb reads.
//
// The header follows Badilini et al. (Ann. Noninvasive Electrocardiol. 3:263,
// 1998). Its patient identification is not read.
package ishne

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"statnet/ecg/wfdb"
)

// Offsets of fields in the header, which follows an eight-byte magic number and
// a checksum.
const (
	samplesAt, signalsAt = 14, 22   // number of samples of a lead; where the first one is
	dateAt, clockAt      = 138, 150 // day, month and year of the recording; hour, minute and second
	leadsAt              = 156      // number, then twelve names, qualities and resolutions in nanovolts
	namesAt, stepsAt     = 158, 206
	rateAt               = 272
	header               = 522
)

const maxLeads = 12

// leads holds the lead names by their ISHNE code; code 0 is unknown.
var leads = strings.Fields("? ECG X Y Z I II III aVR aVL aVF V1 V2 V3 V4 V5 V6 ES AS AI")

// Is reports whether a file begins as ISHNE does.
func Is(head []byte) bool { return bytes.HasPrefix(head, []byte("ISHNE1.0")) }

// OpenIn reads the header of a file in files, and checks the file's length.
func OpenIn(files fs.FS, path string) (*wfdb.Record, error) {
	return wfdb.InFile(files, path, readHeader)
}

func readHeader(file *io.SectionReader) (h wfdb.Header, err error) {
	b := make([]byte, header)
	if _, err := io.ReadFull(file, b); err != nil {
		return h, errors.New("its header is cut off")
	}
	short := func(at int) int { return int(int16(binary.LittleEndian.Uint16(b[at:]))) }
	n, rate, from := short(leadsAt), short(rateAt), int32(binary.LittleEndian.Uint32(b[signalsAt:]))
	if n < 1 || n > maxLeads || rate < 1 || from < header {
		return h, errors.New("its header is damaged: the number of leads, their sampling rate or their place is none")
	}
	start := fmt.Sprint(short(dateAt), short(dateAt+2), short(dateAt+4), short(clockAt), short(clockAt+2), short(clockAt+4))
	h.Start, _ = time.Parse("2 1 2006 15 4 5", start) // zero if the fields hold no time
	h.RateMilliHz = int64(rate) * 1000
	h.Samples = int64(binary.LittleEndian.Uint32(b[samplesAt:]))
	if file.Size() == int64(from)+2*h.Samples {
		h.Samples /= int64(n) // some programs count those of all leads
	}
	for i := range n {
		name, step := short(namesAt+2*i), short(stepsAt+2*i)
		s := wfdb.Signal{Format: 16, Offset: int64(from), Units: "mV", Gain: 1e6 / float64(step), Name: leads[0]}
		if name > 0 && name < len(leads) {
			s.Name = leads[name]
		}
		if step < 1 {
			s.Units, s.Gain = "no unit", 1
		}
		h.Signals = append(h.Signals, s)
	}
	return h, nil
}
