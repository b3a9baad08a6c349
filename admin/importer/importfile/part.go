package importfile

import (
	"iter"
	"slices"

	"domicile/internal/api"
)

// Part is one request, and the rows that it has. A team or person may be in several.
type Part struct {
	api.ImportPart
	OfTeams  []*Team
	OfPeople []*Person

	of    *Organization
	at    map[int]int // where the organization's teams are in this part
	steps int
	bytes int
}

// Bounds of a part, well below those of the API. One row is added beyond them.
const (
	partPeople = 500
	partSteps  = 1500 // rows and memberships
	partBytes  = 400 << 10
	rowPlaces  = 200 // a row with more is repeated
	rowBytes   = 200 // besides its resource
)

// Parts yields the requests for an organization's teams and people. Each has all the teams that its rows name, so that a dry run can try it alone.
func (o *Organization) Parts() iter.Seq[*Part] {
	return func(yield func(*Part) bool) {
		p := o.newPart()
		room := func() bool {
			if len(p.People) < partPeople && p.steps < partSteps && p.bytes < partBytes {
				return true
			}
			full := p
			p = o.newPart()
			return yield(full)
		}
		for i, team := range o.Teams {
			for places := range portions(team.In) {
				if !room() {
					return
				}
				at, in := p.team(i), p.places(places)
				p.Teams[at].In = append(p.Teams[at].In, in...)
			}
		}
		for _, person := range o.People {
			for places := range portions(person.In) {
				if !room() {
					return
				}
				row := person.ImportPerson
				row.In = p.places(places)
				p.People, p.OfPeople = append(p.People, row), append(p.OfPeople, person)
				p.steps, p.bytes = p.steps+1, p.bytes+rowBytes+len(row.Resource)+rowBytes*len(row.Accounts)
			}
		}
		if p.steps > 0 {
			yield(p)
		}
	}
}

// portions yields at least one.
func portions(places []api.ImportPlace) iter.Seq[[]api.ImportPlace] {
	if len(places) == 0 {
		return slices.Values([][]api.ImportPlace{nil})
	}
	return slices.Chunk(places, rowPlaces)
}

func (o *Organization) newPart() *Part {
	return &Part{ImportPart: api.ImportPart{Organization: o.ImportOrganization}, of: o, at: make(map[int]int)}
}

// team returns the position of one of the organization's teams in the part.
func (p *Part) team(i int) int {
	at, there := p.at[i]
	if !there {
		team := p.of.Teams[i]
		row := team.ImportTeam
		row.In, at = nil, len(p.Teams)
		p.at[i], p.Teams, p.OfTeams = at, append(p.Teams, row), append(p.OfTeams, team)
		p.steps, p.bytes = p.steps+1, p.bytes+rowBytes+len(row.Resource)
	}
	return at
}

func (p *Part) places(places []api.ImportPlace) (here []api.ImportPlace) {
	for _, place := range places {
		here = append(here, api.ImportPlace{Team: p.team(place.Team), Role: place.Role})
	}
	p.steps += len(places)
	return here
}
