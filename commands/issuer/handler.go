// Package issuer is the online issuer of certificates, the tokens it gives out,
// and the side of the node that joins or renews.
//
//	operator                     issuer (operator's machine)          new node
//	token create ──▶ Invite ──▶ tokens/ ◀── spends it, once ◀── Enrol ── enroll TOKEN
//	    └──────────────── TOKEN, by hand ────────────────────────────────▶ │
//	roster approve ◀─ Waiting ─ requests/ ◀── its keys ────────────────────┘
//	                             signs, for whoever asks ◀── Renew ── every node, at 2/3 of life
//
// The root's key takes no part: it stays offline. A certificate alone makes
// nobody a node: every other node lets in only whom the roster on the ledger
// names, and a ROSTER record takes the operators' signatures.
package issuer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"statnet/crypto/pki"
	"statnet/wire"
)

// load reads the issuers of issuer.dir: of every role that has one there. Certificates are
// valid as long as issuer.validity says, or as is usual for the role.
func (i *Issuer) load() error {
	dir := i.node.Config.Issuer.Dir
	i.issuers = map[string]*pki.Issuer{}
	for _, role := range pki.Roles {
		iss, err := pki.LoadIssuer(dir, role, i.node.Credentials)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		iss.Life = i.node.Config.Issuer.Validity.Std()
		i.issuers[role] = iss
	}
	if len(i.issuers) == 0 {
		return fmt.Errorf("issuer.dir %s: no ROLE.key in it, e.g. gateway.key", dir)
	}
	return nil
}

// roles lists the roles that are issued here.
func (i *Issuer) roles() []string {
	return slices.DeleteFunc(slices.Clone(pki.Roles), func(role string) bool { return i.issuers[role] == nil })
}

// Enrol implements wire.EnrolHandler. The token is spent only once everything
// about the request is right, and before anything is signed: a stranger who
// has seen a token's name cannot spend it, and nobody spends it twice.
func (i *Issuer) Enrol(_ context.Context, n wire.Newcomer) (wire.Enrolled, error) {
	refuse := func(err error) (wire.Enrolled, error) {
		i.node.Log.Warn("enrolment refused", "token", n.Token, "err", err)
		// One answer for all: whether a token exists is nobody's business.
		return wire.Enrolled{}, wire.NewError(wire.CodeNotAllowed, "the token is not one that this issuer takes: it was used, has expired, was voided by a newer one, or is of another issuer")
	}
	filing.Lock()
	defer filing.Unlock()
	t, err := tokensOf(i.node).open(n.Token)
	if err != nil {
		return refuse(err)
	}
	if !t.CheckProof(n.Proof, n.Request, n.RecordKey, n.Exporter) {
		return refuse(errors.New("the proof is not that of the token, for this request, on this connection"))
	}
	now := i.now()
	if !now.Before(t.Expires) {
		return refuse(fmt.Errorf("expired at %s", t.Expires.Format(time.RFC3339)))
	}
	// The node has shown that it has the token: from here on it is told more.
	if t.Identity.Cluster != i.node.Cluster.Name {
		return wire.Enrolled{}, wire.NewError(wire.CodeNotAllowed, "the token is for cluster %s, this is %s", t.Identity.Cluster, i.node.Cluster.Name)
	}
	pub, err := pki.CheckRequest(n.Request, t.Identity)
	if err != nil {
		return wire.Enrolled{}, wire.NewError(wire.CodeMalformed, "%v", err)
	}
	iss, err := i.issuer(t.Identity.Role)
	if err != nil {
		return wire.Enrolled{}, err
	}
	asks, err := i.request(t, n)
	if err != nil {
		return wire.Enrolled{}, err
	}
	if err := tokensOf(i.node).spend(n.Token); err != nil {
		return refuse(err)
	}
	chain, err := iss.Issue(t.Identity, pub, now)
	if err != nil {
		return wire.Enrolled{}, err
	}
	e := wire.Enrolled{Certificate: chain, Cluster: i.node.Cluster.Raw, Genesis: i.node.Genesis}
	e.RenewAddress, _ = i.node.Config.Issuer.Reachable()
	e.Seal = t.Seal(n.Exporter, e.Parts()...)
	if asks != nil {
		if err := requestsOf(i.node).put(*asks); err != nil {
			return wire.Enrolled{}, err
		}
		e.File(t, n.Exporter, *asks)
	}
	i.node.Log.Info("node enrolled: it takes part once operators let it in, with statnet roster approve", "node", t.Identity.Path(), "record_key", fmt.Sprintf("%x", n.RecordKey), "token", n.Token)
	return e, nil
}

// Renew implements wire.IssuerHandler: the peer gets a certificate for its own
// name. That it is in the roster now has been checked at this call.
func (i *Issuer) Renew(ctx context.Context, request []byte) ([]byte, error) {
	id := wire.PeerFrom(ctx)
	pub, err := pki.CheckRequest(request, id)
	if err != nil {
		return nil, wire.NewError(wire.CodeMalformed, "%v", err)
	}
	iss, err := i.issuer(id.Role)
	if err != nil {
		return nil, err
	}
	chain, err := iss.Issue(id, pub, i.now())
	if err == nil {
		i.node.Log.Info("certificate renewed", "node", id.Path())
	}
	return chain, err
}

func (i *Issuer) issuer(role string) (*pki.Issuer, error) {
	if iss := i.issuers[role]; iss != nil {
		return iss, nil
	}
	return nil, wire.NewError(wire.CodeNotAllowed, "this issuer signs for %s, not for a %s: its keys are kept elsewhere", strings.Join(i.roles(), ", "), role)
}

// mayJoin reports whether a running cluster can admit the node. The number of servers is fixed,
// so a server joins only in place of another one.
func mayJoin(j wire.JoinRequest) bool {
	return j.Replaces != "" || !strings.HasPrefix(j.Node, pki.RoleServer+"/")
}
