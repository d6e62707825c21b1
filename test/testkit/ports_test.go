package testkit

import (
	"net"
	"testing"

	"statnet/test/must"
)

// Linux chooses among 7,000 ports: of 400 that nothing holds, eleven come twice.
func TestNoAddressIsGivenTwice(t *testing.T) {
	given := map[string]bool{}
	for range 400 {
		address := Address(t)
		if given[address] {
			t.Fatalf("%s was given twice", address)
		}
		given[address] = true
	}
}

func TestAnAddressRefusesUntilANodeListens(t *testing.T) {
	address := Address(t)
	for range 2 { // the node starts again
		if c, err := net.Dial("tcp", address); err == nil {
			_ = c.Close()
			t.Fatalf("%s answers, and nobody listens", address)
		}
		l, err := net.Listen("tcp", address)
		must.OK(t, err)
		must.OK(t, l.Close())
	}
}
