package text

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"domicile/internal/message"
)

// colorNames maps the basic CSS color names to their hex values.
var colorNames = map[string]string{
	"aqua": "0ff", "black": "000", "blue": "00f", "fuchsia": "f0f", "gray": "808080", "green": "008000",
	"grey": "808080", "lime": "0f0",
	"maroon": "800000", "navy": "000080", "olive": "808000", "orange": "ffa500", "purple": "800080", "red": "f00",
	"silver": "c0c0c0",
	"teal":   "008080", "white": "fff", "yellow": "ff0",
}

var (
	hexColor = regexp.MustCompile(`^(?:# ?|0x)?(?:([0-9a-f]{6})(?:ff)?|([0-9a-f])([0-9a-f])([0-9a-f])f?)$`)
	rgbColor = regexp.MustCompile(`^(?:rgba?)?[ (]*(\d{1,3})[ ,/]+(\d{1,3})[ ,/]+(\d{1,3})(?:[ ,/]+(?:1|1\.0+|100%))?[ )]*$`)
)

// ParseColor parses an opaque color and returns it in the form "#1f6153". It accepts the notations that are common in
// style guides and design tools.
func ParseColor(text string) (string, error) {
	input, _ := ParseName(text)
	if input = strings.TrimRight(lowerASCII(input), ";, "); input == "" {
		return "", nil
	}
	if named, ok := colorNames[input]; ok {
		input = named
	}
	if hexColor.MatchString(input) {
		return hexColor.ReplaceAllString(input, "#$1$2$2$3$3$4$4"), nil
	}
	var rgb []byte
	if found := rgbColor.FindStringSubmatch(input); found != nil {
		for _, digits := range found[1:] {
			if n, err := strconv.ParseUint(digits, 10, 8); err == nil {
				rgb = append(rgb, byte(n))
			}
		}
	}
	if len(rgb) != 3 {
		return "", message.Errorf("%q is not a valid color; use a color without transparency, such as #1f6153 or rgb(31, 97, 83)", truncate(input))
	}
	return fmt.Sprintf("#%x", rgb), nil
}
