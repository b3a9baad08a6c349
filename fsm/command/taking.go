package command

import "domicile/fsm/directory"

// RevokesAccess reports whether a command may end an access that somebody has: a session, a token, a connection, a membership. Its
// answer then waits until no node can grant that access any more; other answers wait for nobody.
func (c *Command) RevokesAccess() bool { return table[c.Payload.Kind()].revokes(c.Payload) }

func always(Payload) bool { return true }
func never(Payload) bool  { return false }

// deactivatesOrAdopts includes a takeover, which may end links and their sessions.
func deactivatesOrAdopts(p Payload) bool { return !p.(*ReplaceUser).Active || p.(*ReplaceUser).Adopt }

func disablesSCIM(p Payload) bool { return p.(*StepProvisioning).To == directory.SCIMOff }

func removesMembers(p Payload) bool {
	update := p.(*UpdateGroup)
	return update.Mode == MembersReplace || len(update.Remove) > 0 || update.Staged != (directory.ChangeID{})
}
