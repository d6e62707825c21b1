package wire

import (
	"bytes"
	"context"
	"crypto/sha256"
	"runtime"
	"testing"

	"google.golang.org/grpc"

	"statnet/test/testkit"
	"statnet/wire/pb"
)

func blobOf(n int) (digest, data []byte) {
	data = make([]byte, n)
	for i := range data {
		data[i] = byte(i * 31 >> 3)
	}
	sum := sha256.Sum256(data)
	return sum[:], data
}

func TestBlobRoundTrip(t *testing.T) {
	c := verifierOf(t, &fakeNode{}, "gateway/gw-1")
	ctx := context.Background()
	for _, size := range []int{1, ChunkSize - 1, ChunkSize, ChunkSize + 1, 3*ChunkSize + 17, 1 << 20} {
		digest, data := blobOf(size)
		if err := c.PutBlob(ctx, digest, data); err != nil {
			t.Errorf("PutBlob of %d bytes: %v", size, err)
		}
		got, err := c.GetBlob(ctx, digest, int64(size))
		if err != nil || !bytes.Equal(got, data) {
			t.Errorf("GetBlob of %d bytes = %d bytes, %v", size, len(got), err)
		}
		got, err = c.GetBlob(ctx, digest, int64(size)-1)
		wantCode(t, "GetBlob with a byte less allowed", err, CodeBadAnswer)
		if got != nil {
			t.Errorf("GetBlob returns %d bytes beside an error", len(got))
		}
	}
	digest, data := blobOf(1<<20 + 1)
	wantCode(t, "PutBlob above the server's maximum", c.PutBlob(ctx, digest, data), CodeTooLarge)
	wantCode(t, "PutBlob under another digest", c.PutBlob(ctx, make([]byte, 32), []byte("x")), CodeMalformed)
	wantCode(t, "PutBlob of nothing", c.PutBlob(ctx, digest, nil), CodeMalformed)
	_, err := c.GetBlob(ctx, digest, 1<<20)
	wantCode(t, "GetBlob of an unknown digest", err, CodeNotFound)
}

func TestHostilePut(t *testing.T) {
	node := &fakeNode{}
	v := startServer(t, "verifier/v1", node)
	conn := connTo(t, dialAs(t, "gateway/gw-1", v), v.path)
	digest, data := blobOf(1000)
	put := func(total uint64, data []byte) *pb.PutRequest {
		return &pb.PutRequest{Digest: digest, Total: total, Data: data}
	}
	tests := []struct {
		name string
		send []*pb.PutRequest
		want string
	}{
		{"a good blob in two parts", []*pb.PutRequest{put(1000, data[:400]), {Data: data[400:]}}, ""},
		{"4 GiB announced", []*pb.PutRequest{put(4<<30, data)}, CodeTooLarge},
		{"the largest number announced", []*pb.PutRequest{put(1<<64-1, data)}, CodeTooLarge},
		{"nothing announced", []*pb.PutRequest{put(0, data)}, CodeMalformed},
		{"a byte more than announced", []*pb.PutRequest{put(999, data)}, CodeTooLarge},
		{"more than announced, later", []*pb.PutRequest{put(1000, data[:400]), {Data: data[399:]}}, CodeTooLarge},
		{"a byte less than announced", []*pb.PutRequest{put(1001, data)}, CodeMalformed},
		{"an empty first part", []*pb.PutRequest{put(1000, nil), {Data: data}}, CodeMalformed},
		{"an empty part between", []*pb.PutRequest{put(1000, data[:1]), {}, {Data: data[1:]}}, CodeMalformed},
		{"announced twice", []*pb.PutRequest{put(1000, data[:400]), put(1000, data[400:])}, CodeMalformed},
		{"a chunk too long", []*pb.PutRequest{put(1<<20, make([]byte, ChunkSize+1))}, CodeTooLarge},
		{"other bytes than the digest says", []*pb.PutRequest{put(1000, make([]byte, 1000))}, CodeMalformed},
		{"a short digest", []*pb.PutRequest{{Digest: digest[:31], Total: 1000, Data: data}}, CodeMalformed},
		{"nothing at all", nil, CodeMalformed},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			before := len(node.called())
			wantCode(t, "put", sendRaw(t, conn, blobPut, tt.send...), tt.want)
			if got := len(node.called()) == before+1; got != (tt.want == "") {
				t.Errorf("blob stored = %v, want %v", got, tt.want == "")
			}
		})
	}
}

// A peer that announces 4 GiB, or 1 MiB many times without sending them, costs
// no memory: all that was ever allocated is counted, freed or not.
func TestAnnouncingCostsNoMemory(t *testing.T) {
	v := startServer(t, "verifier/v1", &fakeNode{})
	conn := connTo(t, dialAs(t, "gateway/gw-1", v), v.path)
	digest, _ := blobOf(1)
	before := allocated()
	for range 100 {
		wantCode(t, "put of 4 GiB", sendRaw(t, conn, blobPut, &pb.PutRequest{Digest: digest, Total: 4 << 30, Data: []byte{1}}), CodeTooLarge)
	}
	defer holdOpen(t, conn, blobPut, 100, &pb.PutRequest{Digest: digest, Total: 1 << 20, Data: []byte{1}})()
	if grown := allocated() - before; grown > 16<<20 {
		t.Errorf("%d bytes were allocated, want less than 16 MiB", grown)
	}
}

func allocated() uint64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.TotalAlloc
}

func TestHostileGet(t *testing.T) {
	var sent []*pb.GetResponse // sent in place of the requested data
	s := NewServer(credentialsOf(t, "verifier/v1"), nil, everyone)
	s.grpc.RegisterService(service("BlobService", nil,
		blobGet.serve(func(s *grpc.GenericServerStream[pb.Bytes, pb.GetResponse]) error { return sendAll(s.Send, sent) })), nil)
	v := serve(t, "verifier/v1", s, testkit.Listen(t))
	c := dialAs(t, "server/s1", v).Verifier("v1")
	digest, data := blobOf(1000)
	tests := []struct {
		name string
		send []*pb.GetResponse
		want string
	}{
		{"the blob", []*pb.GetResponse{{Total: 1000, Data: data}}, ""},
		{"other bytes", []*pb.GetResponse{{Total: 1000, Data: make([]byte, 1000)}}, CodeBadAnswer},
		{"4 GiB announced", []*pb.GetResponse{{Total: 4 << 30, Data: data}}, CodeBadAnswer},
		{"more than announced", []*pb.GetResponse{{Total: 999, Data: data}}, CodeBadAnswer},
		{"less than announced", []*pb.GetResponse{{Total: 1000, Data: data[1:]}}, CodeBadAnswer},
		{"nothing", nil, CodeBadAnswer},
		{"empty parts for ever", []*pb.GetResponse{{Total: 1000}, {}, {}}, CodeBadAnswer},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			sent = tt.send
			_, err := c.GetBlob(context.Background(), digest, 1<<20)
			wantCode(t, "GetBlob", err, tt.want)
		})
	}
}
