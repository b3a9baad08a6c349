package main

import (
	"encoding/json"
	"fmt"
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
