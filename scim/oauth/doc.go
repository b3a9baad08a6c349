// Package oauth implements the OAuth 2.0 authorization server (RFC 6749) that issues SCIM access tokens to identity
// providers. One server serves all organizations of a region. It supports client credentials, authorization codes and
// refresh tokens, and issues tokens only to clients that an owner or the operator has approved. The package does not
// handle HTTP. Tokens are stored only as hashes, and codes are not stored at all.
//
// A client belongs to one organization, so the client ID determines which organization's data a token can access.
// Client credentials are exchanged for an access token that is valid for one hour. An authorization code requires an
// owner's consent. Owners are not signed in on the authorization page, so they give consent by entering an approval
// code from IssueApprovalCode. Approvals and authorization codes are sealed, so any node can decrypt them and nothing
// has to be stored. Each approval can be exchanged for tokens only once, because the ledger remembers used approvals
// until they expire. A second exchange fails and revokes the tokens from the first one.
//
// A refresh token is valid until it is revoked, and is not rotated. RFC 9700 §4.14.2 allows this because all clients
// are confidential, so a refresh token is useless without the client secret. Identity providers keep a refresh token
// for years and occasionally lose a response. With rotation, an administrator would have to reconnect the identity
// provider after each lost response.
package oauth
