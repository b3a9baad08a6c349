// Package mirror keeps a region's organizations, people, teams, memberships and roles in tables of an application's PostgreSQL.
// It is a client of the event feed, and never part of a node.
//
// All that a mirror knows is in the schema. Each transaction takes the schema's lock, checks that the stored position is the one that
// it started from, and stores the next one with its changes. So a mirror may be killed at any time, and several may run at once.
package mirror
