package region

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"domicile/internal/api"
	"domicile/oidc/oidctest"
)

const (
	ownerEmail    = "owner@consent.example"
	ownerPassword = "owner"
)

// withOwnersKey calls use with an API key that an owner of the organization has created. It creates a temporary owner and
// connection for this purpose, and removes them before returning, which stops the key.
func (r *Region) withOwnersKey(ctx context.Context, o Organization, permission string, use func(key string) error) (err error) {
	provider, transport, err := r.startIdentityProvider()
	if err != nil {
		return err
	}
	defer provider.Close()
	node, path := r.Nodes[0], "/organizations/"+o.ID
	admin := r.AdminAPI(node)
	scim := API{r.Client, o.SCIMBaseURL(node), o.Token}
	var connection, user struct{ ID string }
	fields := map[string]any{"issuer": provider.Issuer(), "client_id": "consent", "client_secret": ownerPassword}
	if err := admin.Do(ctx, http.MethodPost, path+"/connections", fields, &connection); err != nil {
		return err
	}
	defer func() {
		err = errors.Join(err, admin.Do(ctx, http.MethodDelete, path+"/connections/"+connection.ID, nil, nil))
	}()
	fields = map[string]any{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": ownerEmail}
	if err := scim.Do(ctx, http.MethodPost, "/Users", fields, &user); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, scim.Do(ctx, http.MethodDelete, "/Users/"+user.ID, nil, nil)) }()
	if err := admin.Do(ctx, http.MethodPut, path+"/users/"+user.ID+"/roles/owner", struct{}{}, nil); err != nil {
		return err
	}
	provider.SetClient(oidctest.Client{
		ID: "consent", Secret: ownerPassword, RedirectURIs: []string{node.URL + "/signin-oidc/" + connection.ID},
	})
	browser := oidctest.NewBrowser(transport)
	start := node.URL + "/login/initiate/" + connection.ID + "?iss=" + url.QueryEscape(provider.Issuer())
	if _, _, err := browser.SignIn(ctx, start, ownerEmail, ownerPassword); err != nil {
		return err
	}
	key, err := createKey(ctx, browser, admin.Base+path+"/keys", permission)
	if err != nil {
		return err
	}
	return use(key)
}

func createKey(ctx context.Context, browser *oidctest.Browser, address, permission string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address,
		strings.NewReader(`{"name":"Owner","rights":["`+permission+`"]}`))
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Sec-Fetch-Site", "same-origin")
	response, err := browser.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusCreated {
		return "", fmt.Errorf("create an API key as an owner: status %d", response.StatusCode)
	}
	var key api.CreatedKey
	err = json.NewDecoder(response.Body).Decode(&key)
	return string(key.Secret), err
}

// startIdentityProvider starts an identity provider that the nodes can reach. It also returns the transport that test browsers
// must use.
func (r *Region) startIdentityProvider() (*oidctest.Provider, http.RoundTripper, error) {
	cfg := oidctest.Config{
		Users: []oidctest.User{{
			Subject:       "owner",
			Email:         ownerEmail,
			EmailVerified: true,
			Password:      ownerPassword,
			Claims:        map[string]any{"preferred_username": ownerEmail},
		}},
	}
	if r.Expose == nil {
		provider, err := oidctest.New(cfg)
		return provider, nil, err
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, err
	}
	cfg.Addr = free.Addr().String()
	if err := free.Close(); err != nil {
		return nil, nil, err
	}
	if cfg.Issuer, err = r.Expose(cfg.Addr); err != nil {
		return nil, nil, err
	}
	provider, err := oidctest.New(cfg)
	return provider, issuerRoutingTransport{cfg.Issuer, cfg.Addr}, err
}

// issuerRoutingTransport routes requests for an identity provider's public URL (see Options.Expose) to its loopback address.
// It also removes the Secure attribute from cookies, because the nodes serve plain HTTP and the browser would otherwise
// drop the cookies.
type issuerRoutingTransport struct{ issuer, address string }

func (t issuerRoutingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if strings.HasPrefix(request.URL.String(), t.issuer) {
		request = request.Clone(request.Context())
		request.URL.Scheme, request.URL.Host = "http", t.address
	}
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	for i, cookie := range response.Header["Set-Cookie"] {
		response.Header["Set-Cookie"][i] = strings.Replace(cookie, "; Secure", "", 1)
	}
	return response, nil
}
