// Package connection implements the API operations for connections to identity providers, connection requests and their
// review, and domain verification. It also prepares the temporary ledgers on which test sign-ins and sign-in previews
// run. It never returns a stored secret, and leaves the permission check of each operation to package admin.
package connection
