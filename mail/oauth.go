package mail

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/emersion/go-smtp"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"domicile/internal/seal"
)

// OAuth obtains access tokens for the mail server with the client credentials grant (RFC 6749 §4.4). It is safe for
// concurrent use.
type OAuth struct {
	TokenURL string
	ClientID string
	Secret   seal.Secret
	Scope    string       // optional
	HTTP     *http.Client // client for requests to TokenURL

	mu    sync.Mutex
	token *oauth2.Token
}

// renewBefore is how long before expiration a token is renewed.
const renewBefore = 5 * time.Minute

// accessToken returns the cached token. If that token is about to expire, it fetches a new one.
func (o *OAuth) accessToken(ctx context.Context, now time.Time) (string, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.token != nil && (o.token.Expiry.IsZero() || now.Add(renewBefore).Before(o.token.Expiry)) {
		return o.token.AccessToken, nil
	}
	credentials := clientcredentials.Config{ClientID: o.ClientID, ClientSecret: o.Secret.Reveal(), TokenURL: o.TokenURL}
	if o.Scope != "" {
		credentials.Scopes = []string{o.Scope}
	}
	token, err := credentials.Token(context.WithValue(ctx, oauth2.HTTPClient, o.HTTP))
	if tokenErr, ok := errors.AsType[*oauth2.RetrieveError](err); ok && tokenErr.Response != nil {
		// Do not wrap err, because its message quotes the response.
		return "", fmt.Errorf("cannot get a token for the mail server: the token endpoint responded with %d %q",
			tokenErr.Response.StatusCode, tokenErr.ErrorCode)
	} else if err != nil {
		return "", fmt.Errorf("cannot get a token for the mail server: %w", err)
	}
	o.token = token
	return token.AccessToken, nil
}

func (o *OAuth) authenticate(ctx context.Context, client *smtp.Client, username string, now time.Time) error {
	token, err := o.accessToken(ctx, now)
	if err != nil {
		return err
	}
	if err := client.Auth(xoauth2{username, token}); err != nil {
		o.mu.Lock()
		o.token = nil // the token may have been revoked
		o.mu.Unlock()
		return newServerError("cannot authenticate with the mail server", err)
	}
	return nil
}

// xoauth2 implements the XOAUTH2 SASL mechanism. Microsoft and Google still require this predecessor of OAUTHBEARER.
type xoauth2 struct{ username, token string }

// Start implements sasl.Client.
func (x xoauth2) Start() (mechanism string, response []byte, err error) {
	return "XOAUTH2", []byte("user=" + x.username + "\x01auth=Bearer " + x.token + "\x01\x01"), nil
}

// Next implements sasl.Client. The server sends a challenge only to explain a failure, and expects an empty response
// before it returns the error.
func (xoauth2) Next([]byte) ([]byte, error) { return []byte{}, nil }
