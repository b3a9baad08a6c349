package directory

// Brand defines the appearance of an organization's pages and emails. The ledger enforces only size limits. Package ui
// validates the color and the image.
type Brand struct {
	BrandFields
	Modified Time
	Version  uint64
}

// BrandFields holds the configurable fields of a brand. The zero value means no branding. The fields and their order
// must match api.BrandFields and ui.BrandSettings.
type BrandFields struct {
	Name    string
	Color   string // hex color, such as "#1f6153"
	Support string // URL where users can get help
	Logo    string // contents of the image file
}

// Size limits of a brand, in bytes.
const (
	maxLogo      = 256 << 10
	maxBrandText = 2000
)

// Validate checks the size limits.
func (f *BrandFields) Validate() error {
	switch {
	case len(f.Logo) > maxLogo:
		return Errorf(KindTooLarge, "logo", "logo must be at most %d KiB", maxLogo>>10)
	case max(len(f.Name), len(f.Color), len(f.Support)) > maxBrandText:
		return Errorf(KindTooLarge, "", "a brand's name, color and support contact must each be at most %d bytes", maxBrandText)
	}
	return nil
}
