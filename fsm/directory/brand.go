package directory

// Brand is how pages and mails look to the people of one organization. The ledger keeps its bounds; package ui knows what a colour and a
// picture are.
type Brand struct {
	BrandFields
	Modified Time
	Version  uint64
}

// BrandFields is what is chosen about a brand; the zero value is none. They are those of api.BrandFields and ui.BrandSettings, in the same order.
type BrandFields struct {
	Name    string
	Color   string // "#1f6153"
	Support string // address of help
	Logo    string // the bytes of its file
}

// Bounds of a brand, in bytes.
const (
	maxLogo      = 256 << 10
	maxBrandText = 2000
)

// Validate checks the bounds.
func (f *BrandFields) Validate() error {
	switch {
	case len(f.Logo) > maxLogo:
		return Errorf(KindTooLarge, "logo", "logo is larger than %d KiB", maxLogo>>10)
	case max(len(f.Name), len(f.Color), len(f.Support)) > maxBrandText:
		return Errorf(KindTooLarge, "", "a text of a brand has at most %d bytes", maxBrandText)
	}
	return nil
}
