// Package dedup stores the results of commands for as long as their requests can be retried. It never applies commands.
package dedup
