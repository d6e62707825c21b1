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

// Limits on the items that are submitted for a query.
const (
	MaxHanded = 10_000 // ids in one Handed response
	MaxFetch  = 64     // items in one GetHanded request

	MaxItemBlob  = 1 << 20 // bytes; a ciphertext has 108,592, a 7-day trend with ECG 995,568
	maxItemBlobs = 100     // of one item
)

// answerService serves AnswerService from h.
func answerService(h AnswerHandler) *grpc.ServiceDesc {
	return service("AnswerService", []grpc.MethodDesc{
		answerHanded.serve(func(ctx context.Context, queryID []byte) ([]byte, error) {
			ids, err := h.Handed(ctx, queryID)
			return slices.Concat(ids[:min(len(ids), MaxHanded)]...), err
		}),
	}, answerHandIn.serve(func(s *grpc.GenericServerStream[pb.ItemPart, pb.Empty]) error {
		item, err := receiveItem(s)
		if err != nil {
			return err
		}
		if err := h.HandIn(s.Context(), item); err != nil {
			return err
		}
		return s.SendAndClose(&pb.Empty{})
	}), answerGetHanded.serve(func(s *grpc.GenericServerStream[pb.GetHandedRequest, pb.ItemPart]) error {
		r, err := s.Recv()
		if err != nil {
			return err
		}
		if err := cmp.Or(checkLen("query id", r.GetQueryId(), queryIDSize), checkIDs(r.GetIds())); err != nil {
			return err
		}
		return h.GetHanded(s.Context(), r.GetQueryId(), r.GetIds(), func(item Item) error { return sendItem(s.Send, item) })
	}))
}

// receiveItem reads one item and requires the stream to end after it.
func receiveItem(s *grpc.GenericServerStream[pb.ItemPart, pb.Empty]) (item Item, err error) {
	first, err := s.Recv()
	if err != nil {
		return item, err
	}
	if item, err = readItem(first, s.Recv); err != nil {
		return item, err
	}
	if _, err := s.Recv(); err == nil {
		return item, NewError(CodeMalformed, "more than the %d blobs announced", len(item.Blobs))
	} else if !errors.Is(err, io.EOF) {
		return item, err
	}
	return item, nil
}

// checkHanded checks a Handed response, which is a concatenation of ids.
func checkHanded(ids []byte) error {
	if n := len(ids); n%digestSize != 0 || n > MaxHanded*digestSize {
		return NewError(CodeBadAnswer, "id list has %d bytes, want at most %d ids of %d bytes", n, MaxHanded, digestSize)
	}
	return nil
}

func checkIDs(ids [][]byte) error {
	if err := checkCount("ids", len(ids), MaxFetch); err != nil {
		return err
	}
	for _, id := range ids {
		if err := checkLen("id", id, digestSize); err != nil {
			return err
		}
	}
	return nil
}

// sendItem sends an item in parts, without copying its blobs.
func sendItem(send func(*pb.ItemPart) error, item Item) error {
	err := send(&pb.ItemPart{Leaf: item.Leaf, Blobs: uint32(len(item.Blobs))})
	for _, blob := range item.Blobs {
		for more := true; more && err == nil; {
			n := min(len(blob), ChunkSize)
			err = send(&pb.ItemPart{Blob: blob[:n]})
			blob, more = blob[n:], n >= partSize
		}
	}
	return err
}

// readItem reads the blobs that first announces. It returns an io.EOF from next
// unchanged.
func readItem(first *pb.ItemPart, next func() (*pb.ItemPart, error)) (item Item, err error) {
	if len(first.GetBlob()) > 0 {
		return item, NewError(CodeMalformed, "got a blob, want a leaf")
	}
	if err := cmp.Or(checkNonEmpty("leaf", first.GetLeaf(), MaxLeaf), checkCount("blobs", first.GetBlobs(), maxItemBlobs)); err != nil {
		return item, err
	}
	item.Leaf = first.GetLeaf()
	for range first.GetBlobs() {
		blob, err := readItemBlob(next)
		if err != nil {
			return item, err
		}
		item.Blobs = append(item.Blobs, blob)
	}
	return item, nil
}

// readItemBlob reads the parts of one blob. A part shorter than partSize is the
// last.
func readItemBlob(next func() (*pb.ItemPart, error)) ([]byte, error) {
	var parts [][]byte
	size := 0
	for more := true; more; {
		part, err := next()
		if err != nil {
			return nil, err
		}
		if len(part.GetLeaf()) > 0 || part.GetBlobs() > 0 {
			return nil, NewError(CodeMalformed, "got a leaf, want a blob")
		}
		parts, more = append(parts, part.GetBlob()), len(part.GetBlob()) >= partSize
		if size += len(part.GetBlob()); size == 0 || size > MaxItemBlob {
			return nil, checkNonEmpty("blob", slices.Concat(parts...), MaxItemBlob)
		}
	}
	if len(parts[0]) == size {
		return parts[0], nil
	}
	return bytes.Join(parts, nil), nil
}

// HandIn submits an item and returns once the verifier has it on disk. It is
// idempotent.
func (c *VerifierClient) HandIn(ctx context.Context, item Item) error {
	return c.call(ctx, answerHandIn.method, func(ctx context.Context, conn *grpc.ClientConn) error {
		stream, err := answerHandIn.open(ctx, conn)
		if err != nil {
			return err
		}
		if err := sendItem(stream.Send, item); err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		_, err = stream.CloseAndRecv() // returns the verifier's error if it ended the stream early
		return err
	})
}

// Handed returns the ids of the items that were submitted for a query. The call
// also tells the verifier that the caller is online.
func (c *VerifierClient) Handed(ctx context.Context, queryID []byte) (ids [][]byte, err error) {
	all, err := answerHanded.invoke(ctx, c.node, queryID)
	return slices.Collect(slices.Chunk(all, digestSize)), err
}

// GetHanded calls got once for each requested item that the verifier has, in
// any order. It does not check the blobs against the digests in the leaf. If
// got returns an error, GetHanded stops and returns it.
func (c *VerifierClient) GetHanded(ctx context.Context, queryID []byte, ids [][]byte, got func(Item) error) error {
	return c.call(ctx, answerGetHanded.method, func(ctx context.Context, conn *grpc.ClientConn) error {
		if err := checkIDs(ids); err != nil {
			return err
		}
		stream, err := answerGetHanded.request(ctx, conn, &pb.GetHandedRequest{QueryId: queryID, Ids: ids})
		if err != nil {
			return err
		}
		return receiveItems(stream.Recv, ids, got)
	})
}

// receiveItems calls got with each item of a stream. It refuses an item that is
// not in ids or is sent twice.
func receiveItems(next func() (*pb.ItemPart, error), ids [][]byte, got func(Item) error) error {
	wanted := make(map[[sha256.Size]byte]bool, len(ids))
	for _, id := range ids {
		wanted[[sha256.Size]byte(id)] = true
	}
	for {
		first, err := next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		item, err := readItem(first, next)
		if Code(err) != "" || errors.Is(err, io.EOF) {
			return badAnswer(err)
		}
		if err != nil {
			return err
		}
		id := sha256.Sum256(item.Leaf)
		if !wanted[id] {
			return NewError(CodeBadAnswer, "item %x was not requested, or was sent twice", id[:8])
		}
		delete(wanted, id)
		if err := got(item); err != nil {
			return callbackError{err}
		}
	}
}
