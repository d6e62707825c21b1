package record

import (
	"bytes"
	"slices"
	"testing"
)

func TestEpochsHaveOneEncoding(t *testing.T) {
	for name, tt := range map[string]struct {
		encoded Epochs
		want    []Span
	}{
		"two runs":             {Epochs{2, 1, 0x80, 1, 3}, []Span{{From: 600, To: 900}, {From: 39300, To: 40200}}},
		"from epoch 0":         {Epochs{0, 1}, []Span{{From: 0, To: 300}}},
		"no run":               {Epochs{}, nil},
		"a run without length": {Epochs{2}, nil},
		"an empty run":         {Epochs{2, 0}, nil},
		"runs that touch":      {Epochs{2, 1, 0, 1}, nil},
		"a padded varint":      {Epochs{0x82, 0, 1}, nil},
		"a varint cut short":   {Epochs{2, 0x81}, nil},
		"a length that wraps":  {Epochs{2, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1}, nil},
	} {
		if got := tt.encoded.Spans(); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func FuzzEpochs(f *testing.F) {
	f.Add([]byte{2, 1, 0x80, 1, 3})
	f.Fuzz(func(t *testing.T, data []byte) {
		spans := Epochs(data).Spans()
		for i, s := range spans {
			if s.Empty() || i > 0 && s.From <= spans[i-1].To {
				t.Fatalf("%x decodes to %v, which is not ascending and apart", data, spans)
			}
		}
		if again := EncodeEpochs(spans); spans != nil && !bytes.Equal(again, data) {
			t.Fatalf("%x encodes back to %x", data, again)
		}
	})
}
