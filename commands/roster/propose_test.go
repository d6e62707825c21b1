package roster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func TestADocumentOlderThanThePolicyIsRefused(t *testing.T) {
	w := newPolicyLedger(t, treating)
	old := string(policyText(w.State))
	w.do(revokeRights(grant{Querier: "dr-a"}))
	current, changed := string(policyText(w.State)), time.Unix(int64(w.State.Policy().From), 0)
	_, bare, _ := strings.Cut(old, "\n")
	for name, tt := range map[string]struct {
		document string
		saved    time.Time
		isStale  bool
	}{
		"edited after the change":         {old, changed.Add(time.Hour), true},
		"below a note":                    {"# The policy of our ward\n" + old, changed, true},
		"current":                         {current, changed.Add(-time.Hour), false},
		"current, with a note and CRLF":   {"# The policy of our ward\r\n" + strings.ReplaceAll(current, "\n", "\r\n"), changed, false},
		"no comment, saved before":        {bare, changed.Add(-time.Second), true},
		"no comment, saved at the change": {bare, changed, false},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := buildChange(w.State, PolicyChange{Document: []byte(tt.document), Saved: tt.saved}.body)
			if tt.isStale {
				wantReport(t, err, cli.Refused, "is older than the policy in force")
			} else {
				must.OK(t, err)
			}
		})
	}
}

func TestADocumentKeepsTheExpiryDate(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	handAround(t, l, made(t, l, PolicyChange{Document: policyText(l.State), For: config.Duration(time.Hour)}.body))
	l.Cut(600_000)
	same := PolicyChange{Document: policyText(l.State)}
	must.Equal(t, made(t, l, same.body).policy.To, l.State.Policy().To)
	l.Cut(3000_000)
	_, err := buildChange(l.State, same.body)
	wantReport(t, err, cli.Usage, "--for: required, because the policy ended")
}

func TestTheNextSignersCommandQuotesItsFile(t *testing.T) {
	out := Outcome{Kind: Policy, File: "USB STICK/p.json", Needed: 1}
	must.Contains(t, fmt.Sprint(out.rows().Notes), "policy approve "+cli.QuotePath(out.File)+" --key")
}
