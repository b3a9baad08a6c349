package directory

import (
	"fmt"
	"strconv"
	"strings"
)

// FormatPair formats a position as two numbers in the form "a.b". For example, a row's ID consists of its seq and its
// ordinal.
func FormatPair(a uint64, b uint32) string { return fmt.Sprintf("%d.%d", a, b) }

// ParsePair is the inverse of FormatPair. It accepts only the exact strings that FormatPair produces.
func ParsePair(text string) (a uint64, b uint32, ok bool) {
	left, right, _ := strings.Cut(text, ".")
	a, errA := strconv.ParseUint(left, 10, 64)
	wide, errB := strconv.ParseUint(right, 10, 32)
	b = uint32(wide)
	return a, b, errA == nil && errB == nil && FormatPair(a, b) == text
}
