package scim

import (
	"sync"

	"domicile/fsm/command"
)

// A region without memory to spare still accepts changes up to these sizes, such as a new address or a new member.
const (
	smallGrowthBytes   = 256
	smallGrowthMembers = 100
)

const noRoomDetail = "the region is low on memory and accepts no new data; deactivations and removals still work"

// IsRefusedGrowth reports whether a write failed only because the region has no memory to spare. Other writes may still succeed.
func IsRefusedGrowth(err error) bool { return ToError(err).Detail == noRoomDetail }

// checkRoom must be called before the first command of a write that adds much data.
func (r *request) checkRoom() error {
	refuses := r.RefusesGrowth
	if r.bulkRefusesGrowth != nil {
		refuses = r.bulkRefusesGrowth
	}
	if refuses != nil && refuses() {
		return &Error{Status: statusUnavailable, Detail: noRoomDetail, RetryAfter: 60}
	}
	return nil
}

// onlyAddsMuch reports whether a change of a group adds much data, and removes no member.
func (v *view) onlyAddsMuch(u *command.UpdateGroup) bool {
	if len(u.Remove) > 0 {
		return false
	}
	if current, ok := findRecord(v.Organization, Groups, string(u.ID)); ok && u.Fields != nil {
		if len(u.Fields.Attributes) > len(current.storedJSON())+smallGrowthBytes {
			return true
		}
	}
	return len(u.Add) > smallGrowthMembers
}

// withOneRoomDecision makes all operations of a bulk request get the same answer, because they may refer to each other.
func (e *Engine) withOneRoomDecision(a Actor) Actor {
	if e.RefusesGrowth != nil {
		a.bulkRefusesGrowth = sync.OnceValue(e.RefusesGrowth)
	}
	return a
}
