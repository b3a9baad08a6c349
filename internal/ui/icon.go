package ui

import (
	"fmt"
	"html/template"
)

// icons holds the path of each icon. Icons are outlines on a grid of 16 by 16.
var icons = map[string]string{
	"alert":    "M8 3.5V9M8 12.4v.1",
	"book":     "M8 4.2C6.6 3 4.4 2.7 1.8 3v9.5c2.6-.3 4.8 0 6.2 1.2 1.4-1.2 3.6-1.5 6.2-1.2V3C11.6 2.7 9.4 3 8 4.2v9.5",
	"building": "M3 14V2.5h7V14M10 6.5h3V14M1.5 14h13M5.5 5.5h2M5.5 8.5h2",
	"check":    "m3.5 8.5 3 3 6-7",
	"clock":    "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2M8 5v3l2 1.5",
	"close":    "m4 4 8 8M12 4l-8 8",
	"download": "M8 2.5v8M4.5 7 8 10.5 11.5 7M3 13.5h10",
	"filter":   "M2.5 4h11M4.5 8h7M6.5 12h3",
	"grid":     "M2.5 2.5h4v4h-4zM9.5 2.5h4v4h-4zM2.5 9.5h4v4h-4zM9.5 9.5h4v4h-4z",
	"home":     "M2.5 7 8 2.5 13.5 7v6.5h-4v-4h-3v4h-4z",
	"key":      "M5 8a3 3 0 1 0 0 6 3 3 0 0 0 0-6M7.2 8.8l6.3-6.3M11 5l2 2",
	"list":     "M6 4h7.5M6 8h7.5M6 12h7.5M2.7 4h.1M2.7 8h.1M2.7 12h.1",
	"lock":     "M3.5 7.5h9v6h-9zM5.5 7.5v-2a2.5 2.5 0 0 1 5 0v2",
	"menu":     "M2.5 4h11M2.5 8h11M2.5 12h11",
	"more":     "M3.2 8h.1M8 8h.1M12.8 8h.1",
	"plus":     "M8 3v10M3 8h10",
	"search":   "M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M10.3 10.3l3.2 3.2",
	"sliders":  "M2 4.5h12M2 11.5h12M5.5 2.5v4M10.5 9.5v4",
	"sync":     "M2.7 7a5.4 5.4 0 0 1 10-1.7M13 2.3v3.2H9.8M13.3 9a5.4 5.4 0 0 1-10 1.7M3 13.7v-3.2h3.2",
	"user":     "M8 2.3a2.7 2.7 0 1 0 0 5.4 2.7 2.7 0 0 0 0-5.4M3 14a5 4 0 0 1 10 0",
	"users":    "M6 2.7a2.4 2.4 0 1 0 0 4.8 2.4 2.4 0 0 0 0-4.8M1.5 13.5a4.5 3.7 0 0 1 9 0M11 3a2.4 2.4 0 0 1 0 4.3M12.5 10.3a4 4 0 0 1 2 3.2",
}

// renderIcon returns a decorative icon as inline SVG. Templates call it as "icon".
func renderIcon(name string) (template.HTML, error) {
	path, ok := icons[name]
	if !ok {
		return "", fmt.Errorf("icon %q not found", name)
	}
	return template.HTML(`<svg class="icon" viewBox="0 0 16 16" aria-hidden="true"><path d="` + path + `"/></svg>`), nil
}
