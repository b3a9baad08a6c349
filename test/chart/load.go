package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"domicile/internal/pause"
	"domicile/test/region"
)

const (
	clients     = 4
	clientPause = 50 * time.Millisecond
)

// load is an identity provider that creates users through the Service and reads each back. It never asks twice.
type load struct {
	path, token string
	created     atomic.Int64
}

func (l *load) prepare(ctx context.Context, operator region.API) error {
	var made struct{ ID, Token string }
	err := errors.Join(operator.Settle(ctx), operator.Do(ctx, http.MethodPost, "/organizations", object{"slug": "acme", "name": "Acme"}, &made))
	if err != nil {
		return err
	}
	l.path = "/scim/v2/" + made.ID
	err = operator.Do(ctx, http.MethodPost, "/organizations/"+made.ID+"/scim-tokens", object{"name": "load"}, &made)
	l.token = made.Token
	return err
}

// during keeps the load up while something is done. One failed request is an error.
func (l *load) during(ctx context.Context, scim region.API, do func() error) error {
	doing, done := context.WithCancel(ctx)
	var group errgroup.Group
	for range clients {
		group.Go(func() error {
			for pause.For(doing, clientPause) == nil {
				if err := l.create(ctx, scim); err != nil {
					return fmt.Errorf("a request failed at %s: %w", time.Now().Format(time.TimeOnly), err)
				}
			}
			return nil
		})
	}
	err := do()
	done()
	return errors.Join(err, group.Wait())
}

func (l *load) create(ctx context.Context, scim region.API) error {
	user := object{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": rand.Text() + "@acme.example"}
	var made struct{ ID string }
	if err := scim.Do(ctx, http.MethodPost, "/Users", user, &made); err != nil {
		return err
	}
	l.created.Add(1)
	return scim.Do(ctx, http.MethodGet, "/Users/"+made.ID, nil, nil)
}

// audit wants as many users as were acknowledged.
func (l *load) audit(ctx context.Context, scim region.API) error {
	var list struct{ TotalResults int64 }
	if err := scim.Do(ctx, http.MethodGet, "/Users?count=0", nil, &list); err != nil {
		return err
	}
	if created := l.created.Load(); created == 0 || list.TotalResults != created {
		return fmt.Errorf("%d users were created, and the region has %d", created, list.TotalResults)
	}
	return nil
}
