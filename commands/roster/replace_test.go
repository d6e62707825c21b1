package roster

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

func replacesS3() *wire.JoinRequest {
	return asks("server/s4", func(j *wire.JoinRequest) { j.Replaces, j.Address = "s3", "s4.example:7000" })
}

// TestAServerIsReplacedByName in any order of approvals, and only with the last one.
func TestAServerIsReplacedByName(t *testing.T) {
	officer := officerKey(t, "officer/dpo-1")
	for _, order := range [][]string{{"server/s1", "server/s2", "operator/op-1"}, {"operator/op-1", "server/s2", "server/s1"}} {
		l, j := fsmtest.New(t, fsmtest.Options{Approvals: 1}), replacesS3()
		for i, signer := range order {
			var keys []string
			if signer == "operator/op-1" {
				keys = []string{officer}
			}
			out, err := terminalOf(t, l, signer).approveName(t, j, true, j.Fingerprint(), keys...)
			last := i == len(order)-1
			if err != nil || (out.Leaf != nil) != last || l.State.IsMember("server/s4") != last || l.State.IsMember("server/s3") == last {
				t.Fatalf("%v, approval %d: %+v, %v", order, i+1, out, err)
			}
			if notes := strings.Join(out.rows().Notes, "\n"); !last && !strings.Contains(notes, order[len(order)-1]) {
				t.Errorf("%v, approval %d says %q, want it to name the last signer", order, i+1, notes)
			}
		}
	}
}

// TestAReplacementSaysWhatIsMissing checks that operators and officers cannot stand in for servers,
// nor servers and operators for officers.
func TestAReplacementSaysWhatIsMissing(t *testing.T) {
	l, j := fsmtest.New(t, fsmtest.Options{Approvals: 1}), replacesS3()
	s1 := terminalOf(t, l, "server/s1")
	if _, err := s1.approveName(t, j, false, ""); cli.CodeOf(err) != cli.Usage || len(j.Approvals) > 0 {
		t.Fatalf("the preview: %v, %d signatures", err, len(j.Approvals))
	}
	for _, want := range []string{"server/s4 WILL HOLD KEY SHARES", "key is RETIRED", keyOf("server/s4"), "gateway/gw-3: moves from server/s3 to server/s4", "2 of server/s1, server/s2, on that server's machine"} {
		if !strings.Contains(s1.shown.String(), want) {
			t.Errorf("the preview lacks %q:\n%s", want, &s1.shown)
		}
	}
	for _, stranger := range []string{"server/s3", "verifier/v1"} {
		if _, err := terminalOf(t, l, stranger).approveName(t, j, true, j.Fingerprint()); cli.CodeOf(err) != cli.NotAuthorised {
			t.Errorf("%s approves: %v, want exit code 4", stranger, err)
		}
	}
	var out *Outcome
	for _, signer := range []string{"operator/op-1", "operator/op-2", "server/s1", "server/s1", "server/s2"} {
		var err error
		if out, err = terminalOf(t, l, signer).approveName(t, j, true, j.Fingerprint()); err != nil || out.Leaf != nil {
			t.Fatalf("%s approves without an officer: %+v, %v", signer, out, err)
		}
	}
	if notes := strings.Join(out.rows().Notes, "\n"); len(out.Missing) != 1 || !strings.Contains(notes, "on an operator's machine: sudo statnet roster approve s4 --fingerprint FINGERPRINT --yes --officer-key KEY") {
		t.Errorf("missing = %+v, notes = %q; want an officer", out.Missing, notes)
	}
}

// TestAServerIsReplacedByFile checks a replacement whose file an officer signs with policy approve.
func TestAServerIsReplacedByFile(t *testing.T) {
	t.Chdir(t.TempDir())
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	op := ledgerIn(l, "operator/op-1")
	c, err := parseReplacement("old=s3,new=s4,record_key=" + keyOf("server/s4"))
	if err == nil {
		_, err = propose(t.Context(), op, "s4.json", c.body)
	}
	must.OK(t, err)
	address := l.Cluster.Servers[2].Address
	for i, signer := range []string{"officer/dpo-1", "server/s1", "operator/op-1", "server/s2"} {
		on := op
		if strings.HasPrefix(signer, serverPrefix) {
			on = ledgerIn(l, signer)
		}
		if out, err := approveFile(t.Context(), on, "s4.json", review{consent: consent{fsmtest.Signer(signer), true, io.Discard}}, nil); err != nil || (out.Leaf != nil) != (i == 3) {
			t.Fatalf("%s signs: %+v, %v", signer, out, err)
		}
	}
	if s, ok := l.State.Cluster().Server("s4"); !ok || s.Address != address {
		t.Errorf("s4 is %+v, want it at %s", s, address)
	}
}

func FuzzParseReplacement(f *testing.F) {
	f.Add("old=s3,new=s4,address=a:1,record_key=" + strings.Repeat("ab", 32))
	f.Add("old=s3,new=s4,new=s5")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := parseReplacement(text)
		if err != nil {
			return
		}
		if again, err := parseReplacement(fmt.Sprintf("old=%s,new=%s,address=%s,record_key=%x", c.Old, c.New, c.Address, c.Key)); err != nil || again != c {
			t.Errorf("%q reads back as %+v, %v; want %+v", text, again, err, c)
		}
	})
}
