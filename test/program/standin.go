package program

import (
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"statnet/internal/host"
)

// ActsAs is the variable that makes a test's own binary stand in for statnet in the processes that
// the test starts; its TestMain looks for it.
const ActsAs = "STATNET_TEST_ACTS_AS"

// Node imitates a node and returns its exit code. As "hangs" it becomes ready
// and ignores SIGTERM, as "silent" it never becomes ready, as "fails" it exits
// at once, and otherwise it behaves correctly. It exits after a minute at the
// latest.
func Node(as string) int {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	switch as {
	case "fails":
		for i := range 8 {
			fmt.Fprintln(os.Stderr, "line", i+1)
		}
		return 1
	case "hangs":
		signal.Ignore(syscall.SIGTERM)
	}
	if as != "silent" {
		host.Complete()
	}
	select {
	case <-stop:
	case <-time.After(time.Minute):
	}
	return 0
}
