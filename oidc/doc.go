// Package oidc implements sign-in as an OpenID Connect relying party. It redirects the browser to the organization's
// identity provider (authorization code flow with PKCE), verifies the response, links the account to a user, and
// validates the session on every later request.
//
// It never creates users unless the organization allows it, never trusts an email address over an existing link, and
// never stores an identity provider's tokens on the server.
package oidc
