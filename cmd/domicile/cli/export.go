package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

// noFile says why an operation that shows something of an organization has no file in an export.
var noFile = map[string]string{
	api.Do.ExportAudit.ID:        "audit.json has its entries",
	api.Do.GetUser.ID:            "users.json has all of it",
	api.Do.GetSnapshot.ID:        "users.json and groups.json have what it tells of people",
	api.Do.ListUserLinks.ID:      "links.json has them",
	api.Do.ListUserAttributes.ID: "scim-users.json has them",
	api.Do.ExplainUserAccess.ID:  "follows from users.json and access.json",
	api.Do.GetEventSource.ID:     "is about the feed; the region holds nothing of it",

	api.Do.ListOrganizationKeyDescendants.ID: "keys.json and setup-links.json have them",

	api.Do.GetTeam.ID:                inList,
	api.Do.GetDomain.ID:              inList,
	api.Do.GetSchema.ID:              inList,
	api.Do.GetWebhook.ID:             inList,
	api.Do.GetScimClient.ID:          inList,
	api.Do.GetConnection.ID:          inList,
	api.Do.GetConnectionRequest.ID:   inList,
	api.Do.SaveAudit.ID:              asSheet,
	api.Do.SaveSignIns.ID:            asSheet,
	api.Do.SaveSyncLog.ID:            asSheet,
	api.Do.ListEvents.ID:             "tells applications of changes for some days; the logs have who made them",
	api.Do.GetConnectionSetup.ID:     "is about a connection that is not there yet",
	api.Do.CheckConnectionRequest.ID: "asks the identity provider; the region holds nothing of it",
}

const (
	inList  = "the list has all of it"
	asSheet = "has the rows of the log for a spreadsheet"
)

// inRows are the operations that return the details that a list omits, by the id of the list.
var inRows = map[string]api.Row{
	api.Do.ListUsers.ID: api.Do.GetUserAccess.Row, api.Do.ListTeams.ID: api.Do.ListTeamMembers.Row,
	api.Do.ListLosses.ID: api.Do.GetLoss.Row, api.Do.ListSyncLog.ID: api.Do.GetSyncRow.Row,
}

// fileOf returns the export's file name for an operation, derived from its API path; "" if it has no file.
func fileOf(o api.Row) string {
	below, owned := strings.CutPrefix(o.Path, api.OrganizationsPath+"/:id")
	if !owned || o.Method != http.MethodGet || strings.Contains(below, ":") || noFile[o.ID] != "" {
		return ""
	}
	return cmp.Or(strings.ReplaceAll(strings.TrimPrefix(below, "/"), "/", "-"), "organization") + ".json"
}

func newOrgExportCommand(t *target) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use: "export SLUG|ID", Short: "Write all that the region holds of an organization to files", Args: Arguments(cobra.ExactArgs(1)),
		Long: "Writes all that the region holds of an organization as JSON files, for a customer who leaves: people, groups, teams, settings\n" +
			"and logs, but no secrets. index.json says what each file has. The directory must be new or empty, and stays so if the\n" +
			"export breaks off.",
		Example: "domicile org export acme --out acme",
	}
	cmd.Flags().StringVar(&dir, "out", "", "directory to write (mode 0700, its files 0600)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if dir == "" {
			return Usagef("say where to: --out DIR")
		}
		e := export{notes: cmd.ErrOrStderr(), told: time.Now(), index: exportIndex{Organization: args[0]}}
		err := writeFolder(dir, func(to *folder) error {
			c, path, err := t.organization(cmd, args[0])
			if err != nil {
				return err
			}
			c.forMany()
			e.client, e.path, e.to = c, path, to
			return e.run(cmd.Context())
		})
		if err != nil {
			return err
		}
		return t.print(cmd.OutOrStdout(), e.index, table{none: e.index.summary(dir)})
	}
	return cmd
}

// export writes an organization to files.
type export struct {
	*client
	path  string // of the organization
	to    *folder
	index exportIndex
	notes io.Writer
	told  time.Time // when the last note was written

	places
}

// exportIndex says what an export has.
type exportIndex struct {
	origin
	Organization string         `json:"organization"`
	Files        []exportedFile `json:"files"`
}

type exportedFile struct {
	Name     string `json:"file"`
	Contents string `json:"contents"`
	Rows     *int   `json:"rows,omitempty"` // nil: it has no list
}

// summary returns one line with the location of the export and the counts.
func (i *exportIndex) summary(dir string) string {
	var counts []string
	for _, file := range i.Files {
		if file.Rows != nil && *file.Rows > 0 {
			counts = append(counts, strings.TrimSuffix(file.Name, ".json")+" "+strconv.Itoa(*file.Rows))
		}
	}
	return fmt.Sprintf("%s is in %s: %s", i.Organization, dir, strings.Join(counts, ", "))
}

// origin is the region that data comes from, and the time.
type origin struct {
	Region string    `json:"region"`
	URL    string    `json:"region_url"`
	Time   time.Time `json:"exported_at"`
}

// origin asks the region for its name and address.
func (c *client) origin(ctx context.Context) (origin, error) {
	var document struct {
		Servers []struct{ URL, Description string }
	}
	o := origin{Time: time.Now().UTC().Truncate(time.Second)}
	err := c.call(ctx, http.MethodGet, api.Do.Meta.GetOpenAPI.Path, nil, &document)
	for _, server := range document.Servers {
		o.Region, o.URL = server.Description, server.URL
	}
	return o, err
}

func (e *export) run(ctx context.Context) (err error) {
	if e.index.origin, err = e.origin(ctx); err != nil {
		return err
	}
	if e.places, err = e.placesIn(ctx, e.path); err != nil {
		return err
	}
	for _, o := range api.Rows() {
		file := exportedFile{Name: fileOf(o)}
		if file.Name == "" {
			continue
		}
		_, file.Contents, _ = strings.Cut(strings.Replace(o.Summary, "an organization", "the organization", 1), " ") // without the verb
		if path := pathOf(e.path, o, ""); strings.HasPrefix(o.ID, "list") {
			err = e.list(ctx, file, o, pages[object](ctx, e.client, path, listIn(o.Out), nil))
		} else {
			err = e.one(ctx, file, path)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", file.Name, err)
		}
	}
	for _, kind := range []string{"Users", "Groups"} {
		what := strings.ToLower(kind)
		file := exportedFile{Name: "scim-" + what + ".json", Contents: what + " as the identity provider sent them, with all attributes but memberships (RFC 7643)"}
		if err := e.list(ctx, file, api.Row{}, provisioned(ctx, e.client, e.path, kind)); err != nil {
			return fmt.Errorf("%s: %w", file.Name, err)
		}
	}
	return e.write("index.json", e.index)
}

// pathOf returns an operation's path for an organization and a resource in it.
func pathOf(organization string, o api.Row, id string) string {
	_, path, _ := strings.Cut(o.Address(strings.TrimPrefix(organization, api.OrganizationsPath+"/"), url.PathEscape(id)), " ")
	return path
}

// one writes a response that is not a list.
func (e *export) one(ctx context.Context, file exportedFile, path string) error {
	var answer json.RawMessage
	if err := e.call(ctx, http.MethodGet, path, nil, &answer); err != nil {
		return err
	}
	e.index.Files = append(e.index.Files, file)
	return e.write(file.Name, answer)
}

func (e *export) write(name string, value any) error {
	to, err := e.to.create(name)
	if err != nil {
		return err
	}
	return printJSON(to, value)
}

// list writes the rows of a list as they arrive, each with the details that the list omits.
func (e *export) list(ctx context.Context, file exportedFile, o api.Row, all iter.Seq2[[]object, error]) error {
	to, err := e.to.create(file.Name)
	if err != nil {
		return err
	}
	w, rows, before, end := bufio.NewWriter(to), 0, "[", "[]\n"
	for page, err := range all {
		if err == nil {
			err = each(ctx, len(page), func(ctx context.Context, i int) (err error) {
				page[i], err = e.whole(ctx, o, page[i])
				return err
			})
		}
		if err != nil {
			return err
		}
		for _, row := range page {
			_, _ = w.WriteString(before + "\n  ")
			if err := e.row(ctx, w, o, row); err != nil {
				return err
			}
			before, end = ",", "\n]\n"
		}
		if rows += len(page); time.Since(e.told) > 10*time.Second {
			e.told = time.Now()
			fmt.Fprintf(e.notes, "%s: %d so far\n", file.Name, rows)
		}
	}
	_, _ = w.WriteString(end)
	file.Rows = &rows
	e.index.Files = append(e.index.Files, file)
	return w.Flush()
}

// whole adds the details that the list omits to a row.
func (e *export) whole(ctx context.Context, list api.Row, row object) (object, error) {
	id := row.text("id")
	_, more := inRows[list.ID]
	switch list.ID {
	case api.Do.ListGroups.ID:
		more = true
	case api.Do.ListUsers.ID:
		var err error
		if row, err = row.with(e.users[id]); err != nil {
			return nil, err
		}
		role := row.text("role")
		more = role != "" && role != "member" || row.text("roles") != "" // the default role needs no explanation
	}
	if !more {
		return row, nil
	}
	rest, err := e.rest(ctx, list, id, "")
	if err != nil {
		return nil, err
	}
	return row.with(rest)
}

// rest returns the details of a row, or nothing if it was deleted meanwhile. They end with a list that may have more pages.
func (e *export) rest(ctx context.Context, list api.Row, id, page string) (rest object, err error) {
	if list.ID == api.Do.ListGroups.ID {
		return rest.with(e.membersOf(id, page))
	}
	query := url.Values{"page_size": {"200"}, "page_token": {page}}
	err = e.call(ctx, http.MethodGet, pathOf(e.path, inRows[list.ID], id)+"?"+query.Encode(), nil, &rest)
	return rest, there(err)
}

// row writes a row, with all pages of the list at its end.
func (e *export) row(ctx context.Context, w *bufio.Writer, list api.Row, row object) error {
	const token, end = "next_page_token", "\n    ]\n  }"
	next := row.text(token)
	row = row.without(token)
	text, err := legible(row, "  ")
	if err != nil || next == "" {
		_, _ = w.Write(text)
		return err
	}
	_, _ = w.Write(bytes.TrimSuffix(text, []byte(end)))
	for next != "" {
		rest, err := e.rest(ctx, list, row.text("id"), next)
		if err != nil {
			return err
		}
		var page []json.RawMessage
		if err := json.Unmarshal([]byte(cmp.Or(rest.text(row[len(row)-1].name), "[]")), &page); err != nil {
			return err
		}
		for _, one := range page {
			text, err := legible(one, "      ")
			if err != nil {
				return err
			}
			_, _ = w.WriteString(",\n      ")
			_, _ = w.Write(text)
		}
		next = rest.text(token)
	}
	_, err = w.WriteString(end)
	return err
}

// scim runs a SCIM read as a dry run, which returns the response that the identity provider would get, and needs no SCIM token.
func (c *client) scim(ctx context.Context, organization, path string, out any) error {
	var answer api.ScimRehearsal
	trial := api.ScimTrial{Method: http.MethodGet, Path: path}
	if err := c.call(ctx, http.MethodPost, pathOf(organization, api.Do.DryRunScim.Row, ""), trial, &answer); err != nil {
		return err
	}
	if answer.Status != http.StatusOK {
		refused := &apiError{Title: http.StatusText(answer.Status)}
		_ = json.Unmarshal(answer.Body, refused) // its detail; the status is a text there
		refused.Status = answer.Status
		return refused
	}
	return json.Unmarshal(answer.Body, out)
}

// provisioned yields an organization's users or groups page by page, in SCIM format.
func provisioned(ctx context.Context, c *client, organization, kind string) iter.Seq2[[]object, error] {
	return func(yield func([]object, error) bool) {
		query := url.Values{"count": {"200"}, "cursor": {""}, "excludedAttributes": {"groups,members"}} // other files have them
		for more := true; more; more = query.Get("cursor") != "" {
			var page struct {
				Resources  []object
				NextCursor string
			}
			err := c.scim(ctx, organization, "/"+kind+"?"+query.Encode(), &page)
			if !yield(page.Resources, err) || err != nil {
				return
			}
			query.Set("cursor", page.NextCursor)
		}
	}
}
