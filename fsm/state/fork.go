package state

import (
	"domicile/fsm/dedup"
	"domicile/fsm/directory"
)

// Fork returns a writable copy of the view, without the remembered request results. Writes to the copy do not affect
// the view or its other forks, and the view may be read and forked concurrently.
func (v *View) Fork() *State {
	s := &State{tables: v.tables, touched: make(map[directory.OrganizationID]*Organization)}
	s.results = dedup.Results{}
	return s
}

// ForkOrganization is like Fork but also returns a writable copy of one organization, whose changes produce no events.
// It is used, for example, to modify an organization before archiving it.
func (v *View) ForkOrganization(org *Organization) (*State, *Organization) {
	s := v.Fork()
	o, _ := s.Write(org.record.ID)
	o.changes = nil
	return s, o
}

// RollBack discards everything that was written since the view was published. The view must be the state's latest.
func (s *State) RollBack(to *View) {
	results := s.results
	*s = *to.Fork()
	s.results = results
}
