package provider

import (
	"context"
	"sync"
	"time"
)

const (
	paceConcurrency = 4 // number of concurrent calls while the identity providers respond quickly
	// paceWindow is the time within which all calls start. Added to the time between two refreshes, it must stay below
	// keysTTL, or other nodes would have to fetch the keys themselves.
	paceWindow = 3 * time.Minute
	maxPaced   = 4096 // maximum number of concurrent calls, each of which may hold a socket
)

// ForEachPaced calls fetch for each item, a few at a time, and waits for the calls to return. It starts no call after
// ctx is done.
//
// A call that takes longer than its share of paceWindow continues, but no longer delays the next one. Slow identity
// providers thus cannot keep the others from being refreshed.
func ForEachPaced[T any](ctx context.Context, items []T, fetch func(T)) {
	share := paceWindow * paceConcurrency / time.Duration(max(len(items), 1))
	running, turns := make(chan struct{}, maxPaced), make(chan struct{}, paceConcurrency)
	var calls sync.WaitGroup
	defer calls.Wait()
	for _, item := range items {
		if !acquire(ctx, running) || !acquire(ctx, turns) {
			return
		}
		endTurn := sync.OnceFunc(func() { <-turns })
		timer := time.AfterFunc(share, endTurn)
		calls.Go(func() {
			fetch(item)
			timer.Stop()
			endTurn()
			<-running
		})
	}
}

// acquire takes a slot of a semaphore. It returns false if ctx is done.
func acquire(ctx context.Context, semaphore chan<- struct{}) bool {
	select {
	case semaphore <- struct{}{}:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
