// Package importfile parses data exported from other services: Keycloak realm exports, CSV tables, and lists of SCIM
// resources. It converts the data into import requests. For anything that cannot be imported, it reports the location
// and the reason.
//
// The package never opens a file or a network connection, and never forwards a password.
package importfile
