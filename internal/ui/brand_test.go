package ui

import (
	"bytes"
	"strings"
	"testing"
)

func TestNewBrand_refuses(t *testing.T) {
	for name, c := range map[string]struct {
		Choices
		want string
	}{
		"long name":       {Choices{Name: strings.Repeat("é", maxBrandName+1)}, "name must"},
		"name of two":     {Choices{Name: "Acme\r\nBcc: x@y.example"}, "name must"},
		"colour by name":  {Choices{Color: "red"}, "color"},
		"colour and more": {Choices{Color: "#1f6153;}"}, "color"},
		"script":          {Choices{Support: "javascript:alert(1)"}, "support_url"},
		"plain http":      {Choices{Support: "http://help.example"}, "support_url"},
		"GIF":             {Choices{Logo: "GIF89a"}, "logo is not"},
	} {
		if _, err := NewBrand(c.Choices); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// Pages show what was chosen, as assets of ours.
func TestNewBrand_isShown(t *testing.T) {
	for _, logo := range []string{picture(t, 8), `<?xml version="1.0"?><!-- us --><svg xmlns="http://www.w3.org/2000/svg"/>`} {
		b, err := NewBrand(Choices{Name: `<b>Acme</b> & "Sons"`, Color: "#7a1fa2", Support: "mailto:help@acme.example", Logo: logo})
		if err != nil {
			t.Fatal(err)
		}
		var shown bytes.Buffer
		if err := New().Render(&shown, New().Languages()[0], Message{Frame: Frame{Brand: b}}); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{`src="` + b.Mark, `href="` + b.Sheet, "&lt;b&gt;Acme&lt;/b&gt; &amp; &#34;Sons&#34;", `href="mailto:help@acme.example"`} {
			if !strings.Contains(shown.String(), want) {
				t.Errorf("no %s in\n%s", want, shown.String())
			}
		}
		for _, address := range []string{b.Mark, b.Sheet} {
			if asset, ok := b.Asset(strings.TrimPrefix(address, StaticRoot)); !ok || asset.ContentType == "" {
				t.Errorf("%s is not served: %+v", address, asset)
			}
		}
	}
}

// An organization has the region's colour and help unless it has its own, and never half of the region's name and logo.
func TestBrand_For(t *testing.T) {
	region, err := NewBrand(Choices{Name: "Harbour", Color: "#7a1fa2", Support: "https://harbour.example/help", Logo: picture(t, 8)})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		Choices
		has, not []string
	}{
		"colour":  {Choices{Color: "#ffcc00"}, []string{"<span>Harbour", region.Mark, "/static/brands/1/brand."}, []string{region.Sheet}},
		"name":    {Choices{Name: "Dock"}, []string{"<span>Dock", region.Sheet, region.Support}, []string{"Harbour", region.Mark, `class="mark`}},
		"logo":    {Choices{Logo: picture(t, 9)}, []string{`alt="Acme"`, "· Acme</title>"}, []string{"Harbour", region.Mark, "<span>Acme"}},
		"damaged": {Choices{Name: "Dock", Color: "red;}"}, []string{"<span>Harbour"}, []string{"/brands/"}},
	} {
		var shown strings.Builder
		if err := New().Render(&shown, New().Languages()[0], Branded(Message{}, region.For("1", "Acme", c.Choices))); err != nil {
			t.Fatal(err)
		}
		for i, part := range append(c.has, c.not...) {
			if strings.Contains(shown.String(), part) != (i < len(c.has)) {
				t.Errorf("%s: about %s in\n%s", name, part, shown.String())
			}
		}
	}
}
