package ward

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"statnet/commands/roster"
	"statnet/config"
	"statnet/roles/node/numbered"
	"statnet/roles/querier/report/names"
)

const dateLayout = "2 January 2006"

// summary is a change in the staff's words. Only its rooms do not come from the policy that is signed.
type summary struct {
	Heading string
	Verb    string // of the button
	TakeOff string // what the resident must no longer wear; "" if she is new
	Grave   string // what cannot be undone, or leaves her unrecorded
	Facts   []string
	Earlier []string // who may query the earlier recordings of a resident who returns
}

// summarise words a change. who is the resident as this computer knows her, and room is the form's.
func summarise(c *roster.Change, who names.Person, room string) summary {
	whom := nameResident(c.Patient, who)
	out := summary{TakeOff: cmp.Or(joinStraps(c.Returned), "any old strap")} // the policy does not know a patch of her own
	switch c.Action {
	case roster.Admit:
		out = summariseAdmission(c, room)
	case roster.ChangePatch:
		out.Heading, out.Verb = "Change the strap of "+whom+"?", "change the strap"
		if c.Lent != numbered.None {
			out.Facts = []string{"Nothing is recorded until the page tells you to put on " + c.Lent.ForStaff() + "."}
		}
	case roster.Move:
		out.Heading, out.Verb = "Move "+whom+" to "+cmp.Or(nameRoom(room), "gateway "+c.Gateway)+"?", "move"
		gets := "She moves to gateway " + c.Gateway + "."
		if c.Lent != numbered.None {
			gets = "She gets " + c.Lent.ForStaff() + ", at gateway " + c.Gateway + "."
		}
		out.Facts = []string{gets, "Her doctors stay the same.", "Up to five minutes after the move are missing from results and notices."}
	case roster.Discharge:
		out.Heading, out.Verb = "Discharge "+whom+"?", "discharge"
		out.Grave = "Her heart is then no longer recorded."
		out.Facts = slices.Concat([]string{adviseOnPseudonym(c.Patient)}, describeFormerReaders(c.Readers), []string{"Nothing is erased."})
		return out
	}
	if c.Lent == numbered.None {
		out.Grave = strings.TrimSpace(out.Grave + " She gets no strap, so nothing is recorded unless the operator has assigned her a patch of her own.")
	}
	return out
}

func summariseAdmission(c *roster.Change, room string) summary {
	out := summary{Heading: "Admit " + nameNewcomer(c, room) + "?", Verb: "admit"}
	var doctors []string
	for _, r := range c.Readers {
		if r.ECG || !config.IsWatch(r.ID) { // a watch needs no ECG
			doctors = append(doctors, r.ID+", "+describeECG(r))
		}
	}
	number := "none"
	if c.Lent != numbered.None {
		number = joinNumbers([]numbered.Patch{c.Lent}, "")
	}
	out.Facts = []string{"Strap: " + number + ", at gateway " + c.Gateway + ".", "Doctors: " + cmp.Or(strings.Join(doctors, "; "), "none") + "."}
	isWarned := slices.ContainsFunc(c.Readers, func(r roster.Reader) bool { return config.IsWatch(r.ID) }) // with the cause
	if !c.IsWatched && !isWarned {
		out.Facts = append(out.Facts, "Notices about dangerous findings: off; the operator can set them up.")
	}
	if len(c.Cohorts) > 0 {
		out.Facts = append(out.Facts, "She counts in the statistics of the group "+strings.Join(c.Cohorts, " and ")+".")
	}
	if c.Lent != numbered.None {
		out.Facts = append(out.Facts, "Do not put the strap on yet.")
	}
	if c.Return != nil {
		out.addReturn(c, room)
	}
	return out
}

// nameNewcomer names a resident who is not admitted yet. Her pseudonym may still go to another one.
func nameNewcomer(c *roster.Change, room string) string {
	if room == "" {
		return c.Patient
	}
	return "the resident in " + nameRoom(room)
}

func describeFormerReaders(readers []roster.Reader) (sentences []string) {
	for _, r := range readers {
		sentences = append(sentences, nameReader(r)+" can read her recordings until "+lastDayOf(r)+".")
	}
	return sentences
}

// nameReader names a reader at the start of a sentence.
func nameReader(r roster.Reader) string {
	if config.IsWatch(r.ID) {
		return "The program that sends the notices (" + r.ID + ")"
	}
	return r.ID
}

func describeECG(r roster.Reader) string {
	if r.ECG {
		return "with ECG"
	}
	return "without ECG"
}

func lastDayOf(r roster.Reader) string { return r.Until.Add(-time.Second).UTC().Format(dateLayout) }

// adviseOnPseudonym tells the staff what the return of a discharged resident needs.
func adviseOnPseudonym(id string) string {
	return "Keep her pseudonym, " + id + ", in the home’s records. If she returns, “Admit again” asks for it."
}
