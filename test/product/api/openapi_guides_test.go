package api_test

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/internal/api"
)

func TestOpenAPI_hasExamplesForOperationsInGuides(t *testing.T) {
	hasExample := map[string]bool{api.Do.Meta.GetOpenAPI.Spec.ID: true} // the document is its own example
	for _, example := range readExamples(t) {
		hasExample[example.Operation] = true
	}
	docs := os.DirFS("../../../docs")
	for _, folder := range []string{"start", "apps", "customers", "operate"} {
		err := fs.WalkDir(docs, folder, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".md") {
				return err
			}
			text, err := fs.ReadFile(docs, name)
			for _, operation := range findOperations(string(text)) {
				if !hasExample[operation] {
					t.Errorf("docs/%s uses %s, which has no example in %s", name, operation, examplesFile)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

var (
	guidePath   = regexp.MustCompile(`(?:\b(GET|POST|PUT|PATCH|DELETE)\W+?)?(/api/v1|\$API|…)(/[\w/{}$.-]*[\w}])`)
	curlMethod  = regexp.MustCompile(`-X (\w+)`)
	curlBody    = regexp.MustCompile(` (--json|-d|--data) `)
	joinedPath  = regexp.MustCompile(`" ?\+ ?[\w.()]+(?: ?\+ ?")?`)
	goCallStart = regexp.MustCompile(`(?:(?:http\.Method|")(?i:(get|post|put|patch|delete))"?, )?"(/organizations|/events)`)
)

// findOperations returns the IDs of the operations that a guide calls. A call that matches none is returned as it is written.
func findOperations(guide string) (ids []string) {
	for line := range strings.Lines(strings.ReplaceAll(guide, "\\\n", "")) {
		line = goCallStart.ReplaceAllStringFunc(joinedPath.ReplaceAllString(line, "{}"), func(call string) string {
			match := goCallStart.FindStringSubmatch(call)
			return strings.ToUpper(match[1]) + " " + api.Base + match[2]
		})
		for _, match := range guidePath.FindAllStringSubmatch(line, -1) {
			method, base := match[1], api.Base
			if match[2] == "…" {
				if method == "" {
					continue // a shortened URL
				}
				base = api.OrganizationsPath + "/{id}"
			}
			if method == "" {
				method = inferMethod(line)
			}
			ids = append(ids, lookUpOperation(method+" "+base+match[3]))
		}
	}
	return ids
}

func inferMethod(command string) string {
	if match := curlMethod.FindStringSubmatch(command); match != nil {
		return match[1]
	}
	if curlBody.MatchString(command) {
		return "POST"
	}
	return "GET"
}

func lookUpOperation(call string) string {
	matches := func(pattern, segment string) bool { return pattern == segment || strings.HasPrefix(pattern, ":") }
	for _, spec := range api.Specs() {
		if slices.EqualFunc(strings.Split(spec.Method+" "+spec.Path, "/"), strings.Split(call, "/"), matches) {
			return spec.ID
		}
	}
	return call
}

func TestOpenAPI_recognizesCallsInGuides(t *testing.T) {
	for guide, want := range map[string]string{
		"`GET /api/v1/events?after=ID` waits":                         "listRegionEvents",
		"send `POST …/domains/{name}/verify`.":                        "verifyDomain",
		"curl $API/organizations/$ID/teams \\\n  --json '{}'":         "createTeam",
		"curl $API/organizations/$ID -X DELETE":                       "deleteOrganization",
		"curl https://us.example.com/api/v1/roles":                    "listRoles",
		`api.DELETE("/api/v1/organizations/{id}/sessions", {})`:       "endAllSessions",
		`c.Do(ctx, http.MethodPost, "/organizations/"+o.ID+"/users")`: "inviteUser",
		"`GET /api/v1/misspelled`":                                    "GET /api/v1/misspelled",
	} {
		if got := findOperations(guide); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: found %q, want %s", guide, got, want)
		}
	}
}
