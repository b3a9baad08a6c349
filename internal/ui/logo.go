package ui

import (
	"bytes"
	"encoding/xml"
	"errors"
	"image"
	_ "image/jpeg" // for image.Decode
	_ "image/png"  // likewise
	"io"
	"iter"
	"regexp"
	"strings"

	"golang.org/x/text/encoding/charmap"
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
	errNoLogo  = wrong("logo", "is not a PNG, JPEG or SVG file")
	errDamaged = wrong("logo", "is damaged or incomplete: save it again")
)

// ReadLogo finds out what a file is from how it begins. The error is a *ChoiceError.
func ReadLogo(file string) (Logo, error) {
	if len(file) > MaxLogo {
		return Logo{}, wrong("logo", "is larger than %d KiB", MaxLogo>>10)
	}
	if size, format, err := image.DecodeConfig(strings.NewReader(file)); err == nil && (format == "png" || format == "jpeg") {
		if max(size.Width, size.Height) > maxLogoSide {
			return Logo{}, wrong("logo", "is wider or higher than %d pixels", maxLogoSide)
		}
		return Logo{Asset{"image/" + format, []byte(file)}, "logo." + format, size.Width, size.Height}, nil
	}
	for element, err := range elements(file) {
		if err == nil && element.Name.Local == "svg" {
			return Logo{Asset: Asset{"image/svg+xml", []byte(file)}, Name: "logo.svg"}, nil
		}
		break
	}
	return Logo{}, errNoLogo
}

// CheckLogo reads the whole file, and refuses one that a browser would not show correctly. Logos are served with a policy that forbids scripts
// and requests; this check tells the uploader why such a file would not work. The error is a *ChoiceError.
func CheckLogo(file string) error {
	logo, err := ReadLogo(file)
	if err != nil {
		return err
	}
	if logo.Name != "logo.svg" {
		if _, _, err := image.Decode(bytes.NewReader(logo.Body)); err != nil {
			return errDamaged
		}
		return nil
	}
	for element, err := range elements(file) {
		if err != nil {
			return errDamaged
		}
		if err := checkElement(element); err != nil {
			return err
		}
	}
	return nil
}

const svgSpace = "http://www.w3.org/2000/svg"

func checkElement(e xml.StartElement) error {
	if e.Name.Local == "svg" && e.Name.Space != svgSpace {
		return wrong("logo", "needs xmlns=%q in its svg element", svgSpace)
	}
	script := e.Name.Local == "script"
	for _, a := range e.Attr {
		script = script || a.Name.Space == "" && strings.HasPrefix(a.Name.Local, "on")
		if target := strings.TrimSpace(a.Value); a.Name.Local == "href" && !strings.HasPrefix(target, "#") && !strings.HasPrefix(target, "data:image/") {
			return wrong("logo", "refers to another file or address: save it with its pictures embedded, and without links")
		}
	}
	if script {
		return wrong("logo", "contains a script: save it as a plain SVG, or as a PNG")
	}
	return nil
}

// entity is one of the abbreviations that Illustrator declares for namespaces. They are short, so a file cannot grow much by them.
var entity = regexp.MustCompile(`<!ENTITY\s+(\w+)\s+"([^"&<]{0,200})"`)

// elements iterates over those of an XML document, up to the first error.
func elements(file string) iter.Seq2[xml.StartElement, error] {
	return func(yield func(xml.StartElement, error) bool) {
		document := xml.NewDecoder(strings.NewReader(file))
		document.Entity = make(map[string]string)
		document.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) { // only ASCII is looked at
			return charmap.ISO8859_1.NewDecoder().Reader(in), nil
		}
		for {
			token, err := document.Token()
			if err != nil {
				if !errors.Is(err, io.EOF) {
					yield(xml.StartElement{}, err)
				}
				return
			}
			switch token := token.(type) {
			case xml.Directive:
				for _, declared := range entity.FindAllStringSubmatch(string(token), -1) {
					document.Entity[declared[1]] = declared[2]
				}
			case xml.StartElement:
				if !yield(token, nil) {
					return
				}
			}
		}
	}
}
