// Command attacks runs two kinds of tests: tests for known attacks on sign-in products, and the OpenID Foundation's
// relying-party test modules. It prints one row for each attack and module. It fails if a listed test did not run or
// did not pass. It also fails if a test that is named after an attack or a module is not listed.
//
// The tests themselves are in other packages. They are named TestAttack07_… or TestOIDF…/oidcc-…, or are subtests named
// "07 …".
package main
