package httpapi

import (
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"net/url"

	"domicile/internal/ui"
)

// parseMultipartForm reads a form with files into PostForm, each file in base64 as the API takes it; any other request stays as it is. A file that is
// too large ends the form, so that the page can say so at its field: templates put files last.
func parseMultipartForm(r *http.Request) error {
	parts, err := r.MultipartReader()
	if err != nil {
		return nil //nolint:nilerr // it is another kind of form
	}
	r.PostForm = url.Values{}
	for {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return bodyReadError(err)
		}
		content, err := io.ReadAll(io.LimitReader(part, ui.MaxLogo+1))
		if err != nil {
			return bodyReadError(err)
		}
		value := string(content)
		if part.FileName() != "" {
			value = "data:;base64," + base64.StdEncoding.EncodeToString(content)
		}
		if r.PostForm.Add(part.FormName(), value); len(content) > ui.MaxLogo {
			return nil
		}
	}
}
