// Package backuptest provides a fake S3 service with a single in-memory bucket, served on loopback.
//
// It checks access keys and checksums, but never signatures. The tests in test/interop use a real server.
package backuptest
