package health

import (
	"strings"

	"statnet/internal/cli"
	"statnet/wire"
)

// DiskRemedy is what to do about the disk of a verifier.
const DiskRemedy = "free disk space; blob_quota and keep_blobs in a verifier's node.yaml limit what it stores"

// IsDiskLow reports whether the node's disk is filling up, or is full already.
func (n Node) IsDiskLow() bool { return n.Detail[wire.DiskLow] != "" }

// DiskWarning returns a sentence about the verifiers that are ok although their disks are filling up, or "" if there is none.
func (c *Cluster) DiskWarning() string {
	var ids []string
	var figures string
	for _, n := range c.Nodes {
		if n.OK() && n.IsDiskLow() {
			ids, figures = append(ids, n.ID()), n.ID()+" has "+cli.Printable(n.Detail[wire.DiskLow])
		}
	}
	if ids == nil {
		return ""
	}
	return "The disk of " + strings.Join(ids, ", ") + " is filling up: " + figures + "."
}

// diskNotes returns the warning with its remedy.
func (c *Cluster) diskNotes() []string {
	warning := c.DiskWarning()
	if warning == "" {
		return nil
	}
	return []string{"WARNING: " + warning, "next for the disk: " + DiskRemedy}
}
