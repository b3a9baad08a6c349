package main

import "testing"

func TestRegister_validatesReads(t *testing.T) {
	type step struct {
		do      string // action: "attempt", "ack", "begin" (start a read) or "see" (finish a read)
		value   int64
		wantErr bool
	}
	for name, steps := range map[string][]step{
		"nothing yet":                  {{do: "begin"}, {do: "see", value: 0}},
		"acknowledged before the read": {{do: "attempt"}, {do: "ack", value: 1}, {do: "begin"}, {do: "see", value: 1}},
		"stale": {
			{do: "attempt"}, {do: "ack", value: 1}, {do: "begin"}, {do: "see", value: 0, wantErr: true},
		},
		"acknowledged during the read": {{do: "begin"}, {do: "attempt"}, {do: "ack", value: 1}, {do: "see", value: 0}},
		"in doubt, applied":            {{do: "attempt"}, {do: "begin"}, {do: "see", value: 1}},
		"in doubt, not applied":        {{do: "attempt"}, {do: "begin"}, {do: "see", value: 0}},
		"in doubt, seen, then unseen": {
			{do: "attempt"}, {do: "begin"}, {do: "see", value: 1}, {do: "begin"}, {do: "see", value: 0, wantErr: true},
		},
		"seen by a read that ended later": {{do: "attempt"}, {do: "begin"}, {do: "see", value: 1}, {do: "see", value: 0}},
		"from the future": {
			{do: "attempt"}, {do: "ack", value: 1}, {do: "begin"}, {do: "see", value: 2, wantErr: true},
		},
		"an old write applied once more": {
			{do: "attempt"}, {do: "ack", value: 1}, {do: "attempt"}, {do: "ack", value: 2}, {do: "begin"},
			{do: "see", value: 1, wantErr: true},
		},
		"late acknowledgment of an old write": {
			{do: "attempt"}, {do: "attempt"}, {do: "ack", value: 2}, {do: "ack", value: 1}, {do: "begin"},
			{do: "see", value: 1, wantErr: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var r register
			floor := int64(0)
			for i, s := range steps {
				switch s.do {
				case "attempt":
					r.beginWrite()
				case "ack":
					r.ack(s.value)
				case "begin":
					floor = r.minReadableVersion()
				case "see":
					err := r.validateRead(floor, func(version int64) bool { return version == s.value })
					if (err != nil) != s.wantErr {
						t.Errorf("step %d: got error %v, want error: %v", i, err, s.wantErr)
					}
				}
			}
		})
	}
}

func TestRegister_handlesVersionsWithEqualValues(t *testing.T) {
	var m membership
	for range 3 {
		m.ack(m.beginWrite())
	}
	if err := m.validateRead(m.minReadableVersion(), m.versionMatcher(true)); err != nil {
		t.Errorf("reading a member after three toggles failed: %v", err)
	}
	if m.validateRead(m.minReadableVersion(), m.versionMatcher(false)) == nil {
		t.Error("a missing member after three toggles was not detected")
	}
	m.beginWrite() // a read may return the old or the new value until this write is acknowledged or observed
	floor := m.minReadableVersion()
	if err := m.validateRead(floor, m.versionMatcher(true)); err != nil {
		t.Error(err)
	}
	if err := m.validateRead(floor, m.versionMatcher(false)); err != nil {
		t.Error(err)
	}
	if m.validateRead(m.minReadableVersion(), m.versionMatcher(true)) == nil {
		t.Error("a read that reverted to the older value was not detected")
	}
}
