package ui

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"hash/crc32"
	"image"
	"image/jpeg"
	"image/png"
	"runtime"
	"strings"
	"testing"
)

func newPNG(t testing.TB, width int) string {
	t.Helper()
	var file bytes.Buffer
	if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, width, 1))); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

func newSVG(content string) string {
	return `<svg xmlns="http://www.w3.org/2000/svg" xmlns:xlink="http://www.w3.org/1999/xlink">` + content + `</svg>`
}

// These logos have the same structure as files exported by Inkscape, Illustrator and Figma.
const (
	inkscapeLogo = `<?xml version="1.0" encoding="UTF-8" standalone="no"?>
<!-- Created with Inkscape (http://www.inkscape.org/) -->
<svg xmlns="http://www.w3.org/2000/svg" xmlns:inkscape="http://www.inkscape.org/namespaces/inkscape" xmlns:cc="http://creativecommons.org/ns#"
 xmlns:sodipodi="http://sodipodi.sourceforge.net/DTD/sodipodi-0.dtd" xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#" sodipodi:docname="image(1).svg">
<sodipodi:namedview pagecolor="#ffffff"><inkscape:grid type="xygrid"/></sodipodi:namedview>
<defs><inkscape:path-effect effect="powerstroke" only_selected="false"/><linearGradient id="a"><stop offset="0"/></linearGradient></defs>
<metadata><rdf:RDF><cc:Work rdf:about=""><cc:license rdf:resource="http://creativecommons.org/licenses/by/4.0/"/></cc:Work></rdf:RDF></metadata>
<g inkscape:groupmode="layer"><path style="fill:url(#a)" d="M0 0h8v8z"/><flowRoot><flowRegion/><flowPara>Acme</flowPara></flowRoot></g></svg>`

	illustratorLogo = `<?xml version="1.0" encoding="utf-8"?>
<!DOCTYPE svg PUBLIC "-//W3C//DTD SVG 1.1//EN" "http://www.w3.org/Graphics/SVG/1.1/DTD/svg11.dtd" [
	<!ENTITY ns_ai "http://ns.adobe.com/AdobeIllustrator/10.0/">
	<!ENTITY ns_sfw "http://ns.adobe.com/SaveForWeb/1.0/">
]>
<svg xmlns="http://www.w3.org/2000/svg" xmlns:i="&ns_ai;" xmlns:xlink="http://www.w3.org/1999/xlink" xml:space="preserve">
<style type="text/css"><![CDATA[@font-face{font-family:A;src:url("data:;base64,\
AAAA")}.st0{clip-path:url(#SVGID_2_);}]]></style>
<metadata><sfw xmlns="&ns_sfw;"><slices/></sfw></metadata>
<switch><foreignObject requiredExtensions="&ns_ai;" width="1" height="1"><i:pgfRef xlink:href="#adobe_illustrator_pgf"/></foreignObject>
<g i:extraneous="self"><path class="st0" d="M0 0h8v8z"/></g></switch><i:pgf id="adobe_illustrator_pgf"><![CDATA[eJzs]]></i:pgf></svg>`

	figmaLogo = `<svg width="8" height="8" fill="none" xmlns="http://www.w3.org/2000/svg">
<foreignObject width="8" height="8"><div xmlns="http://www.w3.org/1999/xhtml" style="backdrop-filter:blur(2px);clip-path:url(#blur);height:100%"></div></foreignObject>
<g filter="url(#filter0_d)" data-figma-bg-blur-radius="4"><rect width="8" height="8"/></g>
<defs><filter id="filter0_d"><feFlood flood-opacity="0"/><feGaussianBlur stdDeviation="2"/><feBlend/></filter><clipPath id="blur"/></defs></svg>`
)

// new16BitPNG returns a transparent square PNG with four 16-bit channels. It contains pixel data for only the given
// number of rows.
func new16BitPNG(side, rows int) string {
	var pixels bytes.Buffer
	compressor, _ := zlib.NewWriterLevel(&pixels, zlib.BestSpeed)
	row := make([]byte, 1+8*side)
	for range rows {
		_, _ = compressor.Write(row)
	}
	_ = compressor.Close()
	size := binary.BigEndian.AppendUint32(nil, uint32(side))
	file := []byte("\x89PNG\r\n\x1a\n")
	for _, chunk := range []string{
		"IHDR" + string(size) + string(size) + "\x10\x06\x00\x00\x00", "IDAT" + pixels.String(), "IEND",
	} {
		file = append(binary.BigEndian.AppendUint32(file, uint32(len(chunk)-4)), chunk...)
		file = binary.BigEndian.AppendUint32(file, crc32.ChecksumIEEE([]byte(chunk)))
	}
	return string(file)
}

func TestCheckLogo_allocatesLittleMemory(t *testing.T) {
	file := new16BitPNG(maxLogoSide, maxLogoSide)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	err := CheckLogo(file)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; err != nil || allocated > 4<<20 {
		t.Errorf("%v; allocated %d bytes for a file of %d bytes", err, allocated, len(file))
	}
}

// logoTestCases returns test logos, each paired with a substring of the expected error. The substring is empty for a
// valid logo.
func logoTestCases(t testing.TB) map[string]struct{ file, refusal string } {
	var photo bytes.Buffer
	if err := jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 8, 8)), nil); err != nil {
		t.Fatal(err)
	}
	return map[string]struct{ file, refusal string }{
		"PNG":             {newPNG(t, 8), ""},
		"JPEG":            {photo.String(), ""},
		"byte order mark": {"\ufeff<?xml version=\"1.0\"?>\r\n" + newSVG(""), ""},
		"Latin-1":         {"<?xml version=\"1.0\" encoding=\"iso-8859-1\"?>" + newSVG("<title>M\xfcller</title>"), ""},
		"Illustrator": {
			`<!DOCTYPE svg [<!ENTITY ns_svg "http://www.w3.org/2000/svg">]><svg xmlns="&ns_svg;"><style>.a{fill:red}</style></svg>`, "",
		},
		"internal references":   {newSVG(`<use xlink:href="#a"/><image href="data:image/png;base64,AAAA"/>`), ""},
		"Inkscape":              {inkscapeLogo, ""},
		"Illustrator, editable": {illustratorLogo, ""},
		"Figma":                 {figmaLogo, ""},
		"animation":             {newSVG(`<circle r="1"><animate attributeName="r" to="2" dur="1s"/></circle>`), ""},
		"import":                {newSVG(`<style>@import "a.css";</style>`), "another file"},
		"split import":          {newSVG(`<style>@im<![CDATA[port]]><!-- --> "a.css";</style>`), "another file"},
		"escaped import":        {newSVG(`<style>@\49 mp\ort "a.css";</style>`), "another file"},
		"escape before CRLF":    {newSVG(`<style>@\69&#13;&#10;mport "a.css";</style>`), "another file"},
		"url in a style sheet":  {newSVG(`<style>a{fill:url(#a);mask:URL( 'http://acme.example/a' )}</style>`), "another file"},
		"url in an attribute":   {newSVG(`<path fill="url(http://acme.example/a#b)"/>`), "another file"},
		"image set":             {newSVG(`<g style="mask:image-set('a.png' 1x)"/>`), "another file"},
		"linked style sheet":    {`<?xml-stylesheet href="a.css"?>` + newSVG(""), "another file"},
		"animated link":         {newSVG(`<image><set attributeName="href" to="a.png"/></image>`), "another file"},
		"animated xlink":        {newSVG(`<a><animate attributeName="xlink:href" values="a"/></a>`), "another file"},
		"animated handler":      {newSVG(`<set attributeName="onclick" to="run()"/>`), "script"},
		"foreignObject": {
			newSVG(`<foreignObject><div xmlns="` + htmlNamespace + `">Hello</div></foreignObject>`), "foreignObject",
		},
		"empty foreignObject": {newSVG(`<foreignObject/>`), "foreignObject"},
		"not quite Figma":     {strings.Replace(figmaLogo, "></div>", "><p>Hello</p></div>", 1), "foreignObject"},
		"Figma with a url":    {strings.Replace(figmaLogo, "url(#blur)", "url(a.svg)", 1), "another file"},
		"HTML in metadata":    {newSVG(`<metadata><iframe xmlns="` + htmlNamespace + `" src="a"/></metadata>`), "iframe"},
		"unknown element":     {newSVG(`<handler/>`), "handler"},
		"default attribute":   {`<!DOCTYPE svg [<!ATTLIST svg onload CDATA "run()">]>` + newSVG(""), "DOCTYPE"},
		"entity twice": {
			`<!DOCTYPE svg [<!ENTITY a "a.png"><!ENTITY a "#a">]>` + newSVG(`<use href="&a;"/>`), "DOCTYPE",
		},
		"half a JPEG":           {photo.String()[:photo.Len()-3], "corrupt or incomplete"},
		"PNG without its end":   {strings.TrimSuffix(newPNG(t, 8), "\x82"), "corrupt or incomplete"},
		"PNG with a wrong byte": {strings.Replace(newPNG(t, 8), "IDATx", "IDATy", 1), "corrupt or incomplete"},
		"PNG with too few rows": {new16BitPNG(8, 7), "corrupt or incomplete"},
		"half a PNG":            {newPNG(t, 8)[:40], "corrupt or incomplete"},
		"half an SVG":           {newSVG("<g/>")[:90], "corrupt or incomplete"},
		"from a web page":       {`<svg viewBox="0 0 1 1"/>`, "xmlns"},
		"script":                {newSVG("<script>run()</script>"), "script"},
		"handler":               {newSVG(`<g onload="run()"/>`), "script"},
		"linked image":          {newSVG(`<image xlink:href="logo.png"/>`), "another file"},
		"link":                  {newSVG(`<a href="https://acme.example/"/>`), "another file"},
		"GIF":                   {"GIF89a", "not a PNG"},
		"HTML page":             {"<html>" + newSVG("") + "</html>", "not a PNG"},
		"too large":             {newPNG(t, 8) + strings.Repeat("\x00", MaxLogo), "256 KiB"},
		"too wide":              {newPNG(t, maxLogoSide+1), "pixels"},
	}
}

func TestCheckLogo(t *testing.T) {
	for name, logo := range logoTestCases(t) {
		err := CheckLogo(logo.file)
		if (err == nil) != (logo.refusal == "") || err != nil && !strings.Contains(err.Error(), logo.refusal) {
			t.Errorf("%s: %v, want %q", name, err, logo.refusal)
		}
	}
}

// An accepted logo is served unchanged, with an image content type.
func FuzzCheckLogo(f *testing.F) {
	for _, logo := range logoTestCases(f) {
		f.Add(logo.file[:min(len(logo.file), 1000)])
	}
	f.Fuzz(func(t *testing.T, file string) {
		if CheckLogo(file) != nil {
			return
		}
		b := Domicile.ForOrganization("acme", "Acme", BrandSettings{Logo: file})
		asset, _ := b.Asset(strings.TrimPrefix(b.LogoURL, BrandsRoot+"acme/"))
		if !strings.HasPrefix(asset.ContentType, "image/") || string(asset.Body) != file {
			t.Errorf("%q is served as %q", file, asset.ContentType)
		}
	})
}
