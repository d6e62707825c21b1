package config

import "testing"

func TestTheStandbyIsTheNextServer(t *testing.T) {
	servers := []Server{{ID: "s1"}, {ID: "s4"}, {ID: "s3"}}
	for _, tt := range []struct {
		servers    int
		home, want string
	}{{3, "s1", "s4"}, {3, "s3", "s1"}, {3, "s2", ""}, {1, "s1", ""}} {
		c := &Cluster{Servers: servers[:tt.servers]}
		if got, ok := c.StandbyOf(tt.home); got.ID != tt.want || ok != (tt.want != "") {
			t.Errorf("%+v: got %q, %t", tt, got.ID, ok)
		}
	}
}
