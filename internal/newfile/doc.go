// Package newfile writes files atomically. A file appears at its path only after it is complete and synced to disk.
// Until then, any existing file stays in place, so the path never holds a partial file.
package newfile
