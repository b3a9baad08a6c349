package scimtest

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Seeds are what identity providers say, sorted by what it is: a corpus for fuzz
// targets. Each text occurs once.
type Seeds struct {
	Filters  []string
	Paths    []string // of PATCH operations
	Patches  []string // PATCH documents
	Users    []string // bodies of POST and PUT
	Groups   []string
	Bulks    []string
	Searches []string // bodies of .search
	Queries  []string // query strings, still escaped
}

// ReadSeeds collects the texts of conversations. Variables stand as plain words.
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

// bodyText is the body of a step as it is written in the script.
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
		return // a script may send what is no document
	}
	for _, operation := range document.Operations {
		if operation.Path != "" {
			s.Paths = append(s.Paths, operation.Path)
		}
	}
}

// stripVariables replaces every variable by its name.
func stripVariables(text string) string { return variablePattern.ReplaceAllString(text, "$1") }

// Corpus returns the seeds of the conversations that travel with the project.
func Corpus(t testing.TB) Seeds {
	t.Helper()
	conversations, err := Conversations()
	if err != nil {
		t.Fatal(err)
	}
	return ReadSeeds(conversations)
}

// cpuTimeLimit is far more than any input of a legal size may take.
const cpuTimeLimit = 5 * time.Second

// LimitCPUTime fails a test if the process works for more than a few seconds until the function that it returns is called:
// defer scimtest.LimitCPUTime(t, input)(). How long others keep the processors does not count.
func LimitCPUTime(t testing.TB, input string) func() {
	t.Helper()
	start := cpuTime(t)
	return func() {
		t.Helper()
		if took := cpuTime(t) - start; took > cpuTimeLimit {
			t.Errorf("%.200q took %s", input, took)
		}
	}
}

// cpuTime returns how long this process has had a processor.
func cpuTime(t testing.TB) time.Duration {
	t.Helper()
	var usage unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
