package httpapi

import (
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"net/url"

	"domicile/console"
	"domicile/fsm/directory"
	"domicile/internal/saml"
	"domicile/internal/ui"
)

// parseMultipartForm parses a multipart form into r.PostForm. It encodes each file in base64, as the API expects.
// Requests that are not multipart are left unchanged.
//
// A file that is too large is cut off after its limit, so that the page can show the error next to that field. If the file also
// exceeds the limit of the request body, all later fields are lost. Such a form is accepted only if it has named its action by
// then, so a form with fields after a file names its action last.
func parseMultipartForm(r *http.Request) error {
	parts, err := r.MultipartReader()
	if err != nil {
		return nil // not a multipart form
	}
	r.PostForm = url.Values{}
	isCutOff := false
	for {
		part, err := parts.NextPart()
		switch {
		case errors.Is(err, io.EOF), err != nil && isCutOff && r.PostForm.Has("do"):
			return nil
		case err != nil && isCutOff:
			return directory.Errorf(directory.KindTooLarge, "", "the file is too large. Go back, and choose another file")
		case err != nil:
			return bodyReadError(err)
		}
		if part.FileName() == "" { // the limit of the request body applies
			content, err := io.ReadAll(part)
			if err != nil {
				return bodyReadError(err)
			}
			r.PostForm.Add(part.FormName(), string(content))
			continue
		}
		limit := saml.MaxDocument
		if part.FormName() == "logo" {
			limit = ui.MaxLogo
		}
		content, err := io.ReadAll(io.LimitReader(part, int64(limit)+1))
		if err != nil {
			return bodyReadError(err)
		}
		r.PostForm.Add(part.FormName(), console.UploadPrefix+base64.StdEncoding.EncodeToString(content))
		isCutOff = len(content) > limit
	}
}
