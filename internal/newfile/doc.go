// Package newfile writes files atomically. A file appears at its path only once it is complete and synced to disk, so
// the path never holds a partial file and an existing file is not replaced until then.
package newfile
