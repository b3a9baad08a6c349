package console_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

func TestThrottledSync_isVisibleAndNeitherFailsNorSucceeds(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAdminEnv(t)
	env.Ledger.Stop(time.Now())
	env.RateLimited = true
	env.ReplaceNodes(1)
	f := env.NewOrgFixture("acme")
	version := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: "/api/v1/settings"})["version"]
	env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: "/api/v1/settings", Body: fmt.Sprintf(`{"request_rate":1,"version":%v}`, version),
	})
	read := func(path string) string {
		return env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + path}).Body
	}
	idp := newSCIMSender(f, "Okta")
	// The clock stands still here, unlike in the sender's methods, so the burst of two requests runs out.
	listAtOnce := func(token string, statuses ...int) {
		t.Helper()
		for _, status := range statuses {
			env.MustDo(status, regiontest.AdminRequest{Method: "GET", Path: "/scim/v2/" + string(f.ID) + "/Users", Token: "Bearer " + token})
		}
		env.Nodes[0].Services().Recorder.Flush(t.Context())
	}
	idp.createUser("Hal Heron")
	listAtOnce(idp.token, http.StatusOK)
	listAtOnce("unknown", http.StatusUnauthorized, http.StatusUnauthorized)
	regiontest.WantTexts(t, read("/health"), "!sync_throttling")

	for range 3 {
		listAtOnce(idp.token, http.StatusTooManyRequests)
	}
	regiontest.WantTexts(t, read("/health"), `"sync_throttling":{"requests":3,`, `"sync_failing":false`, `"sync_failures":[]`)
	regiontest.WantTexts(t, read("/sync-log"), `"outcome":"noop","status":429`, `"failures":0`)
	regiontest.WantMainText(t, f.OpenPage("/sync-log"), "Requests exceeded the rate limit", "status 429: 1")
	regiontest.WantMainText(t, f.OpenPage("/directory-sync"), "Requests that got status 429 in the last 24 hours: 3.")
	wantSyncStatus(t, f, "Active")

	env.Ledger.Advance(time.Minute)
	idp.send(http.StatusBadRequest, "POST", "/Users", `{}`)
	env.Ledger.Advance(time.Millisecond)
	listAtOnce(idp.token, http.StatusOK, http.StatusTooManyRequests)
	regiontest.WantTexts(t, read("/health"), `"requests":4,`, `!"sync_failures":[]`)

	env.Ledger.Advance(25 * time.Hour)
	regiontest.WantTexts(t, read("/health"), "!sync_throttling")
}

func TestSetup_showsTheLastFailureAfterThrottling(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	newSCIMSender(f, "Okta").send(http.StatusBadRequest, "POST", "/Users", `{}`)
	f.Propose(&command.AppendSyncLog{Rows: []directory.SyncRow{directory.NewThrottlingRow(0, 1)}})
	regiontest.WantMainText(t, f.OpenPage("/setup/first-user"), "The last request failed:")
}
