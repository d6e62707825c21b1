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

// InstalledFile is in a folder that statnet install has copied, and names where to.
const InstalledFile = "installed"

// checkInstalled refuses to run a node from the folder that it was installed from: two with
// one identity contradict each other. Who only asks, or signs by hand, may do so from both.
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
	there, gone := os.Stat(file) // it may be closed to this user
	if errors.Is(gone, fs.ErrNotExist) || os.SameFile(here, there) {
		return nil
	}
	next := "sudo systemctl start statnet-" + n.Role
	if string(place) != SystemDir {
		next = "statnet " + n.Role + " --config " + file
	}
	return &cli.Error{Code: cli.Usage, What: fmt.Sprintf("%s: %s was installed from here, and is in %s", n.File, n.Path(), place),
		Cause: "with the same keys in two places it would contradict itself", Next: next}
}
