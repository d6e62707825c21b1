package querier

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"statnet/chain/course"
	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/stat"
)

// Plan is the JSON form of --dry-run.
type Plan struct {
	Schema     string        `json:"schema"` // "statnet.plan.v1"
	Statistic  string        `json:"stat"`
	Signal     string        `json:"signal"`
	From       time.Time     `json:"from"`
	To         time.Time     `json:"to"`
	Questions  int           `json:"questions"` // more than 1 for a series
	Policy     string        `json:"policy"`    // "allowed"; a refusal is an error
	Purpose    string        `json:"purpose"`
	Cohort     string        `json:"cohort,omitempty"`
	Patients   int           `json:"patients"`
	MinCohort  uint64        `json:"min_cohort"`
	Gateways   []string      `json:"gateways"`
	Ciphertext int           `json:"ciphertext_bytes_each"`
	Proof      int           `json:"proof_bytes_each"`
	Learns     []PartyLearns `json:"learns"`

	Verdict  string     `json:"verdict"` // "complete", "partial" or "unknown"; a refusal is an error
	Unknown  string     `json:"unknown_because,omitempty"`
	Partial  *Shortfall `json:"partial,omitempty"`
	LeftOut  *LeftOut   `json:"left_out,omitempty"`
	Warnings []string   `json:"warnings,omitempty"`
	cli.Marking

	Named  []string `json:"named,omitempty"`     // whom a course is about
	Others []string `json:"not_asked,omitempty"` // whom another rule lets her name
}

// PartyLearns says what one party would see of the question.
type PartyLearns struct {
	Party string `json:"party"`
	What  string `json:"what"`
}

// probeTimeout bounds the wait for verifiers' checkpoints. A dry run also works without a network.
const probeTimeout = 3 * time.Second

// dryRun prints the plan of a query and its verdict, and returns the error that the query would
// end with. It registers nothing, and asks servers only for their status.
func dryRun(ctx context.Context, w io.Writer, q *Querier, ask Ask, format cli.Format) error {
	f, err := q.previewOnce(ctx, ask)
	if err != nil {
		return err
	}
	if f.Unknown != unknownOffline {
		f.Warnings = append(f.Warnings, q.upgradeWarnings(ctx)...)
	}
	out, err := q.describePlan(f)
	if err != nil {
		return err
	}
	if err := cli.Print(w, format, out, planRows(out, format)); err != nil || !f.incomplete {
		return err
	}
	return &cli.Error{Code: cli.Partial, What: "the result would not be whole",
		Cause: cmp.Or(strings.Join(f.Warnings, "; "), "a gateway is suspended or removed, or all its patients are suppressed"), Next: "statnet status"}
}

// previewOnce brings the ledger copy up to date, if verifiers answer, and previews a query.
func (q *Querier) previewOnce(ctx context.Context, ask Ask) (f *Forecast, err error) {
	size, online := q.probeLedger(ctx)
	if ctx.Err() != nil {
		return nil, q.interrupted(ctx.Err())
	}
	if !online {
		return q.previewByPolicy(ask, unknownOffline)
	}
	_, err = q.follow(ctx, func(ctx context.Context) (_ *Answer, err error) {
		ready := false
		err = q.until(ctx, catchUp, func(s *fsm.State) bool {
			_, keyed := s.CurrentKey()
			ready = keyed && s.Rules() == fsm.Version
			return s.Size() >= size
		})
		if err != nil || !ready {
			f, err = q.previewByPolicy(ask, unknownLedger)
			return nil, cmp.Or(ctx.Err(), err)
		}
		limited, cancel := context.WithTimeout(ctx, catchUp)
		defer cancel()
		f, err = q.Preview(limited, ask)
		return nil, cmp.Or(ctx.Err(), err)
	})
	return f, err
}

// probeLedger returns a ledger size that an honest verifier has reached, and whether any verifier
// answers.
func (q *Querier) probeLedger(ctx context.Context) (size uint64, online bool) {
	if q.offline {
		return 0, false
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var sizes []uint64
	for _, text := range q.Verifiers.Checkpoints(ctx) {
		if cp, err := note.Unsigned(text); err == nil {
			sizes = append(sizes, cp.Size)
		}
	}
	if len(sizes) == 0 {
		return 0, false
	}
	return node.Honest(sizes, q.Cluster.F()), true
}

// describePlan returns the JSON form of a forecast.
func (q *Querier) describePlan(f *Forecast) (Plan, error) {
	size, err := q.HE.Size(he.KindCiphertext, 0)
	if err != nil {
		return Plan{}, err
	}
	p, ask := f.planned, f.planned.ask
	out := Plan{
		Schema: "statnet.plan.v1", Statistic: string(ask.Question.Statistic), Signal: string(ask.Question.Signal),
		From: second(p.record.From), To: second(p.record.To), Questions: 1,
		Policy: "allowed", Purpose: p.record.Purpose, Cohort: p.record.Cohort,
		Patients: len(p.plan.Patients), MinCohort: p.plan.Minimum, Ciphertext: size,
		Verdict: f.verdict(), Unknown: f.Unknown, Partial: f.Partial, LeftOut: f.LeftOut, Warnings: f.Warnings, Marking: f.Marking,
		Learns: []PartyLearns{
			{"gateways", "the question; nothing about other gateways' patients"},
			{"servers", "who asks what, which gateways answer, and whose patch recorded when; no single server can decrypt a value"},
			{"verifiers", "who asks what, which gateways answer, and whose patch recorded when; no value"},
			{"you", "the one result and the opened sums listed in it"},
		},
	}
	if q.Cluster.Proofs.On() {
		out.Proof = record.ProofSize
	}
	if ask.Question.Statistic == stat.Course {
		out.ofCourse(p)
	}
	if ask.Question.Statistic == series {
		hours, err := stat.Hours(p.window.From, p.window.To)
		if err != nil {
			return out, cli.Usagef("statnet query --help", "--stat series: %v", err)
		}
		out.Questions = len(hours)
	}
	for _, path := range p.plan.Asked {
		out.Gateways = append(out.Gateways, trimRole(path))
	}
	slices.Sort(out.Gateways)
	return out, nil
}

// verdict returns the value of [Plan.Verdict].
func (f *Forecast) verdict() string {
	switch {
	case f.Unknown != "":
		return "unknown"
	case f.Partial != nil || f.incomplete:
		return "partial"
	}
	return "complete"
}

// verdictText is the first line of a dry run.
func (out *Plan) verdictText() string {
	switch {
	case out.Unknown != "":
		return "Cannot know the verdict: " + out.Unknown + "."
	case out.Partial != nil:
		return out.Partial.String()
	case out.Verdict == "partial":
		return "The result would be partial."
	}
	return "The query would be answered in full if its gateways and the servers answer."
}

// ofCourse says what is different where nothing is added.
func (out *Plan) ofCourse(p *planned) {
	out.Ciphertext, out.Proof, out.Named, out.Others = course.SealedSize(p.record), 0, p.ask.Patients, p.ask.others
	released := "every five minutes of these patients, and their sums since enrolment"
	if p.ask.Question.ECG {
		released += "; also 30-second strips of their ECG"
	}
	out.Learns = []PartyLearns{
		{"gateways", "the question; nothing about other gateways' patients"},
		{"servers", "who asks about whom and when, and whose patch recorded when; nothing that they could open, even together"},
		{"verifiers", "the same"},
		{"you", released},
	}
}

func planRows(p Plan, format cli.Format) cli.Rows {
	r := cli.Rows{Head: []string{"what", "value"}}
	r.Add("question", p.Statistic+" of "+p.Signal)
	r.Add("window", p.From.Format(time.RFC3339)+" to "+p.To.Format(time.RFC3339))
	r.Add("questions", p.Questions)
	r.Add("policy", fmt.Sprintf("%s, %s", p.Policy, p.Purpose))
	r.Add("patients", fmt.Sprintf("%s, %d, at least %d must take part", cmp.Or(p.Cohort, "named patients"), p.Patients, p.MinCohort))
	if len(p.Named) > 0 {
		r.Add("about", strings.Join(p.Named, " "))
	}
	if len(p.Others) > 0 {
		r.Add("not about", strings.Join(p.Others, " ")+", whom another rule names")
	}
	r.Add("gateways", strings.Join(p.Gateways, " "))
	proof := "no proof"
	if p.Proof > 0 {
		proof = fmt.Sprintf("%d bytes of proof for each 16 patients", p.Proof)
	}
	sends := fmt.Sprintf("%d bytes of ciphertext a question, %s", p.Ciphertext, proof)
	if len(p.Named) > 0 {
		sends = fmt.Sprintf("%d bytes for each patient, sealed to you", p.Ciphertext)
	}
	r.Add("each sends", sends)
	for _, l := range p.Learns {
		r.Add(l.Party+" learn", l.What)
	}
	if p.LeftOut != nil {
		p.LeftOut.addRows(&r, format)
	}
	for _, w := range p.Warnings {
		r.Add("warning", w)
	}
	addNotice(&r, format, "verdict", p.verdictText())
	addNotice(&r, format, "handling", p.Handling)
	return r
}
