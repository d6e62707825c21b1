package up

import (
	"bytes"
	"strings"

	"path/filepath"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
)

// unrestoredText says what the former computer may have had besides its nodes, which no backup holds. created is the
// roster of cluster.yaml, and now that of the restored ledger.
func (w *ward) unrestoredText(o options, created, now *config.Cluster) string {
	operator := w.Operators[0].ID
	notices := "This computer sends no notices of silent patches. Put the watch's URL files back, and start it: statnet notify" +
		configFlag(filepath.Join(o.dir, nodeconfig.OperatorLink, provision.NodeFile))
	if o.services {
		notices = "On a new computer the service that sends notices of silent patches is disabled. Put its URL files and /etc/default/statnet-notify back, then: " +
			"sudo systemctl enable --now " + nodeconfig.Service{Command: "notify", ID: operator}.WardUnit()
	}
	lines := []string{"The restore has not brought back everything:", notices}
	if o.services && len(o.staff) == 0 {
		lines = append(lines, "On a new computer the desk is off. If staff used it: sudo statnet up --desk USER")
	}
	if ids := createdOnComputer(created, now, config.RoleQuerier); len(ids) > 0 {
		lines = append(lines, "If the folder of "+strings.Join(ids, ", ")+" was still on the former computer, it is lost with its results and notes. "+
			"The doctor restores her own file (statnet restore FILE), or enrols again (statnet token create --role querier --id "+ids[0]+").")
	}
	if ids := createdOnComputer(created, now, config.RoleGateway); len(ids) > 0 {
		lines = append(lines, "If the folder of "+strings.Join(ids, ", ")+" was still on the former computer, it needs the gateway's own file: statnet restore FILE")
	}
	lines = append(lines, "The root key, the officers' keys and the folders of nodes that were enrolled into "+
		cli.QuotePath(filepath.Join(o.dir, nodeconfig.ClusterDir))+" are in no backup of the ward.")
	return strings.Join(lines, "\n  ")
}

// createdOnComputer returns the ids of a role's members that still have the key with which up created their folder.
func createdOnComputer(created, now *config.Cluster, role string) (ids []string) {
	for _, m := range now.Members() {
		if key, _ := created.RecordKey(m.Path()); m.Role == role && bytes.Equal(key, m.RecordKey) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}
