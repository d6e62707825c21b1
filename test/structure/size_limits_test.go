package structure

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/chain"
	"statnet/chain/blob"
	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/raftstore"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node/queries"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// longestID has as many bytes as the id of a node may have.
var longestID = strings.Repeat("x", 63)

// TestEachLimitFitsTheOneAboveIt checks that what one layer accepts is not too large for the layer that carries it.
func TestEachLimitFitsTheOneAboveIt(t *testing.T) {
	for _, tt := range []struct {
		what        string
		size, limit int
	}{
		{"a policy file in a POLICY", config.MaxPolicyBytes, record.MaxDocument},
		{"a POLICY in a leaf", sealedSize(t, &record.Policy{Body: record.PolicyBody{Seq: 1, Document: make([]byte, record.MaxDocument)}, Approvals: approvals("officer")}), record.MaxLeaf},
		{"a gateway's patients in a SAMPLE", config.MaxPatientsOfGateway, record.MaxSamples},
		{"a SAMPLE in a leaf", sealedSize(t, largestSample()), record.MaxLeaf},
		{"a SAMPLE in the list of a BATCH", record.MaxLeaf, record.MaxList},
		{"an ANSWER with proofs in a leaf", sealedSize(t, largestAnswer()), record.MaxLeaf},
		{"a plan in a message", record.MaxLeaf - envelopeSize(t) + planOverhead(t), wire.MaxLeaf},
		{"a leaf in a message", record.MaxLeaf, wire.MaxLeaf},
		{"a leaf in a Raft entry", record.MaxCommand, raftstore.MaxEntry},
		{"a checkpoint of the most verifiers in a note", len(largestNote()), note.MaxNote},
		{"a note in a message", note.MaxNote, wire.MaxNote},
		{"the ticket of the largest QUERY", largestTicketSize(t), chain.MaxTicket},
		{"a ticket in a message", chain.MaxTicket, wire.MaxTicket},
		{"the tickets of all open queries in a Welcome", queries.MaxOpen * (wire.MaxTicket + 64), wire.MaxMessage},
		{"the list of a BATCH in a blob", record.MaxList, blob.MaxBlob},
		{"a list of answers in a blob", record.MaxReplies, blob.MaxBlob},
		{"a blob in a transfer", blob.MaxBlob, wire.MaxBlob},
		{"cluster.yaml in a message", config.MaxClusterBytes, wire.MaxCluster},
	} {
		if t.Logf("%s: %d of %d", tt.what, tt.size, tt.limit); tt.size > tt.limit {
			t.Errorf("%s: %d, but the limit is %d", tt.what, tt.size, tt.limit)
		}
	}
}

func sealedSize(t *testing.T, p record.Payload) int {
	t.Helper()
	leaf, err := record.Seal("origin", fsmtest.Signer("gateway/"+longestID), p)
	must.OK(t, err)
	return len(leaf)
}

func nthPatient(i int) (p record.Pseudonym) {
	binary.BigEndian.PutUint32(p[:], uint32(i+1))
	return p
}

// nthID returns ids of the greatest length, in ascending order.
func nthID(i int) string { return fmt.Sprintf("%s%02d", longestID[2:], i) }

func approvals(role string) (all []record.Approval) {
	for i := range config.MaxVerifiers {
		all = append(all, record.Approval{Path: role + "/" + nthID(i)})
	}
	return all
}

func largestSample() *record.Sample {
	s := &record.Sample{Epoch: 1 << 23, Previous: 1 << 22, ProofSystem: record.ProofRhythm}
	for i := range record.MaxSamples {
		s.Patients = append(s.Patients, record.Commitment{Patient: nthPatient(i), Commitment: make([]byte, record.MaxCommitment), ProofSize: record.EpochProofSize})
		s.Anew = append(s.Anew, nthPatient(i))
	}
	return s
}

// largestAnswer opens the most commitments in the most parts. It also has as many omissions as a gateway
// states for uncommitted time, and 80 more.
func largestAnswer() *record.Answer {
	a := &record.Answer{ProofSystem: record.ProofRhythm, HomeServer: "server/" + longestID, Synthetic: fsm.MaxOpened,
		Parts: make([]record.Part, record.MaxParts), Opened: make([]record.Opened, fsm.MaxOpened)}
	for i := range fsm.MaxOpened {
		part := &a.Parts[i*record.MaxParts/fsm.MaxOpened]
		part.Ciphertext, part.ProofSize, part.Patients = fsmtest.Digest(i), record.ProofSize, append(part.Patients, nthPatient(i))
	}
	for i := range 256 + 80 {
		a.Omissions = append(a.Omissions, record.Omission{Patient: nthPatient(i), From: 3e9, To: 3e9 + record.WindowGrain, Cause: record.CauseNotCommitted})
	}
	return a
}

func someQuery(t *testing.T) (q *record.Query, size int) {
	t.Helper()
	q = fsmtest.Keyed(t, fsmtest.Options{}).QueryRecord()
	payload, err := record.Encode(q)
	must.OK(t, err)
	return q, len(payload)
}

// envelopeSize returns the fewest bytes that a leaf adds to its payload.
func envelopeSize(t *testing.T) int {
	t.Helper()
	q, size := someQuery(t)
	leaf, err := record.Seal("origin", fsmtest.Signer("querier/a"), q)
	must.OK(t, err)
	return len(leaf) - size
}

// planOverhead returns the most bytes that a plan adds to its query.
func planOverhead(t *testing.T) int {
	t.Helper()
	q, size := someQuery(t)
	plan, err := (&disclosure.Planned{Query: q, Wanted: 1 << 30, Left: 1 << 30}).Marshal()
	must.OK(t, err)
	return len(plan) - size
}

// largestNote imitates the cosigned checkpoint of a cluster with the most verifiers.
func largestNote() []byte {
	const origin = "statnet/ward.example/0123456789abcdef0123456789abcdef"
	cp := note.Checkpoint{Origin: origin, Size: merkle.MaxSize}
	lines := make([]note.Line, config.MaxVerifiers)
	for i := range lines {
		lines[i] = fsmtest.Cosign("verifier/"+nthID(i), cp, 1<<31)
	}
	return note.Format(cp, lines)
}

func largestTicketSize(t *testing.T) int {
	t.Helper()
	ticket, err := chain.Ticket{Leaf: bytes.Repeat([]byte{1}, record.MaxLeaf), Index: merkle.MaxSize - 1,
		Proof: slices.Repeat([]merkle.Hash{{1}}, 40), Note: largestNote()}.Marshal()
	must.OK(t, err)
	return len(ticket)
}
