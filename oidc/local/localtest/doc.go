// Package localtest provides a software WebAuthn authenticator for tests. The authenticator creates passkeys (ES256,
// attestation "none") and signs challenges like a real browser (WebAuthn Level 3). Tests can configure it to misbehave.
//
// It never prompts the user, and must not be used in production.
package localtest
