package googlesync

import (
	"slices"

	"domicile/fsm/directory"
)

// reportLeaving makes the ledger limit the agents of the users whose removal waits. Only a complete run can tell that a removal no
// longer waits.
func (r *run) reportLeaving(p *plan, isComplete bool) {
	leaving := slices.Clone(p.leaving)
	if !isComplete {
		leaving = append(leaving, r.report.Leaving...)
	}
	r.report.Leaving = limitLeaving(leaving, func(user directory.Number) bool {
		return len(slices.Collect(r.o.AgentGrantsOf(user))) > 0
	})
}

// limitLeaving returns as many of the users as a report has room for, sorted. It prefers those who have agents.
func limitLeaving(users []directory.Number, hasAgents func(directory.Number) bool) []directory.Number {
	slices.Sort(users)
	if users = slices.Compact(users); len(users) <= directory.MaxGoogleLeaving {
		return users
	}
	others := slices.DeleteFunc(slices.Clone(users), hasAgents)
	users = slices.DeleteFunc(users, func(user directory.Number) bool { return !hasAgents(user) })
	users = append(users, others...)[:directory.MaxGoogleLeaving]
	slices.Sort(users)
	return users
}
