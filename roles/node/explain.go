package node

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node/nodeconfig"
)

// Explain converts a start-up error into a [cli.Error] if the operator can act on it: an address
// or data directory in use, a damaged file, a wiped verifier or an outdated build. It returns
// other errors unchanged.
func (n *Node) Explain(err error) error {
	var known *cli.Error
	var damaged *disk.DamageError
	what := "start " + n.Config.Path()
	switch {
	case err == nil, errors.As(err, &known):
		return err
	case errors.Is(err, syscall.EADDRINUSE):
		return &cli.Error{Code: cli.Usage, What: what + ": its address is in use", Cause: err.Error(), Err: err,
			Next: "end the process that listens there (ss -ltnp shows it), or change listen in " + n.Config.File + " and cluster.yaml"}
	case errors.Is(err, syscall.EADDRNOTAVAIL) && nodeconfig.WardOf(n.Config.Dir) != "":
		return &cli.Error{Code: cli.Usage, What: what + ": its address is not one of this machine", Cause: err.Error(), Err: err,
			Next: nodeconfig.FollowAddress(nodeconfig.WardOf(n.Config.Dir))}
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return &cli.Error{Code: cli.Usage, What: what + ": its address is not one of this machine", Cause: err.Error(), Err: err,
			Next: "change listen in " + n.Config.File + ", e.g. listen: 0.0.0.0:7001"}
	case errors.Is(err, disk.ErrLocked):
		return n.InUseError(err)
	case errors.Is(err, chain.ErrInstance):
		return &cli.Error{Code: cli.Usage, What: what + ": its data directory is not the one that the cluster knows", Cause: err.Error(), Err: err,
			Next: "check data_dir in " + n.Config.File + "; a verifier that lost its data may only come back under a new id"}
	case errors.Is(err, fsm.ErrNewer):
		return &cli.Error{Code: cli.Usage, What: "this build of statnet is too old for the ledger", Cause: err.Error(), Err: err,
			Next: "install the newest statnet on this machine; statnet status names every node that is too old"}
	case errors.As(err, &damaged):
		return &cli.Error{Code: cli.Unexpected, What: what + ": a file is damaged", Cause: err.Error(), Err: err, Next: n.repairAdvice(damaged.File)}
	case errors.Is(err, fs.ErrPermission), errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.EROFS), errors.Is(err, syscall.ENOSPC):
		return &cli.Error{Code: cli.Usage, What: what + ": its data directory cannot be written", Cause: err.Error(), Err: err,
			Next: "df -h " + n.Config.DataDir + "; ls -ld " + n.Config.DataDir}
	}
	return err
}

// InUseError returns the error for a data directory that another process has open. For a querier or
// operator the condition is temporary, since the other command will end soon.
func (n *Node) InUseError(err error) error {
	path := n.Config.Path()
	if n.Config.Role == config.RoleQuerier || n.Config.Role == config.RoleOperator {
		return &cli.Error{Code: cli.Unavailable, What: "another statnet command of " + path + " is running", Cause: err.Error(), Err: err,
			Next: "run it again when the other one has ended, or give this one a --data-dir of its own"}
	}
	return &cli.Error{Code: cli.Usage, What: "start " + path + ": its data directory is in use", Cause: err.Error(), Err: err,
		Next: "wait for statnet doctor if it is checking this node's files; otherwise end the other statnet process of this node, or give this one a --data-dir of its own"}
}

// repairAdvice returns the next step for a damaged file. A reader's copy of the ledger can be
// downloaded again, but a verifier's record of what it signed cannot.
func (n *Node) repairAdvice(file string) string {
	name := filepath.Base(file)
	copied := strings.HasPrefix(name, "ledger") || slices.Contains([]string{"dashboard.db", "desk.db", "notify.db", IssuerFile, "up.db"}, name)
	isReadersCopy := n.Config.Role != config.RoleVerifier && copied
	if isReadersCopy || name == CommandsFile || name == VerifierJoinFile {
		return "rm " + file + " (it is a copy and is downloaded again)"
	}
	if n.Config.Role == config.RoleVerifier {
		return "statnet verifier repair --config " + n.Config.File
	}
	return "restore " + n.Config.DataDir + " from a whole disk; a verifier that lost its data may only come back under a new id"
}
