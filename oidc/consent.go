package oidc

import (
	"context"
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// This file asks a Google administrator for lasting access to further scopes. The response is verified like that of a sign-in, and
// arrives at the same URL, but it opens no session.

// consentSuffix ends the state parameter of a consent.
const consentSuffix = ".consent"

// Consent is a verified account's permission to act for it.
type Consent struct {
	Connection   *directory.Connection
	Subject      string
	Domain       string        // the hd claim
	RefreshToken seal.Secret   // zero if the identity provider issued none
	Lifetime     time.Duration // of the refresh token; 0 if it has no limit
}

// StartConsent returns where to send the browser. FindConsent later returns the given page. Any error is a *Refusal.
func (s *Service) StartConsent(ctx context.Context, connection *directory.Connection, scopes []string, page string) (Redirect, error) {
	meta, refusal := s.fetchMetadata(ctx, connection.Issuer)
	if refusal != nil {
		return Redirect{}, refusal
	}
	t := s.newTransaction(connection, page)
	t.State, t.Nonce, t.Verifier = seal.RandomText(32)+consentSuffix, seal.RandomText(32), seal.RandomText(32)
	if marker := s.legacyMarker(connection); marker != "" {
		t.State = marker + "." + t.State
	}
	// Google issues a refresh token only if it shows the consent screen. A form post would arrive without the console's cookie.
	asking := *connection
	asking.Scopes, asking.Prompt, asking.ResponseMode = slices.Concat(connection.Scopes, scopes), "consent "+promptSelect, ""
	name := s.transactionCookieName(t.State)
	value, err := s.sealTransaction(name, t)
	if err != nil {
		return Redirect{}, newRefusal(ReasonInternal, err)
	}
	return Redirect{
		URL:        buildAuthorizationURL(meta, &asking, t, StartRequest{}) + "&access_type=offline",
		CookieName: name, CookieValue: value, MaxAge: transactionLifetime,
	}, nil
}

// FindConsent returns the page that started the consent to which a callback belongs, if this browser started one.
func (s *Service) FindConsent(callback Callback) (page string, ok bool) {
	if callback.saml != nil || !strings.HasSuffix(callback.Values.Get("state"), consentSuffix) {
		return "", false
	}
	t, refusal := s.loadTransaction(callback)
	if refusal != nil {
		return "", false
	}
	return t.ReturnTo, true
}

// FinishConsent exchanges the code of a callback for which FindConsent has returned true. Any error is a *Refusal.
func (s *Service) FinishConsent(ctx context.Context, callback Callback) (Consent, error) {
	if !isWellFormedCallback(callback.Values) {
		return Consent{}, newRefusal(ReasonRequest, nil)
	}
	t, refusal := s.loadTransaction(callback)
	if refusal != nil {
		return Consent{}, refusal
	}
	connection, refusal := s.revalidateConnection(ctx, t)
	if refusal != nil {
		return Consent{}, refusal
	}
	id, refusal := s.authenticateOIDC(ctx, connection, t, callback.Values)
	if refusal != nil {
		return Consent{}, refusal
	}
	return Consent{
		Connection: connection, Subject: id.subject, Domain: id.Domain, RefreshToken: id.refreshToken, Lifetime: id.refreshLifetime,
	}, nil
}
