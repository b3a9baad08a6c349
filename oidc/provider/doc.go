// Package provider is the HTTP client for OpenID Connect identity providers. It fetches discovery documents and key
// sets, exchanges authorization codes, and calls the UserInfo endpoint. Discovery documents and key sets are cached in
// memory and in the ledger, so that users can sign in while these cannot be fetched.
//
// It never validates token claims, never decides who may sign in, and never returns a response that exceeds its size
// limit.
package provider
