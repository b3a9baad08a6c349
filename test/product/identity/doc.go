// Package identity tests which user a sign-in ends as, and with which groups: links, leavers, just-in-time users, and changes
// of the identity provider. The region runs in the test's process, with OpenID Connect and SAML providers.
package identity
