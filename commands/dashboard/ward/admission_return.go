package ward

import (
	"errors"
	"net/url"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/commands/dashboard/web"
	"statnet/commands/roster"
	"statnet/config"
	"statnet/internal/cli"
)

// "Admit again" gives a former resident her pseudonym back. A wrong one would merge two people for
// good, so staff type it, and no page proposes or lists the pseudonyms of former residents.

// checkReturn checks the typed pseudonym, and normalises it.
func checkReturn(typed url.Values) *mistake {
	id := strings.ToLower(web.CleanLine(typed.Get("patient")))
	switch {
	case id == "":
		return wrongAt("patient", "Her pseudonym is missing.", "")
	case !config.ValidID(id):
		return wrongAt("patient", "“"+typed.Get("patient")+"” is not a pseudonym.", "")
	}
	typed.Set("patient", id)
	return nil
}

// explainReturn words the refusal of a pseudonym that is no former resident's, or returns nil.
func explainReturn(err error, id string) *mistake {
	switch {
	case errors.Is(err, roster.ErrNeverAdmitted):
		return wrongAt("patient", "No resident has had the pseudonym "+id+".", "Check each character, and do not guess.")
	case errors.Is(err, roster.ErrStillAdmitted):
		return wrongAt("patient", "A present resident has the pseudonym "+id+".", "Check each character. A resident who was never discharged needs no admission.")
	}
	return nil
}

// hasReturned reports whether a resident was admitted more than once.
func (s *Pages) hasReturned(id string) (has bool) {
	s.ledger.View(func(state *fsm.State) {
		stays := state.StaysOf(record.PseudonymOf(state.Cluster().Name, id))
		has = len(stays) > 0 && stays[len(stays)-1].Admission > 1
	})
	return has
}

// addReturn turns the summary of an admission into that of a return.
func (out *summary) addReturn(c *roster.Change, room string) {
	past := c.Return.Admissions
	out.Heading, out.Verb = "Admit "+c.Patient+" again?", "admit again"
	if room != "" {
		out.Heading = "Admit " + c.Patient + " again, to " + nameRoom(room) + "?"
	}
	last := past[len(past)-1]
	out.Grave = "Her last stay was " + describeDates(last) + ". She was discharged at " + cli.FormatClock(last.To.Local(), "15:04") + ", from gateway " + last.Gateway +
		". Compare that with the home’s records: a wrong pseudonym merges two people for good."
	for _, r := range c.Readers {
		out.Earlier = append(out.Earlier, nameReader(r)+" may query all her earlier recordings ("+cli.Count(len(past), "stay")+"), "+describeECG(r)+".")
	}
	for _, a := range past {
		for _, r := range a.Kept {
			out.Earlier = append(out.Earlier, nameReader(r)+" may still query her stay "+describeDates(a)+", "+describeECG(r)+". That right ends on "+lastDayOf(r)+".")
		}
	}
}

func describeDates(a roster.EarlierAdmission) string {
	from := "the ward’s first day"
	if !a.From.IsZero() {
		from = a.From.Local().Format(dateLayout)
	}
	return "from " + from + " to " + a.To.Local().Format(dateLayout)
}
