package provider

import (
	"cmp"
	"context"
	"net/http"
	"sync"
	"time"
)

const (
	retryInterval = 30 * time.Second // between failed attempts of one kind, while an older copy can be used
	failureTTL    = 5 * time.Second  // for how long a failure is cached if there is no usable copy
	renewTimeout  = 3 * time.Second  // for a refresh while an older copy can be used: two tries of a packet
)

// source is where a document comes from, and where it is kept besides this node's memory.
type source[T any] struct {
	fetch func(context.Context) (text []byte, ttl time.Duration, err error) // asks the provider
	parse func([]byte) (T, error)                                           // rejects invalid documents
	load  func(context.Context) rawDocument                                 // returns the ledger's copy
	save  func(context.Context, rawDocument, rawDocument)                   // called with each new copy and the previous one; must not block
}

// rawDocument is a raw document; a zero time: none.
type rawDocument struct {
	text    string
	fetched time.Time
	ttl     time.Duration // its cache lifetime according to the provider; 0: not given
}

// document is a provider's document that is fetched on demand, by one caller at a time. While the provider is down, a stale copy is
// served: this node's own, or one that another node stored in the ledger. The ledger is checked before the provider is asked. A failure
// is cached only briefly, for the callers that waited for it.
type document[T any] struct {
	source[T]
	now        func() time.Time
	defaultTTL time.Duration // how old a copy may be before it is renewed, where the provider did not say
	maxAge     time.Duration // how old a copy may be at all

	fetchLock chan struct{} // held by the one that fetches

	mu       sync.Mutex
	current  parsedDocument[T] // guarded by mu, as all below
	lastErr  error             // of the last attempt
	failedAt time.Time         // the last attempt that failed
	forcedAt time.Time         // the last refresh that a caller forced although the copy was fresh
}

// parsedDocument is a document that was read.
type parsedDocument[T any] struct {
	value T
	rawDocument
}

func newDocument[T any](now func() time.Time, defaultTTL, maxAge time.Duration, src source[T]) *document[T] {
	return &document[T]{source: src, now: now, defaultTTL: defaultTTL, maxAge: maxAge, fetchLock: make(chan struct{}, 1)}
}

// get returns a fresh copy, or a stale one if the provider is unreachable. The ledger's copy wins if it is newer, so that all nodes
// learn when a provider withdraws a key.
func (d *document[T]) get(ctx context.Context) (T, error) {
	d.syncFromLedger(ctx)
	cached, usable := d.peek()
	if usable && (d.isFresh(cached.rawDocument) || d.withinRetryInterval(&d.failedAt)) {
		return cached.value, nil
	}
	return d.renew(ctx, cached.fetched, d.isFresh)
}

// getNewer returns a newer copy than the one that a caller rejected. The provider is asked at most once in 30 seconds, however many
// callers ask; in between they get the current copy.
func (d *document[T]) getNewer(ctx context.Context) (T, error) {
	cached, _ := d.peek()
	return d.renew(ctx, cached.fetched, nil)
}

// syncFromLedger takes over the ledger's copy where it is newer than this node's, and returns it; false where there is none. The provider
// is not asked.
func (d *document[T]) syncFromLedger(ctx context.Context) (T, bool) {
	cached, _ := d.peek()
	stored, ok := d.loadNewer(ctx, cached.fetched)
	if !ok {
		var zero T
		return zero, false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if stored.fetched.After(d.current.fetched) {
		d.current = stored
	}
	return stored.value, true
}

// refresh fetches the document, unless this node's or the ledger's copy is younger than age, or has a cache lifetime beyond the next
// run. Unlike the other methods, it returns an error if the provider does not respond, even if an older copy is usable.
func (d *document[T]) refresh(ctx context.Context, age, interval time.Duration) error {
	recent := func(k rawDocument) bool {
		limit := age
		if k.ttl > 0 {
			limit = k.ttl - interval
		}
		return d.now().Sub(k.fetched) < limit
	}
	cached, usable := d.peek()
	if usable && recent(cached.rawDocument) {
		return nil
	}
	if _, err := d.renew(ctx, cached.fetched, recent); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.lastErr
}

// peek returns the copy and whether it may still be served.
func (d *document[T]) peek() (parsedDocument[T], bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.current, d.isUsable(d.current.rawDocument)
}

func (d *document[T]) isUsable(k rawDocument) bool {
	return !k.fetched.IsZero() && d.now().Sub(k.fetched) <= d.maxAge
}

func (d *document[T]) isFresh(k rawDocument) bool {
	return d.now().Sub(k.fetched) <= cmp.Or(k.ttl, d.defaultTTL)
}

func (d *document[T]) withinRetryInterval(t *time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.now().Sub(*t) < retryInterval
}

// cachedFailure returns the error of a recent attempt.
func (d *document[T]) cachedFailure() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.now().Sub(d.failedAt) < failureTTL {
		return d.lastErr
	}
	return nil
}

// renew waits for its turn and fetches, unless another caller has fetched a newer copy than the known one, or the ledger has one that
// satisfies enough. Without enough, no ledger copy does, because the caller has rejected what it knows.
func (d *document[T]) renew(ctx context.Context, known time.Time, accept func(rawDocument) bool) (T, error) {
	var zero T
	select {
	case d.fetchLock <- struct{}{}:
	case <-ctx.Done():
		return zero, ctx.Err()
	}
	defer func() { <-d.fetchLock }()
	cached, usable := d.peek()
	if usable && (cached.fetched.After(known) || (accept == nil && d.withinRetryInterval(&d.forcedAt))) {
		return cached.value, nil
	}
	if stored, ok := d.loadNewer(ctx, cached.fetched); ok {
		cached, usable = stored, true
		if accept != nil && accept(stored.rawDocument) {
			d.recordAttempt(stored, nil)
			return stored.value, nil
		}
	}
	if !usable {
		if err := d.cachedFailure(); err != nil {
			return zero, err
		}
	}
	latest, err := d.fetchAndParse(ctx, usable)
	if accept == nil {
		d.mu.Lock()
		d.forcedAt = d.now()
		d.mu.Unlock()
	}
	if err == nil {
		d.recordAttempt(latest, nil)
		d.save(ctx, cached.rawDocument, latest.rawDocument)
		return latest.value, nil
	}
	d.recordAttempt(cached, err)
	if usable {
		return cached.value, nil
	}
	return zero, err
}

// recordAttempt records the result of an attempt: a copy to serve, or the reason why there is no newer one.
func (d *document[T]) recordAttempt(doc parsedDocument[T], failure error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lastErr = failure
	if failure != nil {
		d.failedAt = d.now()
	}
	if failure == nil || doc.fetched.After(d.current.fetched) {
		d.current = doc
	}
}

// loadNewer returns the ledger's copy, if it is newer than the one held and may be served.
func (d *document[T]) loadNewer(ctx context.Context, since time.Time) (parsedDocument[T], bool) {
	stored := d.load(ctx)
	if !d.isUsable(stored) || !stored.fetched.After(since) {
		return parsedDocument[T]{}, false
	}
	value, err := d.parse([]byte(stored.text))
	return parsedDocument[T]{value, stored}, err == nil
}

// fetchAndParse fetches and reads the document, with a shorter timeout if an older copy can be used instead. The request continues for
// other callers when the first one has gone.
func (d *document[T]) fetchAndParse(ctx context.Context, hasFallback bool) (parsedDocument[T], error) {
	ctx = context.WithoutCancel(ctx)
	if hasFallback {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, renewTimeout)
		defer cancel()
	}
	text, ttl, err := d.fetch(ctx)
	if err != nil {
		return parsedDocument[T]{}, err
	}
	value, err := d.parse(text)
	if err != nil {
		return parsedDocument[T]{}, &Error{Kind: InvalidResponse, Status: http.StatusOK, Bytes: len(text), Cause: err}
	}
	return parsedDocument[T]{value, rawDocument{string(text), d.now(), ttl}}, nil
}
