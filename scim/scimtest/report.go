package scimtest

import "strings"

// Failure describes one way in which a response differed from the expected one.
type Failure struct {
	Conversation string
	Step         string
	Text         string
	// Response summarizes the server's response. It is the zero value if the server did not respond.
	Response Response
}

// Response is a summary of an HTTP response. ScimType and Detail are taken from a SCIM error body (RFC 7644 §3.12), and
// are empty for any other body.
type Response struct {
	Status   int
	ScimType string
	Detail   string
}

func (f Failure) String() string { return f.Conversation + ", " + f.Step + ": " + f.Text }

// Result is the outcome of one conversation. Steps is the number of steps that were run.
type Result struct {
	ID       string
	IdP      string
	Steps    int
	Failures []Failure
	// Refusals lists the failures that were expected. See Report.MarkExpected.
	Refusals []Failure
	// Skipped names the missing server capability that caused the conversation to be skipped. It is empty if the
	// conversation ran.
	Skipped string
}

// Passed reports whether the conversation ran without failures.
func (r Result) Passed() bool { return r.Skipped == "" && len(r.Failures) == 0 }

// countFailedSteps returns the number of distinct steps in a list of failures.
func countFailedSteps(failures []Failure) int {
	names := make(map[string]bool, len(failures))
	for _, f := range failures {
		names[f.Step] = true
	}
	return len(names)
}

// Report is the outcome of several conversations.
type Report []Result

// Failures returns the failures of all conversations, in order.
func (r Report) Failures() []Failure {
	var all []Failure
	for _, result := range r {
		all = append(all, result.Failures...)
	}
	return all
}

// MarkExpected moves the expected failures from Failures to Refusals. The given function decides whether a failure is
// expected. For example, a strict server is expected to reject requests that depend on a quirk.
func (r Report) MarkExpected(isExpected func(Failure) bool) {
	for i := range r {
		var kept []Failure
		for _, f := range r[i].Failures {
			if isExpected(f) {
				r[i].Refusals = append(r[i].Refusals, f)
			} else {
				kept = append(kept, f)
			}
		}
		r[i].Failures = kept
	}
}

// truncateForMessage truncates s for use in a failure message.
func truncateForMessage(s string) string {
	const limit = 400
	s = strings.ToValidUTF8(s, "\ufffd")
	if runes := []rune(s); len(runes) > limit {
		return string(runes[:limit]) + "…"
	}
	if s == "" {
		return "empty"
	}
	return s
}
