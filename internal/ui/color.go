package ui

import (
	"encoding/hex"
	"fmt"
	"math"
	"strings"
)

// color holds red, green and blue components, each from 0 to 1.
type color [3]float64

var (
	white, black    = color{1, 1, 1}, color{}
	lightBackground = color{0.96, 0.96, 0.95} // darkest background behind text in light mode
	darkBackground  = color{0.10, 0.12, 0.12} // lightest background behind text in dark mode
)

const (
	minTextContrast   = 4.5 // required by WCAG 2.2, success criterion 1.4.3
	targetContrast    = 6   // desired contrast for colors that can be adjusted freely
	minButtonContrast = 1.5 // a button with less contrast needs a border to be visible
)

func parseColor(text string) (color, bool) {
	raw, err := hex.DecodeString(strings.TrimPrefix(text, "#"))
	if err != nil || len(raw) != 3 || text[0] != '#' {
		return color{}, false
	}
	return color{float64(raw[0]) / 255, float64(raw[1]) / 255, float64(raw[2]) / 255}, true
}

// buildBrandStyleSheet returns the style sheet for a brand color. To ensure sufficient contrast, links are darkened in
// light mode and lightened in dark mode. Buttons are lightened in dark mode if necessary, and otherwise keep the brand
// color. The CSS classes "in-light" and "in-dark" force one of the modes, so that a preview can show both.
func buildBrandStyleSheet(c color) []byte {
	light := c.blendForContrast(black, lightBackground, minTextContrast)
	dark := c.blendForContrast(white, darkBackground, targetContrast)
	darkVariables := formatCSSVariables(dark, dark, white, darkBackground)
	return fmt.Appendf(nil, ":root, .in-light { %s }\n@media (prefers-color-scheme: dark) { :root { %s } }\n.in-dark { %s }\n",
		formatCSSVariables(light, c, black, white), darkVariables, darkVariables)
}

func formatCSSVariables(accent, button, deeper, background color) string {
	hover, edge := button.blend(black, 0.25), button
	if button.textColor() == black {
		hover = button.blend(white, 0.25)
	}
	if contrastRatio(button, background) < minButtonContrast {
		hover, edge = button.blend(black, 0.08), button.blend(black, 0.25)
	}
	return fmt.Sprintf("--accent: %s; --accent-deep: %s; --accent-wash: %s; --glow: %[3]s; --on-accent: %s; "+
		"--button: %s; --button-hover: %s; --button-edge: %s; --on-button: %s;",
		accent, accent.blend(deeper, 0.25), background.blend(button, 0.1), accent.textColor(), button, hover, edge,
		button.textColor())
}

// blendForContrast blends c with another color, just enough to reach the desired contrast against the background.
func (c color) blendForContrast(other, background color, wanted float64) color {
	mixed := c
	for share := 0.0; contrastRatio(mixed, background) < wanted; share += 0.05 {
		mixed = c.blend(other, share)
	}
	return mixed
}

// textColor returns the color to use for text on a background of color c. It returns white if white has enough
// contrast, and black otherwise. At least one of the two always has enough contrast.
func (c color) textColor() color {
	if contrastRatio(c, white) < minTextContrast {
		return black
	}
	return white
}

// String returns the color in CSS hex notation.
func (c color) String() string {
	return fmt.Sprintf("#%02x%02x%02x", int(math.Round(c[0]*255)), int(math.Round(c[1]*255)), int(math.Round(c[2]*255)))
}

// blend blends c with another color in the given proportion. A proportion of 0 yields c, and 1 yields the other color.
func (c color) blend(other color, share float64) color {
	for i := range c {
		c[i] = math.Round((c[i]+(other[i]-c[i])*share)*255) / 255 // round to 8 bits, as in the CSS output
	}
	return c
}

// contrastRatio returns the WCAG 2.2 contrast ratio of two colors, from 1 to 21.
func contrastRatio(a, b color) float64 {
	x, y := a.luminance(), b.luminance()
	return (max(x, y) + 0.05) / (min(x, y) + 0.05)
}

func (c color) luminance() float64 {
	for i, v := range c {
		if v <= 0.04045 {
			c[i] = v / 12.92
		} else {
			c[i] = math.Pow((v+0.055)/1.055, 2.4)
		}
	}
	return 0.2126*c[0] + 0.7152*c[1] + 0.0722*c[2]
}
