package scimtest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"domicile/internal/pause"
)

// Tenant is an empty tenant of a SCIM server. Base is its base URL without a trailing slash, such as
// https://host/scim/v2, and Token is its bearer token.
type Tenant struct {
	Base  string
	Token string
}

// TenantFactory creates an empty tenant with the profile "default", "entra" or "strict". It must be safe for
// concurrent use.
type TenantFactory func(ctx context.Context, profile string) (Tenant, error)

// Runner replays conversations. The Tenant field is required.
type Runner struct {
	Tenant TenantFactory
	// Client sends the requests. If it is nil, a client with a 30-second timeout is used. Redirects are never followed.
	Client *http.Client
	// Unsupported lists the capabilities that the server does not support, such as "bulk". Conversations that require
	// one of them are skipped.
	Unsupported []string
	// Profile, if set, overrides the profile of every conversation.
	Profile string
	// CheckUnchanged enables a check that rejected requests have no effect. The runner lists /Users and /Groups before
	// and after such a request, and reports a failure if the listings differ.
	CheckUnchanged bool
}

// maxResponseBytes is the maximum number of bytes that are read from a response body.
const maxResponseBytes = 16 << 20

// Run replays one conversation against newly created tenants.
func (r *Runner) Run(ctx context.Context, c Conversation) Result {
	result := Result{ID: c.ID, IdP: c.IdP}
	for _, capability := range c.Requires {
		if slices.Contains(r.Unsupported, capability) {
			result.Skipped = capability
			return result
		}
	}
	p := conversationPlayer{ctx: ctx, tenants: map[string]Tenant{}, checkUnchanged: r.CheckUnchanged}
	p.vars.values = map[string]any{"run": randomHex(4)}
	for i := 1; i <= 9; i++ {
		p.vars.values[fmt.Sprintf("uuid%d", i)] = randomUUID()
	}
	p.client = http.Client{Timeout: 30 * time.Second}
	if r.Client != nil {
		p.client = *r.Client
	}
	p.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	if err := r.createTenants(&p, c); err != nil {
		result.Failures = []Failure{{Conversation: c.ID, Step: "setup", Text: err.Error()}}
		return result
	}
	for _, step := range c.Steps {
		for _, out := range p.runStep(step) {
			result.Steps++
			for _, text := range out.failures {
				result.Failures = append(result.Failures, Failure{
					Conversation: c.ID, Step: out.name, Text: text, Response: out.response,
				})
			}
		}
	}
	return result
}

// createTenants creates the tenants that the conversation needs. Tenant "a" is always created, and tenant "b" only if a
// step uses it.
func (r *Runner) createTenants(p *conversationPlayer, c Conversation) error {
	profile := c.Profile
	if r.Profile != "" {
		profile = r.Profile
	}
	names := []string{"a"}
	if usesTenant(c.Steps, "b") {
		names = append(names, "b")
	}
	for _, name := range names {
		t, err := r.Tenant(p.ctx, profile)
		if err != nil {
			return fmt.Errorf("cannot create tenant %s: %w", name, err)
		}
		t.Base = strings.TrimSuffix(t.Base, "/")
		p.tenants[name] = t
		suffix := "." + name
		if name == "a" {
			suffix = ""
		}
		p.vars.set("base"+suffix, t.Base)
		p.vars.set("token"+suffix, t.Token)
	}
	return nil
}

func usesTenant(steps []Step, tenant string) bool {
	return slices.ContainsFunc(steps, func(s Step) bool { return s.Tenant == tenant || usesTenant(s.Parallel, tenant) })
}

// RunAll replays several conversations at once, so that their writes share log entries and disk flushes. Each
// conversation has its own tenants.
func (r *Runner) RunAll(ctx context.Context, conversations []Conversation) Report {
	report := make(Report, len(conversations))
	var running sync.WaitGroup
	slots := make(chan struct{}, 8)
	for i, c := range conversations {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			report[i] = r.Run(ctx, c)
		})
	}
	running.Wait()
	return report
}

// randomHex returns n random bytes in hexadecimal. The result is not cryptographically secure, because the scripts need
// it only to make names unique.
func randomHex(n int) string {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(rand.IntN(256))
	}
	return hex.EncodeToString(b)
}

func randomUUID() string {
	h := randomHex(16)
	return h[:8] + "-" + h[8:12] + "-4" + h[13:16] + "-a" + h[17:20] + "-" + h[20:]
}

// conversationPlayer replays one conversation and holds its state.
type conversationPlayer struct {
	ctx     context.Context // context of the Run call that created the player
	client  http.Client
	vars    variables
	tenants map[string]Tenant

	checkUnchanged bool
}

type stepOutcome struct {
	name     string
	failures []string
	response Response
}

// runStep runs a step. If the step has parallel substeps, it runs those concurrently instead.
func (p *conversationPlayer) runStep(s Step) []stepOutcome {
	if len(s.Parallel) == 0 {
		return []stepOutcome{p.runSingleStep(s)}
	}
	outcomes := make([]stepOutcome, len(s.Parallel))
	var wg sync.WaitGroup
	for i, part := range s.Parallel {
		wg.Go(func() {
			outcomes[i] = p.sendAndCheck(part)
			outcomes[i].name = strings.TrimPrefix(s.Name+" / "+part.Name, " / ")
		})
	}
	wg.Wait()
	return outcomes
}

// sendAndCheck sends a step's request and checks the response.
func (p *conversationPlayer) sendAndCheck(s Step) stepOutcome {
	failure := func(text string) stepOutcome { return stepOutcome{name: s.Name, failures: []string{text}} }
	if err := pause.For(p.ctx, time.Duration(s.SleepMs)*time.Millisecond); err != nil && s.SleepMs > 0 {
		return failure(err.Error())
	}
	request, err := p.buildRequest(s)
	if err != nil {
		return failure(err.Error())
	}
	response, err := p.client.Do(request)
	if err != nil {
		return failure(err.Error())
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	if err != nil {
		return failure("cannot read the response: " + err.Error())
	}
	return stepOutcome{
		name: s.Name, failures: p.checkResponse(s, response, body), response: summarizeResponse(response.StatusCode, body),
	}
}

func (p *conversationPlayer) buildRequest(s Step) (*http.Request, error) {
	t := p.tenants[cmp.Or(s.Tenant, "a")]
	address, err := p.buildURL(t, s)
	if err != nil {
		return nil, err
	}
	body, has, err := p.buildBody(s)
	if err != nil {
		return nil, err
	}
	var reader io.Reader
	if has {
		reader = bytes.NewReader(body)
	}
	request, err := http.NewRequestWithContext(p.ctx, s.Method, address, reader)
	if err != nil {
		return nil, err
	}
	h := request.Header
	h.Set("Authorization", "Bearer "+t.Token)
	h.Set("Accept", "application/scim+json")
	h.Set("User-Agent", "") // send no User-Agent unless the script sets one
	if has {
		h.Set("Content-Type", "application/scim+json; charset=utf-8")
	}
	for name, value := range s.Headers {
		if value == nil {
			h.Del(name)
			continue
		}
		text, err := p.vars.expandString(*value)
		if err != nil {
			return nil, err
		}
		h.Set(name, text)
	}
	return request, nil
}

func (p *conversationPlayer) buildURL(t Tenant, s Step) (string, error) {
	path, err := p.vars.expandString(s.Path)
	if err != nil {
		return "", err
	}
	var query []string
	for _, parameter := range s.Query {
		value, err := p.vars.expandString(parameter.Value)
		if err != nil {
			return "", err
		}
		query = append(query, escapeQuery(parameter.Name, s.Encoding)+"="+escapeQuery(value, s.Encoding))
	}
	address := t.Base + path
	if len(query) > 0 {
		address += "?" + strings.Join(query, "&")
	}
	return address + s.RawSuffix, nil
}

func escapeQuery(text, encoding string) string {
	escaped := url.QueryEscape(text)
	if encoding == "plus" {
		return escaped
	}
	return strings.ReplaceAll(escaped, "+", "%20")
}

func (p *conversationPlayer) buildBody(s Step) (body []byte, has bool, err error) {
	switch {
	case s.RawBody != nil:
		text, err := p.vars.expandString(*s.RawBody)
		if err != nil {
			return nil, false, err
		}
		body = []byte(text)
	case s.Body != nil:
		var value any
		if err := json.Unmarshal(s.Body, &value); err != nil {
			return nil, false, err
		}
		if value, err = p.vars.expandJSON(value); err != nil {
			return nil, false, err
		}
		if body, err = json.Marshal(value); err != nil {
			return nil, false, err
		}
	default:
		return nil, false, nil
	}
	if missing := s.PadBytes - len(body); missing > 0 {
		body = append(body, bytes.Repeat([]byte(" "), missing)...)
	}
	return body, true, nil
}

// checkResponse compares a response with the step's expectations, captures variables from it, and returns the failure
// messages.
func (p *conversationPlayer) checkResponse(s Step, response *http.Response, body []byte) []string {
	status := response.StatusCode
	if !slices.Contains(s.Expect.Status, status) {
		return []string{
			fmt.Sprintf("status %d, want %v; the body is %s", status, s.Expect.Status, truncateForMessage(string(body))),
		}
	}
	var failures []string
	fail := func(text string) {
		if text != "" {
			failures = append(failures, text)
		}
	}
	if s.Expect.NoBody && len(body) > 0 {
		fail("the body is " + truncateForMessage(string(body)) + ", want none")
	}
	for name, conditions := range s.Expect.Headers {
		var list []any
		for _, value := range response.Header.Values(name) {
			list = append(list, value)
		}
		for operator, want := range conditions {
			fail(p.evalAssertion("header "+name, list, operator, want))
		}
	}
	var document any
	parseErr := json.Unmarshal(body, &document)
	checkJSON := s.Expect.JSONIfStatus == 0 || s.Expect.JSONIfStatus == status
	if checkJSON && len(s.Expect.JSON) > 0 {
		if parseErr != nil {
			return append(failures, "the body is not JSON: "+truncateForMessage(string(body)))
		}
		for _, a := range s.Expect.JSON {
			list, path, err := p.selectNodes(document, a.Path)
			if err != nil {
				fail(err.Error())
				continue
			}
			fail(p.evalAssertion(path, list, a.Operator, a.Value))
		}
	}
	return append(failures, p.captureVariables(s, response, document)...)
}

func (p *conversationPlayer) selectNodes(document any, path string) (list []any, expanded string, err error) {
	if expanded, err = p.vars.expandString(path); err != nil {
		return nil, path, err
	}
	list, err = evalPath(document, expanded)
	return list, expanded, err
}

func (p *conversationPlayer) evalAssertion(path string, list []any, operator string, want any) string {
	want, err := p.vars.expandJSON(want)
	if err != nil {
		return err.Error()
	}
	return checkAssertion(path, list, operator, want)
}

func (p *conversationPlayer) captureVariables(s Step, response *http.Response, document any) (failures []string) {
	for name, source := range s.Capture {
		if header, ok := strings.CutPrefix(source, "header:"); ok {
			value := response.Header.Get(header)
			if value == "" {
				failures = append(failures, "the header "+header+" is missing, so it cannot be captured")
				continue
			}
			p.vars.set(name, value)
			continue
		}
		list, path, err := p.selectNodes(document, source)
		switch {
		case err != nil:
			failures = append(failures, err.Error())
		case len(list) == 0:
			failures = append(failures, path+" is missing, so it cannot be captured")
		default:
			p.vars.set(name, list[0])
		}
	}
	return failures
}
