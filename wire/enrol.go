package wire

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/peer"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/wire/pb"
)

// Limits of the enrolment listener, the only one that accepts clients without a
// certificate.
const (
	maxEnrolMessage = 16 << 10         // a request has less than 1 KiB
	maxEnrolConns   = 64               // at once
	maxEnrolAge     = 30 * time.Second // of a connection, which serves a single request
	enrolTimeout    = 20 * time.Second // of a call
	tokenIDSize     = 32               // hexadecimal digits
	recordKeySize   = 32
	macSize         = 32
)

// EnrolRequest is an enrolment request. None of its fields has been verified.
type EnrolRequest struct {
	Token     string // pki.Token.Lookup
	Request   []byte // certificate request
	RecordKey []byte // Ed25519
	Proof     []byte
	Exporter  []byte // TLS exporter value of the connection; computed locally, not sent

	Join, JoinProof []byte // see VerifyJoin; empty if the node only needs a new certificate
	LedgerProtocol  uint64 // see PeerProtocol
}

// Enrolled is the issuer's response to an enrolment: what a node needs to
// create its directory.
type Enrolled struct {
	Certificate  []byte // chain, PEM
	Cluster      []byte // cluster.yaml
	Genesis      []byte // the ledger's first record
	RenewAddress string // host:port where the certificate is renewed
	Seal         []byte // pki.Token.Seal over the fields above, in order

	Root   []byte       // client side only: the root certificate that the token names, in PEM
	Issuer pki.Identity // client side only: the responder
	Filed  *JoinRequest // client side only: the request filed for operators to approve, or nil

	join, joinSeal []byte // see File
}

// Parts returns the values that Seal authenticates.
func (e Enrolled) Parts() [][]byte {
	return [][]byte{e.Certificate, e.Cluster, e.Genesis, []byte(e.RenewAddress)}
}

// EnrolHandler enrols new nodes. It must verify the token proof; this package
// checks only lengths.
type EnrolHandler interface {
	Enrol(ctx context.Context, n EnrolRequest) (Enrolled, error)
}

// IssuerHandler serves an issuer's calls from enrolled nodes and operators.
type IssuerHandler interface {
	// Renew issues a new certificate, only ever for the caller (see
	// [PeerFrom]).
	Renew(ctx context.Context, request []byte) (chain []byte, err error)
	// Invite returns an enrolment token in the form that [pki.ParseToken]
	// reads.
	Invite(ctx context.Context, j JoinRequest, life time.Duration) (token string, err error)
	// Waiting returns the requests of nodes that have enrolled but are not in
	// the roster yet.
	Waiting(ctx context.Context) ([]JoinRequest, error)
	// Sign stores the caller's approval for the other approvers. Officers run
	// no node, so an operator may also deposit an officer's approval.
	Sign(ctx context.Context, node string, a Approval) error
}

func issuerService(h IssuerHandler) *grpc.ServiceDesc {
	return service("EnrolService", []grpc.MethodDesc{
		enrolRenew.serve(h.Renew),
		enrolInvite.serve(func(ctx context.Context, r *pb.InviteRequest) ([]byte, error) {
			j, err := ParseJoin(r.GetJoin())
			if err != nil {
				return nil, err
			}
			token, err := h.Invite(ctx, j, time.Duration(min(r.GetSeconds(), 1<<30))*time.Second)
			return []byte(token), err
		}),
		enrolWaiting.serve(func(ctx context.Context, _ none) (out [][]byte, err error) {
			list, err := h.Waiting(ctx)
			for _, j := range list[:min(len(list), maxWaiting)] {
				out = append(out, j.Encode())
			}
			return out, err
		}),
		enrolSign.serve(func(ctx context.Context, request []byte) (none, error) {
			j, err := ParseJoin(request)
			if err != nil {
				return none{}, err
			}
			if len(j.Approvals) != 1 || !mayDeposit(PeerFrom(ctx), j.Approvals[0]) {
				return none{}, NewError(CodeMalformed, "want one signature, of %s", PeerFrom(ctx).Path())
			}
			return none{}, h.Sign(ctx, j.Node, j.Approvals[0])
		}),
	})
}

// mayDeposit reports whether peer may deposit approval a at the issuer.
func mayDeposit(peer pki.Identity, a Approval) bool {
	return a.Path == peer.Path() || peer.Role == pki.RoleOperator && strings.HasPrefix(a.Path, config.RoleOfficer+"/")
}

// NewEnrolServer returns the enrolment server. It uses TLS without client
// certificates, accepts any client, and serves the single method of h. root is
// the cluster's root certificate in PEM.
func NewEnrolServer(creds pki.Credentials, root []byte, log *slog.Logger, h EnrolHandler) (*Server, error) {
	tlsConfig, err := pki.EnrolServerConfig(creds, root)
	if err != nil {
		return nil, err
	}
	admitAll := func(ctx context.Context, _ string) (context.Context, error) { return ctx, nil }
	s := &Server{admit: admitAll, maxConns: maxEnrolConns}
	s.initGRPC(log, tlsConfig,
		grpc.MaxRecvMsgSize(maxEnrolMessage),
		grpc.MaxConcurrentStreams(1),
		grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionAge: maxEnrolAge, MaxConnectionAgeGrace: time.Second}),
	)
	s.grpc.RegisterService(service("EnrolService", []grpc.MethodDesc{enrolEnrol.serve(enrolMethod(h))}), nil)
	return s, nil
}

func checkNewcomer(r *pb.EnrolRequest) error {
	return cmp.Or(
		checkLen("token", []byte(r.GetToken()), tokenIDSize), checkNonEmpty("certificate request", r.GetRequest(), MaxRequest),
		checkLen("record key", r.GetRecordKey(), recordKeySize), checkLen("proof", r.GetProof(), macSize),
		checkMaxLen("request to join", r.GetJoin(), maxEnrolMessage), checkMaxLen("proof", r.GetJoinProof(), macSize),
	)
}

// enrolMethod adapts h to the RPC and adds the connection's TLS exporter value
// to each request.
func enrolMethod(h EnrolHandler) func(context.Context, *pb.EnrolRequest) (*pb.EnrolResponse, error) {
	return func(ctx context.Context, r *pb.EnrolRequest) (*pb.EnrolResponse, error) {
		ctx, cancel := context.WithTimeout(ctx, enrolTimeout)
		defer cancel()
		p, _ := peer.FromContext(ctx)
		var info peerInfo
		if p != nil {
			info, _ = p.AuthInfo.(peerInfo)
		}
		exporter, err := pki.Exporter(info.State)
		if err != nil {
			return nil, err
		}
		e, err := h.Enrol(ctx, EnrolRequest{Token: r.GetToken(), Request: r.GetRequest(), RecordKey: r.GetRecordKey(), Proof: r.GetProof(), Exporter: exporter,
			Join: r.GetJoin(), JoinProof: r.GetJoinProof(), LedgerProtocol: PeerProtocol(ctx)})
		return &pb.EnrolResponse{Certificate: e.Certificate, Cluster: e.Cluster, Genesis: e.Genesis, RenewAddress: e.RenewAddress, Seal: e.Seal, Join: e.join, JoinSeal: e.joinSeal}, err
	}
}
