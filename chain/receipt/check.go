package receipt

import (
	"bytes"
	"fmt"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/config"
)

// maxSkew is how far apart the cosignatures of one checkpoint may be before a
// reader is warned, in seconds.
const maxSkew = 600

// checker carries the findings from one check to the next.
type checker struct {
	receipt *Receipt
	policy  note.Policy
	cluster *config.Cluster
	state   *fsm.State
	records []record.Envelope // decoded receipt.Records
	report  Report
}

func (c *checker) addLine(format string, args ...any) {
	c.report.Lines = append(c.report.Lines, fmt.Sprintf(format, args...))
}

func (c *checker) warn(format string, args ...any) {
	c.report.Warnings = append(c.report.Warnings, fmt.Sprintf(format, args...))
}

// Check runs every check that needs no archive. The querier calls it before decrypting anything,
// and [Verify] calls it for a file.
//
// It checks neither result.json nor that the ledger extends one that the caller has seen.
func Check(r *Receipt, policy note.Policy) (*Report, error) {
	c := &checker{receipt: r, policy: policy}
	for _, check := range []func() error{
		c.checkPolicy, c.checkCheckpoint, c.checkInclusion, c.checkGenesis,
		c.replayRecords, c.checkComplete, c.checkReleased,
	} {
		if err := check(); err != nil {
			return nil, err
		}
	}
	c.report.origin = policy.Origin
	c.report.describeScope()
	return &c.report, nil
}

func (c *checker) checkPolicy() error {
	if !bytes.Equal(c.receipt.Policy, c.policy.Text()) {
		return fail("policy", "policy.txt", "not the policy given")
	}
	c.addLine("policy: %s, %d of %d verifiers", c.policy.Origin, c.policy.Quorum, len(c.policy.Cosigners))
	return nil
}

func (c *checker) checkCheckpoint() error {
	s, by, err := c.receipt.verifyNote(c.policy.Origin, c.receipt.Note)
	if f, ok := AsFailure(err); ok {
		return f
	}
	if err != nil {
		return &Failure{Check: "checkpoint", Item: "signatures", Err: err}
	}
	if !bytes.Equal(s.Note, c.receipt.Note) {
		return fail("checkpoint", "checkpoint.note", "has lines that are not the verifiers' signatures, or out of order")
	}
	first, last := s.Lines[0].Time, s.Lines[0].Time
	for _, l := range s.Lines {
		first, last = min(first, l.Time), max(last, l.Time)
	}
	if last-first > maxSkew {
		c.warn("cosignatures are %d s apart", last-first)
	}
	c.report.Checkpoint = s
	c.addLine("checkpoint: size %d, co-signed %d/%d", s.Size, len(s.Lines), len(by.Cosigners))
	return nil
}

func hashes(in []record.Hash) []merkle.Hash {
	out := make([]merkle.Hash, len(in))
	for i, h := range in {
		out[i] = h
	}
	return out
}

// checkInclusion decodes the records and verifies their order and inclusion proofs.
func (c *checker) checkInclusion() error {
	cp := c.report.Checkpoint
	for i, r := range c.receipt.Records {
		e, err := record.Decode(r.Leaf)
		if err != nil {
			return &Failure{Check: "record", Item: fmt.Sprintf("leaf %d", r.Index), Err: err}
		}
		if i > 0 && r.Index <= c.receipt.Records[i-1].Index {
			return fail("order", itemName(r.Index, e), "after leaf %d", c.receipt.Records[i-1].Index)
		}
		if err := merkle.VerifyInclusion(r.Index, cp.Size, cp.Root, merkle.LeafHash(r.Leaf), hashes(r.Proof)); err != nil {
			return &Failure{Check: "inclusion", Item: itemName(r.Index, e), Err: err}
		}
		c.records = append(c.records, e)
	}
	c.addLine("inclusion: %d records in the ledger of size %d", len(c.records), cp.Size)
	return nil
}

func itemName(index uint64, e record.Envelope) string {
	return fmt.Sprintf("%s by %s (leaf %d)", e.Type, e.Signer, index)
}

// checkGenesis ties the policy and cluster.yaml to the ledger's first record, which verifierRosters
// has shown to be the GENESIS of this origin.
func (c *checker) checkGenesis() error {
	g := c.records[0].Payload.(*record.Genesis)
	if want := PolicyOf(c.policy.Origin, g); !bytes.Equal(want.Text(), c.policy.Text()) {
		return fail("GENESIS", "verifiers", "are not those of the policy")
	}
	cluster, err := config.ParseCluster("cluster.yaml", c.receipt.Cluster)
	if err != nil {
		return &Failure{Check: "cluster.yaml", Item: "content", Err: err}
	}
	if cluster.Digest != g.Cluster {
		return fail("cluster.yaml", "digest", "is %x, GENESIS says %x", cluster.Digest[:8], g.Cluster[:8])
	}
	c.cluster = cluster
	c.report.FaultModel = cluster.FaultModel()
	return nil
}

// PolicyOf returns the policy that a GENESIS record implies for the ledger named origin. A node
// that pins the genesis file counts the signatures of these verifiers.
func PolicyOf(origin string, g *record.Genesis) note.Policy {
	return fsm.PolicyAt(origin, fsm.FirstRoster(g), 0)
}
