package founding

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node/filesource"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/wire"
)

// draftDir is the entry of a ward's folder that becomes [nodeconfig.ClusterDir] once the
// administrator has agreed.
const draftDir = "cluster.founding"

// Founder takes one machine through a founding, by [Founder.Coordinate] or [Founder.Enrol].
type Founder struct {
	Plan    *Plan
	Machine Machine
	Dir     string // a ward's folder, or that of the only node; see [Machine.HasWardFolder]

	MovesKeys bool // the root's and the officers' keys go to a USB stick

	In       io.Reader // the administrator's answer
	Out, Err io.Writer
	Globals  cli.Globals
	Now      func() time.Time

	keys       map[string]*provision.NewKeys // of the machine's nodes, by path
	public     provision.PublicKeys          // of its nodes and officers
	recordings filesource.Undated
}

// IsPending reports whether a ward's folder holds the keys of a founding that has not ended.
func IsPending(dir string) bool { return exists(filepath.Join(dir, draftDir)) }

// NodeDir returns the folder of one of the machine's nodes after the founding.
func (f *Founder) NodeDir(n config.Member) string { return f.nodeDirIn(nodeconfig.ClusterDir, n) }

func (f *Founder) draftOf(n config.Member) string { return f.nodeDirIn(draftDir, n) }

func (f *Founder) draft() string { return filepath.Join(f.Dir, draftDir) }

func (f *Founder) nodeDirIn(cluster string, n config.Member) string {
	if !f.Machine.HasWardFolder() {
		return f.Dir
	}
	return filepath.Join(f.Dir, cluster, n.ID)
}

// isLoneStudyGateway reports whether the machine has only a study's gateway. One without a patch may be a ward's.
func (f *Founder) isLoneStudyGateway() bool {
	return !f.Machine.HasWardFolder() && slices.ContainsFunc(f.Plan.Ward.Gateways, func(g config.WardGateway) bool {
		return f.Machine.has(g.ID) && len(g.Patches) > 0 && filesource.IsStudy(f.Plan.Ward.Policy, g.Patches)
	})
}

// prepare checks that the machine can do its part, and then makes the keys that it lacks.
func (f *Founder) prepare(ctx context.Context) (err error) {
	if err := f.tryListeners(); err != nil {
		return err
	}
	f.warnOfUnresolvedHosts(ctx)
	files := filesource.NewCluster{Ward: f.Plan.Ward, File: f.Plan.File, Now: f.Now(), Print: f.print, Warn: f.warn,
		MayBeStudy: f.Machine.HasWardFolder() || f.isLoneStudyGateway()}
	if f.recordings, err = files.ReadFounder(f.Machine.has); err != nil {
		return err
	}
	err = f.makeKeys()
	if full, ok := errors.AsType[*provision.NotEmptyError](err); ok {
		return occupiedError(full.Dir)
	}
	if err != nil {
		return nodeconfig.Explain("make the keys in "+f.Dir, f.Dir, err)
	}
	return nil
}

// tryListeners listens once on each of the machine's addresses. They become part of GENESIS, after
// which only a running cluster could correct them.
func (f *Founder) tryListeners() error {
	for _, address := range f.Machine.listeners {
		l, err := net.Listen("tcp", config.ListenAt(address))
		if err != nil {
			return &cli.Error{Code: cli.Usage, Err: err, What: "found " + f.Plan.Ward.Name + ": this machine cannot listen on " + address, Cause: err.Error(),
				Next: "run this command on " + f.Machine.Name + "; otherwise free the port, or correct every copy of " + f.Plan.File +
					", in which a machine behind NAT needs a host name, not its router's address"}
		}
		_ = l.Close()
	}
	return nil
}

// warnOfUnresolvedHosts looks up every name that a node will dial, before this machine's keys can
// complete GENESIS. It refuses nothing, because a name may be entered in DNS later.
func (f *Founder) warnOfUnresolvedHosts(ctx context.Context) {
	var addresses []string
	for _, m := range f.Plan.Machines {
		addresses = append(addresses, m.listeners...)
	}
	failed := wire.UnresolvedHosts(ctx, addresses)
	for _, host := range slices.Sorted(maps.Keys(failed)) {
		f.warn(fmt.Sprintf("%v. If the name is mistyped, press Ctrl-C and correct every copy of %s before the last machine enrols; otherwise add it to DNS or /etc/hosts",
			failed[host], f.Plan.File))
	}
}

func (f *Founder) makeKeys() error {
	f.keys, f.public = map[string]*provision.NewKeys{}, provision.PublicKeys{}
	for _, n := range f.Machine.Nodes {
		if err := f.retractAgreement(n); err != nil {
			return err
		}
		keys, err := provision.LoadOrGenerateKeys(f.draftOf(n), f.Plan.identity(n))
		if err != nil {
			return err
		}
		f.keys[n.Path()] = keys
		f.public.Add(keys)
	}
	for _, id := range f.Machine.Officers {
		key, err := provision.LoadOrGenerateOfficerKey(f.draft(), id)
		if err != nil {
			return err
		}
		f.public.Set(officerPath(id), provision.KindRecord, key)
	}
	return f.syncKeys()
}

// syncKeys makes the keys durable before they are sent, because the coordinator will accept no others.
func (f *Founder) syncKeys() error {
	if !f.Machine.HasWardFolder() {
		return errors.Join(disk.SyncTree(f.Dir), disk.SyncDir(filepath.Dir(f.Dir)))
	}
	return errors.Join(disk.SyncTree(f.draft()), disk.SyncDir(f.Dir))
}

// retractAgreement removes the node.yaml that an interrupted [Founder.complete] has left in a draft.
func (f *Founder) retractAgreement(n config.Member) error {
	if !f.Machine.HasWardFolder() {
		return nil
	}
	return os.RemoveAll(filepath.Join(f.draftOf(n), provision.NodeFile))
}

// storeCertificate writes a node's certificate and root, and returns its credentials as it will load them.
func (f *Founder) storeCertificate(n config.Member, certificate, root []byte) (pki.Credentials, error) {
	dir, names := f.draftOf(n), config.Node{}.WithDefaults().Keys
	if err := writeFiles(dir, map[string][]byte{names.Certificate: certificate, names.Root: root}); err != nil {
		return pki.Credentials{}, err
	}
	return pki.LoadCredentialsAt(filepath.Join(dir, names.Certificate), f.keys[n.Path()].TLSKeyFile, filepath.Join(dir, names.Root), f.Now)
}

func occupiedError(dir string) error {
	return &cli.Error{Code: cli.Usage, What: dir + ": the folder is not empty, and does not belong to this founding",
		Cause: "a node's keys are never overwritten", Next: "choose another --dir"}
}

func officerPath(id string) string { return config.RoleOfficer + "/" + id }

func (f *Founder) print(line string)    { fmt.Fprintln(f.Out, line) }
func (f *Founder) warn(line string)     { fmt.Fprintln(f.Err, "warning:", cli.Printable(line)) }
func (f *Founder) progress(line string) { f.Globals.Progress(f.Err, "%s", cli.Printable(line)) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
