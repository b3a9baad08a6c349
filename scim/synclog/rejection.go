package synclog

import (
	"math"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Values of the "credential" metric label.
const (
	labelRetired = "retired"
	labelUnknown = "unknown"
)

// rejectionKey identifies a buffered rejection. Only organizations and credentials in the ledger get one, which limits the buffer.
type rejectionKey struct {
	organization directory.OrganizationID
	credential   directory.Hash
}

// bufferedRejection holds the requests that have not been written yet. The first request is written with the next flush, because
// an administrator may be waiting for it. Later ones are written at the end of each cycle.
type bufferedRejection struct {
	command.Rejection
	isNew bool
}

// RecordRejection records a request whose credential was rejected. The organization is empty if the request names none. It never
// blocks. Anybody can send an unknown credential, so the ledger counts those only while the setup waits for the first request.
func (r *Recorder) RecordRejection(view *state.View, org directory.OrganizationID, credential directory.Hash) {
	if r == nil {
		return
	}
	now := directory.Time(r.now().UnixMicro())
	o, exists := view.Organization(org)
	label, key := labelUnknown, rejectionKey{organization: org}
	if exists && isRetired(view, o, credential, now) {
		label, key.credential = labelRetired, credential
	}
	r.metrics.rejected.WithLabelValues(label).Inc()
	if !exists || label == labelUnknown && o.SyncContact().AwaitedSince == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	buffered, ok := r.rejections[key]
	if !ok {
		key.organization = o.Record().ID // The argument may share the memory of a request.
		buffered = &bufferedRejection{command.Rejection{Organization: key.organization, Credential: key.credential}, true}
		r.rejections[key] = buffered
	}
	buffered.At, buffered.Count = max(buffered.At, now), min(buffered.Count, math.MaxUint32-1)+1
}

// isRetired includes a credential that has expired but has no record yet. The entry that records the rejection retires it.
func isRetired(view *state.View, o *state.Organization, credential directory.Hash, now directory.Time) bool {
	if retired, ok := o.RetiredCredential(credential); ok {
		return now < retired.Expires()
	}
	if _, ok := o.ClientWithExpiredSecret(credential, now); ok {
		return true
	}
	token, ok := view.TokenByHash(credential)
	return ok && token.Organization == o.Record().ID && token.Kind == directory.TokenBearer && token.Expired(now)
}

func (r *Recorder) enqueueRejections(endOfCycle bool) {
	var due []command.Rejection
	for key, buffered := range r.rejections {
		switch {
		case buffered.isNew || endOfCycle && buffered.Count > 0:
			due = append(due, buffered.Rejection)
			buffered.Count, buffered.isNew = 0, false
		case endOfCycle:
			delete(r.rejections, key)
		}
	}
	r.expediteUsesAfter(due)
	for batch := range slices.Chunk(due, command.MaxTokenUses) {
		r.enqueue("", &command.RecordRejections{Rejections: batch})
	}
}

// expediteUsesAfter writes the buffered valid requests of organizations together with their retired credentials. The ledger would
// otherwise report a stopped sync although valid requests have followed.
func (r *Recorder) expediteUsesAfter(rejections []command.Rejection) {
	rejected := make(map[directory.OrganizationID]bool)
	for _, rejection := range rejections {
		if rejection.Credential != (directory.Hash{}) {
			rejected[rejection.Organization] = true
		}
	}
	if len(rejected) == 0 {
		return
	}
	for _, use := range r.uses {
		if use.dirty && rejected[use.Organization] {
			r.expedite(use)
		}
	}
}
