package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/wire"
)

// newTask returns the task that asks a gateway to answer q. Gateways know their own deadline for
// answering, and this server does not wait for them.
func (s *Server) newTask(q *fsm.Query, ticket []byte) wire.Task {
	return wire.Task{QueryID: q.ID[:], Ticket: ticket, Deadline: s.Now().Add(time.Duration(q.Record.TimeoutMS) * time.Millisecond)}
}

// prepareQuery passes a logged query on to the gateways and fetches the querier's public key. This
// is query step Q3.
func (s *Server) prepareQuery(ctx context.Context, q *fsm.Query, log *slog.Logger) error {
	if q.Phase == fsm.Open {
		if err := s.distributeQuery(ctx, q, log); err != nil {
			return err
		}
	}
	if q.Trend() { // a patient trend needs no threshold decryption
		return nil
	}
	return s.fetchQuerierKey(ctx, q, log)
}

// distributeQuery builds the query's ticket and sends it, once, to the attached gateways
// that the query addresses. A gateway that attaches later gets it from [Server.tasksFor].
func (s *Server) distributeQuery(ctx context.Context, q *fsm.Query, log *slog.Logger) error {
	s.mu.Lock()
	done := s.tickets[q.ID] != nil
	s.mu.Unlock()
	if done {
		return nil
	}
	ticket, err := s.Ledger.Ticket(q.ID)
	if err != nil {
		return err
	}
	if _, _, err := s.Ledger.CheckTicket(ctx, ticket, s.Now()); err != nil { // it may have expired
		return fmt.Errorf("check ticket: %w", err)
	}
	s.mu.Lock()
	s.tickets[q.ID] = ticket
	s.mu.Unlock()
	sent := 0
	for _, gw := range s.Links.Attached() {
		path := record.RoleGateway + "/" + gw
		if q.HomeServer(path) != s.path() || !slices.Contains(q.Asked, path) {
			continue
		}
		if err := s.Links.Send(gw, s.newTask(q, ticket)); err != nil {
			log.Warn("cannot send the query to a gateway", "step", "Q3", "gateway", gw, "err", err)
			continue
		}
		sent++
	}
	log.Info("query sent to gateways", "step", "Q3", "gateways", sent)
	return nil
}

// keyTimeout bounds one attempt to fetch a querier's key, which blocks this server's other work on
// the query.
const keyTimeout = 4 * time.Second

// fetchQuerierKey stores the querier's public key, the target of the key switch, in the vault. The
// querier has uploaded it to the verifiers, and the signed query names its digest.
func (s *Server) fetchQuerierKey(ctx context.Context, q *fsm.Query, log *slog.Logger) error {
	if _, err := s.Vault.QuerierKey(q.ID); !errors.Is(err, ErrNoKey) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, keyTimeout)
	defer cancel()
	data, err := s.Verifiers.GetBlob(ctx, q.Record.QuerierKey[:], int64(s.HE.QuerierBlobSize()))
	if err != nil {
		return fmt.Errorf("fetch querier's key: %w", err)
	}
	key, err := s.HE.ParseQuerierBlob(q.KeyGeneration, data)
	if err != nil {
		return err
	}
	if key.Digest() != q.Record.QuerierKey {
		return fmt.Errorf("querier's key is not the one in the signed query")
	}
	if err := s.Vault.PutQuerierKey(q.ID, key.Bytes()); err != nil {
		return err
	}
	log.Info("querier's key fetched", "step", "Q3")
	select {
	case s.announceNow <- struct{}{}: // announce readiness at once
	default:
	}
	return nil
}
