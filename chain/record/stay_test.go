package record

import (
	"slices"
	"testing"

	"statnet/test/must"
)

func stay(p byte, gateway string, from, to uint64, access Access) Stay {
	return Stay{Patient: Pseudonym{p}, Gateway: gateway, From: from, To: to, Access: access}
}

func omission(p byte, from, to uint64, cause Cause) Omission {
	return Omission{Patient: Pseudonym{p}, From: from, To: to, Cause: cause}
}

func queryWith(stays ...Stay) *Query {
	q := dayQuery()
	q.Stays = stays
	return q
}

func answerWith(outcome AnswerOutcome, omissions ...Omission) *Answer {
	return &Answer{QueryID: Hash{1}, Outcome: outcome, HomeServer: "server/s1", Omissions: omissions}
}

func tallyWith(without ...Gap) *Tally {
	return &Tally{Body: TallyBody{QueryID: Hash{1}, Attempt: AttemptTotal, Patients: []byte{1}, Gateways: 1, Servers: []byte{1}, Without: without}}
}

// payloadsWithStays returns a record for each key of protocol version 7.
func payloadsWithStays() []Payload {
	return []Payload{
		queryWith(stay(1, "gw-1", 3600, 4200, GrantedFormer), stay(1, "gw-2", 4200, 7200, NoRight), stay(2, "", 3600, 7200, NotAdmitted)),
		answerWith(DeclinedNoData, omission(1, 3600, 4200, CauseLost), omission(1, 4200, 4500, CauseNoBeats)),
		tallyWith(gap(1, 3600, 4200), gap(1, 4200, 4500)),
	}
}

func TestStaysOfAQuery(t *testing.T) {
	for name, tt := range map[string]struct {
		stays []Stay
		good  bool
	}{
		"stays that touch":           {[]Stay{stay(1, "gw-1", 3600, 4200, Granted), stay(1, "gw-2", 4200, 7200, Granted)}, true},
		"two patients at one time":   {[]Stay{stay(1, "gw-1", 3600, 7200, Granted), stay(2, "gw-1", 3600, 4200, Granted)}, true},
		"an unread stay overlaps":    {[]Stay{stay(1, "gw-1", 3600, 4200, BeforeUpgrade), stay(1, "gw-2", 3600, 7200, Granted)}, true},
		"covered stays overlap":      {[]Stay{stay(1, "gw-1", 3600, 4500, Granted), stay(1, "gw-2", 4200, 7200, GrantedFormer)}, false},
		"overlap behind an unread":   {[]Stay{stay(1, "gw-1", 3600, 7200, Granted), stay(1, "gw-2", 3900, 4200, NoRight), stay(1, "gw-3", 4200, 4500, Granted)}, false},
		"times out of order":         {[]Stay{stay(1, "gw-1", 4200, 4500, NoRight), stay(1, "gw-2", 3600, 3900, NoRight)}, false},
		"patients out of order":      {[]Stay{stay(2, "gw-1", 3600, 3900, Granted), stay(1, "gw-1", 4200, 4500, Granted)}, false},
		"empty":                      {[]Stay{stay(1, "gw-1", 3900, 3900, Granted)}, false},
		"before the window":          {[]Stay{stay(1, "gw-1", 3300, 3900, Granted)}, false},
		"behind the window":          {[]Stay{stay(1, "gw-1", 3600, 7500, Granted)}, false},
		"off the grain":              {[]Stay{stay(1, "gw-1", 3600, 3901, Granted)}, false},
		"no gateway":                 {[]Stay{stay(1, "", 3600, 3900, Granted)}, false},
		"a path as the gateway":      {[]Stay{stay(1, "gateway/gw-1", 3600, 3900, Granted)}, false},
		"not admitted":               {[]Stay{stay(1, "", 3600, 7200, NotAdmitted)}, true},
		"not admitted, at a gateway": {[]Stay{stay(1, "gw-1", 3600, 7200, NotAdmitted)}, false},
		"not admitted, at no id":     {[]Stay{stay(1, "?", 3600, 7200, NotAdmitted)}, false},
		"unknown access":             {[]Stay{stay(1, "gw-1", 3600, 7200, NotAdmitted+1)}, false},
	} {
		judged(t, name, queryWith(tt.stays...), tt.good)
	}
}

func TestSpansFollowTheStays(t *testing.T) {
	q := queryWith(stay(1, "gw-1", 3600, 4500, Granted), stay(1, "gw-2", 4500, 6000, GrantedFormer), stay(1, "gw-1", 6600, 7200, NoRight), stay(3, "", 3600, 7200, NotAdmitted))
	q.Without = []Gap{gap(1, 3900, 4200), gap(1, 5700, 6900)}
	must.Equal(t, q.Spans(Pseudonym{1}), []Span{{3600, 3900}, {4200, 4500}, {4500, 5700}})
	must.Equal(t, q.Spans(Pseudonym{2}), []Span{q.Window()})
	must.Equal(t, len(q.Spans(Pseudonym{3})), 0)
}

func TestOmissionsOfAnAnswer(t *testing.T) {
	lost := omission(1, 3600, 4200, CauseLost)
	for name, tt := range map[string]struct {
		a    *Answer
		good bool
	}{
		"omissions that touch":  {answerWith(DeclinedNoData, lost, omission(1, 4200, 4500, CauseNoBeats)), true},
		"two patients":          {answerWith(DeclinedNoData, lost, omission(2, 3600, 4200, CauseErased)), true},
		"omissions overlap":     {answerWith(DeclinedNoData, lost, omission(1, 3900, 4500, CauseErased)), false},
		"patients out of order": {answerWith(DeclinedNoData, lost, omission(0, 4200, 4500, CauseErased)), false},
		"empty":                 {answerWith(DeclinedNoData, omission(1, 3600, 3600, CauseLost)), false},
		"off the grain":         {answerWith(DeclinedNoData, omission(1, 3601, 4200, CauseLost)), false},
		"no cause":              {answerWith(DeclinedNoData, omission(1, 3600, 4200, 0)), false},
		"unknown cause":         {answerWith(DeclinedNoData, omission(1, 3600, 4200, CauseNoBeats+1)), false},
		"declined by policy":    {answerWith(DeclinedPolicy, lost), false},
	} {
		judged(t, name, tt.a, tt.good)
	}
	a := answerWith(DeclinedNoData, lost, omission(2, 3600, 4200, CauseNotCommitted))
	must.Equal(t, a.Withholds(Pseudonym{1}, Span{3600, 4200}), true)
	must.Equal(t, a.Withholds(Pseudonym{1}, Span{3600, 4500}), false)
	must.Equal(t, a.Withholds(Pseudonym{2}, Span{3600, 4200}), false)
	must.Equal(t, a.Withholds(Pseudonym{3}, Span{3600, 4200}), false)
}

func TestSegmentsOfATally(t *testing.T) {
	judged(t, "segments that touch", tallyWith(gap(1, 3600, 4200), gap(1, 4200, 4500), gap(2, 3600, 3900)), true)
	judged(t, "segments that overlap", tallyWith(gap(1, 3600, 4200), gap(1, 3900, 4500)), false)
	judged(t, "patients out of order", tallyWith(gap(2, 3600, 4200), gap(1, 4200, 4500)), false)
	judged(t, "an empty segment", tallyWith(gap(1, 3600, 3600)), false)
}

// FuzzSpanArithmetic compares Join and Subtract with the instants that the spans contain. Each two bytes
// are a span, and the others are subtracted from the first.
func FuzzSpanArithmetic(f *testing.F) {
	f.Add([]byte{0, 9})
	f.Add([]byte{0, 9, 0, 9})
	f.Add([]byte{2, 9, 7, 12, 0, 3, 5, 6})
	f.Add([]byte{0, 20, 2, 10, 4, 6, 10, 12}) // nested, and touching
	f.Add([]byte{5, 5, 9, 3, 1, 2, 2, 2})     // empty
	f.Fuzz(func(t *testing.T, data []byte) {
		var spans []Span
		for ; len(data) >= 2; data = data[2:] {
			spans = append(spans, Span{uint64(data[0]), uint64(data[1])})
		}
		if spans == nil {
			return
		}
		joined, rest := Join(spans), Subtract(spans[0], spans[1:]...)
		for at := range uint64(256) {
			in := func(all []Span) bool {
				return slices.ContainsFunc(all, func(s Span) bool { return s.Contains(Span{at, at + 1}) })
			}
			if in(joined) != in(spans) || in(rest) != (in(spans[:1]) && !in(spans[1:])) {
				t.Fatalf("%v: the union %v or the rest %v is wrong at %d", spans, joined, rest, at)
			}
		}
		for _, out := range [][]Span{joined, rest} {
			for i, s := range out {
				if s.Empty() || i > 0 && s.From <= out[i-1].To {
					t.Fatalf("%v: %v is not ascending and apart", spans, out)
				}
			}
		}
	})
}
