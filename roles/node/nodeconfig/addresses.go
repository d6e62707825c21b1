package nodeconfig

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"statnet/config"
)

// FoundedAddresses returns the addresses that the founding gave to the machine whose folder of statnet up
// holds nodeDir, or nil if there is no such folder. It reads no other node's files, which a service may not.
func FoundedAddresses(nodeDir string) []string {
	ward := WardOf(nodeDir)
	if ward == "" {
		return nil
	}
	link, _ := os.Readlink(filepath.Join(ward, OperatorLink)) // WardOf has read it
	w, err := config.ReadWard(filepath.Join(ward, ClusterDir, "ward.yaml"))
	if err != nil || !w.IsFounding() {
		return nil
	}
	machineOf := func(host, address string) string { return strings.ToLower(cmp.Or(host, config.HostOf(address))) }
	byMachine, machine := map[string][]string{}, ""
	add := func(host string, addresses ...string) {
		m := machineOf(host, addresses[0])
		byMachine[m] = append(byMachine[m], addresses...)
	}
	for _, v := range w.Verifiers {
		add(v.Host, v.Address, v.Raft)
	}
	for _, s := range w.Servers {
		add(s.Host, s.Address)
	}
	for _, o := range w.Operators {
		add(o.Host, o.Address)
		if o.ID == filepath.Base(link) {
			machine = machineOf(o.Host, o.Address)
		}
	}
	return byMachine[machine]
}
