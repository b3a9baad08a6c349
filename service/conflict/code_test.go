package conflict

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestCodes_matchReference(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/api.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n### Conflict codes\n")
	section, _, _ = strings.Cut(section, "\n#")
	var listed []Code
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\|").FindAllStringSubmatch(section, -1) {
		listed = append(listed, Code(row[1]))
	}
	slices.Sort(listed)
	if defined := slices.Sorted(maps.Keys(readers)); !slices.Equal(listed, defined) {
		t.Errorf("the reference lists\n%v, want\n%v", listed, defined)
	}
}
