package fsm

import "statnet/chain/record"

// Accepts reports whether [State.Step] would make a new leaf of a record if it came next. It changes nothing.
func (s *State) Accepts(e record.Envelope) bool {
	if _, taken := s.d.Idem[e.IdemKey()]; taken || s.authenticate(e) != nil {
		return false
	}
	_, err := s.validate(s.d.Size, e)
	return err == nil
}
