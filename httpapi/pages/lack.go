package pages

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// lack says why somebody does not have a role or a place in a team.
type lack struct {
	api.AccessExplanation
	What string // the role or the team, as it was asked for
}

// lacks explains a role or a team that the visitor names. A role may be named as the page shows it, in the visitor's language.
func (p *onePerson) lacks(v *Visit, what string) (*lack, error) {
	question := api.AccessQuestion{Of: what}
	for _, role := range append([]string{"member"}, p.Roles...) {
		if name := directory.Fold(what); name == role || name == directory.Fold(v.Language.Label(role)) {
			question.Of = role
			break
		}
	}
	found, err := ask(v, api.Do.ExplainUserAccess, question, v.ID)
	return &lack{found, what}, err
}
