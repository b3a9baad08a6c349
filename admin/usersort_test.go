package admin_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// newNamedUser returns the command that provisions a user with the given number and display name.
func newNamedUser(number int, displayName string) *command.CreateUser {
	name := fmt.Sprintf("u%06d@customer.example", number)
	return &command.CreateUser{ID: directory.ResourceID(fmt.Sprint("user-", number)), Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: name, UserNameKey: name, DisplayName: displayName, Emails: []string{name}, Attributes: "{}",
	}}
}

// The searches differ in their number of results, because that decides how a page is found.
func TestListUsers_sortsInBothDirectionsWhileOthersChange(t *testing.T) {
	const count = 2600
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	nameOf := func(i int) string { // Every name occurs twice, and the order of creation is another one.
		n := i * 7 % (count / 2)
		return fmt.Sprintf("%s %04d %s", []string{"Ärger", "arger"}[n%2], n, []string{"rare", "common"}[min(n%10, 1)])
	}
	h.Ledger.MustApplyMany(directory.OrganizationID(org), count, func(i int) command.Payload { return newNamedUser(i, nameOf(i)) })
	added := count
	for search, total := range map[string]int{"": count, "common arger": count * 9 / 10, "rare": count / 10, "u0000": 100} {
		list := func(order string) (names []string) {
			apitest.ForEachPage(79, func(p api.Paging) api.NextPage {
				page := apitest.Run(t, h, api.Do.ListUsers, apitest.AsOperator(org), api.UserQuery{Search: search, Order: order, Paging: p})
				for _, u := range page.Users {
					if !strings.HasSuffix(u.DisplayName, " new") {
						names = append(names, directory.StripDiacritics(directory.Fold(u.DisplayName))+" "+u.UserName)
					}
				}
				added++
				h.Ledger.MustApply(directory.OrganizationID(org), newNamedUser(added, nameOf(added*31)+" new"))
				return page.NextPage
			})
			return names
		}
		ascending, descending := list("name"), list("-name")
		slices.Reverse(descending)
		if len(slices.Compact(slices.Clone(ascending))) != total || !slices.IsSorted(ascending) || !slices.Equal(ascending, descending) {
			t.Errorf("search %q: %d users ascending and %d descending, want %d in order", search, len(ascending), len(descending), total)
		}
	}
}

func TestListUsers_appliesPrefixToLongSortedList(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	h.Ledger.MustApplyMany(directory.OrganizationID(org), 2100, func(i int) command.Payload { return newNamedUser(i, "Same") })
	h.Ledger.MustApply(directory.OrganizationID(org), newNamedUser(900_000, "Zed"))
	page := apitest.Run(t, h, api.Do.ListUsers, apitest.AsOperator(org), api.UserQuery{Prefix: "u0", Order: "-name"})
	if first := page.Users[0].UserName; first != "u002099@customer.example" {
		t.Errorf("the first user is %s", first)
	}
}
