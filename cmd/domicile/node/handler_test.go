package node

import (
	"testing"

	"domicile/cmd/domicile/node/config"
	"domicile/cmd/domicile/node/jobs"
)

// Logout calls must not use the HTTP client's default timeouts. The defaults are meant for interactive requests, and
// would expire before the logout job's timeout.
func TestApplicationEgressConfig_usesLogoutTimeout(t *testing.T) {
	cfg := applicationEgressConfig(config.Config{}, "")
	if cfg.HeaderTimeout < jobs.LogoutTimeout || cfg.TotalTimeout < jobs.LogoutTimeout {
		t.Errorf("header timeout = %s, total timeout = %s, want at least %s", cfg.HeaderTimeout, cfg.TotalTimeout,
			jobs.LogoutTimeout)
	}
}
