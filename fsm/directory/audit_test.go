package directory

import (
	"reflect"
	"testing"
)

// Redacting an email address must not affect a longer address that ends with the same text.
func TestAuditRow_RedactMatchesWholeAddresses(t *testing.T) {
	row := AuditRow{Event: "organization.changed", Subject: "acme", Detail: "ann@acme.example", Changes: []AuditChange{
		{Field: "break_glass", Old: "joann@acme.example, ann@acme.example", New: "joann@acme.example"},
	}}
	redacted := row.Redact("ann@acme.example")
	if want := "joann@acme.example, " + Erased; redacted.Detail != Erased || redacted.Changes[0].Old != want ||
		redacted.Changes[0].New != "joann@acme.example" {
		t.Errorf("redacted row = %+v", redacted)
	}
	if identifiers := redacted.PersonalIdentifiers(); !reflect.DeepEqual(identifiers, []string{"joann@acme.example"}) {
		t.Errorf("the row still contains %q", identifiers)
	}

	row = AuditRow{
		Event: "user.changed", Subject: "1", Changes: []AuditChange{{Field: "display_name", Old: "Ann", New: "Ann Lee"}},
	}
	if redacted := row.Redact("1"); redacted.Subject != "1" || redacted.Changes[0] != (AuditChange{Field: "display_name"}) {
		t.Errorf("redacted row = %+v", redacted)
	}
}
