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
	maxTransactions   = 5       // of one browser at a time
	maxCookieBytes    = 4 << 10 // what browsers keep
	maxCookieHeader   = 7 << 10 // of all cookies together: nginx refuses 8 KiB, unless it is told otherwise
)

// transaction is a sign-in in progress. It is stored only in a sealed cookie of the browser that started it: any node can finish it,
// and no other browser can. Except for Fresh, it omits the parameters sent to the provider: they come from the connection, and a
// sign-in fails if its connection has changed. So nodes of two releases read the same format.
type transaction struct {
	Format            int                    `json:"v"`
	ID                string                 `json:"id"`
	Region            string                 `json:"region"`
	Connection        directory.ConnectionID `json:"conn"`
	ConnectionVersion uint64                 `json:"rev"`
	Trust             string                 `json:"trust,omitempty"` // of the connection; none: a node of the first release began it
	Issuer            string                 `json:"iss"`
	State             string                 `json:"state"`
	Nonce             string                 `json:"nonce"`
	Verifier          string                 `json:"pkce"`
	RedirectURI       string                 `json:"uri"`
	ReturnTo          string                 `json:"to"`
	Fresh             bool                   `json:"fresh,omitempty"` // the provider was told to authenticate the person again
	Started           int64                  `json:"iat"`             // unix seconds, as Expires
	Expires           int64                  `json:"exp"`
}

func (t *transaction) startTime() time.Time { return time.Unix(t.Started, 0) }

func (t *transaction) isExpired(now time.Time) bool { return now.Unix() >= t.Expires }

// matchesConnection reports whether the settings of a connection that the sign-in depends on are the same as at its start.
func (t *transaction) matchesConnection(connection *directory.Connection) bool {
	if t.Trust == "" {
		return connection.Version == t.ConnectionVersion
	}
	return connection.TrustFingerprint() == t.Trust
}

const transactionPrefix = "domicile_tx_"

// transactionCookie names the cookie of a transaction after its state, so that parallel tabs do not disturb each other.
func (s *Service) transactionCookie(state string) string {
	if s.test != nil {
		return s.cookieName(testCookiePrefix + s.test.name)
	}
	sum := sha256.Sum256([]byte(state))
	return s.cookieName(transactionPrefix + base64.RawURLEncoding.EncodeToString(sum[:])[:10])
}

// sealTransaction encrypts the transaction for the cookie of this name.
func (s *Service) sealTransaction(name string, t *transaction) (string, error) {
	return s.box.SealJSON(t, []byte(name))
}

var errTransaction = errors.New("not a login transaction of this region")

// openTransaction decrypts what sealTransaction made for the same name in the same region and cluster.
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

// CookiesToDrop names the transaction cookies that a browser must drop before it gets another cookie of this size: those that no longer open
// or have expired, and the oldest beyond the limits. A person who returns to one of them can still continue, because the state has
// their destination.
func (s *Service) CookiesToDrop(cookies []*http.Cookie, newSize int) []string {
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
