package wire

import (
	"cmp"
	"context"

	"google.golang.org/grpc"

	"statnet/wire/pb"
)

// Limits of a ceremony's messages.
const (
	maxTranscript    = 1 << 20
	maxCeremonyFiles = 2048
)

// CeremonyFile identifies a file in the ceremony's directory.
type CeremonyFile struct {
	Name   string
	Digest [32]byte
}

// Turn is a node's progress with a ceremony request. Missing lists the digests
// of files that the node needs first. If all fields are empty, the node is
// still working and the caller should ask again.
type Turn struct {
	Missing    [][]byte
	Transcript []byte // the transcript with the node's contribution, if one was due
	Manifest   []byte // the keys' manifest, once the node has verified all contributions
	Approval   []byte // the result of Approve: an encoded record.Approval
}

// CeremonyHandler is a node's part in the trusted setup of the proving and
// verifying keys. Its blobs are the ceremony's files.
type CeremonyHandler interface {
	BlobHandler
	Turn(ctx context.Context, transcript []byte, files []CeremonyFile) (Turn, error)
	Approve(ctx context.Context, body []byte, files []CeremonyFile) (Turn, error)
}

func ceremonyService(h CeremonyHandler) *grpc.ServiceDesc {
	return service("CeremonyService", []grpc.MethodDesc{
		ceremonyTurn.serve(func(ctx context.Context, r *pb.TurnRequest) (*pb.TurnResponse, error) {
			t, err := h.Turn(ctx, r.GetTranscript(), filesFromPB(r.GetFiles()))
			return &pb.TurnResponse{Missing: t.Missing, Transcript: t.Transcript, Manifest: t.Manifest}, err
		}),
		ceremonyApprove.serve(func(ctx context.Context, r *pb.ApproveRequest) (*pb.ApproveResponse, error) {
			t, err := h.Approve(ctx, r.GetBody(), filesFromPB(r.GetFiles()))
			return &pb.ApproveResponse{Missing: t.Missing, Approval: t.Approval}, err
		}),
	}, putBlobMethod(ceremonyPut, h, MaxBlob), getBlobMethod(ceremonyGet, h))
}

func checkFiles(list []*pb.CeremonyFile) error {
	if err := checkCount("files", len(list), maxCeremonyFiles); err != nil {
		return err
	}
	for _, f := range list {
		if err := cmp.Or(checkLen("digest", f.GetDigest(), digestSize), checkNonEmpty("name", []byte(f.GetName()), maxText)); err != nil {
			return err
		}
	}
	return nil
}

// filesFromPB converts a list that has passed checkFiles.
func filesFromPB(list []*pb.CeremonyFile) (out []CeremonyFile) {
	for _, f := range list {
		out = append(out, CeremonyFile{f.GetName(), [32]byte(f.GetDigest())})
	}
	return out
}

// CeremonyClient calls a server or verifier during a trusted setup.
type CeremonyClient struct{ node }

// Ceremony returns a client for the server or verifier at path.
func (d *Dialer) Ceremony(path string) *CeremonyClient { return &CeremonyClient{d.node(path)} }

// Put sends a file; digest must be its SHA-256.
func (c *CeremonyClient) Put(ctx context.Context, digest, data []byte) error {
	return c.putBlob(ctx, ceremonyPut, digest, data)
}

// Get fetches a file.
func (c *CeremonyClient) Get(ctx context.Context, digest []byte) ([]byte, error) {
	return c.getBlob(ctx, ceremonyGet, digest, MaxBlob)
}

// Turn asks the node to perform the step that the transcript says is due.
func (c *CeremonyClient) Turn(ctx context.Context, transcript []byte, files []CeremonyFile) (Turn, error) {
	r, err := ceremonyTurn.invoke(ctx, c.node, &pb.TurnRequest{Transcript: transcript, Files: filesToPB(files)})
	return Turn{Missing: r.GetMissing(), Transcript: r.GetTranscript(), Manifest: r.GetManifest()}, err
}

// Approve asks the node to sign the ROSTER that activates the new keys.
func (c *CeremonyClient) Approve(ctx context.Context, body []byte, files []CeremonyFile) (Turn, error) {
	r, err := ceremonyApprove.invoke(ctx, c.node, &pb.ApproveRequest{Body: body, Files: filesToPB(files)})
	return Turn{Missing: r.GetMissing(), Approval: r.GetApproval()}, err
}

func filesToPB(files []CeremonyFile) (out []*pb.CeremonyFile) {
	for _, f := range files {
		out = append(out, &pb.CeremonyFile{Name: f.Name, Digest: f.Digest[:]})
	}
	return out
}
