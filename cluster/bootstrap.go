package cluster

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"domicile/fsm/directory"
)

// objectionKind is the error kind with which a node objects to bootstrapping. A node without data returns such an error
// in response to callHello.
const objectionKind = directory.KindConflict

var errNotChecked = errors.New("the node is still checking whether the region can be bootstrapped")

// A BootstrapCheck lets a node that has no data prevent a new cluster from being bootstrapped. A single founder is
// enough to bootstrap, because Raft lets the other nodes vote without a configuration. Every seed therefore runs the
// check, and an objection from any seed stops all founders. A node skips the check if it has data or finds a cluster to
// join.
//
// A nil *BootstrapCheck never objects.
type BootstrapCheck struct {
	// Check returns the objection, or nil. It must return within seconds, and is never called concurrently.
	Check func(context.Context) error
	// Interval is the pause between two calls of Check.
	Interval time.Duration

	mu        sync.Mutex
	checked   time.Time // when Check last returned; zero before the first call
	objection error     // Check's last result
	blocked   error     // see Err
}

// Err returns the objection of this node or a seed, if that objection is the only thing that prevents the bootstrap.
// Otherwise it returns nil.
func (c *BootstrapCheck) Err() error {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.blocked
}

// run returns the latest result of Check. It calls Check again only if Interval has passed since the previous call.
func (c *BootstrapCheck) run(ctx context.Context) error {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	checked, objection := c.checked, c.objection
	c.mu.Unlock()
	if !checked.IsZero() && time.Since(checked) < c.Interval {
		return objection
	}
	objection = c.Check(ctx)
	if err := ctx.Err(); err != nil {
		return err // The check was interrupted by a shutdown, so it does not count as passed.
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checked, c.objection = time.Now(), objection
	return objection
}

// helloError returns this node's error response to callHello, or nil if the node agrees to bootstrap.
func (c *BootstrapCheck) helloError() error {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.checked.IsZero():
		return errNotChecked
	case c.objection != nil:
		return directory.Errorf(objectionKind, "", "%s", c.objection)
	}
	return nil
}

// setBlocked sets the result of Err, and logs an error when the bootstrap becomes blocked.
func (c *BootstrapCheck) setBlocked(blocked error, logger *slog.Logger) {
	if c == nil {
		return
	}
	c.mu.Lock()
	before := c.blocked
	c.blocked = blocked
	c.mu.Unlock()
	if before == nil && blocked != nil {
		logger.Error("bootstrap of the region is blocked", "reason", blocked)
	}
}
