// Package saml tests sign-in with SAML, its setup in the console, and known attacks on it, in a region that runs in the
// test's process. The tests of internal/saml cover the protocol's messages.
package saml
