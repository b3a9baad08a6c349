// Package oidc implements sign-in as an OpenID Connect relying party. It redirects the browser to the organization's
// identity provider (authorization code flow with PKCE) and verifies the response. It then links the account to a user,
// and validates the session on every later request.
//
// The package creates users only if the organization allows it. An existing link always takes precedence over an email
// address. An identity provider's tokens are never stored on the server.
package oidc
