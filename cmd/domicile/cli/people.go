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

// scope selects the users among which a name is looked up.
type scope uint8

const (
	present scope = iota
	deleted       // those that may be restored
	presentOrDeleted
)

// user resolves an id, a user name or an e-mail address to the user's id. An id takes precedence over a name that looks like one. A
// name or address that several users have is refused.
func (c *client) user(ctx context.Context, path, name string, among scope) (string, error) {
	name, _ = text.Name(name)
	if name == "" {
		return "", Usagef("the user is empty; say an id, a user name or an e-mail address")
	}
	err := c.call(ctx, http.MethodGet, path+"/users/"+url.PathEscape(name), nil, nil)
	if statusOf(err) != http.StatusNotFound {
		return name, err
	}
	var found []api.UserWithGroups
	if among != deleted {
		if found, err = every[api.UserWithGroups](ctx, c, path+"/users", "users", url.Values{"named": {name}}, 0); err != nil {
			return "", err
		}
	}
	if among != present && len(found) == 0 {
		all, err := every[api.UserWithGroups](ctx, c, path+"/deleted-users", "deleted_users", nil, 0)
		if err != nil {
			return "", err
		}
		found = slices.DeleteFunc(all, func(u api.UserWithGroups) bool { return !isCalled(&u, name) })
	}
	if len(found) == 0 {
		return "", &unknownError{name, among}
	}
	return only(found, name, func(u api.UserWithGroups) (id, label string) { return u.ID, u.UserName })
}

// isCalled reports whether a name is the user's user name or one of their addresses.
func isCalled(u *api.UserWithGroups, name string) bool {
	same := func(other string) bool { return strings.EqualFold(other, name) }
	return same(u.UserName) || slices.ContainsFunc(u.Emails, same)
}

// unknownError says that nobody has the name.
type unknownError struct {
	name  string
	among scope
}

func (e *unknownError) Error() string {
	if e.among == deleted {
		return fmt.Sprintf("there is no deleted user %q", e.name)
	}
	return fmt.Sprintf("there is no user %q", e.name)
}

// there ignores a not-found error.
func there(err error) error {
	if statusOf(err) == http.StatusNotFound {
		return nil
	}
	return err
}

// only returns the id of the single match for a name. If there are several, the error lists them.
func only[T any](found []T, name string, of func(T) (id, label string)) (string, error) {
	if len(found) == 1 {
		id, _ := of(found[0])
		return id, nil
	}
	var candidates []string
	for _, one := range found {
		id, label := of(one)
		candidates = append(candidates, id+" ("+label+")")
	}
	return "", fmt.Errorf("%s could be each of %d; say which by its id: %s", name, len(found), strings.Join(candidates, ", "))
}

// users resolves names to user ids.
func (t *target) users(cmd *cobra.Command, organization string, names ...string) ([]string, error) {
	c, path, err := t.organization(cmd, organization)
	ids := make([]string, len(names))
	for i := 0; i < len(names) && err == nil; i++ {
		ids[i], err = c.user(cmd.Context(), path, names[i], present)
	}
	return ids, err
}
