package authserver

import (
	"encoding/base64"
	"errors"
	"net/url"
	"strings"
)

// Request is a form that a client has posted. It has not been validated yet.
type Request struct {
	Authorization string     // value of the Authorization header
	Form          url.Values // body parameters only; credentials must not be in the URL (RFC 6749 §2.3.1)
}

// RejectDuplicateParams returns an error if a parameter occurs more than once (RFC 6749 §3.1, §3.2).
func RejectDuplicateParams(values url.Values) error {
	for name, list := range values {
		if len(list) > 1 {
			return NewError(CodeInvalidRequest, "parameter %s must not be repeated", name)
		}
	}
	return nil
}

// SelectParams returns the parameters with the given names. As RFC 6749 §3.1 and §3.2 require, it treats a parameter
// without a value as absent, ignores unknown parameters, and rejects a known parameter that is repeated.
func SelectParams(values url.Values, names ...string) (url.Values, error) {
	selected := make(url.Values, len(names))
	for _, name := range names {
		for _, value := range values[name] {
			if value != "" {
				selected.Add(name, value)
			}
		}
	}
	return selected, RejectDuplicateParams(selected)
}

// RequireParams returns an invalid_request error for the first of the named parameters that has no value.
func RequireParams(values url.Values, names ...string) error {
	for _, name := range names {
		if values.Get(name) == "" {
			return NewError(CodeInvalidRequest, "%s is required", name)
		}
	}
	return nil
}

// ClientCredentials returns the unverified client ID and secret. A client may use either client_secret_basic or
// client_secret_post (RFC 6749 §2.3.1), but not both. A public client has no secret.
func (r *Request) ClientCredentials() (id, secret string, err error) {
	formID := r.Form.Get("client_id")
	if r.Authorization == "" {
		return formID, r.Form.Get("client_secret"), nil
	}
	id, secret, ok := parseBasicAuth(r.Authorization)
	switch {
	case !ok:
		return "", "", NewError(CodeInvalidClient,
			"the Authorization header must use the Basic scheme with the base64-encoded client ID and secret")
	case r.Form.Get("client_secret") != "":
		return "", "", NewError(CodeInvalidRequest,
			"the client secret must be sent in either the Authorization header or the client_secret parameter, but not both")
	case formID != "" && formID != id:
		return "", "", NewError(CodeInvalidRequest, "client_id does not match the client ID in the Authorization header")
	}
	return id, secret, nil
}

// NewInvalidClientError returns the error for a failed client authentication. It deliberately does not reveal whether
// the ID or the secret was wrong.
func NewInvalidClientError() *Error {
	return NewError(CodeInvalidClient, "invalid client ID or secret")
}

// parseBasicAuth parses an Authorization header (RFC 7617) whose parts are form-encoded (RFC 6749 §2.3.1). Encoding
// does not change our IDs and secrets, so clients that forget to encode them still work.
func parseBasicAuth(authorization string) (id, secret string, ok bool) {
	scheme, encoded, _ := strings.Cut(authorization, " ")
	raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(encoded))
	user, password, found := strings.Cut(string(raw), ":")
	if err != nil || !found || !strings.EqualFold(scheme, "Basic") {
		return "", "", false
	}
	id, errID := url.QueryUnescape(user)
	secret, errSecret := url.QueryUnescape(password)
	return id, secret, errors.Join(errID, errSecret) == nil
}
