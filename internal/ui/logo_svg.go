package ui

import (
	"encoding/xml"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/encoding/charmap"
)

const (
	svgNamespace         = "http://www.w3.org/2000/svg"
	htmlNamespace        = "http://www.w3.org/1999/xhtml"
	mathMLNamespace      = "http://www.w3.org/1998/Math/MathML"
	illustratorNamespace = "http://ns.adobe.com/AdobeIllustrator/10.0/"
)

var (
	errScript   = newBrandError("logo", "logo contains a script; save the logo as a plain SVG or PNG file")
	errExternal = newBrandError("logo", "logo refers to another file or URL; embed all images and remove any links")
)

func newUnsupportedSVGError(name string) error {
	return newBrandError("logo", "logo contains unsupported content (%q); save the logo as a plain SVG or PNG file", name)
}

// svgElements lists the allowed elements of the SVG namespace. The last two lines of the list hold elements that
// Inkscape uses, although they exist only in draft specifications.
var svgElements = strings.Fields(`
	svg g defs symbol use switch a view title desc metadata style color-profile
	path rect circle ellipse line polyline polygon image text tspan textPath tref
	marker pattern clipPath mask linearGradient radialGradient stop
	filter feBlend feColorMatrix feComponentTransfer feComposite feConvolveMatrix feDiffuseLighting feDisplacementMap feDistantLight
	feDropShadow feFlood feFuncA feFuncB feFuncG feFuncR feGaussianBlur feImage feMerge feMergeNode feMorphology feOffset fePointLight
	feSpecularLighting feSpotLight feTile feTurbulence
	font font-face font-face-src font-face-name font-face-uri font-face-format glyph missing-glyph hkern vkern
	altGlyph altGlyphDef altGlyphItem glyphRef
	animate animateColor animateMotion animateTransform mpath set
	flowRoot flowRegion flowRegionExclude flowDiv flowPara flowSpan flowLine
	meshgradient meshrow meshpatch hatch hatchpath solidColor solidcolor`)

// svgNode is an XML element and its content.
type svgNode struct {
	XMLName    xml.Name
	Attributes []xml.Attr `xml:",any,attr"`
	Text       string     `xml:",chardata"`
	Children   []svgNode  `xml:",any"`
}

// attribute returns the value of the named attribute. It ignores attributes that have a namespace.
func (n *svgNode) attribute(name string) string {
	for _, a := range n.Attributes {
		if a.Name == (xml.Name{Local: name}) {
			return a.Value
		}
	}
	return ""
}

// entityDeclaration matches the entities that Illustrator declares for namespaces. Their length is limited, so
// expanding them cannot make a file much larger.
var entityDeclaration = regexp.MustCompile(`<!ENTITY\s+(\w+)\s+"([^"&<]{0,200})"`)

// svgDocument is an XML document that is being read.
type svgDocument struct {
	*xml.Decoder
	err error // validation error in the content outside the root element
}

// openSVG reads an XML document up to the start of its root element.
func openSVG(file string) (xml.StartElement, *svgDocument, error) {
	document := &svgDocument{Decoder: xml.NewDecoder(strings.NewReader(file))}
	document.Entity = make(map[string]string)
	document.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) {
		// treat every charset as Latin-1, because the checks look only at ASCII characters
		return charmap.ISO8859_1.NewDecoder().Reader(in), nil
	}
	root, err := document.nextElement()
	return root, document, err
}

// nextElement returns the next start tag, and checks any declarations that precede the tag. It is used only outside the
// root element.
func (d *svgDocument) nextElement() (xml.StartElement, error) {
	for {
		token, err := d.Token()
		switch token := token.(type) {
		case nil:
			return xml.StartElement{}, err
		case xml.StartElement:
			return token, nil
		case xml.ProcInst:
			if token.Target == "xml-stylesheet" {
				d.err = errExternal
			}
		case xml.Directive:
			declarations := string(token)
			for _, declared := range entityDeclaration.FindAllStringSubmatch(declarations, -1) {
				d.Entity[declared[1]] = declared[2]
			}
			// Reject other entity declarations and all attribute list declarations. A browser would apply them, so the
			// displayed document would differ from the checked one.
			if strings.Count(declarations, "<!ENTITY") > len(d.Entity) || strings.Contains(declarations, "<!ATTLIST") {
				d.err = newUnsupportedSVGError("DOCTYPE")
			}
		}
	}
}

// checkSVG returns an error if an SVG contains unknown elements or refers to other files.
func checkSVG(file string) error {
	start, document, err := openSVG(file)
	var root svgNode
	if err != nil || document.DecodeElement(&root, &start) != nil {
		return errDamaged
	}
	if _, err := document.nextElement(); err != io.EOF {
		return errDamaged
	}
	if document.err != nil {
		return document.err
	}
	return root.check(false)
}

// check validates an element and its content. Unknown elements are allowed in other namespaces and inside metadata,
// where editors store their own data. Browsers ignore those elements.
func (n *svgNode) check(inMetadata bool) error {
	name, space := n.XMLName.Local, n.XMLName.Space
	switch {
	case name == "svg" && space != svgNamespace:
		return newBrandError("logo", "logo must declare xmlns=%q on its svg element", svgNamespace)
	case name == "script":
		return errScript
	case name == "foreignObject" && n.isFigmaEffect():
		if err := n.Children[0].checkAttributes(); err != nil {
			return err
		}
		return n.checkAttributes()
	case name == "foreignObject" && n.attribute("requiredExtensions") == illustratorNamespace:
		// Allow this element, because only Illustrator reads it.
	case name == "foreignObject", space == htmlNamespace, space == mathMLNamespace,
		space == svgNamespace && !inMetadata && !slices.Contains(svgElements, name):
		return newUnsupportedSVGError(name)
	case name == "style" && hasExternalReference(n.Text):
		return errExternal
	}
	if err := n.checkAttributes(); err != nil {
		return err
	}
	for i := range n.Children {
		if err := n.Children[i].check(inMetadata || name == "metadata"); err != nil {
			return err
		}
	}
	return nil
}

// isFigmaEffect reports whether n contains only the empty div that Figma uses to draw a background blur or an angular
// gradient.
func (n *svgNode) isFigmaEffect() bool {
	if len(n.Children) != 1 {
		return false
	}
	div := &n.Children[0]
	style := div.attribute("style")
	return div.XMLName == xml.Name{Space: htmlNamespace, Local: "div"} && len(div.Children) == 0 &&
		strings.TrimSpace(n.Text+div.Text) == "" &&
		(strings.HasPrefix(style, "backdrop-filter:") || strings.HasPrefix(style, "background:conic-gradient("))
}

func (n *svgNode) checkAttributes() error {
	for _, a := range n.Attributes {
		name, value := a.Name.Local, strings.TrimSpace(a.Value)
		animated := ""
		if name == "attributeName" {
			animated = value[strings.LastIndexByte(value, ':')+1:]
		}
		switch {
		case name == "href" && !strings.HasPrefix(value, "#") && !strings.HasPrefix(value, "data:image/"), animated == "href":
			return errExternal
		case a.Name.Space != "", name == "id", strings.HasPrefix(name, "data-"), strings.HasPrefix(name, "aria-"):
		case n.XMLName.Space != svgNamespace && strings.Contains(name, "_"):
			// allow attributes such as only_selected, which Inkscape's path effects use
		case strings.HasPrefix(name, "on"), strings.HasPrefix(animated, "on"):
			return errScript
		case hasExternalReference(value):
			return errExternal
		}
	}
	return nil
}

var (
	cssEscape    = regexp.MustCompile(`\\(?:[0-9a-fA-F]{1,6}(?:\r\n|\s)?|.)`)
	cssNamespace = regexp.MustCompile(`@namespace\s+(?:\w+\s+)?url\(["']?http://www\.w3\.org/`)
	cssLocalURL  = regexp.MustCompile(`url\(\s*["']?\s*(?:#|data:)`)
	cssLoad      = regexp.MustCompile(`@import|(?:url|src|image|image-set)\(`)
)

// hasExternalReference reports whether a style sheet or attribute value refers to an external resource. Embedded data and
// references within the same image are not external.
func hasExternalReference(css string) bool {
	css = strings.ToLower(cssEscape.ReplaceAllStringFunc(css, func(escape string) string {
		if code, err := strconv.ParseInt(strings.TrimSpace(escape[1:]), 16, 32); err == nil {
			return string(rune(code))
		}
		return escape[1:]
	}))
	return cssLoad.MatchString(cssLocalURL.ReplaceAllString(cssNamespace.ReplaceAllString(css, " "), " "))
}
