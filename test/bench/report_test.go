package main

import (
	"errors"
	"io"
	"strings"
	"testing"

	"domicile/test/region"
)

func TestReport_failsIfRequestFailed(t *testing.T) {
	for _, want := range []error{nil, errors.New("status 503")} {
		target := &benchmarkTarget{Region: new(region.Region), results: results{{oidcSignIn, 64}: {{rate: 1}, {err: want}}}}
		if err := printReport(io.Discard, settings{clients: []int{64}}, target); !errors.Is(err, want) {
			t.Errorf("printReport() = %v, want %v", err, want)
		}
	}
}

func TestComparison_judgesSignInsByCPUTime(t *testing.T) {
	all := benchmarkTargets{{Region: new(region.Region), results: results{}}, {Region: new(region.Region), results: results{}}}
	all.addSample(all[0], resultKey{samlSignIn, 64}, sample{rate: 100, cpu: 85})
	all.addSample(all[1], resultKey{samlSignIn, 64}, sample{rate: 100, cpu: 100})
	var report strings.Builder
	all.printComparison(&report)
	if !strings.Contains(report.String(), samlSignIn+", 64 clients, CPU time  0.85  ≤ 1.1, met") {
		t.Errorf("the report is:\n%s", &report)
	}
}
