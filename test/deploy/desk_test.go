package deploy

import (
	"path"
	"slices"
	"strings"
	"testing"

	"statnet/commands"
	"statnet/roles/node/nodeconfig"
	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	deskUnit     = "deploy/systemd/statnet-ward-desk@.service"
	desktopEntry = "deploy/desktop/statnet.desktop"
)

// TestDeskSeesOnlyWhatItNeeds guards the list of mounts, because the desk's capability reads every file in them.
func TestDeskSeesOnlyWhatItNeeds(t *testing.T) {
	t.Chdir(root)
	o := units(t)[deskUnit]
	for name, want := range map[string]string{
		"CapabilityBoundingSet": "CAP_DAC_READ_SEARCH", "AmbientCapabilities": "CAP_DAC_READ_SEARCH",
		"RootDirectory": path.Join(nodeconfig.SystemWard, nodeconfig.DeskRoot), "InaccessiblePaths": "+/proc",
		"BindPaths": "", "ReadWritePaths": "", "LimitCORE": "0", "MemorySwapMax": "0",
		"SupplementaryGroups": nodeconfig.DeskGroup, "RuntimeDirectory": path.Base(path.Dir(nodeconfig.DeskAddressFile)),
	} {
		if got := strings.Join(o[name], " "); got != want {
			t.Errorf("%s=%s, want %s", name, got, want)
		}
	}
	var got []string
	for _, mount := range o["BindReadOnlyPaths"] {
		got = append(got, strings.TrimPrefix(strings.TrimPrefix(mount, "-"), nodeconfig.SystemWard+"/cluster/%i/"))
	}
	must.Equal(t, got, strings.Fields(`/usr/bin/statnet /usr/local/bin/statnet
		/etc/group /etc/hosts /etc/resolv.conf /etc/nsswitch.conf /etc/localtime /run/systemd/system /run/systemd/notify
		node.yaml cluster.yaml genesis.cbor root.pem node.pem node.key record.key proofs /media /run/media`))
	must.Equal(t, o["SystemCallFilter"][0], "@system-service") // the first entry decides that the list allows
	must.Equal(t, slices.Contains(o["SystemCallFilter"], "~open_by_handle_at"), true)
	must.Contains(t, string(testkit.Read(t, "deploy/systemd/statnet.sysusers")), "\ng "+nodeconfig.DeskGroup+" ")
}

func TestIconRunsACommand(t *testing.T) {
	t.Chdir(root)
	o := options(t, desktopEntry)
	cmd, args, err := commands.Root().Find(o["Exec"][1:])
	must.OK(t, err)
	must.OK(t, cmd.ParseFlags(args))
	must.Equal(t, cmd.Flags().Changed("open"), true)
	must.Equal(t, o["Terminal"], []string{"false"})
	for _, list := range []string{"deploy/deb/nfpm.yaml", "deploy/release.mk"} {
		for _, file := range []string{desktopEntry, "deploy/desktop/" + o["Icon"][0] + ".svg", deskUnit + ".d/desk.conf"} {
			if !strings.Contains(string(testkit.Read(t, list)), file) {
				t.Errorf("%s does not install %s", list, file)
			}
		}
	}
}
