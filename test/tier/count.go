package tier

import "testing"

// Count returns the number of seeds, steps or items that a test uses: quick with the flag -short, and full otherwise.
func Count[N int | uint64](quick, full N) N {
	if testing.Short() {
		return quick
	}
	return full
}
