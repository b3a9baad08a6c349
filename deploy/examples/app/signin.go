package main

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"os"

	"github.com/zitadel/oidc/v3/pkg/client/rp"
	httphelper "github.com/zitadel/oidc/v3/pkg/http"
	"github.com/zitadel/oidc/v3/pkg/oidc"
)

func (a *app) connect(ctx context.Context) (err error) {
	a.region, err = rp.NewRelyingPartyOIDC(ctx, os.Getenv("APP_ISSUER"), os.Getenv("APP_CLIENT_ID"), os.Getenv("APP_CLIENT_SECRET"),
		a.url+"/callback", []string{"openid", "profile", "email"}, rp.WithSigningAlgsFromDiscovery(),
		rp.WithPKCE(httphelper.NewCookieHandler(a.secret, nil)), rp.WithErrorHandler(handleError), rp.WithUnauthorizedHandler(handleFailure))
	a.mux.Handle("GET /login", rp.AuthURLHandler(rand.Text, a.region))
	a.mux.Handle("GET /callback", rp.CodeExchangeHandler(a.callback, a.region))
	a.mux.HandleFunc("POST /logout", func(w http.ResponseWriter, r *http.Request) {
		query := url.Values{"id_token_hint": {a.endSession(w, r).idToken}, "post_logout_redirect_uri": {a.url + "/"}}
		http.Redirect(w, r, a.region.GetEndSessionEndpoint()+"?client_id="+os.Getenv("APP_CLIENT_ID")+"&"+query.Encode(), http.StatusSeeOther)
	})
	return err
}

func (a *app) callback(w http.ResponseWriter, r *http.Request, t *oidc.Tokens[*oidc.IDTokenClaims], _ string, _ rp.RelyingParty) {
	a.startSession(w, r, session{refreshToken: t.RefreshToken, idToken: t.IDToken})
}

// currentUser fetches the session's user from the region. It returns nil if the session has ended.
func (a *app) currentUser(ctx context.Context, s session) (*user, error) {
	t, err := rp.RefreshTokens[*oidc.IDTokenClaims](ctx, a.region, s.refreshToken, "", "")
	if errors.Is(err, oidc.ErrInvalidGrant()) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	u := &user{Claims: t.IDTokenClaims.Claims}
	return u, a.db.QueryRow(ctx, "SELECT id FROM user_of($1)", u.Claims).Scan(&u.ID)
}
