// Package importfile parses data exported from other services: Keycloak realm exports, tables saved by spreadsheets,
// and lists of SCIM resources. It converts the data into import requests and reports what cannot be imported, with the
// location and reason. It never opens a file or a network connection, and never forwards a password.
package importfile
