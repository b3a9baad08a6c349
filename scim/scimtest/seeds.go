package scimtest

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/test/tier"
)

// Seeds is a corpus for fuzz targets. It contains the inputs that identity providers send, grouped by kind and without
// duplicates.
type Seeds struct {
	Filters  []string
	Paths    []string // paths of PATCH operations
	Patches  []string // PATCH documents
	Users    []string // bodies of POST and PUT requests for users
	Groups   []string
	Bulks    []string
	Searches []string // bodies of .search requests
	Queries  []string // query strings, still escaped
}

// ReadSeeds collects fuzz seeds from the requests in the conversations. Each variable reference is replaced by the
// variable's name.
func ReadSeeds(conversations []Conversation) Seeds {
	var s Seeds
	for _, c := range conversations {
		s.addSteps(c.Steps)
	}
	for _, list := range []*[]string{&s.Filters, &s.Paths, &s.Patches, &s.Users, &s.Groups, &s.Bulks, &s.Searches, &s.Queries} {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}
	return s
}

func (s *Seeds) addSteps(list []Step) {
	for _, step := range list {
		s.addSteps(step.Parallel)
		s.addQuery(step)
		if body := step.bodyText(); body != "" {
			s.addBody(step, body)
		}
	}
}

func (s *Seeds) addQuery(step Step) {
	var raw []string
	for _, parameter := range step.Query {
		value := stripVariables(parameter.Value)
		raw = append(raw, escapeQuery(parameter.Name, step.Encoding)+"="+escapeQuery(value, step.Encoding))
		if strings.EqualFold(parameter.Name, "filter") {
			s.Filters = append(s.Filters, value)
		}
	}
	if raw != nil {
		s.Queries = append(s.Queries, strings.Join(raw, "&"))
	}
}

// bodyText returns the body of the step as written in the script, with each variable reference replaced by its name.
func (step Step) bodyText() string {
	if step.RawBody != nil {
		return stripVariables(*step.RawBody)
	}
	return stripVariables(string(step.Body))
}

func (s *Seeds) addBody(step Step, body string) {
	switch {
	case strings.HasSuffix(step.Path, "/.search"):
		s.Searches = append(s.Searches, body)
	case strings.EqualFold(step.Path, "/Bulk"):
		s.Bulks = append(s.Bulks, body)
	case step.Method == "PATCH":
		s.Patches = append(s.Patches, body)
		s.addPaths(body)
	case strings.HasPrefix(step.Path, "/Groups"):
		s.Groups = append(s.Groups, body)
	default:
		s.Users = append(s.Users, body)
	}
}

func (s *Seeds) addPaths(body string) {
	var document struct{ Operations []struct{ Path string } }
	if json.Unmarshal([]byte(body), &document) != nil {
		return // scripts may send invalid PATCH bodies on purpose
	}
	for _, operation := range document.Operations {
		if operation.Path != "" {
			s.Paths = append(s.Paths, operation.Path)
		}
	}
}

// stripVariables replaces each variable reference, such as ${id}, with the variable's name.
func stripVariables(text string) string { return variablePattern.ReplaceAllString(text, "$1") }

// EmbeddedSeeds returns the seeds from the conversations that are embedded in this package.
func EmbeddedSeeds(t testing.TB) Seeds {
	t.Helper()
	conversations, err := Conversations()
	if err != nil {
		t.Fatal(err)
	}
	return ReadSeeds(conversations)
}

// cpuTimeLimit is a generous upper bound on the CPU time needed to process any input within the size limits.
const cpuTimeLimit = 5 * time.Second

// StartCPUTimeCheck starts measuring the process's CPU time and returns a function that ends the measurement. That function
// fails the test if cpuTimeLimit was exceeded. Unlike wall-clock time, CPU time is not affected by load from other
// processes. Typical use:
//
//	defer scimtest.StartCPUTimeCheck(t, input)()
func StartCPUTimeCheck(t testing.TB, input string) func() {
	t.Helper()
	start := tier.CPUTime(t)
	return func() {
		t.Helper()
		if took := tier.CPUTime(t) - start; took > cpuTimeLimit {
			t.Errorf("%.200q took %s", input, took)
		}
	}
}
