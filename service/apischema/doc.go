// Package apischema derives JSON schemas from the types of package api and their tags. With these schemas, it validates and decodes
// an operation's input from a JSON body, a query or an HTML form, so the API and the console accept the same values.
//
// It does not read requests, write responses or check permissions.
package apischema
