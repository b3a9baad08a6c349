// Package textfile reads text files, such as configuration files, secrets, certificates and schemas. It accepts the formats that
// common editors produce, including byte-order marks, UTF-16 and all kinds of line endings. NewDecoder streams large files.
// It never guesses an encoding, and never replaces invalid bytes.
//
// Errors give the path and the cause. They never quote a file's content, except for a duplicate JSON key or a single
// offending character.
package textfile
