package founding

import (
	"context"
	"crypto"
	"crypto/x509"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/operator/provision"
	"statnet/wire"
)

// kindTLS is the key of a node's certificate among a machine's [provision.PublicKeys].
const kindTLS = "tls_key"

// Registrar is the [wire.EnrolHandler] of a founding. `statnet up` runs it until its administrator has
// agreed, and the issuer afterwards, for machines that return late. It is safe for concurrent use.
type Registrar struct {
	Dir          string // the [InvitationsDir]
	RenewAddress string
	Now          func() time.Time
	HasStarted   bool // the issuer runs it, so no token can be replaced

	// Issue returns a certificate chain.
	Issue func(pki.Identity, crypto.PublicKey) ([]byte, error)
	// Founded returns cluster.yaml and GENESIS, or the error to send while there are none. Calls do
	// not overlap.
	Founded func() (cluster, genesis []byte, err error)

	mu sync.Mutex // guards the files in Dir
}

// Knows reports whether a token, named by [pki.Token.Lookup], belongs to the founding.
func (r *Registrar) Knows(lookup string) bool {
	i, _ := r.find(lookup) // a damaged founding must not stop other enrolments
	return i != nil
}

// find returns the invitation of a token, or nil.
func (r *Registrar) find(lookup string) (*invitation, error) {
	all, err := invitations(r.Dir).list()
	for _, i := range all {
		if i.token.Lookup() == lookup {
			return i, nil
		}
	}
	return nil, err
}

// Enrol stores the keys of one node of the token's machine, and certifies it once GENESIS exists. The
// same keys may repeat the call at any time.
func (r *Registrar) Enrol(_ context.Context, request wire.EnrolRequest) (wire.Enrolled, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i, join, err := r.authenticate(request)
	if err != nil {
		return wire.Enrolled{}, err
	}
	role, id, _ := strings.Cut(join.Node, "/")
	node := pki.Identity{Cluster: i.token.Identity.Cluster, Role: role, ID: id}
	tlsKey, err := pki.CheckRequest(request.Request, node)
	if err != nil {
		return wire.Enrolled{}, wire.NewError(wire.CodeMalformed, "%v", err)
	}
	join.RecordKey = request.RecordKey
	if err := r.register(i, join, tlsKey); err != nil {
		return wire.Enrolled{}, err
	}
	e := wire.Enrolled{RenewAddress: r.RenewAddress}
	if e.Cluster, e.Genesis, err = r.Founded(); err != nil {
		return wire.Enrolled{}, err
	}
	if e.Certificate, err = r.Issue(node, tlsKey); err != nil {
		return wire.Enrolled{}, err
	}
	e.Seal = i.token.Seal(request.Exporter, e.Parts()...)
	return e, nil
}

// authenticate checks that the caller has a valid token and the coordinator's file, and names a node
// of its own machine.
func (r *Registrar) authenticate(request wire.EnrolRequest) (*invitation, wire.JoinRequest, error) {
	i, err := r.find(request.Token)
	if err != nil {
		return nil, wire.JoinRequest{}, err
	}
	if i == nil || !i.token.CheckProof(request.Proof, request.Request, request.RecordKey, request.Exporter) {
		return nil, wire.JoinRequest{}, wire.NewError(wire.CodeNotAllowed, "the coordinator does not know this token, or has replaced it")
	}
	join, _, err := request.VerifyJoin(i.token)
	switch {
	case err != nil:
	case i.hasExpired(r.Now()):
		err = wire.NewError(wire.CodeNotAllowed, "the token expired unused at %s", i.token.Expires.Format(time.RFC3339))
	case len(join.WardDigest) == 0:
		err = wire.NewError(wire.CodePhase, "this token founds a cluster: add -f with your copy of its file")
	case !slices.Equal(join.WardDigest, i.Digest):
		err = wire.NewError(wire.CodeConflict, "the copies have different digests")
	case !slices.Contains(i.Nodes, join.Node):
		err = wire.NewError(wire.CodeNotAllowed, "%s is not a node of %s", join.Node, i.machine)
	}
	return i, join, err
}

// register stores the keys of a node and of its machine's officers, unless the machine has sent others.
func (r *Registrar) register(i *invitation, join wire.JoinRequest, tlsKey crypto.PublicKey) error {
	sent, err := keysIn(join, tlsKey, i.Officers)
	if err != nil {
		return err
	}
	for name, key := range sent {
		first, isKnown := i.Keys[name]
		switch {
		case len(key) == 0:
			return wire.NewError(wire.CodeMalformed, "the request lacks %s", name)
		case isKnown && !slices.Equal(first, key):
			return r.otherKeysError(i.machine)
		}
	}
	if !slices.Contains(i.Awaited, join.Node) {
		return nil
	}
	maps.Copy(i.Keys, sent)
	i.Awaited = slices.DeleteFunc(i.Awaited, func(path string) bool { return path == join.Node })
	return invitations(r.Dir).save(i)
}

// afterStart ends the refusal of other keys once the coordinator has started its nodes. statnet 0.12 matches it.
const afterStart = ", and the cluster has started"

// isAfterStart reports whether err is that refusal.
func isAfterStart(err error) bool {
	return wire.Code(err) == wire.CodeNotAllowed && strings.Contains(err.Error(), afterStart)
}

func (r *Registrar) otherKeysError(machine string) error {
	text := machine + " has already used this token with other keys"
	if r.HasStarted {
		text += afterStart
	}
	return wire.NewError(wire.CodeNotAllowed, "%s", text)
}

// keysIn returns the keys that a request must have. A missing one is empty.
func keysIn(join wire.JoinRequest, tlsKey crypto.PublicKey, officers []string) (provision.PublicKeys, error) {
	der, err := x509.MarshalPKIXPublicKey(tlsKey)
	if err != nil {
		return nil, err
	}
	keys := provision.PublicKeys{}
	keys.Set(join.Node, kindTLS, der)
	keys.Set(join.Node, provision.KindRecord, join.RecordKey)
	if strings.HasPrefix(join.Node, config.RoleVerifier+"/") {
		keys.Set(join.Node, provision.KindCosign, join.CosignKey)
		keys.Set(join.Node, provision.KindInstance, join.Instance)
	}
	for _, id := range officers {
		keys.Set(officerPath(id), provision.KindRecord, join.OfficerKeys[id])
	}
	return keys, nil
}
