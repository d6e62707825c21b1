package issuer

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node/nodeconfig"
)

// createCommand returns `statnet issuer create`, which derives new issuing certificates from the
// root key. It is needed when the operator's machine is lost.
func createCommand() *cobra.Command {
	var ca string
	var roles []string
	cmd := &cobra.Command{
		Use: "create --ca DIR", Short: "Create new issuing certificates from the root key", Args: cobra.NoArgs,
		Long: `Writes ROLE.pem and ROLE.key for each role into issuer.dir of the operator's node,
signed by the root in --ca. Existing files are kept as ROLE.pem.old and ROLE.key.old.
Afterwards, restart the issuer and take the root key offline again: no node needs it.`,
		Example: "  sudo statnet issuer create --ca /media/usb/ca",
		RunE: func(cmd *cobra.Command, _ []string) error {
			setup, err := nodeconfig.Load(cmd.Flags(), pki.RoleOperator) // its certificate may have expired
			if err != nil {
				return err
			}
			c := setup.Node
			if !c.Issuer.On() {
				return noIssuerError(c)
			}
			if ca == "" {
				return cli.Usagef("statnet issuer create --help", "--ca: required, the folder with root.pem and root.key, e.g. --ca /media/usb/ca")
			}
			root, err := pki.LoadCA(setup.Cluster.Name, filepath.Join(ca, "root.pem"), filepath.Join(ca, "root.key"), time.Now())
			if err != nil {
				return cli.Usagef("ls "+cli.QuotePath(ca), "--ca %s: %v", ca, err)
			}
			if !slices.ContainsFunc(setup.Cluster.Roots, func(r config.Hex) bool { return r.String() == root.RootDigest() }) {
				return cli.Usagef("statnet issuer create --help", "--ca %s: is the root of another cluster", ca)
			}
			if err := errors.Join(writeIssuers(root, c.Issuer.Dir, roles), renewOwnCertificate(root, setup)); err != nil {
				return err
			}
			issuer := nodeconfig.ServiceOf(c)
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "new issuers in %s for %s, and a new certificate for %s; restart statnet issuer\nnext: %s, then %s\n",
				c.Issuer.Dir, strings.Join(roles, ", "), c.Path(), issuer.Stop(), issuer.Start())
			return err
		},
	}
	cmd.Flags().StringVar(&ca, "ca", "", "folder with root.pem and root.key, as init wrote it")
	cmd.Flags().StringSliceVar(&roles, "role", pki.Roles, "roles for which to create an issuing certificate")
	return cmd
}

func writeIssuers(root *pki.CA, dir string, roles []string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, role := range roles {
		for _, name := range []string{role + ".pem", role + ".key"} {
			file := filepath.Join(dir, name)
			if err := os.Rename(file, file+".old"); err != nil && !os.IsNotExist(err) {
				return err
			}
		}
		if err := root.WriteIssuer(dir, role); err != nil {
			return err
		}
	}
	return nil
}

// renewOwnCertificate issues a new certificate for the operator, because no node can renew at an
// issuer whose own certificate has expired.
func renewOwnCertificate(root *pki.CA, setup *nodeconfig.Setup) error {
	c := setup.Node
	key, err := pki.LoadKey(c.Keys.TLSKeyFile)
	if err != nil {
		return err
	}
	id := pki.Identity{Cluster: setup.Cluster.Name, Role: c.Role, ID: c.ID}
	chain, err := root.Issue(id, key.Public(), cmp.Or(c.Issuer.Validity.Std(), pki.Validity(c.Role)))
	if err != nil {
		return err
	}
	file := filepath.Join(c.DataDir, pki.RenewedFile)
	return errors.Join(disk.MakeFolder(c.DataDir), disk.WriteFile(file, chain), disk.LikeFolder(file), disk.KeepOwner(c.Issuer.Dir))
}
