package wire

import (
	"bytes"

	"google.golang.org/grpc/encoding"
	protocodec "google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"statnet/wire/pb"
)

// codec reads and writes the same bytes as gRPC's codec for Protocol Buffers. It copies the blob of
// an ItemPart only once, on receipt, because those blobs are nearly all of a query's traffic.
type codec struct{ encoding.CodecV2 }

func newCodec() codec { return codec{encoding.GetCodecV2(protocodec.Name)} }

// blobField is the number of ItemPart.blob.
const blobField = 3

// Marshal implements [encoding.CodecV2]. gRPC may read a blob after Send has returned, so nobody
// may change it.
func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	part, _ := v.(*pb.ItemPart)
	if len(part.GetBlob()) == 0 || len(part.GetLeaf()) > 0 || part.GetBlobs() > 0 {
		return c.CodecV2.Marshal(v)
	}
	head := protowire.AppendVarint(protowire.AppendTag(nil, blobField, protowire.BytesType), uint64(len(part.GetBlob())))
	return mem.BufferSlice{mem.SliceBuffer(head), mem.SliceBuffer(part.GetBlob())}, nil
}

// Unmarshal implements [encoding.CodecV2].
func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	part, ok := v.(*pb.ItemPart)
	if !ok {
		return c.CodecV2.Unmarshal(data, v)
	}
	frames := make([][]byte, len(data))
	for i, frame := range data {
		frames[i] = frame.ReadOnlyData()
	}
	message := bytes.Join(frames, nil) // gRPC's own method would clear the memory first
	if field, kind, n := protowire.ConsumeTag(message); field == blobField && kind == protowire.BytesType {
		if blob, size := protowire.ConsumeBytes(message[n:]); n+size == len(message) {
			*part = pb.ItemPart{Blob: blob}
			return nil
		}
	}
	return proto.Unmarshal(message, part)
}
