package directory

import (
	"fmt"
	"strconv"
	"strings"
)

// FormatPair joins two numbers in the form "a.b". It is used for positions such as log row IDs, which consist of a seq
// and an ordinal.
func FormatPair(a uint64, b uint32) string { return fmt.Sprintf("%d.%d", a, b) }

// ParsePair is the inverse of FormatPair. It accepts only the exact strings that FormatPair produces.
func ParsePair(text string) (a uint64, b uint32, ok bool) {
	left, right, _ := strings.Cut(text, ".")
	a, errA := strconv.ParseUint(left, 10, 64)
	wide, errB := strconv.ParseUint(right, 10, 32)
	b = uint32(wide)
	return a, b, errA == nil && errB == nil && FormatPair(a, b) == text
}
