package wire

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"

	"google.golang.org/grpc"

	"statnet/wire/pb"
)

// takeBlobs is a method that hands blobs of at most max bytes on, once they have the digest that
// they were announced with.
func takeBlobs(m stream[pb.PutRequest, pb.Empty], h BlobHandler, max int64) grpc.StreamDesc {
	return m.by(func(s *grpc.GenericServerStream[pb.PutRequest, pb.Empty]) error {
		first, err := s.Recv()
		if err != nil {
			return err
		}
		digest := first.GetDigest()
		if err := exactly("digest", digest, digestSize); err != nil {
			return err
		}
		data, err := collect(first.GetTotal(), max, first.GetData(), func() ([]byte, error) {
			r, err := s.Recv()
			if err == nil && (len(r.GetDigest()) != 0 || r.GetTotal() != 0) {
				return nil, NewError(CodeMalformed, "blob announced twice")
			}
			return r.GetData(), err
		})
		if err != nil {
			return err
		}
		if err := checkDigest(digest, data); err != nil {
			return err
		}
		if err := h.PutBlob(s.Context(), digest, data); err != nil {
			return err
		}
		return s.SendAndClose(&pb.Empty{})
	})
}

// giveBlobs is a method that sends blobs in chunks.
func giveBlobs(m stream[pb.Bytes, pb.GetResponse], h BlobHandler) grpc.StreamDesc {
	return m.by(func(s *grpc.GenericServerStream[pb.Bytes, pb.GetResponse]) error {
		r, err := s.Recv()
		if err != nil {
			return err
		}
		if err := exactly("digest", r.GetData(), digestSize); err != nil {
			return err
		}
		data, err := h.GetBlob(s.Context(), r.GetData())
		if err != nil {
			return err
		}
		total := uint64(len(data)) // with the first chunk
		for chunk := range slices.Chunk(data, partSize) {
			if err := s.Send(&pb.GetResponse{Total: total, Data: chunk}); err != nil {
				return err
			}
			total = 0
		}
		return nil
	})
}

// collect assembles total bytes out of first and what next returns, and
// requires that the stream ends there.
//
// Memory follows what has arrived, not what was announced: a peer that says
// 64 MiB and sends nothing costs nothing.
func collect(total uint64, max int64, first []byte, next func() ([]byte, error)) (all []byte, err error) {
	if err := checkTotal(total, max); err != nil {
		return nil, err
	}
	for data := first; err == nil; data, err = next() {
		switch sent := uint64(len(all) + len(data)); {
		case len(data) == 0:
			return nil, NewError(CodeMalformed, "empty chunk") // an endless row of them would hold the call
		case len(data) > ChunkSize:
			return nil, NewError(CodeTooLarge, "chunk has %d bytes, at most %d", len(data), ChunkSize)
		case sent > total:
			return nil, NewError(CodeTooLarge, "%d bytes sent, %d announced", sent, total)
		}
		all = append(all, data...)
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	if uint64(len(all)) < total {
		return nil, NewError(CodeMalformed, "stream ended after %d of %d bytes", len(all), total)
	}
	return all, nil
}

// checkTotal refuses an announced total that is zero, above most, or above MaxBlob.
func checkTotal(total uint64, most int64) error {
	if most = min(most, MaxBlob); total == 0 {
		return NewError(CodeMalformed, "object of 0 bytes announced")
	}
	if most < 0 || total > uint64(most) {
		return NewError(CodeTooLarge, "%d bytes announced, at most %d", total, most)
	}
	return nil
}

func checkDigest(digest, data []byte) error {
	if sum := sha256.Sum256(data); !bytes.Equal(sum[:], digest) {
		return NewError(CodeMalformed, "blob of %d bytes has SHA-256 %x, not %x", len(data), sum, digest)
	}
	return nil
}

// PutBlob sends a blob; digest must be its SHA-256. Sending one that the
// verifier has already is no error.
func (c *VerifierClient) PutBlob(ctx context.Context, digest, data []byte) error {
	return c.put(ctx, blobPut, digest, data)
}

// GetBlob fetches a blob of at most max bytes. What it returns has the SHA-256
// digest; a verifier that announces more than max is refused before memory is
// taken for it.
func (c *VerifierClient) GetBlob(ctx context.Context, digest []byte, max int64) ([]byte, error) {
	return c.get(ctx, blobGet, digest, max)
}

// put sends a blob to one of the methods that take some.
func (n node) put(ctx context.Context, m stream[pb.PutRequest, pb.Empty], digest, data []byte) error {
	return n.call(ctx, m.method, func(ctx context.Context, conn *grpc.ClientConn) error {
		if err := cmp.Or(exactly("digest", digest, digestSize), between("blob", data, MaxBlob), checkDigest(digest, data)); err != nil {
			return err
		}
		s, err := m.open(ctx, conn)
		if err != nil {
			return err
		}
		part := &pb.PutRequest{Digest: digest, Total: uint64(len(data))}
		for chunk := range slices.Chunk(data, partSize) {
			part.Data = chunk
			if err := s.Send(part); err != nil {
				break // CloseAndRecv has the server's reason
			}
			part = &pb.PutRequest{}
		}
		_, err = s.CloseAndRecv()
		return err
	})
}

// get fetches a blob from one of the methods that give some.
func (n node) get(ctx context.Context, m stream[pb.Bytes, pb.GetResponse], digest []byte, max int64) (data []byte, err error) {
	err = n.call(ctx, m.method, func(ctx context.Context, conn *grpc.ClientConn) error {
		s, err := m.request(ctx, conn, &pb.Bytes{Data: digest})
		if err != nil {
			return err
		}
		data, err = receiveBlob(s, digest, max)
		return err
	})
	if err != nil {
		return nil, err
	}
	return data, nil
}

func receiveBlob(stream grpc.ServerStreamingClient[pb.GetResponse], digest []byte, max int64) ([]byte, error) {
	first, err := stream.Recv()
	if errors.Is(err, io.EOF) {
		return nil, NewError(CodeBadAnswer, "stream without data")
	}
	if err != nil {
		return nil, err
	}
	var lost error // of the call, not of what it brought
	data, err := collect(first.GetTotal(), max, first.GetData(), func() ([]byte, error) {
		r, err := stream.Recv()
		if err != nil && !errors.Is(err, io.EOF) {
			lost = err
		}
		return r.GetData(), err
	})
	if lost != nil {
		return nil, lost
	}
	return data, badAnswer(cmp.Or(err, checkDigest(digest, data)))
}
