// Package newfile writes files that appear under their name once they are complete and on disk. It never leaves a partial file there, and
// never replaces an older file before that.
package newfile
