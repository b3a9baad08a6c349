package move

import (
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// checkBansCanMove reports whether an organization forbids any application. The new cluster applies that ban to its applications with
// agent grants, so the ban on an application without them would be lost.
func checkBansCanMove(view *state.View, org *directory.Organization) (hasBans bool, err error) {
	for application := range view.Applications() {
		if !org.ForbidsApplication(application.ID) {
			continue
		}
		if hasBans = true; !application.AgentGrants {
			return false, conflictErrorf("the organization forbids application %s, and a ban can move only for an application with agent_grants; turn them on in both clusters, or lift the ban with 'domicile agent allow', and repeat the move", application.ID)
		}
	}
	return hasBans, nil
}

func hasApplicationForAgents(view *state.View) bool {
	for application := range view.Applications() {
		if application.AgentGrants {
			return true
		}
	}
	return false
}
