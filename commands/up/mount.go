package up

import (
	"fmt"
	"os"
	"time"

	"statnet/internal/cli"
	"statnet/roles/node/backup"
)

// mountTimeout is how long a disk may take to wake up, or a NAS to answer.
const mountTimeout = 30 * time.Second

// checkAnswers returns an error if the file system of the backup in a chosen folder hangs, as an NFS mount does while its
// server is away. A file system that returns errors does answer.
func checkAnswers(chosen string) error {
	return awaitMount(chosen, func() {
		_, _ = os.ReadDir(backup.FolderIn(chosen)) // the kernel may answer os.Stat from its cache
	})
}

// awaitMount waits for a call on the file system of a chosen folder. The call cannot be cancelled, so it is left behind
// after mountTimeout.
func awaitMount(chosen string, call func()) error {
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		call()
	}()
	select {
	case <-returned:
		return nil
	case <-time.After(mountTimeout):
		return &cli.Error{Code: cli.Unavailable, What: "reach the backup in " + chosen,
			Cause: fmt.Sprintf("its disk or NAS has not answered for %v", mountTimeout),
			Next:  "start the NAS, or mount it again; the issuer then continues the backup"}
	}
}
