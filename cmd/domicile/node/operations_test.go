package node

import (
	"strings"
	"testing"
	"time"
)

// Check rejects a network in allow_private that would remain blocked, and explains why.
func TestCheck_rejectsBlockedNetworksInAllowPrivate(t *testing.T) {
	t.Parallel()
	for network, wantErr := range map[string]bool{
		"127.0.0.1/32": true, "127.0.0.0/8": true, "::1/128": true, "169.254.169.254/32": true,
		"100.100.100.200/32": true, "fe80::/10": true,
		"10.1.0.0/16": false, "10.1.2.3/32": false, "100.64.0.0/10": false, "fd00::/8": false, "0.0.0.0/0": false,
		"192.168.1.0/24": false,
	} {
		tn := newTestNode(t)
		tn.replaceInFile("domicile.yaml", "log: ", `applications: {allow_private: ["`+network+`"]}`+"\nlog: ")
		_, err := Check(t.Context(), tn.configPath())
		if got := err != nil &&
			strings.Contains(err.Error(), "applications.allow_private: "+network+" has no effect, because"); got != wantErr {
			t.Errorf("%s: %v", network, err)
		}
	}
}

// The node serves a renewed certificate and updates the expiry metric, without needing a reload.
func TestCertificate_isReloadedAfterRenewal(t *testing.T) {
	t.Parallel()
	tn := newTestNode(t)
	n, _ := tn.serve()
	end := time.Now().Add(40 * 24 * time.Hour)
	tn.writeCertificate("public", end)
	if got := gaugeValue(t, n, "domicile_public_certificate_expiry_timestamp_seconds"); got != float64(end.Unix()) {
		t.Errorf("the metric is %s, want %s", time.Unix(int64(got), 0), end)
	}
	if served := n.keys.live.certificate.Load().Leaf.NotAfter; served.Unix() != end.Unix() {
		t.Errorf("the served certificate expires at %s, want %s", served, end)
	}
	writeFile(t, tn.path("public.key"), []byte("half of it"))
	if got := gaugeValue(t, n, "domicile_public_certificate_expiry_timestamp_seconds"); got != float64(end.Unix()) {
		t.Error("an invalid key file replaced the current certificate")
	}
}

// gaugeValue returns the value of the named gauge.
func gaugeValue(t *testing.T, n *node, name string) float64 {
	t.Helper()
	families, err := n.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == name {
			return family.GetMetric()[0].GetGauge().GetValue()
		}
	}
	t.Fatalf("metric %s not found", name)
	return 0
}

// In install-manually.md, the section about creating a region must also explain how to create the first organization.
func TestDocs_explainHowToCreateFirstOrganization(t *testing.T) {
	_, section, _ := strings.Cut(string(readFile(t, "../../../docs/operate/install-manually.md")), "## Create a region")
	section, _, _ = strings.Cut(section, "\n## ")
	if !strings.Contains(section, "domicile org create ") || !strings.Contains(section, "domicile console") {
		t.Error("install-manually.md does not explain how to create the first organization")
	}
}
