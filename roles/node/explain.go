package node

import (
	"errors"
	"io/fs"
	"syscall"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node/nodeconfig"
)

// Explain converts a start-up error into a [cli.Error] if the operator can act on it: an address
// or data directory in use, a damaged file, a wiped or diverged verifier or an outdated build. It returns
// other errors unchanged.
func (n *Node) Explain(err error) error {
	var known *cli.Error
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
			Next: n.Remedies().ForMissingData()}
	case errors.Is(err, fsm.ErrNewer):
		return &cli.Error{Code: cli.Usage, What: "this build of statnet is too old for the ledger", Cause: err.Error(), Err: err,
			Next: "install the newest statnet on this machine"}
	case errors.As(err, new(*disk.DamageError)), errors.Is(err, chain.ErrDiverged), errors.Is(err, chain.ErrSuperseded):
		return n.explainFiles(what, err)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.EROFS), errors.Is(err, syscall.ENOSPC):
		return &cli.Error{Code: cli.Usage, What: what + ": its data directory cannot be written", Cause: err.Error(), Err: err,
			Next: "df -h " + cli.QuotePath(n.Config.DataDir) + "; ls -ld " + cli.QuotePath(n.Config.DataDir)}
	}
	return err
}

// ExplainEnd adds the remedy to the error with which a running node has stopped, if its files are the cause.
func (n *Node) ExplainEnd(err error) error {
	return n.explainFiles(n.Config.Path()+" has stopped", err)
}

// explainFiles explains damage, divergence and what forbids a return, and returns other errors unchanged.
func (n *Node) explainFiles(what string, err error) error {
	if damage, ok := errors.AsType[*disk.DamageError](err); ok {
		return &cli.Error{Code: cli.Unexpected, What: what + ": a file is damaged", Cause: err.Error(), Err: err, Next: n.Remedies().ForDamage(damage.File)}
	}
	if errors.Is(err, chain.ErrDiverged) && n.Config.Role == config.RoleVerifier {
		return &cli.Error{Code: cli.Unexpected, What: what + ": its files contradict the cluster's ledger", Cause: err.Error(), Err: err, Next: n.Remedies().ForLostVerifier()}
	}
	refuse := func(why, next string) error {
		return &cli.Error{Code: cli.Refused, What: what + ": " + why, Cause: err.Error(), Err: err, Next: next}
	}
	switch {
	case errors.Is(err, chain.ErrSuperseded):
		return refuse("this is its former disk, which signs nothing more", "run it on the disk to which it was restored. If that is lost too, "+n.Remedies().returnStep())
	case errors.Is(err, chain.ErrNoReturn):
		return refuse("it cannot return from its backup file", "start it on its former disk, if that still works. Otherwise the ledger cannot go on: found a new cluster, with three or more verifiers")
	case errors.Is(err, chain.ErrRotatedKey):
		return refuse("its backup file is too old", "restore a file that was made after the change of the key, or put that key into "+
			cli.QuotePath(n.Config.Dir)+" and name it under keys.next_cosign_key_files in "+n.Config.File+". Without the key, "+n.Remedies().replacement())
	case errors.Is(err, chain.ErrDeparted):
		return refuse("it has been removed, and cannot return", "enrol this machine under a new id; on the operator's machine: sudo statnet token create --role verifier --id NEW --host HOST")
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
