package config

import (
	"cmp"
	"net"
)

// Issuer configures the online certificate issuer on an operator's machine, which enrols nodes that
// present a token and renews certificates.
type Issuer struct {
	Listen       string   `yaml:"listen" required:"true" example:"0.0.0.0:7301" doc:"host:port where nodes renew their certificates"`
	EnrolListen  string   `yaml:"enrol_listen" required:"true" example:"0.0.0.0:7302" doc:"host:port where new nodes present their token; the only listener without client certificates"`
	Address      string   `yaml:"address" example:"ca.example.org:7301" doc:"host:port of listen as others reach it. Default: listen"`
	EnrolAddress string   `yaml:"enrol_address" example:"ca.example.org:7302" doc:"host:port of enrol_listen as others reach it; tokens carry it. Default: enrol_listen"`
	Validity     Duration `yaml:"validity" example:"365d" doc:"lifetime of certificates, 1d to 3650d; a node renews its own after two thirds of it. Default: 7d, gateways 30d"`
	Dir          string   `yaml:"dir" example:"issuer" doc:"folder with ROLE.pem and ROLE.key for every role that this issuer certifies, mode 0700. Default: issuer"`
}

// On reports whether the node has an issuer.
func (i Issuer) On() bool { return i.Listen != "" || i.EnrolListen != "" }

// Renew says where a node's certificate is renewed.
type Renew struct {
	Issuer  string `yaml:"issuer" required:"true" reload:"true" example:"op-1" doc:"operator whose issuer renews this node's certificate"`
	Address string `yaml:"address" required:"true" reload:"true" example:"ca.example.org:7301" doc:"host:port of the issuer"`
}

// On reports whether the node renews its certificate.
func (r Renew) On() bool { return r.Address != "" }

// checkIssuer checks the key renew, which any role may have, and issuer and backup_dir, which only an operator may.
func (n *Node) checkIssuer(ps *Problems) {
	if n.Renew.On() {
		checkID(ps, "renew.issuer", n.Renew.Issuer, "issuer: op-1")
		checkAddress(ps, "renew.address", n.Renew.Address, "address: ca.example.org:7301", false)
	}
	if n.BackupDir != "" && !n.Issuer.On() {
		ps.addCross("backup_dir", "", "only the issuer of a ward keeps a backup folder; for this node see statnet backup")
	}
	if !n.Issuer.On() {
		return
	}
	if n.Role != RoleOperator {
		ps.addCross("issuer", "", "only an operator issues certificates; role is %s", n.Role)
	}
	i := n.Issuer
	checkRange(ps, "issuer.validity", "validity: 365d", cmp.Or(i.Validity, day), day, 3650*day) // 0 is the default
	checkAddress(ps, "issuer.listen", i.Listen, "listen: 0.0.0.0:7301", true)
	checkAddress(ps, "issuer.enrol_listen", i.EnrolListen, "enrol_listen: 0.0.0.0:7302", true)
	if i.Listen == i.EnrolListen && i.Listen != "" {
		ps.addCross("issuer.enrol_listen", "enrol_listen: 0.0.0.0:7302", "%s is the address of listen", i.EnrolListen)
	}
	for _, a := range []struct{ key, address, listen string }{{"address", i.Address, i.Listen}, {"enrol_address", i.EnrolAddress, i.EnrolListen}} {
		checkAddress(ps, "issuer."+a.key, a.address, a.key+": ca.example.org:7302", false)
		if host, _, err := net.SplitHostPort(a.listen); err == nil && a.address == "" && (host == "" || net.ParseIP(host).IsUnspecified()) {
			ps.addCross("issuer."+a.key, a.key+": ca.example.org:7302", "required, because %s cannot be dialled", a.listen)
		}
	}
}

// Reachable returns the addresses at which other nodes reach the issuer.
func (i Issuer) Reachable() (renew, enrol string) {
	return cmp.Or(i.Address, i.Listen), cmp.Or(i.EnrolAddress, i.EnrolListen)
}
