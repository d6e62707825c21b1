package up

import (
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// foundedOnFiles returns a founded ward whose gateway reads a file.
func foundedOnFiles(t *testing.T) *ward {
	t.Helper()
	described, err := config.ParseWard("study.yaml", []byte("version: 1\nname: study.example\nverifiers: [{id: v1, host: a}]\nservers: [{id: s1, host: a}]\n"+
		"gateways: [{id: gw, patches: [{id: f, patient: a, source: {kind: rr, file: a.txt}}]}]\n"))
	must.OK(t, err)
	return &ward{Ward: described, dir: t.TempDir()}
}

func TestAFoundedQueryBeginsNoEarlierThanLateProofs(t *testing.T) {
	const day = 24 * hour
	l := fsmtest.Keyed(t, fsmtest.Options{})
	from, manifest := l.NowMS/1000/hour*hour-3*day, fsmtest.Digest("keys")
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: manifest[:], From: from}))
	queries, cautions := foundedOnFiles(t).foundedQueries(study{state: l.State, created: from + day})
	must.Equal(t, queries["dr-a"][0].window.From, from)
	must.Contains(t, strings.Join(cautions, "\n"), "proofs begin at "+formatUnix(from))

	queries, cautions = foundedOnFiles(t).foundedQueries(study{state: l.State, created: from - day})
	must.Equal(t, len(queries["dr-a"]), 0)
	must.Contains(t, strings.Join(cautions, "\n"), "proofs begin at")
}
