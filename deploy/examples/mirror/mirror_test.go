package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// When events arrive by webhook, a deactivation may be delivered before older events. The mirror must still reach the
// correct state and feed position.
func TestMirror_handlesOutOfOrderDeactivation(t *testing.T) {
	m := &mirror{Rows: make(map[string]json.RawMessage)}
	deliver := func(id, eventType string, active bool) {
		m.apply(json.RawMessage(fmt.Sprintf(`{"id":%q,"type":"user.%s","organization":"acme","user":{"id":"ada","active":%t}}`, id, eventType, active)))
	}
	deliver("1.0.0~9.0.0", "deactivated", false) // delivered early
	deliver("2.0.0", "updated", true)
	deliver("9.0.0", "deactivated", false)
	if row := string(m.Rows["acme/user//ada"]); !strings.Contains(row, `"active":false`) || m.Next != "9.0.0" {
		t.Errorf("at the end: %s, next %s", row, m.Next)
	}
}

func TestMirror_emptiesFileOnlyIfOrganizationIsDeleted(t *testing.T) {
	for body, wantRows := range map[string]bool{
		"404 page not found":                        true,
		`{"type":"about:blank"}`:                    true,
		`{"type":"urn:domicile:problem:not-found"}`: false,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, body, http.StatusNotFound)
		}))
		t.Cleanup(server.Close)
		file := filepath.Join(t.TempDir(), "mirror.json")
		t.Setenv("MIRROR_API", server.URL)
		t.Setenv("MIRROR_FILE", file)
		m := &mirror{Next: "1.0.0", Rows: map[string]json.RawMessage{"acme/user//ada": json.RawMessage("{}")}}
		if err := m.save(); err != nil {
			t.Fatal(err)
		}
		if m.applyNextPage() == nil {
			t.Errorf("%s: no error", body)
		}
		if saved, err := os.ReadFile(file); err != nil || strings.Contains(string(saved), "ada") != wantRows {
			t.Errorf("%s: the file contains %s (%v)", body, saved, err)
		}
	}
}
