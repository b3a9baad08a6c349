package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"domicile/internal/pause"
)

// everybodySteps are operations that affect most users of the large organization. They have a region of their own, because their
// events and sessions would make the other steps slower.
var everybodySteps = []isolationStep{
	{"withholding", nil, withhold("title")},
	{"disclosing", withhold("title"), withhold()},
	{"group deletion", (*isolationBench).createAllUsersGroup, (*isolationBench).deleteAllUsersGroup},
	{"require SSO", (*isolationBench).signInMostUsers, patchOrganization("sign_in", map[string]any{"require_sso": true})},
	{"link reset", (*isolationBench).signInMostUsers, (*isolationBench).resetLinks},
	{"derived address", (*isolationBench).removePrimaryAddresses, patchOrganization("derive_emails", true)},
	{"expiry of restored access", (*isolationBench).restoreExpiringGrants, (*isolationBench).awaitExpiry},
}

// linkedOfEleven is how many of eleven users have signed in before a reset of the links: 60,000 of 110,000.
const linkedOfEleven = 6

// forEachUser calls do concurrently for the numbers below count.
func forEachUser(count int, do func(n int) error) error {
	errs := make([]error, signInClients)
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			for n := i; n < count && errs[i] == nil; n += len(errs) {
				errs[i] = do(n)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

func patchOrganization(field string, value any) func(*isolationBench, context.Context) error {
	return func(b *isolationBench, ctx context.Context) error {
		return b.callOrganization(ctx, http.MethodPatch, "", map[string]any{field: value}, nil)
	}
}

func withhold(attributes ...string) func(*isolationBench, context.Context) error {
	return patchOrganization("withheld_attributes", append([]string{}, attributes...))
}

func (b *isolationBench) deleteAllUsersGroup(ctx context.Context) error {
	id := b.allUsersGroupID
	b.allUsersGroupID = ""
	return b.org.SCIMClient(b.Nodes[0]).Do(ctx, http.MethodDelete, "/Groups/"+id, nil, nil)
}

func (b *isolationBench) signInMostUsers(ctx context.Context) error {
	return b.signInUsers(ctx, len(b.users)*linkedOfEleven/11)
}

func (b *isolationBench) resetLinks(ctx context.Context) error {
	var list struct{ Connections []struct{ ID string } }
	if err := b.callOrganization(ctx, http.MethodGet, "/connections", nil, &list); err != nil || len(list.Connections) == 0 {
		return errors.Join(errors.New("found no connection"), err)
	}
	var done struct{ Users int }
	err := b.callOrganization(ctx, http.MethodPost, "/connections/"+list.Connections[0].ID+"/reset-links", map[string]any{}, &done)
	if err == nil && done.Users != b.signedIn {
		return fmt.Errorf("unlinked %d of %d users", done.Users, b.signedIn)
	}
	return err
}

// setDerivedEmails changes the setting, which is on for a new organization and off after an upgrade.
func (p *benchmarkTarget) setDerivedEmails(ctx context.Context, on bool) error {
	return p.callOrganization(ctx, http.MethodPatch, "", map[string]any{"derive_emails": on}, nil)
}

// removePrimaryAddresses makes the second address of every user the work address, which is then the derived one.
func (b *isolationBench) removePrimaryAddresses(ctx context.Context) error {
	if err := b.setDerivedEmails(ctx, false); err != nil {
		return err
	}
	return forEachUser(len(b.users), func(n int) error {
		document := bytes.Replace(userDocument(fmt.Sprintf("u%07d", n)), []byte(`"type":"home"`), []byte(`"type":"work"`), 1)
		document = bytes.Replace(document, []byte(`"type":"work","primary":true`), []byte(`"type":"other"`), 1)
		return b.org.SCIMClient(b.Nodes[n%len(b.Nodes)]).Do(ctx, http.MethodPut, "/Users/"+b.users[n], json.RawMessage(document), nil)
	})
}

// restoreExpiringGrants gives some users restored access that is about to expire. Restored access normally lasts for 30 days, but never
// longer than the assignment that was lost. The ledger ends a fixed number of grants in each entry, so more users only take longer.
func (b *isolationBench) restoreExpiringGrants(ctx context.Context) error {
	var team struct{ ID string }
	if err := b.callOrganization(ctx, http.MethodPost, "/teams", map[string]any{"name": "Temporary"}, &team); err != nil {
		return err
	}
	assign := func(until time.Time) error {
		return forEachUser(len(b.users)/usersPerSession, func(n int) error {
			return b.callOrganization(ctx, http.MethodPut, "/teams/"+team.ID+"/members/"+b.users[n], map[string]any{"expires_at": until}, nil)
		})
	}
	began := time.Now() // The first round only shows how long a round takes.
	if err := assign(began.Add(time.Hour)); err != nil {
		return err
	}
	b.restoredUntil = time.Now().Add(2*time.Since(began) + 10*time.Second)
	if err := errors.Join(assign(b.restoredUntil), b.callOrganization(ctx, http.MethodDelete, "/teams/"+team.ID, nil, nil)); err != nil {
		return err
	}
	if err := b.restoreLatestLoss(ctx); err != nil {
		return err
	}
	if loss, err := b.latestLoss(ctx); err != nil || loss.Restored == 0 {
		return errors.Join(errors.New("no restored access is left to expire"), err)
	}
	return pause.For(ctx, time.Until(b.restoredUntil)-time.Second)
}

// awaitExpiry waits until the ledger has removed the restored access. The bystanders' writes make it sweep.
func (b *isolationBench) awaitExpiry(ctx context.Context) error {
	for time.Since(b.restoredUntil) < time.Minute {
		if loss, err := b.latestLoss(ctx); err != nil || loss.Restored == 0 {
			return err
		}
		if err := pause.For(ctx, time.Second); err != nil {
			return err
		}
	}
	return errors.New("the restored access has not expired")
}
