package cli

import (
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/internal/api"
)

func TestNewDetailTable_formatsValues(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)
	for name, test := range map[string]struct {
		value any
		want  string
	}{
		"zero value":    {api.Organization{}, "phone: stays as provisioned"},
		"zero duration": {api.Organization{}, "unused sessions: -"},
		"duration": {
			api.Organization{OrganizationFields: api.OrganizationFields{SignIn: api.SignInPolicy{SessionIdle: 90}}},
			"unused sessions: 1m30s",
		},
		"never":           {api.ScimToken{}, "last used: never"},
		"a time":          {api.ScimToken{LastUsed: &at}, "last used: 2026-05-04 03:02Z"},
		"a time in a log": {api.SyncRow{At: at}, "at: 2026-05-04T03:02:01Z"},
		"an object": {
			api.UserWithGroups{Deleted: &api.Deletion{At: at, Actor: "operator"}}, "deleted: 2026-05-04 03:02Z",
		},
		"nested field": {
			api.UserWithGroups{Deleted: &api.Deletion{At: at, Actor: "operator"}}, "erased: never",
		},
		"empty list": {api.ConnectionRequest{}, "domain: -"},
		"list of objects with a boolean": {
			api.ConnectionRequest{Domains: []api.ConnectionRequestDomain{{Name: "a.example", Belongs: true}}},
			"domain: a.example, leads people here",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var rows []string
			for _, row := range newDetailTable(test.value).rows {
				rows = append(rows, strings.Join(row, ": "))
			}
			if !slices.Contains(rows, test.want) {
				t.Errorf("no %q in %q", test.want, rows)
			}
		})
	}
	if rows := newDetailTable(api.UserWithGroups{}).rows; slices.ContainsFunc(rows, func(row []string) bool {
		return row[0] == "deleted"
	}) {
		t.Errorf("unexpected deleted row: %q", rows)
	}
}

func TestNewListTable_formatsLists(t *testing.T) {
	t.Parallel()
	got := newListTable([]api.ScimClient{{}, {Tokens: make([]api.ScimToken, 2), RedirectURIs: []string{"a:", "b:"}}},
		"URIS redirect_uris, TOKENS tokens", nil, "").rows
	if want := [][]string{{"-", "0"}, {"a:,b:", "2"}}; !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the rows are %q", got)
	}
}

func TestConnectionRequestDiffRows_showsOldAndNewValues(t *testing.T) {
	t.Parallel()
	got := connectionRequestDiffRows(&api.ConnectionRequest{
		Changes: []api.Change{{Field: "max_age", To: 31536000.0}, {Field: "domains", From: []any{"a", "b"}, To: []any{"a"}}},
	})
	if want := [][]string{
		{"change of max_age", "- -> 31536000"}, {"change of domains", "a, b -> a"},
	}; !slices.EqualFunc(got[1:], want, slices.Equal) {
		t.Errorf("the changes are %q", got)
	}
}

func TestUserGroups_areListedByName(t *testing.T) {
	t.Parallel()
	got := userGroupsRow(&api.UserWithGroups{
		Groups: []api.UserGroup{{ID: "1", DisplayName: "Sales"}, {ID: "2", DisplayName: "Support"}},
	})
	if want := [][]string{{"groups", "Sales, Support"}}; !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the groups are %q", got)
	}
}
