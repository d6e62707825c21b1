package querier

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/disk"
)

// The files of one question. Its directory is there before anybody hears of it.
const (
	keyName      = "querier.key" // one-time secret key; reads the answer
	requestName  = "asked.json"  // the window and the patients as their asker gave them
	queryName    = "query.cbor"  // the signed QUERY; written last of these three
	receiptName  = "receipt.tar" // once the answer has been read
	resultName   = "answer.json" // what its asker saw
	repeatedName = "repeated-as" // id of the next attempt of the same query, hexadecimal
	weeklyName   = "weekly"      // empty: to be asked again each Monday
)

// Kept is a question that was asked from this directory.
type Kept struct {
	ID            record.Hash
	Record        *record.Query
	From, To      time.Time // as asked for
	Patients      []string  // named ones; questions of older builds have none
	otherPatients []string  // see Ask
	covered       plannedEpochs
	repeatedAs    record.Hash
	Individual    bool // a cohort query whose result is individual-level data
	Read          bool // its answer was opened and printed
	Weekly        bool // its asker wants to be reminded of it each Monday
}

// askedAt is when a question was planned, by the clock of its asker.
func askedAt(r *record.Query) time.Time {
	return time.UnixMilli(int64(min(r.NotAfter, 1<<53))).Add(-maxAhead).UTC()
}

// storedRequest is the content of askedName.
type storedRequest struct {
	From       time.Time `json:"from"`
	To         time.Time `json:"to"`
	Patients   []string  `json:"patients,omitempty"`
	Others     []string  `json:"others,omitempty"`
	Individual bool      `json:"individual,omitempty"`
	plannedEpochs
}

// storeQuery writes all that Fetch needs to read the answer later.
func (q *Querier) storeQuery(r *registeredQuery, secret []byte) error {
	typed, err := json.Marshal(storedRequest{r.ask.From.UTC(), r.ask.To.UTC(), r.ask.Patients, r.ask.otherPatients, r.plan.Individual, r.covered})
	if err != nil {
		return fmt.Errorf("keep the window asked for: %w", err)
	}
	for _, f := range []struct {
		name string
		data []byte
	}{{keyName, secret}, {requestName, typed}, {queryName, r.leaf}} {
		if err := q.storeFile(r.id, f.name, f.data); err != nil {
			return err
		}
	}
	return nil
}

// loadQuery reads a question back. Errors name the file that is not what was written.
func (q *Querier) loadQuery(id record.Hash) (Kept, error) {
	k := Kept{ID: id}
	path := filepath.Join(q.queryDir(id), queryName)
	leaf, err := os.ReadFile(path)
	if err != nil {
		return k, fmt.Errorf("read the question: %w", err)
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return k, fmt.Errorf("read the question %s: %w", path, err)
	}
	var ok bool
	if k.Record, ok = e.Payload.(*record.Query); !ok || e.QueryID() != id {
		return k, fmt.Errorf("read the question %s: it is another record", path)
	}
	k.From, k.To = unixTime(k.Record.From), unixTime(k.Record.To)
	var typed storedRequest
	text, err := os.ReadFile(filepath.Join(q.queryDir(id), requestName))
	if err == nil && json.Unmarshal(text, &typed) == nil { // older questions have none
		k.From, k.To, k.Patients, k.otherPatients, k.covered = typed.From, typed.To, typed.Patients, typed.Others, typed.plannedEpochs
		k.Individual = typed.Individual
	}
	_, err = os.Stat(q.ReceiptOf(id))
	k.Read = err == nil
	_, err = os.Stat(filepath.Join(q.queryDir(id), weeklyName))
	k.Weekly = err == nil
	if text, err := os.ReadFile(filepath.Join(q.queryDir(id), repeatedName)); err == nil {
		k.repeatedAs, _ = parseID(string(text)) // a damaged link leads to no query
	}
	return k, nil
}

// storedIDs lists the questions that have a directory, by id.
func (q *Querier) storedIDs() ([]record.Hash, error) {
	entries, err := os.ReadDir(filepath.Join(q.Dir, "queries"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list the questions asked from here: %w", err)
	}
	var out []record.Hash
	for _, e := range entries {
		if id, err := parseID(e.Name()); err == nil {
			out = append(out, id)
		}
	}
	return out, nil
}

func parseID(text string) (id record.Hash, err error) {
	b, err := hex.DecodeString(text)
	if err == nil && len(b) != len(id) {
		err = fmt.Errorf("%d bytes, want %d", len(b), len(id))
	}
	copy(id[:], b)
	return id, err
}

// Kept lists the questions asked from here, newest first. What cannot be read is
// left out, with a line in the log.
func (q *Querier) Kept() ([]Kept, error) {
	ids, err := q.storedIDs()
	if err != nil {
		return nil, err
	}
	var out []Kept
	for _, id := range ids {
		k, err := q.loadQuery(id)
		if errors.Is(err, fs.ErrNotExist) {
			continue // the process ended before it asked anybody
		}
		if err != nil {
			q.Log.Warn("a question cannot be read", "query", shortID(id), "err", err)
			continue
		}
		out = append(out, k)
	}
	slices.SortFunc(out, func(a, b Kept) int { return askedAt(b.Record).Compare(askedAt(a.Record)) })
	return out, nil
}

// Find returns the question whose id begins with the given digits.
func (q *Querier) Find(prefix string) (Kept, error) {
	const next = "statnet report"
	ids, err := q.storedIDs()
	if err != nil {
		return Kept{}, err
	}
	if len(ids) == 0 {
		return Kept{}, cli.Usagef("statnet query --help", "ID %s: no question was asked from %s, e.g. statnet query --stat mean --window 24h", prefix, q.Dir)
	}
	found := slices.DeleteFunc(slices.Clone(ids), func(id record.Hash) bool {
		return !strings.HasPrefix(hex.EncodeToString(id[:]), strings.ToLower(prefix))
	})
	switch {
	case prefix == "" || len(found) == 0:
		return Kept{}, cli.Usagef(next, "ID %s: no question asked from here begins so, e.g. %s", prefix, shortID(ids[0]))
	case len(found) > 1:
		return Kept{}, cli.Usagef(next, "ID %s: %d questions begin so, give more digits, e.g. %s", prefix, len(found), shortID(found[0]))
	}
	return q.loadQuery(found[0])
}

// queryDir is where one query's files are kept, mode 0700: its key reads its answer.
func (q *Querier) queryDir(id record.Hash) string {
	return filepath.Join(q.Dir, "queries", fmt.Sprintf("%x", id))
}

// storeFile writes one file of a query, mode 0600. When it returns, a power cut does
// not take the file any more: without its key an answer is lost, and what it cost
// the patients with it.
func (q *Querier) storeFile(id record.Hash, name string, data []byte) error {
	dir := q.queryDir(id)
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		err = disk.WriteFile(filepath.Join(dir, name), data)
	}
	if err == nil { // the names of the directories, which may be new
		err = errors.Join(disk.SyncDir(filepath.Dir(dir)), disk.SyncDir(q.Dir))
	}
	if err != nil {
		return fmt.Errorf("keep %s of the query: %w", name, err)
	}
	return nil
}
