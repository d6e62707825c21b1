package wire

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/pem"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"statnet/crypto/pki"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire/pb"
)

// fakeIssuer knows one token.
type fakeIssuer struct {
	token  *pki.Token
	answer func(*Enrolled) // changes a good answer after it was sealed

	mu   sync.Mutex
	seen []EnrolRequest // guarded by mu
}

func (f *fakeIssuer) Enrol(_ context.Context, n EnrolRequest) (Enrolled, error) {
	f.mu.Lock()
	f.seen = append(f.seen, n)
	f.mu.Unlock()
	if n.Token != f.token.Lookup() || !f.token.CheckProof(n.Proof, n.Request, n.RecordKey, n.Exporter) {
		return Enrolled{}, NewError(CodeNotAllowed, "no such token")
	}
	e := Enrolled{Certificate: []byte("chain"), Cluster: []byte("cluster"), Genesis: []byte("genesis"), RenewAddress: "a:1"}
	e.Seal = f.token.Seal(n.Exporter, e.Parts()...)
	if f.answer != nil {
		f.answer(&e)
	}
	return e, nil
}

func startIssuer(t *testing.T, log *slog.Logger) *fakeIssuer {
	t.Helper()
	lis := testkit.Listen(t)
	f := &fakeIssuer{token: tokenAt(t, lis.Addr().String())}
	s, err := NewEnrolServer(credentialsOf(t, "operator/op-1"), testCA().RootPEM(), log, f)
	must.OK(t, err)
	serve(t, "operator/op-1", s, lis)
	return f
}

func tokenAt(t *testing.T, address string) *pki.Token {
	t.Helper()
	root, _ := pem.Decode(testCA().RootPEM())
	tok, err := pki.NewToken(pki.Identity{Cluster: testCluster, Role: "gateway", ID: "gw-9"}, address, sha256.Sum256(root.Bytes), time.Now().Add(time.Hour))
	must.OK(t, err)
	return tok
}

var someKey = bytes.Repeat([]byte{7}, recordKeySize)

func TestEnrol(t *testing.T) {
	f := startIssuer(t, nil)
	e, err := Enrol(t.Context(), f.token, []byte("request"), someKey, nil, 8, time.Now)
	must.OK(t, err)
	if string(e.Cluster) != "cluster" || string(e.Genesis) != "genesis" || e.RenewAddress != "a:1" || e.Issuer.Path() != "operator/op-1" || !bytes.Equal(e.Root, testCA().RootPEM()) {
		t.Errorf("Enrol = %+v", e)
	}
	// Another secret: it reaches the issuer, and gets nothing.
	_, err = Enrol(t.Context(), tokenAt(t, f.token.Issuer), []byte("request"), someKey, nil, 8, time.Now)
	wantCode(t, "a token that the issuer does not know", err, CodeNotAllowed)
}

// Before anything is sent, the root is compared.
func TestNewcomerSendsNothingToAnotherRoot(t *testing.T) {
	f := startIssuer(t, nil)
	wrong := *f.token
	wrong.Root = [32]byte{1}
	_, err := Enrol(t.Context(), &wrong, []byte("request"), someKey, nil, 8, time.Now)
	if err == nil || !strings.Contains(err.Error(), "did not show the root") {
		t.Errorf("Enrol with another root: %v", err)
	}
	if len(f.seen) != 0 {
		t.Errorf("the issuer was sent %+v", f.seen)
	}
}

func TestChangedAnswersAreRefused(t *testing.T) {
	for name, change := range map[string]func(*Enrolled){
		"certificate": func(e *Enrolled) { e.Certificate = []byte("chaim") }, "cluster": func(e *Enrolled) { e.Cluster = []byte("x") },
		"genesis": func(e *Enrolled) { e.Genesis = []byte("x") }, "address": func(e *Enrolled) { e.RenewAddress = "b:1" },
		"seal": func(e *Enrolled) { e.Seal[0] ^= 1 }, "no seal": func(e *Enrolled) { e.Seal = nil },
		"no certificate": func(e *Enrolled) { e.Certificate = nil }, "a long chain": func(e *Enrolled) { e.Certificate = make([]byte, MaxChain+1) },
	} {
		t.Run(name, func(t *testing.T) {
			f := startIssuer(t, nil)
			f.answer = change
			_, err := Enrol(t.Context(), f.token, []byte("request"), someKey, nil, 8, time.Now)
			wantCode(t, "Enrol", err, CodeBadAnswer)
		})
	}
}

// A man in the middle cannot reuse a proof on another connection.
func TestProofIsWorthNothingOnAnotherConnection(t *testing.T) {
	f := startIssuer(t, nil)
	_, err := Enrol(t.Context(), f.token, []byte("request"), someKey, nil, 8, time.Now)
	must.OK(t, err)
	n := f.seen[0]
	err = rawEnrol(t, f.token, &pb.EnrolRequest{Token: n.Token, Request: n.Request, RecordKey: n.RecordKey, Proof: n.Proof})
	wantCode(t, "replayed proof", err, CodeNotAllowed)
	if got := f.seen[1]; bytes.Equal(got.Exporter, n.Exporter) || len(got.Exporter) != 32 {
		t.Errorf("exporters %x, %x: want two of 32 bytes", n.Exporter, got.Exporter)
	}
}

func rawConn(t *testing.T, tok *pki.Token) *grpc.ClientConn {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+tok.Issuer, grpc.WithTransportCredentials(credentials.NewTLS(pki.EnrolClientConfig(tok, time.Now))))
	must.OK(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

func rawEnrol(t *testing.T, tok *pki.Token, r *pb.EnrolRequest) error {
	t.Helper()
	return fromStatus("enrol", rawConn(t, tok).Invoke(t.Context(), enrolEnrol.name, r, &pb.EnrolResponse{}))
}

func TestEnrolLimits(t *testing.T) {
	f := startIssuer(t, nil)
	good := func(change func(*pb.EnrolRequest)) *pb.EnrolRequest {
		r := &pb.EnrolRequest{Token: f.token.Lookup(), Request: []byte("r"), RecordKey: someKey, Proof: make([]byte, macSize)}
		change(r)
		return r
	}
	for _, tt := range []struct {
		name, want string
		r          *pb.EnrolRequest
	}{
		{"nothing", CodeMalformed, &pb.EnrolRequest{}},
		{"a short token", CodeMalformed, good(func(r *pb.EnrolRequest) { r.Token = "ab" })},
		{"no request", CodeMalformed, good(func(r *pb.EnrolRequest) { r.Request = nil })},
		{"a long request", CodeTooLarge, good(func(r *pb.EnrolRequest) { r.Request = make([]byte, MaxRequest+1) })},
		{"a request of 64 KiB", CodeTooLarge, good(func(r *pb.EnrolRequest) { r.Request = make([]byte, 64<<10) })},
		{"a short key", CodeMalformed, good(func(r *pb.EnrolRequest) { r.RecordKey = someKey[1:] })},
		{"a long proof", CodeMalformed, good(func(r *pb.EnrolRequest) { r.Proof = make([]byte, 33) })},
	} {
		wantCode(t, tt.name, rawEnrol(t, f.token, tt.r), tt.want)
	}
	if len(f.seen) != 0 {
		t.Errorf("%d of them reached the issuer", len(f.seen))
	}
}

// A client without a certificate can call only Enrol, and no other listener
// serves Enrol.
func TestListenerForNewcomersServesNothingElse(t *testing.T) {
	f := startIssuer(t, nil)
	conn := rawConn(t, f.token)
	for method := range methodTable {
		if method == "EnrolService/Enrol" {
			continue
		}
		err := fromStatus("call", rawCall(conn, fullName(method)))
		if err == nil || !strings.Contains(err.Error(), "unknown ") {
			t.Errorf("%s on the listener for newcomers: %v", method, err)
		}
	}
	if len(f.seen) != 0 {
		t.Error("the issuer was asked")
	}
}

func TestEnrolEndsWithoutAnIssuer(t *testing.T) {
	_, err := Enrol(t.Context(), tokenAt(t, testkit.Address(t)), []byte("request"), someKey, nil, 8, time.Now)
	wantCode(t, "no listener", err, CodeUnavailable)
	// An issuer that accepts the connection and never responds.
	silent := testkit.Listen(t)
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(50*time.Millisecond, cancel)
	if _, err = Enrol(ctx, tokenAt(t, silent.Addr().String()), []byte("request"), someKey, nil, 8, time.Now); err == nil || !errors.Is(ctx.Err(), context.Canceled) {
		t.Errorf("a silent issuer: %v", err)
	}
}

func TestRenewReachesTheHandler(t *testing.T) {
	node := &fakeNode{}
	op := startServer(t, "operator/op-1", node)
	d := dialAs(t, "gateway/gw-1", op)
	chain, err := d.Issuer("op-1").Renew(t.Context(), []byte("r"))
	if err != nil || string(chain) != "chain of r" || node.called()[0] != "renew by gateway/gw-1" {
		t.Errorf("Renew = %q, %v; calls %q", chain, err, node.called())
	}
	_, err = d.Issuer("op-1").Renew(t.Context(), nil)
	wantCode(t, "an empty request", err, CodeMalformed)
	_, err = d.Issuer("op-1").Renew(t.Context(), make([]byte, MaxRequest+1))
	wantCode(t, "a long request", err, CodeTooLarge)
}

// TestOperatorsInvite checks that an invitation arrives intact and that waiting
// requests are listed.
func TestOperatorsInvite(t *testing.T) {
	op := startServer(t, "operator/op-1", &fakeNode{})
	issuer := dialAs(t, "operator/op-2", op).Issuer("op-1")
	token, err := issuer.Invite(t.Context(), JoinRequest{Node: "gateway/gw-9"}, time.Hour)
	if err != nil || token != "token for gateway/gw-9 for 1h0m0s" {
		t.Errorf("Invite = %q, %v", token, err)
	}
	list, err := issuer.Waiting(t.Context())
	if err != nil || len(list) != 1 || !bytes.Equal(list[0].RecordKey, someKey) || len(list[0].Patients) != 1 {
		t.Errorf("Waiting = %+v, %v", list, err)
	}
	_, err = issuer.Invite(t.Context(), JoinRequest{RecordKey: []byte{1}}, time.Hour)
	wantCode(t, "a short key", err, CodeMalformed)
	sig := Approval{Path: "operator/op-2", Kid: make([]byte, 8), Sig: make([]byte, 64)}
	if err := issuer.Sign(t.Context(), "gateway/gw-9", sig); err != nil {
		t.Error(err)
	}
	sig.Path = "operator/op-3"
	wantCode(t, "another's signature", issuer.Sign(t.Context(), "gateway/gw-9", sig), CodeMalformed)
	sig.Path = "officer/dpo-1"
	if err := issuer.Sign(t.Context(), "server/s4", sig); err != nil {
		t.Errorf("an operator leaves an officer's signature: %v", err)
	}
	wantCode(t, "a server leaves an officer's signature", dialAs(t, "server/s1", op).Issuer("op-1").Sign(t.Context(), "server/s4", sig), CodeMalformed)
}

// TestJoinRequestsAreWellFormed checks that no field can contain another field, a path or a control
// character.
func TestJoinRequestsAreWellFormed(t *testing.T) {
	for _, address := range []string{"v5.home.lan:7100", "V_5.lan.:1", "10.0.0.5:7100", "[fe80::1%eth0]:7100"} {
		if _, err := ParseJoin(JoinRequest{Node: "verifier/v5", Address: address, Raft: address}.Encode()); err != nil {
			t.Errorf("%s: %v", address, err)
		}
	}
	for _, j := range []JoinRequest{
		{}, {Node: "gateway/../x"}, {Node: "officer/dpo-1"}, {Node: "gateway/gw-9\n"},
		{Node: "gateway/gw-9", Patients: []string{"p-1 p-2"}}, {Node: "gateway/gw-9", Patients: []string{""}},
		{Node: "querier/gw-1", Patients: []string{"p-1"}}, {Node: "server/s4", Replaces: "s3\x1b[2K"},
		{Node: "server/s4", Address: "a\nb:1"}, {Node: "server/s4", Address: "0.0.0.0:1"}, {Node: "server/s4", Address: "[fe80::1%\x1b]:1"},
		{Node: "verifier/v5", Raft: "a:1,id=v9"}, {Node: "verifier/v5", Raft: "a,id=v9,raft=b:1"},
	} {
		_, err := ParseJoin(j.Encode())
		wantCode(t, string(j.Encode()), err, CodeMalformed)
	}
}

// TestWhatANodeSaysOfItselfIsProved checks that a join request is bound to the
// token and the connection, like the node's key.
func TestWhatANodeSaysOfItselfIsProved(t *testing.T) {
	f := startIssuer(t, nil)
	asks := JoinRequest{Node: "verifier/v9", Address: "v9.example:7100"}
	_, err := Enrol(t.Context(), f.token, []byte("request"), someKey, &asks, 8, time.Now)
	must.OK(t, err)
	n := f.seen[0]
	if got, ok, err := n.VerifyJoin(f.token); !ok || err != nil || got.Address != asks.Address {
		t.Errorf("VerifyJoin = %+v, %t, %v", got, ok, err)
	}
	changed := n
	changed.Join = bytes.Replace(n.Join, []byte("v9.example"), []byte("v8.example"), 1)
	elsewhere := n
	elsewhere.Exporter = make([]byte, 32)
	for _, n := range []EnrolRequest{changed, elsewhere} {
		if _, ok, err := n.VerifyJoin(f.token); ok || Code(err) != CodeNotAllowed {
			t.Errorf("changed: %t, %v", ok, err)
		}
	}
	// The issuer's response is authenticated too, so an intermediary cannot
	// change the patients.
	for name, change := range map[string]func(*Enrolled){"whole": func(*Enrolled) {}, "changed": func(e *Enrolled) { e.join[9] ^= 1 }, "the node's own proof": func(e *Enrolled) { e.join, e.joinSeal = n.Join, n.JoinProof }} {
		f.answer = func(e *Enrolled) {
			e.SetFiled(f.token, f.seen[len(f.seen)-1].Exporter, JoinRequest{Node: "gateway/gw-9", Patients: []string{"p-1"}})
			change(e)
		}
		e, err := Enrol(t.Context(), f.token, []byte("request"), someKey, &asks, 8, time.Now)
		if name == "whole" && (err != nil || e.Filed == nil || len(e.Filed.Patients) != 1) {
			t.Errorf("Enrol = %+v, %v", e.Filed, err)
		} else if name != "whole" {
			wantCode(t, name, err, CodeBadAnswer)
		}
	}
}

func FuzzParseJoin(f *testing.F) {
	f.Add(JoinRequest{Node: "verifier/v9", RecordKey: someKey, Address: "a:1"}.Encode())
	f.Add([]byte(`{"node":1}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		j, err := ParseJoin(data)
		if err != nil {
			return
		}
		if len(j.Encode()) > maxJoin { // JSON writes some characters longer
			return
		}
		if again, err := ParseJoin(j.Encode()); err != nil || !bytes.Equal(again.Encode(), j.Encode()) {
			t.Errorf("%q reads back as %q, %v", data, again.Encode(), err)
		}
	})
}
