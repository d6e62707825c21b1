package node_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"statnet/roles/node"
	"statnet/test/must"
	"statnet/wire"
)

func TestNamedDataComesFromAnyVerifierWithAGoodCopy(t *testing.T) {
	t.Parallel()
	good, bad := &says{blob: []byte("good")}, &says{blob: []byte("bad")}
	check := func(data []byte) error {
		if string(data) != "good" {
			return errors.New("damaged")
		}
		return nil
	}
	for _, tt := range []struct {
		name    string
		doubles []*says
		want    []byte
		err     error
	}{
		{"one has it", []*says{nil, bad, {}, good}, good.blob, nil},
		{"all lack it", []*says{{}, bad, {}, {blob: []byte("too long")}}, nil, node.ErrAbsent},
		{"one is down", []*says{{}, bad, nil, {}}, nil, node.ErrNoBlob},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := four(t, "s1", tt.doubles...).GetNamed(t.Context(), make([]byte, 32), 4, check)
			must.Is(t, err, tt.err)
			must.Equal(t, got, tt.want)
		})
	}
}

func TestASilentVerifierCostsOneTimeoutAndIsAskedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f node.Finder
		isSilent := true
		find := func(verifiers ...string) error {
			_, err := f.Find(t.Context(), verifiers, 100, func(ctx context.Context, v string) ([]byte, error) {
				if v != "v1" {
					return nil, wire.NewError(wire.CodeNotFound, "not here")
				}
				if isSilent {
					<-ctx.Done()
				}
				return []byte("data"), ctx.Err()
			})
			return err
		}
		began := time.Now()
		for range 100 {
			must.Is(t, find("v1", "v2"), node.ErrNoBlob)
		}
		must.Equal(t, time.Since(began), 3*time.Second)
		isSilent = false
		<-time.After(30 * time.Second)
		must.OK(t, find("v1", "v2"))

		isSilent = true
		must.Is(t, find("v1"), node.ErrNoBlob)
		isSilent = false
		must.OK(t, find("v1")) // it is not left out if there is no other
		must.Is(t, find(), node.ErrAbsent)
	})
}
