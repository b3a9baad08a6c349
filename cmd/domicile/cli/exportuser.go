package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newUserExportCommand(t *target) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:     "export ORGANIZATION " + userPlaceholder,
		Short:   "Export all data about a person to a file",
		Args:    ValidateArgs(cobra.ExactArgs(2)),
		Long:    "Exports all data that the region stores about a person as JSON, even if the user has been deleted. Use this command\nto respond to data access and data portability requests. The log entries in the export may mention other people.",
		Example: "domicile user export acme ann@acme.example --out ann.json",
	}
	cmd.Flags().StringVar(&file, "out", "", "file to create (mode 0600, must not already exist), or - for standard output")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if file == "" {
			return UsageErrorf("--out FILE is required")
		}
		if info, err := os.Stat(file); err == nil && (info.Mode().IsRegular() || info.IsDir()) &&
			!isSameFile(file, cmd.OutOrStdout()) {
			return fmt.Errorf("%s already exists; choose another name", file)
		}
		c, path, err := t.clientForOrganization(cmd, args[0])
		if err != nil {
			return err
		}
		id, err := c.resolveUser(cmd.Context(), path, args[1], currentOrDeletedUsers)
		if err != nil {
			return err
		}
		c.enableBulkMode()
		data, err := c.fetchPersonalData(cmd.Context(), path, id)
		if err != nil {
			return err
		}
		messages, err := writeOutput(cmd, file, func(w io.Writer) error { return printJSON(w, data) })
		if err != nil {
			return err
		}
		return t.PrintResult(messages,
			"Exported all data about %s to %s (groups: %d, sessions: %d, sign-ins: %d, losses: %d, audit log entries: %d, sync log entries: %d)",
			args[1], file,
			len(data.User.Groups), len(data.Sessions), len(data.SignIns), len(data.Losses), len(data.Audit), len(data.SyncLog))
	}
	return cmd
}

// personalData holds everything that a region stores about a person. Some fields are empty if the user has been
// deleted.
type personalData struct {
	exportOrigin
	User api.UserWithGroups `json:"user"`
	// SCIM is the user's SCIM resource, with all attributes. It is empty unless an identity provider provisioned the
	// user.
	SCIM        json.RawMessage     `json:"scim,omitempty"`
	Attributes  []api.UserAttribute `json:"attributes,omitzero"` // in the form that applications receive
	Access      *api.UserAccess     `json:"access,omitempty"`
	Links       []api.Link          `json:"links,omitzero"`
	Credentials []api.Credentials   `json:"credentials"`
	Sessions    []api.PersonSession `json:"sessions,omitzero"`
	SignIns     []api.SignInRow     `json:"sign_ins"`
	Losses      []userLoss          `json:"losses"`
	Audit       []api.AuditRow      `json:"audit"`
	SyncLog     []api.SyncRow       `json:"sync_log"`
}

type userLoss struct {
	Loss string `json:"loss_id"`
	api.LossOfUser
}

func (c *client) fetchPersonalData(ctx context.Context, organization, id string) (*personalData, error) {
	data, do := new(personalData), api.Do
	pathFor := func(o api.Spec) string { return operationPath(organization, o, id) }
	if err := c.call(ctx, http.MethodGet, pathFor(do.GetUser.Spec), nil, &data.User); err != nil {
		return nil, err
	}
	user := &data.User
	hasEmail := func(address string) bool {
		return slices.ContainsFunc(user.Emails, func(own string) bool { return strings.EqualFold(own, address) })
	}
	for _, fetch := range []func() error{
		func() (err error) {
			data.exportOrigin, err = c.fetchExportOrigin(ctx)
			return err
		},
		func() error { return c.getSCIM(ctx, organization, "/Users/"+url.PathEscape(id), &data.SCIM) },
		func() error { return c.call(ctx, http.MethodGet, pathFor(do.GetUserAccess.Spec), nil, &data.Access) },
		func() (err error) {
			data.Attributes, err = listAll[api.UserAttribute](ctx, c, pathFor(do.ListUserAttributes.Spec), "attributes", nil, 0)
			return err
		},
		func() (err error) {
			data.Links, err = listAll[api.Link](ctx, c, pathFor(do.ListUserLinks.Spec), "links", nil, 0)
			return err
		},
		func() (err error) {
			data.Credentials, err = listAll[api.Credentials](ctx, c, pathFor(do.ListCredentials.Spec), "credentials", nil, 0)
			data.Credentials = slices.DeleteFunc(data.Credentials, func(c api.Credentials) bool { return !hasEmail(c.Email) })
			return err
		},
		func() (err error) {
			data.Sessions, err = listAll[api.PersonSession](ctx, c, pathFor(do.ListSessions.Spec), "sessions",
				url.Values{"user": {id}}, 0)
			data.Sessions = slices.DeleteFunc(data.Sessions, func(s api.PersonSession) bool {
				return s.Email != "" && !hasEmail(s.Email)
			})
			return err
		},
		func() (err error) {
			data.SignIns, err = fetchUserLogRows(ctx, c, pathFor(do.ListSignIns.Spec), "sign_ins", user,
				func(r *api.SignInRow) (string, time.Time, bool) {
					if r.User == "" || r.Method == "break_glass" {
						// Match these rows by email address. Break-glass accounts act on behalf of the root user.
						return r.ID, r.At, hasEmail(r.Email)
					}
					return r.ID, r.At, r.User == id
				})
			return err
		},
		func() (err error) {
			data.Audit, err = fetchUserLogRows(ctx, c, pathFor(do.ListAudit.Spec), "audit", user,
				func(r *api.AuditRow) (string, time.Time, bool) {
					_, actor, _ := strings.Cut(r.Actor, ":")
					return r.ID, r.At, actor == id || r.Subject == id || hasEmail(actor) || hasEmail(r.Subject)
				})
			return err
		},
		func() (err error) {
			data.SyncLog, err = fetchUserLogRows(ctx, c, pathFor(do.ListSyncLog.Spec), "sync_log", user,
				func(r *api.SyncRow) (string, time.Time, bool) {
					return r.ID, r.At, r.ResourceID == id || r.ResourceID == "" && strings.EqualFold(r.Name, user.UserName)
				})
			if err != nil {
				return err
			}
			return runConcurrently(ctx, len(data.SyncLog), func(ctx context.Context, i int) error {
				// Fetch each entry separately, because the list omits the Document field.
				row := &data.SyncLog[i]
				return ignoreNotFound(c.call(ctx, http.MethodGet,
					operationPath(organization, do.GetSyncRow.Spec, row.ID), nil, row))
			})
		},
		func() (err error) {
			data.Losses, err = c.fetchUserLosses(ctx, organization, id)
			return err
		},
	} {
		if err := ignoreNotFound(fetch()); err != nil {
			return nil, err
		}
	}
	return data, nil
}

// fetchUserLogRows returns the log rows about a user, newest first. It searches by user ID, and also by user name and
// email address because some rows have no user ID. A search by name can match other users, so the inspect callback must
// confirm each match.
func fetchUserLogRows[T any](
	ctx context.Context, c *client, path, field string, user *api.UserWithGroups,
	inspect func(*T) (id string, at time.Time, matches bool),
) ([]T, error) {
	all, seen := []T{}, map[string]bool{}
	for _, name := range append([]string{user.ID, user.UserName}, user.Emails...) {
		if name == "" || seen[name] {
			continue
		}
		seen[name] = true
		rows, err := listAll[T](ctx, c, path, field, url.Values{"user": {name}}, 0)
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			if id, _, matches := inspect(&row); matches && !seen[id] {
				seen[id] = true
				all = append(all, row)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b T) int {
		_, at, _ := inspect(&a)
		_, other, _ := inspect(&b)
		return other.Compare(at)
	})
	return all, nil
}

// fetchUserLosses returns the losses that affected the user with the given ID.
func (c *client) fetchUserLosses(ctx context.Context, organization, id string) ([]userLoss, error) {
	all, err := listAll[api.Loss](ctx, c, operationPath(organization, api.Do.ListLosses.Spec, ""), "losses", nil, 0)
	if err != nil {
		return nil, err
	}
	found := make([]userLoss, len(all))
	err = runConcurrently(ctx, len(all), func(ctx context.Context, i int) error {
		for page, err := range listPages[api.LossOfUser](ctx, c,
			operationPath(organization, api.Do.GetLoss.Spec, all[i].ID), "users", nil) {
			if err != nil {
				return ignoreNotFound(err)
			}
			if j := slices.IndexFunc(page, func(u api.LossOfUser) bool { return u.ID == id }); j >= 0 {
				found[i] = userLoss{all[i].ID, page[j]}
				break
			}
		}
		return nil
	})
	return slices.DeleteFunc(found, func(l userLoss) bool { return l.Loss == "" }), err
}
