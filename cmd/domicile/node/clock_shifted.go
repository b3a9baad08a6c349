//go:build clockshift

package node

import (
	"os"
	"time"
)

// wallClock lets a test shift one node's clock. It adds the duration in the file that DOMICILE_CLOCK_SHIFT_FILE names, if that exists.
func wallClock() time.Time {
	content, _ := os.ReadFile(os.Getenv("DOMICILE_CLOCK_SHIFT_FILE"))
	shift, _ := time.ParseDuration(string(content))
	return time.Now().Add(shift)
}
