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

// people sign in on the released binary and stay signed in. Whatever node an application asks about them, of whichever release, it hears
// what it heard before the upgrade; their groups change meanwhile, as the identity provider has it.
type people struct {
	region       *region.Region
	organization region.Organization
	idp          *oidctest.Provider
	letters      mailtest.Sink
	mail         *smtp.Server
	login        string // the sign-in page
	application  application

	groups []*group
	all    []*person
	turn   int // of changes
	heard  int // answers that were compared
}

// application is one that was registered to hear of people.
type application struct {
	ID     string `json:"id"`
	Secret string `json:"client_secret"`
}

// group is one of the identity provider's.
type group struct {
	id, name string
	members  []*person
}

// person is somebody in one of the ways in which people come to an organization.
type person struct {
	email, id string
	role      string
	session   *http.Cookie // nil: not signed in yet
}

const (
	callback     = "https://app.example/callback"
	clientSecret = "upgrade"
)

// openPeople starts an identity provider and a mail server. A region may be told of them before it starts.
func openPeople() (*people, error) {
	p := new(people)
	for _, name := range []string{"ada", "carl", "ivy", "root"} {
		p.all = append(p.all, &person{email: name + "@acme.example", role: "member"})
	}
	p.all[3].role = "owner"
	cfg := oidctest.Config{Clients: []oidctest.Client{{ID: "acme", Secret: clientSecret}}}
	for _, one := range p.all {
		cfg.Users = append(cfg.Users, oidctest.User{Subject: one.email, Email: one.email, EmailVerified: true, Password: clientSecret})
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p.mail = p.letters.Server()
	p.mail.Addr = listener.Addr().String()
	go func() { _ = p.mail.Serve(listener) }()
	p.idp, err = oidctest.New(cfg)
	return p, err
}

func (p *people) close() {
	p.idp.Close()
	_ = p.mail.Close()
}

// configure gives the sign-in page a name, as passkeys want it, and the region a mail server.
func (p *people) configure(_ int, c *config.Config) {
	own := &c.Regions[0]
	own.LoginURL = strings.Replace(own.LoginURL, "127.0.0.1", "localhost", 1)
	p.login = own.LoginURL
	c.Mail = config.Mail{SMTP: p.mail.Addr, TLS: "none", From: "Upgrade <no-reply@region.example>"}
}

// found makes everybody: Ada is provisioned, Carl was until somebody took him from the identity provider, Ivy was invited. The root user
// is there from the first sign-in on.
func (p *people) found(ctx context.Context, r *region.Region, o region.Organization) error {
	p.region, p.organization = r, o
	ada, carl, ivy := p.all[0], p.all[1], p.all[2]
	for _, one := range []*person{ada, carl} {
		if err := p.scim(ctx, http.MethodPost, "/Users", map[string]any{
			"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": one.email, "active": true,
			"emails": []map[string]any{{"value": one.email, "primary": true}},
		}, &one.id); err != nil {
			return err
		}
	}
	p.groups = []*group{{name: "Engineering", members: []*person{ada, carl}}, {name: "Café & Küche", members: []*person{ada}}, {name: "Sales", members: []*person{carl}}}
	for _, g := range p.groups {
		var members []map[string]any
		for _, member := range g.members {
			members = append(members, map[string]any{"value": member.id})
		}
		body := map[string]any{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": g.name, "members": members}
		if err := p.scim(ctx, http.MethodPost, "/Groups", body, &g.id); err != nil {
			return err
		}
	}
	var invited struct{ ID string }
	err := errors.Join(
		p.admin(ctx, http.MethodPost, "/users", map[string]any{"email": ivy.email}, &invited),
		p.admin(ctx, http.MethodPost, "/users/convert", map[string]any{"ids": []string{carl.id}, "to": "invited"}, nil),
		p.admin(ctx, http.MethodPatch, "", map[string]any{"root": map[string]any{"email": p.all[3].email}}, nil),
		p.admin(ctx, http.MethodPost, "/connections", map[string]any{"issuer": p.idp.Issuer(), "client_id": "acme", "client_secret": clientSecret}, nil),
	)
	ivy.id = invited.ID
	return errors.Join(err, p.enter(ctx))
}

func (p *people) admin(ctx context.Context, method, path string, body, answer any) error {
	return p.region.Admin(ctx, p.region.Nodes[0], method, "/organizations/"+p.organization.ID+path, body, answer)
}

// scim sends a request to the next node that is ready, and reads the id of what it is about.
func (p *people) scim(ctx context.Context, method, path string, body any, id *string) error {
	for {
		p.turn++
		node := p.region.Nodes[p.turn%len(p.region.Nodes)]
		if node.PID() == 0 || !node.Ready(ctx) {
			continue
		}
		if id == nil {
			return p.organization.At(node).Do(ctx, method, path, body, nil)
		}
		var made struct{ ID string }
		err := p.organization.At(node).Do(ctx, method, path, body, &made)
		*id = made.ID
		return err
	}
}

// enter signs in who is not yet, and registers the application. Up to v0.1 there are no applications, and the root user has no way in.
func (p *people) enter(ctx context.Context) error {
	if p.application.ID == "" {
		body := map[string]any{"name": "Ears", "redirect_uris": []string{callback}}
		if err := p.region.Admin(ctx, p.region.Nodes[0], http.MethodPost, "/applications", body, &p.application); missing(err) {
			err = nil
		} else if err != nil {
			return err
		}
	}
	for _, one := range p.all {
		if one.session != nil {
			continue
		}
		browser := oidctest.NewBrowser(nil)
		if one.role == "owner" {
			if err := p.enterAsRoot(ctx, browser, one.email); missing(err) {
				continue
			} else if err != nil {
				return fmt.Errorf("sign in %s: %w", one.email, err)
			}
		} else if _, _, err := browser.SignIn(ctx, p.login, one.email, clientSecret); err != nil {
			return fmt.Errorf("sign in %s: %w", one.email, err)
		}
		at, err := url.Parse(p.login)
		if err != nil {
			return err
		}
		cookies := browser.Cookies(at)
		i := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return strings.HasSuffix(c.Name, "domicile_session") })
		if i < 0 {
			return fmt.Errorf("%s is not signed in", one.email)
		}
		one.session = cookies[i]
	}
	return nil
}

// missing reports whether a release does not know a path yet.
func missing(err error) bool { return err != nil && strings.Contains(err.Error(), "status 404") }

var (
	setupLink = regexp.MustCompile(`(?m)^ +(http://\S+/login/setup/\S+?)\s*$`)
	options   = regexp.MustCompile(`data-options="([^"]*)"`)
)

// enterAsRoot follows a mailed link, adds a passkey and signs in with it.
func (p *people) enterAsRoot(ctx context.Context, browser *oidctest.Browser, email string) error {
	if err := p.admin(ctx, http.MethodPost, "/setup-mails", map[string]any{"email": email}, nil); err != nil {
		return err
	}
	origin := strings.TrimSuffix(p.login, "/login")
	key := localtest.Authenticator{Origin: origin, Domain: "localhost"}
	link, err := p.link(ctx, email)
	if err != nil {
		return err
	}
	return errors.Join(answerPasskey(ctx, browser, origin, link, key.Create), answerPasskey(ctx, browser, origin, p.login+"/local", key.Get))
}

// link waits for a letter with a set-up link.
func (p *people) link(ctx context.Context, to string) (string, error) {
	for until := time.Now().Add(15 * time.Second); time.Now().Before(until) && ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		for _, letter := range p.letters.Letters() {
			if found := setupLink.FindStringSubmatch(letter.Body); found != nil && slices.Contains(letter.To, to) {
				return found[1], nil
			}
		}
	}
	return "", errors.New("no letter came")
}

// answerPasskey lets a passkey answer what a page asks of it.
func answerPasskey(ctx context.Context, browser *oidctest.Browser, origin, page string, key func([]byte) ([]byte, error)) error {
	status, body, err := visit(ctx, browser, http.MethodGet, page, origin, "")
	if err != nil {
		return err
	}
	asked := options.FindStringSubmatch(body)
	if asked == nil {
		return fmt.Errorf("%s asks for no passkey: %d\n%s", page, status, body)
	}
	response, err := key([]byte(html.UnescapeString(asked[1])))
	if err != nil {
		return err
	}
	status, body, err = visit(ctx, browser, http.MethodPost, page+"/passkey", origin, url.Values{"response": {string(response)}, "name": {"Key"}}.Encode())
	if err == nil && status >= http.StatusBadRequest {
		err = fmt.Errorf("%s refuses the passkey: %d\n%s", page, status, body)
	}
	return err
}

// regroup is what happens at the identity provider between two looks: a group is renamed, and Ada comes into another one or leaves it.
func (p *people) regroup(ctx context.Context) error {
	ada, renamed, changed := p.all[0], p.groups[0], p.groups[2]
	renamed.name = fmt.Sprintf("Engineering %d", p.turn)
	operation := map[string]any{"op": "add", "path": "members", "value": []map[string]any{{"value": ada.id}}}
	if i := slices.Index(changed.members, ada); i >= 0 {
		changed.members = slices.Delete(changed.members, i, i+1)
		operation = map[string]any{"op": "remove", "path": fmt.Sprintf("members[value eq %q]", ada.id)}
	} else {
		changed.members = append(changed.members, ada)
	}
	patch := func(g *group, operation map[string]any) error {
		return p.scim(ctx, http.MethodPatch, "/Groups/"+g.id, map[string]any{
			"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"}, "Operations": []any{operation},
		}, nil)
	}
	return errors.Join(patch(renamed, map[string]any{"op": "replace", "path": "displayName", "value": renamed.name}), patch(changed, operation))
}

// expected is what v0.2 and v0.3 say of somebody: each group is a team, and the root user alone is an owner.
func (p *people) expected(one *person) claims {
	c := claims{Role: one.role, Teams: []team{}}
	for _, g := range p.groups {
		if slices.Contains(g.members, one) {
			id := directory.AutomaticTeam(directory.OrganizationID(p.organization.ID), directory.ResourceID(g.id))
			c.Teams = append(c.Teams, team{string(id), g.name})
		}
	}
	slices.SortFunc(c.Teams, func(a, b team) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return c
}
