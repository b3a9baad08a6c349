package console

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// accessExplanation explains why a user lacks a role or team membership.
type accessExplanation struct {
	api.AccessExplanation
	Query string // the role or team, as it was entered
}

// explainAccess explains why the user does or does not have the named role or team membership. A role may also be given
// by its translated name, as shown on the page.
func (p *personData) explainAccess(req *Request, roleOrTeam string) (*accessExplanation, error) {
	query := api.ExplanationQuery{Target: roleOrTeam}
	for _, role := range append([]string{"member"}, p.Roles...) {
		if name := directory.Fold(roleOrTeam); name == role || name == directory.Fold(req.Language.Label(role)) {
			query.Target = role
			break
		}
	}
	found, err := runOp(req, api.Do.ExplainUserAccess, query, req.ID)
	return &accessExplanation{found, roleOrTeam}, err
}
