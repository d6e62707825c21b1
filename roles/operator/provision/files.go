package provision

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"statnet/config"
	"statnet/crypto/pki"
)

// Names of the files in a node's directory.
const (
	NodeFile    = "node.yaml"
	ClusterFile = "cluster.yaml"
	WardFile    = "ward.yaml"
	GenesisFile = "genesis.cbor"
	caDir       = "ca"
	officersDir = "officers"
	issuersDir  = "issuer" // the default of issuer.dir
)

// OfficerKey is the path of the data protection officer's key within a cluster's directory. An
// officer runs no node and so has no node directory.
const OfficerKey = officersDir + "/" + OfficerID + ".key"

// writeShared writes the files that belong to the cluster rather than to one node.
func (w *Written) writeShared(wardText []byte) error {
	if err := os.WriteFile(filepath.Join(w.Dir, WardFile), wardText, 0o644); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(w.Dir, ClusterFile), w.Cluster.Raw, 0o644); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(w.Dir, GenesisFile), w.Genesis, 0o644)
}

// writeNode completes a node's directory, which already contains its keys.
func (w *Written) writeNode(spec Spec, k *keys, m config.Member, n *config.Node) error {
	dir := filepath.Join(w.Dir, m.ID)
	certificate, err := k.ca.Issue(pki.Identity{Cluster: spec.Name, Role: m.Role, ID: m.ID}, k.nodes[m.Path()].TLS.Public(), cmp.Or(spec.Validity, pki.Validity(m.Role)))
	if err != nil {
		return fmt.Errorf("issue certificate: %w", err)
	}
	var patients []string
	if g, ok := w.Cluster.Gateway(m.ID); ok && m.Role == config.RoleGateway {
		patients = g.Patients
	}
	if err := writeNodeFiles(dir, n, patients, map[string][]byte{
		n.Keys.Root: k.ca.RootPEM(), n.Keys.Certificate: certificate, ClusterFile: w.Cluster.Raw, GenesisFile: w.Genesis,
	}); err != nil {
		return err
	}
	if spec.Proofs.source != "" && n.Proofs.Manifest != "" {
		if err := copyProofs(filepath.Join(dir, ProofsDir), m.Role, spec.Proofs.source); err != nil {
			return fmt.Errorf("copy the proof keys: %w", err)
		}
	}
	if n.Issuer.On() {
		if err := writeIssuers(k.ca, filepath.Join(dir, n.Issuer.Dir)); err != nil {
			return err
		}
	}
	w.Nodes = append(w.Nodes, Node{Role: m.Role, ID: m.ID, Dir: dir, File: filepath.Join(dir, NodeFile)})
	return nil
}

// writeNodeFiles writes node.yaml and the other given files into dir.
func writeNodeFiles(dir string, n *config.Node, patients []string, files map[string][]byte) error {
	text := nodeYAML(n, patients)
	if err := checkNode(n, text); err != nil {
		return err
	}
	files[NodeFile] = text
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// writeIssuers writes one issuer per role. To have a role's certificates signed only by hand, a
// deployer deletes that role's two files.
func writeIssuers(ca *pki.CA, dir string) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	for _, role := range pki.Roles {
		if err := ca.WriteIssuer(dir, role); err != nil {
			return err
		}
	}
	return nil
}

// readBack parses text and compares it with want, so that a value which YAML would read
// differently is never written.
func readBack(want *config.Cluster, text []byte) (*config.Cluster, error) {
	got, err := config.ParseCluster(ClusterFile, text)
	if err != nil {
		return nil, fmt.Errorf("check the cluster: %w", err)
	}
	if !slices.Equal(got.Values(), want.Values()) {
		return nil, fmt.Errorf("check the cluster: %s reads back differently", ClusterFile)
	}
	return got, nil
}

func checkNode(want *config.Node, text []byte) error {
	got, err := config.ParseNode(NodeFile, text)
	if err != nil {
		return err
	}
	if !slices.Equal(got.Values(), want.Values()) {
		return fmt.Errorf("%s reads back differently", NodeFile)
	}
	return nil
}
