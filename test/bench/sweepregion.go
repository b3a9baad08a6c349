package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/api"
	"domicile/test/bench/model"
	"domicile/test/region"
)

// sweepRegion is a region of one node, with the requests that the sweep has found for it.
type sweepRegion struct {
	*benchmarkTarget
	conn *conn
	// values replace the placeholders, such as {user}. The placeholder {n} differs in each run of a cycle, and {$name} is that field of
	// the cycle's latest response that had it.
	values                      map[string]string
	operatorCookie, ownerCookie string

	cycles []sweepCycle
	costs  map[string]*sweepCost // by the name of the request
}

// startSweepRegion starts a region with a busy model. If the region is not nil, the caller must close it even if there is an error.
func startSweepRegion(ctx context.Context, host *modelHost, release release, users int) (*sweepRegion, error) {
	m, err := model.NewBusy(users, host.server.url, modelDocument())
	if err != nil {
		return nil, err
	}
	backups, err := os.MkdirTemp(host.dir, "backups-")
	if err != nil {
		return nil, err
	}
	p, err := host.startModel(ctx, release, m, region.Options{Size: 1, Configure: func(_ int, c *config.Config) { c.Backup.To = backups }})
	if p == nil {
		return nil, err
	}
	r := &sweepRegion{benchmarkTarget: p, conn: &conn{address: p.nodeAddress(0)}, costs: map[string]*sweepCost{}}
	if err != nil {
		return r, err
	}
	if err := errors.Join(r.signIn(ctx), r.findValues()); err != nil {
		return r, err
	}
	for _, request := range sweepFixtures {
		if _, err := r.send(request); err != nil {
			return r, fmt.Errorf("%s: %w", request.name, err)
		}
	}
	operations, err := listAPIRequests(r.get)
	if err != nil {
		return r, err
	}
	for _, request := range slices.Concat(operations, listPageRequests(consolePages(), r.get, r.expand), sweepSCIMReads()) {
		r.cycles = append(r.cycles, sweepCycle{requests: []sweepRequest{request}})
	}
	r.cycles = append(r.cycles, sweepWrites...)
	return r, nil
}

// sweepFixtures create one of each resource that the model lacks, so that the requests for it have an ID.
var sweepFixtures = []sweepRequest{
	newRequest(`POST /api/v1/roles`, `{"id":"auditor","name":"Auditor"}`),
	newRequest(`POST /api/v1/keys`, `{"name":"sweep","rights":["organizations:read"]}`),
	newRequest(`POST /api/v1/webhooks`, `{"name":"sweep","url":"{receiver}","paused":true}`),
	newRequest(`POST ~/keys`, `{"name":"sweep","rights":["people:read"]}`),
	newRequest(`POST ~/webhooks`, `{"name":"sweep","url":"{receiver}","paused":true}`),
	newRequest(`POST ~/scim-clients`, `{"name":"sweep"}`),
	newRequest(`PUT ~/schemas/urn:example:sweep:1.0:User`,
		`{"id":"urn:example:sweep:1.0:User","resource":"User","attributes":[{"name":"badge","type":"string"}]}`),
	newRequest(`POST ~/connection-requests`, `{"name":"Next","issuer":"{issuer}-next","client_id":"next","client_secret":"the next secret"}`),
	newRequest(`PUT ~/provider-replacement`, `{"connection":"{connection}","provider":"generic"}`),
}

// newRequest returns a request for a method and a path, which may be followed by a remark in parentheses. In the path, ~ stands for
// the main organization in the API.
func newRequest(line, body string) sweepRequest {
	name := strings.Replace(line, " ~", " "+api.OrganizationsPath+"/{id}", 1)
	method, rest, _ := strings.Cut(name, " ")
	path, _, _ := strings.Cut(rest, "  (")
	return sweepRequest{name: name, method: method, path: path, body: body}
}

// signIn opens the console as the operator, and as an owner of the main organization.
func (r *sweepRegion) signIn(ctx context.Context) (err error) {
	if r.operatorCookie, err = r.signInToConsole(ctx); err != nil {
		return err
	}
	o := &r.model.Organizations[0]
	browser, err := r.signInThrough(r.model.server, string(o.Connection)).newBrowser(0)
	if err != nil {
		return err
	}
	if _, err := browser.signIn(ctx, o.User(model.BusyOwner).Email()); err != nil {
		return err
	}
	for _, cookie := range browser.client.Jar.Cookies(&url.URL{Scheme: "http", Host: r.conn.address, Path: "/"}) {
		r.ownerCookie += cookie.String() + "; "
	}
	return nil
}

// findValues chooses resources that have the same size in every region, apart from those of everybody.
func (r *sweepRegion) findValues() error {
	o := &r.model.Organizations[0]
	user := o.User(model.BusyAgentUser)
	localName, _, _ := strings.Cut(user.Email(), "@")
	r.values = map[string]string{
		"id": r.org.ID, "slug": o.Slug, "domain": o.Domain, "connection": string(o.Connection), "issuer": o.Issuer,
		"user": string(user.ID()), "email": user.Email(), "local name": localName, "other user": string(o.User(model.BusyPlainUser).ID()),
		"receiver": r.model.Server + model.WebhookPath,
		"today":    time.Now().UTC().Format(time.DateOnly), "last year": time.Now().UTC().AddDate(-1, 0, 0).Format(time.DateOnly),
		"now": time.Now().UTC().Format(time.RFC3339),
	}
	var members []string
	for n := range o.Users {
		if !model.IsDeletedWhenBusy(n) {
			members = append(members, `{"value":"`+string(o.User(n).ID())+`"}`)
		}
	}
	r.values["all members"] = strings.Join(members, ",")
	for _, lookup := range []struct{ placeholder, list string }{
		{"group", "/groups?prefix=Department 2"}, {"group of everybody", "/groups?prefix=Everybody"},
		{"team", "/teams?prefix=Department 2"}, {"team of everybody", "/teams?prefix=Everybody"},
		{"application", "/agent-applications"}, {"loss", "/losses"}, {"hold", "/held-sign-ins"},
	} {
		body, err := r.get(api.OrganizationsPath + "/{id}" + lookup.list)
		if r.values[lookup.placeholder] = findFirstID(body); r.values[lookup.placeholder] == "" {
			return errors.Join(fmt.Errorf("%s has no entry", lookup.list), err)
		}
	}
	var hold struct{ Version json.Number }
	var access struct {
		Auto struct{ Roles json.RawMessage }
	}
	err := errors.Join(getJSON(r.get, api.OrganizationsPath+"/{id}/held-sign-ins/{hold}", &hold),
		getJSON(r.get, api.OrganizationsPath+"/{id}/access", &access))
	r.values["hold version"], r.values["role mappings"] = hold.Version.String(), strings.Trim(string(access.Auto.Roles), "[]")
	return err
}

var placeholder = regexp.MustCompile(`\{[$a-z_ ]+\}`)

// fillPlaceholders returns the text with its placeholders replaced. It fails for a placeholder without a value.
func fillPlaceholders(text string, values map[string]string, escape func(string) string) (filled string, err error) {
	return placeholder.ReplaceAllStringFunc(text, func(name string) string {
		value, ok := values[strings.Trim(name, "{}")]
		if !ok {
			err = fmt.Errorf("no value for %s", name)
		}
		return escape(value)
	}), err
}

var pathEscaper = strings.NewReplacer(" ", "%20", `"`, "%22")

// expand returns a path as it is sent.
func (r *sweepRegion) expand(path string) (string, error) {
	path, err := fillPlaceholders(path, r.values, url.QueryEscape)
	return pathEscaper.Replace(path), err
}

func (r *sweepRegion) beginCycle() { r.values["n"] = strconv.FormatUint(r.unique.Add(1), 10) }

// rememberResponse makes the fields of a JSON response available to the following requests.
func (r *sweepRegion) rememberResponse(body []byte) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(body, &fields) // Other responses have no fields.
	for name, value := range fields {
		r.values["$"+name] = string(bytes.Trim(value, `"`))
	}
}

func (r *sweepRegion) get(path string) ([]byte, error) {
	return r.send(sweepRequest{method: http.MethodGet, path: path})
}

// send returns the response's body, which is valid until the next request. Any status from 300 on is an error.
func (r *sweepRegion) send(request sweepRequest) ([]byte, error) {
	path, pathErr := r.expand(request.path)
	body, bodyErr := fillPlaceholders(request.body, r.values, func(value string) string { return value })
	if err := errors.Join(pathErr, bodyErr); err != nil {
		return nil, err
	}
	var status int
	var response []byte
	for _, credential := range r.listCredentials(path) {
		var err error
		status, response, err = r.conn.do(fmt.Appendf(nil,
			"%s %s HTTP/1.1\r\nHost: %s\r\n%s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
			request.method, path, r.conn.address, credential, len(body), body))
		if err != nil || status < http.StatusMultipleChoices {
			return response, err
		}
		if status != http.StatusUnauthorized && status != http.StatusForbidden {
			break
		}
	}
	var problem struct{ Detail string }
	_ = json.Unmarshal(response, &problem) // A page has no detail.
	return nil, errors.New(strings.TrimSpace(fmt.Sprintf("status %d %.120s", status, problem.Detail)))
}

// listCredentials returns the headers with which a request is tried, until one is accepted.
func (r *sweepRegion) listCredentials(path string) []string {
	owner, operator := "Cookie: "+r.ownerCookie+"\r\nSec-Fetch-Site: same-origin", "Cookie: "+r.operatorCookie
	switch {
	case strings.HasPrefix(path, "/scim/"):
		return []string{"Authorization: Bearer " + r.org.Token}
	case strings.HasPrefix(path, api.Base):
		return []string{"Authorization: Bearer " + r.Operator, owner}
	case strings.HasPrefix(path, "/console/"):
		return []string{owner, operator}
	}
	return []string{operator}
}
