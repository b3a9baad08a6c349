package admin_test

import (
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Directory sync can be requested separately from a connection: an owner requests it, the operator approves it, and the
// owner activates it. The plan must include SCIM, and single sign-on must already be set up.
func TestDirectorySync(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	h.PutSettings(t, api.Settings{Plans: []api.Plan{basic, business}, DefaultPlan: "business"})
	org := h.CreateOrganization(t, "acme")
	owner := apitest.AsOwner(org)
	note := func(text string) api.ProvisioningReview { return api.ProvisioningReview{Note: text} }

	apitest.WantRejected(t, h, api.Do.WithdrawDirectorySync, owner, directory.KindConflict, "scim")
	apitest.WantRejected(t, h, api.Do.ActivateDirectorySync, owner, directory.KindConflict, "scim")
	apitest.Run(t, h, api.Do.RequestDirectorySync, owner)
	apitest.WantRejected(t, h, api.Do.RequestDirectorySync, owner, directory.KindConflict, "scim")
	apitest.WantRejected(t, h, api.Do.ActivateDirectorySync, owner, directory.KindConflict, "scim")
	apitest.WantRejected(t, h, api.Do.ApproveDirectorySync, owner, directory.KindForbidden, "")
	apitest.WantRejected(t, h, api.Do.UpdateOrganization, owner, directory.KindForbidden, "scim",
		apitest.ParseOrganizationPatch(`{"scim": "active"}`))

	apitest.WantRejected(t, h, api.Do.ReturnDirectorySync, apitest.AsOperator(org), directory.KindInvalid, "note",
		note(" \r\n "))
	apitest.WantRejected(t, h, api.Do.ReturnDirectorySync, apitest.AsOperator(org), directory.KindInvalid, "note",
		note(strings.Repeat("x", 2001)))
	apitest.WantRejected(t, h, api.Do.ReturnDirectorySync, apitest.AsOperator(org), directory.KindInvalid, "note",
		note("a\x1b[2J"))
	if got := apitest.Run(t, h, api.Do.ReturnDirectorySync, apitest.AsOperator(org),
		note("Connect your provider first.")); got.SCIM != "off" || got.SCIMNote != "Connect your provider first." {
		t.Fatalf("returned %+v", got)
	}
	apitest.Run(t, h, api.Do.RequestDirectorySync, owner)
	// single sign-on is not set up yet
	apitest.WantRejected(t, h, api.Do.ApproveDirectorySync, apitest.AsOperator(org), directory.KindConflict, "scim")
	apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), apitest.NewConnection(issuer))
	apitest.Run(t, h, api.Do.ApproveDirectorySync, apitest.AsOperator(org))
	if got := apitest.Run(t, h, api.Do.ActivateDirectorySync, owner); got.SCIM != "active" || got.SCIMBase == "" {
		t.Fatalf("activated %+v", got)
	}
	// once SCIM is active, only the operator can turn it off
	apitest.WantRejected(t, h, api.Do.WithdrawDirectorySync, owner, directory.KindConflict, "scim")

	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
		apitest.ParseOrganizationPatch(`{"scim": "off", "plan": "basic"}`))
	apitest.WantRejected(t, h, api.Do.RequestDirectorySync, owner, directory.KindForbidden, "scim")
	in := apitest.NewConnectionRequest(issuer)
	in.DirectorySync = true
	apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, owner, directory.KindForbidden, "directory_sync",
		apitest.NewFullPatch(in))
}

func TestDirectorySync_oneConcurrentRequestWins(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	apitest.WantExactlyOneSuccess(t, directory.KindConflict, "scim", func(int) error {
		_, err := api.Run(t.Context(), h.Service, api.Do.RequestDirectorySync, apitest.AsOwner(org), api.None{})
		return err
	})
}

// If a connection request includes directory sync, both are reviewed and approved together.
func TestConnectionRequest_includesDirectorySync(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	h.PutSettings(t, api.Settings{Plans: []api.Plan{business, basic}, DefaultPlan: "business"})
	org := h.CreateOrganization(t, "acme")
	in := apitest.NewConnectionRequest(issuer)
	in.DirectorySync = true
	r := h.CreateConnectionRequest(t, org, in, "submit")
	if last := r.Changes[len(r.Changes)-1]; !r.DirectorySync || last.Field != "scim" || last.From != "off" ||
		last.To != "approved" {
		t.Fatalf("unexpected changes %+v", r.Changes)
	}
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), apitest.ParseOrganizationPatch(`{"plan": "basic"}`))
	apitest.WantRejected(t, h, api.Do.ApproveConnectionRequest, apitest.AsOperator(org, r.ID), directory.KindForbidden,
		"directory_sync", api.ConnectionRequestApproval{
			ConnectionRequestStep: api.ConnectionRequestStep{Version: r.Version},
		})
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
		apitest.ParseOrganizationPatch(`{"plan": "business"}`))
	h.RunSteps(t, r, "approve", "activate")
	if got := apitest.Run(t, h, api.Do.ActivateDirectorySync, apitest.AsOwner(org)); got.SCIM != "active" {
		t.Fatalf("activated %+v", got)
	}
}

// All requests that await the operator's review appear in one paginated list.
func TestListPendingReviews(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	both := h.CreateOrganization(t, "both")
	neither := h.CreateOrganization(t, "neither")
	alone := h.CreateOrganization(t, "alone")
	apitest.Run(t, h, api.Do.RequestDirectorySync, apitest.AsOwner(both))
	apitest.Run(t, h, api.Do.RequestDirectorySync, apitest.AsOwner(alone))
	in := apitest.NewConnectionRequest(issuer)
	in.DirectorySync = true
	submitted := h.CreateConnectionRequest(t, both, in, "submit")
	in.ClientID = "draft"
	in.Domains = nil
	in.BreakGlass = nil
	h.CreateConnectionRequest(t, neither, in)
	for _, size := range []int{1, 2, 100} {
		found := make(map[string]api.Review)
		apitest.ForEachPage(size, func(p api.Paging) api.NextPage {
			page := apitest.Run(t, h, api.Do.ReviewRequests, apitest.AsOperator(), p)
			for _, r := range page.Reviews {
				found[r.Organization.Slug+" "+r.Kind+" "+r.ID] = r
			}
			return page.NextPage
		})
		if got := found["both connection "+submitted.ID]; len(found) != 3 || got.Version != submitted.Version ||
			!got.DirectorySync || got.Issuer != issuer.URL {
			t.Fatalf("pages of %d: %+v", size, found)
		}
		if found["both directory_sync "].Since == nil || found["alone directory_sync "].Since == nil {
			t.Fatalf("pages of %d: %+v", size, found)
		}
	}
	apitest.WantRejected(t, h, api.Do.ReviewRequests, apitest.AsOperator(), directory.KindInvalid, "page_token",
		api.Paging{PageToken: "x"})
}
