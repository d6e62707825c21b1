package config

import (
	"testing"

	"statnet/test/must"
)

func TestOnlyDepositsFalseChangesAWardsValues(t *testing.T) {
	parse := func(key string) (*Ward, error) {
		return ParseWard("ward.yaml", []byte("version: 1\nname: w.example\nhost: 127.0.0.1\ngateways: [{id: gw-1, patients: [p-1]"+key+"}]\n"))
	}
	absent, err := parse("")
	must.OK(t, err)
	must.Equal(t, absent.Gateways[0].Deposits.On(), true)
	on, err := parse(", deposits: true")
	must.OK(t, err)
	must.Equal(t, on.Values(), absent.Values())
	off, err := parse(", deposits: false")
	must.OK(t, err)
	must.Equal(t, off.Gateways[0].Deposits.On(), false)
	must.Equal(t, len(off.Values()), len(absent.Values())+1)
	_, err = parse(", deposits: never")
	must.Contains(t, err.Error(), "neither true nor false")
}
