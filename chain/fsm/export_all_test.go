package fsm

// CountAllFrom sets [State.AllFrom] without a ROSTER.
func (s *State) CountAllFrom(unix uint64) { s.d.AllFrom = unix }
