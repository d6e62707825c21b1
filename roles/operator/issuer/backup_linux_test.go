package issuer

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"statnet/crypto/pki"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// TestTheIssuerServesWhileTheFolderHangs puts a pipe in the place of the mark, with which every use of the folder begins.
func TestTheIssuerServesWhileTheFolderHangs(t *testing.T) {
	o := startBackupOffice(t)
	mark := filepath.Join(o.keeper.holder.Folder().Dir, "ward.age")
	must.OK(t, os.Remove(mark))
	must.OK(t, syscall.Mkfifo(mark, 0o600))
	pipe, err := os.OpenFile(mark, os.O_RDWR, 0)
	must.OK(t, err)
	var calls sync.WaitGroup
	defer func() {
		_, _ = os.Remove(mark), pipe.Close()
		calls.Wait()
	}()

	client := wardtest.Open(t, o.Written, "gw-1").Issuer()
	calls.Add(1)
	stop := testkit.Go(t, func(ctx context.Context) error {
		return runUntilStopped(ctx, func(ctx context.Context) {
			defer calls.Done()
			o.keeper.round(ctx)
		})
	})
	const enough = 9 // for one to be refused
	ended := make(chan error, enough)
	for range enough {
		calls.Go(func() {
			_, err := client.Deposits(t.Context())
			ended <- err
		})
	}
	if err := <-ended; wire.Code(err) != wire.CodeUnavailable || !strings.Contains(err.Error(), "the backup folder: it does not answer") {
		t.Errorf("the first call that ends: %v, want a refusal", err)
	}

	gateway := wardtest.Open(t, o.Written, "gw-1").Credentials
	request, err := pki.Request(gateway.Identity, gateway.Key())
	must.OK(t, err)
	_, err = client.Renew(t.Context(), request)
	must.OK(t, err)
	must.Equal(t, o.keeper.currentReport().Saved.IsZero(), true)
	_ = stop() // it returns although the round hangs
}
