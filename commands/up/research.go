package up

import (
	"context"
	"path/filepath"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node/filesource"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
)

// A research cluster is a ward whose gateways read files on this computer, so up runs them too. It is
// no trial: its recordings may be real, so nothing queries or signs in a person's name.

// researchMark is the file in the cluster's folder that marks a research cluster. The description cannot
// decide that, because the operator of such a ward from statnet 0.8 or earlier starts its gateways by hand.
const researchMark = "local-gateways.txt"

func markAsResearch(cluster string) error {
	return disk.WriteFile(filepath.Join(cluster, researchMark), []byte("While this file exists, statnet up also runs the gateways of ward.yaml.\n"))
}

// runsGateways reports whether up starts the gateways with which the ward was created.
func (w *ward) runsGateways() bool { return w.isResearch || w.IsTrial() }

// needsForeground reports whether the options describe a ward with local gateways, for which there are no
// services. It is false if the ward in systemDir is meant.
func (o options) needsForeground(systemDir string) bool {
	if o.synthetic {
		return true
	}
	if o.restore != "" || len(o.staff) > 0 {
		return false
	}
	described, err := config.ReadWard(o.file)
	if err != nil || !described.IsSelfContained() {
		return false
	}
	if !exists(filepath.Join(systemDir, nodeconfig.ClusterDir)) {
		return true
	}
	system, err := openWard(systemDir)
	return err == nil && system.Name != described.Name
}

// prepareRecordings reads and dates the recordings of a new ward, which a file has described.
func (w *ward) prepareRecordings(file string, c *console) error {
	cluster := filesource.NewCluster{Ward: w.Ward, File: file, Now: time.Now(),
		Print: func(line string) { c.print("%s", line) },
		Warn:  func(line string) { c.warn("%s", cli.Printable(line)) }}
	if w.isResearch {
		return cluster.PrepareLocal()
	}
	return cluster.PrepareRemote(w.folder(""))
}

// warnOfFailedFiles names the recordings that the gateways have reported as not imported.
func warnOfFailedFiles(ctx context.Context, r *roster, c *console) {
	reports, _ := health.FetchPatches(ctx, r.operator) // status explains why reports are missing
	if reports == nil {
		return
	}
	for _, p := range reports.Patches {
		if p.Kind() == health.FileFailed {
			c.warn("%s: patient %s: %s", p.Gateway, cli.Printable(p.Patient), cli.Printable(p.State))
		}
	}
}
