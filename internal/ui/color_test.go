package ui

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// Whatever the colour is, links and the text of buttons can be read, in light and dark mode, also under the pointer.
func TestSheet_isReadable(t *testing.T) {
	variable := regexp.MustCompile(`--([a-z-]+): (#[0-9a-f]{6});`)
	for rgb := range 1 << 12 {
		chosen, _ := parseColor(fmt.Sprintf("#%02x%02x%02x", rgb>>8*17, rgb>>4&15*17, rgb&15*17))
		modes := strings.Split(string(sheetOf(chosen)), "\n")
		for i, ground := range []color{lightGround, darkGround} {
			has := map[string]color{"ground": ground}
			for _, found := range variable.FindAllStringSubmatch(modes[i], -1) {
				has[found[1]], _ = parseColor(found[2])
			}
			if len(has) != 10 || i == 0 && has["button"] != chosen {
				t.Fatalf("%s becomes %s", chosen, modes[i])
			}
			for _, pair := range [][2]string{
				{"accent", "ground"}, {"accent-deep", "ground"}, {"accent-deep", "accent-wash"}, {"on-accent", "accent"},
				{"on-button", "button"}, {"on-button", "button-hover"},
			} {
				if c := contrast(has[pair[0]], has[pair[1]]); c < readable {
					t.Fatalf("%s: %s on %s has a contrast of %.2f in %s", chosen, pair[0], pair[1], c, modes[i])
				}
			}
		}
	}
}
