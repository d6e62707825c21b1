package wire

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/peer"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/wire/pb"
)

// Limits of the listener for newcomers, the only one that anybody may reach.
const (
	maxEnrolMessage = 16 << 10         // a request has less than 1 KiB
	maxEnrolConns   = 64               // at once
	maxEnrolAge     = 30 * time.Second // of a connection: one request is all that it is for
	enrolLimit      = 20 * time.Second // of a call
	tokenIDSize     = 32               // hexadecimal digits
	recordKeySize   = 32
	macSize         = 32
)

// Newcomer is what someone with a token asks for. None of it is verified yet.
type Newcomer struct {
	Token     string // pki.Token.Lookup
	Request   []byte // certificate request
	RecordKey []byte // Ed25519
	Proof     []byte
	Exporter  []byte // of the connection: our own end's, not sent

	Join, JoinProof []byte // see JoinAsked; empty from older builds
}

// Enrolled is what a newcomer gets: all that a node's directory is made of.
type Enrolled struct {
	Certificate  []byte // chain, PEM
	Cluster      []byte // cluster.yaml
	Genesis      []byte // the ledger's first record
	RenewAddress string // host:port where the certificate is renewed
	Seal         []byte // by pki.Token.Seal over the others, in this order

	Root   []byte       // PEM; at the newcomer: the one that the token names
	Issuer pki.Identity // at the newcomer: who answered
	Filed  *JoinRequest // at the newcomer: what operators are asked for; nil if they are not

	join, joinSeal []byte // see File
}

// Parts are what Seal is over.
func (e Enrolled) Parts() [][]byte {
	return [][]byte{e.Certificate, e.Cluster, e.Genesis, []byte(e.RenewAddress)}
}

// EnrolHandler makes newcomers nodes. It checks the proof; wire has checked
// lengths only.
type EnrolHandler interface {
	Enrol(ctx context.Context, n Newcomer) (Enrolled, error)
}

// IssuerHandler is what an issuer does for nodes, and for operators.
type IssuerHandler interface {
	// Renew signs a new certificate for the peer (see PeerFrom) and for nobody else.
	Renew(ctx context.Context, request []byte) (chain []byte, err error)
	// Invite makes a token for a node, as ParseToken of pki reads it.
	Invite(ctx context.Context, j JoinRequest, life time.Duration) (token string, err error)
	// Waiting lists the nodes that have enrolled and are not let in yet.
	Waiting(ctx context.Context) ([]JoinRequest, error)
	// Sign keeps the peer's own signature for the others who must sign. Officers run no node, so
	// an operator may also leave an officer's.
	Sign(ctx context.Context, node string, a Approval) error
}

func issuerService(h IssuerHandler) *grpc.ServiceDesc {
	return service("EnrolService", []grpc.MethodDesc{
		enrolRenew.by(h.Renew),
		enrolInvite.by(func(ctx context.Context, r *pb.InviteRequest) ([]byte, error) {
			j, err := ParseJoin(r.GetJoin())
			if err != nil {
				return nil, err
			}
			token, err := h.Invite(ctx, j, time.Duration(min(r.GetSeconds(), 1<<30))*time.Second)
			return []byte(token), err
		}),
		enrolWaiting.by(func(ctx context.Context, _ none) (out [][]byte, err error) {
			list, err := h.Waiting(ctx)
			for _, j := range list[:min(len(list), maxWaiting)] {
				out = append(out, j.Encode())
			}
			return out, err
		}),
		enrolSign.by(func(ctx context.Context, request []byte) (none, error) {
			j, err := ParseJoin(request)
			if err != nil {
				return none{}, err
			}
			if len(j.Approvals) != 1 || !mayLeave(PeerFrom(ctx), j.Approvals[0]) {
				return none{}, NewError(CodeMalformed, "want one signature, of %s", PeerFrom(ctx).Path())
			}
			return none{}, h.Sign(ctx, j.Node, j.Approvals[0])
		}),
	})
}

// mayLeave reports whether a peer may leave an approval with the issuer.
func mayLeave(peer pki.Identity, a Approval) bool {
	return a.Path == peer.Path() || peer.Role == pki.RoleOperator && strings.HasPrefix(a.Path, config.RoleOfficer+"/")
}

// NewEnrolServer makes the listener for newcomers: TLS without client certificates, one
// method. It takes anyone and hands what they ask to h. root is the cluster's root
// certificate in PEM.
func NewEnrolServer(creds pki.Credentials, root []byte, log *slog.Logger, h EnrolHandler) (*Server, error) {
	tlsConfig, err := pki.EnrolServerConfig(creds, root)
	if err != nil {
		return nil, err
	}
	anybody := func(ctx context.Context, _ string) (context.Context, error) { return ctx, nil }
	s := &Server{admit: anybody, maxConns: maxEnrolConns}
	s.begin(log, tlsConfig,
		grpc.MaxRecvMsgSize(maxEnrolMessage),
		grpc.MaxConcurrentStreams(1),
		grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionAge: maxEnrolAge, MaxConnectionAgeGrace: time.Second}),
	)
	s.grpc.RegisterService(service("EnrolService", []grpc.MethodDesc{enrolEnrol.by(newcomer(h))}), nil)
	return s, nil
}

func checkNewcomer(r *pb.EnrolRequest) error {
	return cmp.Or(
		exactly("token", []byte(r.GetToken()), tokenIDSize), between("certificate request", r.GetRequest(), MaxRequest),
		exactly("record key", r.GetRecordKey(), recordKeySize), exactly("proof", r.GetProof(), macSize),
		atMost("request to join", r.GetJoin(), maxEnrolMessage), atMost("proof", r.GetJoinProof(), macSize),
	)
}

// newcomer adds to a request what the connection says.
func newcomer(h EnrolHandler) func(context.Context, *pb.EnrolRequest) (*pb.EnrolResponse, error) {
	return func(ctx context.Context, r *pb.EnrolRequest) (*pb.EnrolResponse, error) {
		ctx, cancel := context.WithTimeout(ctx, enrolLimit)
		defer cancel()
		p, _ := peer.FromContext(ctx)
		var info credentials.TLSInfo
		if p != nil {
			info, _ = p.AuthInfo.(credentials.TLSInfo)
		}
		exporter, err := pki.Exporter(info.State)
		if err != nil {
			return nil, err
		}
		e, err := h.Enrol(ctx, Newcomer{Token: r.GetToken(), Request: r.GetRequest(), RecordKey: r.GetRecordKey(), Proof: r.GetProof(), Exporter: exporter,
			Join: r.GetJoin(), JoinProof: r.GetJoinProof()})
		return &pb.EnrolResponse{Certificate: e.Certificate, Cluster: e.Cluster, Genesis: e.Genesis, RenewAddress: e.RenewAddress, Seal: e.Seal, Join: e.join, JoinSeal: e.joinSeal}, err
	}
}
