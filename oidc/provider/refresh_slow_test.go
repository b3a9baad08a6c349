//go:build slow

package provider

import (
	"testing"
)

func TestRefresh_needsFewCommandsFor24000Issuers(t *testing.T) {
	testRefreshOfUnchangedProviders(t, 24_000, 100)
}

func TestRefresh_isNotDelayedBy24000HangingProviders(t *testing.T) {
	testRefreshDuringOutage(t, 24_000)
}
