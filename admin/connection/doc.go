// Package connection implements the API operations for identity provider connections, connection requests, request
// reviews and domain verification. It also prepares the temporary ledgers for test sign-ins and sign-in previews.
//
// The package never returns a stored secret. Package admin checks the permissions for each operation.
package connection
