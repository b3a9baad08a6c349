// Package oauth implements the OAuth 2.0 authorization server (RFC 6749) that issues SCIM access tokens to identity
// providers. One server serves all organizations of a region. It supports client credentials, authorization codes and
// refresh tokens. It does not handle HTTP, stores only hashes of tokens, and does not store codes at all. It issues
// tokens only to clients that an owner or the operator has approved.
//
// A client belongs to one organization, so the client ID determines which directory the client's tokens can access.
// Client credentials are exchanged for an access token that is valid for one hour. An authorization code requires
// consent. Owners have no session on the authorization page, so they give consent by entering an approval code from
// IssueApprovalCode. Approvals and authorization codes are sealed, so any node can decrypt them and nothing has to be
// stored. Each approval can be exchanged for tokens only once, because the ledger remembers used approvals until they
// expire. A second exchange is rejected, and revokes the tokens from the first one.
//
// A refresh token is valid until it is revoked, and is not rotated. All clients are confidential, so a refresh token is
// useless without the client secret, which satisfies RFC 9700 §4.14.2. Identity providers keep a refresh token for
// years and occasionally lose a response. With rotation, an administrator would have to reconnect the identity provider
// after each lost response.
package oauth
