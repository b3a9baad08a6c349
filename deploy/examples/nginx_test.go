// Package examples_test tests the examples that do not need a running region.
package examples_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func readNginxConfig(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("nginx.conf")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// nginx reuses upstream connections only if it uses HTTP/1.1 and clears the Connection header. Each location block that
// sets any header must also clear the Connection header itself.
func TestNginx_configEnablesKeepAlive(t *testing.T) {
	text := readNginxConfig(t)
	if !strings.Contains(text, "proxy_http_version 1.1;") {
		t.Error("the configuration does not enable HTTP/1.1")
	}
	locations := regexp.MustCompile(`(?s)location [^{]*\{(.*?)\n    \}`).FindAllStringSubmatch(text, -1)
	proxied := 0
	for _, location := range locations {
		if strings.Contains(location[1], "proxy_pass") {
			proxied++
			if !strings.Contains(location[1], `proxy_set_header Connection "";`) {
				t.Errorf("this location disables keep-alive:\n%s", location[0])
			}
		}
	}
	if proxied != 3 {
		t.Errorf("%d locations use proxy_pass, want 3", proxied)
	}
}
