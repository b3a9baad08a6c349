package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/internal/api"
)

func TestAppCommand_managesApplications(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	if out := s.run("app", "list"); out != "No applications.\n" {
		t.Fatalf("output for an empty list: %q", out)
	}
	s.assertError(2, "--redirect-uri", "app", "create", "--name", "Billing")
	s.assertError(1, "must use https", "app", "create", "--name", "Billing", "--redirect-uri", "http://billing.example/")
	var created, changed, rotated api.CreatedApplication
	s.runJSON(&created, "app", "create", "--name", "Billing", "--redirect-uri", "https://billing.example/callback",
		"--post-logout-uri", "https://billing.example/")
	if created.Secret == "" || created.Issuer != "https://us.example.com/oidc" {
		t.Fatalf("created application: %+v", created)
	}
	if list := s.run("app", "list"); strings.Contains(list, string(created.Secret)) ||
		!strings.Contains(list, "Billing  https://billing.example/callback") {
		t.Fatalf("unexpected list output:\n%s", list)
	}
	s.runJSON(&changed, "app", "update", created.ID, "--backchannel-logout-uri", "https://billing.example/logout")
	if changed.Name != "Billing" || len(changed.LogoutURIs) != 1 || changed.BackChannelURI == "" {
		t.Fatalf("update changed fields that were not specified: %+v", changed)
	}
	s.runJSON(&changed, "app", "update", created.ID, "--post-logout-uri", "https://new.example/")
	if help := s.run("app", "update", "--help"); !slices.Equal(changed.LogoutURIs, []string{"https://new.example/"}) ||
		!strings.Contains(help, "replaces the existing values") {
		t.Fatalf("logout URIs are %q, want them replaced as the help describes:\n%s", changed.LogoutURIs, help)
	}
	s.assertError(1, "initiate_login_uri", "app", "update", created.ID, "--default")
	s.assertError(1, "must use https", "app", "update", created.ID, "--initiate-login-uri", "http://billing.example/login")
	s.runJSON(&changed, "app", "update", created.ID, "--initiate-login-uri", "https://billing.example/login", "--default")
	if !changed.Default || changed.InitiateURI != "https://billing.example/login" || changed.BackChannelURI == "" {
		t.Fatalf("after setting the initiate login URI: %+v", changed)
	}
	s.runJSON(&rotated, "app", "rotate-secret", created.ID)
	if rotated.Secret == "" || rotated.Secret == created.Secret || !rotated.Rotating {
		t.Fatalf("after rotate-secret: %+v", rotated)
	}
	s.assertError(1, "rotation is already in progress", "app", "rotate-secret", created.ID)
	if out := s.run("app", "rotate-secret", created.ID,
		"--finish"); !regexp.MustCompile(`rotating +no`).MatchString(out) || strings.Contains(out, "client secret") {
		t.Fatalf("output of rotate-secret --finish:\n%s", out)
	}
	if out := s.run("app", "get", created.ID); !strings.Contains(out, "https://billing.example/logout") ||
		strings.Contains(out, "client secret") {
		t.Fatalf("output of app get:\n%s", out)
	}
	s.run("app", "delete", created.ID, "--yes")
	s.assertError(1, `application "`+created.ID+`" not found`, "app", "get", created.ID)
	var public api.CreatedApplication
	s.runJSON(&public, "app", "create", "--name", "SPA", "--redirect-uri", "https://spa.example/", "--public")
	if public.Secret != "" || !public.Public {
		t.Fatalf("public application: %+v", public)
	}
}

func TestAppCommand_setsTokenOptions(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	create := []string{"app", "create", "--name", "Phone", "--redirect-uri", "com.example.app:/callback"}
	s.assertError(1, "only public applications", create...)
	var a api.CreatedApplication
	s.runJSON(&a, append(create, "--public")...)
	if a.Algorithm != "ES256" || a.RefreshTokens {
		t.Fatalf("created application: %+v", a)
	}
	s.run("app", "update", a.ID, "--id-token-algorithm", "rs256", "--refresh-tokens")
	s.runJSON(&a, "app", "update", a.ID, "--name", "Telephone")
	if a.Algorithm != "RS256" || !a.RefreshTokens {
		t.Fatalf("after setting the token options: %+v", a)
	}
	s.runJSON(&a, "app", "update", a.ID, "--id-token-algorithm", "ES256", "--refresh-tokens=false")
	if a.Algorithm != "ES256" || a.RefreshTokens {
		t.Fatalf("after resetting the token options: %+v", a)
	}
}

func TestAppCommand_removesLimitOnlyOnRequest(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	var limited, open api.CreatedApplication
	s.runJSON(&limited, "app", "create", "--name", "Beta", "--redirect-uri", "https://beta.example/", "--organization", "acme")
	s.assertError(2, "--all-organizations", "app", "update", limited.ID, "--organization", "")
	s.assertError(2, "together", "app", "update", limited.ID, "--organization", "acme", "--all-organizations")
	s.runJSON(&limited, "app", "update", limited.ID, "--name", "Gamma")
	s.runJSON(&open, "app", "update", limited.ID, "--all-organizations")
	if len(limited.Organizations) != 1 || len(open.Organizations) != 0 {
		t.Errorf("limited to %v, then to %v", limited.Organizations, open.Organizations)
	}
}

func TestMachineClientCommand_createsExportsAndRevokes(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.run("api", "create", "--name", "Invoices", "--identifier", "urn:invoices", "--scope", "read,write", "--machine-scope", "read")
	create := []string{"machine-client", "create", "acme", "--name", "Robot", "--api", "urn:invoices", "--scope"}
	s.assertError(1, "not available to machine clients", append(create, "write")...)
	var client api.CreatedMachineClient
	s.runJSON(&client, append(create, "read")...)
	if file := s.exportFiles()["machine-clients"]; !strings.Contains(file, client.ID) ||
		strings.Contains(file, string(client.Secret)) {
		t.Errorf("the export has %s", file)
	}
	s.run("machine-client", "revoke", "acme", client.ID, "--yes")
	if out := s.run("machine-client", "list", "acme"); !strings.Contains(out, "No machine clients") {
		t.Errorf("after the revocation: %s", out)
	}
}

func TestAppCommand_needsNoRedirectURIWithClientDocuments(t *testing.T) {
	t.Parallel()
	var created api.CreatedApplication
	newShell(t).runJSON(&created, "app", "create", "--name", "Agents", "--public", "--agent-grants", "--agent-idle", "168h",
		"--client-document", "https://assistant.example/client.json")
	if created.AgentIdleSeconds != 168*3600 || len(created.ClientDocuments) != 1 {
		t.Errorf("created application: %+v", created)
	}
}

func TestAppUpdate_limitsAgentsOnlyAfterConfirmation(t *testing.T) {
	t.Parallel()
	const flag, first, second = "--client-document", "https://agent.localhost/first.json", "https://agent.localhost/second.json"
	s := newShell(t)
	var app api.CreatedApplication
	s.runJSON(&app, "app", "create", "--name", "Agents", "--public", "--agent-grants", flag, first)
	s.assertError(2, "removes "+first, "app", "update", app.ID, flag, second)
	s.assertError(2, "removes "+first, "app", "update", app.ID, flag, "")
	s.assertError(2, "lowers the lifetime", "app", "update", app.ID, "--agent-lifetime", "30m")
	s.assertError(2, "turns off agent grants", "app", "update", app.ID, "--agent-grants=false")
	s.run("org", "create", "acme")
	s.run("org", "create", "globex")
	s.assertError(2, "excludes organizations", "app", "update", app.ID, "--organization", "acme")
	s.run("app", "update", app.ID, "--organization", "acme", "--yes")
	s.assertError(2, "excludes organizations", "app", "update", app.ID, "--organization", "globex")
	s.run("app", "update", app.ID, "--organization", "acme", "--organization", "globex")
	s.run("app", "update", app.ID, flag, first, flag, second, "--agent-idle", "1000h")
	s.runJSON(&app, "app", "update", app.ID, flag, second, "--yes")
	if len(app.ClientDocuments) != 1 || app.ClientDocuments[0] != second {
		t.Errorf("the documents are %q", app.ClientDocuments)
	}
}
