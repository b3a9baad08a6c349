package cli

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"domicile/internal/api"
)

func TestBrandCommand_managesBrands(t *testing.T) {
	t.Parallel()
	const svg = `<svg xmlns="http://www.w3.org/2000/svg"/>`
	s := newShell(t)
	s.run("org", "create", "acme")
	set := s.run("brand", "set", "acme", "--name", "Harbour", "--color", "RGB(122, 31, 162)", "--logo",
		writeFile(t, "logo.png", svg))
	if !strings.Contains(set, "#7a1fa2") || !strings.Contains(set, "image/svg+xml, 41 bytes") ||
		strings.Contains(set, "base64") {
		t.Errorf("output of brand set:\n%s", set)
	}
	out := filepath.Join(t.TempDir(), "export")
	s.run("org", "export", "acme", "--out", out)
	if file, err := os.ReadFile(filepath.Join(out, "brand.json")); err != nil ||
		!strings.Contains(string(file), base64.StdEncoding.EncodeToString([]byte(svg))) {
		t.Errorf("exported brand.json lacks the logo: %s (%v)", file, err)
	}
	s.assertError(1, "256 KiB", "brand", "set", "acme", "--logo", writeFile(t, "photo.jpg", strings.Repeat("x", 3<<20)))
	s.assertError(1, "is empty", "brand", "set", "acme", "--logo", writeFile(t, "empty.png", ""))
	s.assertError(2, "download the image first", "brand", "set", "acme", "--logo", "https://acme.example/logo.png")
	s.assertError(2, "nothing to update", "brand", "set", "acme")
	var brand, afterDelete api.Brand
	if s.runJSON(&brand, "brand", "set", "acme", "--logo",
		""); brand.BrandFields != (api.BrandFields{Name: "Harbour", Color: "#7a1fa2"}) {
		t.Errorf("after removing the logo: %+v", brand)
	}
	s.run("brand", "delete", "acme", "--yes")
	if s.runJSON(&afterDelete, "brand", "get", "acme"); afterDelete != (api.Brand{}) {
		t.Errorf("after brand delete: %+v", afterDelete)
	}
}
