// Package tier sizes generated and large tests: make check and make test run a few seeds, and make
// generated runs all of them. It never decides whether a test runs. A test that is too slow for make
// check belongs in a file with the build tag slow.
//
// The package also measures CPU time, which a busy machine does not inflate.
package tier
