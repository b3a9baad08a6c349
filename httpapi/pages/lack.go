package pages

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// accessExplanation says why somebody does not have a role or a place in a team.
type accessExplanation struct {
	api.AccessExplanation
	What string // the role or the team, as it was asked for
}

// explainAccess explains a role or a team that the visitor names. A role may be named as the page shows it, in the visitor's language.
func (p *personData) explainAccess(v *Request, roleOrTeam string) (*accessExplanation, error) {
	query := api.ExplanationQuery{Of: roleOrTeam}
	for _, role := range append([]string{"member"}, p.Roles...) {
		if name := directory.Fold(roleOrTeam); name == role || name == directory.Fold(v.Language.Label(role)) {
			query.Of = role
			break
		}
	}
	found, err := runOp(v, api.Do.ExplainUserAccess, query, v.ID)
	return &accessExplanation{found, roleOrTeam}, err
}
