package nodeconfig

import "path/filepath"

// The folders in which statnet up keeps a ward unless --dir names another.
const (
	SystemWard = "/var/lib/statnet-ward" // root's; the ward's systemd units name it
	LocalWard  = "ward"                  // in the working directory
)

// OperatorLink is a symbolic link in a ward's folder to the folder of its first operator.
const OperatorLink = "operator"

// wardOperators returns where the node.yaml of a ward's operator may be. It resolves the links, so
// that the other nodes' folders are beside the result's.
func wardOperators() (files []string) {
	for _, dir := range []string{".", LocalWard, SystemWard} {
		if operator, err := filepath.EvalSymlinks(filepath.Join(dir, OperatorLink)); err == nil && operator != filepath.Join(dir, OperatorLink) {
			files = append(files, filepath.Join(operator, "node.yaml"))
		}
	}
	return files
}
