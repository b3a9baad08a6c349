package node

import (
	"testing"

	"domicile/admin/jobs"
	"domicile/cmd/domicile/node/config"
)

// The way out would end a logout before the job does: its defaults are for callers for whom somebody waits.
func TestApplicationEgressConfig_usesLogoutTimeout(t *testing.T) {
	cfg := applicationEgressConfig(config.Config{}, "")
	if cfg.HeaderTimeout < jobs.LogoutTimeout || cfg.TotalTimeout < jobs.LogoutTimeout {
		t.Errorf("an application has %s to begin its answer and %s in all, the job gives it %s", cfg.HeaderTimeout, cfg.TotalTimeout, jobs.LogoutTimeout)
	}
}
