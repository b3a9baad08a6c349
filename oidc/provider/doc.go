// Package provider is the HTTP client for OpenID Connect identity providers. It fetches discovery documents and key
// sets, exchanges authorization codes, and calls the UserInfo endpoint. Discovery documents and key sets are cached in
// memory and in the ledger, so that users can still sign in when a fetch fails.
//
// The package does not validate token claims or decide who may sign in. It rejects any response that exceeds the size
// limit.
package provider
