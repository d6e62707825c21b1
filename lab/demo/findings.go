package demo

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/lab/cheat"
	"statnet/roles/node"
	"statnet/roles/operator/fleet"
	"statnet/roles/operator/provision"
)

const (
	readTimeout  = time.Minute      // for the ledger
	evidenceWait = 10 * time.Second // for EVIDENCE, which verifiers file one after the other
)

// loggedAttempts returns the distinct attempts in the cheaters' logs, each with
// the response it got.
func loggedAttempts(f *fleet.Fleet, who []cheat.Cheat) (out []string) {
	for _, c := range who {
		text, err := os.ReadFile(filepath.Join(f.LogDir, c.Node+".log"))
		if err != nil {
			return append(out, err.Error())
		}
		for _, m := range attemptLine.FindAllStringSubmatch(string(text), -1) {
			s := fmt.Sprintf("%s: %s: %s", c.Node, unquote(m[1]), unquote(m[2]))
			if !slices.Contains(out, s) {
				out = append(out, s)
			}
		}
	}
	return out
}

// attemptLine matches the log line in which package cheat records an attempt.
var attemptLine = regexp.MustCompile(`msg=` + cheat.Mark + ` tries=("(?:[^"\\]|\\.)*"|\S+) hears=("(?:[^"\\]|\\.)*"|\S+)`)

func unquote(s string) string {
	if t, err := strconv.Unquote(s); err == nil {
		return t
	}
	return s
}

// findings holds the misbehaviour that the ledger and the last query's reply
// list record.
type findings struct {
	lines         []string
	keygenAborted bool            // a key generation was aborted
	query         *fsm.Query      // the last one, with its answers
	blamed        map[string]bool // paths of nodes that were accused or had a record rejected
	omitted       map[string]int  // by gateway: patients with SAMPLEs in the window who are in no answer
	rejected      map[string]bool // gateways with a rejected SAMPLE
}

// caught reports whether the ledger exposes the cheat or shows that it had no
// effect.
func (l *findings) caught(c cheat.Cheat) bool {
	path := c.Kind.Role + "/" + c.Node
	q := l.query
	switch c.Kind.Name {
	case "omit":
		return l.omitted[path] > 0
	case "early", "approve-all": // refused before it had any effect
		return q != nil && q.LatestTally() != nil && q.Outcome.Opened()
	case "absent":
		return q != nil && q.LatestTally() != nil && !slices.Contains(q.LatestTally().Servers, byte(1+slices.Index(q.Servers, path)))
	}
	return l.blamed[path] || c.Kind.Name == "rogue" && l.keygenAborted
}

// lostWholeWindow reports whether a rejected SAMPLE left the cheating gateway
// without data in a short window, and no other gateway was excluded.
func (l *findings) lostWholeWindow(c cheat.Cheat) bool {
	path := c.Kind.Role + "/" + c.Node
	alone := []record.Excluded{{Path: path, Code: record.DeclinedNoData.Exclusion()}}
	return l.rejected[path] && l.query != nil && slices.Equal(l.query.Excluded(), alone)
}

// readLedger verifies the ledger from its first record, as the querier does,
// and returns the findings in it.
func readLedger(ctx context.Context, written *provision.Written, t *trial) (l *findings, err error) {
	err = followLedger(ctx, written, written.Of(config.RoleQuerier)[0].ID, func(ctx context.Context, n *node.Node, f *chain.Follower) error {
		if t.Kind.Convicts { // evidence may come after the end
			wait, cancel := context.WithTimeout(ctx, evidenceWait)
			defer cancel()
			for size := uint64(0); !accused(f, size, t.Kind.Role+"/"+t.Node); size = f.Size() {
				if f.Until(wait, func(s *fsm.State) bool { return s.Size() > size }) != nil {
					break // no evidence came in time
				}
			}
		}
		l, err = collectFindings(f, func(digest record.Hash) ([]byte, error) {
			return n.Verifiers.GetBlob(ctx, digest[:], record.MaxReplies)
		})
		return err
	})
	return l, err
}

// followLedger opens a querier and its copy of the ledger, and calls use when
// no query is open in that copy. The copy keeps following until use returns.
func followLedger(ctx context.Context, written *provision.Written, querier string, use func(context.Context, *node.Node, *chain.Follower) error) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	cfg, err := config.ReadNode(nodeFile(written, querier))
	if err != nil {
		return err
	}
	n, err := node.Open(cfg, written.Cluster, written.Genesis, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	defer n.Close()
	f, err := n.Follower()
	if err != nil {
		return err
	}
	defer f.Close()
	stopped := make(chan error, 1)
	follow, stop := context.WithCancel(ctx)
	go func() { stopped <- f.Run(follow) }()
	defer func() { stop(); <-stopped }() //nolint:errcheck // it ends because it is stopped
	if err := f.Until(ctx, func(s *fsm.State) bool { return s.Size() > 0 && len(s.OpenQueries()) == 0 }); err != nil {
		return err
	}
	return use(ctx, n, f)
}

// accused reports whether the first size leaves hold EVIDENCE against path.
func accused(f ledger, size uint64, path string) bool {
	for i := size; i > 0; i-- {
		if e, err := leafOf(f, i-1); err == nil {
			if ev, ok := e.Payload.(*record.Evidence); ok && ev.Accused == path {
				return true
			}
		}
	}
	return false
}

func leafOf(f ledger, i uint64) (record.Envelope, error) {
	data, err := f.Leaf(i)
	if err != nil {
		return record.Envelope{}, err
	}
	return record.Decode(data)
}

// ledger is the part of [chain.Follower] that collectFindings reads.
type ledger interface {
	Leaf(index uint64) ([]byte, error)
	View(func(*fsm.State))
}

// collectFindings scans all records. list fetches the last query's reply list
// from the verifiers.
func collectFindings(f ledger, list func(digest record.Hash) ([]byte, error)) (*findings, error) {
	l := &findings{blamed: map[string]bool{}, omitted: map[string]int{}, rejected: map[string]bool{}}
	last, evidence, err := l.scanAccusations(f)
	if err != nil {
		return nil, err
	}
	l.lines = append(l.lines, evidence...)
	f.View(func(s *fsm.State) { l.readState(s, last) })
	if l.query == nil {
		return l, nil
	}
	return l, l.addRejections(list)
}

// scanAccusations adds a line for each refused SAMPLE. It returns the ID of the
// last query and a line for each EVIDENCE record.
func (l *findings) scanAccusations(f ledger) (last record.Hash, evidence []string, err error) {
	var size uint64
	f.View(func(s *fsm.State) { size = s.Size() })
	for i := range size {
		e, err := leafOf(f, i)
		if err != nil {
			return last, nil, err
		}
		switch p := e.Payload.(type) {
		case *record.Query:
			last = e.QueryID()
		case *record.Batch:
			for _, r := range p.Body.Refused {
				l.blamed[r.Gateway], l.rejected[r.Gateway] = true, true
				l.lines = append(l.lines, fmt.Sprintf("leaf %d: %d verifiers refuse the SAMPLE of %s for epoch %d: %s", i, len(p.Approvals), r.Gateway, r.Epoch, r.Code))
			}
		case *record.Evidence:
			l.blamed[p.Accused] = true
			evidence = append(evidence, fmt.Sprintf("leaf %d: EVIDENCE by %s: %s %s", i, e.Signer, p.Accused, evidenceOf(p)))
		}
	}
	return last, evidence, nil
}

func evidenceOf(e *record.Evidence) string {
	switch e.Kind {
	case record.EvidenceTwoRoots, record.EvidenceInconsistent:
		return "equivocated by signing two ledgers"
	case record.EvidenceTwoRecords:
		return "equivocated by signing two conflicting records"
	}
	_, text, _ := strings.Cut(string(e.Second), ": ")
	return "gave a verdict that a check contradicts: " + text
}

// readState adds the aborted key generations and looks up the query with the
// given ID.
func (l *findings) readState(s *fsm.State, id record.Hash) {
	next, _ := s.NextKeyGeneration()
	for e := uint64(1); e < next; e++ {
		if k, ok := s.Key(e); ok && k.Status == fsm.KeyAborted {
			l.keygenAborted = true
			l.lines = append(l.lines, fmt.Sprintf("key generation %d was aborted: %s", e, k.Reason))
		}
	}
	l.query, _ = s.Query(id)
}

// addRejections adds the last query's rejected answers, omitted patients and
// invalid key-switch shares.
func (l *findings) addRejections(list func(digest record.Hash) ([]byte, error)) error {
	q := l.query
	var digest record.Hash
	var leaf uint64 // index of the record that refers to the list
	if t := q.LatestTally(); t != nil {
		digest, leaf = t.List, t.Leaf
	} else if q.Ending != nil {
		digest, leaf = q.Ending.List, q.CloseLeaf
	}
	if digest == (record.Hash{}) {
		return nil
	}
	data, err := list(digest)
	if err == nil {
		err = q.LoadAnswers(data)
	}
	if err != nil {
		return fmt.Errorf("list of answers: %w", err)
	}
	lines, err := record.DecodeReplies(data)
	if err != nil {
		return err
	}
	for _, r := range lines {
		if r.Code.Rejects() {
			l.blamed[r.Gateway] = true
			l.lines = append(l.lines, fmt.Sprintf("leaf %d: the answer of %s is %s%s", leaf, r.Gateway, r.Code, objectors(r.Objections)))
		} else if n := countOmitted(q.Answers[r.Gateway]); n > 0 {
			l.omitted[r.Gateway] = n
			l.lines = append(l.lines, fmt.Sprintf("leaf %d: the answer of %s omits %d of the patients who have accepted SAMPLEs in the window", leaf, r.Gateway, l.omitted[r.Gateway]))
		}
	}
	if q.Outcome == record.OutcomeShareInvalid {
		for _, s := range q.Ending.Shares {
			path := q.Servers[s.Server-1]
			l.blamed[path] = true
			l.lines = append(l.lines, fmt.Sprintf("leaf %d: the verifiers reject the key-switch share of %s for the aggregate of leaf %d", q.CloseLeaf, path, leaf))
		}
	}
	return nil
}

// countOmitted returns how many patients an accepted answer leaves out altogether, for another cause
// than a missing commitment.
func countOmitted(a *fsm.Answer) int {
	if a == nil || a.Decision != fsm.Accepted {
		return 0
	}
	omitted, included := map[record.Pseudonym]bool{}, a.Record.AllPatients()
	for _, o := range a.Record.Omissions {
		if o.Cause != record.CauseNotCommitted && !slices.Contains(included, o.Patient) {
			omitted[o.Patient] = true
		}
	}
	return len(omitted)
}

// objectors returns a clause naming the verifiers that signed the objections,
// or "" if there are none.
func objectors(objections [][]byte) string {
	var by []string
	for _, leaf := range objections {
		if e, err := record.Decode(leaf); err == nil {
			by = append(by, strings.TrimPrefix(e.Signer, record.RoleVerifier+"/"))
		}
	}
	if len(by) == 0 {
		return ""
	}
	return ", by the signed objection of " + strings.Join(by, ", ")
}
