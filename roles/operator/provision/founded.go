package provision

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
)

// CertificateLife is the validity of certificates in a cluster of `statnet up`. It is long, because a
// shorter one would protect nothing: the roster revokes nodes, and the thief of a key could renew its
// certificate.
const CertificateLife = 3650 * 24 * time.Hour

// Founded is a cluster whose machines have made their own keys, as one of them knows it.
type Founded struct {
	Ward    *config.Ward // this machine's copy, with dated recordings
	Cluster *config.Cluster
	Genesis []byte
	Created time.Time // the time of Genesis
}

// NodeFiles returns the files that complete the folder of a member, apart from its keys and
// certificates. Every setting comes from this machine's copy of the ward.
func (f Founded) NodeFiles(m config.Member) (map[string][]byte, error) {
	spec := Spec{Ward: f.Ward, Validity: CertificateLife, Now: f.Created}.withDefaults()
	n := spec.nodes(f.Cluster)[m.Path()]
	text := nodeYAML(n, f.Cluster.PatientsAt(m.ID))
	return map[string][]byte{NodeFile: text, ClusterFile: f.Cluster.Raw, GenesisFile: f.Genesis}, checkNode(n, text)
}

// SharedFiles returns the files that lie beside the nodes' folders.
func (f Founded) SharedFiles() map[string][]byte {
	return map[string][]byte{WardFile: wardYAML(f.Ward, f.Created), ClusterFile: f.Cluster.Raw, GenesisFile: f.Genesis}
}

// ReplaceIssuers writes the issuing keys into the folder of a first operator that has never run.
func ReplaceIssuers(ca *pki.CA, nodeDir string) error {
	dir := filepath.Join(nodeDir, issuersDir)
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return writeIssuers(ca, dir)
}

// OfflineFiles lists the files of the root and the officers that the directory of a cluster still has, relative to it.
func OfflineFiles(dir string) []string {
	root, _ := fs.Glob(os.DirFS(dir), caDir+"/root.*") // the patterns are valid
	officers, _ := fs.Glob(os.DirFS(dir), officersDir+"/*.key")
	return append(root, officers...)
}

// RemoveOtherKeys leaves in the directory of a cluster that has never run only the folders of the given
// nodes, the keys of the given officers and, if hasRoot is set, the certificate authority.
func RemoveOtherKeys(dir string, hasNode func(id string) bool, officers []string, hasRoot bool) error {
	isOwnFolder := func(name string) bool { return hasNode(name) || name == officersDir || name == caDir && hasRoot }
	isOwnKey := func(name string) bool { return slices.Contains(officers, strings.TrimSuffix(name, ".key")) }
	return errors.Join(
		keepOnly(dir, func(e fs.DirEntry) bool { return !e.IsDir() || isOwnFolder(e.Name()) }),
		keepOnly(filepath.Join(dir, officersDir), func(e fs.DirEntry) bool { return isOwnKey(e.Name()) }))
}

func keepOnly(dir string, keeps func(fs.DirEntry) bool) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range slices.DeleteFunc(entries, keeps) {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return err
}
