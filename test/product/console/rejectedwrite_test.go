package console_test

import (
	"net/http"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

func TestDeactivationWithOldToken_isReportedOnceAfterOtherWritesFillTheLog(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	old := newSCIMSender(f, "Old")
	hal := old.createUser("Hal Heron")
	old.revoke()
	rejected := directory.SyncRow{At: f.ReadView().Timestamp(), Resource: "User", Status: http.StatusUnauthorized, Detail: "old token"}
	rejected.Method = directory.SyncPost
	const filled = directory.MaxSyncFailures * 4 / 5
	for range filled / 100 {
		f.Propose(&command.AppendSyncLog{Rows: slices.Repeat([]directory.SyncRow{rejected}, 100)})
	}
	for range 3 {
		old.send(http.StatusUnauthorized, "PATCH", "/Users/"+hal, deactivation)
		old.send(http.StatusUnauthorized, "POST", "/Users", `{}`)
	}
	regiontest.WantTexts(t, overview(f), "hal.heron@acme.example still has access")
	if o, _ := f.ReadView().Organization(f.ID); o.KeptSyncFailures() != filled+1 {
		t.Errorf("the log has %d failures, want %d", o.KeptSyncFailures(), filled+1)
	}
}
