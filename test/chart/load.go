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

// loadGenerator simulates an identity provider that creates users through the Service and reads each one back. It never
// retries a request.
type loadGenerator struct {
	path, token string
	created     atomic.Int64
}

func (l *loadGenerator) createOrganizationAndToken(ctx context.Context, operator region.API) error {
	var created struct{ ID, Token string }
	err := errors.Join(operator.ApplyDevSettings(ctx),
		operator.Do(ctx, http.MethodPost, "/organizations", object{"slug": "acme", "name": "Acme"}, &created))
	if err != nil {
		return err
	}
	l.path = "/scim/v2/" + created.ID
	err = operator.Do(ctx, http.MethodPost, "/organizations/"+created.ID+"/scim-tokens", object{"name": "load"}, &created)
	l.token = created.Token
	return err
}

// runUnderLoad calls the given function while generating load. It returns an error if the function fails or if any request
// fails.
func (l *loadGenerator) runUnderLoad(ctx context.Context, scim region.API, do func() error) error {
	loadCtx, cancel := context.WithCancel(ctx)
	var group errgroup.Group
	for range clients {
		group.Go(func() error {
			for pause.For(loadCtx, clientPause) == nil {
				if err := l.createUser(ctx, scim); err != nil {
					return fmt.Errorf("a request failed at %s: %w", time.Now().Format(time.TimeOnly), err)
				}
			}
			return nil
		})
	}
	err := do()
	cancel()
	return errors.Join(err, group.Wait())
}

func (l *loadGenerator) createUser(ctx context.Context, scim region.API) error {
	user := object{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": rand.Text() + "@acme.example"}
	var created struct{ ID string }
	if err := scim.Do(ctx, http.MethodPost, "/Users", user, &created); err != nil {
		return err
	}
	l.created.Add(1)
	return scim.Do(ctx, http.MethodGet, "/Users/"+created.ID, nil, nil)
}

// checkUserCount checks that the region has exactly one user for each acknowledged create request.
func (l *loadGenerator) checkUserCount(ctx context.Context, scim region.API) error {
	var list struct{ TotalResults int64 }
	if err := scim.Do(ctx, http.MethodGet, "/Users?count=0", nil, &list); err != nil {
		return err
	}
	if created := l.created.Load(); created == 0 || list.TotalResults != created {
		return fmt.Errorf("%d users were created, but the region has %d", created, list.TotalResults)
	}
	return nil
}
