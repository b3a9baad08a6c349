package provider

import (
	"cmp"
	"context"
	"net/http"
	"sync"
	"time"
)

const (
	retryInterval = 30 * time.Second // minimum delay after a failed or forced fetch; applies only if a usable copy is cached
	failureTTL    = 5 * time.Second  // how long a failure is cached if there is no usable copy
	renewTimeout  = 3 * time.Second  // fetch timeout when a cached copy is available; long enough to resend one lost packet
)

// source holds the functions that fetch and parse a document, and the functions that share it with other nodes through
// the ledger.
type source[T any] struct {
	fetch func(context.Context) (text []byte, ttl time.Duration, err error) // requests the document from the identity provider
	parse func([]byte) (T, error)                                           // rejects invalid documents
	load  func(context.Context) rawDocument                                 // returns the ledger's copy
	// save is called with the previous copy and the new copy. It must not block.
	save func(context.Context, rawDocument, rawDocument)
}

// rawDocument is an unparsed document. A zero fetch time means that there is no document.
type rawDocument struct {
	text    string
	fetched time.Time
	ttl     time.Duration // cache lifetime set by the identity provider; 0 if unspecified
}

// document caches a discovery document or key set. If the ledger has a newer copy than this node, the ledger's copy is
// used. If neither copy is fresh, the document is fetched on demand, by one caller at a time. While the identity
// provider is down, a stale copy is served from this node or from the ledger. A failure is cached briefly, so that all
// callers waiting for the same fetch get the same error.
type document[T any] struct {
	source[T]
	now        func() time.Time
	defaultTTL time.Duration // cache lifetime if the identity provider specifies none
	maxAge     time.Duration // age beyond which a copy is never served

	fetchLock chan struct{} // held by the caller that is fetching

	mu       sync.Mutex
	current  parsedDocument[T] // this and all following fields are guarded by mu
	lastErr  error             // error from the last attempt
	failedAt time.Time         // time of the last failed attempt
	forcedAt time.Time         // time of the last fetch that tryFetchNewerCopy forced
}

// parsedDocument is a document together with its parsed value.
type parsedDocument[T any] struct {
	value T
	rawDocument
}

func newDocument[T any](now func() time.Time, defaultTTL, maxAge time.Duration, src source[T]) *document[T] {
	return &document[T]{source: src, now: now, defaultTTL: defaultTTL, maxAge: maxAge, fetchLock: make(chan struct{}, 1)}
}

// get returns a fresh copy of the document, or a stale one if the identity provider is unreachable. The ledger's copy
// takes precedence if it is newer, so that all nodes notice when a key is withdrawn.
func (d *document[T]) get(ctx context.Context) (T, error) {
	d.syncFromLedger(ctx)
	cached, usable := d.peek()
	if usable && (d.isFresh(cached.rawDocument) || d.isWithinRetryInterval(&d.failedAt)) {
		return cached.value, nil
	}
	return d.renew(ctx, cached.fetched, d.isFresh)
}

// tryFetchNewerCopy tries to fetch a newer copy of the document. Use it when the cached copy appears to be out of date.
// It contacts the identity provider at most once every 30 seconds, regardless of the number of callers. Between
// fetches, it returns the cached copy.
func (d *document[T]) tryFetchNewerCopy(ctx context.Context) (T, error) {
	cached, _ := d.peek()
	return d.renew(ctx, cached.fetched, nil)
}

// syncFromLedger caches and returns the ledger's copy of the document if it is newer than this node's copy. Otherwise
// it returns false. It never contacts the identity provider.
func (d *document[T]) syncFromLedger(ctx context.Context) (T, bool) {
	cached, _ := d.peek()
	stored, ok := d.loadNewerCopy(ctx, cached.fetched)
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

// refresh fetches the document unless this node or the ledger has a recent copy. A copy with a cache lifetime is recent
// if it will not expire within the given interval. Any other copy is recent if it is younger than the given age.
//
// Unlike the other methods, refresh returns an error whenever the fetch fails, even if an older copy is usable.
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

// peek returns this node's copy and reports whether it may still be served.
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

func (d *document[T]) isWithinRetryInterval(t *time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.now().Sub(*t) < retryInterval
}

// cachedFailure returns the error from the last attempt, if that attempt failed within the last failureTTL.
func (d *document[T]) cachedFailure() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.now().Sub(d.failedAt) < failureTTL {
		return d.lastErr
	}
	return nil
}

// renew acquires fetchLock and fetches the document. It skips the fetch if another caller has fetched a copy since
// knownAt, or if the accept function approves the ledger's copy.
//
// If accept is nil, the caller has already rejected the available copies, so renew forces a fetch. Forced fetches
// happen at most once per retryInterval.
func (d *document[T]) renew(ctx context.Context, knownAt time.Time, accept func(rawDocument) bool) (T, error) {
	var zero T
	select {
	case d.fetchLock <- struct{}{}:
	case <-ctx.Done():
		return zero, ctx.Err()
	}
	defer func() { <-d.fetchLock }()
	cached, usable := d.peek()
	if usable && (cached.fetched.After(knownAt) || (accept == nil && d.isWithinRetryInterval(&d.forcedAt))) {
		return cached.value, nil
	}
	if stored, ok := d.loadNewerCopy(ctx, cached.fetched); ok {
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

// recordAttempt records the result of a fetch attempt. On success, doc becomes the current copy. On failure, doc
// replaces the current copy only if doc is newer.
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

// loadNewerCopy returns the ledger's copy if it was fetched after the given time and may still be served.
func (d *document[T]) loadNewerCopy(ctx context.Context, since time.Time) (parsedDocument[T], bool) {
	stored := d.load(ctx)
	if !d.isUsable(stored) || !stored.fetched.After(since) {
		return parsedDocument[T]{}, false
	}
	value, err := d.parseIfChanged(stored.text)
	return parsedDocument[T]{value, stored}, err == nil
}

// parseIfChanged parses a document, unless it equals this node's copy.
func (d *document[T]) parseIfChanged(text string) (T, error) {
	if cached, _ := d.peek(); text != "" && text == cached.text {
		return cached.value, nil
	}
	return d.parse([]byte(text))
}

// fetchAndParse fetches and parses the document. It uses a shorter timeout if there is an older copy to fall back on.
// It ignores the cancellation of ctx, because other callers may be waiting for the result.
func (d *document[T]) fetchAndParse(ctx context.Context, hasFallback bool) (parsedDocument[T], error) {
	ctx = context.WithoutCancel(ctx)
	if hasFallback {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, renewTimeout)
		defer cancel()
	}
	body, ttl, err := d.fetch(ctx)
	if err != nil {
		return parsedDocument[T]{}, err
	}
	text := d.load(ctx).text // an unchanged document shares its memory with the ledger's copy
	if text != string(body) {
		text = string(body)
	}
	value, err := d.parseIfChanged(text)
	if err != nil {
		return parsedDocument[T]{}, &Error{Kind: InvalidResponse, Status: http.StatusOK, Bytes: len(text), Cause: err}
	}
	return parsedDocument[T]{value, rawDocument{text, d.now(), ttl}}, nil
}
