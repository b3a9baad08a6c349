// Package text parses what people type, paste and script. It has one reader for each kind of text, shared by the API, its forms, the command
// line and their files. A reader normalizes unambiguous input, such as https://Acme.example/ for a domain; for other input, the error shows
// the expected format. The fields of package api name their kinds (text=domain); ARCHITECTURE.md says how to add one.
//
// Readers see only the text: other packages check whether a domain is free, or a team exists. They are idempotent, run in linear time, and
// never quote more than the beginning of a text.
package text
