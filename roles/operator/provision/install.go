package provision

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/crypto/zk"
	"statnet/roles/node/proofkeys"
)

// ProofsDir is the folder of a node's directory that holds its proof keys.
const ProofsDir = "proofs"

// manifestFile names the keys and their digests.
const manifestFile = "manifest.json"

// StartedError means that a node already has a ledger.
type StartedError struct{ Node string }

// Error names the node.
func (e *StartedError) Error() string { return e.Node + " has been started already" }

// InstallProofs installs proving and verifying keys in a cluster that [Write] created and that
// has never been started, and returns the SHA-256 of their manifest. Each node gets the keys for
// its role, and cluster.yaml gets the manifest. GENESIS is signed again, because it pins
// cluster.yaml.
//
// It does not check the keys. Every node does so when it starts.
func InstallProofs(dir, keysDir string, insecure bool) (manifest [32]byte, err error) {
	text, err := os.ReadFile(filepath.Join(keysDir, manifestFile))
	if err != nil {
		return manifest, fmt.Errorf("read the keys' manifest: %w", err)
	}
	manifest = sha256.Sum256(text)
	cluster, err := config.ReadCluster(filepath.Join(dir, ClusterFile))
	if err != nil {
		return manifest, err
	}
	if cluster.Proofs.On() {
		return manifest, fmt.Errorf("%s names proof keys already (%s)", filepath.Join(dir, ClusterFile), cluster.Proofs.Manifest)
	}
	if err := checkNeverStarted(dir, cluster); err != nil {
		return manifest, err
	}
	if cluster.Proofs.System, err = zk.SystemOf(text); err != nil {
		return manifest, err
	}
	cluster.Proofs.Manifest = manifest[:]
	clusterText := clusterYAML(cluster, time.Now().UTC())
	if cluster, err = readBack(cluster, clusterText); err != nil {
		return manifest, err
	}
	operator, err := pki.LoadRecordKey(filepath.Join(dir, cluster.Operators[0].ID, "record.key"), config.RoleOperator+"/"+cluster.Operators[0].ID)
	if err != nil {
		return manifest, err
	}
	was, err := readGenesis(dir)
	if err != nil {
		return manifest, err
	}
	genesis, err := sealGenesis(cluster, operator, time.Now(), was.Previous)
	if err != nil {
		return manifest, err
	}
	// Write the shared files last, so that an interrupted run can be repeated.
	for _, m := range cluster.Members() {
		if err := installNode(filepath.Join(dir, m.ID), m.Role, keysDir, clusterText, genesis, insecure); err != nil {
			return manifest, fmt.Errorf("install into %s: %w", m.Path(), err)
		}
	}
	return manifest, errors.Join(os.WriteFile(filepath.Join(dir, GenesisFile), genesis, 0o644),
		os.WriteFile(filepath.Join(dir, ClusterFile), clusterText, 0o644))
}

// checkNeverStarted returns a [*StartedError] if any node has a database.
func checkNeverStarted(dir string, cluster *config.Cluster) error {
	for _, m := range cluster.Members() {
		for _, name := range []string{"ledger.db", "raft.db", "gateway.db", "server.db"} {
			if _, err := os.Stat(filepath.Join(dir, m.ID, "data", name)); err == nil {
				return &StartedError{m.Path()}
			}
		}
	}
	return nil
}

// ceremonyLine is the setting that [Write] makes for "proofs: auto". Installed keys replace it.
var ceremonyLine = regexp.MustCompile(`(?m)^proofs: \{ceremony: auto\}\n`)

// installNode writes one node's files.
func installNode(dir, role, keysDir string, clusterText, genesis []byte, insecure bool) error {
	file := filepath.Join(dir, NodeFile)
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	n, err := config.ParseNode(NodeFile, text)
	if err != nil {
		return err
	}
	if err := copyProofs(filepath.Join(dir, ProofsDir), role, keysDir); err != nil {
		return err
	}
	if n.Proofs.Manifest == "" {
		text = ceremonyLine.ReplaceAll(text, nil)
		text = fmt.Appendf(text, "\n# Keys of the zero-knowledge proofs; cluster.yaml pins their manifest.\nproofs: {manifest: %s, insecure: %t}\n",
			ProofsDir+"/"+manifestFile, insecure)
		if _, err := config.ParseNode(NodeFile, text); err != nil {
			return err
		}
	}
	return errors.Join(os.WriteFile(file, text, 0o644), os.WriteFile(filepath.Join(dir, ClusterFile), clusterText, 0o644),
		os.WriteFile(filepath.Join(dir, GenesisFile), genesis, 0o644))
}

// ProvingKeysOf returns the circuits whose proving keys a node's folder holds. Verifiers get all, because nodes that join
// later fetch theirs from them.
func ProvingKeysOf(role string) []zk.Circuit {
	if role == config.RoleVerifier {
		return zk.Circuits()
	}
	return proofkeys.Proves[role]
}

// copyProofs copies the manifest, every verifying key and a role's proving keys.
func copyProofs(target, role, keysDir string) error {
	if err := os.MkdirAll(target, 0o755); err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(keysDir, manifestFile))
	if err != nil {
		return err
	}
	files, err := zk.Files(text, ProvingKeysOf(role))
	if err != nil {
		return err
	}
	for _, f := range append(files, zk.File{Name: manifestFile}) {
		key, err := os.ReadFile(filepath.Join(keysDir, f.Name))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(target, f.Name), key, 0o644); err != nil {
			return err
		}
	}
	return nil
}
