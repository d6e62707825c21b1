// Package server is the role that holds a part of the collective key: it
// passes questions on to its gateways, checks and adds the answers that a quorum of
// verifiers accepted, and switches the sum to the querier's key.
//
//	ledger ─▶ ticket, querier's key ─▶ tasks to gateways       (Q3)
//	ledger ─▶ opening: TALLY, answers ─▶ share ─▶ verifiers    (Q7)
//	ledger ─▶ keygen ─▶ KEYGEN records, seeds to other members
//
// A server believes the co-signed ledger and its own checks and arithmetic, and no
// other server.
package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/wire"
)

// Ledger is this server's checked copy of the log; *chain.Follower is one.
type Ledger interface {
	Run(ctx context.Context) error
	View(func(*fsm.State))
	Until(ctx context.Context, cond func(*fsm.State) bool) error
	CheckTicket(ctx context.Context, ticket []byte, now time.Time) (*record.Query, uint64, error)
	CheckNote(note []byte) error
	Policy(size uint64) note.Policy
}

var _ Ledger = (*chain.Follower)(nil)

// Verifiers are the verifiers as one: a record goes to any of them, a blob to a
// quorum, and comes from any.
type Verifiers interface {
	Submit(ctx context.Context, leaf []byte) (uint64, error)
	PutBlob(ctx context.Context, digest, data []byte) error
	GetBlob(ctx context.Context, digest []byte, limit int64) ([]byte, error)
	Ticket(ctx context.Context, queryID []byte) ([]byte, error)

	// HandIn gives a quorum a record that the ledger does not have, the verifier at path first
	// before the others.
	HandIn(ctx context.Context, first string, item wire.Item) error
	// Announce tells all that this server can open the question.
	Announce(ctx context.Context, queryID []byte)
	// Answers gets what gateways have handed in for a question: each of ids, the SHA-256 of
	// their records, once and in any order.
	Answers(ctx context.Context, queryID []byte, ids [][]byte, got func(wire.Item) error) error
}

// Servers reaches the other servers by id.
type Servers interface {
	Deal(ctx context.Context, id string, generation uint64, set uint16, seed []byte) error
}

// Links are the streams that this server's gateways hold open.
type Links interface {
	Attached() []string // gateway ids
	Gateway(id string) (g wire.AttachedGateway, ok bool)
	Rival(gateway string) string // address of a second machine that wants to be it; "" for none
	Send(gateway string, t wire.Task) error
}

// Prover shows with the keys of a manifest that this server's sub-keys are short and
// its shares right; *proofkeys.Store is one.
type Prover interface {
	ProveKeyShare(ctx context.Context, manifest record.Hash, st zk.KeyShareStatement, w zk.KeyShareWitness) (zk.Proof, error)
	ProveKeySwitch(ctx context.Context, manifest record.Hash, st zk.KeySwitchStatement, w zk.KeySwitchWitness) (zk.Proof, error)
}

// Checker checks the proofs of answers with the keys of a manifest; *proofkeys.Store is one.
type Checker interface {
	// VerifyBatch returns the indices of the proofs that do not show their statements. The
	// error means that nothing was checked.
	VerifyBatch(ctx context.Context, manifest record.Hash, items []zk.Item) (bad []int, err error)
}

// Server holds one part of the collective key. All exported fields are set
// before Run and only read afterwards.
type Server struct {
	ID        string          // "s1"
	Dir       string          // data directory, for evidence
	Cluster   *config.Cluster // cluster.yaml; the servers in force are the ledger's
	Origin    string          // of the ledger
	Signer    record.Signer
	Decrypt   func(sealed []byte) ([]byte, error) // opens what is sealed to Signer's key
	Ledger    Ledger
	Verifiers Verifiers
	Servers   Servers
	Links     Links
	Serve     func(ctx context.Context) error // answers gateways, queriers and other servers until ctx ends
	Vault     *Vault
	HE        *he.Context
	Prover    Prover
	Checker   Checker
	Now       func() time.Time // never before the ledger's: a slow clock must not miss this server's part
	Log       *slog.Logger
	Ready     func() // called once, when a key generation is active here; may be nil
	// CatchUp waits until Ledger has what an honest verifier has now; nil: it has.
	CatchUp func(ctx context.Context) error

	clockFault func() string // see clock.Clock.Fault; may be nil

	index   int // 1..n in roster order
	ready   sync.Once
	forked  chan error    // a gateway has seen another ledger; Run ends
	release func() error  // what Open opened
	able    chan struct{} // capacity 1: there may be one question more that this server can open

	mu         sync.Mutex
	openers    map[uint64]*he.Opener                  // by key generation; guarded by mu
	answerKeys map[uint64]keys.AnswerKey              // of key generations with proofs; guarded by mu
	sent       map[record.Hash][]byte                 // tickets of open queries handed to the gateways; guarded by mu
	answers    map[record.Hash]map[string]*fsm.Answer // that TALLYs accept, by question; guarded by mu
}

// init derives what Run and the handlers need from the exported fields and the roster in force.
// Open calls it before anything is served.
func (s *Server) init(roster *config.Cluster) error {
	s.index = 1 + slices.IndexFunc(roster.Servers, func(c config.Server) bool { return c.ID == s.ID })
	if s.index == 0 {
		if successor, ok := roster.ServerOrSuccessor(s.ID); ok {
			return fmt.Errorf("server %s was replaced by %s and cannot return", s.ID, successor.ID)
		}
		return fmt.Errorf("the roster has no server %q", s.ID)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.openers = map[uint64]*he.Opener{}
	s.answerKeys = map[uint64]keys.AnswerKey{}
	s.sent = map[record.Hash][]byte{}
	s.answers = map[record.Hash]map[string]*fsm.Answer{}
	s.able = make(chan struct{}, 1)
	s.forked = make(chan error, 1)
	return nil
}

// Run serves until ctx is cancelled. It returns an error only if the server
// cannot go on: an unavailable verifier or a failed query is not one.
func (s *Server) Run(ctx context.Context) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.Go(func() error { return s.Ledger.Run(ctx) })
	eg.Go(func() error { return s.Serve(ctx) })
	eg.Go(func() error { return s.keygen(ctx) })
	eg.Go(func() error { return s.follow(ctx) })
	eg.Go(func() error { return s.announce(ctx) })
	eg.Go(func() error {
		select {
		case err := <-s.forked:
			return err
		case <-ctx.Done():
			return nil
		}
	})
	if err := eg.Wait(); err != nil && !errors.Is(err, context.Canceled) {
		return fmt.Errorf("server %s: %w", s.ID, err)
	}
	return nil
}

// Close destroys the key parts and releases what Open opened; after Run has
// returned.
func (s *Server) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range s.openers {
		o.Close()
	}
	return s.release()
}

// path is this server's node path.
func (s *Server) path() string { return record.RoleServer + "/" + s.ID }

// submitTimeout bounds one attempt to add a record to the ledger.
const submitTimeout = 5 * time.Second
