// Package simulate is a SCIM 2.0 client that imitates an identity provider (IdP). It provisions a generated directory,
// using that IdP's request formats, headers, lookups, retries and backoff. It then verifies that the server's data
// matches the directory exactly. It needs only the server's SCIM base URL and a token, and it never changes or deletes
// resources outside the generated directory.
//
// The main parts are:
//
//   - roster.go generates people and teams, and the changes between sync cycles. The result depends only on the seed.
//   - dialects.go describes each IdP, using the pure request builders in users.go, groups.go and probe.go.
//   - session.go, sync_users.go and sync_groups.go bring the server from its last known state to the desired state.
//   - client.go sends, retries and counts the requests.
//   - verify.go reads everything back and compares it with the roster.
package simulate
