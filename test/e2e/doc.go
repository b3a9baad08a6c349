// Package e2e contains black-box tests that run regions of real node processes. They cover provisioning and sign-in on
// any node, failures, restarts and rejected requests. They also check that sensitive data is never written to a file.
// The tests do not access the internals of a running node.
package e2e
