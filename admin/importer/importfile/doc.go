// Package importfile reads the data of other services: Keycloak's realm export, tables as spreadsheets save them, and lists of SCIM
// resources. It turns them into the requests of an import, and reports what cannot be imported, with location and cause. It never opens
// a file or a connection, and never passes a password on.
package importfile
