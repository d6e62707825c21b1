package provision

import (
	"encoding/hex"
	"fmt"

	"statnet/config"
	"statnet/crypto/zk"
)

// ward builds the Ward that the spec's other fields describe.
func (s Spec) ward() *config.Ward {
	w := config.Ward{Version: 1, Name: s.Name, Ledger: config.DefaultQuorum(s.Verifiers), Decryption: config.Decryption{Threshold: config.DefaultThreshold(s.Servers)}}
	w.Proofs = config.CeremonyFor(s.AutoCeremony)
	for i, address := range s.Addresses.Verifiers {
		w.Verifiers = append(w.Verifiers, config.WardVerifier{ID: fmt.Sprintf("v%d", i+1), Address: address, Raft: s.Addresses.Raft[i]})
	}
	for i, address := range s.Addresses.Servers {
		w.Servers = append(w.Servers, config.WardServer{ID: fmt.Sprintf("s%d", i+1), Address: address})
	}
	for i, patients := range s.PatientsOf {
		g := config.WardGateway{ID: fmt.Sprintf("gw-%d", i+1), Patients: patients}
		for _, p := range patients {
			for _, source := range s.Sources(i, p) {
				g.Patches = append(g.Patches, config.Patch{ID: fmt.Sprintf("patch-%d", len(g.Patches)+1), Patient: p, Source: source})
			}
		}
		w.Gateways = append(w.Gateways, g)
	}
	for _, q := range s.Queriers {
		w.Queriers = append(w.Queriers, config.Person{ID: q})
	}
	operator := config.WardOperator{ID: OperatorID}
	if s.Issuer {
		operator.Address, operator.EnrolAddress = s.addressAt(301), s.addressAt(302) // on the operator's machine
	}
	w.Operators = []config.WardOperator{operator}
	w = w.WithDefaults()
	w.Policy = s.Policy(w.Cluster(func(string, string) config.Hex { return nil }))
	w = w.WithDefaults()
	return &w
}

// cluster turns the ward and the public keys into cluster.yaml's values.
func (s Spec) cluster(k *keys) *config.Cluster {
	root, _ := hex.DecodeString(k.ca.RootDigest()) // hexadecimal by its contract
	c := s.Ward.Cluster(k.public.Get)
	c.Roots = []config.Hex{root}
	if s.Proofs.on() {
		c.Proofs = config.Proofs{Manifest: s.Proofs.Manifest[:], System: zk.System}
	}
	return c
}

// smallReserve is the least free space that node.yaml lets a verifier keep.
const smallReserve = 64 << 20

// nodes returns each node's configuration, by path.
func (s Spec) nodes(c *config.Cluster) map[string]*config.Node {
	issuer := s.Ward.Operators[0]
	out := map[string]*config.Node{}
	for _, m := range c.Members() {
		n := config.Node{Version: 1, Role: m.Role, ID: m.ID, Listen: config.ListenAt(m.Address), Log: config.Log{Level: s.LogLevel, Format: "text"}}
		if v, ok := c.Verifier(m.ID); ok && m.Role == config.RoleVerifier {
			n.RaftListen = config.ListenAt(v.Raft)
			if s.SmallDisk {
				n.Limits = config.Limits{BlobFree: smallReserve, RecordFree: smallReserve}
			}
		}
		if m.Role == config.RoleGateway {
			n.FlushInterval, n.Radio.Stack = s.FlushInterval, config.StackKernel
		}
		if s.Proofs.on() && m.Role != config.RoleOperator {
			n.Proofs = config.NodeProofs{Manifest: s.Proofs.File, Insecure: s.Proofs.Insecure}
		}
		if s.Ward.Proofs == config.CeremonyAuto {
			n.Proofs.Ceremony = config.CeremonyAuto
		}
		if issuer.Address != "" {
			n.Renew = config.Renew{Issuer: issuer.ID, Address: issuer.Address}
			if m.Role == config.RoleOperator && m.ID == issuer.ID {
				n.Issuer = issuerOf(issuer)
				n.Issuer.Validity = config.Duration(s.Validity)
			}
		}
		n = n.WithDefaults()
		out[m.Path()] = &n
	}
	for _, g := range s.Ward.Gateways {
		n := out[config.RoleGateway+"/"+g.ID]
		n.Patches, n.Deposits = g.Patches, g.Deposits
	}
	return out
}

func issuerOf(o config.WardOperator) config.Issuer {
	i := config.Issuer{Listen: config.ListenAt(o.Address), EnrolListen: config.ListenAt(o.EnrolAddress)}
	if i.Listen != o.Address {
		i.Address = o.Address
	}
	if i.EnrolListen != o.EnrolAddress {
		i.EnrolAddress = o.EnrolAddress
	}
	return i
}
