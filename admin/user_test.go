package admin_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/scim/schema"
)

// createUser creates a user with the given source directly in the ledger and returns the user's ID.
func (h *harness) createUser(org string, source directory.Source, name, email string) string {
	h.Ledger.MustApply(directory.OrganizationID(org), &command.CreateUser{
		ID: directory.ResourceID(name + "-id"), Source: source, UserFields: command.UserFields{
			Active: true, UserName: name, UserNameKey: directory.Fold(name), DisplayName: name, Emails: []string{email},
			Attributes: `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"` + name + `"}`,
		},
	})
	return name + "-id"
}

func TestInviteUser(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	created := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org),
		api.NewUser{Email: " Ann@Acme.example ", DisplayName: "Ann"})
	got := apitest.Run(t, h, api.Do.GetUser, apitest.AsOperator(org, created.ID))
	if got.UserName != "Ann@Acme.example" || got.Emails[0] != "ann@acme.example" || got.Source != "invited" ||
		!got.Active || got.DisplayName != "Ann" || got.Modified != created.Modified {
		t.Fatalf("got %+v", got)
	}
	stored, _ := h.StoredOrganization(org).User(directory.ResourceID(created.ID))
	person, err := schema.Decode(schema.User(), []byte(stored.Attributes.Text()))
	if err != nil || schema.GetString(person, "userName") != "Ann@Acme.example" ||
		string(schema.Encode(schema.User(), person)) != stored.Attributes.Text() {
		t.Fatalf("the stored document is not canonical: %s, %v", stored.Attributes.Text(), err)
	}
	rows := apitest.Run(t, h, api.Do.ListSyncLog, apitest.AsOperator(org), api.SyncQuery{User: "ANN@acme.example"}).Rows
	if len(rows) != 1 || rows[0].Method != "POST" || rows[0].Principal != apitest.Actor {
		t.Fatalf("logged %+v", rows)
	}
	for name, test := range map[string]struct {
		org   string
		in    api.NewUser
		kind  directory.Kind
		field string
	}{
		"taken":        {org, api.NewUser{Email: "ann@ACME.example"}, directory.KindConflict, "userName"},
		"no address":   {org, api.NewUser{Email: "ann"}, directory.KindInvalid, "email"},
		"long address": {org, api.NewUser{Email: strings.Repeat("a", 250) + "@b.example"}, directory.KindInvalid, "email"},
		"control":      {org, api.NewUser{Email: "b@b.example", DisplayName: "a\x07"}, directory.KindInvalid, "display_name"},
		"long name": {
			org, api.NewUser{Email: "b@b.example", DisplayName: strings.Repeat("a", 201)}, directory.KindInvalid,
			"display_name",
		},
		"organization": {"nobody", api.NewUser{Email: "b@b.example"}, directory.KindNotFound, ""},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRejected(t, h, api.Do.InviteUser, apitest.AsOperator(test.org), test.kind, test.field, test.in)
		})
	}
}

// newCallWithAuthority returns a call from a user with the given access level. The first ID is the organization ID. The
// remaining IDs identify the resources in the URL path.
func newCallWithAuthority(authority api.Authority, ids ...string) api.Call {
	call := apitest.AsOwner(ids...)
	call.Authority = authority
	return call
}

func TestInviteUser_assignsRolesAndTeams(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	payments := apitest.Run(t, h, api.Do.CreateTeam, apitest.AsOperator(org), api.TeamFields{Name: "Payments"})
	soon, past := time.Now().Add(time.Hour), time.Now().Add(-time.Hour)
	ann := apitest.Run(t, h, api.Do.InviteUser, newCallWithAuthority(api.Administrator, org), api.NewUser{
		Email: "ann@acme.example", Role: "administrator", Expires: &soon,
		Teams: []api.InvitedTeam{{Team: "PAYMENTS", Role: "administrator"}, {Team: payments.ID}},
	})
	got := apitest.Run(t, h, api.Do.GetUser, apitest.AsOperator(org, ann.ID))
	if got.Invitation == nil || ann.Invitation == nil || !got.Invitation.Expires.Equal(*ann.Invitation.Expires) ||
		got.Invitation.Sent != ann.Invitation.Sent {
		t.Fatalf("invited %+v, then %+v", ann.Invitation, got.Invitation)
	}
	if access := apitest.Run(t, h, api.Do.GetUserAccess,
		apitest.AsOperator(org, ann.ID)); access.Role != "administrator" || len(access.Teams) != 1 ||
		access.Teams[0].Role != "member" {
		t.Errorf("wrong access (the last entry for a team should win): %+v", access)
	}
	for name, test := range map[string]struct {
		authority api.Authority
		in        api.NewUser
		kind      directory.Kind
		field     string
	}{
		"owner by an administrator":     {api.Administrator, api.NewUser{Role: "owner"}, directory.KindForbidden, "role"},
		"confirmed by an administrator": {api.Administrator, api.NewUser{Confirm: true}, directory.KindForbidden, "confirm"},
		"no such role":                  {api.Owner, api.NewUser{Role: "king"}, directory.KindInvalid, "role"},
		"no such team": {
			api.Owner, api.NewUser{Teams: []api.InvitedTeam{{Team: "Support"}}}, directory.KindInvalid, "teams",
		},
		"expiry in the past": {api.Owner, api.NewUser{Expires: &past}, directory.KindInvalid, "expires_at"},
		"organization role in a team": {
			api.Owner, api.NewUser{Teams: []api.InvitedTeam{{Team: "Payments", Role: "owner"}}}, directory.KindInvalid, "role",
		},
	} {
		t.Run(name, func(t *testing.T) {
			test.in.Email = "bob@acme.example"
			apitest.WantRejected(t, h, api.Do.InviteUser, newCallWithAuthority(test.authority, org), test.kind, test.field,
				test.in)
		})
	}
	apitest.Run(t, h, api.Do.InviteUser, newCallWithAuthority(api.Owner, org),
		api.NewUser{Email: "bob@acme.example", Role: "owner"})
}

// If the identity provider deactivated a user, only an owner can invite that user, and the owner must confirm the
// invitation.
func TestInviteUser_requiresOwnerConfirmationIfDeactivated(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	deactivated := h.createUser(org, directory.SourceSCIM, "ann@acme.example", "ann@acme.example")
	stored, _ := h.StoredOrganization(org).User(directory.ResourceID(deactivated))
	h.Ledger.MustApply(directory.OrganizationID(org), &command.ReplaceUser{ID: stored.ID, UserFields: command.UserFields{
		UserName: stored.UserName, UserNameKey: stored.UserNameKey, Emails: stored.Emails, Attributes: stored.Attributes.Text(),
	}})
	ann := api.NewUser{Email: "ann@acme.example"}
	apitest.WantRejected(t, h, api.Do.InviteUser, newCallWithAuthority(api.Owner, org), directory.KindConflict, "confirm", ann)
	ann.Confirm = true
	apitest.WantRejected(t, h, api.Do.InviteUser, newCallWithAuthority(api.Administrator, org), directory.KindForbidden,
		"confirm", ann)
	apitest.Run(t, h, api.Do.InviteUser, newCallWithAuthority(api.Owner, org), ann)
	apitest.WantRejected(t, h, api.Do.InviteUser, newCallWithAuthority(api.Owner, org), directory.KindConflict, "userName", ann)
}

func TestSendInvitation(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	ann := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org), api.NewUser{Email: "ann@acme.example"})
	boss := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org),
		api.NewUser{Email: "boss@acme.example", Role: "owner"})
	apitest.WantRejected(t, h, api.Do.SendInvitation, apitest.AsOperator(org, ann.ID), directory.KindConflict, "")
	h.Ledger.Advance(2 * time.Minute)
	end := h.Ledger.Now().Add(time.Hour)
	if resent := apitest.Run(t, h, api.Do.SendInvitation, newCallWithAuthority(api.Administrator, org, ann.ID),
		api.InvitationAgain{Expires: &end}); resent.Invitation.Expires == nil {
		t.Errorf("the resent invitation has no expiry: %+v", resent.Invitation)
	}
	apitest.WantRejected(t, h, api.Do.SendInvitation, apitest.AsOperator(org, ann.ID), directory.KindConflict, "")
	apitest.WantRejected(t, h, api.Do.SendInvitation, newCallWithAuthority(api.Administrator, org, boss.ID),
		directory.KindForbidden, "")
	apitest.WantRejected(t, h, api.Do.SendInvitation, apitest.AsOperator(org, "nobody"), directory.KindNotFound, "")
	apitest.Run(t, h, api.Do.ConvertUsers, apitest.AsOperator(org), api.UserConversion{IDs: []string{boss.ID}, To: "scim"})
	apitest.WantRejected(t, h, api.Do.SendInvitation, apitest.AsOperator(org, boss.ID), directory.KindConflict, "")
	h.Ledger.Advance(2 * time.Hour)
	apitest.WantRejected(t, h, api.Do.DeleteUser, apitest.AsOperator(org, "nobody"), directory.KindNotFound, "")
	// the first invitation has expired, so the email address is available again
	apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org), api.NewUser{Email: "ann@acme.example"})
}

// Filtering by team and role lists each matching user exactly once, for every page size.
func TestListUsers_filtersByTeamAndRole(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.CreateRole, apitest.AsOperator(""), api.NewRole{
		ID: "billing", RoleFields: api.RoleFields{Name: "Billing"},
	})
	team := apitest.Run(t, h, api.Do.CreateTeam, apitest.AsOperator(org), api.TeamFields{Name: "Payments"})
	for i := range 20 {
		name := fmt.Sprintf("user-%02d", i)
		source := directory.Source(i%2 + 1)
		if i == 2 {
			source = directory.SourceRoot
		}
		id := h.createUser(org, source, name, fmt.Sprintf("%c%02d@a.example", 'a'+i%2, i))
		if i%4 == 0 {
			apitest.Run(t, h, api.Do.PutTeamMember, api.Call{
				Caller: apitest.AsOperator(org).Caller, Organization: org, ID: team.ID, ChildID: id,
			}, api.Given{})
		}
		if i%5 == 0 {
			apitest.Run(t, h, api.Do.GiveRole, api.Call{
				Caller: apitest.AsOperator(org).Caller, Organization: org, ID: id, ChildID: "administrator",
			}, api.RoleGiven{})
		}
		if i%6 == 0 {
			apitest.Run(t, h, api.Do.GiveRole, api.Call{
				Caller: apitest.AsOperator(org).Caller, Organization: org, ID: id, ChildID: "billing",
			}, api.RoleGiven{})
		}
	}
	for _, u := range apitest.Run(t, h, api.Do.ListUsers, apitest.AsOperator(org), api.UserQuery{Role: "billing"}).Users {
		want := map[string]string{"user-00": "administrator", "user-06": "member", "user-12": "member", "user-18": "member"}
		if u.Role != want[u.UserName] || !slices.Equal(u.Roles, []string{"billing"}) {
			t.Errorf("%s is listed as %q with %q", u.UserName, u.Role, u.Roles)
		}
	}
	for _, listed := range apitest.Run(t, h, api.Do.ListTeams, apitest.AsOperator(org), api.TeamQuery{Names: true}).Teams {
		if listed.ID != team.ID || listed.Name != "Payments" || listed.Members != 0 {
			t.Errorf("unexpected team in a names-only list: %+v", listed)
		}
	}
	usersWhere := func(match func(i int) bool) (names []string) {
		for i := range 20 {
			if match(i) {
				names = append(names, fmt.Sprintf("user-%02d", i))
			}
		}
		return names
	}
	for name, test := range map[string]struct {
		query api.UserQuery
		want  []string
	}{
		"team":          {api.UserQuery{Team: "payments"}, usersWhere(func(i int) bool { return i%4 == 0 })},
		"team by id":    {api.UserQuery{Team: team.ID, Source: "scim"}, usersWhere(func(i int) bool { return i%4 == 0 })},
		"role":          {api.UserQuery{Role: "administrator"}, usersWhere(func(i int) bool { return i%5 == 0 })},
		"owner":         {api.UserQuery{Role: "owner"}, usersWhere(func(i int) bool { return i == 2 })},
		"custom role":   {api.UserQuery{Role: "billing"}, usersWhere(func(i int) bool { return i%6 == 0 })},
		"default role":  {api.UserQuery{Role: "member"}, usersWhere(func(i int) bool { return i%5 != 0 && i != 2 })},
		"team and role": {api.UserQuery{Team: "Payments", Role: "billing"}, usersWhere(func(i int) bool { return i%12 == 0 })},
		"search":        {api.UserQuery{Search: " B"}, usersWhere(func(i int) bool { return i%2 == 1 })},
		"search a name": {api.UserQuery{Search: "SER-1"}, usersWhere(func(i int) bool { return i >= 10 })},
		"no hit":        {api.UserQuery{Search: "nobody"}, nil},
		"all filters": {
			api.UserQuery{Search: "user-", Team: "Payments", Role: "member"},
			usersWhere(func(i int) bool { return i%4 == 0 && i%5 != 0 && i != 2 }),
		},
		"with a prefix": {api.UserQuery{Prefix: "user-0", Search: "a0", Role: "billing"}, []string{"user-00", "user-06"}},
	} {
		for _, size := range []int{1, 3, 200} {
			t.Run(fmt.Sprint(name, " by ", size), func(t *testing.T) {
				var seen []string
				apitest.ForEachPage(size, func(p api.Paging) api.NextPage {
					test.query.Paging = p
					page := apitest.Run(t, h, api.Do.ListUsers, apitest.AsOperator(org), test.query)
					for _, u := range page.Users {
						seen = append(seen, u.UserName)
					}
					return page.NextPage
				})
				if !slices.Equal(seen, test.want) {
					t.Fatalf("saw %v, want %v", seen, test.want)
				}
			})
		}
	}
	apitest.WantRejected(t, h, api.Do.ListUsers, apitest.AsOperator(org), directory.KindInvalid, "team",
		api.UserQuery{Team: "Support"})
	apitest.WantRejected(t, h, api.Do.ListUsers, apitest.AsOperator(org), directory.KindInvalid, "role",
		api.UserQuery{Role: "king"})
}

func TestListUsers(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	for i := range 7 {
		h.createUser(org, directory.Source(i%3+1), fmt.Sprintf("user-%d", i), fmt.Sprintf("u%d@a.example", i))
	}
	for name, test := range map[string]struct {
		query api.UserQuery
		want  []string
	}{
		"all":     {api.UserQuery{}, []string{"user-0", "user-3", "user-6", "user-1", "user-4", "user-2", "user-5"}},
		"invited": {api.UserQuery{Source: "invited"}, []string{"user-1", "user-4"}},
		"prefix": {
			api.UserQuery{Prefix: "USER-"}, []string{"user-0", "user-1", "user-2", "user-3", "user-4", "user-5", "user-6"},
		},
		"prefix one": {api.UserQuery{Prefix: "user-5"}, []string{"user-5"}},
		"inactive":   {api.UserQuery{Active: new(false)}, nil},
	} {
		for _, size := range []int{1, 2, 3, 200} {
			t.Run(fmt.Sprint(name, " by ", size), func(t *testing.T) {
				var seen []string
				apitest.ForEachPage(size, func(p api.Paging) api.NextPage {
					test.query.Paging = p
					page := apitest.Run(t, h, api.Do.ListUsers, apitest.AsOperator(org), test.query)
					for _, u := range page.Users {
						seen = append(seen, u.UserName)
					}
					return page.NextPage
				})
				if !slices.Equal(seen, test.want) {
					t.Fatalf("saw %v, want %v", seen, test.want)
				}
			})
		}
	}
	for _, token := range []string{"?", "zz", "MS4", "OS4x", "MS4xLjE", "LTEuMQ"} {
		apitest.WantRejected(t, h, api.Do.ListUsers, apitest.AsOperator(org), directory.KindInvalid, "page_token",
			api.UserQuery{Paging: api.Paging{PageToken: token}})
	}
	apitest.WantRejected(t, h, api.Do.ListUsers, apitest.AsOperator("nobody"), directory.KindNotFound, "")
}

func TestDeleteUser(t *testing.T) {
	h := newHarness(t)
	org := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "acme", OrganizationFields: api.OrganizationFields{Name: "Acme", SCIM: "active"},
	}).ID
	provisioned := h.createUser(org, directory.SourceSCIM, "idp", "idp@a.example")
	root := h.createUser(org, directory.SourceRoot, "root", "root@a.example")
	ann := h.createUser(org, directory.SourceInvited, "ann", "ann@a.example")
	bob := h.createUser(org, directory.SourceInvited, "bob", "bob@a.example")
	apitest.WantRejected(t, h, api.Do.DeleteUser, apitest.AsOperator(org, provisioned), directory.KindConflict, "")
	apitest.WantRejected(t, h, api.Do.DeleteUser, apitest.AsOperator(org, root), directory.KindConflict, "",
		api.UserDeletion{Erase: true})
	apitest.Run(t, h, api.Do.DeleteUser, apitest.AsOperator(org, bob), api.UserDeletion{Erase: true})
	apitest.WantRejected(t, h, api.Do.GetUser, apitest.AsOperator(org, bob), directory.KindNotFound, "")

	apitest.Run(t, h, api.Do.DeleteUser, apitest.AsOperator(org, ann))
	apitest.WantRejected(t, h, api.Do.DeleteUser, apitest.AsOperator(org, ann), directory.KindNotFound, "")
	if deletion := apitest.Run(t, h, api.Do.GetUser, apitest.AsOperator(org, ann)).Deleted; deletion == nil ||
		deletion.Actor != apitest.Actor || deletion.Expires == nil {
		t.Fatalf("deleted %+v", deletion)
	}
	if restored := apitest.Run(t, h, api.Do.RestoreUser, apitest.AsOperator(org, ann)); restored.Deleted != nil ||
		restored.UserName != "ann" {
		t.Fatalf("restored %+v", restored)
	}
	apitest.WantRejected(t, h, api.Do.RestoreUser, apitest.AsOperator(org, ann), directory.KindNotFound, "")

	apitest.Run(t, h, api.Do.DeleteUser, apitest.AsOperator(org, ann))
	apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org), api.NewUser{Email: "other@a.example"})
	apitest.Run(t, h, api.Do.EraseUser, apitest.AsOperator(org, ann))
	apitest.WantRejected(t, h, api.Do.EraseUser, apitest.AsOperator(org, ann), directory.KindNotFound, "")
}

func TestListDeletedUsers(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	var want, seen []string
	for i := range 5 {
		id := h.createUser(org, directory.SourceInvited, fmt.Sprintf("user-%d", i), "x@a.example")
		apitest.Run(t, h, api.Do.DeleteUser, apitest.AsOperator(org, id))
		want = append(want, id)
	}
	slices.Reverse(want)
	apitest.ForEachPage(2, func(p api.Paging) api.NextPage {
		page := apitest.Run(t, h, api.Do.ListDeletedUsers, apitest.AsOperator(org), api.UserSearch{Paging: p})
		for _, u := range page.Users {
			seen = append(seen, u.ID)
		}
		return page.NextPage
	})
	if !slices.Equal(seen, want) {
		t.Fatalf("saw %v, want %v", seen, want)
	}
	apitest.WantRejected(t, h, api.Do.ListDeletedUsers, apitest.AsOperator(org), directory.KindInvalid, "page_token",
		api.UserSearch{Paging: api.Paging{PageToken: "eA"}})
}

func TestConvertUsers(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	ann := h.createUser(org, directory.SourceInvited, "ann", "ann@a.example")
	idp := h.createUser(org, directory.SourceSCIM, "idp", "idp@a.example")
	root := h.createUser(org, directory.SourceRoot, "root", "root@a.example")
	for name, test := range map[string]struct {
		ids   []string
		to    string
		kind  directory.Kind
		field string
	}{
		"no users":   {nil, "scim", directory.KindInvalid, "ids"},
		"root":       {[]string{ann, root}, "scim", directory.KindInvalid, "ids"},
		"unknown":    {[]string{ann, "x"}, "scim", directory.KindInvalid, "ids"},
		"to root":    {[]string{ann}, "root", directory.KindInvalid, "to"},
		"to nothing": {[]string{ann}, "", directory.KindInvalid, "to"},
		"many":       {make([]string, directory.MaxConvert+1), "scim", directory.KindTooLarge, "ids"},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRejected(t, h, api.Do.ConvertUsers, apitest.AsOperator(org), test.kind, test.field,
				api.UserConversion{IDs: test.ids, To: test.to})
		})
	}
	if n := apitest.Run(t, h, api.Do.ConvertUsers, apitest.AsOperator(org),
		api.UserConversion{IDs: []string{ann, idp, ann}, To: "scim"}).Converted; n != 1 {
		t.Fatalf("converted %d", n)
	}
	if u := apitest.Run(t, h, api.Do.GetUser, apitest.AsOperator(org, ann)); u.Source != "scim" {
		t.Fatalf("%+v", u)
	}
	if n := apitest.Run(t, h, api.Do.ConvertUsers, apitest.AsOperator(org),
		api.UserConversion{IDs: []string{ann}, To: "scim"}).Converted; n != 0 {
		t.Fatalf("converted %d again", n)
	}
	if log := apitest.Run(t, h, api.Do.ListSyncLog, apitest.AsOperator(org)).Rows; len(log) != 2 ||
		log[0].Outcome != "noop" || log[1].Method != "convert" {
		t.Fatalf("logged %+v", log)
	}
}

func TestRenameUsers(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	h.createUser(org, directory.SourceInvited, "ann", "ann@a.example")
	h.createUser(org, directory.SourceSCIM, "bob", "bob@a.example")
	twin := h.createUser(org, directory.SourceInvited, "twin", "bob@a.example")
	h.createUser(org, directory.SourceRoot, "root", "root@a.example")
	plan := apitest.Run(t, h, api.Do.RenameUsers, apitest.AsOperator(org), api.UserRenaming{DryRun: true})
	if plan.Count != 2 || len(plan.Renames) != 2 || plan.CollisionCount != 1 || plan.Collisions[0].Address != "bob@a.example" {
		t.Fatalf("planned %+v", plan)
	}
	apitest.WantRejected(t, h, api.Do.RenameUsers, apitest.AsOperator(org), directory.KindConflict, "userName")
	apitest.Run(t, h, api.Do.DeleteUser, apitest.AsOperator(org, twin), api.UserDeletion{Erase: true})
	if done := apitest.Run(t, h, api.Do.RenameUsers, apitest.AsOperator(org)); len(done.Renames) != 2 {
		t.Fatalf("renamed %+v", done)
	}
	for _, name := range []string{"ann@a.example", "bob@a.example", "root"} {
		if _, ok := h.StoredOrganization(org).UserByName(name); !ok {
			t.Errorf("no user is named %s", name)
		}
	}
}
