package up

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

// markAsResearch writes the mark into a cluster's folder, with a line for the checksum of each recording.
func (w *ward) markAsResearch(cluster string) error {
	text := []byte("While this file exists, statnet up also runs the gateways of ward.yaml.\n")
	for _, p := range w.recordings() {
		if sum, err := filesource.Checksum(p.Source.File); err == nil {
			text = fmt.Appendf(text, "%s: %s\n", p.Patient, sum)
		}
	}
	return disk.WriteFile(filepath.Join(cluster, researchMark), text)
}

// recordings returns the patches with which the ward was created and that read a file.
func (w *ward) recordings() (patches []config.Patch) {
	for _, g := range w.Gateways {
		patches = append(patches, g.Patches...)
	}
	return slices.DeleteFunc(patches, func(p config.Patch) bool { return p.Source.File == "" })
}

// compareRecordings refuses a research cluster of which a file has changed. Its gateway would keep
// the heartbeats of the former file, and continue them with the end of the new one.
func (w *ward) compareRecordings() error {
	if !w.isResearch {
		return nil
	}
	mark, err := os.ReadFile(w.folder(researchMark))
	if err != nil {
		return err
	}
	for _, p := range w.recordings() {
		_, stored, isListed := strings.Cut(string(mark), "\n"+p.Patient+": ")
		sum, err := filesource.Checksum(p.Source.File) // the gateway reports a file that is gone
		if isListed && err == nil && !strings.HasPrefix(stored, sum) {
			return &cli.Error{Code: cli.Usage, What: "recording of " + p.Patient + ": " + p.Source.File + " has changed",
				Cause: w.dir + " holds a research cluster that was created with its former content, and results would mix both",
				Next:  "choose a new --dir, for a new cluster with this recording",
				After: []string{"or:    move the recording's files away, to start this cluster with what it has imported"}}
		}
	}
	return nil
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
	if config.IsLoopbackHost(w.Host) && len(w.recordings()) > 0 {
		c.warn("up runs no gateway of this ward. It runs them only in the foreground, and only if each has patches and none uses Bluetooth")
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
