package connection_test

import (
	"testing"

	"domicile/admin/apitest"
)

// harness extends the shared harness with this package's test helpers.
type harness struct{ *apitest.Harness }

func newHarness(t *testing.T) *harness {
	t.Helper()
	return &harness{apitest.New(t)}
}
