// Package scimtest replays scripted conversations between an identity provider and a SCIM server over HTTP. It reports
// every response that differs from the expected one. It does not import Domicile's SCIM implementation, so it can test
// any SCIM server, given a base URL and a token.
//
// testdata/FORMAT.md specifies the script format. [Conversations] returns the scripts that are included in this
// package.
package scimtest
