package httpapi

import (
	"context"
	"net/http"
	"sync"

	"domicile/fsm/directory"
	"domicile/scim"
)

const (
	largeBody         = 1 << 20 // bytes
	maxLargeRequests  = 2
	largeRetrySeconds = 5
)

// largeBodySlots limits the number of large SCIM requests in progress, so that a few clients cannot exhaust memory. A
// maximum-size request uses about half a gigabyte of memory while it runs. An organization gets one slot at a time, so that its slow
// uploads do not stop those of others.
type largeBodySlots struct {
	taken chan struct{}
	turns sync.Map // for each organization that holds or awaits a slot, a channel that is closed when its turn ends
}

func newLargeBodySlots() *largeBodySlots {
	return &largeBodySlots{taken: make(chan struct{}, maxLargeRequests)}
}

// acquire waits until the organization gets a slot or ctx is done.
func (s *largeBodySlots) acquire(ctx context.Context, org directory.OrganizationID) (release func(), err error) {
	endTurn, err := s.awaitTurn(ctx, org)
	if err != nil {
		return nil, err
	}
	select {
	case s.taken <- struct{}{}:
		return func() {
			<-s.taken
			endTurn()
		}, nil
	case <-ctx.Done():
		endTurn()
		return nil, noSlotError("the service is busy with other requests that have a body above 1 MiB; try again")
	}
}

func (s *largeBodySlots) awaitTurn(ctx context.Context, org directory.OrganizationID) (end func(), err error) {
	own := make(chan struct{})
	for {
		other, isTaken := s.turns.LoadOrStore(org, own)
		if !isTaken {
			return func() {
				s.turns.Delete(org)
				close(own)
			}, nil
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return nil, noSlotError(
				"another request of this organization with a body above 1 MiB is still in progress; send such requests one at a time")
		}
	}
}

func noSlotError(detail string) error {
	return &scim.Error{Status: http.StatusServiceUnavailable, Detail: detail, RetryAfter: largeRetrySeconds}
}
