package mail

import (
	"testing"

	"domicile/internal/ui/uitest"
)

func TestTexts_areTranslated(t *testing.T) { uitest.CheckTranslated(t, "body.go") }
