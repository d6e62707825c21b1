package doctor

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"runtime"
	"strings"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/ecg/wfdb"
	"statnet/internal/cli"
	"statnet/internal/host"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
)

// serviceUser runs the services; see deploy/systemd.
const serviceUser = "statnet"

// checkKeys checks the files of the secret keys, and loads them as a start does.
func (d *Doctor) checkKeys() Line {
	line := d.checkKeyAccess()
	if line.Level != OK {
		return line
	}
	if err := node.CheckKeys(d.Node); err != nil {
		return Line{Fail, line.Check, oneLine(err), d.remedies().ForIdentity()}
	}
	return line
}

// checkKeyAccess checks that the node, and no other user, can read its secret keys.
func (d *Doctor) checkKeyAccess() Line {
	if err := d.Node.CheckKeyFiles(); err != nil {
		return Line{Fail, "key files", oneLine(err), "chmod 600 the file, or restore it"}
	}
	k := d.Node.Keys
	secrets := append([]string{k.TLSKeyFile, k.RecordKeyFile, k.CosignKeyFile}, k.NextCosignKeyFiles...)
	if why := d.explainUnreadable(secrets); why != "" {
		next := "run this as the node's user, or give it the files: chown"
		if d.system {
			next = "sudo chown -R " + serviceUser + ": " + cli.QuotePath(d.Node.Dir) + " " + cli.QuotePath(d.Node.DataDir)
		}
		return Line{Fail, "key files", why, next}
	}
	if runtime.GOOS == "windows" {
		return Line{OK, "key files", "secret keys exist; their permissions are not checked on Windows", ""}
	}
	return Line{OK, "key files", "secret keys are readable by their owner only", ""}
}

// checkFiles checks that the other files named in node.yaml are readable.
func (d *Doctor) checkFiles() Line {
	names := append([]string{d.Node.Keys.Root}, d.Node.Radio.Profiles...)
	if _, err := os.Stat(d.Node.Proofs.Manifest); !d.joined || !errors.Is(err, fs.ErrNotExist) {
		names = append(names, d.Node.Proofs.Manifest)
	}
	for _, p := range d.Node.Patches {
		if p.Source.IsStream() { // see [Doctor.checkStreams]
			continue
		}
		name := p.Source.File
		if _, err := os.Stat(name + ".hea"); name != "" && err == nil { // a WFDB record is named without extension
			name += ".hea"
		}
		names = append(names, name)
	}
	if why := d.explainUnreadable(names); why != "" {
		return Line{Fail, "files", why, "put the file there, or correct its name in " + d.Node.File}
	}
	return Line{OK, "files", "all that node.yaml names can be read", ""}
}

// joinedLater reports whether a node joined after cluster.yaml was written. Such a node needs no
// copy of the proof keys, because it fetches them.
func joinedLater(n *config.Node, first *config.Cluster) bool {
	listed, _ := first.RecordKey(n.Path())
	key, err := pki.LoadRecordKey(n.Keys.RecordKeyFile, n.Path())
	return err == nil && !bytes.Equal(listed, key.Public())
}

// explainUnreadable says why this process or the service cannot read one of the files, or returns
// "".
func (d *Doctor) explainUnreadable(names []string) string {
	for _, name := range names {
		if name == "" {
			continue
		}
		if info, err := os.Stat(name); err == nil { // opening a pipe would block
			if err := wfdb.RefuseStream(name, info); err != nil {
				return oneLine(err)
			}
		}
		f, err := os.Open(name)
		if err != nil {
			return oneLine(err)
		}
		info, err := f.Stat()
		_ = f.Close()
		if err == nil && d.system && info.Mode().Perm()&0o044 == 0 {
			if owner := host.Owner(info); owner != serviceUser {
				return name + " belongs to " + owner + ", and the service, which runs as " + serviceUser + ", cannot read it"
			}
		}
	}
	return ""
}

// isSystemConfig reports whether file is the node.yaml of the machine's service.
func isSystemConfig(file string) bool {
	return runtime.GOOS == "linux" && strings.HasPrefix(file, nodeconfig.SystemDir+"/")
}
