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
		Use: "export ORGANIZATION " + calledSo, Short: "Write all that the region holds about a person to a file", Args: Arguments(cobra.ExactArgs(2)),
		Long: "Writes all that the region holds about a person, also a deleted one, as JSON: for a request for access to personal data, or to\n" +
			"take it elsewhere. Entries of the logs can name other people, too.",
		Example: "domicile user export acme ann@acme.example --out ann.json",
	}
	cmd.Flags().StringVar(&file, "out", "", "new file to write (mode 0600), - for standard output")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if file == "" {
			return Usagef("say where to: --out FILE")
		}
		if info, err := os.Stat(file); err == nil && (info.Mode().IsRegular() || info.IsDir()) && !isStream(file, cmd.OutOrStdout()) {
			return fmt.Errorf("%s is there already: choose another name", file)
		}
		c, path, err := t.organization(cmd, args[0])
		if err != nil {
			return err
		}
		id, err := c.user(cmd.Context(), path, args[1], presentOrDeleted)
		if err != nil {
			return err
		}
		c.forMany()
		held, err := c.heldAbout(cmd.Context(), path, id)
		if err != nil {
			return err
		}
		notes, err := writeOut(cmd, file, func(w io.Writer) error { return printJSON(w, held) })
		if err != nil {
			return err
		}
		return t.Done(notes, "All about %s is in %s: groups %d, sessions %d, sign-ins %d, losses %d, audit %d, sync-log %d", args[1], file,
			len(held.User.Groups), len(held.Sessions), len(held.SignIns), len(held.Losses), len(held.Audit), len(held.SyncLog))
	}
	return cmd
}

// heldAbout is all the data that a region holds about a person. For a deleted person, some of it is gone.
type heldAbout struct {
	origin
	User        api.UserWithGroups  `json:"user"`
	SCIM        json.RawMessage     `json:"scim,omitempty"`      // the user with all attributes; none: not from an identity provider
	Attributes  []api.UserAttribute `json:"attributes,omitzero"` // as applications can get them
	Access      *api.UserAccess     `json:"access,omitempty"`
	Links       []api.Link          `json:"links,omitzero"`
	Credentials []api.Credentials   `json:"credentials"`
	Sessions    []api.PersonSession `json:"sessions,omitzero"`
	SignIns     []api.SignInRow     `json:"sign_ins"`
	Losses      []lossOfPerson      `json:"losses"`
	Audit       []api.AuditRow      `json:"audit"`
	SyncLog     []api.SyncRow       `json:"sync_log"`
}

type lossOfPerson struct {
	Loss string `json:"loss_id"`
	api.LossOfUser
}

func (c *client) heldAbout(ctx context.Context, organization, id string) (*heldAbout, error) {
	held, do := new(heldAbout), api.Do
	at := func(o api.Row) string { return pathOf(organization, o, id) }
	if err := c.call(ctx, http.MethodGet, at(do.GetUser.Row), nil, &held.User); err != nil {
		return nil, err
	}
	user := &held.User
	has := func(address string) bool {
		return slices.ContainsFunc(user.Emails, func(own string) bool { return strings.EqualFold(own, address) })
	}
	for _, ask := range []func() error{
		func() (err error) { held.origin, err = c.origin(ctx); return err },
		func() error { return c.scim(ctx, organization, "/Users/"+url.PathEscape(id), &held.SCIM) },
		func() error { return c.call(ctx, http.MethodGet, at(do.GetUserAccess.Row), nil, &held.Access) },
		func() (err error) {
			held.Attributes, err = every[api.UserAttribute](ctx, c, at(do.ListUserAttributes.Row), "attributes", nil, 0)
			return err
		},
		func() (err error) {
			held.Links, err = every[api.Link](ctx, c, at(do.ListUserLinks.Row), "links", nil, 0)
			return err
		},
		func() (err error) {
			held.Credentials, err = every[api.Credentials](ctx, c, at(do.ListCredentials.Row), "credentials", nil, 0)
			held.Credentials = slices.DeleteFunc(held.Credentials, func(c api.Credentials) bool { return !has(c.Email) })
			return err
		},
		func() (err error) {
			held.Sessions, err = every[api.PersonSession](ctx, c, at(do.ListSessions.Row), "sessions", url.Values{"user": {id}}, 0)
			held.Sessions = slices.DeleteFunc(held.Sessions, func(s api.PersonSession) bool { return s.Email != "" && !has(s.Email) })
			return err
		},
		func() (err error) {
			held.SignIns, err = rowsAbout(ctx, c, at(do.ListSignIns.Row), "sign_ins", user, func(r *api.SignInRow) (string, time.Time, bool) {
				if r.User == "" || r.Way == "break_glass" { // those act for the root user
					return r.ID, r.At, has(r.Email)
				}
				return r.ID, r.At, r.User == id
			})
			return err
		},
		func() (err error) {
			held.Audit, err = rowsAbout(ctx, c, at(do.ListAudit.Row), "audit", user, func(r *api.AuditRow) (string, time.Time, bool) {
				_, actor, _ := strings.Cut(r.Actor, ":")
				return r.ID, r.At, actor == id || r.Subject == id || has(actor) || has(r.Subject)
			})
			return err
		},
		func() (err error) {
			held.SyncLog, err = rowsAbout(ctx, c, at(do.ListSyncLog.Row), "sync_log", user, func(r *api.SyncRow) (string, time.Time, bool) {
				return r.ID, r.At, r.ResourceID == id || r.ResourceID == "" && strings.EqualFold(r.Name, user.UserName)
			})
			if err != nil {
				return err
			}
			return each(ctx, len(held.SyncLog), func(ctx context.Context, i int) error { // with its document
				row := &held.SyncLog[i]
				return there(c.call(ctx, http.MethodGet, pathOf(organization, do.GetSyncRow.Row, row.ID), nil, row))
			})
		},
		func() (err error) { held.Losses, err = c.lossesOf(ctx, organization, id); return err },
	} {
		if err := there(ask()); err != nil {
			return nil, err
		}
	}
	return held, nil
}

// rowsAbout gets the log rows about a person, newest first: by id, and by name and address for rows without an id. The region's search also
// matches similar names; those rows are left out.
func rowsAbout[T any](
	ctx context.Context, c *client, path, member string, user *api.UserWithGroups, about func(*T) (id string, at time.Time, theirs bool),
) ([]T, error) {
	all, known := []T{}, map[string]bool{}
	for _, name := range append([]string{user.ID, user.UserName}, user.Emails...) {
		if name == "" || known[name] {
			continue
		}
		known[name] = true
		rows, err := every[T](ctx, c, path, member, url.Values{"user": {name}}, 0)
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			if id, _, theirs := about(&row); theirs && !known[id] {
				known[id] = true
				all = append(all, row)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b T) int {
		_, at, _ := about(&a)
		_, other, _ := about(&b)
		return other.Compare(at)
	})
	return all, nil
}

// lossesOf gets what somebody lost.
func (c *client) lossesOf(ctx context.Context, organization, id string) ([]lossOfPerson, error) {
	all, err := every[api.Loss](ctx, c, pathOf(organization, api.Do.ListLosses.Row, ""), "losses", nil, 0)
	if err != nil {
		return nil, err
	}
	found := make([]lossOfPerson, len(all))
	err = each(ctx, len(all), func(ctx context.Context, i int) error {
		for page, err := range pages[api.LossOfUser](ctx, c, pathOf(organization, api.Do.GetLoss.Row, all[i].ID), "users", nil) {
			if err != nil {
				return there(err)
			}
			if at := slices.IndexFunc(page, func(u api.LossOfUser) bool { return u.ID == id }); at >= 0 {
				found[i] = lossOfPerson{all[i].ID, page[at]}
				break
			}
		}
		return nil
	})
	return slices.DeleteFunc(found, func(l lossOfPerson) bool { return l.Loss == "" }), err
}
