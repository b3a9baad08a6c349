package google

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

func (w *workspace) trySelection(fields map[string]any) (api.GoogleSync, error) {
	patch, err := api.NewPatch[api.GoogleSelection](fields)
	if err != nil {
		w.t.Fatal(err)
	}
	return regiontest.RunAs(w.Tenant, api.Owner, do.UpdateGoogleSync, patch, "")
}

// startWithPatterns provisions only the members of the groups that match.
func (w *workspace) startWithPatterns(patterns ...string) {
	w.t.Helper()
	w.Connect()
	if _, err := w.trySelection(map[string]any{"everybody": false, "patterns": patterns}); err != nil {
		w.t.Fatal(err)
	}
	w.Sync()
	w.Approve()
}

func (w *workspace) wantGroups(want ...string) {
	w.t.Helper()
	var got []string
	for group := range w.State().AllGroups() {
		got = append(got, strings.TrimPrefix(group.ExternalID, "g-"))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		w.t.Errorf("the groups are %v, want %v", got, want)
	}
}

// newPatternWorkspace selects app-*, which matches the groups app-eng and app-ops.
func newPatternWorkspace(t *testing.T) *workspace {
	w := newWorkspace(t, "ann", "bob", "cy")
	w.putGroup("app-eng", "ann")
	w.putGroup("app-ops", "bob")
	w.putGroup("sales", "cy")
	w.startWithPatterns("app-*")
	w.wantGroups("app-eng", "app-ops")
	w.wantState("missing", "cy")
	return w
}

func TestPatterns_matchANameOrAnAddress(t *testing.T) {
	t.Parallel()
	for pattern, want := range map[string][]string{
		"*":                  {"1", "2", "3", "4"},
		"app-*":              {"1", "2"},
		"APP-ENG":            {"1"},
		"*-ops":              {"2"},
		"a*p*s":              {"2"},
		"*@labs.example":     {"3"},
		"sales@labs.example": {"3"},
		"über*":              {"4"},
		"*(eu) [1]?":         {"4"},
		"*/*":                {"3"},
		"app":                nil,
		"app-en.":            nil,
		"app-en?":            nil,
	} {
		t.Run(pattern, func(t *testing.T) {
			w := newWorkspace(t)
			w.Customer.PutGroup(googletest.Group{ID: id("1"), Name: "App-Eng", Email: "engineers@acme.example"})
			w.Customer.PutGroup(googletest.Group{ID: id("2"), Name: "Operations", Email: "app-ops@acme.example"})
			w.Customer.PutGroup(googletest.Group{ID: id("3"), Name: "Sales/My app-store", Email: "sales@labs.example"})
			w.Customer.PutGroup(googletest.Group{ID: id("4"), Name: "Übersetzer (EU) [1]?", Email: "de@acme.example"})
			w.Start(true)
			if _, err := w.trySelection(map[string]any{"patterns": []string{pattern}}); err != nil {
				t.Fatal(err)
			}
			w.Sync()
			w.wantGroups(want...)
			for _, group := range regiontest.MustRunAsOwner(w.Tenant, do.ListGoogleGroups, api.None{}, "").Groups {
				if group.Matched != slices.Contains(want, strings.TrimPrefix(group.ID, "g-")) {
					t.Errorf("the list has %+v", group)
				}
			}
		})
	}
}

func TestPatterns_followNewRenamedAndDeletedGroups(t *testing.T) {
	w := newPatternWorkspace(t)
	w.putGroup("app-new", "cy")
	w.wantOutcome(w.Sync(), "none")
	w.wantMembers("app-new", "cy")
	w.wantOnlyReport()

	ops := w.group("app-ops").ID
	w.Customer.PutGroup(googletest.Group{ID: id("app-ops"), Name: "app-sre", Email: address("app-sre"), Members: []string{id("bob")}})
	w.Customer.PutGroup(googletest.Group{ID: id("sales"), Name: "app-sales", Email: address("sales"), Members: []string{id("ann")}})
	w.Customer.PutGroup(googletest.Group{ID: id("app-new"), Name: "old", Email: address("old"), Members: []string{id("cy")}})
	w.Sync()
	w.wantGroups("app-eng", "app-ops", "sales")
	w.wantState("inactive", "cy")
	if renamed := w.group("app-ops"); renamed.ID != ops || renamed.DisplayName != "app-sre" {
		t.Errorf("the renamed group is %+v", renamed)
	}

	w.Customer.DeleteGroup(id("app-ops"))
	w.wantOutcome(w.Sync(), "none")
	w.wantGroups("app-eng", "sales")
	w.wantState("inactive", "bob")
	w.wantState("active", "ann")
	w.wantFinding(w.wantOnlyReport(), "deleted_group", 0) // Nobody has to take it out of the selection.
}

func TestPatterns_removeNothingAfterAnIncompleteListOfGroups(t *testing.T) {
	t.Parallel()
	type faults = map[string]googletest.Fault
	for name, faults := range map[string]faults{
		"an outage":                  {"groups.list": googletest.Down},
		"no permission":              {"groups.list": googletest.Forbidden},
		"an empty object":            {"groups.list": {Body: "{}"}},
		"a short list":               {"groups.list": omitting("app-ops")},
		"a short list and no lookup": {"groups.list": omitting("app-ops"), "groups.get": googletest.Down},
		"no list and no lookup":      {"groups.list": googletest.Down, "groups.get": googletest.Down},
		"a lookup without a name":    {"groups.list": omitting("app-ops"), "groups.get": {Body: "{}"}},
		"no members":                 {"members.list": googletest.Down},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPatternWorkspace(t)
			w.Customer.SetFault(func(r *googletest.Request) googletest.Fault { return faults[r.Method] })
			if sync := w.wantNobodyChanged(); sync.Plan != "" {
				t.Errorf("the run proposes %v", sync.Waiting)
			}
		})
	}
}

// Only the list of groups can show the new group that Bob has moved to.
func TestPatterns_keepAUserWhoMovedToANewGroupWhileTheListFails(t *testing.T) {
	w := newPatternWorkspace(t)
	w.putGroup("app-ops")
	w.putGroup("app-new", "bob")
	w.failAt("groups.list", googletest.Down)
	w.Sync()
	w.wantState("active", "bob")
	w.Customer.SetFault(nil)
	w.Sync()
	w.wantMembers("app-new", "bob")
}

func TestPatterns_holdATypoThatMatchesNothing(t *testing.T) {
	w := newPatternWorkspace(t)
	if _, err := w.trySelection(map[string]any{"patterns": []string{"apq-*"}}); err != nil {
		t.Fatal(err)
	}
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantState("active", "ann", "bob")
	w.wantGroups("app-eng", "app-ops")
}

func TestPatterns_addToTheSelectedGroups(t *testing.T) {
	w := newPatternWorkspace(t)
	sync, err := w.trySelection(map[string]any{"groups": []string{id("sales"), id("app-eng")}})
	if err != nil || !slices.Equal(sync.Patterns, []string{"app-*"}) {
		t.Fatalf("the selection is %+v: %v", sync.GoogleSelection, err)
	}
	w.Sync()
	w.wantGroups("app-eng", "app-ops", "sales")
	if _, err := w.trySelection(map[string]any{"patterns": []string{}}); err != nil {
		t.Fatal(err)
	}
	w.Sync()
	w.wantGroups("app-eng", "sales")
}

func TestPatterns_areValidated(t *testing.T) {
	w := newPatternWorkspace(t)
	var many []string
	for i := range 21 {
		many = append(many, fmt.Sprint("team-", i, "-*"))
	}
	for name, patterns := range map[string][]string{
		"too many": many, "empty": {""}, "too long": {strings.Repeat("a*", 500)}, "nothing selected": {},
	} {
		body, _ := json.Marshal(map[string]any{"patterns": patterns})
		reply := (&regiontest.AdminEnv{Env: w.Env}).Do(regiontest.AdminRequest{
			Method: http.MethodPatch, Path: regiontest.OrganizationsPath + "/acme/google-sync", Body: string(body),
		})
		if reply.Status != http.StatusBadRequest {
			t.Errorf("%s: status %d: %s", name, reply.Status, reply.Body)
		}
	}
}
