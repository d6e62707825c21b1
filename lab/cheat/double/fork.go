package double

import (
	"context"
	"crypto/ed25519"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/crypto/pki"
	"statnet/roles/node"
	"statnet/roles/verifier"
)

// forker is a verifier that signs a second ledger.
type forker struct {
	verifier.Ledger
	v    *verifier.Verifier
	node func() *node.Node
}

// Forks returns a verifier that equivocates: during the first query it signs a different root for a
// cosigned tree size and sends it to every other verifier. It calls opened for its node, with the
// keys and connections, only when it needs them.
func Forks(opened func() *node.Node) Verifier {
	return Verifier{Opened: func(v *verifier.Verifier) { v.Ledger = &forker{v.Ledger, v, opened} }}
}

// Run implements verifier.Ledger.
func (f *forker) Run(ctx context.Context) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.Go(func() error { return f.Ledger.Run(ctx) })
	eg.Go(func() error {
		if err := f.Until(ctx, func(s *fsm.State) bool { return len(s.OpenQueries()) > 0 }); err != nil {
			return err
		}
		return f.fork(ctx)
	})
	return eg.Wait()
}

func (f *forker) fork(ctx context.Context) error {
	n := f.node()
	signer, err := pki.LoadKey(n.Config.Keys.CosignKeyFile)
	if err != nil {
		return err
	}
	key := signer.(ed25519.PrivateKey) // checked when the verifier was opened
	st := f.Status()
	cp := note.Checkpoint{Origin: f.v.Origin, Size: st.Cosigned, Root: st.Root} // a size that the others have, so that they compare
	cp.Root[0] ^= 1
	line := note.Cosign(note.NewCosigner(f.v.Origin, f.v.ID, key.Public().(ed25519.PublicKey)), key, cp, uint64(time.Now().Unix()))
	forged := note.Format(cp, []note.Line{line})
	for _, other := range f.v.Cluster.Verifiers {
		if other.ID != f.v.ID {
			logAttempt(f.v.Log, "a second ledger of the same size, for "+other.ID+" to co-sign", n.Dialer.Verifier(other.ID).PushNote(ctx, forged))
		}
	}
	return nil
}
