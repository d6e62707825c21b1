package wire

import (
	"bytes"
	"testing"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	"statnet/test/must"
	"statnet/wire/pb"
)

// FuzzCodec compares the codec with the library's.
func FuzzCodec(f *testing.F) {
	for _, seed := range []string{
		"", "\x1a", "\x1a\x00", "\x1a\x02ab", "\x1a\x03ab", "\x1a\x82\x00ab", "\x18\x01a", // a blob that is empty, whole, cut, padded or a number
		"\x1a\x01a\x1a\x01b", "\x1a\x01a\x10\x01", "\x1a\x01a\x0a\x01b", "\x0a\x01a", "\x1a\x01a\x20\x01", // other fields
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		got, want := &pb.ItemPart{Blobs: 7}, &pb.ItemPart{}
		frames := bytes.Clone(data)
		err := newCodec().Unmarshal(mem.BufferSlice{mem.SliceBuffer(frames[:len(data)/2]), mem.SliceBuffer(frames[len(data)/2:])}, got)
		clear(frames) // gRPC reuses them
		if must.Equal(t, err == nil, proto.Unmarshal(data, want) == nil); err != nil {
			return
		}
		if !proto.Equal(got, want) {
			t.Fatalf("decoded %v, want %v", got, want)
		}
		want.ProtoReflect().SetUnknown(nil)
		ours, err := newCodec().Marshal(want)
		must.OK(t, err)
		theirs, err := proto.Marshal(want)
		must.OK(t, err)
		must.Equal(t, string(ours.Materialize()), string(theirs))
	})
}
