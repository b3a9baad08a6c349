package mirror

import (
	"strings"
	"testing"

	"domicile/internal/seal"
)

// NewDatabase only parses the URL, so no host is contacted.
func TestNewDatabase_requiresAnSSLModeForAnotherMachine(t *testing.T) {
	t.Setenv("PGSSLMODE", "")
	for url, wantRefusal := range map[string]bool{
		"postgres://app:secret@db.invalid/app":                     true,
		"postgres://app:secret@localhost,db.invalid/app":           true,
		"postgres://app:secret@localhost/app?host=db.invalid":      true,
		"postgres://app:secret@db.invalid/app?sslmode=verify-full": false,
		"postgres://app:secret@db.invalid/app?sslmode=prefer":      false,
		"postgres://app:secret@localhost/app":                      false,
		"postgres://app:secret@[::1]:5432/app":                     false,
		"postgres://app:secret@/app?host=" + t.TempDir():           false,
	} {
		_, err := NewDatabase(seal.NewSecret(url), "domicile")
		if (err != nil) != wantRefusal || err != nil && (!strings.Contains(err.Error(), "must have an sslmode") || strings.Contains(err.Error(), "secret")) {
			t.Errorf("%s: %v; want a refusal: %t", url, err, wantRefusal)
		}
	}
}
