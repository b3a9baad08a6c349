package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/export"
)

func newOrgExportCommand(t *target) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use: "export SLUG|ID", Short: "Export all of an organization's data to files", Args: ValidateArgs(cobra.ExactArgs(1)),
		Long:    "Exports all of an organization's data as JSON files, for example when a customer leaves. The export includes users,\ngroups, teams, settings and logs, but no secrets. index.json describes each file.\nThe directory must be new or empty. If the export fails, no files are left in the directory.",
		Example: "domicile org export acme --out acme",
	}
	cmd.Flags().StringVar(&dir, "out", "", "output directory (mode 0700; files are created with mode 0600)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if dir == "" {
			return UsageErrorf("--out DIR is required")
		}
		index := export.Index{Organization: args[0]}
		err := writeOutputDir(dir, func(out *outputDir) error {
			c, path, err := t.clientForOrganization(cmd, args[0])
			if err != nil {
				return err
			}
			c.enableBulkMode()
			if index.Origin, err = c.fetchExportOrigin(cmd.Context()); err != nil {
				return err
			}
			return export.Write(cmd.Context(), exportSource{c, path}, &index, out.create, cmd.ErrOrStderr())
		})
		if err != nil {
			return err
		}
		return t.print(cmd.OutOrStdout(), index, table{emptyText: formatExportSummary(&index, dir)})
	}
	return cmd
}

// exportSource implements export.Source with requests to the region's API.
type exportSource struct {
	client *client
	path   string // API path of the organization
}

func (s exportSource) Get(ctx context.Context, o api.Spec, id string, query, out any) error {
	path, values := operationPath(s.path, o, id), url.Values{}
	for _, field := range api.FieldsOf(reflect.TypeOf(query), nil) {
		if value := reflect.ValueOf(query).FieldByIndex(field.Index); !value.IsZero() {
			values.Set(field.Path, fmt.Sprint(value))
		}
	}
	if len(values) > 0 {
		path += "?" + values.Encode()
	}
	return s.client.call(ctx, http.MethodGet, path, nil, out)
}

func (s exportSource) GetSCIM(ctx context.Context, path string, out json.Unmarshaler) error {
	return s.client.getSCIM(ctx, s.path, path, out)
}

func (s exportSource) OpenSnapshot(ctx context.Context) (io.ReadCloser, error) {
	return s.client.openStream(ctx, operationPath(s.path, api.Do.GetSnapshot.Spec, ""))
}

func (exportSource) IsNotFound(err error) bool  { return errorStatus(err) == http.StatusNotFound }
func (exportSource) IsForbidden(err error) bool { return errorStatus(err) == http.StatusForbidden }

// formatExportSummary returns a one-line summary with the export directory and the row count of each non-empty list.
func formatExportSummary(i *export.Index, dir string) string {
	var counts []string
	for _, file := range i.Files {
		if file.Rows != nil && *file.Rows > 0 {
			counts = append(counts, strings.TrimSuffix(file.Name, ".json")+" "+strconv.Itoa(*file.Rows))
		}
	}
	return fmt.Sprintf("Exported %s to %s: %s", i.Organization, dir, strings.Join(counts, ", "))
}

// fetchExportOrigin reads the region's name and URL from its OpenAPI document, and returns them with the current time.
func (c *client) fetchExportOrigin(ctx context.Context) (export.Origin, error) {
	var document struct {
		Servers []struct{ URL, Description string }
	}
	o := export.Origin{Time: time.Now().UTC().Truncate(time.Second)}
	err := c.call(ctx, http.MethodGet, api.Do.Meta.GetOpenAPI.Spec.Path, nil, &document)
	for _, server := range document.Servers {
		o.Region, o.URL = server.Description, server.URL
	}
	return o, err
}

// operationPath returns the URL path of an operation, given an organization's API path and the ID of a resource in that
// organization.
func operationPath(organization string, o api.Spec, id string) string {
	_, path, _ := strings.Cut(o.Endpoint(strings.TrimPrefix(organization, api.OrganizationsPath+"/"), url.PathEscape(id)), " ")
	return path
}

// getSCIM sends a SCIM GET request through the dry-run endpoint, so that no SCIM token is needed. The response is the
// same one that the identity provider would receive.
func (c *client) getSCIM(ctx context.Context, organization, path string, out json.Unmarshaler) error {
	var resp api.ScimRehearsal
	req := api.ScimTrial{Method: http.MethodGet, Path: path}
	if err := c.call(ctx, http.MethodPost, operationPath(organization, api.Do.DryRunScim.Spec, ""), req, &resp); err != nil {
		return err
	}
	if resp.Status != http.StatusOK {
		apiErr := &apiError{Title: http.StatusText(resp.Status)}
		// Ignore the error, which occurs because SCIM encodes the status as a string. Only the detail is needed.
		_ = json.Unmarshal(resp.Body, apiErr)
		apiErr.Status = resp.Status
		return apiErr
	}
	if len(resp.Body) == 0 {
		return errors.New("the SCIM response is empty")
	}
	return out.UnmarshalJSON(resp.Body) // The body was validated as a part of the response.
}
