package dev

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"domicile/internal/pause"
	"domicile/test/region"
)

// waitTimeout is how long the start waits for one request or condition.
const waitTimeout = 10 * time.Minute

// client sends the requests of a start. On a slow machine, a region elects new leaders and responds with 503 meanwhile,
// so the client waits and tries again.
type client struct{ api region.API }

// do sends a request that does no harm if it is applied twice.
func (c client) do(ctx context.Context, method, path string, body, out any) error {
	return retry(ctx, func() error { return c.api.Do(ctx, method, path, body, out) })
}

// create sends a POST, and returns the ID of the new resource. A failed write may have been applied, so create
// calls find before it tries again. find returns an empty ID if the resource does not exist.
func (c client) create(ctx context.Context, path string, body any, find func() (id string, err error)) (string, error) {
	var created struct{ ID string }
	mayExist := false
	err := retry(ctx, func() (err error) {
		if mayExist {
			if created.ID, err = find(); created.ID != "" || err != nil {
				return err
			}
		}
		mayExist = true
		return c.api.Do(ctx, http.MethodPost, path, body, &created)
	})
	return created.ID, err
}

// exists reports whether the region has a resource.
func (c client) exists(ctx context.Context, path string) (bool, error) {
	err := c.do(ctx, http.MethodGet, path, nil, nil)
	if region.HasStatus(err, http.StatusNotFound) {
		return false, nil
	}
	return err == nil, err
}

// await reads a resource until it meets a condition.
func (c client) await[T any](ctx context.Context, path string, isMet func(T) bool) error {
	return poll(ctx, func() (bool, error) {
		var resource T
		err := c.do(ctx, http.MethodGet, path, nil, &resource)
		return err != nil || isMet(resource), err
	})
}

// retry calls send until the region neither responds with 503 nor lets the request time out.
func retry(ctx context.Context, send func() error) error {
	return poll(ctx, func() (bool, error) {
		err := send()
		return !region.HasStatus(err, http.StatusServiceUnavailable) && !os.IsTimeout(err), err
	})
}

// poll calls try until it is done, and returns its last error.
func poll(ctx context.Context, try func() (done bool, err error)) error {
	delays := pause.NewBackoff(20*time.Millisecond, 500*time.Millisecond)
	for deadline := time.Now().Add(waitTimeout); ; {
		done, err := try()
		if done {
			return err
		}
		if time.Now().After(deadline) {
			return errors.Join(fmt.Errorf("gave up after %s", waitTimeout), err)
		}
		if err := pause.For(ctx, delays.NextBackOff()); err != nil {
			return err
		}
	}
}
