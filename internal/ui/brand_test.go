package ui

import (
	"bytes"
	"strings"
	"testing"
)

func TestNewBrand_rejectsInvalidSettings(t *testing.T) {
	for name, c := range map[string]struct {
		BrandSettings
		want string
	}{
		"long name":         {BrandSettings{Name: strings.Repeat("é", maxBrandName+1)}, "name must"},
		"multiline name":    {BrandSettings{Name: "Acme\r\nBcc: x@y.example"}, "name must"},
		"named color":       {BrandSettings{Color: "red"}, "color"},
		"color with suffix": {BrandSettings{Color: "#1f6153;}"}, "color"},
		"script":            {BrandSettings{Support: "javascript:alert(1)"}, "support_url"},
		"plain http":        {BrandSettings{Support: "http://help.example"}, "support_url"},
		"GIF":               {BrandSettings{Logo: "GIF89a"}, "logo is not"},
	} {
		if _, err := NewBrand(c.BrandSettings); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// Pages show the configured brand, and its logo and style sheet are served as assets.
func TestBrand_appearsOnPages(t *testing.T) {
	for _, logo := range []string{newPNG(t, 8), `<?xml version="1.0"?><!-- us --><svg xmlns="http://www.w3.org/2000/svg"/>`} {
		b, err := NewBrand(BrandSettings{
			Name: `<b>Acme</b> & "Sons"`, Color: "#7a1fa2", Support: "mailto:help@acme.example", Logo: logo,
		})
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if err := New().Render(&out, New().Languages()[0], Message{Frame: Frame{Brand: b}}); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{
			`src="` + b.LogoURL, `href="` + b.StyleSheetURL, "&lt;b&gt;Acme&lt;/b&gt; &amp; &#34;Sons&#34;",
			`href="mailto:help@acme.example"`,
		} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("no %s in\n%s", want, out.String())
			}
		}
		for _, address := range []string{b.LogoURL, b.StyleSheetURL} {
			if asset, ok := b.Asset(strings.TrimPrefix(address, StaticRoot)); !ok || asset.ContentType == "" {
				t.Errorf("%s is not served: %+v", address, asset)
			}
		}
	}
}

// An organization inherits the region's color and support URL unless it sets its own. The name and logo are either both
// inherited or both replaced.
func TestBrand_inheritsRegionSettings(t *testing.T) {
	region, err := NewBrand(BrandSettings{
		Name: "Harbour", Color: "#7a1fa2", Support: "https://harbour.example/help", Logo: newPNG(t, 8),
	})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		BrandSettings
		want, unwanted []string
	}{
		"color": {
			BrandSettings{Color: "#ffcc00"},
			[]string{"<span>Harbour", region.LogoURL, "/static/brands/1/brand."},
			[]string{region.StyleSheetURL},
		},
		"name": {
			BrandSettings{Name: "Dock"},
			[]string{"<span>Dock", region.StyleSheetURL, region.Support},
			[]string{"Harbour", region.LogoURL, `class="mark`},
		},
		"logo": {
			BrandSettings{Logo: newPNG(t, 9)},
			[]string{`alt="Acme"`, "· Acme</title>"},
			[]string{"Harbour", region.LogoURL, "<span>Acme"},
		},
		"damaged": {BrandSettings{Name: "Dock", Color: "red;}"}, []string{"<span>Harbour"}, []string{"/brands/"}},
	} {
		var out strings.Builder
		if err := New().Render(&out, New().Languages()[0],
			WithBrand(Message{}, region.ForOrganization("1", "Acme", c.BrandSettings))); err != nil {
			t.Fatal(err)
		}
		for i, part := range append(c.want, c.unwanted...) {
			if strings.Contains(out.String(), part) != (i < len(c.want)) {
				t.Errorf("%s: %s is missing or unexpected in\n%s", name, part, out.String())
			}
		}
	}
}
