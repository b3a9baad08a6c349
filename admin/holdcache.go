package admin

import (
	"sync"
	"weak"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/oidc/match"
)

// openHoldCache remembers which of one organization's holds are open. Counting them runs the rules for each hold, and a page asks for
// several lists. The rules also read data of the region, so a result is valid only for the view that gave it.
type openHoldCache struct {
	mu     sync.Mutex
	key    openHoldKey // key and isOpen are guarded by mu
	isOpen []bool      // in the order of state.Organization.Holds; it has no pointers, so that it keeps nothing of an erased person
}

type openHoldKey struct {
	view         weak.Pointer[state.View]
	organization weak.Pointer[state.Organization]
}

// list returns the open holds in order of ID.
func (c *openHoldCache) list(view *state.View, o *state.Organization) (open []*directory.Hold) {
	if o.HoldCount() == 0 {
		return nil
	}
	isOpen, i := c.decide(view, o), 0
	for hold := range o.Holds() {
		if isOpen[i] {
			open = append(open, hold)
		}
		i++
	}
	return open
}

func (c *openHoldCache) decide(view *state.View, o *state.Organization) []bool {
	key := openHoldKey{weak.Make(view), weak.Make(o)}
	c.mu.Lock()
	isKnown, isOpen := c.key == key, c.isOpen
	c.mu.Unlock()
	if isKnown {
		return isOpen
	}
	isOpen = make([]bool, 0, o.HoldCount())
	for hold := range o.Holds() {
		isOpen = append(isOpen, match.IsOpen(view, o, hold))
	}
	c.mu.Lock()
	c.key, c.isOpen = key, isOpen
	c.mu.Unlock()
	return isOpen
}
