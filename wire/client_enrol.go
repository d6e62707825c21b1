package wire

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"statnet/crypto/pki"
	"statnet/wire/pb"
)

// IssuerClient asks one issuer. Errors are *Error.
type IssuerClient struct{ node }

// Issuer returns the client of the issuer that operator id runs, as Verifier
// does.
func (d *Dialer) Issuer(id string) *IssuerClient {
	return &IssuerClient{d.node(pki.RoleOperator + "/" + id)}
}

// Renew returns a new certificate chain (PEM) for this node. Its caller checks
// it.
func (c *IssuerClient) Renew(ctx context.Context, request []byte) (chain []byte, err error) {
	return enrolRenew.ask(ctx, c.node, request)
}

// Invite returns a token for a node.
func (c *IssuerClient) Invite(ctx context.Context, j JoinRequest, life time.Duration) (token string, err error) {
	text, err := enrolInvite.ask(ctx, c.node, &pb.InviteRequest{Join: j.Encode(), Seconds: uint64(life / time.Second)})
	return string(text), err
}

// Waiting lists the nodes that have enrolled and are not let in yet.
func (c *IssuerClient) Waiting(ctx context.Context) (list []JoinRequest, err error) {
	_, err = enrolWaiting.ask(ctx, c.node, none{}, func(texts [][]byte) error {
		for _, text := range texts {
			j, err := ParseJoin(text)
			if err != nil {
				return err
			}
			list = append(list, j)
		}
		return nil
	})
	return list, err
}

// Sign leaves this node's signature with a request, for the others who must sign it.
func (c *IssuerClient) Sign(ctx context.Context, node string, a Approval) error {
	_, err := enrolSign.ask(ctx, c.node, JoinRequest{Node: node, Approvals: []Approval{a}}.Encode())
	return err
}

// Enrol uses a token: it compares the issuer's root with the token's before it
// sends anything, proves the token on that connection, and checks that the
// answer comes from who knows the token. The token is spent then, also when the
// answer is lost.
//
// It does not check that cluster, genesis and certificate fit together: who
// opens a node does.
//
// join is what the node says of itself, if it asks its operators to let it in.
func Enrol(ctx context.Context, t *pki.Token, request, recordKey []byte, join *JoinRequest, now func() time.Time) (Enrolled, error) {
	op := "enrol " + t.Identity.Path() + " at " + t.Issuer
	ctx, cancel := context.WithTimeout(ctx, enrolLimit)
	defer cancel()
	d := tls.Dialer{Config: pki.EnrolClientConfig(t, now)}
	raw, err := d.DialContext(ctx, "tcp", t.Issuer)
	if err != nil {
		return Enrolled{}, fromStatus(op, NewError(CodeUnavailable, "%v", explainLookup(err)))
	}
	defer raw.Close()
	state := raw.(*tls.Conn).ConnectionState()
	exporter, err := pki.Exporter(state)
	if err != nil {
		return Enrolled{}, err
	}
	conn, err := overConnection(raw)
	if err != nil {
		return Enrolled{}, err
	}
	defer conn.Close()
	ask := &pb.EnrolRequest{Token: t.Lookup(), Request: request, RecordKey: recordKey, Proof: t.Proof(request, recordKey, exporter)}
	if join != nil {
		ask.Join = join.Encode()
		ask.JoinProof = proveJoin(t, exporter, ask.Join)
	}
	r := &pb.EnrolResponse{}
	if err := conn.Invoke(ctx, enrolEnrol.name, ask, r); err != nil {
		return Enrolled{}, fromStatus(op, err)
	}
	e := Enrolled{Certificate: r.GetCertificate(), Cluster: r.GetCluster(), Genesis: r.GetGenesis(), RenewAddress: r.GetRenewAddress(), Seal: r.GetSeal()}
	if err := badAnswer(cmp.Or(between("certificate chain", e.Certificate, MaxChain), between("cluster.yaml", e.Cluster, MaxCluster),
		between("genesis record", e.Genesis, MaxLeaf), atMost("address", []byte(e.RenewAddress), maxText))); err != nil {
		return Enrolled{}, fromStatus(op, err)
	}
	e.join, e.joinSeal = r.GetJoin(), r.GetJoinSeal()
	if !t.CheckSeal(e.Seal, exporter, e.Parts()...) || len(e.join) != 0 && !t.CheckSeal(e.joinSeal, exporter, []byte(joinFiled), e.join) {
		return Enrolled{}, fromStatus(op, NewError(CodeBadAnswer, "whoever answered does not know the token"))
	}
	if len(e.join) != 0 {
		j, err := ParseJoin(e.join)
		if err != nil {
			return Enrolled{}, fromStatus(op, badAnswer(err))
		}
		e.Filed = &j
	}
	if e.Root, err = pki.RootOf(state, t.Root); err != nil {
		return Enrolled{}, err
	}
	e.Issuer, err = pki.IdentityOf(state.PeerCertificates[0])
	return e, err
}

// overConnection runs gRPC over one connection that is open already, and over
// no other: a proof made for it is worth nothing on the next.
func overConnection(raw net.Conn) (*grpc.ClientConn, error) {
	once := make(chan net.Conn, 1)
	once <- raw
	return grpc.NewClient("passthrough:///"+raw.RemoteAddr().String(),
		// The connection is TLS; what is switched off is a second layer of it.
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			select {
			case conn := <-once:
				return conn, nil
			default:
				return nil, NewError(CodeUnavailable, "connection to the issuer broke")
			}
		}),
		grpc.WithDisableRetry(),
		grpc.WithDisableServiceConfig(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(MaxCluster+MaxMessage), grpc.MaxCallSendMsgSize(maxEnrolMessage)),
	)
}
