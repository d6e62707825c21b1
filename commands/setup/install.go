package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/internal/node"
	"statnet/internal/node/nodeconfig"
)

// Places of a machine's node, as the services expect them.
const (
	systemData = "/var/lib/statnet"
	systemUser = "statnet"
)

// place is where this user's node goes.
func place() (target, error) {
	if os.Geteuid() == 0 {
		return target{dir: nodeconfig.SystemDir, data: systemData, owner: systemUser, service: systemService()}, nil
	}
	dir, err := nodeconfig.UserDir()
	return target{dir: dir, data: filepath.Join(dir, "data")}, err
}

// target is where a node goes.
type target struct {
	dir, data string
	owner     string // system user; "" for whoever runs the command

	service *gatewayService // nil where the node does not run as a service
}

func install(flags *pflag.FlagSet, folder string, to target) (*config.Node, error) {
	s, err := nodeconfig.LoadFile(filepath.Join(folder, "node.yaml"), flags, pki.Roles...)
	if err != nil {
		return nil, err
	}
	if _, err := node.Check(s.Node, s.Cluster, s.Genesis); err != nil {
		return nil, nodeconfig.Explain("install "+folder, s.Node.File, err)
	}
	if there, err := config.ReadNode(filepath.Join(to.dir, "node.yaml")); !errors.Is(err, fs.ErrNotExist) {
		who := "a node that cannot be read"
		if err == nil {
			who = there.Path()
		}
		return nil, cli.Usagef("move "+to.dir+" and "+to.data+" away first", "%s: %s is installed there already", to.dir, who)
	}
	if name, err := used(s.Node.DataDir); err != nil || name != "" {
		return nil, errors.Join(err, cli.Usagef("move the folder instead, while the node is stopped",
			"%s: the node has run there (%s), and what it remembers must not exist twice", folder, name))
	}
	if there := instance(to.data); there != "" && there != instance(s.Node.DataDir) {
		return nil, cli.Usagef("move "+to.data+" away, then statnet install "+folder, "%s: has the data of another verifier", to.data)
	}
	uid, gid, err := ids(to.owner)
	if err != nil {
		return nil, err
	}
	// First, so that the copy names itself. Where nothing can be written, no node can run either.
	if mark := filepath.Join(folder, nodeconfig.InstalledFile); os.WriteFile(mark, []byte(to.dir), 0o644) == nil {
		_ = disk.LikeFolder(mark)
	}
	c := copier{uid: uid, gid: gid}
	if err := c.tree(s.Node.DataDir, to.data); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	c.skip = s.Node.DataDir
	if err := c.tree(folder, to.dir); err != nil {
		return nil, err
	}
	file := filepath.Join(to.dir, "node.yaml")
	if err := setDataDir(file, to.data); err != nil || to.service == nil {
		return s.Node, err
	}
	_, err = to.service.apply(file)
	return s.Node, err
}

// used finds what a process has left in a data directory. A new verifier's has its
// instance, which goes with it.
func used(dir string) (name string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".db" || e.Name() == "signer.journal" {
			return e.Name(), nil
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return "", err
}

// instance tells one verifier's data directory from another's; "" for that of no verifier.
func instance(dir string) string {
	text, _ := os.ReadFile(filepath.Join(dir, "instance-id"))
	return string(text)
}

func ids(name string) (uid, gid int, err error) {
	if name == "" {
		return -1, -1, nil
	}
	u, err := user.Lookup(name)
	if err != nil {
		return 0, 0, cli.Usagef("systemd-sysusers statnet.conf, or install the package", "user %s: %v", name, err)
	}
	if uid, err = strconv.Atoi(u.Uid); err == nil {
		gid, err = strconv.Atoi(u.Gid)
	}
	return uid, gid, err
}

// copier copies folders with the modes of their files, to one owner.
type copier struct {
	uid, gid int    // -1: as it comes
	skip     string // a folder that is left out
}

func (c copier) tree(from, to string) error {
	if _, err := os.Stat(from); err != nil {
		return err
	}
	if err := disk.MakeFolder(filepath.Dir(to)); err != nil {
		return err
	}
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		if c.skip != "" && same(path, c.skip) {
			return fs.SkipDir
		}
		if d.Type()&fs.ModeSocket != 0 { // a gateway that was killed has left its control socket
			return nil
		}
		at := filepath.Join(to, rel)
		info, err := d.Info()
		if err != nil {
			return err
		}
		if d.IsDir() {
			if err := os.MkdirAll(at, 0o700); err != nil {
				return err
			}
			return c.own(at)
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if err := os.WriteFile(at, data, info.Mode().Perm()); err != nil {
			return err
		}
		return c.own(at)
	})
}

func (c copier) own(path string) error {
	if c.uid < 0 {
		return nil
	}
	return os.Chown(path, c.uid, c.gid)
}

func same(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}

var dataDirLine = regexp.MustCompile(`(?m)^data_dir:.*$`)

// setDataDir writes the data directory into a node.yaml and leaves the rest as it is.
func setDataDir(file, dir string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	line := "data_dir: " + strconv.Quote(dir)
	if dataDirLine.Match(text) {
		text = dataDirLine.ReplaceAllLiteral(text, []byte(line))
	} else {
		text = append(text, "\n"+line+"\n"...)
	}
	if n, err := config.ParseNode(file, text); err != nil || n.DataDir != dir {
		return errors.Join(err, fmt.Errorf("%s: data_dir could not be set to %s", file, dir))
	}
	return os.WriteFile(file, text, 0o644)
}
