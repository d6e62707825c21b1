package founding

import (
	"bytes"
	"context"
	"crypto"
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/crypto/zk"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// forgery says how a mock coordinator departs from the honest one. A nil field changes nothing.
type forgery struct {
	cluster  func(*config.Cluster)
	genesis  func(*record.Genesis)
	identity func(*pki.Identity)  // of each certificate
	response func(*wire.Enrolled) // before it is sealed
}

// mockCoordinator serves the founding of file, in which b.example must be the only other machine.
func mockCoordinator(t *testing.T, file string, forge forgery) *pki.Token {
	t.Helper()
	c, invited := idleCoordinator(t, file)
	r := c.registrar()
	r.Founded = func() ([]byte, []byte, error) { return forge.seal(c) }
	r.Issue = func(id pki.Identity, key crypto.PublicKey) ([]byte, error) {
		apply(forge.identity, &id)
		return c.issue(id, key)
	}
	serve(t, c, forgingHandler{r, invited[0].token, forge.response})
	return invited[0].token
}

func serve(t *testing.T, c *coordinator, h wire.EnrolHandler) {
	t.Helper()
	server, err := wire.NewEnrolServer(c.credentials, c.ca.RootPEM(), slog.New(slog.DiscardHandler), h)
	must.OK(t, err)
	listener, err := net.Listen("tcp", c.Plan.Ward.Operators[0].EnrolAddress)
	must.OK(t, err)
	testkit.Run(t, func(ctx context.Context) error { return server.Serve(ctx, listener) })
}

func apply[T any](change func(*T), to *T) {
	if change != nil {
		change(to)
	}
}

// seal returns a cluster.yaml and a GENESIS that fit each other and have the operator's signature.
func (forge forgery) seal(c *coordinator) (text, genesis []byte, err error) {
	keys, err := c.collectKeys()
	if err != nil {
		return nil, nil, err
	}
	values, operator := c.Plan.cluster(keys, c.root), c.keys[c.operator.Path()].Record
	apply(forge.cluster, values)
	cluster, _, err := provision.Seal(values, operator, noon, nil)
	if err != nil {
		return nil, nil, err
	}
	g := fsm.Genesis(cluster, uint64(noon.UnixMilli()))
	apply(forge.genesis, g)
	genesis, err = record.Seal("", operator, g)
	return cluster.Raw, genesis, err
}

// forgingHandler changes the responses of a registrar, and adds the settings of a running cluster's issuer.
type forgingHandler struct {
	*Registrar
	token  *pki.Token
	change func(*wire.Enrolled)
}

func (h forgingHandler) Enrol(ctx context.Context, request wire.EnrolRequest) (wire.Enrolled, error) {
	e, err := h.Registrar.Enrol(ctx, request)
	apply(h.change, &e)
	e.Seal = h.token.Seal(request.Exporter, e.Parts()...)
	e.SetFiled(h.token, request.Exporter, wire.JoinRequest{Node: h.token.Identity.Path(), TestKeys: true, AutoCeremony: true, WardHost: "elsewhere.example"})
	return e, err
}

func twoMachines(t *testing.T) string {
	return edited(t, studyFile(t), "{id: res}", "{id: res, host: a.example}")
}

func TestEnrolRefusesWhatADishonestCoordinatorSends(t *testing.T) {
	other := config.Hex(bytes.Repeat([]byte{7}, 32))
	stranger, err := pki.GenerateKey("server/stranger")
	must.OK(t, err)
	key := config.Hex(stranger.Public())
	dated := func(offset time.Duration) forgery {
		return forgery{genesis: func(g *record.Genesis) { g.UnixMS = uint64(noon.Add(offset).UnixMilli()) }}
	}
	calls := uint64(0)
	for name, tt := range level.Cases(t, map[string]struct {
		forgery
		want string
	}{
		"fewer approvals":      {forgery{cluster: func(c *config.Cluster) { c.Approvals.Officers = 1 }}, "has approvals.officers: 1"},
		"another address":      {forgery{cluster: func(c *config.Cluster) { c.Servers[0].Address = "s.example:7000" }}, "has servers[0].address"},
		"a further querier":    {forgery{cluster: func(c *config.Cluster) { c.Queriers = append(c.Queriers, config.Querier{ID: "spy", RecordKey: key}) }}, "has queriers[1].id: spy"},
		"a further right":      {forgery{cluster: func(c *config.Cluster) { c.Policy = withPatient(c.Policy, "b1") }}, "has policy[0].patients[0]: b1"},
		"no policy":            {forgery{cluster: func(c *config.Cluster) { c.Policy = nil }}, "lacks policy[0].querier"},
		"another server key":   {forgery{cluster: func(c *config.Cluster) { c.Servers[0].RecordKey = key }}, "has servers[0].record_key"},
		"another gateway key":  {forgery{cluster: func(c *config.Cluster) { c.Gateways[0].RecordKey = key }}, "has gateways[0].record_key"},
		"another operator key": {forgery{cluster: func(c *config.Cluster) { c.Operators[1].RecordKey = key }}, "has operators[1].record_key"},
		"another officer key":  {forgery{cluster: func(c *config.Cluster) { c.Officers[1].RecordKey = key }}, "has officers[1].record_key"},
		"another cosign key":   {forgery{cluster: func(c *config.Cluster) { c.Verifiers[0].CosignKey = key }}, "has verifiers[0].cosign_key"},
		"another instance":     {forgery{cluster: func(c *config.Cluster) { c.Verifiers[0].Instance = other[:16] }}, "has verifiers[0].instance"},
		"another root":         {forgery{cluster: func(c *config.Cluster) { c.Roots = []config.Hex{other} }}, "has roots[0]"},
		"a further root":       {forgery{cluster: func(c *config.Cluster) { c.Roots = append(c.Roots, other) }}, "has roots[1]"},
		"proof keys":           {forgery{cluster: func(c *config.Cluster) { c.Proofs = config.Proofs{Manifest: other, System: zk.System} }}, "has proofs.manifest"},

		"a version that is not served": {forgery{genesis: func(g *record.Genesis) { g.FSM = fsm.Version - 1 }}, "GENESIS has protocol version"},
		"a version with plain seeds":   {forgery{genesis: func(g *record.Genesis) { g.FSM = 5 }}, "GENESIS has protocol version 5"},
		"a predecessor": {forgery{genesis: func(g *record.Genesis) {
			g.Previous = &record.Predecessor{Origin: record.Origin("old.example", other), Note: []byte("checkpoint")}
		}}, "GENESIS names a predecessor"},
		"an old GENESIS":               {dated(-6*24*time.Hour - time.Second), "time: GENESIS is more than six days old"},
		"a GENESIS from the future":    {dated(10*time.Minute + time.Second), "time: GENESIS lies in the future"},
		"a GENESIS with other keys":    {forgery{genesis: func(g *record.Genesis) { g.Officers.Keys[1] = [32]byte(key) }}, "GENESIS is not the first record"},
		"a GENESIS for each node":      {forgery{genesis: func(g *record.Genesis) { calls++; g.UnixMS += calls }}, "has received another GENESIS"},
		"a certificate for a stranger": {forgery{identity: func(id *pki.Identity) { id.ID = "stranger" }}, "was issued to"},
	}, "a further right", "a GENESIS with other keys", "a certificate for a stranger") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := twoMachines(t)
			token := mockCoordinator(t, file, tt.forgery)
			newParty(t, file).enroll(t, token).mustRefuse(t, cli.VerificationFailed, tt.want)
		})
	}
}

func withPatient(rules []config.Rule, patient string) []config.Rule {
	rule := rules[0]
	rule.Patients = []string{patient}
	return []config.Rule{rule}
}

func TestEnrolAcceptsAGenesisAtTheLimitsOfItsAge(t *testing.T) {
	level.SkipIfQuick(t)
	for _, offset := range []time.Duration{-6 * 24 * time.Hour, 10 * time.Minute} {
		file := twoMachines(t)
		token := mockCoordinator(t, file, forgery{genesis: func(g *record.Genesis) { g.UnixMS = uint64(noon.Add(offset).UnixMilli()) }})
		must.OK(t, newParty(t, file).enroll(t, token).answer(t, "yes"))
	}
}

func TestEnrolTakesNoSettingFromTheCoordinator(t *testing.T) {
	file := twoMachines(t) + "proofs: manual\n"
	token := mockCoordinator(t, file, forgery{response: func(e *wire.Enrolled) { e.RenewAddress = "elsewhere.example:7301" }})
	b := newParty(t, file).enroll(t, token)
	must.OK(t, b.answer(t, "yes"))
	for _, m := range b.Machine.Nodes {
		n, err := config.ReadNode(filepath.Join(b.NodeDir(m), provision.NodeFile))
		must.OK(t, err)
		must.Equal(t, n.Proofs, config.NodeProofs{})
		must.Equal(t, n.WardHost, "")
		must.Equal(t, n.Renew, config.Renew{Issuer: "op-a", Address: b.Plan.Ward.Operators[0].Address})
	}
}

func TestEnrolSendsNothingToACoordinatorWithAnotherRoot(t *testing.T) {
	file := studyFile(t)
	first := newParty(t, file).up(t)
	token := first.tokens(t)["res"]
	must.Is(t, first.interrupt(), context.Canceled)
	newParty(t, file).up(t).expect(t, waitingFor)
	newParty(t, file).enroll(t, token).mustRefuse(t, cli.VerificationFailed, "is not the one that the token names")
}

func TestASubstitutedKeyOfAnotherPartyChangesTheFingerprint(t *testing.T) {
	stranger, err := pki.GenerateKey("querier/res")
	must.OK(t, err)
	var isForged atomic.Bool
	file := twoMachines(t)
	token := mockCoordinator(t, file, forgery{cluster: func(c *config.Cluster) {
		if isForged.Load() {
			c.Queriers[0].RecordKey = config.Hex(stranger.Public())
		}
	}})
	b := newParty(t, file)
	first := b.enroll(t, token)
	honest := first.fingerprint(t)
	must.Is(t, first.interrupt(), context.Canceled)
	isForged.Store(true)
	must.Equal(t, b.enroll(t, token).fingerprint(t) == honest, false)
}

func TestACopyWithOtherHoldersOrProofsChangesTheFingerprint(t *testing.T) {
	file := edited(t, twoMachines(t), "{id: dpo-a}", "{id: dpo-a}, {id: dpo-c}")
	file = edited(t, file, "{id: op-b, host: b.example}", "{id: op-b, host: b.example}, {id: op-c, host: c.example}")
	for name, other := range level.Cases(t, map[string]string{
		"an officer's host": edited(t, file, "{id: dpo-c}", "{id: dpo-c, host: c.example}"),
		"a querier's host":  edited(t, file, "{id: res, host: a.example}", "{id: res, host: c.example}"),
		"proofs":            file + "proofs: manual\n",
	}, "proofs") {
		t.Run(name, func(t *testing.T) {
			c, invited := idleCoordinator(t, file)
			b := newParty(t, other)
			invited[0].Digest = b.plan(t).digest() // the coordinator accepts the copy that it has handed out
			must.OK(t, c.invitations.save(invited[0]))
			serve(t, c, c.registrar())
			enrolling := b.enroll(t, invited[0].token)
			shown := newParty(t, file).enroll(t, invited[1].token).fingerprint(t)
			must.Equal(t, len(shown), 64)
			must.Equal(t, enrolling.fingerprint(t) == shown, false)
			must.Is(t, enrolling.interrupt(), context.Canceled)
		})
	}
}
