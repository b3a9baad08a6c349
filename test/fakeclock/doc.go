// Package fakeclock runs tests on the fake clock of testing/synctest, in a way that is safe under the race detector.
package fakeclock
