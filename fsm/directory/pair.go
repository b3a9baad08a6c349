package directory

import (
	"fmt"
	"strconv"
	"strings"
)

// FormatPair writes the id of a row that has a seq and an ordinal, or another position of two numbers.
func FormatPair(a uint64, b uint32) string { return fmt.Sprintf("%d.%d", a, b) }

// ParsePair reads nothing but what Pair wrote.
func ParsePair(text string) (a uint64, b uint32, ok bool) {
	left, right, _ := strings.Cut(text, ".")
	a, errA := strconv.ParseUint(left, 10, 64)
	wide, errB := strconv.ParseUint(right, 10, 32)
	b = uint32(wide)
	return a, b, errA == nil && errB == nil && FormatPair(a, b) == text
}
