package examples_test

import (
	"os"
	"strings"
	"testing"
)

// The Envoy example must prevent clients from spoofing their IP address, and must not time out event streams.
func TestEnvoy_usesRemoteAddressAndDisablesTimeout(t *testing.T) {
	text, err := os.ReadFile("envoy.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"\n                use_remote_address: true\n", "route: {cluster: domicile, timeout: 0s}"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("envoy.yaml does not contain %q", want)
		}
	}
}
