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

// CeremonyFile is a file by its name in the ceremony's folder.
type CeremonyFile struct {
	Name   string
	Digest [32]byte
}

// Turn is how far a node is with what it was asked to do: Missing are digests of files
// that it needs first; without that, and without a result, it is at work.
type Turn struct {
	Missing    [][]byte
	Transcript []byte // with its turn, if it had one
	Manifest   []byte // of the keys, once all turns are done and it has replayed them
	Approval   []byte // of Approve: a record.Approval
}

// CeremonyHandler is a node's part in making the keys of the proofs. Its blobs are the
// files.
type CeremonyHandler interface {
	BlobHandler
	Turn(ctx context.Context, transcript []byte, files []CeremonyFile) (Turn, error)
	Approve(ctx context.Context, body []byte, files []CeremonyFile) (Turn, error)
}

func ceremonyService(h CeremonyHandler) *grpc.ServiceDesc {
	return service("CeremonyService", []grpc.MethodDesc{
		ceremonyTurn.by(func(ctx context.Context, r *pb.TurnRequest) (*pb.TurnResponse, error) {
			t, err := h.Turn(ctx, r.GetTranscript(), filesOf(r.GetFiles()))
			return &pb.TurnResponse{Missing: t.Missing, Transcript: t.Transcript, Manifest: t.Manifest}, err
		}),
		ceremonyApprove.by(func(ctx context.Context, r *pb.ApproveRequest) (*pb.ApproveResponse, error) {
			t, err := h.Approve(ctx, r.GetBody(), filesOf(r.GetFiles()))
			return &pb.ApproveResponse{Missing: t.Missing, Approval: t.Approval}, err
		}),
	}, takeBlobs(ceremonyPut, h, MaxBlob), giveBlobs(ceremonyGet, h))
}

func checkFiles(list []*pb.CeremonyFile) error {
	if err := counted("files", len(list), maxCeremonyFiles); err != nil {
		return err
	}
	for _, f := range list {
		if err := cmp.Or(exactly("digest", f.GetDigest(), digestSize), between("name", []byte(f.GetName()), maxText)); err != nil {
			return err
		}
	}
	return nil
}

// filesOf needs files that checkFiles has passed.
func filesOf(list []*pb.CeremonyFile) (out []CeremonyFile) {
	for _, f := range list {
		out = append(out, CeremonyFile{f.GetName(), [32]byte(f.GetDigest())})
	}
	return out
}

// CeremonyClient asks a server or verifier to take its part.
type CeremonyClient struct{ node }

// Ceremony returns the client of a server or verifier, by its path.
func (d *Dialer) Ceremony(path string) *CeremonyClient { return &CeremonyClient{d.node(path)} }

// Put sends a file; digest must be its SHA-256.
func (c *CeremonyClient) Put(ctx context.Context, digest, data []byte) error {
	return c.put(ctx, ceremonyPut, digest, data)
}

// Get fetches a file.
func (c *CeremonyClient) Get(ctx context.Context, digest []byte) ([]byte, error) {
	return c.get(ctx, ceremonyGet, digest, MaxBlob)
}

// Turn has the node do what the transcript says is due.
func (c *CeremonyClient) Turn(ctx context.Context, transcript []byte, files []CeremonyFile) (Turn, error) {
	r, err := ceremonyTurn.ask(ctx, c.node, &pb.TurnRequest{Transcript: transcript, Files: filesToPB(files)})
	return Turn{Missing: r.GetMissing(), Transcript: r.GetTranscript(), Manifest: r.GetManifest()}, err
}

// Approve asks for a signature under a ROSTER that starts keys.
func (c *CeremonyClient) Approve(ctx context.Context, body []byte, files []CeremonyFile) (Turn, error) {
	r, err := ceremonyApprove.ask(ctx, c.node, &pb.ApproveRequest{Body: body, Files: filesToPB(files)})
	return Turn{Missing: r.GetMissing(), Approval: r.GetApproval()}, err
}

func filesToPB(files []CeremonyFile) (out []*pb.CeremonyFile) {
	for _, f := range files {
		out = append(out, &pb.CeremonyFile{Name: f.Name, Digest: f.Digest[:]})
	}
	return out
}
