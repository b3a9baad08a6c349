// Package googlesync keeps an organization's users and groups in line with its Google Workspace directory. A run reads everything,
// compares, and writes the differences through the SCIM service. It never removes anything on doubt, and never changes a user or
// group that it has not created or taken over. DESIGN.md explains how.
package googlesync
