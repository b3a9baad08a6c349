// Command attacks runs the tests for known attacks on sign-in products and for the OpenID Foundation's relying-party
// test modules, and prints a row for each attack and module. It fails unless every test that a row lists has run and
// passed, and every test that is named after an attack or a module is listed in a row.
//
// The tests themselves are in other packages. They are named TestAttack07_… or TestOIDF…/oidcc-…, or are subtests named
// "07 …".
package main
