package node

import (
	"testing"

	"domicile/admin/jobs"
	"domicile/cmd/domicile/node/config"
)

// The way out would end a logout before the job does: its defaults are for callers for whom somebody waits.
func TestToApplications_asPatientAsTheJob(t *testing.T) {
	way := toApplications(config.Config{}, "")
	if way.HeaderTimeout < jobs.LogoutPatience || way.TotalTimeout < jobs.LogoutPatience {
		t.Errorf("an application has %s to begin its answer and %s in all, the job gives it %s", way.HeaderTimeout, way.TotalTimeout, jobs.LogoutPatience)
	}
}
