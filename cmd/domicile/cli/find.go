package cli

import (
	"cmp"
	"context"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/text"
)

// called has the names of path parameters in usage texts.
func called(kind string) string {
	return cmp.Or(map[string]string{
		"application": "CLIENT-ID", "id": "NODE", "name": "DOMAIN", "role": "ROLE", "team": "TEAM", "urn": "URN", "user": calledSo,
	}[kind], strings.ToUpper(kind)+"-ID")
}

// find resolves the path of an operation; args are the names or ids of its path parameters. If the operation exists for both organizations and
// the region, omitting the organization selects the region.
func (t *target) find(cmd *cobra.Command, o api.Row, args []string) (c *client, path string, err error) {
	below, owned := strings.CutPrefix(o.Path, api.OrganizationsPath+"/:id")
	below = strings.TrimPrefix(below, api.Base)
	path = api.Base
	switch {
	case owned && len(args) > 0:
		c, path, err = t.organization(cmd, args[0])
		args = args[1:]
	case t.owner != "":
		c, path, err = t.organization(cmd, t.owner)
	default:
		c, err = t.client()
	}
	organization := path
	for part := range strings.SplitSeq(strings.TrimPrefix(below, "/"), "/") {
		kind, named := strings.CutPrefix(part, ":")
		switch {
		case err != nil:
			return nil, "", err
		case named:
			part, err = c.id(cmd.Context(), o, organization, path, kind, args[0])
			part, args = url.PathEscape(part), args[1:]
		}
		path = strings.TrimSuffix(path+"/"+part, "/")
	}
	return c, path, err
}

// id resolves a name to an id by searching a list: teams and users have names.
func (c *client) id(ctx context.Context, o api.Row, organization, list, kind, name string) (string, error) {
	name, _ = text.Name(name)
	switch {
	case kind == "user" && strings.HasSuffix(list, "/deleted-users"):
		return c.user(ctx, organization, name, deleted)
	case kind == "user" && o.ID == api.Do.GetUser.ID:
		return c.user(ctx, organization, name, presentOrDeleted)
	case kind == "user":
		return c.user(ctx, organization, name, present)
	case kind == "team":
		return findTeam(ctx, c, list, name)
	case name == "":
		return "", Usagef("%s is empty", called(kind))
	}
	return name, nil
}

// send runs an operation: in is a body or a query, and the response is decoded into out, if there is one.
func (t *target) send(cmd *cobra.Command, o api.Row, args []string, in, out any) error {
	c, path, err := t.find(cmd, o, args)
	if err != nil {
		return err
	}
	if query, isQuery := in.(url.Values); isQuery {
		path, in = path+"?"+query.Encode(), nil
	}
	return c.call(cmd.Context(), o.Method, path, in, out)
}

// call is send for an operation whose response is returned unchanged.
func call[In, Out any](t *target, cmd *cobra.Command, o api.Operation[In, Out], args []string, in any) (out Out, err error) {
	err = t.send(cmd, o.Row, args, in, &out)
	return out, err
}

// do is send for a command that says what was done.
func (t *target) do(cmd *cobra.Command, o api.Row, args []string, in any, said string, values ...any) error {
	if err := t.send(cmd, o, args, in, nil); err != nil {
		return err
	}
	return t.Done(cmd.OutOrStdout(), said, values...)
}
