package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"

	"github.com/spf13/pflag"

	"statnet/config"
)

// Settle puts the folder of a node that has just enrolled where install would, and starts its
// service. Typed with sudo, a doctor's node goes to the doctor. The folder stays where it is for
// anybody but root, without the package, and where a node is installed already. It returns the
// node's folder, and what is to be known about that.
func Settle(flags *pflag.FlagSet, folder, role string) (dir, note string, err error) {
	to, err := placeOf(role)
	if err != nil {
		return folder, "it is in " + folder + ", because " + err.Error(), nil
	}
	return settle(flags, folder, to, startService)
}

// placeOf is where a role goes on this machine; the error says why it cannot.
func placeOf(role string) (target, error) {
	if os.Geteuid() != 0 {
		return target{}, errors.New("only root installs services; statnet install FOLDER puts it where your own commands find it")
	}
	to, err := place()
	if err != nil {
		return to, err
	}
	if role == config.RoleQuerier {
		doctor, err := user.Lookup(os.Getenv("SUDO_USER"))
		if err != nil {
			return to, errors.New("root is no doctor; statnet install FOLDER puts it where your own commands find it")
		}
		to = target{dir: filepath.Join(doctor.HomeDir, ".config", "statnet"), owner: doctor.Username}
		to.data = filepath.Join(to.dir, "data")
	}
	if _, err := user.Lookup(to.owner); err != nil {
		return to, errors.New("the package is not installed, which brings the services")
	}
	if _, err := os.Stat(filepath.Join(to.dir, "node.yaml")); !errors.Is(err, fs.ErrNotExist) {
		return to, fmt.Errorf("%s has another node. To take its place: stop its service, move %s and %s away, then statnet install FOLDER", to.dir, to.dir, to.data)
	}
	return to, nil
}

func settle(flags *pflag.FlagSet, folder string, to target, start func(service string) error) (dir, note string, err error) {
	n, err := install(flags, folder, to)
	if err != nil {
		return folder, "", fmt.Errorf("the node has enrolled and is in %s: %w", folder, err)
	}
	if err := os.RemoveAll(folder); err != nil { // one identity in two folders would run twice
		return to.dir, "", err
	}
	if !slices.Contains([]string{config.RoleGateway, config.RoleVerifier, config.RoleServer}, n.Role) {
		return to.dir, "", nil
	}
	service := "statnet-" + n.Role
	if err := start(service); err != nil {
		return to.dir, fmt.Sprintf("its service does not run yet (%v): sudo systemctl enable --now %s", err, service), nil
	}
	return to.dir, service + " runs, and takes part as soon as it is let in", nil
}

// startService returns once the process serves, which it does before it is let in.
func startService(service string) error { return systemctl("enable", "--now", service) }
