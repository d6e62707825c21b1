package note

import (
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// maxCosigners bounds a policy; ten is the largest roster foreseen.
const maxCosigners = 64

// Policy specifies whose cosignatures count for a ledger, and how many are
// needed.
type Policy struct {
	Origin    string
	Quorum    int // q, at least 1
	Cosigners []Cosigner

	// Excluded lists the ids of verifiers whose key has signed two ledgers.
	// They are not among Cosigners.
	Excluded []string

	// Handover is the policy of the outgoing roster if the checkpoint is the
	// one at which the roster changes, and otherwise nil. Both rosters' quorums
	// must sign that checkpoint.
	Handover *Policy
}

// Signed is a note whose lines have been verified. It may not have a quorum.
type Signed struct {
	Checkpoint
	Lines   []Line   // the valid lines, in the policy's order, one per key
	Signers []string // the id for each line, such as "v1"; an id appears twice during its key rotation
	Note    []byte   // the note with exactly these lines
}

// MedianTime returns the median of the cosignature times in Unix seconds. With
// q valid lines and at most f < q/2 wrong clocks, it lies between two honest
// times.
func (s Signed) MedianTime() uint64 {
	t := make([]uint64, 0, len(s.Lines))
	for _, l := range s.Lines {
		t = append(t, l.Time)
	}
	slices.Sort(t)
	if len(t) == 0 {
		return 0
	}
	return t[len(t)/2]
}

// Open checks a note's origin and verifies every line of a cosigner in the
// policy. It drops the lines of unknown keys. An invalid signature under a
// known key is a forgery, and makes Open refuse the whole note.
//
// It accepts any number of valid lines, even none. [Policy.Verify] requires a
// quorum.
func (p Policy) Open(note []byte) (Signed, error) {
	cp, lines, err := splitNote(note)
	if err != nil {
		return Signed{}, err
	}
	if cp.Origin != p.Origin {
		return Signed{}, fmt.Errorf("note of %q, want %q: %w", cp.Origin, p.Origin, ErrOrigin)
	}
	text := cp.Text()
	byKey := make(map[LineKey]Line, len(p.Cosigners))
	for _, l := range lines {
		c, ok := p.findCosigner(l)
		if !ok {
			continue
		}
		if !l.verify(c, text) {
			return Signed{}, fmt.Errorf("note of size %d: line of %s: %w", cp.Size, c.ID, ErrSignature)
		}
		if _, twice := byKey[l.Key()]; !twice {
			byKey[l.Key()] = l
		}
	}
	return p.Join(cp, byKey), nil
}

// Verify is like [Policy.Open], but also requires a quorum of distinct
// cosigners.
//
// It does not check that the checkpoint is consistent with earlier ones.
// Callers must do so, or they can be shown a split view.
func (p Policy) Verify(note []byte) (Signed, error) {
	s, err := p.Open(note)
	if err != nil {
		return Signed{}, err
	}
	return s, p.CheckQuorum(s)
}

// CheckQuorum returns [ErrQuorum] unless the lines of s, which must have been
// verified, form a quorum.
func (p Policy) CheckQuorum(s Signed) error {
	for q := &p; q != nil; q = q.Handover {
		have := 0
		for _, c := range q.Cosigners {
			if slices.ContainsFunc(s.Lines, c.matches) {
				have++
			}
		}
		if q.Quorum < 1 || have < q.Quorum {
			return fmt.Errorf("note of size %d: %d of %d signatures%s: %w", s.Size, have, q.Quorum, q.describeExcluded(), ErrQuorum)
		}
	}
	return nil
}

// describeExcluded explains, for an error message, whose cosignatures do not
// count and whether a quorum is still possible.
func (p Policy) describeExcluded() string {
	if len(p.Excluded) == 0 {
		return ""
	}
	text := " (" + strings.Join(p.Excluded, ", ") + " signed two ledgers and does not count"
	if left := len(p.Cosigners); left < p.Quorum {
		text += fmt.Sprintf("; only %d others are left, fewer than %d: nothing on this ledger can be co-signed any more", left, p.Quorum)
	}
	return text + ")"
}

// Counts reports whether c's cosignatures count under the policy.
func (p Policy) Counts(c Cosigner) bool {
	_, ok := p.findCosigner(Line{Name: c.Name, KeyID: c.KeyID()})
	return ok
}

func (c Cosigner) matches(l Line) bool { return c.Name == l.Name && c.KeyID() == l.KeyID }

// allCosigners returns the cosigners of the policy and of its handover, each
// key once.
func (p Policy) allCosigners() []Cosigner {
	out := slices.Clone(p.Cosigners)
	for q := p.Handover; q != nil; q = q.Handover {
		for _, c := range q.Cosigners {
			if !slices.ContainsFunc(out, func(o Cosigner) bool { return o.Name == c.Name && o.KeyID() == c.KeyID() }) {
				out = append(out, c)
			}
		}
	}
	return out
}

// findCosigner returns the cosigner of a line. It matches both name and key id,
// so that a rotated key is not mistaken for a forgery.
func (p Policy) findCosigner(l Line) (Cosigner, bool) {
	for _, c := range p.allCosigners() {
		if c.matches(l) {
			return c, true
		}
	}
	return Cosigner{}, false
}

// Join assembles a note from cp and lines that the caller has verified. It
// verifies nothing itself.
func (p Policy) Join(cp Checkpoint, byKey map[LineKey]Line) Signed {
	s := Signed{Checkpoint: cp}
	for _, c := range p.allCosigners() {
		if l, ok := byKey[LineKey{c.Name, c.KeyID()}]; ok {
			s.Lines = append(s.Lines, l)
			s.Signers = append(s.Signers, c.ID)
		}
	}
	s.Note = Format(cp, s.Lines)
	return s
}

// Text returns the policy in the C2SP tlog-policy format.
func (p Policy) Text() []byte {
	var b strings.Builder
	fmt.Fprintf(&b, "# statnet-origin %s\n", p.Origin)
	ids := make([]string, 0, len(p.Cosigners))
	for _, c := range p.Cosigners {
		fmt.Fprintf(&b, "witness %s %s\n", c.ID, c.VerifierKey())
		ids = append(ids, c.ID)
	}
	fmt.Fprintf(&b, "group vns %d %s\nquorum vns\n", p.Quorum, strings.Join(ids, " "))
	return []byte(b.String())
}

// ParsePolicy accepts exactly what [Policy.Text] writes, or the policy from
// [Proof.Marshal].
func ParsePolicy(text []byte) (Policy, error) {
	if len(text) > MaxNote {
		return Policy{}, fmt.Errorf("policy of %d bytes: %w", len(text), ErrMalformed)
	}
	var p Policy
	for line := range strings.SplitSeq(string(text), "\n") {
		if err := p.parseLine(strings.Split(line, " ")); err != nil {
			return Policy{}, err
		}
	}
	if err := p.validate(); err != nil {
		return Policy{}, err
	}
	if own := string(p.Text()); own != string(text) {
		if _, vkey, err := logKey(p.Origin); err != nil || own+"log "+vkey+"\n" != string(text) {
			return Policy{}, fmt.Errorf("policy: non-canonical encoding: %w", ErrMalformed)
		}
	}
	return p, nil
}

func (p *Policy) parseLine(f []string) error {
	switch {
	case f[0] == "#" && len(f) == 3 && f[1] == "statnet-origin":
		p.Origin = f[2]
	case f[0] == "witness" && len(f) == 3:
		c, err := parseVerifierKey(f[1], f[2])
		if err != nil {
			return err
		}
		p.Cosigners = append(p.Cosigners, c)
	case f[0] == "group" && len(f) >= 3:
		q, err := strconv.Atoi(f[2])
		if err != nil {
			return fmt.Errorf("policy: quorum %q: %w", f[2], ErrMalformed)
		}
		p.Quorum = q
	}
	return nil // ParsePolicy refuses any other line when it compares the input with Text
}

func parseVerifierKey(id, vkey string) (Cosigner, error) {
	f := strings.SplitN(vkey, "+", 3) // base64 may contain a plus sign
	if len(f) != 3 {
		return Cosigner{}, fmt.Errorf("policy: key of %q: %w", id, ErrMalformed)
	}
	raw, err := base64.StdEncoding.Strict().DecodeString(f[2])
	if err != nil || len(raw) != 1+ed25519.PublicKeySize || raw[0] != algCosign {
		return Cosigner{}, fmt.Errorf("policy: key of %q: %w", id, ErrMalformed)
	}
	return Cosigner{ID: id, Name: f[0], Key: raw[1:]}, nil
}

func (p *Policy) validate() error {
	n := len(p.Cosigners)
	if !validName(p.Origin) || n == 0 || n > maxCosigners || p.Quorum < 1 || p.Quorum > n {
		return fmt.Errorf("policy of %q: quorum %d of %d cosigners: %w", p.Origin, p.Quorum, n, ErrMalformed)
	}
	ids := slices.Clone(p.Cosigners)
	slices.SortFunc(ids, func(a, b Cosigner) int { return cmp.Compare(a.ID, b.ID) })
	for i, c := range ids {
		if c.ID == "" || c.Name != p.Origin+"/vn/"+c.ID || i > 0 && ids[i-1].ID == c.ID {
			return fmt.Errorf("policy: witness %q: %w", c.ID, ErrMalformed)
		}
	}
	return nil
}
