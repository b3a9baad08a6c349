package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"
)

type rule struct {
	Alert, Record, Expr, For string
	Labels, Annotations      map[string]string
}

func readRules(t *testing.T) (rules []rule) {
	t.Helper()
	var file struct {
		Groups []struct {
			Name  string
			Rules []rule
		}
	}
	decoder := yaml.NewDecoder(bytes.NewReader(readFile(t, "../../../deploy/prometheus/rules.yaml")))
	decoder.KnownFields(true)
	if err := decoder.Decode(&file); err != nil {
		t.Fatal(err)
	}
	for _, group := range file.Groups {
		rules = append(rules, group.Rules...)
	}
	return rules
}

type panel struct {
	ID          int
	Type, Title string
	GridPos     struct{ X, Y, W, H int }
	Targets     []struct{ Expr string }
}

func readPanels(t *testing.T) []panel {
	t.Helper()
	var dashboard struct{ Panels []panel }
	if err := json.Unmarshal(readFile(t, "../../../deploy/grafana/domicile.json"), &dashboard); err != nil {
		t.Fatal(err)
	}
	return dashboard.Panels
}

// ruleTestFiles returns the paths of the promtool test files.
func ruleTestFiles(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob("../../../deploy/prometheus/*_test.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no test cases: %v", err)
	}
	return files
}

func runPromtool(t *testing.T, file string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		t.Fatal("promtool is not installed: run make promtool")
	}
	if err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func TestMetrics_includeClusterIDInOneSeries(t *testing.T) {
	tn := newTestNode(t)
	n, _ := tn.serve()
	id := n.keys.credentials.Identity().Cluster
	status, metrics := tn.getOpsEndpoint("/metrics")
	if status != http.StatusOK || !strings.Contains(metrics, `domicile_cluster_info{cluster_id="`+id+`"} 1`) ||
		strings.Count(metrics, id) != 1 {
		t.Errorf("status %d, and the cluster ID occurs %d times", status, strings.Count(metrics, id))
	}
}

func TestRules_neverAggregateAcrossClusters(t *testing.T) {
	grouping := regexp.MustCompile(`\bby \([^)]*\)`)
	for _, rule := range readRules(t) {
		if strings.HasSuffix(rule.Record, "node") {
			continue // Skip the rules that only record which cluster each node belongs to.
		}
		for _, by := range grouping.FindAllString(rule.Expr, -1) {
			if !strings.Contains(by, "instance") &&
				(!strings.Contains(by, "domicile_cluster") || !strings.Contains(rule.Expr, "domicile:node")) {
				t.Errorf("%s%s aggregates %s", rule.Alert, rule.Record, by)
			}
		}
	}
}

func TestRules_linkToDocumentation(t *testing.T) {
	link := regexp.MustCompile(`^file:///usr/share/doc/domicile/(docs/\w+\.md)#([\w-]+)$`)
	for _, rule := range readRules(t) {
		if rule.Alert == "" {
			continue
		}
		parts := link.FindStringSubmatch(rule.Annotations["runbook_url"])
		if parts == nil ||
			!regexp.MustCompile(`(?mi)^#+ `+strings.ReplaceAll(parts[2], "-", " ")+`$`).Match(readFile(t,
				"../../../"+parts[1])) {
			t.Errorf("%s links to %q", rule.Alert, rule.Annotations["runbook_url"])
		}
	}
}

func TestDashboard_showsMetricsUsedInAlerts(t *testing.T) {
	dashboard := string(readFile(t, "../../../deploy/grafana/domicile.json"))
	for _, metric := range strings.Fields(`cluster_last_backup_timestamp_seconds backup_proven_timestamp_seconds backup_blocked
		webhook_refused_seconds cluster_quiet cluster_frozen_organizations public_certificate_expiry_timestamp_seconds
		cluster_divergence cluster_compared_timestamp_seconds storage_oldest_call_seconds storage_previous_exit`) {
		if !strings.Contains(dashboard, "domicile_"+metric+"{") {
			t.Errorf("no panel shows domicile_%s", metric)
		}
	}
}

func TestDashboard_panelsDoNotOverlap(t *testing.T) {
	panels := readPanels(t)
	for i, one := range panels {
		for _, other := range panels[:i] {
			if a, b := one.GridPos, other.GridPos; a.X < b.X+b.W && b.X < a.X+a.W && a.Y < b.Y+b.H && b.Y < a.Y+a.H {
				t.Errorf("%q overlaps %q", one.Title, other.Title)
			}
		}
	}
}

// Every dashboard query must return data only for the selected cluster. The test data has two nodes, labeled as the
// Prometheus Operator would label them. The node in region "us" belongs to cluster b. The node in region "old" runs a
// release that does not report its cluster.
func TestDashboard_showsOnlySelectedCluster(t *testing.T) {
	type object = map[string]any
	series := []object{{"series": `domicile_cluster_info{region="us", instance="n", cluster_id="b"}`, "values": "1x5"}}
	var queries []object
	want := func(samples int, query, region, cluster string) {
		query = strings.NewReplacer("$region", region, "$domicile_cluster", cluster, "$__rate_interval", "5m").Replace(query)
		queries = append(queries, object{
			"expr": "clamp_max(count(" + query + "), 1) or vector(0)", "eval_time": "5m",
			"exp_samples": []object{{"labels": "{}", "value": samples}},
		})
	}
	seen := map[string]bool{"domicile_cluster_info": true, "domicile_cluster": true}
	for _, panel := range readPanels(t) {
		for _, target := range panel.Targets {
			want(1, target.Expr, "us", "b")
			want(0, target.Expr, "us", "a")
			want(1, target.Expr, "old", "")
			if strings.Contains(target.Expr, "endpoint") {
				want(0, "("+target.Expr+`) unless on (endpoint) label_replace(vector(1), "endpoint", "token", "", "")`,
					"us", "b")
			}
			for _, name := range metricName.FindAllString(target.Expr, -1) {
				if seen[name] {
					continue
				}
				seen[name] = true
				for _, region := range []string{"us", "old"} {
					labels := fmt.Sprintf(`{region=%q, instance="n", le="+Inf", outcome="failed", endpoint="ops", exported_endpoint="token"}`, region)
					series = append(series, object{"series": name + labels, "values": "1+1x5"})
				}
			}
		}
	}
	cases, err := yaml.Marshal(object{
		"tests": []object{{"interval": "1m", "input_series": series, "promql_expr_test": queries}},
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "dashboard.yaml")
	writeFile(t, file, cases)
	runPromtool(t, file)
}
