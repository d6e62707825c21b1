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

// Node stands in for a node and returns its exit code: "hangs" is ready and then deaf to SIGTERM,
// "silent" is never ready, "fails" ends at once, any other does as it should. All end after a minute.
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
