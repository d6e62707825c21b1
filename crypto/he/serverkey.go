package he

import (
	"errors"
	"fmt"
	"slices"
)

// ServerKey holds the sub-keys of one server for one generation. It decrypts
// nothing: its only use is a Decryptor, whose Close destroys it.
type ServerKey struct {
	hidden
	ctx    *Context
	server int
	crs    CRS

	subs    map[Set]*poly   // key form; nil after Destroy
	short   map[Set][]int8  // the same sub-keys as ternary values, for proofs
	reveals []*PublicSubKey // public parts of all sets, in order
}

// CheckSeed derives the public sub-key from a dealt seed and compares it with
// the revealed one. The comparison is exact: nil means record a CONFIRM,
// ErrSeed a COMPLAINT.
func (c *Context) CheckSeed(crs CRS, s *Seed, r *PublicSubKey) error {
	a := c.commonPoly(crs.Value)
	c.f.toKey(a)
	sub, short, err := c.deriveSub(crs, a, s, r)
	sub.destroy()
	wipe(short)
	return err
}

// deriveSub returns the sub-key of a seed in key form and as ternary values,
// after the check against its public part.
func (c *Context) deriveSub(crs CRS, a *poly, s *Seed, r *PublicSubKey) (*poly, []int8, error) {
	if err := c.checkReveal(crs, s.set, r); err != nil {
		return nil, nil, err
	}
	if s.generation != crs.Generation {
		return nil, nil, fmt.Errorf("seed of %v is of generation %d, want %d: %w", s.set, s.generation, crs.Generation, ErrGeneration)
	}
	w, err := c.expandSeed(s)
	if err != nil {
		return nil, nil, err
	}
	sub, b := c.keyPair(w, a)
	if !b.equal(r.b) {
		sub.destroy()
		w.Destroy()
		return nil, nil, fmt.Errorf("seed of %v from server %d: %w", s.set, s.set.Dealer(), ErrSeed)
	}
	wipe(w.E)
	return sub, w.S, nil
}

// NewServerKey derives the sub-keys of server (1..n) from its seeds: one for
// every set it is a member of, in any order, each checked against the revealed
// public sub-keys (order of Committee.Sets). The seeds may be destroyed
// afterwards; the server keeps their exported form to survive a restart.
func (c *Context) NewServerKey(server int, crs CRS, seeds []*Seed, reveals []*PublicSubKey) (*ServerKey, error) {
	sets := crs.Committee.Sets()
	if server < 1 || server > crs.Committee.N || len(sets) == 0 || len(reveals) != len(sets) {
		return nil, fmt.Errorf("key of server %d: %d sub-keys for %d sets: %w", server, len(reveals), len(sets), ErrCommittee)
	}
	bySet := make(map[Set]*Seed, len(seeds))
	for _, s := range seeds {
		if s == nil || bySet[s.set] != nil {
			return nil, fmt.Errorf("key of server %d: a seed is nil or given twice: %w", server, ErrCommittee)
		}
		bySet[s.set] = s
	}
	a := c.commonPoly(crs.Value)
	c.f.toKey(a)
	k := &ServerKey{
		ctx: c, server: server, crs: crs, subs: make(map[Set]*poly, len(seeds)),
		short: make(map[Set][]int8, len(seeds)), reveals: slices.Clone(reveals),
	}
	var errs []error
	for i, set := range sets {
		if !set.Has(server) {
			continue
		}
		s := bySet[set]
		delete(bySet, set)
		if s == nil {
			errs = append(errs, fmt.Errorf("seed of %v from server %d is missing: %w", set, set.Dealer(), ErrSeed))
			continue
		}
		sub, short, err := c.deriveSub(crs, a, s, reveals[i])
		k.subs[set], k.short[set] = sub, short
		errs = append(errs, err)
	}
	if len(bySet) > 0 {
		errs = append(errs, fmt.Errorf("%d seeds of sets that it does not belong to: %w", len(bySet), ErrCommittee))
	}
	if err := errors.Join(errs...); err != nil {
		k.Destroy()
		return nil, fmt.Errorf("key of server %d: %w", server, err)
	}
	return k, nil
}

// Generation returns the key generation.
func (k *ServerKey) Generation() uint64 { return k.crs.Generation }

// Committee returns how many servers hold the key and how many decrypt.
func (k *ServerKey) Committee() Committee { return k.crs.Committee }

// Destroy clears the sub-keys. Call it when the last query of the generation is
// closed, after the last Share has returned.
func (k *ServerKey) Destroy() {
	for _, p := range k.subs {
		p.destroy()
	}
	for _, s := range k.short {
		wipe(s)
	}
	k.subs, k.short = nil, nil
}

// sigma returns the sum of the sub-keys that the server owns in an active set,
// in key form; zero if it owns none.
func (k *ServerKey) sigma(active []int) (*poly, error) {
	if k.subs == nil {
		return nil, fmt.Errorf("key of server %d: %w", k.server, ErrClosed)
	}
	owned, err := k.crs.Committee.owned(active, k.server)
	if err != nil {
		return nil, err
	}
	sum, sets := k.ctx.newPoly(), k.crs.Committee.Sets()
	for _, i := range owned {
		k.ctx.f.add(sum, k.subs[sets[i]], sum)
	}
	return sum, nil
}

// SharePublic returns B, the sum of the public sub-keys that server owns in an
// active set: what a proof of its share is relative to. Reveals are in the
// order of Committee.Sets.
func (c *Context) SharePublic(crs CRS, active []int, server int, reveals []*PublicSubKey) (Residues, error) {
	owned, err := crs.Committee.owned(active, server)
	if err != nil {
		return Residues{}, err
	}
	sets := crs.Committee.Sets()
	if len(reveals) != len(sets) {
		return Residues{}, fmt.Errorf("%d sub-keys for %d sets: %w", len(reveals), len(sets), ErrCommittee)
	}
	for i, set := range sets {
		if err := c.checkReveal(crs, set, reveals[i]); err != nil {
			return Residues{}, err
		}
	}
	sum := c.newPoly()
	for _, i := range owned {
		c.f.add(sum, reveals[i].b, sum)
	}
	return sum.residues(), nil
}
