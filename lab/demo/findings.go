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

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/node"
	"statnet/internal/provision"
	"statnet/lab/cheat"
	"statnet/lab/fleet"
)

const (
	readTimeout  = time.Minute      // for the ledger
	evidenceWait = 10 * time.Second // for EVIDENCE, which verifiers file one after the other
)

// tries lists what cheaters tried and what was answered, from their logs; each
// once.
func tries(f *fleet.Fleet, who []cheat.Cheat) (out []string) {
	for _, c := range who {
		text, err := os.ReadFile(filepath.Join(f.LogDir, c.Node+".log"))
		if err != nil {
			return append(out, err.Error())
		}
		for _, m := range tried.FindAllStringSubmatch(string(text), -1) {
			s := fmt.Sprintf("%s: %s: %s", c.Node, unquote(m[1]), unquote(m[2]))
			if !slices.Contains(out, s) {
				out = append(out, s)
			}
		}
	}
	return out
}

// tried matches the lines of package double.
var tried = regexp.MustCompile(`msg=` + cheat.Mark + ` tries=("(?:[^"\\]|\\.)*"|\S+) hears=("(?:[^"\\]|\\.)*"|\S+)`)

func unquote(s string) string {
	if t, err := strconv.Unquote(s); err == nil {
		return t
	}
	return s
}

// findings are what the ledger says about cheaters, and the list that it names of the last
// question's answers.
type findings struct {
	lines     []string
	abandoned bool            // a key generation was given up
	question  *fsm.Query      // the last one, with its answers
	blamed    map[string]bool // paths whose record was rejected or who are accused
	omitted   map[string]int  // by gateway: patients with SAMPLEs in the window who are in no answer
	rejected  map[string]bool // gateways with a rejected SAMPLE
}

// caught reports whether the ledger shows a cheat, or shows that it had no
// effect at all.
func (l *findings) caught(c cheat.Cheat) bool {
	path := c.Kind.Role + "/" + c.Node
	q := l.question
	switch c.Kind.Name {
	case "omit":
		return l.omitted[path] > 0
	case "early", "approve-all": // refused before it came to anything
		return q != nil && q.Newest() != nil && q.Outcome.Opened()
	case "absent":
		return q != nil && q.Newest() != nil && !slices.Contains(q.Newest().Servers, byte(1+slices.Index(q.Servers, path)))
	}
	return l.blamed[path] || c.Kind.Name == "rogue" && l.abandoned
}

// lostAll reports a gateway whose refused SAMPLE has cost it all of a short window: it alone is
// missing, for want of data.
func (l *findings) lostAll(c cheat.Cheat) bool {
	path := c.Kind.Role + "/" + c.Node
	alone := []record.Excluded{{Path: path, Code: record.ExcludedDeclined + record.Code(record.DeclinedNoData)}}
	return l.rejected[path] && l.question != nil && slices.Equal(l.question.Excluded(), alone)
}

// readLedger reads the ledger as the querier does, checked from the first record
// on, and what it shows.
func readLedger(ctx context.Context, written *provision.Written, t *trial) (*findings, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	n, err := openQuerier(written)
	if err != nil {
		return nil, err
	}
	defer n.Close()
	f, err := n.Follower()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	stopped := make(chan error, 1)
	follow, stop := context.WithCancel(ctx)
	go func() { stopped <- f.Run(follow) }()
	defer func() { stop(); <-stopped }()
	err = f.Until(ctx, func(s *fsm.State) bool { return s.Size() > 0 && len(s.OpenQueries()) == 0 })
	if err != nil {
		return nil, err
	}
	if t.Kind.Convicts { // evidence may come after the end
		wait, cancel := context.WithTimeout(ctx, evidenceWait)
		defer cancel()
		for size := uint64(0); !accused(f, size, t.Kind.Role+"/"+t.Node); size = f.Size() {
			if f.Until(wait, func(s *fsm.State) bool { return s.Size() > size }) != nil {
				break // nobody was
			}
		}
	}
	return find(f, func(digest record.Hash) ([]byte, error) {
		return n.Verifiers.GetBlob(ctx, digest[:], record.MaxReplies)
	})
}

func openQuerier(written *provision.Written) (*node.Node, error) {
	cfg, err := config.ReadNode(written.Of(config.RoleQuerier)[0].File)
	if err != nil {
		return nil, err
	}
	return node.Open(cfg, written.Cluster, written.Genesis, slog.New(slog.DiscardHandler))
}

// accused looks for EVIDENCE against a node.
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

// ledger is a copy of the log; *chain.Follower is the real one.
type ledger interface {
	Leaf(index uint64) ([]byte, error)
	View(func(*fsm.State))
}

// find goes through all records. Verifiers give the list of the last question's answers.
func find(f ledger, list func(digest record.Hash) ([]byte, error)) (*findings, error) {
	l := &findings{blamed: map[string]bool{}, omitted: map[string]int{}, rejected: map[string]bool{}}
	last, evidence, err := l.accusations(f)
	if err != nil {
		return nil, err
	}
	l.lines = append(l.lines, evidence...)
	f.View(func(s *fsm.State) { l.state(s, last) })
	if l.question == nil {
		return l, nil
	}
	return l, l.answers(list)
}

// accusations has a line for each refused SAMPLE, and returns one for each EVIDENCE. last is
// the last question.
func (l *findings) accusations(f ledger) (last record.Hash, evidence []string, err error) {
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
		return "signed two ledgers"
	case record.EvidenceTwoRecords:
		return "signed two records of which there can be one"
	}
	_, text, _ := strings.Cut(string(e.Second), ": ")
	return "gave a verdict that a check contradicts: " + text
}

// state adds the key generations that were given up, and finds the last question.
func (l *findings) state(s *fsm.State, id record.Hash) {
	next, _ := s.NextKeyGeneration()
	for e := uint64(1); e < next; e++ {
		if k, ok := s.Key(e); ok && k.Status == fsm.KeyAborted {
			l.abandoned = true
			l.lines = append(l.lines, fmt.Sprintf("key generation %d was given up: %s", e, k.Reason))
		}
	}
	l.question, _ = s.Query(id)
}

// answers adds what became of the last question's answers and shares.
func (l *findings) answers(list func(digest record.Hash) ([]byte, error)) error {
	q := l.question
	var digest record.Hash
	var leaf uint64 // that names the list
	if t := q.Newest(); t != nil {
		digest, leaf = t.List, t.Leaf
	} else if q.Ending != nil {
		digest, leaf = q.Ending.List, q.CloseLeaf
	}
	if digest == (record.Hash{}) {
		return nil
	}
	data, err := list(digest)
	if err == nil {
		err = q.Take(data)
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
		} else if r.Code == record.CodeValid && q.Answers[r.Gateway].Record.Omitted > 0 {
			l.omitted[r.Gateway] = int(q.Answers[r.Gateway].Record.Omitted)
			l.lines = append(l.lines, fmt.Sprintf("leaf %d: the answer of %s leaves out %d of the patients who have accepted SAMPLEs in the window", leaf, r.Gateway, l.omitted[r.Gateway]))
		}
	}
	if q.Outcome == record.OutcomeShareInvalid {
		for _, s := range q.Ending.Shares {
			path := q.Servers[s.Server-1]
			l.blamed[path] = true
			l.lines = append(l.lines, fmt.Sprintf("leaf %d: the share of %s does not open the sum of leaf %d, say the verifiers", q.CloseLeaf, path, leaf))
		}
	}
	return nil
}

// objectors says who has signed objections, which its caller has found in a list.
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
