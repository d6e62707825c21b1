package double

import (
	"context"
	"errors"
	"fmt"
	"net"

	"statnet/chain/record"
	"statnet/lab/cheat"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/server"
	"statnet/roles/verifier"
)

var gateways = map[string]func(*gateway.Gateway){
	"value": FalseValue, "history": OtherHistory, "range": OutOfRange, "rhythm": FalseRhythm, "malformed": LongNoise,
	"replay": ReplaysAnswer, "patient": OtherPatient, "omit": LeavesOut,
}

var servers = map[string]func(*server.Server){
	"drop": decryptsOtherSum(picks(DropsOne)), "double": decryptsOtherSum(picks(DoublesOne)), "alter": decryptsOtherSum(addsOwn), "share": FalseShare,
	"rogue": RogueKey, "early": OpensEarly, "absent": KeepsAway,
}

var verifiers = map[string]func(*node.Node) Verifier{
	"approve-all": func(*node.Node) Verifier { return ApprovesAll() },
	"reject-all":  func(*node.Node) Verifier { return RejectsAll() },
	"fork":        func(n *node.Node) Verifier { return Forks(func() *node.Node { return n }) },
}

// Gateway returns the function that turns a gateway into the double of the named cheat, or nil.
func Gateway(name string) func(*gateway.Gateway) { return gateways[name] }

// Server is like [Gateway], for servers.
func Server(name string) func(*server.Server) { return servers[name] }

// VerifierOn returns the double of the named cheat for the verifier on n, and whether there is one.
func VerifierOn(name string, n *node.Node) (Verifier, bool) {
	make, ok := verifiers[name]
	if !ok {
		return Verifier{}, false
	}
	return make(n), true
}

// Run runs a cheating node until ctx is cancelled. It calls ready once, when the honest role would.
func Run(ctx context.Context, n *node.Node, k cheat.Kind, ready func()) error {
	n.Log.Warn("this node cheats", "role", k.Role, "cheat", k.Name)
	switch k.Role {
	case record.RoleGateway:
		return runGateway(ctx, n, k, ready)
	case record.RoleServer:
		return runServer(ctx, n, k, ready)
	case record.RoleVerifier:
		return runVerifier(ctx, n, k, ready)
	}
	return fmt.Errorf("a %s cannot cheat", k.Role)
}

func runGateway(ctx context.Context, n *node.Node, k cheat.Kind, ready func()) (err error) {
	g, err := gateway.Open(n)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, g.Close()) }()
	g.Ready = ready
	Gateway(k.Name)(g)
	return g.Run(ctx)
}

func runServer(ctx context.Context, n *node.Node, k cheat.Kind, ready func()) (err error) {
	vault, err := server.OpenVault(n.Config.DataDir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, vault.Close()) }()
	lis, err := net.Listen("tcp", n.Config.Listen)
	if err != nil {
		return err
	}
	s, err := server.Open(n, vault, lis)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	s.Ready = ready
	Server(k.Name)(s)
	return s.Run(ctx)
}

func runVerifier(ctx context.Context, n *node.Node, k cheat.Kind, ready func()) error {
	api, err := net.Listen("tcp", n.Config.Listen)
	if err != nil {
		return err
	}
	raft, err := net.Listen("tcp", n.Config.RaftListen)
	if err != nil {
		return errors.Join(err, api.Close())
	}
	d, _ := VerifierOn(k.Name, n)
	v, err := verifier.Open(n, api, raft, d.Options...)
	if err != nil {
		return err
	}
	v.Ready = ready
	if d.Opened != nil {
		d.Opened(v)
	}
	return v.Run(ctx)
}
