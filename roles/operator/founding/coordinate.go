package founding

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/wire"
)

// coordinator is the founder on the first operator's machine.
type coordinator struct {
	*Founder
	operator    config.Member
	ca          *pki.CA
	credentials pki.Credentials // of operator
	root        [32]byte
	invitations invitations

	sealing sync.Mutex    // guards GENESIS in the draft
	called  chan struct{} // signals that a node has enrolled
}

// Coordinate founds the cluster on the plan's first machine. It invites the others, waits for their
// keys and signs GENESIS. It returns nil once the administrator has agreed and the nodes can start.
// The caller must hold the lock of f.Dir.
func (f *Founder) Coordinate(ctx context.Context) error {
	if m, ok := f.pendingGuest(); ok {
		return cli.Usagef("repeat statnet enroll TOKEN -f "+cli.QuotePath(f.Plan.File)+", and type yes", "%s: holds the keys of %s, which has not finished enrolling", f.Dir, m)
	}
	if err := f.prepare(ctx); err != nil {
		return err
	}
	c, err := f.openCoordinator()
	if err != nil {
		return fmt.Errorf("certify the nodes in %s: %w", f.draft(), err)
	}
	founded, err := c.gatherAndConfirm(ctx)
	if err != nil {
		return err
	}
	if err := c.prepareIssuer(); err != nil {
		return fmt.Errorf("prepare the issuer: %w", err)
	}
	if err := f.complete(founded); err != nil {
		return err
	}
	return os.RemoveAll(string(c.invitations)) // the issuer has a copy
}

// pendingGuest returns the other machine whose `statnet enroll` has left its keys in the folder.
func (f *Founder) pendingGuest() (Machine, bool) {
	if exists(filepath.Join(f.Dir, InvitationsDir)) { // an edit of the plan may have moved a node away
		return Machine{}, false
	}
	for _, m := range f.Plan.Machines[1:] {
		if exists(f.draftOf(m.Nodes[0])) {
			return m, true
		}
	}
	return Machine{}, false
}

// openCoordinator opens the certificate authority, and certifies the machine's own nodes.
func (f *Founder) openCoordinator() (c *coordinator, err error) {
	c = &coordinator{
		Founder: f, operator: config.Member{Role: config.RoleOperator, ID: f.Plan.Ward.Operators[0].ID},
		invitations: invitations(filepath.Join(f.Dir, InvitationsDir)), called: make(chan struct{}, 1),
	}
	if c.ca, err = provision.LoadOrCreateCA(f.draft(), f.Plan.Ward.Name, f.Now()); err != nil {
		return nil, err
	}
	for _, n := range f.Machine.Nodes {
		certificate, err := c.issue(f.Plan.identity(n), f.keys[n.Path()].TLS.Public())
		if err != nil {
			return nil, err
		}
		credentials, err := f.storeCertificate(n, certificate, c.ca.RootPEM())
		if err != nil {
			return nil, err
		}
		if n.Path() == c.operator.Path() {
			c.credentials = credentials
		}
	}
	c.root, err = c.credentials.RootDigest()
	return c, err
}

func (c *coordinator) issue(id pki.Identity, key crypto.PublicKey) ([]byte, error) {
	return c.ca.Issue(id, key, provision.CertificateLife)
}

// gatherAndConfirm serves the other machines until the administrator has answered.
func (c *coordinator) gatherAndConfirm(ctx context.Context) (provision.Founded, error) {
	listener, err := net.Listen("tcp", config.ListenAt(c.Plan.Ward.Operators[0].EnrolAddress))
	if err != nil {
		return provision.Founded{}, err
	}
	defer listener.Close()
	if err := c.invite(); err != nil {
		return provision.Founded{}, err
	}
	server, err := wire.NewEnrolServer(c.credentials, c.ca.RootPEM(), slog.Default(), c.registrar())
	if err != nil {
		return provision.Founded{}, err
	}
	ctx, stop := context.WithCancelCause(ctx)
	var serving sync.WaitGroup
	defer serving.Wait()
	defer stop(nil)
	serving.Go(func() { stop(server.Serve(ctx, listener)) })

	cluster, genesis, err := c.awaitGenesis(ctx)
	if err != nil {
		return provision.Founded{}, err
	}
	founded, err := c.check(cluster, genesis, c.root)
	if errors.Is(err, errTime) {
		return founded, err
	}
	if err != nil {
		return founded, &cli.Error{Code: cli.Usage, Err: err, What: "found " + c.Plan.Ward.Name + ": GENESIS is signed, and no longer fits " + c.Plan.File,
			Cause: err.Error(), Next: "undo any edit of the file; otherwise every machine begins again with a new --dir"}
	}
	return founded, c.confirm(ctx, founded)
}

func (c *coordinator) registrar() *Registrar {
	founded := func() (cluster, genesis []byte, err error) {
		select {
		case c.called <- struct{}{}:
		default:
		}
		return c.sealIfComplete()
	}
	return &Registrar{Dir: string(c.invitations), RenewAddress: c.Plan.Ward.Operators[0].Address, Now: c.Now, Issue: c.issue, Founded: founded}
}

// invite prints the command of each machine that has yet to enrol. After GENESIS nothing may change.
func (c *coordinator) invite() error {
	if c.isSealed() {
		return nil
	}
	all, err := c.invitations.update(c.Plan, c.root, c.Now())
	if err != nil {
		return fmt.Errorf("invite the other machines: %w", err)
	}
	file := cli.QuotePath(filepath.Base(c.Plan.File))
	c.print("This machine is " + c.Machine.String() + ", and coordinates the founding.")
	c.print("Send each other machine " + file + " and, in confidence, its command. A token expires if it is not used within 24 hours.")
	for at, i := range all {
		if len(i.Awaited) > 0 {
			c.print(fmt.Sprintf("  %s: statnet enroll %s -f %s%s", c.Plan.Machines[1+at], i.Token, cli.QuotePath(file), dirFlag(c.Dir, c.Plan.Machines[1+at])))
		}
	}
	return nil
}

// dirFlag returns the --dir with which a machine with several entries names its folder as the
// coordinator has named dir. It returns "" for the default, and for a path that may not exist there.
func dirFlag(dir string, m Machine) string {
	dir = filepath.Clean(dir)
	if !m.HasWardFolder() || !filepath.IsLocal(dir) || dir == nodeconfig.LocalWard {
		return ""
	}
	return " --dir " + cli.QuotePath(dir)
}

// awaitGenesis returns cluster.yaml and GENESIS, and meanwhile names the machines that are missing.
func (c *coordinator) awaitGenesis(ctx context.Context) (cluster, genesis []byte, err error) {
	for shown := ""; ; {
		cluster, genesis, err = c.sealIfComplete()
		waiting, isWaiting := errors.AsType[*wire.Error](err)
		if !isWaiting {
			return cluster, genesis, err
		}
		if waiting.Text != shown {
			shown = waiting.Text
			c.progress(shown)
		}
		select {
		case <-c.called:
		case <-ctx.Done():
			return nil, nil, context.Cause(ctx)
		}
	}
}

// prepareIssuer gives the issuer its keys, and the invitations with which it serves late machines.
func (c *coordinator) prepareIssuer() error {
	dir := c.draftOf(c.operator)
	if err := provision.ReplaceIssuers(c.ca, dir); err != nil {
		return err
	}
	copies := invitations(filepath.Join(dir, config.Node{}.WithDefaults().DataDir, InvitationsDir))
	all, err := c.invitations.list()
	for _, i := range all {
		err = errors.Join(err, copies.save(i))
	}
	return err
}
