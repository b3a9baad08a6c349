// Package oidctest provides a scriptable OpenID provider that listens on loopback. It behaves correctly by default, and
// injects specific faults on demand. It is used by tests and by development mode, where its login page offers one-click
// sign-in for each user.
//
// It never listens on other interfaces, never persists anything, and is never part of a production process.
//
// The provider supports discovery, the authorization code flow with PKCE, three client authentication methods,
// UserInfo, RP-initiated logout and back-channel logout (OpenID Connect Core 1.0, RFC 6749, RFC 7636, RFC 9207).
package oidctest
