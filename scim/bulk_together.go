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

// maxConcurrentSteps is how many operations of Bulk requests are under way at a time on a node. They share entries of the log, and leave
// room for others, however many such requests come.
const maxConcurrentSteps = 128

// nextBatch returns an operation and those after it that may go beside it, because in any order they do the same as one after
// the other. They have one method, and neither refer to others nor claim the same.
func (j *bulkJob) nextBatch(ctx context.Context, start int) []*bulkStep {
	first := j.newStep(ctx, j.operations[start])
	steps, claimed := []*bulkStep{first}, make(map[string]bool)
	if first.exclusive {
		return steps
	}
	first.tryClaim(claimed)
	for _, operation := range j.operations[start+1:] {
		if operation.done {
			continue
		}
		if len(steps) == j.maxBatchSize() || operation.method != first.operation.method || len(referencedBulkIDs(operation)) > 0 {
			break
		}
		next := j.newStep(ctx, operation)
		if next.exclusive || !next.tryClaim(claimed) {
			operation.done = false
			break
		}
		steps = append(steps, next)
	}
	return steps
}

// maxBatchSize is how many operations may go side by side, so that none is done after failOnErrors was reached.
func (j *bulkJob) maxBatchSize() int {
	switch {
	case j.isDryRun:
		return 1
	case j.failOnErrors > 0:
		return min(maxConcurrentSteps, j.failOnErrors-j.failures)
	}
	return maxConcurrentSteps
}

// tryClaim marks what a step claims, unless some of it is another one's already.
func (s *bulkStep) tryClaim(claimed map[string]bool) bool {
	if slices.ContainsFunc(s.claims, func(text string) bool { return claimed[text] }) {
		return false
	}
	for _, text := range s.claims {
		claimed[text] = text != ""
	}
	return true
}

// containsName reports whether a name stands anywhere in a body, as a key or in a text.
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

// runBatch does steps side by side, and then notes what became of each in their order.
func (j *bulkJob) runBatch(ctx context.Context, steps []*bulkStep) {
	var wg sync.WaitGroup
	for _, s := range steps {
		wg.Go(func() {
			defer func() { s.panicValue = recover() }()
			select {
			case j.sharedState.bulkSlots <- struct{}{}:
				defer func() { <-j.sharedState.bulkSlots }()
			case <-ctx.Done(): // what runs now says so
			}
			s.resp, s.err = s.run(ctx)
		})
	}
	wg.Wait()
	for _, s := range steps {
		if s.panicValue != nil {
			panic(s.panicValue) // in the request's own goroutine, where it ends no more than the request
		}
		j.quirks.Add(s.quirks)
		s.recordOutcome(&s.resp, s.err)
		s.resp.Release()
		j.recordResult(ctx, s.operation, &s.resp, s.err)
	}
}

// recordResult notes what became of an operation.
func (j *bulkJob) recordResult(ctx context.Context, operation *bulkOperation, resp *Response, err error) {
	target := operation
	if operation.parent != nil {
		target = operation.parent
	}
	if err != nil {
		if operation.parent != nil { // half a group must not stay behind a failure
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
		// A create may have reactivated an existing user.
		operation.id = directory.ResourceID(resp.Location[strings.LastIndexByte(resp.Location, '/')+1:])
	}
}
