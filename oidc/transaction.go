package oidc

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
)

const (
	transactionFormat = 1
	maxTransactions   = 5       // concurrent sign-ins per browser
	maxCookieBytes    = 4 << 10 // browsers' size limit for one cookie
	maxCookieHeader   = 7 << 10 // limit on the total size of all cookies; by default, nginx rejects headers over 8 KiB
)

// transaction is a sign-in in progress. It is stored only in an encrypted cookie. Any node can therefore finish the
// sign-in, but only for the browser that started it.
//
// To keep the cookie format compatible between releases, Fresh is the only optional OpenID Connect parameter that is
// stored. The other parameters can be derived from the connection, which must not change during the sign-in.
type transaction struct {
	Format      int                    `json:"v"`
	ID          string                 `json:"id"`
	Region      string                 `json:"region"`
	Connection  directory.ConnectionID `json:"conn"`
	Trust       string                 `json:"trust"` // the connection's TrustFingerprint
	Issuer      string                 `json:"iss"`
	State       string                 `json:"state"`
	Nonce       string                 `json:"nonce"`
	Verifier    string                 `json:"pkce"`
	RedirectURI string                 `json:"uri"`
	ReturnTo    string                 `json:"to"`
	Fresh       bool                   `json:"fresh,omitempty"` // the IdP was asked to reauthenticate the user
	MaxAge      int64                  `json:"age,omitempty"`   // maximum age of a SAML authentication, in seconds
	Retries     int                    `json:"n,omitempty"`     // automatic retries that led to this SAML sign-in
	Started     int64                  `json:"iat"`             // Started and Expires are Unix times in seconds
	Expires     int64                  `json:"exp"`
	// Session is the hash of the browser's session cookie at the start. It is stored only if the identity provider responds
	// with a form post, because browsers omit the session cookie from such a request.
	Session directory.Hash `json:"session,omitzero"`
	Era     directory.Era  `json:"era,omitempty"`
	// TypedEmail is for the sign-in log. It is left out if the cookie has no room for it.
	TypedEmail string `json:"typed,omitempty"`
}

func (t *transaction) startTime() time.Time { return time.Unix(t.Started, 0) }

func (t *transaction) isExpired(now time.Time) bool { return now.Unix() >= t.Expires }

// registeredRedirectURI returns the redirect URI to name to the identity provider. The response must still arrive at t.RedirectURI.
func (t *transaction) registeredRedirectURI(c *directory.Connection) string {
	return cmp.Or(c.Legacy.RedirectURI, t.RedirectURI)
}

const transactionPrefix = "domicile_tx_"

// transactionCookieName returns the name of a transaction's cookie. The name is derived from the state parameter, so that
// sign-ins in parallel tabs do not overwrite each other.
func (s *Service) transactionCookieName(state string) string {
	if s.test != nil {
		return s.cookieName(testCookiePrefix + s.test.name)
	}
	sum := sha256.Sum256([]byte(state))
	return s.cookieName(transactionPrefix + base64.RawURLEncoding.EncodeToString(sum[:])[:10])
}

// sealTransaction encrypts a transaction and binds it to the given cookie name.
func (s *Service) sealTransaction(name string, t *transaction) (string, error) {
	value, err := s.box.SealJSON(t, []byte(name))
	if len(name)+len("=")+len(value) > maxCookieBytes && t.TypedEmail != "" {
		t.TypedEmail = ""
		return s.sealTransaction(name, t)
	}
	return value, err
}

var errTransaction = errors.New("the sign-in transaction is not valid in this region")

// openTransaction decrypts a transaction cookie. It fails unless the value was sealed for the same cookie name, region
// and cluster.
func (s *Service) openTransaction(name, value string) (*transaction, error) {
	var t transaction
	if err := s.box.OpenJSON(value, maxCookieBytes, []byte(name), &t); err != nil {
		return nil, err
	}
	if t.Format != transactionFormat || t.Region != s.deps.Identity.Region {
		return nil, errTransaction
	}
	return &t, nil
}

// SelectCookiesToDelete returns the names of the transaction cookies to delete before setting a new cookie of newSize
// bytes. The result always includes invalid and expired cookies. It also includes the oldest cookies if the count or
// total size would exceed the limits. If a sign-in's cookie is deleted, the user can still retry, because the state
// parameter holds the return URL.
func (s *Service) SelectCookiesToDelete(cookies []*http.Cookie, newSize int) []string {
	type liveCookie struct {
		name    string
		size    int
		expires int64
	}
	var drop []string
	var live []liveCookie
	total := newSize
	for _, cookie := range cookies {
		size := len(cookie.Name) + len(cookie.Value) + len("=; ")
		total += size
		if !strings.HasPrefix(cookie.Name, s.cookieName(transactionPrefix)) {
			continue
		}
		t, err := s.openTransaction(cookie.Name, cookie.Value)
		if err != nil || t.isExpired(s.deps.Now()) {
			drop, total = append(drop, cookie.Name), total-size
			continue
		}
		live = append(live, liveCookie{cookie.Name, size, t.Expires})
	}
	slices.SortFunc(live, func(a, b liveCookie) int { return cmp.Compare(a.expires, b.expires) })
	for len(live) >= maxTransactions || len(live) > 0 && total > maxCookieHeader {
		drop, total = append(drop, live[0].name), total-live[0].size
		live = live[1:]
	}
	return drop
}

// FindPendingSAMLCookies returns the cookies of the browser's other SAML sign-ins. Their lifetime is SAMLCookieLifetime.
func (s *Service) FindPendingSAMLCookies(callback Callback) (pending []*http.Cookie) {
	own := s.TransactionCookieName(callback.Values)
	for _, cookie := range callback.Cookies {
		if cookie.Name == own || !strings.HasPrefix(cookie.Name, s.cookieName(transactionPrefix)) {
			continue
		}
		t, err := s.openTransaction(cookie.Name, cookie.Value)
		if err == nil && t.RedirectURI == s.deps.Region.SAMLACSURL(t.Connection) {
			pending = append(pending, cookie)
		}
	}
	return pending
}
