package config

import (
	"errors"
	"net"
	"net/netip"
	"regexp"
)

var (
	hostForm = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.-]{0,253}$`)
	zoneForm = regexp.MustCompile(`^[A-Za-z0-9_.-]*$`)
)

// CheckAddress returns an error unless address is a DNS name or an IP address that can be dialled,
// followed by a port. It is for addresses that enter a running cluster. The check of cluster.yaml
// accepts any host, and cannot become stricter, because stored ledgers must replay.
func CheckAddress(address string) error {
	if err := addressError(address, false); err != nil {
		return err
	}
	host, _, _ := net.SplitHostPort(address)
	if ip, err := netip.ParseAddr(host); err == nil && zoneForm.MatchString(ip.Zone()) || hostForm.MatchString(host) {
		return nil
	}
	return errors.New("the host must be a DNS name or an IP address")
}
