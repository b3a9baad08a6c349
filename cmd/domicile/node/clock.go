//go:build !clockshift

package node

import "time"

// wallClock is the clock of everything in a node that stores or compares a time.
func wallClock() time.Time { return time.Now() }
