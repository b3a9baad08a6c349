// Package localtest provides a software WebAuthn authenticator for tests. It creates passkeys (ES256, attestation
// "none") and signs challenges as a browser and its authenticator would (WebAuthn Level 3). Tests can configure it to
// misbehave.
//
// It never prompts the user, and must not be used in production.
package localtest
