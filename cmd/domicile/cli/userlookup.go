package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/text"
)

// userScope selects which users to search when resolving a name.
type userScope uint8

const (
	currentUsers userScope = iota
	deletedUsers           // deleted users that can still be restored
	currentOrDeletedUsers
)

// resolveUser resolves an ID, user name or email address to a user ID. An ID takes precedence over a name. It returns
// an error if the name or email address matches several users.
func (c *client) resolveUser(ctx context.Context, path, name string, scope userScope) (string, error) {
	name, _ = text.ParseName(name)
	if name == "" {
		return "", UsageErrorf("the user must not be empty; specify an ID, user name or email address")
	}
	err := c.call(ctx, http.MethodGet, path+"/users/"+url.PathEscape(name), nil, nil)
	if errorStatus(err) != http.StatusNotFound {
		return name, err
	}
	var found []api.UserWithGroups
	if scope != deletedUsers {
		if found, err = listAll[api.UserWithGroups](ctx, c, path+"/users", "users", url.Values{"named": {name}},
			0); err != nil {
			return "", err
		}
	}
	if scope != currentUsers && len(found) == 0 {
		var query url.Values
		if len(name) <= maxSearch {
			query = url.Values{"search": {name}}
		}
		all, err := listAll[api.UserWithGroups](ctx, c, path+"/deleted-users", "deleted_users", query, 0)
		if err != nil {
			return "", err
		}
		found = slices.DeleteFunc(all, func(u api.UserWithGroups) bool { return !hasNameOrEmail(&u, name) })
	}
	if len(found) == 0 {
		return "", &userNotFoundError{name, scope}
	}
	return requireSingleMatch(found, name, func(u api.UserWithGroups) (id, label string) { return u.ID, u.UserName })
}

// maxSearch is the length that every search of the API accepts.
const maxSearch = 200

// hasNameOrEmail reports whether the given name matches the user name or any email address of u.
func hasNameOrEmail(u *api.UserWithGroups, name string) bool {
	same := func(other string) bool { return strings.EqualFold(other, name) }
	return same(u.UserName) || slices.ContainsFunc(u.Emails, same)
}

// userNotFoundError is returned for a name that matches no user.
type userNotFoundError struct {
	name  string
	scope userScope
}

func (e *userNotFoundError) Error() string {
	if e.scope == deletedUsers {
		return fmt.Sprintf("deleted user %q not found", e.name)
	}
	return fmt.Sprintf("user %q not found", e.name)
}

// requireSingleMatch returns the ID of the only match for a name. If there are several matches, it returns an error
// that lists them.
func requireSingleMatch[T any](matches []T, name string, describe func(T) (id, label string)) (string, error) {
	if len(matches) == 1 {
		id, _ := describe(matches[0])
		return id, nil
	}
	var candidates []string
	for _, match := range matches {
		id, label := describe(match)
		candidates = append(candidates, id+" ("+label+")")
	}
	return "", fmt.Errorf("%s is ambiguous (%d matches); specify one of these IDs: %s", name, len(matches),
		strings.Join(candidates, ", "))
}

// resolveUsers resolves IDs, user names or email addresses to user IDs.
func (t *target) resolveUsers(cmd *cobra.Command, organization string, names ...string) ([]string, error) {
	c, path, err := t.clientForOrganization(cmd, organization)
	ids := make([]string, len(names))
	for i := 0; i < len(names) && err == nil; i++ {
		ids[i], err = c.resolveUser(cmd.Context(), path, names[i], currentUsers)
	}
	return ids, err
}
