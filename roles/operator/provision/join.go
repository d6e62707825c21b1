package provision

import (
	"fmt"
	"path/filepath"

	"statnet/config"
	"statnet/crypto/pki"
)

// Joined describes a node that enrols in a running cluster: its own settings and what the issuer
// returned.
type Joined struct {
	Identity    pki.Identity
	Certificate []byte // chain, PEM
	Root        []byte // PEM
	Cluster     []byte // cluster.yaml
	Genesis     []byte // the ledger's first record
	Renew       config.Renew
	ProofKeys   string   // folder of proof keys to copy; "" copies none: the node fetches them
	TestKeys    bool     // the cluster accepts test keys
	Patients    []string // of a gateway, listed in a comment in its node.yaml

	WardHost string // the present host of a ward's computer that has moved

	AutoCeremony bool // the cluster creates its proof keys without an operator

	Listen, RaftListen string // of a verifier: where others reach it
}

// WriteJoined completes the directory that [GenerateKeys] created. It writes the certificate, the
// root, cluster.yaml, GENESIS and a node.yaml without patches.
func WriteJoined(dir string, j Joined) error {
	cluster, err := config.ParseCluster(ClusterFile, j.Cluster)
	if err != nil {
		return fmt.Errorf("read the issuer's %s: %w", ClusterFile, err)
	}
	if cluster.Name != j.Identity.Cluster {
		return fmt.Errorf("the issuer's %s is of cluster %s, the token of %s", ClusterFile, cluster.Name, j.Identity.Cluster)
	}
	n := config.Node{Version: 1, Role: j.Identity.Role, ID: j.Identity.ID, Renew: j.Renew, WardHost: j.WardHost,
		Listen: config.ListenAt(j.Listen), RaftListen: config.ListenAt(j.RaftListen)}
	if n.Role != config.RoleOperator {
		n.Proofs.Insecure = j.TestKeys
		if cluster.Proofs.On() {
			n.Proofs.Manifest = ProofsDir + "/" + manifestFile
		}
	}
	if j.AutoCeremony {
		n.Proofs.Ceremony = config.CeremonyAuto
	}
	if n.Role == config.RoleGateway {
		n.Radio.Stack = config.StackKernel
	}
	n = n.WithDefaults()
	if err := writeNodeFiles(dir, &n, j.Patients, map[string][]byte{
		n.Keys.Root: j.Root, n.Keys.Certificate: j.Certificate, ClusterFile: j.Cluster, GenesisFile: j.Genesis,
	}); err != nil {
		return err
	}
	if j.ProofKeys == "" || n.Proofs.Manifest == "" {
		return nil
	}
	return copyProofs(filepath.Join(dir, ProofsDir), n.Role, j.ProofKeys)
}
