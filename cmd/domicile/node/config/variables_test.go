package config

import (
	"strings"
	"testing"
)

func TestExpandVariables_appliesToEveryString(t *testing.T) {
	t.Setenv("NODE", "us-4")
	t.Setenv("REGION", "us")
	c, err := load(t, `
variables: [NODE, REGION]
region: ${REGION}
regions: [{id: us, url: "https://${REGION}.example.com"}]
data_dir: /data/${REGION}/${NODE}
keyring_file: k
trusted_proxies: [127.0.0.0/8]
peer: {advertise: "${NODE}:7946", seeds: ["${REGION}-1:7946"], certificate_file: c, key_file: k, ca_file: a}
`)
	if err != nil {
		t.Fatal(err)
	}
	if c.DataDir != "/data/us/us-4" || c.Peer.Advertise != "us-4:7946" || c.Peer.Seeds[0] != "us-1:7946" ||
		c.Regions[0].LoginURL != "https://us.example.com/login" {
		t.Errorf("read %+v", c)
	}
}

func TestExpandVariables_ignoresUnlistedVariables(t *testing.T) {
	t.Setenv("NODE", "us-4")
	t.Setenv("OTHER", "x")
	const written = "/${OTHER}/$NODE/$$/${"
	for _, listed := range []string{"", "variables: [NODE]\n"} {
		if c, err := load(t, minimalConfig+listed+"operator_token_file: "+written); err != nil ||
			c.OperatorTokenFile != written {
			t.Errorf("with %q: read %q, %v", listed, c.OperatorTokenFile, err)
		}
	}
}

func TestExpandVariables_insertsValuesLiterally(t *testing.T) {
	t.Setenv("OTHER", "x")
	for _, value := range []string{"a\ndev: true", `a" # b`, "[a, b]", "null", "*a", "${OTHER}", "${NODE}"} {
		t.Setenv("NODE", value)
		c, err := load(t, minimalConfig+"variables: [NODE, OTHER]\noperator_token_file: ${NODE}\n")
		if err != nil || c.OperatorTokenFile != value || c.Dev {
			t.Errorf("%q: read %q, dev %v, %v", value, c.OperatorTokenFile, c.Dev, err)
		}
	}
}

func TestExpandVariables_reportsInvalidEntries(t *testing.T) {
	t.Setenv("NODE", "")
	_, err := load(t, minimalConfig+`variables: [NODE, "${NODE}"]`)
	for _, want := range []string{
		"NODE is listed in the variables setting but is unset or empty", `variables[1] "${NODE}" must be the name`,
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
