package apps

import (
	"net/url"
	"strings"

	"domicile/authserver"
)

// The supported values of response_mode.
const (
	modeQuery    = "query"
	modeFormPost = "form_post" // OAuth 2.0 Form Post Response Mode
)

// parseResponseMode parses the response_mode parameter.
func (r *request) parseResponseMode(mode string) *authserver.Error {
	switch {
	case mode == "" || mode == modeQuery:
		return nil
	case mode != modeFormPost:
		return authserver.NewError(authserver.CodeInvalidRequest, "response_mode must be %q or %q", modeQuery, modeFormPost)
	case originOf(r.Redirect) == "":
		return authserver.NewError(authserver.CodeInvalidRequest,
			"response_mode must be %q, because browsers cannot post a form to a custom scheme", modeQuery)
	}
	r.FormPost = true
	return nil
}

// buildResponse returns the destination of an authorization response. If the application chose form_post, it also returns
// the form to post there. The response echoes the application's state and identifies the issuer (RFC 9207 §2).
func (s *Service) buildResponse(r *request, values url.Values) (location string, form url.Values) {
	if r.State != "" {
		values.Set("state", r.State)
	}
	values.Set("iss", s.issuer)
	if r.FormPost {
		return r.Redirect, values
	}
	return withQuery(r.Redirect, values), nil
}

// withQuery appends query parameters to a registered URI. Registered URIs never have a fragment.
func withQuery(uri string, values url.Values) string {
	switch {
	case len(values) == 0:
		return uri
	case strings.HasSuffix(uri, "?"):
		return uri + values.Encode()
	case strings.Contains(uri, "?"):
		return uri + "&" + values.Encode()
	}
	return uri + "?" + values.Encode()
}

// withErrorRedirect sets the fields of e that deliver the error to the application, and returns e.
func (s *Service) withErrorRedirect(r *request, e *authserver.Error) *authserver.Error {
	e.Redirect, e.Form = s.buildResponse(r, url.Values{"error": {string(e.Code)}, "error_description": {e.Detail}})
	return e
}
