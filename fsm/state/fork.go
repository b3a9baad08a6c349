package state

import (
	"domicile/fsm/dedup"
	"domicile/fsm/directory"
)

// Fork returns a writer's copy of the view, which remembers no requests. The view and its other forks stay as they are, and
// may be read and forked meanwhile.
func (v *View) Fork() *State {
	s := &State{tables: v.tables, touched: make(map[directory.OrganizationID]*Organization)}
	s.results = dedup.Results{}
	return s
}

// ForkOrganization is Fork for changes to one organization that no event will tell of, such as those before it is archived.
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
