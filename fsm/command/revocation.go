package command

import "domicile/fsm/directory"

// RevokesAccess reports whether the command may revoke access, for example by removing a session, token, connection or
// membership. Such a command is acknowledged only after the revocation has taken effect on every node. Other commands
// are acknowledged without waiting.
func (c *Command) RevokesAccess() bool { return table[c.Payload.Kind()].revokes(c.Payload) }

func alwaysRevokes(Payload) bool { return true }
func neverRevokes(Payload) bool  { return false }

// deactivatesOrAdoptsUser reports whether a ReplaceUser command deactivates the user or hands the user over to the
// identity provider. A handover can remove identity links and end the sessions that were opened through them.
func deactivatesOrAdoptsUser(p Payload) bool {
	return !p.(*ReplaceUser).Active || p.(*ReplaceUser).Adopt
}

func disablesSCIM(p Payload) bool { return p.(*StepProvisioning).To == directory.SCIMOff }

// reportsLeavingUsers reports whether a run's report may end agent grants.
func reportsLeavingUsers(p Payload) bool { return len(p.(*ReportGoogleRun).Leaving) > 0 }

// findsDomainRecord reports whether a check may verify a domain, which ends sessions if single sign-on is required.
func findsDomainRecord(p Payload) bool { return p.(*CheckDomain).Found }

func removesMembers(p Payload) bool {
	update := p.(*UpdateGroup)
	return update.Mode == MembersReplace || len(update.Remove) > 0 || update.Staged != (directory.ChangeID{})
}

// replacesSessionOrGroups reports whether a sign-in may invalidate the browser's previous cookie, remove the user from
// a group, or end the sessions of an outdated link.
func replacesSessionOrGroups(p Payload) bool {
	cmd := p.(*OpenSession)
	changesGroups := cmd.GroupStatus.ListsGroups() || cmd.GroupStatus == directory.GroupsAbsent
	return cmd.Previous != directory.Hash{} || changesGroups || len(cmd.Link.Retires) > 0
}

// replacesLocalSession reports whether a sign-in may invalidate the browser's previous cookie.
func replacesLocalSession(p Payload) bool { return p.(*OpenLocalSession).Previous != directory.Hash{} }
