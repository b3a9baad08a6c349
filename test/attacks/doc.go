// Command attacks runs the tests for known attacks on sign-in products, and the OpenID Foundation's conformance tests
// (called modules) for relying parties. It prints one row for each attack and module. It fails unless every test in its
// lists runs and passes. It also fails if a test is named after an attack or a module but is missing from the lists.
//
// The tests themselves are in other packages. They are named TestAttack07_… or TestOIDF…/oidcc-…, or are subtests named
// "07 …". The tests of the example forwarder, which users copy, are named TestForwarder_…. Run the command with make attacks,
// which adds the build tag of the slow tests.
package main
