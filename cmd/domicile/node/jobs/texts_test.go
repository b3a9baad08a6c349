package jobs

import (
	"testing"

	"domicile/internal/ui/uitest"
)

func TestTexts_areTranslated(t *testing.T) {
	for _, file := range []string{"notices.go", "messages.go", "reminders.go", "holds.go", "google.go", "failures_text.go"} {
		uitest.CheckTranslated(t, file)
	}
}
