package admin_test

import (
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// An owner asks for SCIM alone, the operator reviews it, and the owner switches it on: as the plan allows, once sign-in is live.
func TestDirectorySync(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	h.settle(t, api.Settings{Plans: []api.Plan{basic, business}, DefaultPlan: "business"})
	org := h.organization(t, "acme")
	owner, note := asOwner(org), func(text string) api.ProvisioningReview { return api.ProvisioningReview{Note: text} }

	refused(t, h, api.Do.WithdrawDirectorySync, owner, directory.KindConflict, "scim")
	refused(t, h, api.Do.ActivateDirectorySync, owner, directory.KindConflict, "scim")
	run(t, h, api.Do.RequestDirectorySync, owner)
	refused(t, h, api.Do.RequestDirectorySync, owner, directory.KindConflict, "scim")
	refused(t, h, api.Do.ActivateDirectorySync, owner, directory.KindConflict, "scim")
	refused(t, h, api.Do.ApproveDirectorySync, owner, directory.KindForbidden, "")
	refused(t, h, api.Do.UpdateOrganization, owner, directory.KindForbidden, "scim", change(`{"scim": "active"}`))

	refused(t, h, api.Do.ReturnDirectorySync, at(org), directory.KindInvalid, "note", note(" \r\n "))
	refused(t, h, api.Do.ReturnDirectorySync, at(org), directory.KindInvalid, "note", note(strings.Repeat("x", 2001)))
	refused(t, h, api.Do.ReturnDirectorySync, at(org), directory.KindInvalid, "note", note("a\x1b[2J"))
	if got := run(t, h, api.Do.ReturnDirectorySync, at(org), note("Connect your provider first.")); got.SCIM != "off" || got.SCIMNote != "Connect your provider first." {
		t.Fatalf("returned %+v", got)
	}
	run(t, h, api.Do.RequestDirectorySync, owner)
	refused(t, h, api.Do.ApproveDirectorySync, at(org), directory.KindConflict, "scim") // nobody could sign in
	run(t, h, api.Do.CreateConnection, at(org), fields(issuer))
	run(t, h, api.Do.ApproveDirectorySync, at(org))
	if got := run(t, h, api.Do.ActivateDirectorySync, owner); got.SCIM != "active" || got.SCIMBase == "" {
		t.Fatalf("activated %+v", got)
	}
	refused(t, h, api.Do.WithdrawDirectorySync, owner, directory.KindConflict, "scim") // what is active is the operator's to switch off

	run(t, h, api.Do.UpdateOrganization, at(org), change(`{"scim": "off", "plan": "basic"}`))
	refused(t, h, api.Do.RequestDirectorySync, owner, directory.KindForbidden, "scim")
	in := wish(issuer)
	in.DirectorySync = true
	refused(t, h, api.Do.CreateConnectionRequest, owner, directory.KindForbidden, "directory_sync", saying(in))
}

func TestDirectorySync_oneOfManyWins(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	oneWins(t, directory.KindConflict, "scim", func(int) error {
		_, err := api.Run(t.Context(), h.Service, api.Do.RequestDirectorySync, asOwner(org), api.None{})
		return err
	})
}

// What an owner asks for with a connection is reviewed with it, and kept when the request is edited.
func TestConnectionRequest_directorySync(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	h.settle(t, api.Settings{Plans: []api.Plan{business, basic}, DefaultPlan: "business"})
	org := h.organization(t, "acme")
	in := wish(issuer)
	in.DirectorySync = true
	r := h.request(t, org, in, "submit")
	if last := r.Changes[len(r.Changes)-1]; !r.DirectorySync || last.Field != "scim" || last.From != "off" || last.To != "approved" {
		t.Fatalf("it would change %+v", r.Changes)
	}
	run(t, h, api.Do.UpdateOrganization, at(org), change(`{"plan": "basic"}`))
	refused(t, h, api.Do.ApproveConnectionRequest, at(org, r.ID), directory.KindForbidden, "directory_sync", api.ConnectionRequestApproval{
		ConnectionRequestStep: api.ConnectionRequestStep{Version: r.Version},
	})
	run(t, h, api.Do.UpdateOrganization, at(org), change(`{"plan": "business"}`))
	h.steps(t, r, "approve", "activate")
	if got := run(t, h, api.Do.ActivateDirectorySync, asOwner(org)); got.SCIM != "active" {
		t.Fatalf("activated %+v", got)
	}
}

// All that waits for the operator is in one list, page by page.
func TestReviewRequests(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	both, neither := h.organization(t, "both"), h.organization(t, "neither")
	alone := h.organization(t, "alone")
	run(t, h, api.Do.RequestDirectorySync, asOwner(both))
	run(t, h, api.Do.RequestDirectorySync, asOwner(alone))
	in := wish(issuer)
	in.DirectorySync = true
	submitted := h.request(t, both, in, "submit")
	in.ClientID, in.Domains, in.BreakGlass = "draft", nil, nil
	h.request(t, neither, in)
	for _, size := range []int{1, 2, 100} {
		found := make(map[string]api.Review)
		turn(size, func(p api.Paging) api.NextPage {
			page := run(t, h, api.Do.ReviewRequests, at(), p)
			for _, r := range page.Reviews {
				found[r.Organization.Slug+" "+r.Kind+" "+r.ID] = r
			}
			return page.NextPage
		})
		if got := found["both connection "+submitted.ID]; len(found) != 3 || got.Version != submitted.Version || !got.DirectorySync || got.Issuer != issuer.URL {
			t.Fatalf("pages of %d: %+v", size, found)
		}
		if found["both directory_sync "].Since == nil || found["alone directory_sync "].Since == nil {
			t.Fatalf("pages of %d: %+v", size, found)
		}
	}
	refused(t, h, api.Do.ReviewRequests, at(), directory.KindInvalid, "page_token", api.Paging{PageToken: "x"})
}
