package host

import "github.com/coreos/go-systemd/v22/daemon"

// The status lines that a service sends to systemd (sd_notify(3)). READY means only that the
// process is serving, so that systemctl or a package update does not wait for other machines.
// The status line, which systemctl shows, says whether the cluster is complete.
const (
	Waiting  = "STATUS=runs, and waits for the rest of the cluster"
	complete = "STATUS=takes part in the cluster"
)

// Serving tells systemd that this process is ready.
func Serving() { notify(Waiting) }

// Complete tells systemd that this process has also joined its cluster.
func Complete() { notify(complete) }

func notify(status string) { _, _ = daemon.SdNotify(false, daemon.SdNotifyReady+"\n"+status) }
