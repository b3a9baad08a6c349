package dev

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"domicile/test/region"
)

// runCLI runs a domicile command against the "us" region. If result is not nil, the JSON output is decoded into it.
func runCLI(t *testing.T, result any, args ...string) {
	t.Helper()
	args = append(args, "--dev", devEnv.dir, "--region", "us", "-o", "json")
	out, err := exec.CommandContext(t.Context(), devEnv.binary, args...).Output()
	if err == nil && result != nil {
		err = json.Unmarshal(out, result)
	}
	if err != nil {
		t.Fatalf("domicile %s: %v: %s", strings.Join(args, " "), err, out)
	}
}

// This test follows docs/start/demo.md, from requesting a connection to signing in. It uses the demo's DNS server
// and spare OIDC client. The browser is first redirected from the API host to the sign-in host. It later returns from
// the identity provider with a form POST, which carries no cookies.
func TestBrowser_connectionRequestEnablesSignIn(t *testing.T) {
	us, spare := devEnv.Regions[0], devEnv.IdP.Spare
	var request struct {
		ID      string `json:"id"`
		State   string `json:"state"`
		Version uint64 `json:"version"`
	}
	runCLI(t, &request, "request", "create", "acme", "--issuer", devEnv.IdP.Issuer, "--client-id", spare.ClientID,
		"--client-secret-file", spare.SecretFile, "--domain", spare.Domain, "--just-in-time", "--response-mode", "form_post")
	var proof struct {
		Record struct{ Name, Value string } `json:"record"`
		State  string                       `json:"state"`
	}
	runCLI(t, &proof, "domain", "get", "acme", spare.Domain)
	err := region.RunBinary(t.Context(), devEnv.binary, "domain", "verify", "acme", spare.Domain, "--dev", devEnv.dir,
		"--region", "us")
	if err == nil || !strings.Contains(err.Error(), "but found: no record") {
		t.Fatalf("verifying before the record is published: got error %v", err)
	}
	publishTXTRecord(t, proof.Record.Name, proof.Record.Value)
	if runCLI(t, &proof, "domain", "verify", "acme", spare.Domain); proof.State != "verified" {
		t.Fatalf("the domain is %s", proof.State)
	}
	runCLI(t, &request, "request", "submit", "acme", request.ID)
	runCLI(t, &request, "request", "approve", "acme", request.ID, "--version", fmt.Sprint(request.Version))
	if runCLI(t, &request, "request", "activate", "acme", request.ID); request.State != "active" {
		t.Fatalf("the request is %s", request.State)
	}

	grace := "grace@" + spare.Domain
	browser := newBrowser(t)
	runStep(t, browser, "open the sign-in page on the API host", chromedp.Navigate(us.URL+"/login"))
	awaitText(t, browser, us.LoginURL, "Work email")
	submitEmail(t, browser, grace)
	awaitText(t, browser, devEnv.IdP.Issuer, "Demo identity provider")
	submitIdPCredentials(t, browser, demoUser(t, grace))
	awaitText(t, browser, homeURL(us)+"/", "Grace Brewster")

	// Release the spare client for the next test.
	runCLI(t, nil, "request", "disable", "acme", request.ID)
	var connections []struct {
		ID     string `json:"id"`
		Client string `json:"client_id"`
	}
	runCLI(t, &connections, "connection", "list", "acme")
	for _, c := range connections {
		if c.Client == spare.ClientID {
			runCLI(t, nil, "connection", "delete", "acme", c.ID, "--yes")
		}
	}
	runCLI(t, nil, "request", "delete", "acme", request.ID, "--yes")
	runCLI(t, nil, "domain", "delete", "acme", spare.Domain, "--yes")
}

// publishTXTRecord adds a TXT record to the demo's DNS server until the test ends.
func publishTXTRecord(t *testing.T, name, value string) {
	t.Helper()
	set := func(ctx context.Context, value string) {
		if err := region.RunBinary(ctx, devEnv.binary, "dev", "dns", name, value, "--data", devEnv.dir); err != nil {
			t.Fatal(err)
		}
	}
	set(t.Context(), value)
	t.Cleanup(func() { set(context.WithoutCancel(t.Context()), "") })
}
