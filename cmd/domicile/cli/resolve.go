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

// argPlaceholder returns the placeholder that usage lines show for a path parameter.
func argPlaceholder(kind string) string {
	return cmp.Or(map[string]string{
		"application": "CLIENT-ID", "machine": "CLIENT-ID", "id": "NODE", "name": "DOMAIN", "role": "ROLE", "team": "TEAM",
		"urn": "URN", "user": userPlaceholder,
	}[kind], strings.ToUpper(kind)+"-ID")
}

// resolvePath returns an API client and the URL path of an operation. The args slice holds a name or ID for each path
// parameter. If the operation has both an organization path and a region-wide path, omitting the organization selects
// the region-wide one.
func (t *target) resolvePath(cmd *cobra.Command, o api.Spec, args []string) (c *client, path string, err error) {
	subpath, inOrganization := strings.CutPrefix(o.Path, api.OrganizationsPath+"/:id")
	subpath = strings.TrimPrefix(subpath, api.Base)
	path = api.Base
	switch {
	case inOrganization && len(args) > 0:
		c, path, err = t.clientForOrganization(cmd, args[0])
		args = args[1:]
	case t.owner != "":
		c, path, err = t.clientForOrganization(cmd, t.owner)
	default:
		c, err = t.client()
	}
	organization := path
	for part := range strings.SplitSeq(strings.TrimPrefix(subpath, "/"), "/") {
		kind, isParam := strings.CutPrefix(part, ":")
		switch {
		case err != nil:
			return nil, "", err
		case isParam:
			part, err = c.resolveID(cmd.Context(), o, organization, path, kind, args[0])
			part, args = url.PathEscape(part), args[1:]
		}
		path = strings.TrimSuffix(path+"/"+part, "/")
	}
	return c, path, err
}

// resolveID converts a command-line argument to the ID for a path parameter. User and team names are looked up at
// listPath. All other arguments are already IDs.
func (c *client) resolveID(ctx context.Context, o api.Spec, organization, listPath, kind, name string) (string, error) {
	name, _ = text.ParseName(name)
	switch {
	case kind == "user" && strings.HasSuffix(listPath, "/deleted-users"):
		return c.resolveUser(ctx, organization, name, deletedUsers)
	case kind == "user" && o.ID == api.Do.GetUser.Spec.ID:
		return c.resolveUser(ctx, organization, name, currentOrDeletedUsers)
	case kind == "user":
		return c.resolveUser(ctx, organization, name, currentUsers)
	case kind == "team":
		return resolveTeam(ctx, c, listPath, name)
	case name == "":
		return "", UsageErrorf("%s must not be empty", argPlaceholder(kind))
	}
	return name, nil
}

// runOperation runs an operation. The input is either a request body or a query of type url.Values. The response is decoded
// into out, unless out is nil.
func (t *target) runOperation(cmd *cobra.Command, o api.Spec, args []string, in, out any) error {
	c, path, err := t.resolvePath(cmd, o, args)
	if err != nil {
		return err
	}
	if query, isQuery := in.(url.Values); isQuery {
		path, in = path+"?"+query.Encode(), nil
	}
	if o.Slow {
		defer showWaitingMessage(t.progress, "the region to finish")()
	}
	return c.forOperation(o).call(cmd.Context(), o.Method, path, in, out)
}

// callOperation runs an operation and returns its decoded response.
func callOperation[In, Out any](
	t *target, cmd *cobra.Command, o api.Operation[In, Out], args []string, in any,
) (out Out, err error) {
	err = t.runOperation(cmd, o.Spec, args, in, &out)
	return out, err
}

// runOperationAndReport runs an operation, and prints the formatted message if it succeeds.
func (t *target) runOperationAndReport(
	cmd *cobra.Command, o api.Spec, args []string, in any, format string, values ...any,
) error {
	if err := t.runOperation(cmd, o, args, in, nil); err != nil {
		return err
	}
	return t.PrintResult(cmd.OutOrStdout(), format, values...)
}
