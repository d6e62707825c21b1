package node

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"statnet/chain"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
)

// forkFile is the first of the two checkpoints in the folder of evidence.
const forkFile = "fork-1.note"

// SaveForkEvidence saves in dir the evidence that a quorum of verifiers signed two ledgers: both
// checkpoints, and one file for each verifier that signed both at the same size. It logs where
// to send the files. It does nothing unless err wraps a [*chain.ForkError].
func SaveForkEvidence(dir, origin string, policy func(size uint64) note.Policy, log *slog.Logger, err error) {
	var fork *chain.ForkError
	if !errors.As(err, &fork) {
		return
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		log.Error("cannot save evidence", "err", err)
		return
	}
	for name, n := range map[string][]byte{forkFile: fork.First, "fork-2.note": fork.Second} {
		if err := os.WriteFile(filepath.Join(dir, name), n, 0o600); err != nil {
			log.Error("cannot save evidence", "err", err)
		}
	}
	cp, err := note.ParseUnverified(fork.First)
	if err != nil {
		return
	}
	for _, e := range fork.Evidence(policy(cp.Size)) {
		path, err := chain.WriteEvidence(dir, origin, e)
		log.Error("a verifier signed two ledgers: send the file to the operators of the verifiers, who log it with statnet ledger evidence FILE --submit",
			"verifier", e.Accused, "file", path, "err", err)
	}
}

// ForkError saves the evidence of a fork that f has seen, and returns the error to show.
func (n *Node) ForkError(f *chain.Follower, err error) error {
	SaveForkEvidence(n.evidenceDir(), n.Origin, f.Policy, n.Log, err)
	return &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: two ledgers: checkpoint", Cause: err.Error(),
		Next: "keep the files in " + n.evidenceDir() + " and call the operators of the verifiers", Err: err}
}

func (n *Node) evidenceDir() string { return evidenceDirOf(n.Config) }

func evidenceDirOf(n *config.Node) string { return filepath.Join(n.DataDir, "evidence") }

// hasSeenFork reports whether the node keeps the evidence of a fork.
func hasSeenFork(n *config.Node) bool { return exists(filepath.Join(evidenceDirOf(n), forkFile)) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// readEvidence returns the evidence against verifiers that this node saved or an operator placed
// there. The node no longer counts those verifiers' signatures. Unreadable files are logged and
// skipped.
func (n *Node) readEvidence() (out []*record.Evidence) {
	files, _ := filepath.Glob(filepath.Join(n.evidenceDir(), "evidence-*.json")) // the pattern is valid
	for _, file := range files {
		e, f, err := chain.ReadEvidence(file)
		switch {
		case err != nil:
			n.Log.Warn("cannot read evidence", "file", file, "err", err)
		case f.Origin == n.Origin:
			out = append(out, e)
		}
	}
	return out
}
