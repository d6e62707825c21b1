package founding

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/clock"
	"statnet/roles/node/filesource"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/wire"
)

// retryPause is the time between two rounds of calls to the coordinator. Tests shorten it.
var retryPause = 5 * time.Second

// Enrol takes part in a founding with the machine's token. It returns nil once the administrator has
// agreed and the nodes can start, and at once if that has happened before.
func (f *Founder) Enrol(ctx context.Context, t *pki.Token) error {
	switch {
	case HasEnrolled(f.NodeDir(f.Machine.Nodes[0]), t):
		f.warnOfNoEdit()
		return nil
	case exists(filepath.Join(f.Dir, nodeconfig.ClusterDir)):
		return occupiedError(f.Dir)
	}
	if err := f.prepare(ctx); err != nil {
		return err
	}
	responses, err := f.awaitResponses(ctx, t)
	if err != nil {
		return err
	}
	founded, err := f.accept(responses, t)
	if errors.Is(err, errTime) {
		return err
	}
	if err != nil {
		return dishonestError(err)
	}
	if err := f.confirm(ctx, founded); err != nil {
		return err
	}
	return f.complete(founded)
}

// warnOfNoEdit tells an administrator who repeats the command after yes where the settings now are.
func (f *Founder) warnOfNoEdit() {
	line := "this machine has already enrolled, so enroll applies no edit of " + f.Plan.File
	for _, g := range f.Plan.Ward.Gateways {
		switch {
		case !f.Machine.has(g.ID):
		case !f.Machine.HasWardFolder() && nodeconfig.IsResearchGateway(f.Dir):
			line += "; " + g.ID + " takes its patches from " + nodeconfig.RememberedFile(f.Dir) + " at each start"
		case f.Machine.HasWardFolder() && filesource.IsStudy(f.Plan.Ward.Policy, g.Patches):
			line += "; " + nodeconfig.UpCommand(f.Dir) + " -f " + cli.QuotePath(f.Plan.File) + " applies the patches of " + g.ID
		default:
			line += "; edit the patches of " + g.ID + " in " + filepath.Join(f.NodeDir(config.Member{ID: g.ID}), provision.NodeFile) + ", where a recording needs a start"
		}
	}
	f.warn(line)
}

// HasEnrolled reports whether a folder holds the complete node that a token names.
func HasEnrolled(nodeDir string, t *pki.Token) bool {
	n, err := config.ReadNode(filepath.Join(nodeDir, provision.NodeFile))
	if err != nil || n.Path() != t.Identity.Path() {
		return false
	}
	c, err := config.ReadCluster(n.Cluster)
	return err == nil && slices.Equal(c.Roots[0], t.Root[:])
}

// awaitResponses calls the coordinator until it has answered for each of the machine's nodes.
func (f *Founder) awaitResponses(ctx context.Context, t *pki.Token) ([]wire.Enrolled, error) {
	for shown := ""; ; {
		responses, err := f.callForAll(ctx, t)
		if err == nil || ctx.Err() != nil {
			return responses, ctx.Err()
		}
		reason, isTemporary := describeDelay(t, err)
		if !isTemporary {
			return nil, f.explainRefusal(t, err)
		}
		if reason != shown {
			shown = reason
			f.progress(reason)
		}
		if !clock.Sleep(ctx, retryPause) {
			return nil, ctx.Err()
		}
	}
}

// callForAll returns a response for each node. It first sends the keys of the later nodes, without which
// the coordinator could never answer for the first.
func (f *Founder) callForAll(ctx context.Context, t *pki.Token) (responses []wire.Enrolled, err error) {
	for _, n := range f.Machine.Nodes[1:] {
		if _, err := f.call(ctx, t, n); err != nil && !isWaiting(err) {
			return nil, err
		}
	}
	for _, n := range f.Machine.Nodes {
		e, err := f.call(ctx, t, n)
		if err != nil {
			return nil, err
		}
		responses = append(responses, e)
	}
	return responses, nil
}

func (f *Founder) call(ctx context.Context, t *pki.Token, n config.Member) (wire.Enrolled, error) {
	keys := f.keys[n.Path()]
	request, err := pki.Request(f.Plan.identity(n), keys.TLS)
	if err != nil {
		return wire.Enrolled{}, err
	}
	join := wire.JoinRequest{
		Node: n.Path(), WardDigest: f.Plan.digest(), OfficerKeys: map[string]config.Hex{},
		CosignKey: f.public.Get(n.Path(), provision.KindCosign), Instance: f.public.Get(n.Path(), provision.KindInstance),
	}
	for _, id := range f.Machine.Officers {
		join.OfficerKeys[id] = f.public.Get(officerPath(id), provision.KindRecord)
	}
	return wire.Enrol(ctx, t, request, keys.Record.Public(), &join, fsm.Version, f.Now)
}

// accept checks the responses for the machine's nodes, and stores their certificates. It ignores the
// settings that an issuer sends to a node which joins a running cluster.
func (f *Founder) accept(responses []wire.Enrolled, t *pki.Token) (provision.Founded, error) {
	founded, err := f.check(responses[0].Cluster, responses[0].Genesis, t.Root)
	if err != nil {
		return founded, err
	}
	for i, n := range f.Machine.Nodes {
		if !bytes.Equal(responses[i].Genesis, founded.Genesis) {
			return founded, fmt.Errorf("%s has received another GENESIS than %s", n.Path(), f.Machine.Nodes[0].Path())
		}
		credentials, err := f.storeCertificate(n, responses[i].Certificate, responses[i].Root)
		if err != nil {
			return founded, err
		}
		if credentials.Identity != f.Plan.identity(n) {
			return founded, fmt.Errorf("the certificate of %s was issued to %s", n.Path(), credentials.Identity.URI())
		}
	}
	return founded, nil
}
