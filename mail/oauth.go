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

// OAuth gets access tokens for the mail server with client credentials (RFC 6749 §4.4). It is safe for concurrent use.
type OAuth struct {
	TokenURL string
	ClientID string
	Secret   seal.Secret
	Scope    string       // empty: none is asked for
	HTTP     *http.Client // the way to TokenURL

	mu    sync.Mutex
	token *oauth2.Token
}

// renewBefore is how long before its end a token is replaced.
const renewBefore = 5 * time.Minute

// accessToken returns a token that is not about to expire.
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
	if tokenErr, ok := errors.AsType[*oauth2.RetrieveError](err); ok && tokenErr.Response != nil { // its text contains the response
		return "", fmt.Errorf("get a token for the mail server: the answer was %d %q", tokenErr.Response.StatusCode, tokenErr.ErrorCode)
	} else if err != nil {
		return "", fmt.Errorf("get a token for the mail server: %w", err)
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
		o.token = nil // it may have been revoked
		o.mu.Unlock()
		return serverError("authenticate at the mail server", err)
	}
	return nil
}

// xoauth2 is the SASL mechanism of that name. It predates OAUTHBEARER, and Microsoft and Google still require it.
type xoauth2 struct{ username, token string }

// Start implements sasl.Client.
func (x xoauth2) Start() (mechanism string, response []byte, err error) {
	return "XOAUTH2", []byte("user=" + x.username + "\x01auth=Bearer " + x.token + "\x01\x01"), nil
}

// Next implements sasl.Client: a challenge has the reason of a refusal, which follows an empty answer.
func (xoauth2) Next([]byte) ([]byte, error) { return []byte{}, nil }
