// Package simulate is a SCIM 2.0 client that imitates an identity provider (IdP). It provisions a generated directory
// with that IdP's request formats, headers, lookups, retries and backoff, and then verifies that the server holds
// exactly that directory. It never changes or deletes resources outside the generated directory, and needs only the
// server's SCIM base URL and a token.
//
// The main parts are:
//
//   - roster.go generates people and teams, and the changes between sync cycles. The result depends only on the seed.
//   - dialects.go describes each IdP, using the pure request builders in users.go, groups.go and probe.go.
//   - session.go, sync_users.go and sync_groups.go bring the server from its last known state to the desired state.
//   - client.go sends, retries and counts the requests.
//   - verify.go reads everything back and compares it with the roster.
package simulate
