// Package googletest is a stand-in for Google on loopback: its sign-in, its consent, and the parts of the Directory API that package
// google reads. It can produce the faults that are known of Google. It is for tests and the development mode, and never contacts
// Google.
package googletest
