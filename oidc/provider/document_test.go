package provider

import (
	"context"
	"errors"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// fakeSource simulates an identity provider that can go down or change its document. It also simulates the ledger's
// copy of the document.
type fakeSource struct {
	now     time.Time
	value   int
	ttl     time.Duration
	down    bool
	stored  rawDocument
	saved   []string
	fetches atomic.Int32
}

func (s *fakeSource) newCache() *document[int] {
	return newDocument(func() time.Time { return s.now }, time.Hour, 10*time.Hour, source[int]{
		fetch: func(context.Context) ([]byte, time.Duration, error) {
			s.fetches.Add(1)
			if s.down {
				return nil, 0, errors.New("down")
			}
			return []byte(strconv.Itoa(s.value)), s.ttl, nil
		},
		parse: func(text []byte) (int, error) { return strconv.Atoi(string(text)) },
		load:  func(context.Context) rawDocument { return s.stored },
		save: func(_ context.Context, old, latest rawDocument) {
			s.saved = append(s.saved, old.text+">"+latest.text)
		},
	})
}

// assertGetResult calls the given function, and checks the result and the number of fetches. A want value of 0 means that an
// error is expected.
func (s *fakeSource) assertGetResult(
	t *testing.T, name string, get func(context.Context) (int, error), want int, fetches int32,
) {
	t.Helper()
	before := s.fetches.Load()
	got, err := get(t.Context())
	if got != want || (err != nil) != (want == 0) || s.fetches.Load()-before != fetches {
		t.Errorf("%s: %d, %v, %d fetches; want %d, %d", name, got, err, s.fetches.Load()-before, want, fetches)
	}
}

func TestDocument_isCachedAndRenewed(t *testing.T) {
	s := &fakeSource{now: time.Unix(1e9, 0), value: 1, down: true}
	d := s.newCache()
	s.assertGetResult(t, "down from the start", d.get, 0, 1)
	s.assertGetResult(t, "get returns the cached failure", d.get, 0, 0)
	s.assertGetResult(t, "getNewer returns the cached failure", d.tryFetchNewerCopy, 0, 0)
	s.now = s.now.Add(failureTTL - time.Second)
	s.assertGetResult(t, "just before the cached failure expires", d.get, 0, 0)
	s.now = s.now.Add(time.Second)
	s.assertGetResult(t, "after the cached failure expires", d.get, 0, 1)
	s.down = false
	s.now = s.now.Add(failureTTL)
	s.assertGetResult(t, "provider has recovered", d.get, 1, 1)
	s.value = 2
	s.assertGetResult(t, "fresh", d.get, 1, 0)
	s.assertGetResult(t, "forced fetch", d.tryFetchNewerCopy, 2, 1)
	s.value = 3
	s.assertGetResult(t, "forced fetch within the retry interval", d.tryFetchNewerCopy, 2, 0)
	s.now = s.now.Add(31 * time.Second)
	s.assertGetResult(t, "forced fetch after the retry interval", d.tryFetchNewerCopy, 3, 1)
	s.now, s.value = s.now.Add(2*time.Hour), 4
	s.assertGetResult(t, "no longer fresh", d.get, 4, 1)
	s.now, s.down = s.now.Add(2*time.Hour), true
	s.assertGetResult(t, "stale while down", d.get, 4, 1)
	s.assertGetResult(t, "no retry within the retry interval", d.get, 4, 0)
	s.now = s.now.Add(time.Minute)
	s.assertGetResult(t, "retry after the retry interval", d.get, 4, 1)
	s.now = s.now.Add(9 * time.Hour)
	s.assertGetResult(t, "too old", d.get, 0, 1)
}

// A fetch completes for all callers, even if the caller that started it cancels its context.
func TestDocument_fetchSurvivesCancellation(t *testing.T) {
	s := &fakeSource{now: time.Unix(1e9, 0), value: 1}
	d := s.newCache()
	fetch := d.fetch
	var cancel context.CancelFunc
	d.fetch = func(ctx context.Context) ([]byte, time.Duration, error) {
		cancel()
		if err := ctx.Err(); err != nil {
			return nil, 0, err
		}
		return fetch(ctx)
	}
	canceling := func(get func(context.Context) (int, error)) func(context.Context) (int, error) {
		return func(ctx context.Context) (int, error) {
			ctx, cancel = context.WithCancel(ctx)
			return get(ctx)
		}
	}
	s.assertGetResult(t, "get is canceled during the fetch", canceling(d.get), 1, 1)
	s.assertGetResult(t, "the next get uses the fetched copy", canceling(d.get), 1, 0)
	s.value = 2
	s.assertGetResult(t, "getNewer is canceled during the fetch", canceling(d.tryFetchNewerCopy), 2, 1)
	s.assertGetResult(t, "the next get uses the newer copy", canceling(d.get), 2, 0)
}

// A copy stays fresh for the cache lifetime that the identity provider specifies.
func TestDocument_honorsCacheLifetime(t *testing.T) {
	s := &fakeSource{now: time.Unix(1e9, 0), value: 1, ttl: 5 * time.Minute}
	d := s.newCache()
	s.assertGetResult(t, "first", d.get, 1, 1)
	s.now = s.now.Add(5 * time.Minute)
	s.assertGetResult(t, "at the end of the lifetime", d.get, 1, 0)
	s.now = s.now.Add(time.Second)
	s.ttl = 5 * time.Hour
	s.value = 2
	s.assertGetResult(t, "after the lifetime", d.get, 2, 1)
	s.now = s.now.Add(4 * time.Hour)
	s.assertGetResult(t, "lifetime longer than the default", d.get, 2, 0)
	refresh := func(ctx context.Context) (int, error) { return 2, d.refresh(ctx, time.Minute, 59*time.Minute) }
	s.assertGetResult(t, "refresh honors the lifetime", refresh, 2, 0)
	s.now, s.ttl = s.now.Add(time.Minute), 0
	s.assertGetResult(t, "copy would expire before the next refresh", refresh, 2, 1)
	s.now = s.now.Add(time.Minute)
	s.assertGetResult(t, "provider no longer specifies a lifetime", refresh, 2, 1)
}

// A fresh copy that another node stored in the ledger is used without a fetch. A stale copy is used only after a failed
// fetch, and only if it is not too old.
func TestDocument_usesLedgerCopy(t *testing.T) {
	now := time.Unix(1e9, 0)
	copyAged := func(text string, age, ttl time.Duration) rawDocument { return rawDocument{text, now.Add(-age), ttl} }
	for _, test := range []struct {
		name    string
		stored  rawDocument
		down    bool
		want    int
		fetches int32
	}{
		{"fresh", copyAged("2", time.Minute, 0), false, 2, 0},
		{"stale", copyAged("2", 61*time.Minute, 0), false, 1, 1},
		{"lifetime longer than the default", copyAged("2", 61*time.Minute, 2*time.Hour), false, 2, 0},
		{"lifetime shorter than the default", copyAged("2", 6*time.Minute, 5*time.Minute), false, 1, 1},
		{"the provider is down", copyAged("2", 9*time.Hour, 0), true, 2, 1},
		{"too old", copyAged("2", 11*time.Hour, 0), true, 0, 1},
		{"invalid copy", copyAged("x", time.Minute, 0), true, 0, 1},
		{"no copy", rawDocument{}, true, 0, 1},
	} {
		s := &fakeSource{now: now, value: 1, down: test.down, stored: test.stored}
		s.assertGetResult(t, test.name, s.newCache().get, test.want, test.fetches)
	}
	s := &fakeSource{now: now, value: 1, stored: copyAged("9", 20*time.Hour, 0)}
	d := s.newCache()
	s.assertGetResult(t, "no usable copy in the ledger", d.get, 1, 1)
	s.now, s.down, s.stored = now.Add(time.Minute), true, rawDocument{"3", now.Add(30 * time.Second), 0}
	s.assertGetResult(t, "another node has a newer copy", d.tryFetchNewerCopy, 3, 1)
	if err := d.refresh(t.Context(), time.Second, 0); err == nil {
		t.Error("a failed refresh returned no error")
	}
	s.down, s.value = false, 4
	if err := d.refresh(t.Context(), time.Hour, 0); err != nil || s.saved[len(s.saved)-1] != ">1" {
		t.Errorf("a recent copy was fetched again: %v, %v", err, s.saved)
	}
	s.now, s.stored = s.now.Add(time.Minute), rawDocument{"5", s.now, 0}
	if err := d.refresh(t.Context(), 65*time.Second, 0); err != nil || s.saved[len(s.saved)-1] != ">1" {
		t.Errorf("refresh fetched although the ledger has a recent copy: %v, %v", err, s.saved)
	}
	s.assertGetResult(t, "the other node's copy is served", d.get, 5, 0)
	if err := d.refresh(t.Context(), time.Second, 0); err != nil || s.saved[len(s.saved)-1] != "5>4" {
		t.Errorf("%v, %v", err, s.saved)
	}
}

// A newer copy in the ledger replaces this node's copy without a fetch.
func TestDocument_syncsFromLedger(t *testing.T) {
	s := &fakeSource{now: time.Unix(1e9, 0), value: 1}
	d := s.newCache()
	s.assertGetResult(t, "first", d.get, 1, 1)
	syncFromLedger := func(ctx context.Context) (int, error) {
		if value, ok := d.syncFromLedger(ctx); ok {
			return value, nil
		}
		return 0, errors.New("nothing newer")
	}
	s.stored = rawDocument{"2", s.now, 0}
	s.assertGetResult(t, "same age", syncFromLedger, 0, 0)
	s.stored.fetched = s.now.Add(time.Second)
	s.assertGetResult(t, "newer", syncFromLedger, 2, 0)
	s.assertGetResult(t, "again", syncFromLedger, 0, 0)
	s.assertGetResult(t, "get returns the ledger's copy", d.get, 2, 0)
}

func TestDocument_concurrentCallersShareOneFetch(t *testing.T) {
	var fetches atomic.Int32
	started, release := make(chan struct{}), make(chan struct{})
	s := fakeSource{value: 7}
	d := s.newCache()
	d.now = time.Now
	d.fetch = func(context.Context) ([]byte, time.Duration, error) {
		if fetches.Add(1) == 1 {
			close(started)
		}
		<-release
		return []byte("7"), 0, nil
	}
	var wg sync.WaitGroup
	for range 20 {
		wg.Go(func() {
			if got, err := d.get(t.Context()); got != 7 || err != nil {
				t.Errorf("%d, %v", got, err)
			}
		})
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	select {
	case <-started:
	case <-time.After(time.Minute):
		t.Fatal("timed out waiting for the fetch to start")
	}
	if _, err := d.get(canceled); !errors.Is(err, context.Canceled) {
		t.Errorf("waiting with a canceled context: got %v, want context.Canceled", err)
	}
	close(release)
	wg.Wait()
	if fetches.Load() != 1 {
		t.Errorf("%d fetches", fetches.Load())
	}
}

// Callers that waited for a failed fetch share its error instead of each trying again.
func TestDocument_concurrentCallersShareOneFailure(t *testing.T) {
	s := &fakeSource{now: time.Unix(1e9, 0), down: true}
	d := s.newCache()
	var fetches, waiting atomic.Int32
	release := make(chan struct{})
	d.fetch = func(context.Context) ([]byte, time.Duration, error) {
		fetches.Add(1)
		<-release
		return nil, 0, errors.New("down")
	}
	var wg sync.WaitGroup
	for range 50 {
		wg.Go(func() {
			waiting.Add(1)
			if _, err := d.get(t.Context()); err == nil {
				t.Error("get succeeded although the fetch failed")
			}
		})
	}
	for deadline := time.Now().Add(10 * time.Second); waiting.Load() < 50 || fetches.Load() == 0; runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatalf("timed out with %d callers waiting and %d fetches", waiting.Load(), fetches.Load())
		}
	}
	close(release)
	wg.Wait()
	if fetches.Load() != 1 {
		t.Errorf("%d fetches", fetches.Load())
	}
}
