package querier

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"statnet/chain/note"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func acceptingKeys(_ context.Context, manifest record.Hash) (ProofKeys, error) {
	return &queriertest.Keys{Digest: manifest}, nil
}

// thawed is a frozen receipt whose sum has been verified and decrypted.
type thawed struct {
	receipt.Receipt
	checked *receipt.Report
}

func thaw(t *testing.T, frozen frozenReceipts, name string) thawed {
	t.Helper()
	archive := bytes.NewReader(frozen.archive(name))
	rcpt, err := receipt.Read(archive)
	must.OK(t, err)
	policy, err := note.ParsePolicy(rcpt.Policy)
	must.OK(t, err)
	checked, err := receipt.Verify(archive, policy)
	must.OK(t, err)
	must.OK(t, rcpt.Reverify(checked, fsmtest.NewHE(t), receipt.OnlyKeys(&queriertest.Keys{Digest: checked.Query.Proofs})))
	return thawed{*rcpt, checked}
}

// auditWith returns the lines and warnings of the receipt's audit with another result.json. A querier
// can sign any such file, so the receipt is neither signed nor verified again.
func (r thawed) auditWith(result []byte) (string, error) {
	r.Result = result
	checked := *r.checked
	checked.Lines, checked.Warnings = slices.Clone(checked.Lines), slices.Clone(checked.Warnings)
	err := AuditResult(&r.Receipt, &checked)
	return verdictOf(&checked), err
}

func verdictOf(checked *receipt.Report) string {
	return strings.Join(checked.Lines, "\nok  ") + "\n" + strings.Join(checked.Warnings, "\n") + "\nnot confirmed: " + checked.Unconfirmed(true)
}

// TestFrozenReceiptsAreConfirmed fails if a formula changes, because auditors would then accuse honest queriers.
func TestFrozenReceiptsAreConfirmed(t *testing.T) {
	frozen := readFrozen(t)
	for name := range level.Cases(t, frozen.Receipts, "mean", "stddev, all intervals", "median", "patients", "course", "partial") {
		t.Run(name, func(t *testing.T) {
			r := thaw(t, frozen, name)
			must.OK(t, AuditResult(&r.Receipt, r.checked))
			verdict := verdictOf(r.checked)
			must.OK(t, r.VerifyEpochs(t.Context(), r.checked, receipt.OnlyKeys(&queriertest.Keys{Digest: r.checked.Query.Proofs}), t.Logf))
			why, _, _ := strings.Cut(r.checked.Unconfirmed(true), ". ") // "" is exit code 0, and anything else 3
			must.Equal(t, why, map[bool]string{true: "the epochs, because the receipt lacks the proofs"}[strings.HasPrefix(name, "course")])
			must.Contains(t, verdict, "ok  result: "+config.Word(r.checked.Query.Record.Statistic))
			must.ContainsIf(t, verdict, "result: it is partial", name == "partial")
			must.ContainsIf(t, verdict, "ms2, PARTIAL, for cohort", name == "partial")
			must.ContainsIf(t, verdict, "PARTIAL", name == "partial")
			must.ContainsIf(t, verdict, "SDNN", name == "stddev" || name == "named" || name == "stddev, all intervals")
			must.ContainsIf(t, verdict, "RMSSD of all intervals is ", name == "variance, all intervals" || name == "stddev, all intervals")
			must.ContainsIf(t, verdict, "ms, for 2 patients (p-0001, p-0003), from 2026-11-18T11:00:00Z to 2026-11-18T12:00:00Z", name == "named")
			must.ContainsIf(t, string(r.Result), "a patient moved", name == "moved")
		})
	}
}

// eachForgery calls try with the path of every scalar of a JSON text, and the text with that scalar changed.
func eachForgery(t *testing.T, text []byte, try func(path string, forged []byte)) {
	d := json.NewDecoder(bytes.NewReader(text))
	next := func() json.Token {
		token, err := d.Token()
		must.OK(t, err)
		return token
	}
	var walk func(path string)
	walk = func(path string) {
		token := next()
		end := int(d.InputOffset())
		replace := func(n int, with string) { try(path, slices.Concat(text[:end-n], []byte(with), text[end:])) }
		switch v := token.(type) {
		case json.Delim:
			for d.More() {
				if v == '{' {
					walk(path + "/" + next().(string))
				} else {
					walk(path + "/*")
				}
			}
			next()
		case float64:
			replace(1, string(text[end-1]^1)) // the last digit
		case string:
			replace(1, `1"`)
		case bool:
			replace(len(fmt.Sprint(v)), fmt.Sprint(!v))
		default:
			replace(len("null"), "1")
		}
	}
	walk("")
}

func TestNoFigureOfAFrozenReceiptCanBeChanged(t *testing.T) {
	notCompared := regexp.MustCompile(`^/(finding|notes|partial|left_out|individual_level|handling|timing_ms|window/requested|providers/(asked|excluded)|` +
		`verification/(status|proofs|keys|reverified|epochs|verifiers|quorum|fault_model|receipt|not_checked|warnings)|value/\*/(missing|admitted|elsewhere))\b`)
	exactInTrend := regexp.MustCompile(`^/value/\*/(patient|beats|rejected_beats|recorded_seconds|rr_\w+)$`)
	frozen := readFrozen(t)
	for name := range level.Cases(t, frozen.Receipts, "variance") {
		t.Run(name, func(t *testing.T) {
			r, changed := thaw(t, frozen, name), 0
			eachForgery(t, r.Result, func(path string, forged []byte) {
				if notCompared.MatchString(path) {
					return
				}
				changed++
				verdict, err := r.auditWith(forged)
				must.Lacks(t, verdict, "ok  result")
				isOfPatient := strings.HasPrefix(name, "course") && strings.HasPrefix(path, "/value/")
				if isOfPatient && !exactInTrend.MatchString(path) {
					must.Contains(t, verdict, "not confirmed: the figures, because")
				} else if f, ok := receipt.AsFailure(err); !ok || f.Item == "result.json" {
					t.Errorf("a false %s: got %v, want a failed comparison", path, err)
				}
			})
			t.Logf("changed %d figures", changed)
			must.Equal(t, changed >= 20, true)

			verdict, err := r.auditWith(r.Result) // no forgery has spoilt the report that they share
			must.OK(t, err)
			must.Contains(t, verdict, "ok  result")
		})
	}
}

func TestOnlyATrendMayLackItsSubject(t *testing.T) {
	level.SkipIfQuick(t)
	for name, mayLack := range map[string]bool{"course": true, "variance": false} {
		r := thaw(t, readFrozen(t), name)
		_, err := r.auditWith(regexp.MustCompile(`,\s*"(cohort|eligible_patients|rr_mean)": [^,\n]+`).ReplaceAll(r.Result, nil))
		must.Equal(t, err == nil, mayLack)
	}
}

func TestAnInventedMemberIsNotConfirmed(t *testing.T) {
	r := thaw(t, readFrozen(t), "variance")
	verdict, err := r.auditWith(append([]byte(`{"sdnn": 7,`), r.Result[1:]...))
	must.OK(t, err)
	must.Contains(t, verdict, "not confirmed: the figures, because this release computes other values for sdnn")
	must.Lacks(t, verdict, "ok  result")
}

func TestATrendWithoutOnePatientsStatesIsNotConfirmed(t *testing.T) {
	w := queriertest.NewTrends(t, true)
	w.Falsified = []record.Pseudonym{pseudonymOf("p-0001")}
	q := querierOf(t, w.Cluster)
	ask := lastHour(q)
	ask.Spec.Statistic, q.Proofs = "course", acceptingKeys
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	lines, err := signAndAudit(t, q, storedReceipt(t, a))
	must.OK(t, err)
	must.Lacks(t, lines, "result:")
}
