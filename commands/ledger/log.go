package ledger

import (
	"encoding/hex"
	"fmt"
	"math/bits"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
)

// Line is one record of `statnet ledger log`.
type Line struct {
	Index       uint64 `json:"index"`
	Type        string `json:"type"`
	Signer      string `json:"signer"`
	Query       string `json:"query,omitempty"` // first 8 bytes
	Summary     string `json:"summary,omitempty"`
	cli.Marking        // of a QUERY: how its result must be handled
}

// describeLeaf decodes a leaf and returns its line in the log and its envelope.
func describeLeaf(index uint64, leaf []byte) (Line, record.Envelope, error) {
	e, err := record.Decode(leaf)
	if err != nil {
		return Line{}, e, fmt.Errorf("leaf %d: %w", index, err)
	}
	l := Line{Index: index, Type: e.Type.String(), Signer: e.Signer, Summary: summarisePayload(e.Payload)}
	if id := e.QueryID(); id != (record.Hash{}) {
		l.Query = hex.EncodeToString(id[:8])
	}
	return l, e, nil
}

// summaryIn returns the summary for an output format. Only a table has the word for a query's statistic.
func (l Line) summaryIn(format cli.Format) string {
	statistic, rest, ok := strings.Cut(l.Summary, " of ")
	if !ok || format != cli.Table {
		return l.Summary
	}
	return config.Word(statistic) + " of " + rest
}

// marking marks a QUERY whose result is individual-level data.
func (l *Ledger) marking(e record.Envelope) cli.Marking {
	asked, ok := e.Payload.(*record.Query)
	if !ok {
		return cli.Marking{}
	}
	individual := asked.Cohort == ""
	l.View(func(s *fsm.State) {
		if q := s.PeekQuery(e.QueryID()); q != nil && q.Individual {
			individual = true
		}
	})
	return cli.Mark(individual)
}

// selectRecords passes each record from index from onwards to choose, and returns the first count
// values that it accepts.
func selectRecords[T any](l *Ledger, from uint64, count int, choose func(Line, record.Envelope) (T, bool)) ([]T, error) {
	out := []T{}
	for i := from; i < l.Signed.Size && len(out) < count; i++ {
		leaf, err := l.Leaf(i)
		if err != nil {
			return nil, err
		}
		x, e, err := describeLeaf(i, leaf)
		if err != nil {
			return nil, err
		}
		x.Marking = l.marking(e)
		if chosen, ok := choose(x, e); ok {
			out = append(out, chosen)
		}
	}
	return out, nil
}

func summarisePayload(p record.Payload) string {
	switch p := p.(type) {
	case *record.Genesis:
		text := fmt.Sprintf("%s, n=%d f=%d q=%d", p.Name, p.N, p.F, p.Q)
		if p.Previous != nil {
			text += ", follows " + p.Previous.Origin
		}
		return text
	case *record.Query:
		return fmt.Sprintf("%s of %s, %s to %s, %s", p.Statistic, strings.TrimPrefix(string(p.Params), "v1 "), formatTime(p.From), formatTime(p.To), p.Purpose)
	case *record.Answer:
		if p.Declined() {
			return "declined: " + (record.ExcludedDeclined + record.Code(p.Outcome)).String()
		}
		return cli.Count(len(p.Parts), "ciphertext") + ", " + cli.Count(p.Patients(), "patient")
	case *record.Verdict:
		return fmt.Sprintf("phase %d: %s", p.Phase, summariseVerdict(p))
	case *record.Aggregate:
		return fmt.Sprintf("attempt %d, active servers %v", p.Attempt, p.Active)
	case *record.KeySwitch:
		return fmt.Sprintf("share %x", p.Share[:8])
	case *record.Result:
		return fmt.Sprintf("%s, %d excluded", cli.Count(p.Participants, "participant"), len(p.Excluded))
	case *record.Close:
		return p.Outcome.String()
	case *record.KeyGen:
		return fmt.Sprintf("epoch %d round %d set %#x", p.Epoch, p.Round, p.Set)
	case *record.Cut:
		return cli.Count(len(p.Claims), "clock")
	case *record.Sample:
		return fmt.Sprintf("%s, %s", formatTime(p.Epoch*record.WindowGrain), cli.Count(len(p.Patients), "patient"))
	case *record.Batch:
		text := fmt.Sprintf("%d SAMPLEs accepted", p.Body.Count)
		if len(p.Body.Keys) > 0 {
			text = "key shares checked"
			for _, k := range p.Body.Keys {
				text += fmt.Sprintf(", leaf %d: %s", k.Leaf, k.Code)
			}
		}
		for _, r := range p.Body.Refused {
			text += fmt.Sprintf(", refused %s of %s: %s", formatTime(r.Epoch*record.WindowGrain), r.Gateway, r.Code)
		}
		return text
	case *record.Tally:
		n := 0
		for _, b := range p.Body.Patients {
			n += bits.OnesCount8(b)
		}
		return fmt.Sprintf("%s of %s, decrypted by servers %v", cli.Count(n, "patient"), cli.Count(p.Body.Gateways, "gateway"), p.Body.Servers)
	case *record.End:
		return p.Body.Outcome.String()
	case *record.Roster:
		return summariseRoster(&p.Body)
	case *record.Policy:
		return "proposed at " + formatTime(p.Body.From)
	case *record.Evidence:
		return "against " + p.Accused
	}
	return ""
}

func summariseRoster(b *record.RosterBody) string {
	switch b.Kind {
	case record.RosterVerifiers:
		return cli.Count(len(b.Verifiers), "verifier")
	case record.RosterProtocol:
		return fmt.Sprintf("protocol version %d", b.Rules)
	case record.RosterProofs:
		return fmt.Sprintf("proof keys %x, from %s", b.Manifest[:8], formatTime(b.From))
	case record.RosterServer:
		return fmt.Sprintf("%s at %s replaces %s", b.Replace.New, b.Replace.Address, b.Replace.Old)
	}
	var out []string
	for _, m := range b.Added {
		out = append(out, "+"+m.Path)
	}
	for _, path := range b.Removed {
		out = append(out, "-"+path)
	}
	for _, m := range b.Moved {
		out = append(out, m.Path+" at "+m.Address)
	}
	return strings.Join(out, ", ")
}

func summariseVerdict(v *record.Verdict) string {
	count := map[record.Code]uint64{}
	for _, r := range v.Items {
		count[r.Code] += r.Count
	}
	text := ""
	for c := record.CodeValid; c <= record.CodePolicy; c++ {
		if count[c] > 0 {
			text += fmt.Sprintf("%d %s ", count[c], c)
		}
	}
	return text
}

func formatTime(s uint64) string { return time.Unix(int64(s), 0).UTC().Format("2006-01-02 15:04") }
