package apps

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"net/url"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4"
	josejson "github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// This file authenticates clients with private_key_jwt (RFC 7523 §2.2 and §3).

const (
	methodNone       = "none"
	methodPrivateKey = "private_key_jwt"

	paramClientAssertion     = "client_assertion"
	paramClientAssertionType = "client_assertion_type"
	clientAssertionType      = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"

	maxClientAssertionBytes = 8 << 10
	// maxClientAssertionLifetime limits how long the ledger must remember an assertion.
	maxClientAssertionLifetime = time.Hour
	clientClockDrift           = time.Minute
)

var clientAssertionAlgorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// clientAssertion is a well-formed JWT whose signature and claims may be invalid.
type clientAssertion struct {
	jwt.Claims
	signed *jose.JSONWebSignature
}

func parseClientAssertion(raw string) (*clientAssertion, bool) {
	if len(raw) > maxClientAssertionBytes {
		return nil, false
	}
	signed, err := jose.ParseSignedCompact(raw, clientAssertionAlgorithms)
	if err != nil {
		return nil, false
	}
	a := &clientAssertion{signed: signed}
	// Unlike encoding/json, this decoder rejects duplicate names, and matches their case.
	return a, josejson.Unmarshal(signed.UnsafePayloadWithoutVerification(), &a.Claims) == nil
}

// identifyByAssertion returns the client that a request with a client assertion names. Its client_id is optional (RFC 7521 §4.2).
func identifyByAssertion(view *state.View, form url.Values, id, secret string) (client, error) {
	assertion, ok := parseClientAssertion(form.Get(paramClientAssertion))
	switch {
	case secret != "":
		return client{}, authserver.NewError(authserver.CodeInvalidRequest, "a client must not send both a secret and a client assertion")
	case form.Get(paramClientAssertionType) != clientAssertionType:
		return client{}, authserver.NewError(authserver.CodeInvalidClient, "client_assertion_type must be %s", clientAssertionType)
	case !ok:
		return client{}, newClientAssertionError("be a JWT of at most 8 KiB that is signed with RSA, ECDSA or EdDSA")
	}
	c, ok := findClient(view, cmp.Or(id, assertion.Subject))
	if !ok || c.URL == "" {
		return client{}, newClientAssertionError("come from a client whose metadata document this region allows")
	}
	c.assertion = assertion
	return c, nil
}

func newClientAssertionError(requirement string) *authserver.Error {
	return authserver.NewError(authserver.CodeInvalidClient, "client_assertion must %s", requirement)
}

// expires returns the time after which the assertion is refused.
func (a *clientAssertion) expires() time.Time { return a.Expiry.Time().Add(clientClockDrift) }

// validate checks the claims. A second audience is refused, because that server could present the assertion here.
func (a *clientAssertion) validate(clientID string, audiences []string, now time.Time) error {
	ahead := now.Add(clientClockDrift)
	switch {
	case a.Issuer != clientID, a.Subject != clientID:
		return newClientAssertionError("have the client_id as iss and sub")
	case len(a.Audience) != 1 || !slices.Contains(audiences, a.Audience[0]):
		return newClientAssertionError("have this server's issuer or token endpoint as its only aud")
	case now.After(a.expires()), a.Expiry.Time().After(ahead.Add(maxClientAssertionLifetime)):
		return newClientAssertionError("have an exp within the next hour")
	case a.IssuedAt.Time().After(ahead), a.NotBefore.Time().After(ahead):
		return newClientAssertionError("not have an iat or nbf in the future")
	case a.ID == "":
		return newClientAssertionError("have a jti")
	}
	return nil
}

// checkClientKey completes the authentication of a client that has presented a valid code, token or identity assertion, and verifies
// and consumes its client assertion. An assertion is required if mayNeedKey is set, and the client's document does not allow none.
func (s *Service) checkClientKey(ctx context.Context, view *state.View, c client, mayNeedKey bool) (isRequired bool, err error) {
	c.hasGrant = true
	if c.URL != "" && mayNeedKey {
		document, err := s.loadDocument(ctx, view, c, documentLifetime)
		if err != nil {
			return false, asUnavailable(err)
		}
		isRequired = document.needsKey()
	}
	switch {
	case c.assertion == nil && isRequired:
		return true, errClientAssertionMissing
	case c.assertion == nil:
		return false, nil
	}
	if err := s.verifyClientAssertion(ctx, view, c); err != nil {
		return isRequired, err
	}
	return isRequired, s.consumeClientAssertion(ctx, c)
}

// checkKeyIsRetired refuses a request without a client assertion for a grant that has used one, unless
// the client no longer supports them. Otherwise, a thief could choose the method none, which
// ChatGPT's document also lists.
func (s *Service) checkKeyIsRetired(ctx context.Context, view *state.View, c client) error {
	c.hasGrant = true
	document, err := s.loadDocument(ctx, view, c, documentLifetime)
	if err != nil {
		return asUnavailable(err)
	}
	if slices.Contains(document.listMethods(), methodPrivateKey) {
		return newClientAssertionError("be sent, because this grant has used private_key_jwt")
	}
	return nil
}

var errClientAssertionMissing = newClientAssertionError("be sent, because the client's metadata document requires private_key_jwt")

// asUnavailable converts temporarily_unavailable to the error for which the token and revocation endpoints respond with 503.
func asUnavailable(err error) error {
	if authErr, ok := errors.AsType[*authserver.Error](err); ok && authErr.Code == authserver.CodeUnavailable {
		return directory.Errorf(directory.KindUnavailable, "", "%s", authErr.Detail)
	}
	return err
}

func (s *Service) verifyClientAssertion(ctx context.Context, view *state.View, c client) error {
	audiences := []string{s.issuer, s.Region.URL + PathToken, s.Region.URL + PathRevoke}
	if err := c.assertion.validate(c.URL, audiences, s.Now()); err != nil {
		return err
	}
	for _, maxAge := range []time.Duration{documentLifetime, minDocumentAge} { // The client may have a new key.
		keys, err := s.loadClientKeys(ctx, view, c, maxAge)
		if err != nil || keys.HaveSigned(c.assertion.signed) {
			return asUnavailable(err)
		}
	}
	return newClientAssertionError("be signed with a key that the client's metadata document names")
}

func (s *Service) consumeClientAssertion(ctx context.Context, c client) error {
	_, err := s.proposeAsApplication(ctx, c, new(directory.Session), &command.UseClientAssertion{
		Hash:    sha256.Sum256([]byte("client assertion " + c.URL + " " + c.assertion.ID)),
		Expires: directory.Time(c.assertion.expires().UnixMicro()),
	})
	if kind := directory.KindOf(err); kind == directory.KindReplayed || kind == directory.KindUnauthenticated {
		return newClientAssertionError("be new for each request")
	}
	return err
}
