// Package google reads users and groups from the Directory API of Google Workspace, with plain HTTP. It follows pages, repeats
// requests that fail for a passing reason, and tells a missing resource from a failure. It never writes to a directory, and never
// decides what a response means for a user.
package google
