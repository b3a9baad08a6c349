// Package interop tests the product against third-party software: a certified OpenID provider and an off-the-shelf
// client for Node.js, an OpenID provider written in Go, the libraries that the applications in deploy/examples use, an
// S3 server, and Vault. It is a separate module, so that these dependencies stay out of the product's module.
package interop
