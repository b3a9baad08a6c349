// Package apps tests the region as an OpenID provider for the operator's applications: authorization, tokens,
// re-authentication, logout, the check for reverse proxies, and the Basic OP plan. The region runs in the test's process.
package apps
