package chain

import (
	"fmt"
	"testing"
	"time"

	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestEveryRegisteredQueryHasATicket runs a ward of 30 beds, on which six patients leave and six arrive every day.
// Without a ticket no gateway is asked.
func TestEveryRegisteredQueryHasATicket(t *testing.T) {
	level.SkipIfQuick(t)
	const day = 24 * 3600
	w := fsmtest.NewWard(fsmtest.Keyed(t, fsmtest.Options{Gateways: 3, Patients: 10}))
	for i := range 90 * 6 {
		left, next := fmt.Sprintf("p-%04d", i+1), fmt.Sprintf("p-%04d", i+31)
		w.At[next] = w.At[left]
		if delete(w.At, left); i%6 == 5 {
			w.Cut(day * 1000)
			w.Amend()
		}
	}
	for name, days := range map[string]uint64{"control: 60 days": 60, "75 days": 75, "90 days": 90} {
		t.Run(name, func(t *testing.T) {
			to := w.NowMS / 3600_000 * 3600
			res, err := w.Post(fsmtest.Colleague, w.Want(fsmtest.Colleague, record.Span{From: to - days*day, To: to}))
			must.OK(t, err)
			w.Cut(20)
			f := copied(t, w.Ledger)
			ticket, err := f.Ticket(res.Query)
			must.OK(t, err)
			q, index, err := f.CheckTicket(t.Context(), ticket, time.UnixMilli(int64(w.NowMS)))
			must.OK(t, err)
			must.Equal(t, index, res.Index)
			must.Equal(t, q.Stays, w.Query(res.Query).Record.Stays)
		})
	}
}

// TestOneVerifierCannotWithholdTheTicket checks that a server needs no verifier for a ticket, once its copy of
// the ledger has the query. Another node accepts that ticket.
func TestOneVerifierCannotWithholdTheTicket(t *testing.T) {
	l, id := ledgertest.Asking(t, 1)
	server, gateway := copied(t, l), copied(t, l)
	ticket, err := server.Ticket(id)
	must.OK(t, err)
	parsed, err := ParseTicket(ticket)
	must.OK(t, err)
	q, _, err := gateway.openTicket(parsed, time.UnixMilli(int64(l.NowMS)))
	must.OK(t, err)
	must.Equal(t, q, l.Query(id).Record)

	_, err = server.Ticket(record.Hash{1})
	must.Is(t, err, ErrNotFound)
}
