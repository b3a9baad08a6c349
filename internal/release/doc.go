// Package release reports the version and commit of the binary. Both are set at build time and do not depend on the
// machine that runs the binary.
package release
