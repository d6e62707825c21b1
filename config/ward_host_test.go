package config

import (
	"testing"

	"statnet/test/must"
)

func TestAMoveMapsOnlyTheWardsComputer(t *testing.T) {
	for _, tt := range []struct {
		move                  WardMove
		address, dial, listen string
	}{
		{WardMove{}, "192.0.2.10:7101", "192.0.2.10:7101", "192.0.2.10:7101"},
		{WardMove{"", "192.0.2.57"}, ":7101", ":7101", ":7101"},
		{WardMove{"192.0.2.10", "192.0.2.57"}, "192.0.2.10:7101", "192.0.2.57:7101", "192.0.2.57:7101"},
		{WardMove{"192.0.2.10", "192.0.2.57"}, "192.0.2.100:7101", "192.0.2.100:7101", "192.0.2.100:7101"},
		{WardMove{"192.0.2.10", "ward.home.lan"}, "192.0.2.10:7101", "ward.home.lan:7101", "0.0.0.0:7101"},
		{WardMove{"ward.home.lan", "2001:db8::1"}, "ward.home.lan:7101", "[2001:db8::1]:7101", "[2001:db8::1]:7101"},
	} {
		must.Equal(t, [2]string{tt.move.Dial(tt.address), tt.move.Listen(tt.address)}, [2]string{tt.dial, tt.listen})
	}
}

func TestWardHostIsAHostWithoutAPort(t *testing.T) {
	for host, isValid := range map[string]bool{"192.0.2.57": true, "ward.home.lan": true, "192.0.2.57:7000": false, "0.0.0.0": false} {
		_, err := ParseNode("node.yaml", []byte("version: 1\nrole: querier\nid: dr-a\nward_host: \""+host+"\"\n"))
		must.Equal(t, err == nil, isValid)
	}
}
