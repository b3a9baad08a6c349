// Package mirror replicates a region's organizations, users, teams, memberships and roles into tables in an
// application's PostgreSQL database. It is a client of the event feed and never runs as part of a node.
//
// All state of a mirror is stored in the database schema. Each transaction takes the schema's lock, checks that the
// stored feed position is still the one that it started from, and stores the new position together with its changes. A
// mirror can therefore be killed at any time, and several mirrors can run at once.
package mirror
