//go:build slow

package conformance

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"text/tabwriter"

	"domicile/scim/scimtest"
	"domicile/test/region"
)

// conversationsDir names a directory of external conversations in the format described in
// scim/scimtest/testdata/FORMAT.md.
var conversationsDir = flag.String("conversations", "", "directory of conversations to replay instead of the built-in ones")

// binary is built once for all tests.
var binary string

func TestMain(m *testing.M) { os.Exit(region.BuildAndRunTests(m, &binary)) }

// TestConversations replays every conversation against a follower in a three-node region. Each conversation runs twice:
// once with the SCIM profile that it specifies, and once with the strict profile.
func TestConversations(t *testing.T) {
	conversations := loadConversations(t)
	r := region.New(t, region.Options{Binary: binary})
	followers, err := r.FindFollowers(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	follower := followers[0]
	var tenants atomic.Int64
	runner := scimtest.Runner{CheckUnchanged: true, Tenant: func(ctx context.Context, profile string) (scimtest.Tenant, error) {
		if profile == "default" {
			profile = "interop"
		}
		o, err := r.NewOrganization(ctx, follower, fmt.Sprintf("tenant-%d", tenants.Add(1)), profile)
		return scimtest.Tenant{Base: o.SCIMBaseURL(follower), Token: o.Token}, err
	}}
	own := runner.RunAll(t.Context(), conversations)
	runner.Profile = "strict"
	strict := runner.RunAll(t.Context(), conversations)
	strict.MarkExpected(isExpectedRejection)
	printReport(t, own, strict)
	for profile, report := range map[string]scimtest.Report{"own profile": own, "strict": strict} {
		for _, failure := range report.Failures() {
			t.Errorf("%s: %s", profile, failure)
		}
		for _, result := range report {
			if result.Skipped != "" {
				t.Errorf("%s: %s was not replayed: the server lacks %s", profile, result.ID, result.Skipped)
			}
		}
	}
	if *conversationsDir == "" {
		checkStrictRejections(t, strict)
	}
}

func loadConversations(t *testing.T) []scimtest.Conversation {
	t.Helper()
	load := scimtest.Conversations
	if *conversationsDir != "" {
		load = func() ([]scimtest.Conversation, error) { return scimtest.Load(os.DirFS(*conversationsDir), ".") }
	}
	conversations, err := load()
	if err != nil {
		t.Fatal(err)
	}
	return conversations
}

// printReport prints the result tables for `make conformance`.
func printReport(t *testing.T, own, strict scimtest.Report) {
	t.Helper()
	bySection := func(r scimtest.Result) []string { return sectionsOf(r.ID) }
	for _, table := range []struct {
		title       string
		own, strict scimtest.Tally
	}{
		{"identity provider", append(own.Tally(), tallyAllResults(own)...), append(strict.Tally(), tallyAllResults(strict)...)},
		{"RFC section", own.TallyBy(bySection), strict.TallyBy(bySection)},
	} {
		fmt.Println()
		err := scimtest.PrintTable(os.Stdout, table.title,
			scimtest.Column{Run: "own profile", Tally: table.own}, scimtest.Column{Run: "strict", Tally: table.strict})
		if err != nil {
			t.Error(err)
		}
	}
	fmt.Print("\nA conversation is counted in each section that it covers. Its own profile is interop, except for Entra (entra) and rfc-21 (strict).\nQuirks that the strict profile rejects without changing any data:\n\n")
	list := tabwriter.NewWriter(os.Stdout, 0, 0, 3, ' ', 0)
	for _, result := range strict {
		for _, f := range result.Refusals {
			response := strings.TrimSpace(fmt.Sprint(f.Response.Status, " ", f.Response.ScimType))
			if f.Response.Detail == "" {
				response += " without the quirk"
			}
			fmt.Fprintf(list, "%s\t%s\t%s\t%s\n", f.Conversation, f.Step, response, f.Response.Detail)
		}
	}
	if err := list.Flush(); err != nil {
		t.Error(err)
	}
}

func tallyAllResults(r scimtest.Report) scimtest.Tally {
	return r.TallyBy(func(scimtest.Result) []string { return []string{"all"} })
}

// checkStrictRejections checks that the strict profile rejected each step in strictRejections. It ignores steps that
// were not replayed.
func checkStrictRejections(t *testing.T, strict scimtest.Report) {
	t.Helper()
	rejected := make(map[[2]string]bool)
	replayed := make(map[string]bool)
	for _, result := range strict {
		replayed[result.ID] = true
		for _, f := range result.Refusals {
			rejected[[2]string{f.Conversation, f.Step}] = true
		}
	}
	for _, r := range strictRejections {
		if replayed[r.conversation] && !rejected[[2]string{r.conversation, r.step}] {
			t.Errorf("the strict profile accepted a step that it should reject: %s, %s", r.conversation, r.step)
		}
	}
}

func TestSections_coverEveryConversation(t *testing.T) {
	conversations, err := scimtest.Conversations()
	if err != nil {
		t.Fatal(err)
	}
	known := make(map[string]bool)
	for _, c := range conversations {
		known[c.ID] = true
		if len(sections[c.ID]) == 0 {
			t.Errorf("%s has no section", c.ID)
		}
	}
	for id := range sections {
		if !known[id] {
			t.Errorf("conversation %s does not exist", id)
		}
	}
}
