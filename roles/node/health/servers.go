package health

import (
	"fmt"
	"slices"
	"strings"

	"statnet/config"
	"statnet/internal/cli"
)

// standbyRemedy continues the remedy of a gateway whose home server is stopped, if its standby runs.
func (c *Cluster) standbyRemedy(gateway Node) string {
	roster := config.Cluster{Servers: c.servers}
	standby, ok := roster.StandbyOf(gateway.AwaitedServer())
	if !ok || slices.Contains(c.stoppedIDs(config.RoleServer), standby.ID) {
		return ""
	}
	return "; it moves to " + standby.ID + " within a minute, unless it is off or cannot reach it"
}

// decryptionsNote says how long the collective key lasts while a server is stopped. It returns ""
// if all servers run, or no verifier reports a key.
func (c *Cluster) decryptionsNote() string {
	stopped := c.stoppedIDs(config.RoleServer)
	left := c.newestVerifier().Detail[ledgerDecryptions]
	if len(stopped) == 0 || left == "" {
		return ""
	}
	return fmt.Sprintf("The collective key has %s left, and cannot be renewed without %s. Patient trends need no such decryption.",
		cli.Count(int(parseNumber(left)), "decryption"), strings.Join(stopped, ", "))
}
