package ui

import (
	"encoding/hex"
	"fmt"
	"math"
	"strings"
)

// color is red, green and blue, from 0 to 1.
type color [3]float64

var (
	white, black    = color{1, 1, 1}, color{}
	lightBackground = color{0.96, 0.96, 0.95} // the darkest background of text in light mode
	darkBackground  = color{0.10, 0.12, 0.12} // the lightest, in dark mode
)

const (
	minTextContrast   = 4.5 // contrast of text (WCAG 2.2, 1.4.3)
	targetContrast    = 6   // the contrast that we aim at, where we can choose
	minButtonContrast = 1.5 // below which a button needs an edge to be seen
)

func parseColor(text string) (color, bool) {
	raw, err := hex.DecodeString(strings.TrimPrefix(text, "#"))
	if err != nil || len(raw) != 3 || text[0] != '#' {
		return color{}, false
	}
	return color{float64(raw[0]) / 255, float64(raw[1]) / 255, float64(raw[2]) / 255}, true
}

// brandStyleSheet returns the style sheet for a colour. Links are darkened as far as needed, or lightened in dark mode. Buttons have the colour
// itself, unless it would vanish in dark mode. The classes are for previews.
func brandStyleSheet(c color) []byte {
	light, dark := c.mixToContrast(black, lightBackground, minTextContrast), c.mixToContrast(white, darkBackground, targetContrast)
	darkVariables := formatCSSVariables(dark, dark, white, darkBackground)
	return fmt.Appendf(nil, ":root, .in-light { %s }\n@media (prefers-color-scheme: dark) { :root { %s } }\n.in-dark { %s }\n",
		formatCSSVariables(light, c, black, white), darkVariables, darkVariables)
}

func formatCSSVariables(accent, button, deeper, background color) string {
	hover, edge := button.mix(black, 0.25), button
	if button.textColor() == black {
		hover = button.mix(white, 0.25)
	}
	if contrast(button, background) < minButtonContrast {
		hover, edge = button.mix(black, 0.08), button.mix(black, 0.25)
	}
	return fmt.Sprintf("--accent: %s; --accent-deep: %s; --accent-wash: %s; --glow: %[3]s; --on-accent: %s; "+
		"--button: %s; --button-hover: %s; --button-edge: %s; --on-button: %s;",
		accent, accent.mix(deeper, 0.25), background.mix(button, 0.1), accent.textColor(), button, hover, edge, button.textColor())
}

// mixToContrast mixes in just enough of another colour to reach a contrast with a background.
func (c color) mixToContrast(other, background color, wanted float64) color {
	mixed := c
	for share := 0.0; contrast(mixed, background) < wanted; share += 0.05 {
		mixed = c.mix(other, share)
	}
	return mixed
}

// textColor returns white if it is readable on the colour, and otherwise black, which then always is.
func (c color) textColor() color {
	if contrast(c, white) < minTextContrast {
		return black
	}
	return white
}

// String returns the colour as CSS has it.
func (c color) String() string {
	return fmt.Sprintf("#%02x%02x%02x", int(math.Round(c[0]*255)), int(math.Round(c[1]*255)), int(math.Round(c[2]*255)))
}

// mix returns the colour with a share of another one.
func (c color) mix(other color, share float64) color {
	for i := range c {
		c[i] = math.Round((c[i]+(other[i]-c[i])*share)*255) / 255 // as CSS will have it
	}
	return c
}

// contrast is that of WCAG 2.2, from 1 to 21.
func contrast(a, b color) float64 {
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
