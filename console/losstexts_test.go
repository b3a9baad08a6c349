package console

import (
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/ui"
)

// Every reason for a loss of access is translated into every language.
func TestLossReasons_areTranslated(t *testing.T) {
	for _, l := range ui.New().Languages()[1:] {
		for _, text := range directory.LossFormats {
			if !l.Has(text) {
				t.Errorf("translations/%s has no %q", l.Code, text)
			}
		}
	}
}
