// Package tier sizes generated and large tests for the two tiers: make check runs a few seeds, and make test runs all of
// them. It never decides whether a test runs. A test that is too slow for make check belongs in a file with the build tag slow.
// It also measures CPU time, which a busy machine does not inflate.
package tier
