package apps

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/text"
)

// maxClaimedName limits the bytes of a client's name that are shown, so that the name cannot dominate the consent page.
const maxClaimedName = 60

// clientDocument holds the properties of a client ID metadata document that have an effect
// (draft-ietf-oauth-client-id-metadata-document). Logos and links are never loaded or shown.
type clientDocument struct {
	ID            string          `json:"client_id"`
	Name          string          `json:"client_name"`
	RedirectURIs  []string        `json:"redirect_uris"`
	GrantTypes    []string        `json:"grant_types"`
	ResponseTypes []string        `json:"response_types"`
	AuthMethod    string          `json:"token_endpoint_auth_method"`
	AuthMethods   []string        `json:"token_endpoint_auth_methods_supported"`
	Keys          *clientKeySet   `json:"jwks"`
	KeysURI       string          `json:"jwks_uri"`
	Secret        json.RawMessage `json:"client_secret"`
	SecretExpiry  json.RawMessage `json:"client_secret_expires_at"`
}

// listMethods returns the client's authentication methods.
func (d *clientDocument) listMethods() []string {
	if d.AuthMethods == nil {
		return []string{cmp.Or(d.AuthMethod, methodNone)}
	}
	return d.AuthMethods
}

// needsKey reports whether the client must authenticate with a client assertion.
func (d *clientDocument) needsKey() bool { return !slices.Contains(d.listMethods(), methodNone) }

// validateKeySource checks that the document has one source of keys (RFC 7591 §2).
func (d *clientDocument) validateKeySource() error {
	if (d.Keys == nil) == (d.KeysURI == "") {
		return errors.New("it must have either jwks or jwks_uri to use private_key_jwt")
	}
	return nil
}

// validate checks a document that was fetched from url. Users see the errors, so these never quote the document.
func (d *clientDocument) validate(url string) error {
	methods := d.listMethods()
	needsSecret := func(method string) bool { return strings.HasPrefix(method, "client_secret_") }
	switch {
	case d.ID != url:
		return errors.New("its client_id differs from its URL")
	case d.Secret != nil, d.SecretExpiry != nil, needsSecret(d.AuthMethod), slices.ContainsFunc(methods, needsSecret):
		return errors.New("it must not use a client secret")
	case !d.needsKey():
		return nil
	case !slices.Contains(methods, methodPrivateKey):
		return errors.New(`it must allow the token endpoint authentication method "none" or "private_key_jwt"`)
	}
	return d.validateKeySource()
}

// checkAuthorization checks that the document allows a code to be sent to the redirect URI. Its other URIs may be meant for
// other servers, so they need not be valid.
func (d *clientDocument) checkAuthorization(a *directory.Application, redirect string) error {
	excludes := func(list []string, value string) bool { return list != nil && !slices.Contains(list, value) }
	switch {
	case excludes(d.GrantTypes, grantCode), excludes(d.ResponseTypes, "code"):
		return authserver.NewError(authserver.CodeInvalidClient, "the client's metadata document does not allow authorization codes")
	case !a.IsRegisteredURI(d.RedirectURIs, redirect):
		return authserver.NewError(authserver.CodeInvalidRequest, "redirect_uri is not listed in the client's metadata document")
	case !directory.IsWebRedirectURI(redirect), strings.ContainsFunc(redirect+originOf(redirect), isUnsafeInURL):
		// The consent page must show the host that the browser will use, and no look-alike. originOf decodes the host's escapes.
		return authserver.NewError(authserver.CodeInvalidRequest,
			"redirect_uri must be an ASCII URL that uses https, or http on a loopback address")
	}
	return nil
}

// claimedName returns the client's name as one short line, without characters that hide or reorder text.
func (d *clientDocument) claimedName() string {
	words := strings.FieldsFunc(d.Name, func(r rune) bool { return text.IsInvisible(r) || unicode.IsControl(r) })
	return directory.Truncate(strings.Join(words, " "), maxClaimedName)
}

// loadDocument returns the valid document of a client that has a URL. It fails with an *authserver.Error whose Redirect
// field is empty.
func (s *Service) loadDocument(ctx context.Context, view *state.View, c client, maxAge time.Duration) (*clientDocument, error) {
	// The URL is the audience of the client's ID tokens, so an API with the same identifier might accept them.
	isTaken := c.URL == s.issuer
	for api := range view.APIs() {
		isTaken = isTaken || api.Identifier == c.URL
	}
	if isTaken {
		return nil, authserver.NewError(authserver.CodeInvalidClient, "client_id must differ from the issuer and from every API's identifier")
	}
	document, err := s.documents.load(ctx, c.fetchPattern(), c.URL, maxAge)
	switch {
	case isTransient(err):
		return nil, newDocumentError(authserver.CodeUnavailable, c, err)
	case err != nil:
		return nil, newDocumentError(authserver.CodeInvalidClient, c, err)
	}
	return document, nil
}

func newDocumentError(code authserver.Code, c client, cause error) *authserver.Error {
	return authserver.NewError(code, "the client's metadata document at %s cannot be used: %v", directory.DocumentHost(c.URL), cause)
}
