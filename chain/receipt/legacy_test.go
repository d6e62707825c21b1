package receipt_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/chain/note"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/test/level"
)

// older reads a receipt from testdata/older, written under protocol versions 1 to 4. One is of a
// query that servers decrypted twice. Two have blobs: one with SAMPLEs in the ledger, and one that
// also depends on a BATCH.
func older(t testing.TB, name string) (data []byte, policy note.Policy) {
	t.Helper()
	data = orFatal(os.ReadFile(filepath.Join("testdata/older", name+".tar")))(t)
	return data, orFatal(note.ParsePolicy(orFatal(receipt.Read(bytes.NewReader(data)))(t).Policy))(t)
}

// TestOlderReceipts checks that the reports match those of the build that wrote the receipts,
// except for its count of votes and the advice about the key.
func TestOlderReceipts(t *testing.T) {
	level.SkipIfQuick(t)
	hctx := orFatal(he.New(he.Std4096()))(t)
	for _, name := range []string{"rules-1", "rules-3", "rules-4"} {
		data, policy := older(t, name)
		rep, err := receipt.Verify(bytes.NewReader(data), policy)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		keys := &checkerDouble{manifest: rep.Query.Proofs}
		r := orFatal(receipt.Read(bytes.NewReader(data)))(t)
		for i := range r.Blobs {
			less := *r
			less.Blobs = slices.Delete(slices.Clone(r.Blobs), i, i+1)
			if err := less.Reverify(orFatal(receipt.Check(&less, policy))(t), hctx, receipt.OnlyKeys(keys)); checkOf(err) != "blobs" {
				t.Errorf("%s without a blob of %d bytes: %v, want a missing blob", name, len(r.Blobs[i].Data), err)
			}
		}
		if len(r.Blobs) > 0 {
			if err := r.Reverify(rep, hctx, receipt.OnlyKeys(keys)); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		var got []string
		for _, l := range rep.Lines {
			got = append(got, "ok  "+l)
		}
		for _, w := range rep.Warnings {
			got = append(got, "WARNING: "+w)
		}
		for _, n := range rep.NotChecked {
			n, _, _ = strings.Cut(n, ", and --")
			got = append(got, "NOT CHECKED: "+n)
		}
		for _, item := range keys.items {
			switch st := item.Statement.(type) {
			case zk.AnswerStatement:
				for i, p := range st.Pseudonyms {
					got = append(got, fmt.Sprintf("proven: %s encrypts what patient %x had from %x to %x", st.Gateway, p[:4], st.Start[i][:4], st.End[i][:4]))
				}
			case zk.KeySwitchStatement:
				got = append(got, fmt.Sprintf("proven: server %d opens %x", st.Server, st.Octx[:4]))
			}
		}
		want := strings.TrimSpace(string(orFatal(os.ReadFile(filepath.Join("testdata/older", name+".txt")))(t)))
		if got := strings.Join(got, "\n"); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, want)
		}
	}
}

// TestOlderReceiptsAreWhole removes one record at a time. The receipt must be refused, or give the
// same report if the record decided nothing: votes, servers' sums and shares that others replaced,
// upgrades, and a patient's commitments from before a new disk.
func TestOlderReceiptsAreWhole(t *testing.T) {
	level.SkipIfQuick(t)
	spare := func(e record.Envelope) bool {
		s, sample := e.Payload.(*record.Sample)
		return sample && len(s.Anew) > 0 || slices.Contains([]record.Type{record.TypeCut, record.TypeVerdict, record.TypeAggregate, record.TypeKeySwitch, record.TypeRoster}, e.Type)
	}
	names := []string{"rules-4", "rules-3", "rules-1"}
	if level.Quick() {
		names = names[:1]
	}
	for _, name := range names {
		data, policy := older(t, name)
		r := orFatal(receipt.Read(bytes.NewReader(data)))(t)
		r.Blobs = nil // a receipt may be without
		sign(t, r, policy)
		everyRecordCounts(t, r, policy, spare)
	}
}
