package cluster

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"domicile/fsm/directory"
)

// objectionKind is the error kind with which a node answers callHello when its BootstrapCheck has failed.
const objectionKind = directory.KindConflict

var errNotChecked = errors.New("the node is still checking whether the region can be bootstrapped safely")

// A BootstrapCheck lets a node without data block the creation of a new cluster. An error from the check is called an
// objection.
//
// Raft lets nodes vote before they have a configuration, so any one of the founding nodes (see Config.BootstrapExpect)
// could bootstrap the cluster by itself. Every seed therefore runs the check, and an objection from any seed stops all
// founders. A node skips the check if it has data or finds a cluster to join.
//
// A nil *BootstrapCheck never blocks bootstrapping.
type BootstrapCheck struct {
	// Check returns an error to prevent bootstrapping, or nil to allow it. It must return within seconds, and is never
	// called concurrently.
	Check func(context.Context) error
	// Interval is the pause between two calls of Check.
	Interval time.Duration

	mu        sync.Mutex
	checked   time.Time // when Check last returned; zero before the first call
	objection error     // Check's last result
	blocked   error     // the error that Err returns
}

// Err returns the error from Check if a failed check, on this node or on a seed, is the only thing that prevents
// bootstrapping. Otherwise it returns nil.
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

// helloResponseError returns the error that this node sends in response to callHello, or nil if the node allows
// bootstrapping.
func (c *BootstrapCheck) helloResponseError() error {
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
		logger.Error("cannot bootstrap the region", "reason", blocked)
	}
}
