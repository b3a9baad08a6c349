package cli

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"domicile/internal/api"
	"domicile/internal/textfile"
)

// maxEnvelope is the maximum length of an archive line in bytes. It matches the API's limit.
const maxEnvelope = 1 << 20

// readArchive calls the handler for each part of an archive, prints progress, and returns the archive's index.
func readArchive(cmd *cobra.Command, in io.Reader, handle func(part *api.Envelope) error) (index api.Envelope, err error) {
	counter, lastProgress := &countingReader{Reader: in}, time.Now()
	lines := bufio.NewScanner(textfile.NewDecoder(counter))
	lines.Buffer(nil, maxEnvelope)
	for n := 1; lines.Scan(); n++ {
		var e api.Envelope
		line := bytes.TrimSpace(lines.Bytes())
		switch {
		case len(line) == 0:
			continue
		case e.ParseJSON(line, json.Unmarshal) != nil || e.Format == 0:
			return index, errors.Join(fmt.Errorf("line %d is corrupt or truncated, or the file is not an organization archive", n), lines.Err())
		case e.Kind != api.EnvelopePart:
			return e, nil
		}
		if err := handle(&e); err != nil {
			return index, err
		}
		if time.Since(lastProgress) > time.Second {
			cmd.PrintErrf("  %d parts, %s\n", n, formatBytes(counter.size))
			lastProgress = time.Now()
		}
	}
	return index, errors.Join(errors.New("the archive index is missing because the file is truncated or is not an archive"), lines.Err())
}

// callForOrganization runs an API operation on the organization with the given ID.
func callForOrganization[In, Out any](
	ctx context.Context, c *client, o api.Operation[In, Out], id string, in any,
) (out Out, err error) {
	method, path, _ := strings.Cut(o.Spec.Endpoint(url.PathEscape(id), url.PathEscape(id)), " ")
	err = c.forOperation(o.Spec).call(ctx, method, path, in, &out)
	return out, err
}

// openArchive starts downloading the archive of an organization.
func (c *client) openArchive(ctx context.Context, id string, order api.ArchiveOrder) (io.ReadCloser, error) {
	_, path, _ := strings.Cut(api.Do.CreateArchive.Spec.Endpoint(id, ""), " ")
	// A destination may also hold outdated parts. A part that is left out of the list is merely downloaded again.
	order.Have = order.Have[:min(len(order.Have), api.MaxOmittedParts)]
	body, err := c.openStreamWithRequest(ctx, http.MethodPost, path, order)
	if err != nil {
		return nil, err
	}
	return streamedResponse{body}, nil
}

// uploadArchive uploads an archive, skipping the parts that the cluster already has. It returns the archive's index.
func (c *client) uploadArchive(cmd *cobra.Command, archive io.Reader) (api.Envelope, error) {
	uploads, ctx := errgroup.WithContext(cmd.Context())
	uploads.SetLimit(maxConcurrentUploads)
	var existing api.ArchiveParts
	index, err := readArchive(cmd, archive, func(part *api.Envelope) (err error) {
		if existing.Parts == nil {
			if existing, err = callForOrganization(ctx, c, api.Do.ListArchiveParts, part.Organization, nil); err != nil {
				return err
			}
			slices.Sort(existing.Parts)
		}
		if _, has := slices.BinarySearch(existing.Parts, part.Part); !has {
			uploads.Go(func() error { return c.call(ctx, http.MethodPost, api.Do.AddArchivePart.Spec.Path, part, nil) })
		}
		return ctx.Err()
	})
	if uploadErr := uploads.Wait(); uploadErr != nil {
		return index, uploadErr
	}
	return index, err
}

// importArchive checks an uploaded archive, and creates its organization if the archive is final or a test copy.
func (c *client) importArchive(ctx context.Context, index api.Envelope, slug string) (api.Arrival, error) {
	defer showWaitingMessage(c.progress, "the destination cluster to read the archive")()
	return callForOrganization(ctx, c, api.Do.ImportArchive, "", api.Import{Index: index, Slug: slug})
}

// maxConcurrentUploads limits how many archive parts are uploaded in parallel. It is kept low because uploads delay the
// writes of other organizations.
const maxConcurrentUploads = 2
