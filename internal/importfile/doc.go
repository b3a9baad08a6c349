// Package importfile reads what other services have kept: Keycloak's realm export, tables as spreadsheets save them, and lists of SCIM
// resources. It makes the requests of an import from them, and says by place and cause what cannot come.
// It never opens a file or a connection, and never passes a password on.
package importfile
