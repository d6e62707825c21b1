package oldward

import (
	"crypto/ed25519"

	"statnet/config"
	"statnet/test/fsmtest"
)

// UseTestKeys gives all members the keys with which package fsmtest signs.
func UseTestKeys(c *config.Cluster, _ map[string]*config.Node) {
	key := func(role, id string) config.Hex { return config.Hex(fsmtest.Signer(role + "/" + id).Public()) }
	for i, v := range c.Verifiers {
		c.Verifiers[i].RecordKey = key(config.RoleVerifier, v.ID)
		c.Verifiers[i].CosignKey = config.Hex(fsmtest.CosignKey("verifier/" + v.ID).Public().(ed25519.PublicKey))
	}
	for i, s := range c.Servers {
		c.Servers[i].RecordKey = key(config.RoleServer, s.ID)
	}
	for i, g := range c.Gateways {
		c.Gateways[i].RecordKey = key(config.RoleGateway, g.ID)
	}
	for i, q := range c.Queriers {
		c.Queriers[i].RecordKey = key(config.RoleQuerier, q.ID)
	}
	c.Operators[0].RecordKey, c.Officers[0].RecordKey = key("operator", "op-1"), key("officer", "dpo-1")
	c.Cohorts[0].ID = "ward-a"
	for i := range c.Policy {
		c.Policy[i].Cohorts = []string{"ward-a"}
	}
}
