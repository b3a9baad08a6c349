// Package access calculates who is in which team with which role, and why: the console's operations about teams, roles and
// group mappings, and previews for a whole organization.
// It never decides about a single person: directory.Derive does.
package access
