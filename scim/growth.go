package scim

import "domicile/fsm/command"

// A region without memory to spare still accepts changes up to these sizes, such as a new address or a new member.
const (
	smallGrowthBytes   = 256
	smallGrowthMembers = 100
)

const noRoomDetail = "the region is low on memory and accepts no new data; deactivations and removals still work"

// IsRefusedGrowth reports whether a write failed only because the region has no memory to spare. Other writes may still succeed.
func IsRefusedGrowth(err error) bool { return ToError(err).Detail == noRoomDetail }

// roomDecision says whether an actor's writes may add much data. Once it is set, a change in the region's memory does not affect it.
type roomDecision uint8

const (
	roomUndecided roomDecision = iota
	roomGranted
	roomRefused
)

// withOneRoomDecision makes all further writes of the actor get the same answer. The operations of a bulk request need that, because
// they may refer to each other.
func (e *Engine) withOneRoomDecision(a Actor) Actor {
	if a.room == roomUndecided {
		a.room = roomGranted
		if e.RefusesGrowth != nil && e.RefusesGrowth() {
			a.room = roomRefused
		}
	}
	return a
}

// ExemptFromRoomCheck returns an actor whose writes are accepted although the region has no memory to spare.
func (a Actor) ExemptFromRoomCheck() Actor {
	a.room = roomGranted
	return a
}

// checkRoom must be called before the first command of a write that adds much data.
func (r *request) checkRoom() error {
	if r.withOneRoomDecision(r.Actor).room == roomRefused {
		return &Error{Status: statusUnavailable, Detail: noRoomDetail, RetryAfter: 60}
	}
	return nil
}

// onlyAddsMuch reports whether a change of a group adds much data, and removes no member.
func (v *view) onlyAddsMuch(u *command.UpdateGroup) bool {
	if len(u.Remove) > 0 {
		return false
	}
	if current, ok := findRecord(v.org, Groups, string(u.ID)); ok && u.Fields != nil {
		if len(u.Fields.Attributes) > len(current.storedJSON())+smallGrowthBytes {
			return true
		}
	}
	return len(u.Add) > smallGrowthMembers
}
