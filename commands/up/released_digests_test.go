//go:build linux

package up

import (
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// withDigestedDrill is [withDrill] for the backup of 4ae13a3c, which has digests and a copy of its keys.
func withDigestedDrill(t *testing.T, test func(*drill)) {
	nas := filepath.Join(released.Unpack(t, "../../testdata/released-4ae13a3c-no-proofs.tar.gz"), "backup")
	lastDeposit := time.Date(2027, 1, 1, 14, 22, 32, 0, time.UTC)
	testkit.At(t, lastDeposit.Add(2*time.Minute), func(t *testing.T) {
		d := &drill{T: t, nas: nas, scratch: t.TempDir(), passphrase: string(testkit.Read(t, nas, "backup.passphrase"))}
		d.dateDeposits(lastDeposit)
		test(d)
	})
}

// TestReleasedDigestsPassARehearsal expects what the release's own rehearsal said of the computer and the gateway.
func TestReleasedDigestsPassARehearsal(t *testing.T) {
	level.SkipIfQuick(t)
	withDigestedDrill(t, func(d *drill) {
		said, err := d.rehearse(d.Context(), io.Discard)
		must.OK(d, err)
		must.Contains(d, said, "The computer would return until 2027-01-01T14:23:14Z, with its keys and 67 records")
		must.Contains(d, said, "gateway/gw-1 would return until 2027-01-01T14:22:32Z, from 5 deposits.\n") // none lacks its digest
		must.HasSuffix(d, said, "The rehearsal has passed. It has changed nothing.\n")
	})
}

func TestAReleasedDigestRevealsAnAlteredDeposit(t *testing.T) {
	withDigestedDrill(t, func(d *drill) {
		testkit.Edit(d, d.deposits()[3], func(b []byte) []byte {
			b[len(b)/2] ^= 1
			return b
		})
		said, err := d.rehearse(d.Context(), io.Discard)
		must.Equal(d, cli.CodeOf(err), cli.VerificationFailed)
		must.Contains(d, said, "05996042-000003.age is missing or damaged")
	})
}

func TestAReleasedCopyRepairsTheKeys(t *testing.T) {
	level.SkipIfQuick(t)
	withDigestedDrill(t, func(d *drill) {
		file := d.find("keys.age")[0]
		want := testkit.Read(d, file)
		must.OK(d, os.Remove(file))
		folder, _ := d.folder()
		isRepaired, err := folder.RepairKeys()
		must.OK(d, err)
		must.Equal(d, isRepaired, true)
		must.Equal(d, testkit.Read(d, file), want)
	})
}
