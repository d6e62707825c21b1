// Package cheat is the catalogue of attacks that the demo can stage: what a Byzantine node tries,
// which check detects it, and what the querier sees.
//
//	"gw-1=value" ──Parse──▶ Cheat{Node, Kind} ──▶ demo --cheat (what to expect)
//	                                         └──▶ statnet cheat (which double to run)
//
// It holds only descriptions, and package double implements them. docs/cheats.md lists the same attacks.
package cheat

import (
	"fmt"
	"slices"
	"strings"

	"statnet/internal/cli"
)

// Cluster is the name of the demo's cluster, the only one in which a node may cheat.
const Cluster = "demo.example"

// Mark is the log message under which a cheating process reports each attempt. The demo shows these
// lines.
const Mark = "cheat"

// Kind describes one attack.
type Kind struct {
	Name     string
	Role     string   // gateway, server or verifier
	Only     []string // the demo's nodes that can run it; empty for all of the role
	Attempt  string   // what the node tries
	Noticed  string   // which nodes detect it, and by which check
	Doctor   string   // what the querier sees
	Code     cli.Code // exit code of the query
	Partner  string   // a second cheat without which this one has no effect, e.g. "gw-1=value"
	Earlier  bool     // needs an earlier query
	Convicts bool     // verifiers log EVIDENCE, possibly after the query has ended
}

// Kinds lists all attacks, by role.
var Kinds = []Kind{
	{Name: "value", Role: "gateway", Code: cli.Partial,
		Attempt: "encrypts a sum of intervals that is 1 ms too large, and attaches a valid proof of the true ciphertext that is bound to the digest of the false one",
		Noticed: "every verifier that receives the answer: the proof matches the digest but not the polynomials (answer proof)",
		Doctor:  "the correct result of the other gateways; this one is excluded as proof_invalid"},
	{Name: "history", Role: "gateway", Code: cli.Partial, Convicts: true,
		Attempt: "adds a minute of heartbeats to an epoch that it has committed to. Its answer names and validly opens a commitment of its own, and it then submits a second SAMPLE for the epoch",
		Noticed: "every verifier compares the commitments that an answer names with those that were accepted; the second SAMPLE is refused, and the two signed records convict and suspend the gateway",
		Doctor:  "the correct result of the other gateways; this one is excluded as proof_invalid"},
	{Name: "range", Role: "gateway", Code: cli.OK,
		Attempt: "commits to an epoch with an interval of 150 ms, below the physiological limit of 200 ms, and attaches the valid proof of the same epoch without it",
		Noticed: "every verifier: the SAMPLE's commitment is not the proven one (epoch proof). A BATCH refuses it",
		Doctor:  "a correct result that lacks that epoch of this gateway: fewer seconds observed"},
	{Name: "rhythm", Role: "gateway", Code: cli.OK,
		Attempt: "commits to an epoch of regular rhythm as irregular, and attaches the valid proof of the true epoch",
		Noticed: "every verifier: the SAMPLE's commitment is not the proven one (epoch proof). A BATCH refuses it",
		Doctor:  "a correct result that lacks that epoch of this gateway"},
	{Name: "malformed", Role: "gateway", Code: cli.Partial,
		Attempt: "adds 2^75 to one coefficient of c1: the result stays correct, but from the decrypted sum the gateway and the querier together could compute the collective key",
		Noticed: "every verifier: the proof bounds all noise (answer proof). Even if all verifiers colluded, no server would decrypt the sum, because each verifies every proof itself",
		Doctor:  "the correct result of the other gateways; this one is excluded as proof_invalid"},
	{Name: "replay", Role: "gateway", Code: cli.Partial, Earlier: true,
		Attempt: "replays its answer to an earlier query: first the signed record unchanged, then a new record with the re-randomised ciphertext and the old, valid proof",
		Noticed: "every verifier: a signed answer counts only for the query that it names, and the proof is bound to the earlier query (answer proof)",
		Doctor:  "the correct result of the other gateways; this one is excluded as proof_invalid"},
	{Name: "patient", Role: "gateway", Code: cli.Partial,
		Attempt: "answers for one patient with the heartbeats of another: first in the name of another gateway's patient, then with a valid proof that opens a second patient's commitments in the first one's place",
		Noticed: "every verifier: other gateways' patients are refused (P1), and each patient's accepted commitments are looked up by pseudonym",
		Doctor:  "the correct result of the other gateways; this one is excluded as proof_invalid"},
	{Name: "omit", Role: "gateway", Code: cli.OK,
		Attempt: "omits one of its patients, with a valid proof about the others",
		Noticed: "no node refuses it, because no proof shows that a patient had to be included. It is visible to all: the answer must state each patient with accepted epochs in the window whom it omits",
		Doctor:  "a correct result about one patient fewer than the cohort has, and a warning that this gateway left one out"},

	{Name: "drop", Role: "server", Only: []string{"s1"}, Code: cli.VerificationFailed, Partner: "s3=absent",
		Attempt: "makes its share for a sum that lacks one accepted answer, with a valid proof about that sum",
		Noticed: "every verifier: the share does not match the sum that the verifier has computed itself (key-switch proof)", Doctor: "VERIFICATION FAILED, naming the server; no number"},
	{Name: "double", Role: "server", Only: []string{"s1"}, Code: cli.VerificationFailed, Partner: "s3=absent",
		Attempt: "makes its share for a sum that counts one answer twice, with a valid proof about that sum",
		Noticed: "every verifier: the share does not match the sum that the verifier has computed itself (key-switch proof)", Doctor: "VERIFICATION FAILED, naming the server; no number"},
	{Name: "alter", Role: "server", Only: []string{"s1"}, Code: cli.VerificationFailed, Partner: "s3=absent",
		Attempt: "makes its share for a sum to which it has added a well-formed encryption of 1 ms, with a valid proof about that sum",
		Noticed: "every verifier: the share does not match the sum that the verifier has computed itself (key-switch proof)", Doctor: "VERIFICATION FAILED, naming the server; no number"},
	{Name: "share", Role: "server", Only: []string{"s2", "s3"}, Code: cli.VerificationFailed,
		Attempt: "shifts its key-switch share by exactly one unit of the sum of intervals, and attaches a valid proof of the true share that is bound to the digest of the false one",
		Noticed: "every verifier: the proof matches the digest but not the polynomials (key-switch proof)", Doctor: "VERIFICATION FAILED, naming the server; no number"},
	{Name: "rogue", Role: "server", Only: []string{"s1", "s2"}, Code: cli.OK,
		Attempt: "waits for all other sub-keys and reveals one that cancels them, so that it alone would know the collective key (a rogue-key attack), and attaches the valid proof of a key of its own",
		Noticed: "the server that shares the sub-key: it does not match the dealt seed (complaint); every verifier: it does not open the commitment made before the others were known (KEYGEN round 4, phase 0). The first to notice aborts the key generation",
		Doctor:  "the correct result, under the key of the next generation; a server that persists leaves the cluster without a key: exit code 7"},
	{Name: "early", Role: "server", Only: []string{"s1"}, Code: cli.OK,
		Attempt: "submits a key-switch share for a single gateway's answer, with a valid proof, before the answers are aggregated",
		Noticed: "verifiers accept a share only after the TALLY and only for its sum; no other server makes one, and one of two shares decrypts nothing",
		Doctor:  "the correct result"},
	{Name: "absent", Role: "server", Code: cli.OK,
		Attempt: "takes part in key generation, but never announces that it is ready to decrypt",
		Noticed: "verifiers choose servers that have recently announced themselves; s1 is the last choice, because it coordinates",
		Doctor:  "the correct result, decrypted by the other servers"},

	{Name: "approve-all", Role: "verifier", Code: cli.Partial, Partner: "gw-1=value",
		Attempt: "approves every proposal, and proposes a sum that includes the false answer of its accomplice gw-1",
		Noticed: "the other verifiers check every answer themselves and do not approve that sum, which needs three of four approvals",
		Doctor:  "the correct result of the other gateways; gw-1 is excluded as proof_invalid. The design tolerates one Byzantine verifier in four"},
	{Name: "reject-all", Role: "verifier", Code: cli.OK, Convicts: true,
		Attempt: "signs objections to all answers, and proposes to end the query without a result",
		Noticed: "the other verifiers find the answers valid, and three of four are a quorum; a signed objection to a valid answer is evidence, which they file",
		Doctor:  "the correct result of all gateways. The design tolerates one Byzantine verifier in four"},
	{Name: "fork", Role: "verifier", Code: cli.OK, Convicts: true,
		Attempt: "signs a second ledger of the same size as the true one (equivocation) and sends it to every other verifier to co-sign",
		Noticed: "every verifier that compares it with its own tree; the two signatures of one key are filed as evidence",
		Doctor:  "the correct result: three of four signatures are needed, and the second ledger has one. The design tolerates one Byzantine verifier in four"},
}

// Cheat is a node that cheats in one way.
type Cheat struct {
	Node string // "gw-1"
	Kind Kind
}

// String returns the WHO=HOW form that [Parse] accepts.
func (c Cheat) String() string { return c.Node + "=" + c.Kind.Name }

// Find returns the cheat of a role by name.
func Find(role, name string) (Kind, bool) {
	i := slices.IndexFunc(Kinds, func(k Kind) bool { return k.Role == role && k.Name == name })
	if i < 0 {
		return Kind{}, false
	}
	return Kinds[i], true
}

// roles maps the prefix of a node's name in the demo to its role.
var roles = []struct{ prefix, role string }{{"gw-", "gateway"}, {"s", "server"}, {"v", "verifier"}}

// Parse reads WHO=HOW, where WHO is one of nodes.
func Parse(text string, nodes []string) (Cheat, error) {
	who, how, ok := strings.Cut(text, "=")
	if !ok || !slices.Contains(nodes, who) {
		return Cheat{}, fmt.Errorf("must be WHO=HOW with WHO one of %s, e.g. gw-1=value", strings.Join(nodes, ", "))
	}
	role := ""
	for _, r := range roles {
		if role == "" && strings.HasPrefix(who, r.prefix) {
			role = r.role
		}
	}
	k, ok := Find(role, how)
	if !ok {
		return Cheat{}, fmt.Errorf("a %s can cheat by %s, e.g. %s=%s", role, strings.Join(Names(role), ", "), who, Names(role)[0])
	}
	if len(k.Only) > 0 && !slices.Contains(k.Only, who) {
		return Cheat{}, fmt.Errorf("%s has no occasion for %s in a demonstration; try %s=%s", who, how, k.Only[0], how)
	}
	return Cheat{Node: who, Kind: k}, nil
}

// Names lists the cheats of a role.
func Names(role string) (names []string) {
	for _, k := range Kinds {
		if k.Role == role {
			names = append(names, k.Name)
		}
	}
	return names
}
