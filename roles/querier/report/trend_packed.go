package report

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"

	"github.com/fxamacker/cbor/v2"

	"statnet/stat"
)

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
