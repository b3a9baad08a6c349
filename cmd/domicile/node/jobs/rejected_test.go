package jobs

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/test/wait"
)

var errBadRequest = directory.Errorf(directory.KindInvalid, "", "answered 400")

// newLogoutOutbox returns an outbox that delivers logouts by calling the given function.
func (env *testEnv) newLogoutOutbox(logout func(sid string) error) *outbox {
	env.address = "127.0.0.1:1" // never dialed
	return env.newOutbox(func(d *Deps) {
		d.Mailer, d.Logout = nil, func(_ context.Context, m *directory.Message) error { return logout(m.Detail) }
	})
}

func TestOutbox_rejectedLogoutIsRetriedForTwoDays(t *testing.T) {
	env := newTestEnv(t)
	env.createApplications("shop")
	env.queueLogouts("shop", 2)
	var rejected, delivered atomic.Int64
	o := env.newLogoutOutbox(func(sid string) error {
		if strings.HasPrefix(sid, "later") {
			delivered.Add(1)
			return nil
		}
		rejected.Add(1)
		return errBadRequest
	})
	runForMinutes := func(n int) {
		for range n {
			env.runOutbox(o)
			env.Advance(time.Minute)
		}
	}
	runForMinutes(47 * 60)
	env.queueLogoutsWithPrefix("shop", "later", 1)
	runForMinutes(1)
	if delivered.Load() != 1 {
		t.Error("a later logout was not delivered at once")
	}
	runForMinutes(1)
	if n := rejected.Load() / 2; env.countPendingMessages() != 2 || n < 47*5 || n > 47*7 {
		t.Errorf("%d messages are pending, each was tried %d times; want an attempt about every ten minutes",
			env.countPendingMessages(), n)
	}
	runForMinutes(58)
	if n := counterValue(t, o.Metrics.messages.WithLabelValues("logout", outcomeGivenUp)); n != 2 ||
		env.countPendingMessages() != 0 {
		t.Errorf("after two days, %v messages were abandoned and %d are pending", n, env.countPendingMessages())
	}
}

// Retries of rejected logouts never take priority over a new logout. They also never occupy all workers, even if the
// application is slow to reject them.
func TestOutbox_prioritizesNewLogoutsOverRetries(t *testing.T) {
	const many = 2000
	env := newTestEnv(t)
	env.createApplications("shop")
	env.queueLogouts("shop", many)
	var slow atomic.Bool
	var rejected, delivered atomic.Int64
	release := make(chan struct{})
	o := env.newLogoutOutbox(func(sid string) error {
		if strings.HasPrefix(sid, "later") {
			delivered.Add(1)
			return nil
		}
		if rejected.Add(1); slow.Load() {
			<-release
		}
		return errBadRequest
	})
	env.runOutbox(o)
	slow.Store(true)
	env.Advance(time.Minute)
	poll := func() {
		if err := o.run(t.Context()); err != nil {
			t.Error(err)
		}
	}
	wait.Until(t, "a retry is in progress", func() bool {
		poll()
		return rejected.Load() > many
	})
	env.queueLogoutsWithPrefix("shop", "later", 1)
	wait.Until(t, "the new logout is delivered", func() bool {
		poll()
		return delivered.Load() == 1
	})
	if n := rejected.Load() - many; n != 1 {
		t.Errorf("%d retries are in progress", n)
	}
	close(release)
	o.wait()
	if n := rejected.Load(); n != 2*many {
		t.Errorf("%d tries, want two for each of %d logouts", n, many)
	}
}

// A new leader delivers new logouts before old ones, even though it does not know which of the old ones were rejected.
func TestOutbox_newLeaderDeliversNewLogoutsFirst(t *testing.T) {
	env := newTestEnv(t)
	env.createApplications("shop")
	env.queueLogouts("shop", 100)
	env.Advance(time.Hour)
	env.queueLogoutsWithPrefix("shop", "later", 1)
	delivered := make(chan struct{})
	done := sync.OnceFunc(func() { close(delivered) })
	var first atomic.Bool
	o := env.newLogoutOutbox(func(sid string) error {
		if strings.HasPrefix(sid, "later") {
			first.Store(true)
			done()
			return nil
		}
		<-delivered
		return errBadRequest
	})
	defer o.wait()
	defer done()
	if err := o.run(t.Context()); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the new logout is delivered before the backlog", first.Load)
}
