// Package mirror replicates a region's organizations, users, teams, memberships and roles into tables in an
// application's PostgreSQL database. It is a client of the event feed and never runs as part of a node.
//
// A mirror stores all of its state in the database schema. Each transaction locks the schema, checks that the stored
// feed position has not changed, and stores the new position together with its changes. A mirror can therefore be
// killed at any time, and several mirrors can run at once.
//
// A mirror keeps no state in the database session between transactions, so it can connect through a pooler.
package mirror
