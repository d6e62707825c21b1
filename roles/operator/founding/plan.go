// Package founding creates a cluster whose machines each make their own keys, from one file of which
// every party has a copy. The first operator's machine coordinates, and no machine trusts it.
//
//	coordinator: statnet up -f                    every other machine: statnet enroll -f
//	root, own keys, one token a machine ── by hand ──▶ own keys
//	Registrar ◀──────── Enrol, for each node: public keys, digest of the file ──────┘
//	    │ with the last key
//	cluster.yaml, GENESIS ──────────────────────────▶ checked against the machine's own copy
//	    └──────▶ the parties compare the fingerprint directly, type yes ──▶ node.yaml
//
// The check shows a machine that the cluster has its values and its own keys. Only the comparison of
// fingerprints shows that the other keys are those of the other parties, and that all copies agree.
//
// Every step reads its state from disk, so a command that is repeated resumes with the same keys.
package founding

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
)

// Plan is one party's copy of the file that describes the cluster.
type Plan struct {
	Ward     *config.Ward
	File     string
	Machines []Machine // the first is the coordinator

	text []byte // of File
}

// ReadPlan reads a ward.yaml without a top-level host. Its errors have exit code 2.
func ReadPlan(file string) (*Plan, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, nodeconfig.Explain("read "+file, file, err)
	}
	w, err := config.ParseNewWard(file, text)
	if err != nil {
		return nil, nodeconfig.Explain("read "+file, file, err)
	}
	if !w.IsFounding() {
		return nil, cli.Usagef("omit -f to join that ward", "%s: has a top-level host, so it describes a ward on one computer and no founding", file)
	}
	w.Proofs = cmp.Or(w.Proofs, config.CeremonyAuto)
	machines, err := MachinesOf(w)
	if err != nil {
		return nil, cli.Usagef("correct every party's copy; 'Found a cluster' in docs/cluster.md describes the machines", "%s: %v", file, err)
	}
	w.Approvals.Operators = cmp.Or(w.Approvals.Operators, moreThanOneMachine(machines, func(m Machine) int { return m.Count(config.RoleOperator) }))
	w.Approvals.Officers = cmp.Or(w.Approvals.Officers, moreThanOneMachine(machines, func(m Machine) int { return len(m.Officers) }))
	return &Plan{Ward: w, File: file, Machines: machines, text: text}, nil
}

// moreThanOneMachine returns the least number of signers that no machine has alone. If one machine has
// them all, it returns 0, which leaves the key absent.
func moreThanOneMachine(machines []Machine, signers func(Machine) int) int {
	most, all := 0, 0
	for _, m := range machines {
		most, all = max(most, signers(m)), all+signers(m)
	}
	if most == all {
		return 0
	}
	return most + 1
}

// NodesIn returns the nodes that the founding put on the machine whose folder of statnet up is dir.
// The operator's link identifies that machine. It returns nil for any other folder.
func NodesIn(dir string) []config.Member {
	link, err := os.Readlink(filepath.Join(dir, nodeconfig.OperatorLink))
	if err != nil {
		return nil
	}
	isOperator := func(n config.Member) bool { return n.ID == filepath.Base(link) }
	for _, m := range foundersIn(dir) {
		if slices.ContainsFunc(m.Nodes, isOperator) {
			return m.Nodes
		}
	}
	return nil
}

// digest returns the hash of the values on which all copies must agree. A gateway's patches are its
// own machine's affair.
func (p *Plan) digest() config.Hex {
	w := *p.Ward
	w.Gateways = slices.Clone(w.Gateways)
	for i := range w.Gateways {
		w.Gateways[i].Patches = nil
	}
	h := sha256.New()
	fmt.Fprintln(h, "statnet/founding/v1")
	for _, v := range w.Values() {
		fmt.Fprintf(h, "%q %q\n", v.Key, v.Text)
	}
	return h.Sum(nil)
}

// fingerprint returns the word that the parties compare. It covers this copy, because GENESIS says
// neither which machine holds a key nor whether there are proofs. It is a whole hash, because the
// coordinator chooses the inputs and could search for a collision.
func (p *Plan) fingerprint(genesis []byte) string {
	sum := sha256.Sum256(slices.Concat([]byte("statnet/founding/fingerprint/v1\n"), p.digest(), genesis))
	return hex.EncodeToString(sum[:])
}
