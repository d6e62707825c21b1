// Package issuer implements the role that certifies nodes. An issuer runs on an operator's node and
// holds the certificate authority's issuing keys, one for each role. It renews the certificates of
// the roster's members. On a second listener it accepts callers without a certificate, and certifies
// those that prove possession of an enrolment token. It holds the gateways' deposits, and a ward's
// issuer also keeps the backup folder current.
//
//	operator                     issuer (operator's machine)          new node
//	token create ──▶ Invite ──▶ tokens/ ◀── spends it, once ◀── Enrol ── enroll TOKEN
//	    └──────────────── TOKEN, by hand ────────────────────────────────▶ │
//	roster approve ◀─ Waiting ─ requests/ ◀── its keys ────────────────────┘
//	                             signs for roster members ◀── Renew ── every node, at 2/3 of life
//
// The root key stays offline. A certificate alone does not make a node a member: nodes accept only
// peers that the roster on the ledger names, and a ROSTER record needs the operators' signatures.
package issuer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/crypto/pki"
	"statnet/wire"
)

// loadIssuers reads the issuing certificate and key of every role that has them in issuer.dir.
// Issued certificates are valid for issuer.validity, or for the role's default.
func (i *Issuer) loadIssuers() error {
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

// Roles lists the roles that this issuer certifies.
func (i *Issuer) Roles() []string {
	return slices.DeleteFunc(slices.Clone(pki.Roles), func(role string) bool { return i.issuers[role] == nil })
}

// Enrol implements [wire.EnrolHandler]. The token is spent after the whole request has been
// validated and before anything is signed. An attacker who knows only a token's lookup id therefore
// cannot spend it, and no token is spent twice.
func (i *Issuer) Enrol(ctx context.Context, n wire.EnrolRequest) (wire.Enrolled, error) {
	if i.founders.Knows(n.Token) {
		return i.founders.Enrol(ctx, n)
	}
	refuse := func(err error) (wire.Enrolled, error) {
		i.node.Log.Warn("enrolment refused", "token", n.Token, "err", err)
		// All causes get the same response, so that it does not reveal whether a token exists.
		return wire.Enrolled{}, wire.NewError(wire.CodeNotAllowed, "the issuer does not accept this token: it was used, has expired, was voided by a newer one, or belongs to another issuer")
	}
	filing.Lock()
	defer filing.Unlock()
	t, err := tokensOf(i.node).readUnused(n.Token)
	if err != nil {
		return refuse(err)
	}
	if !t.CheckProof(n.Proof, n.Request, n.RecordKey, n.Exporter) {
		return refuse(errors.New("the proof of possession does not match this token, request and connection"))
	}
	now := i.now()
	if !now.Before(t.Expires) {
		return refuse(fmt.Errorf("expired at %s", t.Expires.Format(time.RFC3339)))
	}
	// The node has proved possession of the token, so later errors can be specific.
	if t.Identity.Cluster != i.node.Cluster.Name {
		return wire.Enrolled{}, wire.NewError(wire.CodeNotAllowed, "the token is for cluster %s, this is %s", t.Identity.Cluster, i.node.Cluster.Name)
	}
	if fsm.IsOutdated(n.LedgerProtocol) { // it could not read the ledger
		return wire.Enrolled{}, wire.NewError(wire.CodeNotAllowed, "this machine runs an older build than the cluster; install the newest statnet on it, and use this token again")
	}
	pub, err := pki.CheckRequest(n.Request, t.Identity)
	if err != nil {
		return wire.Enrolled{}, wire.NewError(wire.CodeMalformed, "%v", err)
	}
	iss, err := i.issuerFor(t.Identity.Role)
	if err != nil {
		return wire.Enrolled{}, err
	}
	asks, err := i.buildJoinRequest(t, n)
	if err != nil {
		return wire.Enrolled{}, err
	}
	if err := tokensOf(i.node).spend(n.Token); err != nil {
		return refuse(err)
	}
	chain, err := iss.IssueSince(t.Identity, pub, i.node.Clock.Ledger(), now)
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
		e.SetFiled(t, n.Exporter, *asks)
	}
	i.node.Log.Info("node enrolled: it joins once operators run statnet roster approve", "node", t.Identity.Path(), "record_key", fmt.Sprintf("%x", n.RecordKey), "token", n.Token)
	return e, nil
}

// Renew implements [wire.IssuerHandler]. It issues a certificate for the caller's own identity. The
// wire server has already checked that the caller is in the current roster.
func (i *Issuer) Renew(ctx context.Context, request []byte) ([]byte, error) {
	id := wire.PeerFrom(ctx)
	pub, err := pki.CheckRequest(request, id)
	if err != nil {
		return nil, wire.NewError(wire.CodeMalformed, "%v", err)
	}
	iss, err := i.issuerFor(id.Role)
	if err != nil {
		return nil, err
	}
	chain, err := iss.IssueSince(id, pub, i.node.Clock.Ledger(), i.now())
	if err == nil {
		i.node.Log.Info("certificate renewed", "node", id.Path())
	}
	return chain, err
}

func (i *Issuer) issuerFor(role string) (*pki.Issuer, error) {
	if iss := i.issuers[role]; iss != nil {
		return iss, nil
	}
	return nil, wire.NewError(wire.CodeNotAllowed, "this issuer signs for %s, not for a %s: its keys are kept elsewhere", strings.Join(i.Roles(), ", "), role)
}

// MayJoin reports whether a running cluster can admit the node. The number of servers is fixed,
// so a server joins only in place of another one.
func MayJoin(j wire.JoinRequest) bool {
	return j.Replaces != "" || !strings.HasPrefix(j.Node, pki.RoleServer+"/")
}
