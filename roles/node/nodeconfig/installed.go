package nodeconfig

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"statnet/config"
	"statnet/internal/cli"
)

// InstalledFile marks a directory that statnet install has copied. It contains the destination.
const InstalledFile = "installed"

// WasInstalled reports whether statnet install has copied a node's folder, so that the node runs from another one.
func WasInstalled(n *config.Node) bool {
	_, err := os.Lstat(filepath.Join(n.Dir, InstalledFile))
	return err == nil
}

// checkInstalled refuses to run a node from the directory that it was installed from, because
// two processes with one identity would equivocate. Queriers and commands that only sign may use
// either copy.
func checkInstalled(n *config.Node, roles []string) error {
	if len(roles) == 0 || !slices.Contains([]string{config.RoleGateway, config.RoleServer, config.RoleVerifier}, n.Role) {
		return nil
	}
	place, err := os.ReadFile(filepath.Join(n.Dir, InstalledFile))
	if err != nil {
		return nil
	}
	file := filepath.Join(string(place), filepath.Base(n.File))
	here, _ := os.Stat(n.File)
	there, gone := os.Stat(file) // this user may lack permission
	if errors.Is(gone, fs.ErrNotExist) || os.SameFile(here, there) {
		return nil
	}
	next := Service{n.Role, n.ID, string(place)}.Start()
	return &cli.Error{Code: cli.Usage, What: fmt.Sprintf("%s: %s was installed from here, and is in %s", n.File, n.Path(), place),
		Cause: "with the same keys in two places it would contradict itself", Next: next}
}
