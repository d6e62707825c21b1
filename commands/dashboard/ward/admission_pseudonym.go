package ward

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"statnet/chain/fsm"
	"statnet/commands/dashboard/web"
	"statnet/commands/roster"
	"statnet/roles/node/health"
	"statnet/roles/querier/report/names"
)

// freePseudonym returns the pseudonym for an admission. A name, a patch or an open change that already has one
// may be meant for another person.
func (s *Pages) freePseudonym(census health.Census) string {
	open, known := s.openChanges(), s.residentNames()
	return nextPseudonym(s.roster().Admitted(), func(id string) bool {
		return s.hadStay(id) || known.Of(id) != names.Person{} ||
			slices.ContainsFunc(census.Spare, func(x health.Patch) bool { return x.Patient == id }) ||
			slices.ContainsFunc(open, func(x *roster.Change) bool { return x.Patient == id })
	})
}

// settlePseudonym gives the form of an admission another pseudonym if its own has gone to another form since it was
// opened. A request without the field room is a program's, which has chosen its pseudonym.
func (s *Pages) settlePseudonym(ctx context.Context, typed url.Values) *mistake {
	id, room := typed.Get("patient"), web.CleanLine(typed.Get("room"))
	if id != "" && !typed.Has("room") {
		return nil
	}
	_, isPresent := s.roster().GatewayOf(id)
	if isPresent && s.residentNames().Of(id).Place == room {
		return &mistake{need: need{"This form has already admitted " + nameResident(id, names.Person{Place: room}) + ".", "For another resident, start again on Ward."}}
	}
	isAnothers := func(c *roster.Change) bool { return c.Patient == id && c.Form.Get(formID) != typed.Get(formID) }
	if id == "" || s.hadStay(id) || slices.ContainsFunc(s.openChanges(), isAnothers) {
		typed.Set("patient", s.freePseudonym(s.takeCensus(ctx)))
	}
	return nil
}

// hadStay reports whether the ledger has ever assigned a pseudonym to a gateway.
func (s *Pages) hadStay(patient string) (had bool) {
	s.ledger.View(func(state *fsm.State) { had = len(state.Holdings(patient)) > 0 })
	return had
}

// nextPseudonym returns the first pseudonym above those of the present residents that is not taken.
func nextPseudonym(present []string, isTaken func(id string) bool) string {
	var highest uint64
	for _, id := range present {
		if n, err := strconv.ParseUint(strings.TrimPrefix(id, "p-"), 10, 32); err == nil {
			highest = max(highest, n)
		}
	}
	for n := highest + 1; ; n++ {
		if id := fmt.Sprintf("p-%04d", n); !isTaken(id) {
			return id
		}
	}
}
