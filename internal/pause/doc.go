// Package pause waits between two tries. It never waits longer than its context lasts.
package pause

import (
	"context"
	"time"
)

// For waits for a duration. It returns the error of the context if that ends first.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
