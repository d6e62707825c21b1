//go:build e2e

package ble

import (
	"os/exec"
	"strings"
	"testing"

	"statnet/lab/radio"
)

// TestAssignKeepsTheOtherLink gives a connected patch to another patient. The radio
// child and the link of the other patch stay.
func TestAssignKeepsTheOtherLink(t *testing.T) {
	t.Parallel()
	g := connected(t, radio.Config{})
	kept, moved := g.radio.Patches[0], g.radio.Patches[1]
	sessions, links, before := g.radio.Air.Counts().Sessions, kept.Counts().Connections, moved.Counts().Connections
	out, err := exec.Command(binary, "patch", "assign", "p-0003", moved.Address().String(), "--unencrypted", "--reassign", "--config", g.node.File).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "p-0002 had this patch") {
		t.Fatalf("patch assign: %v\n%s", err, out)
	}
	g.await(t, "the patch is connected again", func() bool { return moved.Counts().Connections > before })
	if s, l := g.radio.Air.Counts().Sessions, kept.Counts().Connections; s != sessions || l != links || !strings.Contains(string(out), "connected") {
		t.Errorf("%d more radio children and %d more links of the other patch, want none\n%s", s-sessions, l-links, out)
	}
	g.stop(t)
}
