package console_test

import (
	"net/http"
	"path"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// The URL of the page still selects every part after the preview was updated, so it must not override the form.
func TestRestorePage_restoresOnlyThePartsOfTheUpdatedPreview(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	env.EnableBackups()
	acme := env.CreateOrganization("acme")
	id := directory.OrganizationID(path.Base(acme))
	env.Ledger.MustApply(id, &command.CreateUser{
		ID: "ann", Source: directory.SourceInvited,
		UserFields: command.UserFields{
			Active: true, UserName: "ann@acme.example", UserNameKey: "ann@acme.example", Attributes: "{}",
		},
	})
	page := "/console/acme/recovery?backup=" + regiontest.ParseBackupName(t, env.Do(regiontest.CreateBackupRequest))
	env.Ledger.MustApply(id, &command.DeleteUser{ID: "ann"})
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: acme, Body: `{"name":"Emca"}`})

	operator := env.SignInAsOperator()
	form := regiontest.DefaultFormValues(t, env.Do(regiontest.AdminRequest{
		Method: "GET", Path: page, LinkCookie: operator,
	}), "preview")
	form["parts"] = []string{"settings"}
	form = regiontest.DefaultFormValues(t, env.PostFormWithLinkCookie(page, operator, form.Encode()), "recover")

	env.Cluster.SetError(directory.Errorf(directory.KindConflict, "", "no undo backup"))
	rejected := env.PostFormWithLinkCookie(page, operator, form.Encode())
	regiontest.WantTexts(t, rejected.Body, `role="alert"`, `value="settings" checked`, `value="people">`, "0 users gain access")
	env.Cluster.SetError(nil)

	env.PostFormWithLinkCookie(page, operator, regiontest.DefaultFormValues(t, rejected, "recover").Encode())
	if env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: acme})["name"] == "Emca" {
		t.Error("the selected part was not restored")
	}
	if strings.Contains(env.Do(regiontest.AdminRequest{Method: "GET", Path: acme + "/users"}).Body, "ann@acme.example") {
		t.Error("a user was restored although that part was not selected")
	}
}
