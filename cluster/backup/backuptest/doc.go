// Package backuptest provides a fake S3 service with a single in-memory bucket. It listens on the loopback interface.
//
// The service checks access keys and checksums, but not signatures. The tests in test/interop use a real server.
package backuptest
