package api_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

var updateExamples = flag.Bool("update", false, "record the responses of the OpenAPI document's examples")

const examplesFile = "../../../httpapi/openapi/examples.json"

func readExamples(t *testing.T) []openapi.Example {
	t.Helper()
	text, err := os.ReadFile(examplesFile)
	if err != nil {
		t.Fatal(err)
	}
	return decodeAs[[]openapi.Example](t, text)
}

// decodeAs returns the zero value for an empty text.
func decodeAs[T any](t *testing.T, text []byte) (value T) {
	t.Helper()
	if err := json.Unmarshal(text, &value); err != nil && len(text) > 0 {
		t.Fatalf("%v: %s", err, text)
	}
	return value
}

// The test sends the requests that the served document shows. Apart from random values, it must get the responses that are shown.
func TestOpenAPI_examplesMatchServer(t *testing.T) {
	env, app := newExampleRegion(t), httptest.NewTLSServer(http.NotFoundHandler())
	defer app.Close()
	r := exampleReplay{t: t, env: env, doc: fetchDocument(env.Env), actual: map[string]string{
		"https://idp.initech.example": admintest.NewIssuer(t).URL, "https://app.example.com": app.URL,
		`"f757ad5b"`: strconv.Quote(env.Parts.Keyring.ActiveID()),
	}}
	examples := readExamples(t)
	for i, example := range examples {
		examples[i].Response = r.replay(example.Operation)
	}
	if *updateExamples {
		text, err := json.MarshalIndent(examples, "", "  ")
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(examplesFile, append(text, '\n'), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// newExampleRegion returns a region whose clock stands still, so that times and event IDs are the same in every run.
func newExampleRegion(t *testing.T) *regiontest.AdminEnv {
	ledger := admintest.NewLedger(t)
	ledger.Stop(time.Date(2030, time.January, 31, 12, 0, 0, 0, time.UTC))
	env := regiontest.NewAdminEnvWithLedger(t, ledger)
	key := env.Parts.Keyring.ActiveID()
	env.Parts.Operator = reportingCluster{admintest.NewFakeCluster("us-1"), api.NodeReport{
		Version: "v0.41", Machine: "us-1", Volume: "/var/lib/domicile", KeyringFrom: "file /etc/domicile/keyring",
		Keys: []string{key}, ActiveKey: key, Resealed: true, Since: ledger.Now(),
	}}
	env.ReplaceNodes(1)
	return env
}

// reportingCluster supplies the part of the residency report that a node reads from its machine.
type reportingCluster struct {
	*admintest.FakeCluster
	report api.NodeReport
}

func (c reportingCluster) Describe(context.Context, directory.Member, int) ([]byte, error) {
	return json.Marshal(c.report)
}

type exampleReplay struct {
	t      *testing.T
	env    *regiontest.AdminEnv
	doc    *document
	actual map[string]string // the value in this run, by the random value or URL in the examples
	user   api.User          // the invited user
	org    api.Organization
}

// replay runs an operation's example, and returns the response in the examples' values.
func (r *exampleReplay) replay(id string) []byte {
	t := r.t
	request, operation := r.buildRequest(id)
	reply := r.env.Do(request)
	response, isListed := operation.Responses[strconv.Itoa(reply.Status)]
	if !isListed || reply.Status >= 300 {
		t.Fatalf("%s: %d %s", id, reply.Status, reply.Body)
	}
	body, _, _ := bytes.Cut([]byte(reply.Body), []byte("\n"))
	r.observe(id, body)
	want := decodeAs[any](t, response.content().Example)
	r.pairRandomValues(want, decodeAs[any](t, body))
	for shown, actual := range r.actual {
		body = bytes.ReplaceAll(body, []byte(actual), []byte(shown))
	}
	got := decodeAs[any](t, body)
	if !regiontest.EqualJSON(got, want) && !*updateExamples {
		t.Errorf("%s returns\n%s\nbut the example, which -update records, is\n%s", id, body, response.content().Example)
	}
	if schema := response.content().Schema; schema != nil {
		r.doc.validate(t, id+" response", schema, got)
	}
	if content := operation.RequestBody.content(); content.Schema != nil {
		r.doc.validate(t, id+" request", content.Schema, decodeAs[any](t, content.Example))
	}
	return body
}

var routeParameter = regexp.MustCompile(`:(\w+)`)

func (r *exampleReplay) buildRequest(id string) (regiontest.AdminRequest, documentOperation) {
	i := slices.IndexFunc(api.Specs(), func(s api.Spec) bool { return s.ID == id })
	if i < 0 {
		r.t.Fatalf("there is no operation %s", id)
	}
	spec, query := api.Specs()[i], make(url.Values)
	path := routeParameter.ReplaceAllString(spec.Path, "{$1}")
	operation := r.doc.Paths[path][strings.ToLower(spec.Method)]
	for _, p := range operation.Parameters {
		if p.In == "path" {
			path = strings.Replace(path, "{"+p.Name+"}", fmt.Sprint(p.Example), 1)
		} else if p.Example != nil {
			query.Set(p.Name, fmt.Sprint(p.Example))
		}
	}
	request := regiontest.AdminRequest{
		Method: spec.Method, Path: path + "?" + query.Encode(), Body: string(operation.RequestBody.content().Example),
	}
	for shown, actual := range r.actual {
		request.Path, request.Body = strings.ReplaceAll(request.Path, shown, actual), strings.ReplaceAll(request.Body, shown, actual)
	}
	if spec.Scope == "" {
		request.Session, _ = r.env.OpenLocalSession(directory.OrganizationID(r.org.ID), r.user.UserName, directory.ResourceID(r.user.ID))
	}
	return request, operation
}

// exampleChallenge is the challenge in the example of vouchForUser.
const exampleChallenge = "Aeo1qv0n3Yk8TzWb6HcR2uLx9JdPf4SgMi7NaEoV5tKy"

// observe does what a response calls for, such as publishing the DNS record.
func (r *exampleReplay) observe(id string, body []byte) {
	switch id {
	case api.Do.ClaimDomain.Spec.ID:
		record := decodeAs[api.Domain](r.t, body).Record
		r.env.DNS.SetTXT(record.Name, record.Value)
	case api.Do.CreateOrganization.Spec.ID:
		r.org = decodeAs[api.Organization](r.t, body)
	case api.Do.GetResidency.Spec.ID: // the report has the machine's time
		r.actual[r.env.Ledger.Now().Format(time.RFC3339)] = decodeAs[api.Residency](r.t, body).At.Format(time.RFC3339Nano)
	case api.Do.PreviewProductLogin.Spec.ID: // The next example vouches, which needs the login and a challenge.
		r.env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: http.MethodPut, Path: "/api/v1/settings", Body: `{"product_login_url":"https://product.example/login"}`,
		})
		started := r.env.Do(regiontest.AdminRequest{Method: http.MethodGet, Path: "/login", Host: "us.example.com", Token: "-", NoRedirect: true})
		r.actual[exampleChallenge] = regiontest.MustParseURL(r.t, started.Header.Get("Location")).Query().Get("challenge")
	case api.Do.InviteUser.Spec.ID:
		r.user = decodeAs[api.User](r.t, body)
	}
}

// randomValue matches IDs and secrets.
var randomValue = regexp.MustCompile(`whsec_\S+|[\w-]{32,}`)

// pairRandomValues records which value of this run stands for each random value that an example shows for the first time.
func (r *exampleReplay) pairRandomValues(shown, actual any) {
	switch shown := shown.(type) {
	case map[string]any:
		fields, _ := actual.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(shown)) {
			r.pairRandomValues(shown[name], fields[name])
		}
		if hint, ok := shown["hint"]; ok { // too short to be recognized by its form
			r.actual[fmt.Sprintf(`"hint":%q`, hint)] = fmt.Sprintf(`"hint":%q`, fields["hint"])
		}
	case []any:
		items, _ := actual.([]any)
		for i := range min(len(shown), len(items)) {
			r.pairRandomValues(shown[i], items[i])
		}
	case string:
		if old, now := randomValue.FindString(shown), randomValue.FindString(fmt.Sprint(actual)); old != "" && now != "" {
			r.actual[old] = cmp.Or(r.actual[old], now)
		}
	}
}
