package health

import (
	"encoding/json"

	"statnet/config"
	"statnet/roles/node/contributor"
)

// extractCeremony moves the progress of the automatic ceremony out of a verifier's detail.
func (c *Cluster) extractCeremony(m config.Member, detail map[string]string) {
	if p := new(contributor.Progress); m.Role == config.RoleVerifier && c.Ceremony == nil && json.Unmarshal([]byte(detail[contributor.StatusKey]), p) == nil {
		c.Ceremony = p
	}
	delete(detail, contributor.StatusKey)
}

// expectCeremony names the coordinator of an automatic ceremony if that verifier has not responded.
func (c *Cluster) expectCeremony() {
	for _, n := range c.Nodes {
		if n.Role != config.RoleVerifier {
			continue
		}
		if c.Proofs == "none" && c.Ceremony == nil && n.IsUnreachable() {
			c.Ceremony = &contributor.Progress{State: contributor.Running, WaitingFor: n.Path, Reason: "it is unreachable"}
		}
		return
	}
}

// describeProofs returns the summary's row about proofs.
func (c *Cluster) describeProofs() string {
	if c.Ceremony != nil {
		return c.Ceremony.String()
	}
	return c.Proofs
}

// ceremonyNote says what the automatic ceremony means for results and what the operator can do, or
// returns "" if there is none.
func (c *Cluster) ceremonyNote() string {
	const run = "statnet ceremony run keys --since 7d, as an operator; results then cover only the last seven days and what follows"
	switch p := c.Ceremony; {
	case p == nil:
		return ""
	case p.State == contributor.Running:
		return "Until proofs are set up, the gateways answer only patient trends, which are checked and not verified."
	case p.Invalid != "":
		return "next for proofs: replace " + p.Invalid + ", which begins a new ceremony; or, once it is repaired, " + run
	}
	return "next for proofs: keep all data queryable without proofs, by proofs: {ceremony: manual} in each gateway's node.yaml, or turn them on with " + run
}
