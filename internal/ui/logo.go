package ui

import (
	"image"
	_ "image/jpeg" // for image.DecodeConfig
	_ "image/png"  // for image.DecodeConfig
	"strings"
)

// Logo is an image whose format was detected from its content.
type Logo struct {
	Asset
	Name          string // file name, such as "logo.png"
	Width, Height int    // in pixels; 0 for SVG
}

// Limits on the size of a logo.
const (
	MaxLogo     = 256 << 10 // bytes
	maxLogoSide = 4000      // pixels
)

var (
	errNotImage = newBrandError("logo", "logo is not a PNG, JPEG or SVG file")
	errDamaged  = newBrandError("logo", "logo file is corrupt or incomplete; export the image again")
)

// ReadLogo detects the format of a logo from the beginning of the file and checks its size. Errors are of type
// *BrandError.
func ReadLogo(file string) (Logo, error) {
	if len(file) > MaxLogo {
		return Logo{}, newBrandError("logo", "logo must be at most %d KiB", MaxLogo>>10)
	}
	if size, format, err := image.DecodeConfig(strings.NewReader(file)); err == nil && (format == "png" || format == "jpeg") {
		if max(size.Width, size.Height) > maxLogoSide {
			return Logo{}, newBrandError("logo", "logo must not be wider or taller than %d pixels", maxLogoSide)
		}
		return Logo{Asset{ContentType: "image/" + format, Body: []byte(file)}, "logo." + format, size.Width, size.Height}, nil
	}
	if root, _, err := openSVG(file); err == nil && root.Name.Local == "svg" {
		return Logo{Asset: Asset{ContentType: "image/svg+xml", Body: []byte(file)}, Name: "logo.svg"}, nil
	}
	return Logo{}, errNotImage
}

// CheckLogo reads a whole logo file and rejects it if a browser would not display it correctly. The check exists to
// give the uploader a helpful error. It is not needed for security, because logos are served with a content security
// policy that forbids scripts and requests. Errors are of type *BrandError.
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
