package doctor

import (
	"errors"
	"fmt"
	"os"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/internal/host"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/verifier"
)

// lowFreeDisk is the free space below which the check warns of a disk that no verifier uses.
const lowFreeDisk = 1 << 30

func (d *Doctor) checkDisk() Line {
	const check = "disk"
	path := d.Node.DataDir
	if err := host.Writable(path); err != nil {
		return Line{Fail, check, oneLine(err), "ls -ld " + cli.QuotePath(path) + " shows who may write there; a card or disk that has turned read-only is failing, so replace it"}
	}
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		path = d.Node.Dir
	}
	free, percent, err := d.free(path)
	if err != nil {
		return Line{Warn, check, oneLine(err), "check that the disk of " + d.Node.DataDir + " has free space"}
	}
	found := fmt.Sprintf("%d MiB free (%d %%) for %s", free>>20, percent, d.Node.DataDir)
	warns, stops := d.verifiersFreeSpace()
	switch {
	case free < stops:
		return Line{Fail, check, fmt.Sprintf("%s; a verifier refuses queries below %d MiB", found, stops>>20), health.DiskRemedy}
	case free < disk.NearlyFull:
		return Line{Fail, check, found, "free disk space, or move data_dir"}
	case free < warns:
		return Line{Warn, check, fmt.Sprintf("%s; a verifier will refuse queries below %d MiB", found, stops>>20), health.DiskRemedy}
	case free < lowFreeDisk:
		return Line{Warn, check, found, "free disk space"}
	}
	return Line{OK, check, found, ""}
}

// verifiersFreeSpace returns the largest [verifier.FreeSpace] of the verifiers on the node's disk, or 0 if there is none.
func (d *Doctor) verifiersFreeSpace() (warns, stops uint64) {
	for _, v := range d.localVerifiers() {
		w, s := verifier.FreeSpace(v)
		warns, stops = max(warns, uint64(w)), max(stops, uint64(s))
	}
	return warns, stops
}

// localVerifiers returns the node if it is a verifier, and otherwise those of its ward on this machine.
func (d *Doctor) localVerifiers() []*config.Node {
	switch {
	case d.Node.Role == config.RoleVerifier:
		return []*config.Node{d.Node}
	case nodeconfig.WardOf(d.Node.Dir) != "":
		return nodeconfig.NodesBeside(d.Node.Dir, config.RoleVerifier)
	}
	return nil
}

// checkQuotas returns a line about the blob_quota of each local verifier.
func (d *Doctor) checkQuotas() (lines []Line) {
	for _, v := range d.localVerifiers() {
		lines = append(lines, checkQuota(v))
	}
	return lines
}

func checkQuota(v *config.Node) Line {
	const check = "blob_quota"
	usage, err := verifier.MeasureQuota(v)
	if err != nil {
		return Line{Warn, check, "not checked: " + oneLine(err), "run this as the verifier's user, or with sudo"}
	}
	found := v.ID + " has used " + usage.String()
	remedy := health.QuotaRemedy(nodeconfig.ServiceOf(v))
	switch {
	case usage.IsUsedUp():
		return Line{Fail, check, found + "; it is used up, which stops queries", remedy}
	case usage.IsFilling():
		return Line{Warn, check, found + "; it is filling up, and queries stop when it is used up", remedy}
	}
	return Line{OK, check, found, ""}
}
