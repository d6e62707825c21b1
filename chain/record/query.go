package record

import (
	"cmp"
	"crypto/sha256"
	"slices"
)

// Hash is a SHA-256 digest.
type Hash = [32]byte

// Pseudonym stands for a patient on the ledger.
type Pseudonym [16]byte

// PseudonymOf maps a patient id of cluster.yaml to the ledger. It is not a
// secret function: whoever knows the cluster name and an id can compute it.
// Patient ids must be pseudonyms themselves.
func PseudonymOf(cluster, id string) Pseudonym {
	h := sha256.Sum256([]byte("statnet/v1/pseudonym\x00" + cluster + "\x00" + id))
	return Pseudonym(h[:16])
}

// SortPseudonyms sorts in place and removes duplicates, which gives the ledger's canonical order.
func SortPseudonyms(ps []Pseudonym) []Pseudonym {
	slices.SortFunc(ps, comparePseudonyms)
	return slices.Compact(ps)
}

// CohortDigest returns QUERY key 7: SHA-256("statnet/cohort/v1\0" ‖ sorted
// pseudonyms). The argument need not be sorted and is not changed.
// Sorting keeps the digest independent of the order in a policy's file.
func CohortDigest(ps []Pseudonym) Hash {
	sorted := SortPseudonyms(slices.Clone(ps))
	buf := []byte("statnet/cohort/v1\x00")
	for _, p := range sorted {
		buf = append(buf, p[:]...)
	}
	return sha256.Sum256(buf)
}

// MaxCells is the maximum number of cells in a profile.
const MaxCells = 24

// Bounds of a QUERY.
const (
	WindowGrain  = 300             // seconds; windows begin and end on it
	MinTimeoutMS = 10_000          // shortest timeout, milliseconds
	MaxTimeoutMS = 24 * 3600_000   // longest timeout, milliseconds
	MaxAheadMS   = 10 * 60 * 1_000 // not_after is at most this far ahead of ledger time
)

// Query is a querier's request for a statistic. Exactly one of Cohort and Pseudonyms is set.
type Query struct {
	Nonce       [16]byte    `cbor:"1,keyasint"`
	Statistic   string      `cbor:"2,keyasint"`
	Params      []byte      `cbor:"3,keyasint"` // encoding of package stat, <= MaxParams bytes
	From        uint64      `cbor:"4,keyasint"` // Unix seconds, multiple of 300
	To          uint64      `cbor:"5,keyasint"` // Unix seconds, multiple of 300, exclusive
	Cohort      string      `cbor:"6,keyasint,omitempty"`
	CohortHash  Hash        `cbor:"7,keyasint"` // CohortDigest of the queried patients
	MinCohort   uint64      `cbor:"8,keyasint"` // patients; the policy may demand more
	Purpose     string      `cbor:"9,keyasint"` // "clinical", "research"
	QuerierKey  Hash        `cbor:"10,keyasint"`
	ParamsID    Hash        `cbor:"11,keyasint"` // parameter set of the encryption
	KeyLeaf     uint64      `cbor:"12,keyasint"` // KEYGEN leaf that made the key generation active
	PolicyLeaf  uint64      `cbor:"13,keyasint"` // POLICY leaf; 0 = the policy of cluster.yaml
	NotAfter    uint64      `cbor:"14,keyasint"` // Unix milliseconds; registered before this or never
	TimeoutMS   uint64      `cbor:"15,keyasint"` // milliseconds
	Coordinator string      `cbor:"16,keyasint"` // "server/s1"
	Pseudonyms  []Pseudonym `cbor:"17,keyasint,omitempty"`

	// The gaps that disclosure control requires (see package disclosure), and the ledger state
	// against which they were planned. Since protocol version 5.
	Without []Gap  `cbor:"18,keyasint,omitempty"` // ascending by patient and time
	Batch   uint64 `cbor:"19,keyasint,omitempty"` // leaf of the newest BATCH, or 0
	Tally   uint64 `cbor:"20,keyasint,omitempty"` // leaf of the newest TALLY of any query, or 0
	After   Hash   `cbor:"21,keyasint,omitzero"`  // id of the first attempt, if it ended as OutcomeTooClose and this is the second

	// Stays lists the stays in the window of each patient who did not spend all of it at her present
	// gateway, or whose time the query does not cover in full. Since protocol version 7.
	Stays []Stay `cbor:"22,keyasint,omitempty"` // ascending by patient and time
}

// Type implements Payload.
func (*Query) Type() Type                     { return TypeQuery }
func (*Query) seq([]byte) uint64              { return 0 }
func (*Query) query(payload []byte) (id Hash) { return QueryID(payload) }

func (q *Query) check() error {
	switch {
	case q.Statistic == "" || len(q.Statistic) > 64:
		return malformed("QUERY: statistic of %d bytes", len(q.Statistic))
	case len(q.Params) > MaxParams:
		return malformed("QUERY: parameters of %d bytes, limit %d", len(q.Params), MaxParams)
	case q.From >= q.To || q.To > 1<<40:
		return malformed("QUERY: empty window [%d, %d)", q.From, q.To)
	case q.From%WindowGrain != 0 || q.To%WindowGrain != 0:
		return malformed("QUERY: window [%d, %d) is not on multiples of %d s", q.From, q.To, WindowGrain)
	case (q.Cohort == "") == (len(q.Pseudonyms) == 0):
		return malformed("QUERY: exactly one of cohort and pseudonyms must be given")
	case len(q.Cohort) > 63 || len(q.Purpose) > 63:
		return malformed("QUERY: cohort or purpose over 63 bytes")
	case q.TimeoutMS < MinTimeoutMS || q.TimeoutMS > MaxTimeoutMS:
		return malformed("QUERY: timeout %d ms is not within [%d, %d]", q.TimeoutMS, MinTimeoutMS, MaxTimeoutMS)
	case q.NotAfter > 1<<53:
		return malformed("QUERY: not_after %d", q.NotAfter)
	case !ascending(q.Pseudonyms):
		return malformed("QUERY: pseudonyms not ascending")
	}
	return cmp.Or(q.checkGaps(), q.checkStays(), checkServer("QUERY: coordinator", q.Coordinator))
}

func checkServer(what, path string) error {
	role, _, err := SplitPath(path)
	if err == nil && role != RoleServer {
		return malformed("%s %q is not a server", what, path)
	}
	return err
}

func ascending(ps []Pseudonym) bool {
	for i := 1; i < len(ps); i++ {
		if comparePseudonyms(ps[i-1], ps[i]) >= 0 {
			return false
		}
	}
	return true
}

// AnswerOutcome says whether a gateway answered, or why it declined.
type AnswerOutcome uint8

// Outcomes of an ANSWER; all but Answered decline, with a code that names no
// patient.
const (
	Answered         AnswerOutcome = 0
	DeclinedPolicy   AnswerOutcome = 1
	DeclinedBudget   AnswerOutcome = 2
	DeclinedNoData   AnswerOutcome = 3
	DeclinedInternal AnswerOutcome = 5

	// DeclinedWindow says that the window of a research query lacks all or part of a member's file, and that
	// a longer one would have it. Releases up to 0.11 call this outcome declined_clock.
	DeclinedWindow AnswerOutcome = 4

	// DeclinedImporting says that the query is too early: the gateway is reading its history, committing to
	// it, or waiting for the trusted setup or for a file's time to pass. Since protocol version 6.
	DeclinedImporting AnswerOutcome = 6

	// DeclinedNotCounted says that the gateway lacks the sums of all intervals for a part of the
	// window. It would answer the query without them. Since protocol version 8.
	DeclinedNotCounted AnswerOutcome = 7
)

// Proof systems of ANSWER key 3 and SAMPLE key 3. A cluster has one of them at a time;
// a test compares them with crypto/zk.
const (
	ProofNone    = "none"            // no proofs: digests are zero, sizes 0
	ProofGroth16 = "groth16-bn254/1" // of the first release
	ProofRhythm  = "groth16-bn254/2" // with the rhythm of each epoch; since version 3

	ProofAllIntervals = "groth16-bn254/3" // with the sums of all intervals; since version 8
)

// Sizes of proofs in bytes. Their encoding fixes them, so a record with another size is refused
// before its blob is fetched.
const (
	EpochProofSize = 196 // of a SAMPLE's commitment
	ProofSize      = 228 // of an answer's part, a key share, a key-switch share
)

// Answer is a gateway's reply to a query. It names its ciphertexts by their digests.
type Answer struct {
	QueryID     Hash          `cbor:"0,keyasint"`
	Outcome     AnswerOutcome `cbor:"1,keyasint"`
	Parts       []Part        `cbor:"2,keyasint,omitempty"`
	ProofSystem string        `cbor:"3,keyasint,omitempty"` // ProofNone, or the name of a proof system
	Samples     []Run         `cbor:"4,keyasint,omitempty"` // leaves that accepted the commitments which the proofs open: own SAMPLEs, since version 4 BATCHes
	HomeServer  string        `cbor:"5,keyasint"`           // "server/s1"
	LogRows     uint8         `cbor:"6,keyasint"`           // floor(log2 rows)
	Synthetic   uint64        `cbor:"7,keyasint,omitempty"` // patients with synthetic data; since version 2
	Cells       []uint64      `cbor:"8,keyasint,omitempty"` // of a profile: patients with heartbeats in each cell; versions 3 to 5, with proofs only before 5

	// Omitted counts the query's patients that have commitments in its window but are not in the
	// answer. Anew lists the included patients whose commitment chains were reset within the
	// window, sorted; their data from before the reset is missing. Protocol versions 4 to 6.
	Omitted uint64      `cbor:"9,keyasint,omitempty"`
	Anew    []Pseudonym `cbor:"10,keyasint,omitempty"`

	// Opened holds the commitments that the proofs open, parallel to [Answer.AllPatients]. It
	// replaces Samples and LogRows since protocol version 5.
	Opened []Opened `cbor:"11,keyasint,omitempty"`

	// Recorded declares each patient's recorded epochs in an answer without proofs, parallel to
	// [Answer.AllPatients]. It replaces Cells since protocol version 6.
	Recorded []Epochs `cbor:"12,keyasint,omitempty"`

	// Omissions states what the answer lacks, ascending by patient and time. An answer that declines
	// with [DeclinedNoData] may have them too. It replaces Omitted and Anew since protocol version 7.
	Omissions []Omission `cbor:"13,keyasint,omitempty"`
}

// Opened is a pair of commitments to one patient's running sums. The patient's contribution to an
// answer is the difference of these sums.
type Opened struct {
	_          struct{} `cbor:",toarray"`
	Start, End Hash     // Start is zero at the beginning of a chain
}

// Part is one ciphertext and the patients whose values it sums.
type Part struct {
	_          struct{}    `cbor:",toarray"`
	Ciphertext Hash        // digest of the ciphertext object; for a trend, of the HPKE ciphertext
	Proof      Hash        // digest of its proof, of a trend that of its Chain; zero when the proof system is "none"
	ProofSize  uint64      // bytes
	Patients   []Pseudonym // ascending; with proofs, a patient occurs once for each span with data
}

// Type implements Payload.
func (*Answer) Type() Type          { return TypeAnswer }
func (*Answer) seq([]byte) uint64   { return 0 }
func (a *Answer) query([]byte) Hash { return a.QueryID }
func (a *Answer) Declined() bool    { return a.Outcome != Answered }
func (a *Answer) Patients() int     { return len(SortPseudonyms(a.AllPatients())) }

// Ciphertexts returns the digests of all parts.
func (a *Answer) Ciphertexts() []Hash {
	out := make([]Hash, len(a.Parts))
	for i, p := range a.Parts {
		out[i] = p.Ciphertext
	}
	return out
}

// AllPatients returns the pseudonyms of all parts in the order of the record. A patient occurs once
// for each span.
func (a *Answer) AllPatients() []Pseudonym {
	var all []Pseudonym
	for _, p := range a.Parts {
		all = append(all, p.Patients...)
	}
	return all
}

func (a *Answer) check() error {
	switch {
	case a.Outcome > DeclinedNotCounted:
		return malformed("ANSWER: unknown outcome %d", a.Outcome)
	case a.Declined() && a.hasData():
		return malformed("ANSWER: declined with data")
	case !a.Declined() && len(a.Parts) == 0:
		return malformed("ANSWER: no parts")
	case len(a.Parts) > MaxParts:
		return malformed("ANSWER: %d parts, limit %d", len(a.Parts), MaxParts)
	case !a.Declined() && a.ProofSystem == "":
		return malformed("ANSWER: no proof system named")
	case a.Synthetic > uint64(a.Patients()):
		return malformed("ANSWER: %d synthetic patients of %d", a.Synthetic, a.Patients())
	case len(a.Cells) > MaxCells || slices.ContainsFunc(a.Cells, func(n uint64) bool { return n > uint64(a.Patients()) }):
		return malformed("ANSWER: too many cells, or a cell counts more patients than the answer has")
	case len(a.Opened) > 0 && len(a.Opened) != len(a.AllPatients()):
		return malformed("ANSWER: %d commitments for %d patient spans", len(a.Opened), len(a.AllPatients()))
	case a.LogRows > 63:
		return malformed("ANSWER: row bucket %d", a.LogRows)
	}
	return cmp.Or(a.checkParts(), a.checkRecorded(), a.checkOmissions(), checkRuns("ANSWER: samples", a.Samples), checkServer("ANSWER: home server", a.HomeServer))
}

// hasData reports whether the answer sets a field that one which declines must leave empty.
func (a *Answer) hasData() bool {
	entries := len(a.Parts) + len(a.Samples) + len(a.Cells) + len(a.Anew) + len(a.Opened)
	return entries > 0 || a.Omitted > 0 || a.ProofSystem != ""
}

// checkParts checks that no ciphertext and no patient is counted twice.
func (a *Answer) checkParts() error {
	seen, last := map[Pseudonym]bool{}, Pseudonym{}
	digests := map[Hash]bool{}
	for i, p := range a.Parts {
		if len(p.Patients) == 0 || !slices.IsSortedFunc(p.Patients, comparePseudonyms) {
			return malformed("ANSWER: patients of part %d are none or not ascending", i)
		}
		if digests[p.Ciphertext] {
			return malformed("ANSWER: part %d repeats a ciphertext", i)
		}
		digests[p.Ciphertext] = true
		for _, ps := range p.Patients {
			nextSpan := ps == last && len(a.Opened) > 0 // only a proven answer may have several spans of a patient
			if seen[ps] && !nextSpan {
				return malformed("ANSWER: part %d repeats a patient", i)
			}
			seen[ps], last = true, ps
		}
	}
	if !ascending(a.Anew) || slices.ContainsFunc(a.Anew, func(p Pseudonym) bool { return !seen[p] }) {
		return malformed("ANSWER: patients with a reset chain are not ascending, or not in the answer")
	}
	return nil
}
