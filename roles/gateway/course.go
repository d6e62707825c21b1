package gateway

import (
	"context"

	"statnet/chain/course"
	"statnet/chain/fsm"
	"statnet/crypto/zk"
	"statnet/ecg/strip"
	"statnet/stat"
	"statnet/store"
)

// sealCourses encrypts each patient's states in the window to the querier. Patient trends are
// not aggregated, so there is one part per patient. The other results are those of collectSums.
func (g *Gateway) sealCourses(ctx context.Context, p *plan) (parts []store.Part, all []contribution, unreadable uint64, err error) {
	key, err := g.Fetch(ctx, p.query.Record.QuerierKey, course.PublicSize)
	if err != nil {
		return nil, nil, 0, err
	}
	if all, unreadable, err = g.collectSums(ctx, p); err != nil {
		return nil, nil, 0, err
	}
	for _, x := range all {
		part, err := g.sealCourse(p, x, key)
		if err != nil {
			return nil, nil, 0, x.wrapError(err)
		}
		parts = append(parts, part)
	}
	return parts, all, unreadable, nil
}

func (g *Gateway) sealCourse(p *plan, x contribution, key []byte) (part store.Part, err error) {
	var c course.Course
	if p.query.Proven() {
		c.Points, err = g.committedPoints(p, x)
		part.Proof = zk.Proof(c.Chain())
	} else {
		c.Points, err = g.closedPoints(p, x.member)
	}
	if err == nil && p.spec.ECG {
		c.Strips, err = g.readStrips(x.member, c.RankStrips(endOf(p.from-1), endOf(p.to-1)))
	}
	if err != nil {
		return part, err
	}
	plain, err := c.Encode(int(p.to-p.from), p.spec.ECG)
	if err != nil {
		return part, err
	}
	part.Ciphertext, err = course.Seal(key, plain, course.Context{Query: p.query.ID, Gateway: g.path, Patient: x.pseudonym})
	part.Digest = blobDigest(part.Ciphertext)
	return part, err
}

// committedPoints returns a patient's states at the start of the window and after each committed
// epoch in it.
func (g *Gateway) committedPoints(p *plan, x contribution) (points []course.Point, err error) {
	var links []fsm.Link
	g.Ledger.View(func(s *fsm.State) { links = s.Links(p.query, x.Bound) })
	for i, l := range links {
		var point course.Point
		if point.State, err = g.stateAt(x.member, l); err != nil {
			return nil, err
		}
		if i > 0 {
			if point.Notes, err = g.readNotes(x.member, point.Epoch); err != nil {
				return nil, err
			}
		}
		point.Notes = committedNotes(point.Notes, point.Rho)
		points = append(points, point)
	}
	return points, nil
}

// committedNotes returns the version of the notes that rho commits to: version 1 for an epoch
// committed before protocol version 6, and none if a build without notes committed it.
func committedNotes(o strip.Opening, rho [20]byte) strip.Opening {
	for _, version := range []strip.Opening{o, o.Version1()} {
		if version.Rho() == rho {
			return version
		}
	}
	return strip.Opening{}
}

// closedPoints is committedPoints for an unproven query. Its sums count from the start of the
// window.
func (g *Gateway) closedPoints(p *plan, m member) ([]course.Point, error) {
	closed, err := g.closedThrough(m.id)
	if err != nil {
		return nil, err
	}
	noted, err := g.notedEpochs(p, m)
	if err != nil {
		return nil, err
	}
	points, sum := []course.Point{{}}, stat.Totals{}
	for k := p.from; k < min(p.to, closed); k++ {
		t, err := g.Store.Window(m.id, k, k+1)
		if err != nil {
			return nil, err
		}
		if t == (stat.Totals{}) && !noted[k] {
			continue
		}
		sum.Add(t)
		point := course.Point{State: course.StateOf(uint32(k), sum)}
		if noted[k] {
			if point.Notes, err = g.readNotes(m, point.Epoch); err != nil {
				return nil, err
			}
		}
		points = append(points, point)
	}
	return points, nil
}

// readNotes returns the notes of an epoch. Damaged notes count as absent, since the sums are
// valid without them.
func (g *Gateway) readNotes(m member, epoch uint32) (strip.Opening, error) {
	o, _, err := g.Store.Notes(m.id, int64(epoch))
	if store.IsUnreadable(err) {
		return strip.Opening{}, nil
	}
	return o, err
}

// readStrips returns the stored ECG strips of the given epochs, in order and at most
// [course.MaxStrips].
func (g *Gateway) readStrips(m member, epochs []int64) (strips [][]byte, err error) {
	for _, epoch := range epochs {
		packed, err := g.Store.Strip(m.id, epoch)
		if err != nil && !store.IsUnreadable(err) {
			return nil, err
		}
		if err == nil && packed != nil {
			strips = append(strips, packed)
		}
		if len(strips) == course.MaxStrips {
			break
		}
	}
	return strips, nil
}
