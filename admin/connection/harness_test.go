package connection_test

import (
	"testing"

	"domicile/admin/apitest"
)

// harness adds the helpers of this package to the shared harness.
type harness struct{ *apitest.Harness }

func newHarness(t *testing.T) *harness {
	t.Helper()
	return &harness{apitest.New(t)}
}
