package node

import (
	"testing"

	"domicile/admin/jobs"
	"domicile/cmd/domicile/node/config"
)

// The HTTP client's default timeouts are meant for interactive requests. They would cancel a logout call before the
// job's own timeout expires.
func TestApplicationEgressConfig_usesLogoutTimeout(t *testing.T) {
	cfg := applicationEgressConfig(config.Config{}, "")
	if cfg.HeaderTimeout < jobs.LogoutTimeout || cfg.TotalTimeout < jobs.LogoutTimeout {
		t.Errorf("header timeout = %s, total timeout = %s, want at least %s", cfg.HeaderTimeout, cfg.TotalTimeout,
			jobs.LogoutTimeout)
	}
}
