// Package disclosure checks which user attributes a caller may read, and which it may grant to an application, API key
// or webhook. It never reads attribute values.
package disclosure
