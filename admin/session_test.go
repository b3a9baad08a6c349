package admin_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// signInLocally signs in as the user with the given email address, without an identity provider. It returns the session
// ID.
func (h *harness) signInLocally(t *testing.T, org, email string) string {
	t.Helper()
	id := seal.NewID()
	_, cookie := seal.MintToken("dom_us_session_")
	_, challenge := seal.MintToken("c")
	h.Ledger.MustApply(directory.OrganizationID(org), &command.OpenLocalSession{
		ID: directory.SessionID(id), Hash: cookie, Email: email, User: directory.ResourceID(seal.NewID()), Challenge: challenge,
		ChallengeExpiry: directory.Time(h.Ledger.Now().Add(time.Minute).UnixMicro()), Lifetime: time.Hour.Microseconds(),
	})
	return id
}

// createOrganizationWithConnection creates an organization with a connection and three invited users.
func (h *harness) createOrganizationWithConnection(t *testing.T, slug string) (c *directory.Connection, users []string) {
	t.Helper()
	org := h.CreateOrganization(t, slug)
	created := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org),
		apitest.NewConnection(admintest.NewIssuer(t)))
	for _, name := range []string{"ann", "bob", "cyd"} {
		users = append(users,
			apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org),
				api.NewUser{Email: name + "@" + slug + ".example"}).ID)
	}
	return h.StoredConnection(t, org, created.ID), users
}

func (h *harness) listAllSessions(t *testing.T, org, user string, size int) (all []api.PersonSession) {
	t.Helper()
	apitest.ForEachPage(size, func(p api.Paging) api.NextPage {
		page := apitest.Run(t, h, api.Do.ListSessions, apitest.AsOperator(org), api.SessionQuery{User: user, Paging: p})
		all = append(all, page.Sessions...)
		return page.NextPage
	})
	return all
}

func TestSessions(t *testing.T) {
	h := newHarness(t)
	connection, users := h.createOrganizationWithConnection(t, "acme")
	otherConnection, others := h.createOrganizationWithConnection(t, "other")
	org := string(connection.Organization)
	other := string(otherConnection.Organization)
	var ids []string
	for _, user := range users {
		for range 3 {
			ids = append(ids, h.SignIn(t, connection, user, "subject of "+user))
		}
	}
	foreign := h.SignIn(t, otherConnection, others[0], "x")

	for _, size := range []int{0, 1, 2, 4} {
		all := h.listAllSessions(t, org, "", size)
		seen := make(map[string]bool)
		for _, session := range all {
			seen[session.ID] = true
		}
		if len(all) != len(ids) || len(seen) != len(ids) || all[0].UserName != "ann@acme.example" ||
			all[0].Agent != "Firefox on Linux" {
			t.Fatalf("page size %d returned %d sessions, %d distinct: %+v", size, len(all), len(seen), all[0])
		}
	}
	if got := h.listAllSessions(t, org, users[1], 0); len(got) != 3 || got[0].User != users[1] {
		t.Fatalf("sessions of one user: %+v", got)
	}

	apitest.WantRejected(t, h, api.Do.EndSession, apitest.AsOperator(org, foreign), directory.KindNotFound, "")
	apitest.WantRejected(t, h, api.Do.EndSession, apitest.AsOperator(org, "nothing"), directory.KindNotFound, "")
	apitest.WantRejected(t, h, api.Do.EndUserSessions, apitest.AsOperator(org, others[0]), directory.KindNotFound, "")
	apitest.WantRejected(t, h, api.Do.EndAllSessions, apitest.AsOperator("nobody"), directory.KindNotFound, "")
	apitest.Run(t, h, api.Do.EndSession, apitest.AsOperator(org, ids[0]))
	apitest.WantRejected(t, h, api.Do.EndSession, apitest.AsOperator(org, ids[0]), directory.KindNotFound, "")
	apitest.Run(t, h, api.Do.EndUserSessions, apitest.AsOperator(org, users[1]))
	if got := h.listAllSessions(t, org, "", 0); len(got) != 5 {
		t.Fatalf("%d sessions are left", len(got))
	}
	apitest.Run(t, h, api.Do.EndAllSessions, apitest.AsOperator(org))
	if got := h.listAllSessions(t, org, "", 0); len(got) != 0 || len(h.listAllSessions(t, other, "", 0)) != 1 {
		t.Fatalf("%d sessions are left, or another organization's session was ended", len(got))
	}
	h.Ledger.Advance(2 * time.Hour)
	if got := h.listAllSessions(t, other, "", 0); len(got) != 0 {
		t.Fatal("an expired session is listed")
	}
	for _, token := range []string{"AAAA", "MS4y", "eA", "MS4yLg==", "eC4yLmE"} {
		apitest.WantRejected(t, h, api.Do.ListSessions, apitest.AsOperator(org), directory.KindInvalid, "page_token",
			api.SessionQuery{Paging: api.Paging{PageToken: token}})
	}
	apitest.WantRejected(t, h, api.Do.ListSessions, apitest.AsOperator(org), directory.KindNotFound, "",
		api.SessionQuery{User: others[0]})
}

func TestLinkedAccounts(t *testing.T) {
	h := newHarness(t)
	connection, users := h.createOrganizationWithConnection(t, "acme")
	otherConnection, others := h.createOrganizationWithConnection(t, "other")
	org := string(connection.Organization)
	other := string(otherConnection.Organization)
	for _, user := range users {
		h.SignIn(t, connection, user, "subject/"+user+"\u00e4")
	}
	h.SignIn(t, otherConnection, others[0], "x")

	var all []api.Link
	apitest.ForEachPage(2, func(p api.Paging) api.NextPage {
		page := apitest.Run(t, h, api.Do.ListLinks, apitest.AsOperator(org), p)
		all = append(all, page.Links...)
		return page.NextPage
	})
	if len(all) != 3 {
		t.Fatalf("links %+v", all)
	}
	annLinks := apitest.Run(t, h, api.Do.ListUserLinks, apitest.AsOperator(org, users[0])).Links
	if len(annLinks) != 1 || annLinks[0].UserName != "ann@acme.example" || annLinks[0].Issuer != connection.Issuer {
		t.Fatalf("Ann's links are %+v", annLinks)
	}
	apitest.WantRejected(t, h, api.Do.DeleteLink, apitest.AsOperator(org, users[1], annLinks[0].ID), directory.KindNotFound, "")
	apitest.WantRejected(t, h, api.Do.DeleteLink, apitest.AsOperator(other, users[0], annLinks[0].ID),
		directory.KindNotFound, "")
	apitest.Run(t, h, api.Do.DeleteLink, apitest.AsOperator(org, users[0], annLinks[0].ID))
	apitest.WantRejected(t, h, api.Do.DeleteLink, apitest.AsOperator(org, users[0], annLinks[0].ID), directory.KindNotFound, "")
	if left := apitest.Run(t, h, api.Do.ListUserLinks, apitest.AsOperator(org, users[0])).Links; len(left) != 0 {
		t.Fatalf("left %+v", left)
	}
	if got := h.listAllSessions(t, org, users[0], 0); len(got) != 0 {
		t.Fatal("sessions outlive the link")
	}
	for range 2 { // the second call has nothing left to unlink
		apitest.Run(t, h, api.Do.DeleteLinks, apitest.AsOperator(org, users[1]))
	}
	if left := apitest.Run(t, h, api.Do.ListUserLinks, apitest.AsOperator(org, users[1])).Links; len(left) != 0 {
		t.Fatalf("left %+v", left)
	}
	apitest.WantRejected(t, h, api.Do.DeleteLinks, apitest.AsOperator(org, "nobody"), directory.KindNotFound, "")
	apitest.WantRejected(t, h, api.Do.ListLinks, apitest.AsOperator(org), directory.KindInvalid, "page_token",
		api.Paging{PageToken: "AAAA"})
}

func TestAuditLog(t *testing.T) {
	h := newHarness(t)
	connection, users := h.createOrganizationWithConnection(t, "acme")
	org := string(connection.Organization)
	apitest.Run(t, h, api.Do.EndUserSessions, apitest.AsOwner(org, users[0]))
	h.ClaimDomain(t, org, "acme.example")
	var rows []api.AuditRow
	apitest.ForEachPage(1, func(p api.Paging) api.NextPage {
		page := apitest.Run(t, h, api.Do.ListAudit, apitest.AsOperator(org), api.AuditQuery{Paging: p})
		rows = append(rows, page.Rows...)
		return page.NextPage
	})
	if len(rows) < 3 || rows[0].Event != "domain.claimed" || rows[0].Actor != apitest.Owner ||
		rows[0].Subject != "acme.example" {
		t.Fatalf("rows %+v", rows)
	}
	if len(rows) != len(slices.Collect(h.StoredOrganization(org).AuditRows())) ||
		!slices.IsSortedFunc(rows, func(a, b api.AuditRow) int { return b.At.Compare(a.At) }) {
		t.Fatal("the rows are incomplete or not sorted newest first")
	}
	for _, row := range rows {
		if strings.Contains(row.Detail, "hush") {
			t.Fatal("the audit log has a secret")
		}
	}
	apitest.WantRejected(t, h, api.Do.ListAudit, apitest.AsOperator(org), directory.KindInvalid, "page_token",
		api.AuditQuery{Paging: api.Paging{PageToken: "AAAA"}})
}

// Removing a root or break-glass address ends the sessions that were opened with it.
func TestUpdateOrganization_endsSessionsForRemovedEmails(t *testing.T) {
	h := newHarness(t)
	created := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "acme",
		OrganizationFields: api.OrganizationFields{
			Name: "Acme", Domains: []string{"acme.example"}, Root: &api.Root{Email: "root@acme.example"},
			BreakGlass: []string{"A@acme.example", "b@it.acme.example"},
			SignIn:     api.SignInPolicy{SessionLifetime: 3600, RequireSSO: true},
		},
	})
	if created.SignIn.SessionLifetime != 3600 || !created.SignIn.RequireSSO || created.BreakGlass[0] != "a@acme.example" {
		t.Fatalf("created %+v", created)
	}
	org := created.ID
	root := h.signInLocally(t, org, "root@acme.example")
	a := h.signInLocally(t, org, "a@acme.example")
	b := h.signInLocally(t, org, "b@it.acme.example")
	for _, step := range []struct {
		change string
		left   []string
	}{
		{`{"name": "Acme 2"}`, []string{root, a, b}},
		{`{"break_glass": ["b@it.acme.example"]}`, []string{root, b}},
		{`{"root": {"email": "new@acme.example"}}`, []string{b}},
	} {
		apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), apitest.ParseOrganizationPatch(step.change))
		var left []string
		for _, session := range h.listAllSessions(t, org, "", 0) {
			left = append(left, session.ID)
		}
		if slices.Sort(left); !slices.Equal(left, slices.Sorted(slices.Values(step.left))) {
			t.Fatalf("after %s, the remaining sessions are %v", step.change, left)
		}
	}
	if err := h.Ledger.FSM.View().Check(); err != nil {
		t.Fatal(err)
	}
}
