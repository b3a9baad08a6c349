package ui

import (
	"cmp"
	"net/url"
	"reflect"
	"strings"
	"unicode"
	"unicode/utf8"

	"domicile/internal/message"
)

// Brand is the name, logo and color of a region or of one organization, on pages and in mails. It is immutable.
type Brand struct {
	Name    string
	Color   string // of buttons, as "#1f6153"
	OnColor string // of their text
	Support string // address of help; empty: none
	Mark    string // address of the logo; empty: ours, or none with Own
	Icon    string // address of the icon of the browser's tab; empty: ours
	Sheet   string // address of the style sheet with the colours; empty: ours are in the one of all pages

	Own      bool // name and logo are an organization's
	Wordmark bool // the logo replaces the name
	Logo     Logo

	assets assets
}

// BrandSettings are the operator's settings for a brand. Empty ones default to Domicile's for a region, and to the region's for an
// organization.
type BrandSettings struct {
	Name    string
	Color   string // "#1f6153"
	Support string // https: or mailto:
	Logo    string // the bytes of an SVG, PNG or JPEG file
}

// Domicile is the default brand.
var Domicile = &Brand{Name: "Domicile", Color: "#1f6153", OnColor: "#ffffff"}

// BrandsRoot is where the assets of an organization's brand are expected to be served, below its id.
const BrandsRoot = StaticRoot + "brands/"

const maxBrandName = 60 // characters

// BrandError says what is wrong with one of the choices.
type BrandError struct {
	Field   string // as the configuration and the API call it
	message message.Message
}

// Error implements error.
func (e *BrandError) Error() string { return e.message.String() }

// Message returns the error for translation.
func (e *BrandError) Message() message.Message { return e.message }

func newBrandError(field, format string, values ...any) error {
	return &BrandError{field, message.New(format, values...)}
}

// NewBrand makes the brand of a region, or returns a *BrandError.
func NewBrand(c BrandSettings) (*Brand, error) { return Domicile.withSettings(c, StaticRoot) }

// ForOrganization returns the brand of one of the region's organizations, by its id and name. Name and logo go together, so that a customer's name
// never appears beside the operator's logo.
func (b *Brand) ForOrganization(id, name string, c BrandSettings) *Brand {
	own, err := b.withSettings(c, BrandsRoot+url.PathEscape(id)+"/")
	if err != nil { // an archive may contain invalid values
		return b
	}
	if c.Name == "" && c.Logo == "" {
		return own
	}
	own.Own, own.Name, own.Wordmark = true, cmp.Or(c.Name, name), c.Name == ""
	if c.Logo == "" {
		dot := `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><circle cx="8" cy="8" r="7" fill="` + own.Color + `"/></svg>`
		own.Mark, own.Logo, own.Icon = "", Logo{}, own.assets.add("icon.svg", []byte(dot))
	}
	return own
}

// withSettings returns the brand with what was chosen. The assets that this adds are below root.
func (b Brand) withSettings(c BrandSettings, root string) (*Brand, error) {
	b.assets = newAssets(root)
	if utf8.RuneCountInString(c.Name) > maxBrandName || strings.TrimSpace(c.Name) != c.Name || strings.ContainsFunc(c.Name, unicode.IsControl) {
		return nil, newBrandError("name", "name must be one line of at most %d characters", maxBrandName)
	}
	if u, err := url.Parse(c.Support); c.Support != "" && (err != nil || !(u.Scheme == "https" && u.Host != "" || u.Scheme == "mailto" && u.Opaque != "")) {
		return nil, newBrandError("support_url", "%s must be an https or e-mail address", message.Field("support_url"))
	}
	b.Name, b.Support = cmp.Or(c.Name, b.Name), cmp.Or(c.Support, b.Support)
	if c.Color != "" {
		parsed, ok := parseColor(c.Color)
		if !ok {
			return nil, newBrandError("color", "color %q must be like #1f6153", c.Color)
		}
		b.Color, b.OnColor, b.Sheet = c.Color, parsed.textColor().String(), b.assets.add("brand.css", brandStyleSheet(parsed))
	}
	if c.Logo != "" {
		var err error
		if b.Logo, err = ReadLogo(c.Logo); err != nil {
			return nil, err
		}
		b.Mark = b.assets.add(b.Logo.Name, b.Logo.Body)
		b.Icon = b.Mark
	}
	return &b, nil
}

// Asset finds an asset of the brand by the last element of its address.
func (b *Brand) Asset(name string) (Asset, bool) {
	asset, ok := b.assets.byName[name]
	return asset, ok
}

// WithBrand returns a copy of a page that shows a brand. Every page has a Frame.
func WithBrand(page Page, b *Brand) Page {
	branded := reflect.New(reflect.TypeOf(page)).Elem()
	branded.Set(reflect.ValueOf(page))
	branded.FieldByName("Frame").Addr().Interface().(*Frame).Brand = b
	return branded.Interface().(Page)
}
