package provider

import (
	"cmp"
	"context"
	"net/http"
	"sync"
	"time"
)

const (
	retryPause    = 30 * time.Second // between failed attempts of one kind, while an older copy can be used
	failPause     = 5 * time.Second  // for how long a failure is cached if there is no usable copy
	renewPatience = 3 * time.Second  // for a refresh while an older copy can be used: two tries of a packet
)

// source is where a document comes from, and where it is kept besides this node's memory.
type source[T any] struct {
	fetch  func(context.Context) (text []byte, life time.Duration, err error) // asks the provider
	parse  func([]byte) (T, error)                                            // rejects invalid documents
	recall func(context.Context) kept                                         // returns the ledger's copy
	keep   func(context.Context, kept, kept)                                  // called with each new copy and the previous one; must not block
}

// kept is a raw document; a zero time: none.
type kept struct {
	text    string
	fetched time.Time
	life    time.Duration // its cache lifetime according to the provider; 0: not given
}

// document is a provider's document that is fetched on demand, by one caller at a time. While the provider is down, a stale copy is
// served: this node's own, or one that another node stored in the ledger. The ledger is checked before the provider is asked. A failure
// is cached only briefly, for the callers that waited for it.
type document[T any] struct {
	source[T]
	now   func() time.Time
	fresh time.Duration // how old a copy may be before it is renewed, where the provider did not say
	stale time.Duration // how old a copy may be at all

	turn chan struct{} // held by the one that fetches

	mu      sync.Mutex
	copy    copied[T] // guarded by mu, as all below
	failure error     // of the last attempt
	failed  time.Time // the last attempt that failed
	forced  time.Time // the last refresh that a caller forced although the copy was fresh
}

// copied is a document that was read.
type copied[T any] struct {
	value T
	kept
}

func newDocument[T any](now func() time.Time, fresh, stale time.Duration, from source[T]) *document[T] {
	return &document[T]{source: from, now: now, fresh: fresh, stale: stale, turn: make(chan struct{}, 1)}
}

// get returns a fresh copy, or a stale one if the provider is unreachable. The ledger's copy wins if it is newer, so that all nodes
// learn when a provider withdraws a key.
func (d *document[T]) get(ctx context.Context) (T, error) {
	d.adopt(ctx)
	held, usable := d.peek()
	if usable && (d.isFresh(held.kept) || d.recently(&d.failed)) {
		return held.value, nil
	}
	return d.renew(ctx, held.fetched, d.isFresh)
}

// getNewer returns a newer copy than the one that a caller rejected. The provider is asked at most once in 30 seconds, however many
// callers ask; in between they get the current copy.
func (d *document[T]) getNewer(ctx context.Context) (T, error) {
	held, _ := d.peek()
	return d.renew(ctx, held.fetched, nil)
}

// adopt takes over the ledger's copy where it is newer than this node's, and returns it; false where there is none. The provider
// is not asked.
func (d *document[T]) adopt(ctx context.Context) (T, bool) {
	held, _ := d.peek()
	left, ok := d.left(ctx, held.fetched)
	if !ok {
		var none T
		return none, false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if left.fetched.After(d.copy.fetched) {
		d.copy = left
	}
	return left.value, true
}

// refresh fetches the document, unless this node's or the ledger's copy is younger than age, or has a cache lifetime beyond the next
// run. Unlike the other methods, it returns an error if the provider does not respond, even if an older copy is usable.
func (d *document[T]) refresh(ctx context.Context, age, turn time.Duration) error {
	young := func(k kept) bool {
		limit := age
		if k.life > 0 {
			limit = k.life - turn
		}
		return d.now().Sub(k.fetched) < limit
	}
	held, usable := d.peek()
	if usable && young(held.kept) {
		return nil
	}
	if _, err := d.renew(ctx, held.fetched, young); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failure
}

// peek returns the copy and whether it may still be served.
func (d *document[T]) peek() (copied[T], bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.copy, d.serves(d.copy.kept)
}

func (d *document[T]) serves(k kept) bool {
	return !k.fetched.IsZero() && d.now().Sub(k.fetched) <= d.stale
}

func (d *document[T]) isFresh(k kept) bool {
	return d.now().Sub(k.fetched) <= cmp.Or(k.life, d.fresh)
}

func (d *document[T]) recently(moment *time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.now().Sub(*moment) < retryPause
}

// failedNow returns the error of a recent attempt.
func (d *document[T]) failedNow() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.now().Sub(d.failed) < failPause {
		return d.failure
	}
	return nil
}

// renew waits for its turn and fetches, unless another caller has fetched a newer copy than the known one, or the ledger has one that
// satisfies enough. Without enough, no ledger copy does, because the caller has rejected what it knows.
func (d *document[T]) renew(ctx context.Context, known time.Time, enough func(kept) bool) (T, error) {
	var none T
	select {
	case d.turn <- struct{}{}:
	case <-ctx.Done():
		return none, ctx.Err()
	}
	defer func() { <-d.turn }()
	held, usable := d.peek()
	if usable && (held.fetched.After(known) || (enough == nil && d.recently(&d.forced))) {
		return held.value, nil
	}
	if left, ok := d.left(ctx, held.fetched); ok {
		held, usable = left, true
		if enough != nil && enough(left.kept) {
			d.settle(left, nil)
			return left.value, nil
		}
	}
	if !usable {
		if err := d.failedNow(); err != nil {
			return none, err
		}
	}
	made, err := d.ask(ctx, usable)
	if enough == nil {
		d.mu.Lock()
		d.forced = d.now()
		d.mu.Unlock()
	}
	if err == nil {
		d.settle(made, nil)
		d.keep(ctx, held.kept, made.kept)
		return made.value, nil
	}
	d.settle(held, err)
	if usable {
		return held.value, nil
	}
	return none, err
}

// settle records the result of an attempt: a copy to serve, or the reason why there is no newer one.
func (d *document[T]) settle(made copied[T], failure error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failure = failure
	if failure != nil {
		d.failed = d.now()
	}
	if failure == nil || made.fetched.After(d.copy.fetched) {
		d.copy = made
	}
}

// left returns the ledger's copy, if it is newer than the one held and may be served.
func (d *document[T]) left(ctx context.Context, held time.Time) (copied[T], bool) {
	left := d.recall(ctx)
	if !d.serves(left) || !left.fetched.After(held) {
		return copied[T]{}, false
	}
	value, err := d.parse([]byte(left.text))
	return copied[T]{value, left}, err == nil
}

// ask fetches and reads the document, with a shorter timeout if an older copy can be used instead. The request continues for
// other callers when the first one has gone.
func (d *document[T]) ask(ctx context.Context, hurried bool) (copied[T], error) {
	ctx = context.WithoutCancel(ctx)
	if hurried {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, renewPatience)
		defer cancel()
	}
	text, life, err := d.fetch(ctx)
	if err != nil {
		return copied[T]{}, err
	}
	value, err := d.parse(text)
	if err != nil {
		return copied[T]{}, &Error{Trouble: Unreadable, Status: http.StatusOK, Bytes: len(text), Cause: err}
	}
	return copied[T]{value, kept{string(text), d.now(), life}}, nil
}
