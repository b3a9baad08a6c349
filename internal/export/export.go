package export

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"net/url"
	"strings"
	"time"

	"domicile/internal/api"
	"domicile/internal/printable"
)

// Source reads one organization through the operations of the API. It must be safe for concurrent use.
type Source interface {
	// Get runs a read operation, and decodes its JSON response into out. The ID is that of a resource in the
	// organization, if the operation needs one. The query is a struct with some or all of the operation's parameters.
	Get(ctx context.Context, o api.Spec, id string, query, out any) error
	// GetSCIM is like Get for a path below the organization's SCIM base URL. It passes only valid JSON to out.
	GetSCIM(ctx context.Context, path string, out json.Unmarshaler) error
	// OpenSnapshot returns the response of api.Do.GetSnapshot.
	OpenSnapshot(ctx context.Context) (io.ReadCloser, error)
	IsNotFound(err error) bool
	IsForbidden(err error) bool
}

// Concurrency is the maximum number of concurrent calls to a Source.
const Concurrency = 8

const pageSize = 200

// Index describes the contents of an export. It is written to index.json.
type Index struct {
	Origin
	Organization string   `json:"organization"`
	Files        []File   `json:"files"`
	Omitted      []string `json:"omitted,omitempty"` // files that the caller could not read
}

// Origin records the region and time of an export.
type Origin struct {
	Region string    `json:"region"`
	URL    string    `json:"region_url"`
	Time   time.Time `json:"exported_at"`
}

// File describes one file of an export.
type File struct {
	Name     string `json:"file"`
	Contents string `json:"contents"`
	Rows     *int   `json:"rows,omitempty"` // nil if the file is not a list
}

// Write exports an organization, and adds its files to the index. It finishes each file before it creates the next one.
// Warnings and the progress of long lists go to the progress writer.
func Write(
	ctx context.Context, source Source, index *Index, create func(name string) (io.Writer, error), progress io.Writer,
) error {
	e := exporter{source: source, create: create, index: index, progress: progress, lastProgress: time.Now()}
	return e.run(ctx)
}

// exporter holds the state of one export.
type exporter struct {
	source       Source
	create       func(name string) (io.Writer, error)
	index        *Index
	progress     io.Writer
	lastProgress time.Time // when progress was last printed

	memberships
}

func (e *exporter) run(ctx context.Context) (err error) {
	if e.memberships, err = fetchMemberships(ctx, e.source); err != nil {
		return err
	}
	for _, o := range api.Specs() {
		file := File{Name: fileName(o)}
		if file.Name == "" || (optionalOperations[o.ID] && e.skipIfUnreadable(ctx, o, file.Name)) {
			continue
		}
		// Use the operation's summary, without its leading verb, as the file's description.
		_, file.Contents, _ = strings.Cut(strings.Replace(o.Summary, "an organization", "the organization", 1), " ")
		if strings.HasPrefix(o.ID, "list") {
			err = e.writeList(ctx, file, o, e.listPages(ctx, o))
		} else {
			err = e.writeResource(ctx, file, o)
		}
		if o.ID == api.Do.GetGoogleSync.Spec.ID && e.source.IsNotFound(err) {
			continue // The organization is not connected.
		}
		if err != nil {
			return fmt.Errorf("%s: %w", file.Name, err)
		}
	}
	for _, kind := range []string{"Users", "Groups"} {
		name := strings.ToLower(kind)
		file := File{
			Name:     "scim-" + name + ".json",
			Contents: name + " as sent by the identity provider, with all attributes except memberships (RFC 7643)",
		}
		if err := e.writeList(ctx, file, api.Spec{}, e.scimPages(ctx, kind)); err != nil {
			return fmt.Errorf("%s: %w", file.Name, err)
		}
	}
	return e.writeJSON("index.json", e.index)
}

// skipIfUnreadable reports whether the caller cannot run an operation, and records that if so. This keeps exports
// working with an API key that is older than the operation.
func (e *exporter) skipIfUnreadable(ctx context.Context, o api.Spec, name string) bool {
	err := e.source.Get(ctx, o, "", api.Paging{}, new(json.RawMessage))
	skip := e.source.IsForbidden(err) || e.source.IsNotFound(err)
	if skip {
		e.index.Omitted = append(e.index.Omitted, name)
		fmt.Fprintf(e.progress, "Warning: %s is not exported: %v\n", name, err)
	}
	return skip
}

// writeResource fetches a single resource and writes it to a file.
func (e *exporter) writeResource(ctx context.Context, file File, o api.Spec) error {
	var resp json.RawMessage
	if err := e.source.Get(ctx, o, "", api.Paging{}, &resp); err != nil {
		return err
	}
	e.index.Files = append(e.index.Files, file)
	return e.writeJSON(file.Name, resp)
}

func (e *exporter) writeJSON(name string, value any) error {
	w, err := e.create(name)
	if err != nil {
		return err
	}
	data, err := printable.MarshalJSON(value, "")
	if err != nil {
		return err
	}
	_, err = w.Write(append(data, '\n'))
	return err
}

// writeList streams the rows of a list to a file.
func (e *exporter) writeList(ctx context.Context, file File, o api.Spec, all iter.Seq2[[]orderedObject, error]) error {
	out, err := e.create(file.Name)
	if err != nil {
		return err
	}
	w := bufio.NewWriterSize(out, 256<<10)
	rows := 0
	separator := "["
	end := "[]\n"
	for page, err := range all {
		if err != nil {
			return err
		}
		for _, row := range page {
			_, _ = w.WriteString(separator + "\n  ")
			if err := e.writeRow(ctx, w, o, row); err != nil {
				return err
			}
			separator, end = ",", "\n]\n"
		}
		if rows += len(page); time.Since(e.lastProgress) > 10*time.Second {
			e.lastProgress = time.Now()
			fmt.Fprintf(e.progress, "%s: %d so far\n", file.Name, rows)
		}
	}
	_, _ = w.WriteString(end)
	file.Rows = &rows
	e.index.Files = append(e.index.Files, file)
	return w.Flush()
}

// addDetailsToPage adds the details to each row. It fetches them concurrently, because each row may need a request.
func (e *exporter) addDetailsToPage(ctx context.Context, list api.Spec, page []orderedObject) error {
	return runConcurrently(ctx, len(page), func(ctx context.Context, i int) (err error) {
		page[i], err = e.addDetails(ctx, list, page[i])
		return err
	})
}

// addDetails returns the row with the details that the list response omits.
func (e *exporter) addDetails(ctx context.Context, list api.Spec, row orderedObject) (orderedObject, error) {
	id := row.getString("id")
	_, needsDetails := detailOperations[list.ID]
	switch list.ID {
	case api.Do.ListGroups.Spec.ID:
		needsDetails = true
	case api.Do.ListUsers.Spec.ID:
		memberships, err := toObject(e.users[id])
		if err != nil {
			return nil, err
		}
		row = row.mergedWith(memberships)
		if access := row.getString("access"); access != "" {
			details, err := toObject(json.RawMessage(access))
			return row.without("access").mergedWith(details), err
		}
		role := row.getString("role")
		// A user who has only the default role needs no details.
		needsDetails = role != "" && role != "member" || row.getString("roles") != ""
	}
	if !needsDetails {
		return row, nil
	}
	details, err := e.fetchDetails(ctx, list, id, "")
	return row.mergedWith(details), err
}

// fetchDetails returns the details of a row, or an empty object if the resource was deleted after it was listed. The
// last field of the details is a list, which may be paginated.
func (e *exporter) fetchDetails(ctx context.Context, list api.Spec, id, page string) (rest orderedObject, err error) {
	if list.ID == api.Do.ListGroups.Spec.ID {
		return toObject(e.membersPage(id, page))
	}
	err = e.source.Get(ctx, detailOperations[list.ID], id, api.Paging{PageSize: pageSize, PageToken: page}, &rest)
	if e.source.IsNotFound(err) {
		return nil, nil
	}
	return rest, err
}

// writeRow writes one row. If the row ends with a paginated list, writeRow fetches and appends the remaining pages.
func (e *exporter) writeRow(ctx context.Context, w *bufio.Writer, list api.Spec, row orderedObject) error {
	const token, end = "next_page_token", "\n    ]\n  }"
	next := row.getString(token)
	row = row.without(token)
	data := row.appendTo(w.AvailableBuffer())
	if next == "" {
		_, err := w.Write(data)
		return err
	}
	_, _ = w.Write(bytes.TrimSuffix(data, []byte(end)))
	for next != "" {
		details, err := e.fetchDetails(ctx, list, row.getString("id"), next)
		if err != nil {
			return err
		}
		var page []json.RawMessage
		if err := json.Unmarshal([]byte(cmp.Or(details.getString(row[len(row)-1].name), "[]")), &page); err != nil {
			return err
		}
		for _, item := range page {
			_, _ = w.WriteString(",\n      ")
			_, _ = w.Write(printable.AppendJSON(w.AvailableBuffer(), string(item), "      "))
		}
		next = details.getString(token)
	}
	_, err := w.WriteString(end)
	return err
}

// listPages returns an iterator over the pages of a list, with the details of each row.
func (e *exporter) listPages(ctx context.Context, o api.Spec) iter.Seq2[[]orderedObject, error] {
	return func(yield func([]orderedObject, error) bool) {
		paging := api.Paging{PageSize: pageSize}
		for more := true; more; more = paging.PageToken != "" {
			var rows []orderedObject
			page, detailed, err := e.fetchPage(ctx, o, paging)
			if err == nil {
				rows, err = parseRows(page.getValue(api.ListFieldName(o.Out)))
			}
			if err == nil && (!detailed || o.ID == api.Do.ListUsers.Spec.ID) { // users also need their memberships
				err = e.addDetailsToPage(ctx, o, rows)
			}
			if !yield(rows, err) || err != nil {
				return
			}
			paging.PageToken = page.getString("next_page_token")
		}
	}
}

// fetchPage returns one page of a list, and reports whether it includes the details of its rows. If the request for the
// details fails, fetchPage requests the page without them, because they can make a response too large. The next page
// tries again, because it may be smaller.
func (e *exporter) fetchPage(ctx context.Context, o api.Spec, paging api.Paging) (page orderedObject, detailed bool, err error) {
	if query := queryWithDetails(o, paging); query != nil && e.source.Get(ctx, o, "", query, &page) == nil {
		return page, true, nil
	}
	page = nil
	err = e.source.Get(ctx, o, "", paging, &page)
	return page, false, err
}

// scimPages returns an iterator over the pages of an organization's users or groups in SCIM format.
func (e *exporter) scimPages(ctx context.Context, kind string) iter.Seq2[[]orderedObject, error] {
	return func(yield func([]orderedObject, error) bool) {
		// Exclude memberships, because they are exported to other files.
		query := url.Values{"count": {"200"}, "cursor": {""}, "excludedAttributes": {"groups,members"}}
		for more := true; more; more = query.Get("cursor") != "" {
			var page orderedObject
			var rows []orderedObject
			err := e.source.GetSCIM(ctx, "/"+kind+"?"+query.Encode(), &page)
			if err == nil {
				rows, err = parseRows(cmp.Or(page.getValue("Resources"), "[]"))
			}
			if !yield(rows, err) || err != nil {
				return
			}
			query.Set("cursor", page.getString("nextCursor"))
		}
	}
}
