package admin

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"domicile/admin/access"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

// userSheetRow is a user in a CSV file. It has no attributes, so there is nothing to withhold.
type userSheetRow struct {
	DisplayName string    `json:"display_name" sheet:"name"`
	UserName    string    `json:"user_name" sheet:"name"`
	Email       string    `json:"email" sheet:"name"`
	Status      string    `json:"status"`
	Source      string    `json:"source"`
	Role        string    `json:"role"`
	Roles       string    `json:"roles" sheet:"name"`
	Created     time.Time `json:"created_at"`
	LastSignIn  string    `json:"last_sign_in_at"` // empty unless the query asks for it
	ID          string    `json:"id"`
}

// downloadUsersCSV returns a CSV file of all users that match a query.
func (s *Service) downloadUsersCSV(ctx context.Context, call api.Call, in api.UserQuery) (api.Download, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.Download{}, err
	}
	query, err := parseUserQuery(call, view, o, &in)
	if err != nil {
		return api.Download{}, err
	}
	now := directory.Time(s.deps.Now().UnixMicro())
	users, err := s.findMatchingUsers(o, &query, now)
	if err != nil {
		return api.Download{}, err
	}
	return newCSVDownload("users.csv", collections.MapSeq(query.sortAll(o, users, in.Order), func(u *directory.User) userSheetRow {
		derived := o.DeriveAccess(u, now)
		row := userSheetRow{
			DisplayName: u.DisplayName, UserName: u.UserName, Email: u.Email(), Status: access.UserStatus(o, u, now),
			Source: access.SourceNames[u.Source], Role: string(derived.Role), Roles: strings.Join(convertIDs[string](derived.Roles), ", "),
			Created: u.Created.UTC(), ID: string(u.ID),
		}
		if query.lastSignIns != nil {
			row.LastSignIn = access.FormatLastSignIn(query.lastSignIns, u)
		}
		return row
	})), nil
}

// sortAll returns the users in the order in which the pages of the list have them.
func (q *userQuery) sortAll(o *state.Organization, users iter.Seq[*directory.User], order string) iter.Seq[*directory.User] {
	switch _, descending := paging.ParseOrder(order); {
	case order == "":
		return users
	case isOrderedByLastSignIn(order):
		page, _ := q.newLastSignInSort(order).TakePage(users, countUsers(o, 0), "") // Only a page token can be invalid.
		return slices.Values(page.Rows)
	default:
		return sortUsers(slices.Collect(users), state.UserScan{Descending: descending})
	}
}
