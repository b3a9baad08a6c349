// Package dedup keeps the results of commands for as long as somebody may ask again. It never applies anything.
package dedup
