package events

import (
	"context"
	"sync"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// Watch waits for changes to one organization and its webhooks, or for any change in the region. It must be used by
// one goroutine, and closed.
type Watch struct {
	notifier     *notifier
	organization directory.OrganizationID // empty for the whole region
	changed      chan struct{}            // holds a signal if there was a change since the last wait; nil until the first wait
}

// Watch returns a Watch for an organization, or for the whole region if the ID is empty.
func (s *Service) Watch(organization directory.OrganizationID) *Watch {
	return &Watch{notifier: &s.notifier, organization: organization}
}

// NoTimeout makes Watch.Wait block until there is a change or its context is done.
const NoTimeout time.Duration = 1<<63 - 1

// Wait blocks until something may have changed since the previous call returned, and then returns true. A caller that
// reads a new view after each call therefore misses no change. The first call returns immediately, because changes
// before it were not watched. Wait returns false if the timeout expires or ctx is done.
func (w *Watch) Wait(ctx context.Context, timeout time.Duration) bool {
	return w.wait(ctx, timeout, nil)
}

// wait is like Wait, but also returns false when the stop channel is closed.
func (w *Watch) wait(ctx context.Context, timeout time.Duration, stop <-chan struct{}) bool {
	if timeout <= 0 || ctx.Err() != nil {
		return false
	}
	if w.changed == nil {
		w.changed = make(chan struct{}, 1)
		w.notifier.add(w)
		return true
	}
	var expired <-chan time.Time
	if timeout != NoTimeout {
		timer := time.NewTimer(timeout)
		defer timer.Stop()
		expired = timer.C
	}
	select {
	case <-w.changed:
		return true
	case <-expired:
	case <-ctx.Done():
	case <-stop:
	}
	return false
}

// Close ends the watch.
func (w *Watch) Close() {
	if w.changed != nil {
		w.notifier.remove(w)
	}
}

// IsUpToDate reports whether a view has nothing new for a reader at the given position: no event, and no error.
func IsUpToDate(view *state.View, call api.Call, after directory.EventPosition, opts ReadOptions) bool {
	page, err := readPage(view, call, after, opts)
	return err == nil && len(page.Events) == 0
}

// notifier signals the watches of the organizations that have changed. A single goroutine compares successive views for
// all watches, so a write costs nothing for the watches of other organizations. It runs only while there is a watch.
type notifier struct {
	viewer  state.Viewer
	stopped chan struct{} // closed when the service stops

	mu       sync.Mutex
	watches  map[directory.OrganizationID]map[*Watch]bool
	watching bool
}

func (n *notifier) add(w *Watch) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.watching {
		n.watching, n.watches = true, make(map[directory.OrganizationID]map[*Watch]bool)
		go n.watchLedger()
	}
	if n.watches[w.organization] == nil {
		n.watches[w.organization] = make(map[*Watch]bool)
	}
	n.watches[w.organization][w] = true
}

func (n *notifier) remove(w *Watch) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if delete(n.watches[w.organization], w); len(n.watches[w.organization]) == 0 {
		delete(n.watches, w.organization)
	}
}

const (
	// batchDelay is the minimum time between two comparisons, so that a burst of commands wakes each reader only once.
	batchDelay = 20 * time.Millisecond
	// recheckInterval is the maximum time between two comparisons. A sweep can change the state without a new seq. It
	// then adds no event, but may drop some.
	recheckInterval = time.Second
)

func (n *notifier) watchLedger() {
	var last *state.View
	for n.continueWatching() {
		began := time.Now()
		view, err := n.viewer.View(context.Background(), state.Local())
		if err == nil {
			n.signalChanges(last, view)
			last = view
			ctx, cancel := context.WithTimeout(context.Background(), recheckInterval)
			_, _ = n.viewer.View(ctx, state.AtLeast(view.Seq()+1))
			cancel()
		}
		time.Sleep(batchDelay - time.Since(began))
	}
}

// continueWatching reports whether there is a watch. If there is none, the caller must exit.
func (n *notifier) continueWatching() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.watching = len(n.watches) > 0
	return n.watching
}

// signalChanges signals the watches that the differences between two views concern. If there is no earlier view, it signals
// all watches, because their readers may have seen any older state.
func (n *notifier) signalChanges(last, view *state.View) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case last == nil:
		for organization := range n.watches {
			n.signal(organization)
		}
	case last != view:
		n.signal("")
		view.DiffOrganizations(last, n.signal)
	}
}

// signal signals an organization's watches. The caller must hold n.mu.
func (n *notifier) signal(organization directory.OrganizationID) {
	for w := range n.watches[organization] {
		select {
		case w.changed <- struct{}{}:
		default: // The previous signal has not been received yet.
		}
	}
}
