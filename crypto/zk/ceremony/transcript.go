package ceremony

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
)

// Version is the format version of new transcripts. Versions 1 and 2 can only be verified.
// They store gnark's compressed files. Version 2 is that of statnet 0.2 to 0.4. Version 1, of
// statnet 0.1, has no last round and uses one beacon for both phases.
const Version = 3

// Head holds the ceremony's parameters. Its hash starts the chain of entries.
type Head struct {
	Version      int           `json:"version"`
	ID           string        `json:"id,omitempty"` // random, to distinguish ceremonies of the same nodes
	Network      string        `json:"network"`      // name in cluster.yaml
	Contributors []Contributor `json:"contributors"`
	Circuits     []Circuit     `json:"circuits"`
	Domain       uint64        `json:"domain"` // of phase 1
}

// compressed reports whether the ceremony uses gnark's files and arithmetic.
func (h Head) compressed() bool { return h.Version < 3 }

// IsCurrent reports whether the ceremony has the newest format and exactly the given circuits.
func (h Head) IsCurrent(circuits []Circuit) bool {
	same := func(a, b Circuit) bool { return a.Name == b.Name && a.CCS == b.CCS }
	return h.Version == Version && slices.EqualFunc(h.Circuits, circuits, same)
}

// Contributor is a node whose turn comes once in every round.
type Contributor struct {
	Path string `json:"path"` // "server/s1"
	Key  Hash   `json:"key"`  // Ed25519 record key
}

// Circuit identifies one circuit of the trusted setup.
type Circuit struct {
	Name        string `json:"name"`
	Constraints int    `json:"constraints"`
	CCS         Hash   `json:"ccs"` // of the compiled constraint system
}

// Round is a step of the ceremony in which every contributor takes one turn.
type Round string

// The rounds, each done by all contributors in the order of the head before the
// next one begins.
const (
	RoundCommit Round = "commit"  // commits to a nonce of the first beacon
	RoundPhase1 Round = "phase1"  // powers of tau
	RoundReveal Round = "reveal"  // reveals that nonce, which commits to one of the second beacon
	RoundPhase2 Round = "phase2"  // one file per circuit
	RoundFinish Round = "reveal2" // reveals the second nonce
)

var rounds = []Round{RoundCommit, RoundPhase1, RoundReveal, RoundPhase2, RoundFinish}

// rounds returns the rounds of the head's version.
func (h Head) rounds() []Round {
	if h.Version == 1 {
		return rounds[:4]
	}
	return rounds
}

// reveals counts the rounds after r in which a nonce is revealed.
func (h Head) reveals(r Round) (n int) {
	all := h.rounds()
	for _, x := range all[slices.Index(all, r)+1:] {
		if x == RoundReveal || x == RoundFinish {
			n++
		}
	}
	return n
}

// Entry is one turn.
type Entry struct {
	Round     Round     `json:"round"`
	By        string    `json:"by"`
	Value     *Hash     `json:"value,omitempty"` // commit: hash of the nonce; reveals: the nonce
	Files     []File    `json:"files,omitempty"`
	Inputs    []File    `json:"inputs,omitempty"` // phase 2: the wires, as the contributor checked them
	Previous  Hash      `json:"previous"`         // hash of the entry before, or of the head
	Signature Signature `json:"signature"`
}

// File is one file of an entry, under the ceremony's directory.
type File struct {
	Name   string `json:"name"`
	SHA256 Hash   `json:"sha256"`
}

// Transcript is transcript.json.
type Transcript struct {
	Head    Head    `json:"head"`
	Entries []Entry `json:"entries"`
}

// maxTranscript bounds transcript.json in bytes: some 100 contributors.
const maxTranscript = 1 << 20

// Parse decodes a canonically encoded transcript and checks everything that
// needs no other file: layout, order of turns, hash chain, signatures and
// nonces.
func Parse(b []byte) (*Transcript, error) {
	if len(b) > maxTranscript {
		return nil, fmt.Errorf("transcript of %d bytes, limit %d: %w", len(b), maxTranscript, ErrTranscript)
	}
	t := &Transcript{}
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	if err := dec.Decode(t); err != nil {
		return nil, fmt.Errorf("%w: transcript: %w", ErrTranscript, err)
	}
	again, err := t.encode()
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(again, b) {
		return nil, fmt.Errorf("transcript is not canonically encoded: %w", ErrTranscript)
	}
	return t, t.check()
}

func (t *Transcript) encode() ([]byte, error) {
	b, err := json.MarshalIndent(t, "", " ")
	if err != nil {
		return nil, fmt.Errorf("encode transcript: %w", err)
	}
	return append(b, '\n'), nil
}

// Due returns the round and contributor whose turn is next; ok is false when
// all turns are done.
func (t *Transcript) Due() (r Round, by Contributor, ok bool) {
	n, m := len(t.Entries), len(t.Head.Contributors)
	all := t.Head.rounds()
	if m == 0 || n >= len(all)*m {
		return "", Contributor{}, false
	}
	return all[n/m], t.Head.Contributors[n%m], true
}

// complete reports whether every contributor has had its turn in r.
func (t *Transcript) complete(r Round) bool {
	return len(t.Entries) >= (1+slices.Index(rounds, r))*len(t.Head.Contributors)
}

// finished reports whether all turns are done.
func (t *Transcript) finished() bool { return t.complete(t.Head.rounds()[len(t.Head.rounds())-1]) }

// entriesOf returns the entries of a round, in order.
func (t *Transcript) entriesOf(r Round) []Entry {
	var out []Entry
	for _, e := range t.Entries {
		if e.Round == r {
			out = append(out, e)
		}
	}
	return out
}

// lastOf returns the index of the newest entry of a round, or -1.
func (t *Transcript) lastOf(r Round) int {
	return t.lastIndex(func(e Entry) bool { return e.Round == r })
}

// lastBy returns the index of a node's newest contribution to a phase, or -1.
func (t *Transcript) lastBy(path string) int {
	return t.lastIndex(func(e Entry) bool { return e.By == path && len(e.Files) > 0 })
}

func (t *Transcript) lastIndex(match func(Entry) bool) int {
	for i, e := range slices.Backward(t.Entries) {
		if match(e) {
			return i
		}
	}
	return -1
}

// check replays turns, chain, signatures and nonces.
func (t *Transcript) check() error {
	h := t.Head
	if h.Version < 1 || h.Version > Version || h.Network == "" || len(h.Contributors) == 0 || len(h.Circuits) == 0 {
		return fmt.Errorf("head: version %d, %d contributors, %d circuits: %w", h.Version, len(h.Contributors), len(h.Circuits), ErrTranscript)
	}
	seen := map[string]bool{}
	for _, c := range h.Contributors {
		if seen[c.Path] {
			return fmt.Errorf("contributor %s is listed twice: %w", c.Path, ErrTranscript)
		}
		seen[c.Path] = true
	}
	part := &Transcript{Head: h}
	commits := map[string]Hash{}
	for i, e := range t.Entries {
		if err := part.checkEntry(e, commits); err != nil {
			return fmt.Errorf("entry %d (%s by %s): %w", i, e.Round, e.By, err)
		}
		part.Entries = t.Entries[:i+1]
	}
	return nil
}

// checkEntry checks e as the entry after those of t.
func (t *Transcript) checkEntry(e Entry, commits map[string]Hash) error {
	round, by, ok := t.Due()
	switch {
	case !ok:
		return fmt.Errorf("all turns are done: %w", ErrTranscript)
	case e.Round != round || e.By != by.Path:
		return fmt.Errorf("want %s by %s: %w", round, by.Path, ErrTranscript)
	case e.Previous != t.last():
		return fmt.Errorf("does not follow the entry before it: %w", ErrTranscript)
	case (e.Value != nil) != (round != RoundPhase1 && round != RoundPhase2):
		return fmt.Errorf("value: %w", ErrTranscript)
	}
	if err := cmp.Or(checkNames(e.Files, fileNames(t.Head, round, by.Path)), checkNames(e.Inputs, inputNames(t.Head, round))); err != nil {
		return err
	}
	if !ed25519.Verify(by.Key[:], e.Signed(), e.Signature[:]) {
		return fmt.Errorf("signature: %w", ErrTranscript)
	}
	if e.Value == nil {
		return nil
	}
	if round != RoundCommit && commits[e.By] != commitTo(e.By, *e.Value) {
		return fmt.Errorf("nonce is not the one committed to: %w", ErrTranscript)
	}
	commits[e.By] = *e.Value
	return nil
}

func checkNames(files []File, want []string) error {
	if len(want) != len(files) {
		return fmt.Errorf("%d files, want %d: %w", len(files), len(want), ErrTranscript)
	}
	for i, name := range want {
		if files[i].Name != name {
			return fmt.Errorf("file %q, want %q: %w", files[i].Name, name, ErrTranscript)
		}
	}
	return nil
}

// commitTo returns a contributor's hash commitment to a nonce.
func commitTo(path string, nonce Hash) Hash {
	return hashFields("statnet/v1/ceremony/nonce", []byte(path), nonce[:])
}

// beacon returns the random beacon that seals a phase: the hash of the nonces
// revealed after it. It is unpredictable during the phase unless all
// contributors collude. In version 1 the first beacon also seals phase 2, whose
// contributors therefore knew it.
func (t *Transcript) beacon(phase Round) []byte {
	revealed := RoundReveal
	if phase == RoundPhase2 && t.Head.Version > 1 {
		revealed = RoundFinish
	}
	var fields [][]byte
	for _, e := range t.entriesOf(revealed) {
		fields = append(fields, e.Value[:])
	}
	h := hashFields("statnet/v1/ceremony/beacon", fields...)
	return h[:]
}

// last returns the hash that the next entry must name as Previous.
func (t *Transcript) last() Hash {
	if len(t.Entries) == 0 {
		return t.Head.hash()
	}
	return t.Entries[len(t.Entries)-1].hash()
}

// Continues reports whether t belongs to the same ceremony as o.
func (t *Transcript) Continues(o *Transcript) bool { return t.Head.hash() == o.Head.hash() }

// Digest returns the hash of the whole transcript, which the keys' manifest
// records.
func (t *Transcript) Digest() Hash { return t.last() }

func (h Head) hash() Hash {
	fields := [][]byte{[]byte(strconv.Itoa(h.Version)), []byte(h.Network), []byte(strconv.FormatUint(h.Domain, 10)), []byte(strconv.Itoa(len(h.Contributors)))}
	for _, c := range h.Contributors {
		fields = append(fields, []byte(c.Path), c.Key[:])
	}
	for _, c := range h.Circuits {
		fields = append(fields, []byte(c.Name), []byte(strconv.Itoa(c.Constraints)), c.CCS[:])
	}
	if h.ID != "" {
		fields = append(fields, []byte(h.ID))
	}
	return hashFields("statnet/v1/ceremony/head", fields...)
}

func (e Entry) hash() Hash {
	return hashFields("statnet/v1/ceremony/entry", e.Signed(), e.Signature[:])
}

// Signed returns the message that the entry's signature covers.
func (e Entry) Signed() []byte {
	fields := [][]byte{e.Previous[:], []byte(e.Round), []byte(e.By), nil}
	if e.Value != nil {
		fields[3] = e.Value[:]
	}
	for _, f := range slices.Concat(e.Files, e.Inputs) {
		fields = append(fields, []byte(f.Name), f.SHA256[:])
	}
	h := hashFields("statnet/v1/ceremony/turn", fields...)
	return append([]byte("statnet/ceremony/v1\x00"), h[:]...)
}
