// Package apps authenticates users to the SaaS product's own applications. It acts as the region's OpenID Connect
// provider and as a forward authentication endpoint for reverse proxies. It never signs users in itself, never stores
// codes or tokens, and never confirms a session that is not currently in the ledger.
//
// The issuer is the region's URL followed by "/oidc". This keeps it distinct from the authorization server for identity
// providers (scim/oauth), whose issuer is the region's URL itself. The operator registers applications for the whole
// region. They see users of every organization, and the claims identify the organization.
//
// Authorization codes and access tokens are self-contained encrypted values that any node can decrypt. A code can be
// redeemed only once: a single ledger command consumes it and records that the application takes part in the session.
// From then on, the application is notified when the session ends.
//
// ID tokens and access tokens are valid for at most TokenLifetime and never outlive the session. An access token is
// checked against the live session on every use. A deactivation therefore takes effect immediately for applications
// that call the region, and within TokenLifetime for those that rely on an ID token.
//
// Refresh tokens are also encrypted and checked against the live session. Those of public clients are rotated, and the
// session tracks which token is next (see directory.RefreshChain).
//
// Break-glass sessions are only for managing connection settings and are never exposed to applications.
package apps
