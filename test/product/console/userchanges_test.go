package console_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

func TestUserPage_exportIsEncodedLikeTheCommands(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	page := "/people/" + provisionNamedUser(f, "nina@acme.example", "Nina <R&D>")
	got := f.SubmitAsOwner(page, url.Values{"do": {"export"}}).Body
	if !strings.Contains(got, `"display_name": "Nina <R&D>"`) || strings.Contains(got, `"courtesies": null`) {
		t.Errorf("the export is\n%s", got)
	}
}

func TestSyncLog_reportsNoTransitionIfNothingChanged(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	convert := url.Values{"do": {"hand-over"}, "ids": {f.ProvisionUser("sam")}, "sure": {"true"}}
	f.SubmitAsOwner("/people", convert)
	log := env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sync-log?user=sam"}).Body
	if !strings.Contains(log, `"outcome":"noop"`) || strings.Contains(log, "transition") {
		t.Errorf("the sync log is\n%s", log)
	}
}

func TestSyncLog_describesEntriesWithoutTransitions(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	f.Env.Ledger.SetBeforeApplyHook(func(c command.Command) error { // v0.11 stored only the names of attributes.
		if c.Note != nil {
			c.Note.Changes = slices.DeleteFunc(c.Note.Changes, func(name string) bool { return strings.Contains(name, "=") })
		}
		return nil
	})
	nina := provisionNamedUser(f, "nina", "Nina")
	f.MustSendSCIM("PUT", "/Users/"+nina, namedSCIMUser("nina", "Nina", false))
	for _, do := range []string{"take", "activate"} {
		f.SubmitAsOwner("/people", url.Values{"do": {do}, "ids": {nina}, "sure": {"true"}})
	}
	regiontest.WantMainText(t, f.OpenPage("/sync-log"), "changed the status of Nina", "changed who manages Nina")
}

func TestBulkAction_offersUndoAfterPartialFailure(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	provisioned, invited := f.ProvisionUser("sam"), f.CreateResource("/users", `{"email":"temp@acme.example"}`)
	remove := url.Values{"do": {"delete"}, "ids": {provisioned, invited}, "sure": {"true"}}
	regiontest.WantMainText(t, f.SubmitAsOwner("/people", remove), "1 user was removed. Undo")
	regiontest.WantMainText(t, f.SubmitAsOwner("/people", remove), "failed for 2 of the selected rows", "!Undo")
}

func TestLogs_doNotNameErasedUser(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	olga := f.CreateResource("/users", `{"email":"olga@acme.example","display_name":"Olga Owner","role":"owner"}`)
	session, _ := f.OpenLocalSession("olga@acme.example", directory.ResourceID(olga))
	bob := f.CreateResource("/users", `{"email":"bob@acme.example"}`)
	submitAs(f, session, "/people", url.Values{"do": {"deactivate"}, "ids": {bob}, "sure": {"true"}})
	for _, do := range []string{"hand-over", "take"} {
		f.SubmitAsOwner("/people", url.Values{"do": {do}, "ids": {olga}, "sure": {"true"}})
	}
	regiontest.WantMainText(t, f.OpenPage("/people/"+bob), "Olga Owner deactivated")
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/users/" + olga + "?erase=true"})
	bodies := []string{env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/users/" + bob + "/activity"}).Body}
	for _, log := range []string{"/audit", "/sync-log", "/sign-ins"} {
		bodies = append(bodies, f.OpenPage(log).Body, env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + log}).Body)
	}
	for _, body := range bodies {
		if strings.Contains(body, "Olga") || strings.Contains(body, "olga@") {
			t.Errorf("the erased user is named in\n%s", body)
		}
	}
	regiontest.WantMainText(t, f.OpenPage("/people/"+bob), "A former user deactivated", "!"+olga)
	for _, log := range []string{"/audit", "/sync-log"} {
		regiontest.WantMainText(t, f.OpenPage(log), "A former user deactivated", "!"+olga)
	}
}
