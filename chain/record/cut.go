package record

// Cut advances ledger time and fixes the size of the next checkpoint: the
// CUT's own leaf + 1.
type Cut struct {
	Previous uint64  `cbor:"1,keyasint"` // leaf of the previous CUT, or 0
	Claims   []Claim `cbor:"2,keyasint"` // of at least q verifiers, sorted by path
}

// Type implements Payload.
func (*Cut) Type() Type          { return TypeCut }
func (c *Cut) seq([]byte) uint64 { return c.Previous }
func (*Cut) query([]byte) Hash   { return Hash{} }

func (c *Cut) check() error {
	if len(c.Claims) == 0 {
		return malformed("CUT: no claims")
	}
	for i, cl := range c.Claims {
		if i > 0 && cl.Path <= c.Claims[i-1].Path {
			return malformed("CUT: claims not sorted by path")
		}
		if cl.UnixMS > 1<<53 {
			return malformed("CUT: time %d", cl.UnixMS)
		}
	}
	return nil
}
