// Package disclosure checks which user attributes a caller may read, and which attributes the caller may grant to an
// application, API key or webhook. It also decides whether a key or a link sees what an identity provider has sent.
package disclosure
