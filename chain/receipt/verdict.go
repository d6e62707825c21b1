package receipt

import (
	"cmp"
	"fmt"
	"strings"

	"statnet/chain/fsm"
)

// Doubt explains why the figures or the epochs of an intact receipt are not confirmed.
type Doubt struct {
	Why     string // a clause that follows "because"
	Step    string // the sentence that says what confirms them, or "" if nothing can
	Instead string // without a Step: a sentence that says what else to query; may be ""
}

// Unconfirmed returns "" if the figures were computed again and every epoch has a verified proof.
// Otherwise it returns one line that says what is not confirmed, why, and which step confirms it.
// Proofs under test keys confirm nothing unless the reader accepts such keys.
func (r *Report) Unconfirmed(acceptsTestKeys bool) string {
	figures, epochs := r.doubtOfFigures(), r.doubtOfEpochs()
	if r.UsesTestKeys && !acceptsTestKeys {
		figures = Doubt{Why: "the proofs rest on test keys, whose creator can forge them"}
		epochs = figures
	}
	switch {
	case figures.Why == "" && epochs.Why == "":
		return ""
	case figures == epochs:
		return "the figures and the epochs, because " + figures.Why + ". " + figures.advise("them")
	case epochs.Why == "":
		return "the figures, because " + figures.Why + ". " + figures.advise("them")
	case figures.Why == "":
		return "the epochs, because " + epochs.Why + ". " + epochs.advise("them")
	}
	reasons := "the figures, because " + figures.Why + ", and the epochs, because " + epochs.Why + ". "
	switch {
	case figures.Step == "" && epochs.Step == "":
		return reasons + figures.advise("them")
	case figures.Step != "" && strings.HasPrefix(epochs.Step, figures.Step): // one receipt brings both
		return reasons + epochs.Step
	case epochs.Step == "":
		return reasons + epochs.advise("the epochs") + " " + figures.Step
	}
	return reasons + figures.advise("the figures") + " " + epochs.Step
}

// advise returns the step, or else says that nothing can confirm what is doubted.
func (d Doubt) advise(what string) string {
	return cmp.Or(d.Step, strings.TrimSpace("Nothing can confirm "+what+". "+d.Instead))
}

// RewriteStep returns the sentence that tells the querier to write the receipt again, with all that
// an audit needs.
func (r *Report) RewriteStep() string {
	flags := "--receipt FILE"
	if !r.Query.Trend() && r.scope.keyDoubt.Why == "" {
		flags += " --with-key"
	}
	return fmt.Sprintf("Ask the querier for the receipt that `statnet report %x %s` writes, "+
		"as long as the verifiers keep the answers (90 days by default).", r.Query.ID[:8], flags)
}

// doubtOfProofs returns the doubt about a result that has no proofs at all.
func (r *Report) doubtOfProofs() Doubt {
	if !r.state.Proofs() {
		return Doubt{Why: "the cluster had no proofs"}
	}
	return Doubt{Why: "the result's time, or its collective key, is older than the cluster's proofs", Instead: "A query of later time has proofs."}
}

func (r *Report) doubtOfKeys() Doubt {
	var digests []string
	for _, missing := range r.scope.missingKeys {
		digests = append(digests, fmt.Sprintf("%x", missing.Manifest))
	}
	return Doubt{Why: fmt.Sprintf("the proof keys are not at hand (%v)", r.scope.missingKeys[0].Err),
		Step: "Ask the cluster's operator for the .vk files and the manifest.json with the SHA-256 " + strings.Join(digests, " and ") +
			", and add --keys FOLDER for each set of keys."}
}

func (r *Report) doubtOfAbsentProofs() Doubt {
	return Doubt{Why: "the receipt lacks the proofs", Step: r.RewriteStep()}
}

func (r *Report) doubtOfFigures() Doubt {
	isSum := !r.Query.Trend()
	switch {
	case r.scope.isRecomputed:
		return Doubt{}
	case r.scope.resultDoubt.Why != "":
		return r.scope.resultDoubt
	case isSum && !r.IsDecryptionProven():
		return r.doubtOfProofs()
	case r.scope.keyDoubt.Why != "":
		return r.scope.keyDoubt
	case isSum && r.scope.lacksSumKeys():
		return r.doubtOfKeys()
	case isSum && !r.scope.isSumAdded:
		return r.doubtOfAbsentProofs()
	}
	return Doubt{Why: "the receipt lacks the one-time key", Step: r.RewriteStep()}
}

func (r *Report) doubtOfEpochs() Doubt {
	const unlessLost = " If it lacks them although all verifiers run, nothing can confirm the epochs."
	switch a := r.Epochs; {
	case a.IsVerified():
		return Doubt{}
	case !r.Query.Proven():
		return r.doubtOfProofs()
	case !r.Query.Has(fsm.Stays):
		return Doubt{Why: errBeforeStays.Error()}
	case len(r.scope.missingKeys) > 0:
		return r.doubtOfKeys()
	case a.abandoned:
		return Doubt{Why: "the querier could not collect their proofs, as the warnings in result.json explain", Step: r.RewriteStep() + unlessLost}
	case a.Absent > 0:
		return Doubt{Why: fmt.Sprintf("no verifier supplied %d of their %d proofs", a.Absent, a.Total), Step: r.RewriteStep() + unlessLost}
	}
	return r.doubtOfAbsentProofs()
}
