package admin_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/oidc/match"
)

// These tests compare the reads that skip data with a pass over all of it.

func listAllPages[T any](size int, fetch func(api.Paging) ([]T, api.NextPage)) (all []T) {
	apitest.ForEachPage(size, func(p api.Paging) api.NextPage {
		rows, next := fetch(p)
		all = append(all, rows...)
		return next
	})
	return all
}

func wantSameRows[T any](t *testing.T, query any, got, all []T, keep func(T) bool, id func(T) string) {
	t.Helper()
	want := slices.Collect(collections.Filter(slices.Values(all), keep))
	if !slices.Equal(collections.Map(got, id), collections.Map(want, id)) {
		t.Fatalf("%+v finds %d rows, which are not the %d of a full pass", query, len(got), len(want))
	}
}

func (r *randomOrganization) listUsers(q api.UserQuery) []api.User {
	return listAllPages(5+r.IntN(60), func(p api.Paging) ([]api.User, api.NextPage) {
		q.Paging = p
		page := apitest.Run(r.t, r, api.Do.ListUsers, r.call(), q)
		return page.Users, page.NextPage
	})
}

func TestListUsers_filtersLikeFullPass(t *testing.T) {
	forRandomOrganizations(t, 150, func(r *randomOrganization) {
		pickFlag := func() *bool { return pickOneOf(r, nil, nil, new(true), new(false)) }
		for _, order := range []string{"", "name", "-name", "-last_sign_in"} {
			all := r.listUsers(api.UserQuery{Order: order})
			for range 40 {
				q := api.UserQuery{
					Order: order, Source: pickOneOf(r, "", "", "scim", "invited", "jit"), Active: pickFlag(), Blocked: pickFlag(), Pending: pickFlag(),
				}
				wantSameRows(r.t, q, r.listUsers(q), all, func(u api.User) bool {
					is := func(want *bool, value bool) bool { return want == nil || *want == value }
					return cmp.Or(q.Source, u.Source) == u.Source && is(q.Active, u.Active) && is(q.Blocked, u.Blocked) &&
						is(q.Pending, u.Invitation != nil)
				}, func(u api.User) string { return u.ID })
			}
		}
	})
}

func TestListUsers_hasSameLastSignInsAsSingleLookups(t *testing.T) {
	forRandomOrganizations(t, 150, func(r *randomOrganization) {
		for _, listed := range r.listUsers(api.UserQuery{Order: "last_sign_in"}) {
			user, _ := r.stored().User(directory.ResourceID(listed.ID))
			want := r.stored().LastSignIns().OfUser(user)
			if got := listed.LastSignIn; (got == nil) != (want == 0) || got != nil && !got.Equal(want.UTC()) {
				r.t.Fatalf("%s last signed in at %v, want %v", user.ID, got, want.UTCOrNil())
			}
		}
	})
}

func TestListSignIns_findsUserLikeFullPass(t *testing.T) {
	forRandomOrganizations(t, 500, func(r *randomOrganization) {
		list := func(user string) []api.SignInRow {
			return listAllPages(200, func(p api.Paging) ([]api.SignInRow, api.NextPage) {
				page := apitest.Run(r.t, r, api.Do.ListSignIns, r.call(), api.SignInQuery{User: user, Paging: p})
				return page.Rows, page.NextPage
			})
		}
		all := list("")
		userOf := func(row api.SignInRow) *directory.User {
			return r.stored().UserIncludingDeleted(directory.ResourceID(row.User))
		}
		for range 80 {
			query := strings.TrimSpace(r.pickSearch())
			key := directory.Fold(query)
			matches := func(row api.SignInRow) bool {
				u := userOf(row)
				return row.User == query || u.UserNameKey == key || directory.Fold(u.DisplayName) == key || slices.Contains(u.Emails, key)
			}
			hasAddress := func(u *directory.User) bool { return slices.Contains(u.Emails, key) }
			identifiesUser := r.stored().UserIncludingDeleted(directory.ResourceID(query)) != nil ||
				slices.ContainsFunc(slices.Collect(r.stored().AllUsers()), hasAddress)
			if query == "" || !identifiesUser && !slices.ContainsFunc(all, matches) {
				matches = func(row api.SignInRow) bool {
					u := userOf(row)
					return directory.ContainsWords(key, append([]string{u.UserNameKey, directory.Fold(u.DisplayName)}, u.Emails...)...)
				}
			}
			wantSameRows(r.t, query, list(query), all, matches, func(row api.SignInRow) string { return row.ID })
		}
	})
}

func TestListSignIns_showsNobodyElseForTheAddressOfAUserWithoutEntries(t *testing.T) {
	r := newRandomOrganization(t, newHarness(t), 1, 0)
	for _, name := range []string{"ann", "joann"} {
		address := name + "@acme1.example"
		r.Ledger.MustApply(r.id, &command.CreateUser{ID: directory.ResourceID("id-" + name), Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: address, UserNameKey: address, Emails: []string{address}, Attributes: "{}",
		}})
	}
	r.SignIn(t, r.connection, "id-joann", "joann")
	for query, want := range map[string]int{"Ann@acme1.example": 0, "id-ann": 0, "joann@acme1.example": 1, "ann@acme1": 1, "oann@acme1.example": 1} {
		if got := apitest.Run(t, r, api.Do.ListSignIns, r.call(), api.SignInQuery{User: query}); len(got.Rows) != want {
			t.Errorf("%s finds %d entries, want %d", query, len(got.Rows), want)
		}
	}
}

func TestListAuditLog_searchesLikeFullPass(t *testing.T) {
	forRandomOrganizations(t, 150, func(r *randomOrganization) {
		for _, name := range []string{"Ann’s team", "Jörg’s team"} {
			team := apitest.Run(r.t, r, api.Do.CreateTeam, r.call(), api.TeamFields{Name: name})
			for user := range collections.Filter(r.stored().AllUsers(), func(u *directory.User) bool { return u.Active && r.IntN(9) == 0 }) {
				apitest.Run(r.t, r, api.Do.PutTeamMember, r.call(team.ID, string(user.ID)))
			}
			if r.IntN(2) == 0 {
				apitest.Run(r.t, r, api.Do.DeleteTeam, r.call(team.ID))
			}
		}
		list := func(search string) []api.AuditRow {
			return listAllPages(200, func(p api.Paging) ([]api.AuditRow, api.NextPage) {
				page := apitest.Run(r.t, r, api.Do.ListAudit, r.call(), api.AuditQuery{Search: search, Paging: p})
				return page.Rows, page.NextPage
			})
		}
		all := list("")
		for range 80 {
			search := pickOneOf(r, r.pickSearch(), r.pickSearch()+" USER", "’s team", "ann’s OPERATOR", "joerg’s")
			wantSameRows(r.t, search, list(search), all, func(row api.AuditRow) bool {
				values := []string{row.Actor, row.Event, row.Subject, row.Detail, row.Organization}
				for _, c := range row.Changes {
					values = append(values, c.Field, c.Old, c.New)
				}
				for _, m := range row.Mentions {
					values = append(values, m.Name)
				}
				return directory.ContainsWords(directory.Fold(search), collections.Map(values, directory.Fold)...)
			}, func(row api.AuditRow) string { return row.ID })
		}
	})
}

func TestListHolds_agreesWithRulesAfterEachChange(t *testing.T) {
	forRandomOrganizations(t, 30, func(r *randomOrganization) {
		other, closed := newRandomOrganization(r.t, r.harness, 100, 10), 0
		for range 60 {
			switch changed, user := pickOneOf(r, r, r, other), r.IntN(10); r.IntN(4) {
			case 0:
				changed.changeUser(changed.users[user])
			case 1:
				for hold := range collections.Filter(changed.stored().Holds(), func(*directory.Hold) bool { return r.IntN(3) == 0 }) {
					changed.settle(hold)
				}
			default:
				changed.holdSignIn(changed.users[user])
			}
			closed += other.checkHolds() + r.checkHolds()
		}
		if closed == 0 {
			r.t.Error("no stored hold was settled by a change")
		}
	})
}

// settle provisions a user with the ID of a held account, as a late SCIM request does. The hold stays stored.
func (r *randomOrganization) settle(hold *directory.Hold) {
	if _, exists := r.stored().User(directory.ResourceID(hold.Subject)); !exists {
		r.Ledger.MustApply(r.id, &command.CreateUser{ID: directory.ResourceID(hold.Subject), Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: hold.Subject, UserNameKey: hold.Subject, ExternalID: hold.Subject, Attributes: "{}",
		}})
	}
}

// checkHolds returns the number of stored holds that are not open.
func (r *randomOrganization) checkHolds() (closed int) {
	view, o := r.Ledger.FSM.View(), r.stored()
	listed := apitest.Run(r.t, r, api.Do.ListHolds, r.call(), api.HoldQuery{Paging: api.Paging{PageSize: 200}})
	for hold := range o.Holds() {
		isOpen := match.IsOpen(view, o, hold)
		isHold := func(h api.Hold) bool { return h.ID == hold.ID }
		ofUser := apitest.Run(r.t, r, api.Do.ListHolds, r.call(), api.HoldQuery{Candidate: string(hold.Candidates[0])})
		typed := strings.ToLower(strings.NewReplacer("-", "", "0", "o").Replace(match.AccountReference(&hold.HeldAccount)))
		found, _ := api.Run(r.t.Context(), r, api.Do.GetHold, r.call(typed), api.None{})
		if slices.ContainsFunc(listed.Holds, isHold) != isOpen || slices.ContainsFunc(ofUser.Holds, isHold) != isOpen || isHold(found) != isOpen {
			r.t.Fatalf("the lists or the reference %s disagree with the rules, by which the hold is open: %t", typed, isOpen)
		}
		if !isOpen {
			closed++
		}
	}
	if want := o.HoldCount() - closed; listed.Total != want {
		r.t.Fatalf("the total is %d, want %d", listed.Total, want)
	}
	return closed
}

func TestGetHold_decidesNoHoldWithAnotherReference(t *testing.T) {
	r := newRandomOrganization(t, newHarness(t), 1, 100)
	for range 300 {
		r.holdSignIn(r.pickUser())
	}
	view, o := r.Ledger.FSM.View(), r.stored()
	decideAll := testing.AllocsPerRun(1, func() {
		for hold := range o.Holds() {
			match.IsOpen(view, o, hold)
		}
	})
	got := testing.AllocsPerRun(1, func() { apitest.WantRejected(t, r, api.Do.GetHold, r.call("Anderson"), directory.KindNotFound, "") })
	if got > decideAll/2 {
		t.Errorf("an unknown reference takes %.0f allocations, and deciding all holds takes %.0f", got, decideAll)
	}
}

func TestListSuspectLinks_findsAllAcrossShortPages(t *testing.T) {
	h := newHarness(t)
	var inRegion []string
	for seed, users := range []int{800, 0, 40} {
		r := newRandomOrganization(t, h, uint64(seed), users)
		var want []string
		checker := match.NewLinkChecker(h.Ledger.FSM.View(), r.stored())
		for link := range collections.Filter(r.stored().Links(), func(l *directory.Link) bool { return checker.Check(l).Suspicion != "" }) {
			want = append(want, string(link.User))
		}
		inRegion = append(inRegion, want...)
		for _, size := range []int{1, 7, 200} {
			list := func(op api.Operation[api.Paging, api.SuspectLinks], call api.Call) []string {
				return listAllPages(size, func(p api.Paging) ([]string, api.NextPage) {
					page := apitest.Run(t, h, op, call, p)
					return collections.Map(page.Links, func(l api.SuspectLink) string { return l.User }), page.NextPage
				})
			}
			if got := list(api.Do.ListSuspectLinks, r.call()); !slices.Equal(got, want) {
				t.Errorf("%s, in pages of %d: got %v, want %v", r.id, size, got, want)
			}
			if got := list(api.Do.ListAllSuspectLinks, apitest.AsOperator()); !slices.Equal(got, inRegion) {
				t.Errorf("the region, in pages of %d: got %v, want %v", size, got, inRegion)
			}
		}
	}
	first := apitest.Run(t, h, api.Do.ListAllSuspectLinks, apitest.AsOperator(), api.Paging{PageSize: 200})
	if len(inRegion) == 0 || len(inRegion) >= 200 || first.NextPageToken == "" {
		t.Errorf("%d links are suspect, and one page has checked all links: %t", len(inRegion), first.NextPageToken == "")
	}
}

func TestListSessions_continuesWithinTheSessionsOfOneUser(t *testing.T) {
	forRandomOrganizations(t, 30, func(r *randomOrganization) {
		r.Ledger.Advance(time.Second)
		for link := range r.stored().Links() {
			if user, _ := r.stored().User(link.User); user.Active {
				r.SignIn(r.t, r.connection, string(link.User), link.Subject)
			}
		}
		list := func(size int) []api.PersonSession {
			return listAllPages(size, func(p api.Paging) ([]api.PersonSession, api.NextPage) {
				page := apitest.Run(r.t, r, api.Do.ListSessions, r.call(), api.SessionQuery{Paging: p})
				return page.Sessions, page.NextPage
			})
		}
		all := list(200)
		for range 4 {
			size := 1 + r.IntN(5)
			wantSameRows(r.t, size, list(size), all, func(api.PersonSession) bool { return true }, func(s api.PersonSession) string { return s.ID })
		}
	})
}
