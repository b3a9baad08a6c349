package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/emersion/go-smtp"

	"domicile/cmd/domicile/node/config"
	"domicile/fsm/directory"
	"domicile/mail/mailtest"
	"domicile/oidc/local/localtest"
	"domicile/oidc/oidctest"
	"domicile/test/region"
)

// signInFixture holds users who sign in on the old release and stay signed in during the upgrade. Every node must issue
// the same claims to applications as the old release would. The identity provider keeps changing the users' groups
// during the test.
type signInFixture struct {
	region       *region.Region
	organization region.Organization
	idp          *oidctest.Provider
	inbox        mailtest.Sink
	mailServer   *smtp.Server
	login        string // URL of the sign-in page
	application  application

	groups   []*group
	users    []*testUser
	sequence int // incremented for each SCIM request, and used to select the node
	verified int // number of responses whose claims were verified
}

// application holds the credentials of the registered application that receives the users' claims.
type application struct {
	ID     string `json:"id"`
	Secret string `json:"client_secret"`
}

// group is a group at the identity provider.
type group struct {
	id, name string
	members  []*testUser
}

// testUser is a user of the organization. The test users cover the different ways to add a user, such as SCIM
// provisioning and invitation.
type testUser struct {
	email, id string
	role      string
	session   *http.Cookie
}

const (
	callbackURL  = "https://app.example/callback"
	clientSecret = "upgrade"
)

// newSignInFixture starts an identity provider and a mail server. Call it before starting the region, because the
// region's configuration refers to the mail server.
func newSignInFixture() (*signInFixture, error) {
	f := new(signInFixture)
	for _, name := range []string{"ada", "carl", "ivy", "root"} {
		f.users = append(f.users, &testUser{email: name + "@acme.example", role: "member"})
	}
	f.users[3].role = "owner"
	cfg := oidctest.Config{Clients: []oidctest.Client{{ID: "acme", Secret: clientSecret}}}
	for _, u := range f.users {
		cfg.Users = append(cfg.Users, oidctest.User{
			Subject: u.email, Email: u.email, EmailVerified: true, Password: clientSecret,
		})
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	f.mailServer = f.inbox.Server()
	f.mailServer.Addr = listener.Addr().String()
	go func() { _ = f.mailServer.Serve(listener) }()
	f.idp, err = oidctest.New(cfg)
	return f, err
}

func (f *signInFixture) close() {
	f.idp.Close()
	_ = f.mailServer.Close()
}

// applyNodeConfig sets the region's mail server and gives the sign-in page a host name, which passkeys require.
func (f *signInFixture) applyNodeConfig(_ int, c *config.Config) {
	regionConfig := &c.Regions[0]
	regionConfig.LoginURL = strings.Replace(regionConfig.LoginURL, "127.0.0.1", "localhost", 1)
	f.login = regionConfig.LoginURL
	c.Mail = config.Mail{SMTP: f.mailServer.Addr, TLS: "none", From: "Upgrade <no-reply@region.example>"}
}

// setUp creates the organization with its users and groups, and signs the users in.
//   - Ada is provisioned through SCIM.
//   - Carl is provisioned and then converted to an invited user.
//   - Ivy is invited.
//   - The root user is created on first sign-in.
func (f *signInFixture) setUp(ctx context.Context, r *region.Region) (err error) {
	f.region = r
	if f.organization, err = r.NewOrganization(ctx, r.Nodes[0], "acme", "", "acme.example"); err != nil {
		return err
	}
	ada, carl, ivy := f.users[0], f.users[1], f.users[2]
	for _, u := range []*testUser{ada, carl} {
		if err := f.callSCIM(ctx, http.MethodPost, "/Users", map[string]any{
			"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": u.email, "active": true,
			"emails": []map[string]any{{"value": u.email, "primary": true}},
		}, &u.id); err != nil {
			return err
		}
	}
	f.groups = []*group{
		{name: "Engineering", members: []*testUser{ada, carl}},
		{name: "Café & Küche", members: []*testUser{ada}},
		{name: "Sales", members: []*testUser{carl}},
	}
	for _, g := range f.groups {
		var members []map[string]any
		for _, member := range g.members {
			members = append(members, map[string]any{"value": member.id})
		}
		body := map[string]any{
			"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": g.name, "members": members,
		}
		if err := f.callSCIM(ctx, http.MethodPost, "/Groups", body, &g.id); err != nil {
			return err
		}
	}
	var invited struct{ ID string }
	err = errors.Join(
		f.callAdminAPI(ctx, http.MethodPost, "/users", map[string]any{"email": ivy.email}, &invited),
		f.callAdminAPI(ctx, http.MethodPost, "/users/convert", map[string]any{"ids": []string{carl.id}, "to": "invited"}, nil),
		f.callAdminAPI(ctx, http.MethodPatch, "", map[string]any{"root": map[string]any{"email": f.users[3].email}}, nil),
		f.callAdminAPI(ctx, http.MethodPost, "/connections", map[string]any{
			"issuer": f.idp.Issuer(), "client_id": "acme", "client_secret": clientSecret,
		}, nil),
	)
	ivy.id = invited.ID
	return errors.Join(err, f.registerApplication(ctx), f.signInAll(ctx))
}

func (f *signInFixture) callAdminAPI(ctx context.Context, method, path string, body, result any) error {
	return f.region.CallAdmin(ctx, f.region.Nodes[0], method, "/organizations/"+f.organization.ID+path, body, result)
}

// callSCIM sends a SCIM request to the next ready node. If id is not nil, the returned resource's ID is stored in *id.
func (f *signInFixture) callSCIM(ctx context.Context, method, path string, body any, id *string) error {
	for deadline := time.Now().Add(settleTimeout); time.Now().Before(deadline) && ctx.Err() == nil; {
		f.sequence++
		node := f.region.Nodes[f.sequence%len(f.region.Nodes)]
		if node.PID() == 0 || !node.IsReady(ctx) {
			continue
		}
		if id == nil {
			return f.organization.SCIMClient(node).Do(ctx, method, path, body, nil)
		}
		var resource struct{ ID string }
		err := f.organization.SCIMClient(node).Do(ctx, method, path, body, &resource)
		*id = resource.ID
		return err
	}
	return errors.New("no node is ready")
}

// registerApplication registers the application that receives the users' claims.
func (f *signInFixture) registerApplication(ctx context.Context) error {
	body := map[string]any{"name": "Ears", "redirect_uris": []string{callbackURL}}
	if err := f.region.CallAdmin(ctx, f.region.Nodes[0], http.MethodPost, "/applications", body, &f.application); err != nil {
		return err
	}
	if f.region.AwaitSigningKeys(ctx) == nil {
		return nil
	}
	return f.region.AwaitSigningKeys(ctx) // v0.2 tries to create the key only once per minute, which can exceed one wait.
}

// signInAll signs in every user.
func (f *signInFixture) signInAll(ctx context.Context) error {
	for _, u := range f.users {
		browser := oidctest.NewBrowser(nil)
		if u.role == "owner" {
			if err := f.signInAsRoot(ctx, browser, u.email); err != nil {
				return fmt.Errorf("sign in %s: %w", u.email, err)
			}
		} else if _, _, err := browser.SignIn(ctx, f.login, u.email, clientSecret); err != nil {
			return fmt.Errorf("sign in %s: %w", u.email, err)
		}
		if u.session = f.findSessionCookie(browser); u.session == nil {
			return fmt.Errorf("%s is not signed in", u.email)
		}
	}
	return nil
}

var (
	enrollmentLinkPattern = regexp.MustCompile(`(?m)^ +(http://\S+/login/setup/\S+?)\s*$`)
	emailCodePattern      = regexp.MustCompile(`(?m)^ +(\d{4} \d{4})\s*$`)
	passkeyOptionsPattern = regexp.MustCompile(`data-options="([^"]*)"`)
)

// signInAsRoot opens the enrollment link from an email, registers a passkey, and signs in with it.
func (f *signInFixture) signInAsRoot(ctx context.Context, browser *oidctest.Browser, email string) error {
	if err := f.callAdminAPI(ctx, http.MethodPost, "/setup-mails", map[string]any{"email": email}, nil); err != nil {
		return err
	}
	origin := strings.TrimSuffix(f.login, "/login")
	key := localtest.Authenticator{Origin: origin, Domain: "localhost"}
	link, err := f.awaitEmail(ctx, email, enrollmentLinkPattern)
	if err != nil {
		return err
	}
	err = errors.Join(submitPasskey(ctx, browser, origin, link, key.Create),
		submitPasskey(ctx, browser, origin, f.login+"/local", key.Get))
	if err != nil || f.findSessionCookie(browser) != nil { // Up to v0.43, the passkey is enough.
		return err
	}
	code, err := f.awaitEmail(ctx, email, emailCodePattern)
	if err != nil {
		return err
	}
	_, _, err = sendBrowserRequest(ctx, browser, http.MethodPost, f.login+"/local/code", origin, url.Values{"code": {code}}.Encode())
	return err
}

// findSessionCookie returns nil if the browser is not signed in.
func (f *signInFixture) findSessionCookie(browser *oidctest.Browser) *http.Cookie {
	loginURL, err := url.Parse(f.login)
	if err != nil {
		return nil
	}
	for _, cookie := range browser.Cookies(loginURL) {
		if strings.HasSuffix(cookie.Name, "domicile_session") {
			return cookie
		}
	}
	return nil
}

// awaitEmail waits for an email to the given recipient that matches the pattern, and returns the first submatch.
func (f *signInFixture) awaitEmail(ctx context.Context, to string, pattern *regexp.Regexp) (string, error) {
	for deadline := time.Now().Add(15 * time.Second); time.Now().Before(deadline) &&
		ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		for _, email := range f.inbox.Messages() {
			if match := pattern.FindStringSubmatch(email.Body); match != nil && slices.Contains(email.To, to) {
				return match[1], nil
			}
		}
	}
	return "", fmt.Errorf("no email to %s matches %s", to, pattern)
}

// submitPasskey loads a page, passes its WebAuthn options to the authenticator, and submits the authenticator's
// response.
func submitPasskey(
	ctx context.Context, browser *oidctest.Browser, origin, page string, authenticator func([]byte) ([]byte, error),
) error {
	status, body, err := sendBrowserRequest(ctx, browser, http.MethodGet, page, origin, "")
	if err != nil {
		return err
	}
	match := passkeyOptionsPattern.FindStringSubmatch(body)
	if match == nil {
		return fmt.Errorf("%s has no passkey options: status %d\n%s", page, status, body)
	}
	response, err := authenticator([]byte(html.UnescapeString(match[1])))
	if err != nil {
		return err
	}
	status, body, err = sendBrowserRequest(ctx, browser, http.MethodPost, page+"/passkey", origin,
		url.Values{"response": {string(response)}, "name": {"Key"}}.Encode())
	if err == nil && status >= http.StatusBadRequest {
		err = fmt.Errorf("%s rejected the passkey: status %d\n%s", page, status, body)
	}
	return err
}

// changeGroups simulates changes at the identity provider between two checks. It renames one group and toggles Ada's
// membership in another.
func (f *signInFixture) changeGroups(ctx context.Context) error {
	ada, renamed, changed := f.users[0], f.groups[0], f.groups[2]
	renamed.name = fmt.Sprintf("Engineering %d", f.sequence)
	operation := map[string]any{"op": "add", "path": "members", "value": []map[string]any{{"value": ada.id}}}
	if i := slices.Index(changed.members, ada); i >= 0 {
		changed.members = slices.Delete(changed.members, i, i+1)
		operation = map[string]any{"op": "remove", "path": fmt.Sprintf("members[value eq %q]", ada.id)}
	} else {
		changed.members = append(changed.members, ada)
	}
	patch := func(g *group, operation map[string]any) error {
		return f.callSCIM(ctx, http.MethodPatch, "/Groups/"+g.id, map[string]any{
			"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"}, "Operations": []any{operation},
		}, nil)
	}
	return errors.Join(patch(renamed, map[string]any{"op": "replace", "path": "displayName", "value": renamed.name}),
		patch(changed, operation))
}

// expectedClaims returns the claims that v0.2 issues for a user. Each group is a team, and only the root user
// is an owner.
func (f *signInFixture) expectedClaims(u *testUser) claims {
	c := claims{Role: u.role, Teams: []teamClaim{}}
	for _, g := range f.groups {
		if slices.Contains(g.members, u) {
			id := directory.AutomaticTeamID(directory.OrganizationID(f.organization.ID), directory.ResourceID(g.id))
			c.Teams = append(c.Teams, teamClaim{string(id), g.name})
		}
	}
	slices.SortFunc(c.Teams, func(a, b teamClaim) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return c
}
