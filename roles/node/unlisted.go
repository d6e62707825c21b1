package node

import (
	"errors"
	"io/fs"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
)

// CheckServerEnrolled returns exit code 4 for a server that cluster.yaml does not list and that has no
// certificate in its own name, as a replacement would. Other faults of the certificate are left to [Open].
func CheckServerEnrolled(cfg *config.Node, cluster *config.Cluster) error {
	unlisted := cfg.CheckMember(cluster)
	if cfg.Role != config.RoleServer || unlisted == nil {
		return nil
	}
	creds, err := pki.LoadCredentials(cfg.Keys.Certificate, cfg.Keys.TLSKeyFile, cfg.Keys.Root)
	if foreign := err == nil && creds.Identity.Path() != cfg.Path(); !foreign && !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return &cli.Error{Code: cli.NotAuthorised, What: "find this node in the cluster: " + cfg.Path() + " is not enrolled", Err: unlisted,
		Cause: unlisted.Error(), Next: "ask an operator to enrol it, or check role and id in " + cfg.File}
}
