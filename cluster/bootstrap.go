package cluster

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"domicile/fsm/directory"
)

// objectionKind marks a failed callHello as the objection of a node without data.
const objectionKind = directory.KindConflict

var errNotChecked = errors.New("the node is still checking whether the region can be bootstrapped")

// A BootstrapCheck lets a node without data object to bootstrapping a new cluster. One founder is enough to bootstrap,
// because raft lets the others vote without a configuration. So every seed runs the check, and the objection of any
// seed stops all founders. The check does not run on a node that has data, or that finds a cluster to join.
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

// Err returns the objection of this node or of a seed if it is the only thing that prevents the bootstrap. Otherwise it
// returns nil.
func (c *BootstrapCheck) Err() error {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.blocked
}

// run calls Check unless it was called within Interval, and returns its latest result.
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
		return err // A check that the shutdown interrupted has not passed.
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checked, c.objection = time.Now(), objection
	return objection
}

// helloError returns the error with which this node responds to callHello, or nil if it agrees to bootstrap.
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
