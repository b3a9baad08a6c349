package console

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/export"
	"domicile/internal/printable"
	"domicile/service/apischema"
	"domicile/service/ledger"
)

// ExportPage offers all of an organization's data as a ZIP file, which is served at the page's path plus ".zip".
var ExportPage = Page{
	Path: "/export", Title: "Export", Section: sectionSettings, File: "export", Requires: withReceivedValues{api.Do.GetSnapshot.Spec},
	Guide: "docs/customers/personal-data.md#export-data",
	Show:  func(req *Request) (any, error) { return req.URL("/export.zip"), nil },
	Tasks: []Task{{anyCaller{}, "Download all data: ZIP, GDPR, portability"}},
}

// exportUser sends the same file as "domicile user export".
func exportUser(req *Request) (Result, error) {
	data, err := export.CollectUser(ledger.WithSharedView(req), req.ExportSource(), req.Console.NewExportOrigin(), req.ID)
	if err != nil {
		return Result{}, err
	}
	content, err := printable.MarshalJSON(data, "")
	file := api.NewFileDownload("user-"+data.User.ID+".json", append(content, '\n'))
	return Result{JSONFile: &file}, err
}

// exportSource implements export.Source. It runs the operations in this process, with the permissions of the page's caller.
type exportSource struct{ req *Request }

// ExportSource returns the source from which exports read the organization.
func (req *Request) ExportSource() export.Source { return exportSource{req} }

// Get implements export.Source.
func (s exportSource) Get(ctx context.Context, o api.Spec, id string, query, out any) error {
	call := s.req.NewCall(id)
	operation, err := s.req.Console.Authorize(o, call)
	if err != nil {
		return err
	}
	encoded, err := json.Marshal(query)
	if err != nil {
		return err
	}
	result, err := operation.Run(ctx, call, func(in any) error { return json.Unmarshal(encoded, in) })
	if err != nil {
		return err
	}
	apischema.CompleteResult(result)
	if encoded, err = json.Marshal(result); err != nil {
		return err
	}
	return json.Unmarshal(encoded, out)
}

// GetSCIM implements export.Source.
func (s exportSource) GetSCIM(ctx context.Context, path string, out json.Unmarshaler) error {
	resp, err := api.Run(ctx, s.req.Console, api.Do.DryRunScim, s.req.NewCall(), api.ScimTrial{Method: http.MethodGet, Path: path})
	if err != nil {
		return err
	}
	if resp.Status == http.StatusNotFound { // for example, a user who was not provisioned
		return ledger.NotFoundError("resource", path)
	}
	if resp.Status != http.StatusOK {
		return fmt.Errorf("reading SCIM resources failed with status %d", resp.Status)
	}
	return json.Unmarshal(resp.Body, out)
}

// OpenSnapshot implements export.Source. Closing the reader stops the goroutine that writes the snapshot.
func (s exportSource) OpenSnapshot(ctx context.Context) (io.ReadCloser, error) {
	snapshot, err := api.Run(ctx, s.req.Console, api.Do.GetSnapshot, s.req.NewCall(), api.None{})
	if err != nil {
		return nil, err
	}
	r, w := io.Pipe()
	go func() { w.CloseWithError(snapshot.Write(ctx, w)) }()
	return r, nil
}

// IsNotFound implements export.Source.
func (exportSource) IsNotFound(err error) bool {
	return directory.KindOf(err) == directory.KindNotFound
}

// IsForbidden implements export.Source.
func (exportSource) IsForbidden(err error) bool {
	return directory.KindOf(err) == directory.KindForbidden
}
