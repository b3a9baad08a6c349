package scim

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"domicile/fsm/directory"
	"domicile/scim/schema"
)

// maxConcurrentSteps is the maximum number of bulk operations that run at the same time on a node, across all requests.
// Concurrent operations can share Raft log entries. The limit leaves capacity for other writes.
const maxConcurrentSteps = 128

// prepareNextBatch returns the next steps that can run concurrently, beginning at the given index. Steps can run concurrently
// only if their order does not affect the result. They must use the same method, have no bulkId references, and share
// no IDs, names or email addresses (see bulkStep.claims).
func (j *bulkJob) prepareNextBatch(ctx context.Context, start int) []*bulkStep {
	first := j.newStep(ctx, j.operations[start])
	steps, claimed := []*bulkStep{first}, make(map[string]bool)
	if first.exclusive {
		return steps
	}
	first.tryReserveIdentifiers(claimed)
	for _, operation := range j.operations[start+1:] {
		if operation.done {
			continue
		}
		if len(steps) == j.maxBatchSize() || operation.method != first.operation.method ||
			len(referencedBulkIDs(operation)) > 0 {
			break
		}
		next := j.newStep(ctx, operation)
		if next.exclusive || !next.tryReserveIdentifiers(claimed) {
			operation.done = false
			break
		}
		steps = append(steps, next)
	}
	return steps
}

// maxBatchSize returns how many operations may run concurrently. The limit ensures that no operation runs after
// failOnErrors has been reached.
func (j *bulkJob) maxBatchSize() int {
	switch {
	case j.isDryRun:
		return 1
	case j.failOnErrors > 0:
		return min(maxConcurrentSteps, j.failOnErrors-j.failures)
	}
	return maxConcurrentSteps
}

// tryReserveIdentifiers adds the step's IDs, names and email addresses to the given set. If any of them is already in
// the set, it adds nothing and returns false.
func (s *bulkStep) tryReserveIdentifiers(claimed map[string]bool) bool {
	if slices.ContainsFunc(s.claims, func(text string) bool { return claimed[text] }) {
		return false
	}
	for _, text := range s.claims {
		claimed[text] = text != ""
	}
	return true
}

// containsName reports whether name occurs in any key or string of a JSON value, ignoring case.
func containsName(v any, name string) bool {
	switch v := v.(type) {
	case string:
		return strings.Contains(strings.ToLower(v), strings.ToLower(name))
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return containsName(item, name) })
	case schema.Object:
		for key, item := range v {
			if containsName(key, name) || containsName(item, name) {
				return true
			}
		}
	}
	return false
}

// runBatch runs the steps concurrently, and then records their results in order.
func (j *bulkJob) runBatch(ctx context.Context, steps []*bulkStep) {
	var wg sync.WaitGroup
	for _, s := range steps {
		wg.Go(func() {
			defer func() { s.panicValue = recover() }()
			select {
			case j.sharedState.bulkSlots <- struct{}{}:
				defer func() { <-j.sharedState.bulkSlots }()
			case <-ctx.Done(): // s.run will return the context's error
			}
			s.resp, s.err = s.run(ctx)
		})
	}
	wg.Wait()
	for _, s := range steps {
		if s.panicValue != nil {
			panic(s.panicValue) // re-panic in the request's goroutine, so that only this request fails
		}
		j.quirks.RecordAll(s.quirks)
		s.recordOutcome(&s.resp, s.err)
		s.resp.Release()
		j.recordResult(ctx, s.operation, &s.resp, s.err)
	}
}

// recordResult stores the result of an operation.
func (j *bulkJob) recordResult(ctx context.Context, operation *bulkOperation, resp *Response, err error) {
	target := operation
	if operation.parent != nil {
		target = operation.parent
	}
	if err != nil {
		if operation.parent != nil { // do not leave a partially created group behind
			r := j.newRequest(j.Actor, directory.SyncDelete, opDelete, Groups)
			_, deleteErr := r.delete(context.WithoutCancel(ctx), string(target.id), Conditions{})
			err = errors.Join(err, deleteErr)
		}
		target.failure = ToError(err)
		target.status = target.failure.Status
		if target.method == "POST" {
			target.location = ""
		}
		j.failures++
		return
	}
	target.etag = resp.ETag
	if operation.parent != nil {
		return
	}
	target.status, target.location = resp.Status, resp.Location
	if operation.method == "POST" {
		// Take the ID from the response, because a POST may have reactivated or taken over an existing user.
		operation.id = directory.ResourceID(resp.Location[strings.LastIndexByte(resp.Location, '/')+1:])
	}
}
