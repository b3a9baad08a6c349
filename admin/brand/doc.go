// Package brand manages the branding of organizations and finds the brand to use for a page or an email. It never
// stores a logo without validating it, and never fetches a logo from a URL.
package brand
