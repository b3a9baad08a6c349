package importer

import (
	"fmt"

	"domicile/admin/access"
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// This file keeps an old file from giving back a team or role that was taken away after the file was saved.

// explainPossibleLoss says why a grant may give back what the user has lost. It returns "" if there is no reason to think so.
func (p *Part) explainPossibleLoss(user *directory.User, grant command.Grant) string {
	o := p.currentOrg()
	switch {
	case p.isCreatedInDraft(user):
	case p.hasLost(user, grant):
		return "the user has lost it"
	case o.IsImported(user.ID) && user.Created+directory.LossRetention <= p.Draft.fork.Timestamp():
		return "the region no longer knows whether the user has lost it since an earlier import"
	}
	return ""
}

// hasLost reports whether the organization's losses show that the user has lost the grant's team or role.
func (p *Part) hasLost(user *directory.User, grant command.Grant) bool {
	o := p.currentOrg()
	for loss := range o.Losses() {
		for fact := range o.LossFactsOf(loss.Seq, user.Number) {
			if step, ok := o.LossStep(loss.Seq, fact.Step); ok && fact.IsTeamOrRole() && p.isAboutGrant(step, grant) {
				return true
			}
		}
	}
	return false
}

func (p *Part) isAboutGrant(step *directory.LossStep, grant command.Grant) bool {
	if grant.Team == "" {
		undoesDemotion := step.Role.Rank() > directory.RoleMember.Rank() && grant.Role.Rank() > 0
		return step.Team == "" && (step.Role == grant.Role || undoesDemotion)
	}
	if step.Cause != directory.LossTeamDeleted {
		return step.Team == grant.Team
	}
	// The import has created the deleted team again, with another ID.
	team, _ := access.FindTeam(p.currentOrg(), grant.Team)
	return team.Group == nil && team.Key == step.TeamKey
}

func (p *Part) describeGrant(grant command.Grant) string {
	if grant.Team == "" {
		return "the role " + string(grant.Role)
	}
	team, _ := access.FindTeam(p.currentOrg(), grant.Team)
	return fmt.Sprintf("the role %s in team %q", grant.Role, team.Name)
}
