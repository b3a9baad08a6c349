package synclog

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// bufferedThrottling holds the throttled requests of an organization that have not been written yet. Like rejections, the first are
// written with the next flush, and later ones at the end of each cycle.
type bufferedThrottling struct {
	last     directory.Time
	requests int
	isNew    bool
}

// RecordThrottling counts an authenticated request that exceeded its organization's rate limit. It never blocks.
func (r *Recorder) RecordThrottling(org directory.OrganizationID) {
	if r == nil {
		return
	}
	now := directory.Time(r.now().UnixMicro())
	r.mu.Lock()
	defer r.mu.Unlock()
	buffered, ok := r.throttlings[org]
	if !ok {
		buffered = &bufferedThrottling{isNew: true}
		r.throttlings[org] = buffered
	}
	buffered.last = max(buffered.last, now)
	buffered.requests++
}

func (r *Recorder) enqueueThrottlings(endOfCycle bool) {
	for org, buffered := range r.throttlings {
		switch {
		case buffered.isNew || endOfCycle && buffered.requests > 0:
			r.enqueue(org, &command.AppendSyncLog{Rows: []directory.SyncRow{directory.NewThrottlingRow(buffered.last, buffered.requests)}})
			r.buffered++
			*buffered = bufferedThrottling{}
		case endOfCycle:
			delete(r.throttlings, org)
		}
	}
}
