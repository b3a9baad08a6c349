package console

import (
	"strings"
	"time"
)

// auditValue is the old or new value of a changed field, prepared for display.
type auditValue struct {
	Text      string
	Time      *time.Time // set for a time, which the browser converts to the reader's time zone
	IsDefault bool       // the stored value only selects the default
}

// ParseValue interprets a value that the ledger recorded for the phrase's field.
func (p auditPhrase) ParseValue(text string) auditValue {
	if strings.HasSuffix(p.Label, "_at") {
		if at, err := time.Parse(time.RFC3339, text); err == nil {
			return auditValue{Time: &at}
		}
	}
	return auditValue{Text: text, IsDefault: text == "0" && strings.HasPrefix(p.Label, "guard.")}
}
