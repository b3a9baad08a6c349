package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/levels"
	"domicile/internal/api"
	"domicile/test/bench/model"
	"domicile/test/region"
)

// unmeasurable matches the requests that no region of the sweep can answer: none is connected to Google, and an explanation needs a
// parameter that the document calls optional.
var unmeasurable = regexp.MustCompile(`^GET /api/v1/organizations/\{id\}/(google-sync(/\w+)?|users/\{user\}/access/explanation)$`)

// If a new operation or page fails here, give it a resource in sweepFixtures or in the busy model, or a value in sweepSamples.
func TestSweep_measuresEveryOperationAndPage(t *testing.T) {
	ctx, dir := t.Context(), t.TempDir()
	binary, err := region.Build(ctx, dir)
	if err != nil {
		t.Fatal(err)
	}
	host, err := startModelHost(ctx, settings{binary: binary, modelCache: t.TempDir()}, dir)
	if err != nil {
		t.Fatal(err)
	}
	defer host.close()
	r, err := startSweepRegion(ctx, host, release{binary: binary, level: levels.Max}, model.MinBusyUsers)
	if r != nil {
		defer r.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	empty := &sweepRegion{costs: map[string]*sweepCost{}}
	if err := runSweep(ctx, []sweepPair{{r, empty}}, 1); err != nil {
		t.Fatal(err)
	}
	anyID := regexp.MustCompile(`\{[^}]*\}|:\w+`)
	var sent, names []string
	for _, cycle := range r.cycles {
		for _, request := range cycle.requests {
			if slices.Contains(names, request.name) {
				t.Errorf("two requests have the name %s", request.name)
			}
			if problem := r.costs[request.name].problem; (problem != "") != unmeasurable.MatchString(request.name) {
				t.Errorf("%s has the problem %q", request.name, problem)
			}
			path, _, _ := strings.Cut(request.name, "?")
			sent, names = append(sent, anyID.ReplaceAllString(path, "*")), append(names, request.name)
		}
	}
	wanted := consolePages()
	for _, spec := range api.Specs() {
		if spec.Method == "GET" {
			wanted = append(wanted, spec.Path)
		}
	}
	for _, path := range wanted {
		if !slices.Contains(sent, "GET "+anyID.ReplaceAllString(path, "*")) {
			t.Errorf("the sweep has no request for %s", path)
		}
	}
}
