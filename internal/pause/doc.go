// Package pause provides a sleep that ends early when its context is done, for use between retries.
package pause

import (
	"context"
	"time"
)

// For pauses for the duration d. If ctx is done first, it returns the context's error.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
