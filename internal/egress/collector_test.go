package egress

import "testing"

func TestCollector_String_omitsProxyCredentials(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "http://user:secret@127.0.0.1:3128")
	t.Setenv("NO_PROXY", "direct.example")
	for address, want := range map[string]string{
		"https://user:secret@collector.example:4318/v1/logs": "collector.example:4318 through 127.0.0.1:3128",
		"https://direct.example/v1/logs":                     "direct.example",
	} {
		if collector, err := NewCollector(address); err != nil || collector.String() != want {
			t.Errorf("%s: got %q, %v; want %q", address, collector, err, want)
		}
	}
}
