package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"domicile/test/region"
)

func TestOnlyFlag_selectsRows(t *testing.T) {
	old := os.Args
	defer func() { os.Args = old }()
	os.Args = []string{"bench", "-only", "creat"}
	err := runCommand()
	if err == nil {
		t.Fatal("a name that matches no row was accepted")
	}
	for _, name := range []string{`"creat"`, "idle; create; get by id", etcdPut} {
		if !strings.Contains(err.Error(), name) {
			t.Errorf("error %q does not contain %q", err, name)
		}
	}
	for only, want := range map[string]int{"": len(rowNames()), "create": 1, "neighbour": len(neighborCases), idleRow: 1} {
		found := 0
		for _, name := range rowNames() {
			if (settings{only: only}).isSelected(name) {
				found++
			}
		}
		if found != want {
			t.Errorf("-only %q measures %d rows, want %d", only, found, want)
		}
	}
}

// Every workload must work with more clients than users.
func TestWorkloads_runWithMoreClientsThanUsers(t *testing.T) {
	created := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			created++
			w.WriteHeader(http.StatusCreated)
		}
		fmt.Fprintf(w, `{"id":"%036d"}`, created)
	}))
	defer server.Close()
	for _, users := range []int{1, 100, 101} {
		p := &benchmarkTarget{Region: &region.Region{Nodes: []*region.Node{{URL: server.URL}}}, users: make([]string, users)}
		for _, work := range workloads {
			for i, client := range work.start(p, 256) {
				if err := client(); err != nil {
					t.Fatalf("%s, client %d of 256 with %d users: %v", work.name, i, users, err)
				}
			}
		}
	}
}

func TestPrintComparison_includesOnlyCommonRows(t *testing.T) {
	all := benchmarkTargets{{Region: &region.Region{}}, {Region: &region.Region{}}}
	for round, ours := range []float64{1, 2, 30} { // a single outlier must not affect the result
		all[0].recordCost("same", ours)
		all[1].recordCost("same", float64(round+1))
	}
	all[0].recordCost("dearer", 3)
	all[1].recordCost("dearer", 2)
	all[0].recordCost("new", 1)
	var report strings.Builder
	all.printComparison(&report)
	if _, rows, _ := strings.Cut(report.String(),
		"rounds\n"); rows != "  same    1.00  ≤ 1.1, met\n  dearer  1.50  ≤ 1.1, MISSED\n" {
		t.Errorf("the report is:\n%s", &report)
	}
}

func TestModelFlag_selectsOnlyTheModel(t *testing.T) {
	for _, name := range rowNames() {
		if got := (settings{model: 1}).isSelected(name); got != strings.HasPrefix(name, modelPrefix) {
			t.Errorf("-model selects %q: %t", name, got)
		}
	}
}

// A 503 does not say whether the write was applied.
func TestGroups_areCreatedAndDeletedOnceAfter503(t *testing.T) {
	for _, applied := range []bool{false, true} {
		const id = "00000000-0000-4000-8000-000000000001"
		groups, answered := 0, make(map[string]bool)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			change := map[string]int{http.MethodPost: 1, http.MethodDelete: -1}[r.Method]
			switch {
			case change == 0:
				fmt.Fprintf(w, `{"Resources":[%s]}`, strings.Repeat(`{"id":"`+id+`"}`, groups))
			case !answered[r.Method]:
				if answered[r.Method] = true; applied {
					groups += change
				}
				w.WriteHeader(http.StatusServiceUnavailable)
			case change > 0:
				groups++
				w.WriteHeader(http.StatusCreated)
				fmt.Fprintf(w, `{"id":%q}`, id)
			case groups == 0:
				w.WriteHeader(http.StatusNotFound)
			default:
				groups--
				w.WriteHeader(http.StatusNoContent)
			}
		}))
		defer server.Close()
		p := &benchmarkTarget{Region: &region.Region{Nodes: []*region.Node{{URL: server.URL}}}}
		if got, err := p.createGroup(p.nodeAddress(0), "everybody", nil); got != id || err != nil || groups != 1 {
			t.Fatalf("applied %t: created %q, and there are %d groups: %v", applied, got, groups, err)
		}
		if err := p.deleteGroup(id); err != nil || groups != 0 {
			t.Errorf("applied %t: %d groups are left: %v", applied, groups, err)
		}
		if p.deleteGroup(id) == nil {
			t.Errorf("applied %t: a group that never existed was deleted", applied)
		}
	}
}

func TestBystanders_retryWhileRegionIsBusy(t *testing.T) {
	for status, fails := range map[int]bool{http.StatusServiceUnavailable: false, http.StatusInternalServerError: true} {
		started, tries := make(chan struct{}), 0
		request := func() error {
			if tries++; tries == 1 {
				close(started)
			}
			if tries <= 3 {
				return statusError("create", status, nil)
			}
			return nil
		}
		got := measureWaitsDuring([]bystanders{{request}}, func() { <-started })[0]
		if (got.err != nil) != fails || !fails && got.worst < 3*bystanderPause {
			t.Errorf("status %d: waited %s, %v", status, got.worst, got.err)
		}
	}
}
