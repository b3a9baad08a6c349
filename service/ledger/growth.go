package ledger

import (
	"time"

	"domicile/fsm/directory"
)

// CheckRoom returns an error if the region has no memory to spare. An operation that adds much data calls it before its first command.
func (l Ledger) CheckRoom() error {
	if l.RefusesGrowth != nil && l.RefusesGrowth() {
		return directory.Unavailable(time.Minute, nil, "the region is low on memory and accepts no new data; deactivations and removals still work")
	}
	return nil
}
