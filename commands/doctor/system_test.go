package doctor

import (
	"strings"
	"testing"

	"statnet/config"
	"statnet/test/testkit"
)

func TestLocalNamesAreAWarning(t *testing.T) {
	d := &Doctor{Node: &config.Node{}, Cluster: &config.Cluster{Servers: []config.Server{{Address: "s1.home.lan:7000"}}}}
	if got := d.checkHostNames(); got != nil {
		t.Errorf("without such names: %+v", got)
	}
	d.Cluster.Verifiers, d.Node.Renew.Address = []config.Verifier{{Address: "10.0.0.1:7100", Raft: "v1.local:7200"}}, "admin.local:7301"
	if got := d.checkHostNames(); len(got) != 1 || got[0].Level != Warn || !strings.HasPrefix(got[0].Found, "admin.local, v1.local: ") {
		t.Errorf("%+v, want one warning that names both hosts", got)
	}
}

func TestAVolatileJournalIsAWarning(t *testing.T) {
	const id = "etc/machine-id=0123\n"
	for _, tt := range []struct {
		name          string
		files         []string
		service, want bool
	}{
		{"in memory", []string{id, "run/log/journal/0123/"}, true, true},
		{"in memory although /var/log/journal exists", []string{id, "run/log/journal/0123/", "var/log/journal/0123/"}, true, true},
		{"on the disk", []string{id, "run/log/journal/", "var/log/journal/0123/"}, true, false},
		{"no machine id", []string{"etc/machine-id=", "run/log/journal/"}, true, false},
		{"no service", []string{id, "run/log/journal/0123/"}, false, false},
	} {
		got := (&Doctor{system: tt.service, root: machine(t, tt.files...)}).checkJournal()
		if warned := len(got) == 1 && got[0].Level == Warn; warned != tt.want {
			t.Errorf("%s: %+v, want a warning: %t", tt.name, got, tt.want)
		}
	}
	for file, want := range map[string]string{"docs/operating.md": keepJournal, "deploy/deb/nfpm.yaml": "/usr/share/statnet/journald.conf"} {
		if !strings.Contains(string(testkit.Read(t, "../../"+file)), want) {
			t.Errorf("%s lacks %q", file, want)
		}
	}
}

func TestProofsOn32BitsAreSlow(t *testing.T) {
	for _, tt := range []struct {
		role     string
		bits     int
		ceremony string
		warnings int
	}{
		{config.RoleGateway, 32, config.CeremonyAuto, 1},
		{config.RoleServer, 32, config.CeremonyAuto, 1},
		{config.RoleGateway, 64, config.CeremonyAuto, 0},
		{config.RoleGateway, 32, config.CeremonyManual, 0},
		{config.RoleQuerier, 32, config.CeremonyAuto, 0},
	} {
		d := &Doctor{Node: &config.Node{Role: tt.role}, Cluster: &config.Cluster{}, bits: tt.bits}
		d.Node.Proofs.Ceremony = tt.ceremony
		if got := d.checkWordSize(); len(got) != tt.warnings {
			t.Errorf("%+v: got %+v", tt, got)
		}
	}
}
