package chain

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// ticketOf builds a ticket over the first size leaves of a test ledger.
func ticketOf(t testing.TB, l *fsmtest.Ledger, index, size uint64, by ...string) Ticket {
	t.Helper()
	p, err := merkle.ProveInclusion(index, size, &l.Tree)
	must.OK(t, err)
	return Ticket{Leaf: l.Leaves[index], Index: index, Proof: p, Note: l.Note(size, by...)}
}

// marshalled is a ticket as it travels.
func marshalled(t testing.TB, ticket Ticket) []byte {
	t.Helper()
	data, err := ticket.Marshal()
	must.OK(t, err)
	return data
}

func TestCheckTicket(t *testing.T) {
	l, id := ledgertest.Asking(t, 1)
	f := copied(t, l)
	leaf := l.Query(id).Leaf
	size := l.State.Size()
	now := time.UnixMilli(int64(l.NowMS))
	good := ticketOf(t, l, leaf, size)
	with := func(f func(*Ticket)) Ticket {
		c := good
		f(&c)
		return c
	}
	other, otherID := ledgertest.Asking(t, 2)
	elsewhere := fsmtest.New(t, fsmtest.Options{Gateways: 2})
	q := l.Query(id).Record
	late := time.UnixMilli(int64(q.NotAfter + q.TimeoutMS))
	tests := []struct {
		name   string
		ticket Ticket
		now    time.Time
		ok     bool
	}{
		{"good", good, now, true},
		{"four signatures", ticketOf(t, l, leaf, size, l.Verifiers...), now, true},
		{"two signatures", ticketOf(t, l, leaf, size, l.Verifiers[:2]...), now, false},
		{"one signature three times", ticketOf(t, l, leaf, size, "verifier/v1", "verifier/v1", "verifier/v1"), now, false},
		{"no note", with(func(t *Ticket) { t.Note = nil }), now, false},
		{"other index", with(func(t *Ticket) { t.Index-- }), now, false},
		{"short proof", with(func(t *Ticket) { t.Proof = t.Proof[1:] }), now, false},
		{"altered proof", with(func(t *Ticket) { t.Proof = append([]merkle.Hash{{1}}, t.Proof[1:]...) }), now, false},
		{"query of a fork under this note", with(func(t *Ticket) { t.Leaf = other.Leaves[other.Query(otherID).Leaf] }), now, false},
		{"no leaf, and the index of a CUT", with(func(t *Ticket) { t.Leaf, t.Index = nil, leaf-1 }), now, false},
		{"no leaf, and an index beyond the ledger", with(func(t *Ticket) { t.Leaf, t.Index = nil, size }), now, false},
		{"a leaf that is no QUERY", ticketOf(t, l, leaf-1, size), now, false},
		{"another cluster", ticketOf(t, elsewhere, 0, 2), now, false},
		{"last moment", good, late.Add(-time.Millisecond), true},
		{"expired", good, late, false},
		{"clock 10 minutes behind", good, now.Add(-MaxClockSkew), true},
		{"clock 11 minutes behind", good, now.Add(-MaxClockSkew - time.Minute), false},
		{"clock 10 minutes ahead", good, now.Add(MaxClockSkew + time.Second), false},
	}
	for _, tt := range tests {
		if q, _, err := f.openTicket(tt.ticket, tt.now); (err == nil) != tt.ok || tt.ok && q.Cohort != "ward-a" {
			t.Errorf("%s: %v, want it good: %t", tt.name, err, tt.ok)
		}
		// A query that the copy holds needs no other proof.
		held := tt.ticket.Index == leaf && bytes.Equal(tt.ticket.Leaf, good.Leaf) && tt.now.Equal(now)
		q, index, err := f.CheckTicket(t.Context(), marshalled(t, tt.ticket), tt.now)
		if (tt.ok || held) && (err != nil || index != leaf || q.Cohort != "ward-a") {
			t.Errorf("%s: %v", tt.name, err)
		}
		if !tt.ok && !held && !errors.Is(err, ErrTicket) {
			t.Errorf("%s: %v, want ErrTicket", tt.name, err)
		}
	}
	if _, _, err := f.CheckTicket(t.Context(), nil, now); !errors.Is(err, ErrTicket) {
		t.Errorf("no ticket: %v, want ErrTicket", err)
	}
	big := with(func(t *Ticket) { t.Note = make([]byte, MaxTicket) })
	if _, err := big.Marshal(); err == nil {
		t.Error("a ticket over the limit was made")
	}
}

// TestTicketOfARetiredKey checks that a QUERY in the copy stops counting when its key leaves the roster.
func TestTicketOfARetiredKey(t *testing.T) {
	const querier = "querier/dr-a"
	for name, added := range map[string][]record.Member{"removed": nil, "replaced": {{Path: querier, Key: fsmtest.Member("querier/spare").Key}}} {
		t.Run(name, func(t *testing.T) {
			l, id := ledgertest.Asking(t, 1)
			ticket := marshalled(t, ticketOf(t, l, l.Query(id).Leaf, l.State.Size()))
			l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{querier}, Added: added}))
			l.Cut(20)
			_, _, err := copied(t, l).CheckTicket(t.Context(), ticket, time.UnixMilli(int64(l.NowMS)))
			must.Is(t, err, ErrTicket)
		})
	}
}

// TestTicketForm checks that a ticket's size limits and canonical encoding are
// checked first.
func TestTicketForm(t *testing.T) {
	encode := func(version uint64, leaf int, proof ...[]byte) []byte {
		data, err := record.EncodeStrict([]any{version, make([]byte, leaf), 0, append([][]byte{}, proof...), []byte(nil)})
		must.OK(t, err)
		return data
	}
	hashes := func(n int) [][]byte { return slices.Repeat([][]byte{make([]byte, 32)}, n) }
	room := MaxTicket - len(encode(1, 1000)) + 1000 // of a leaf
	for _, tt := range []struct {
		name string
		data []byte
		ok   bool
	}{
		{"64 hashes", encode(1, 1, hashes(64)...), true},
		{"65 hashes", encode(1, 1, hashes(65)...), false},
		{"half a hash", encode(1, 1, make([]byte, 16)), false},
		{"version 2", encode(2, 1), false},
		{"as long as may be", encode(1, room), true},
		{"a byte longer", encode(1, room+1), false},
		{"no proof instead of an empty one", slices.Replace(encode(1, 1), 5, 6, 0xf6), false},
		{"a byte behind it", append(encode(1, 1), 0), false},
	} {
		if _, err := ParseTicket(tt.data); (err == nil) != tt.ok || err != nil && !errors.Is(err, ErrTicket) {
			t.Errorf("%s: %v, want it read: %v", tt.name, err, tt.ok)
		}
	}
}

// TestQueryOf checks that a quorum's cosignatures do not replace the querier's
// signature.
func TestQueryOf(t *testing.T) {
	l, id := ledgertest.Asking(t, 1)
	good := l.Leaves[l.Query(id).Leaf]
	record1 := l.Query(id).Record
	forged := bytes.Clone(good)
	forged[len(forged)-1] ^= 1
	tests := []struct {
		name string
		leaf []byte
		ok   bool
	}{
		{"good", good, true},
		{"forged signature", forged, false},
		{"signed by a gateway", l.Seal("gateway/gw-1", record1), false},
		{"signed by a stranger", l.Seal("querier/dr-z", record1), false},
		{"not a QUERY", l.Leaves[1], false},
		{"garbage", []byte("hello"), false},
	}
	for _, tt := range tests {
		if _, err := queryOf(l.State.Origin(), l.State.RecordKey, tt.leaf); (err == nil) != tt.ok {
			t.Errorf("%s: %v, want ok %v", tt.name, err, tt.ok)
		}
	}
}

// TestFollowerTicket checks that a ticket's note must be consistent with the
// ledger that this node has seen.
func TestFollowerTicket(t *testing.T) {
	a, id := ledgertest.Asking(t, 1)
	b, idB := ledgertest.Asking(t, 2)
	now := time.UnixMilli(int64(a.NowMS))
	size := a.State.Size()
	src := newScript(a)
	src.Size = size - 2
	f := newTestFollower(t, a, filepath.Join(t.TempDir(), "ledger.db"), src)
	ctx := testkit.Within(t, testkit.Patience)
	testkit.Run(t, f.Run)
	must.OK(t, f.replica.Await(ctx, func() bool { return f.replica.Newest.Size == size-2 }))
	good := marshalled(t, ticketOf(t, a, a.Query(id).Leaf, size))
	short, stop := context.WithTimeout(ctx, 50*time.Millisecond)
	if _, _, err := f.CheckTicket(short, good, now); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("ticket ahead of the copy: %v, want to wait for it", err)
	}
	stop()
	src.grow()
	if _, index, err := f.CheckTicket(ctx, good, now); err != nil || index != a.Query(id).Leaf {
		t.Errorf("ticket: leaf %d, %v", index, err)
	}
	forked := marshalled(t, ticketOf(t, b, b.Query(idB).Leaf, size))
	if _, _, err := f.CheckTicket(ctx, forked, now); !errors.Is(err, ErrFork) || !errors.Is(err, ErrTicket) {
		t.Errorf("ticket of another ledger: %v, want ErrFork", err)
	}
}

func FuzzTicket(f *testing.F) {
	l, id := ledgertest.Asking(f, 1)
	good := marshalled(f, ticketOf(f, l, l.Query(id).Leaf, l.State.Size()))
	f.Add(good)
	query := l.Leaves[l.Query(id).Leaf]
	now, reader := time.UnixMilli(int64(l.NowMS)), copied(f, l)
	f.Fuzz(func(t *testing.T, data []byte) {
		tk, err := ParseTicket(data)
		if err == nil {
			if again, err := tk.Marshal(); err != nil || !bytes.Equal(again, data) {
				t.Errorf("accepted but encoded otherwise: %x", data)
			}
		}
		if _, _, err := reader.CheckTicket(t.Context(), data, now); err == nil && !bytes.Equal(tk.Leaf, query) {
			t.Errorf("a query nobody registered was accepted")
		}
	})
}

func TestCheckNote(t *testing.T) {
	a, b := ledgertest.Tallied(t, 1), ledgertest.Tallied(t, 2)
	size, f := a.State.Size(), copied(t, a)
	own, other := a.Note(size), b.Note(size)
	b.Cut(30)
	for _, tt := range []struct {
		name string
		note []byte
		want error
	}{
		{"none", nil, nil},
		{"the same", own, nil},
		{"an older one", a.Note(size - 1), nil},
		{"longer than the copy", b.Note(b.State.Size()), nil},
		{"another ledger", other, ErrFork},
		{"too few signatures", b.Note(size, "verifier/v1", "verifier/v2"), note.ErrQuorum},
		{"junk", []byte("junk"), note.ErrMalformed},
	} {
		if err := f.CheckNote(tt.note); !errors.Is(err, tt.want) {
			t.Errorf("%s: %v, want %v", tt.name, err, tt.want)
		}
	}
}
