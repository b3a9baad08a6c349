// Package backuptest provides a fake S3 service with a single in-memory bucket, served on loopback.
//
// The service checks access keys and checksums, but not signatures. The tests in test/interop use a real server.
package backuptest
