package main

import (
	"errors"
	"io"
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
