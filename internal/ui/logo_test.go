package ui

import (
	"bytes"
	"image"
	"image/jpeg"
	"image/png"
	"strings"
	"testing"
)

func picture(t testing.TB, side int) string {
	t.Helper()
	var file bytes.Buffer
	if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, side, 1))); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

func drawing(within string) string {
	return `<svg xmlns="http://www.w3.org/2000/svg" xmlns:xlink="http://www.w3.org/1999/xlink">` + within + `</svg>`
}

// logos are files, each with a part of why it is refused.
func logos(t testing.TB) map[string]struct{ file, refusal string } {
	var photo bytes.Buffer
	if err := jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 8, 8)), nil); err != nil {
		t.Fatal(err)
	}
	return map[string]struct{ file, refusal string }{
		"PNG":              {picture(t, 8), ""},
		"JPEG":             {photo.String(), ""},
		"byte order mark":  {"\ufeff<?xml version=\"1.0\"?>\r\n" + drawing(""), ""},
		"Latin-1":          {"<?xml version=\"1.0\" encoding=\"iso-8859-1\"?>" + drawing("<title>M\xfcller</title>"), ""},
		"Illustrator":      {`<!DOCTYPE svg [<!ENTITY ns_svg "http://www.w3.org/2000/svg">]><svg xmlns="&ns_svg;"><style>.a{fill:red}</style></svg>`, ""},
		"its own parts":    {drawing(`<use xlink:href="#a"/><image href="data:image/png;base64,AAAA"/>`), ""},
		"half a PNG":       {picture(t, 8)[:40], "damaged"},
		"half a drawing":   {drawing("<g/>")[:90], "damaged"},
		"from a web page":  {`<svg viewBox="0 0 1 1"/>`, "xmlns"},
		"script":           {drawing("<script>run()</script>"), "script"},
		"handler":          {drawing(`<g onload="run()"/>`), "script"},
		"linked picture":   {drawing(`<image xlink:href="logo.png"/>`), "another file"},
		"link":             {drawing(`<a href="https://acme.example/"/>`), "another file"},
		"GIF":              {"GIF89a", "not a PNG"},
		"a page, not logo": {"<html>" + drawing("") + "</html>", "not a PNG"},
		"heavy":            {picture(t, 8) + strings.Repeat("\x00", MaxLogo), "256 KiB"},
		"wide":             {picture(t, maxLogoSide+1), "pixels"},
	}
}

func TestCheckLogo(t *testing.T) {
	for name, logo := range logos(t) {
		err := CheckLogo(logo.file)
		if (err == nil) != (logo.refusal == "") || err != nil && !strings.Contains(err.Error(), logo.refusal) {
			t.Errorf("%s: %v, want %q", name, err, logo.refusal)
		}
	}
}

// An accepted logo is served as a picture, byte for byte.
func FuzzCheckLogo(f *testing.F) {
	for _, logo := range logos(f) {
		f.Add(logo.file[:min(len(logo.file), 1000)])
	}
	f.Fuzz(func(t *testing.T, file string) {
		if CheckLogo(file) != nil {
			return
		}
		b := Domicile.For("acme", "Acme", Choices{Logo: file})
		asset, _ := b.Asset(strings.TrimPrefix(b.Mark, BrandsRoot+"acme/"))
		if !strings.HasPrefix(asset.ContentType, "image/") || string(asset.Body) != file {
			t.Errorf("%q is served as %q", file, asset.ContentType)
		}
	})
}
