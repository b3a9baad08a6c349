// Package backuptest is an imitation of an S3 service with one bucket, in memory and on loopback.
//
// It checks access keys and checksums, but never signatures. The tests in test/interop use a real server.
package backuptest
