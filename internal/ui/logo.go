package ui

import (
	"image"
	_ "image/jpeg" // for image.DecodeConfig
	_ "image/png"  // likewise
	"strings"
)

// Logo is a picture whose format was found in its content.
type Logo struct {
	Asset
	Name          string // "logo.png"
	Width, Height int    // in pixels; 0 for a drawing
}

// Bounds of a logo.
const (
	MaxLogo     = 256 << 10 // bytes
	maxLogoSide = 4000      // pixels
)

var (
	errNotImage = newBrandError("logo", "logo is not a PNG, JPEG or SVG file")
	errDamaged  = newBrandError("logo", "logo is damaged or incomplete: save it again")
)

// ReadLogo finds out what a file is from how it begins. The error is a *BrandError.
func ReadLogo(file string) (Logo, error) {
	if len(file) > MaxLogo {
		return Logo{}, newBrandError("logo", "logo is larger than %d KiB", MaxLogo>>10)
	}
	if size, format, err := image.DecodeConfig(strings.NewReader(file)); err == nil && (format == "png" || format == "jpeg") {
		if max(size.Width, size.Height) > maxLogoSide {
			return Logo{}, newBrandError("logo", "logo is wider or higher than %d pixels", maxLogoSide)
		}
		return Logo{Asset{"image/" + format, []byte(file)}, "logo." + format, size.Width, size.Height}, nil
	}
	if root, _, err := openSVG(file); err == nil && root.Name.Local == "svg" {
		return Logo{Asset: Asset{"image/svg+xml", []byte(file)}, Name: "logo.svg"}, nil
	}
	return Logo{}, errNotImage
}

// CheckLogo reads the whole file, and refuses one that a browser would not show correctly. Logos are served with a policy that forbids scripts
// and requests; this check tells the uploader why such a file would not work. The error is a *BrandError.
func CheckLogo(file string) error {
	logo, err := ReadLogo(file)
	if err != nil {
		return err
	}
	switch {
	case logo.Name == "logo.svg":
		return checkSVG(file)
	case logo.Name == "logo.png" && !isCompletePNG(logo), logo.Name == "logo.jpeg" && !isCompleteJPEG(logo.Body):
		return errDamaged
	}
	return nil
}
