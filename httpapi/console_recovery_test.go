package httpapi_test

import (
	"io"
	"net/http"
	"path"
	"strconv"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestRestorePage_showsChangedFieldsAndOptions(t *testing.T) {
	env := newAdminEnv(t)
	env.enableBackups()
	acme := env.createOrganization("acme")
	name := parseBackupName(t, env.do(createBackupRequest))
	env.mustDo(http.StatusOK, adminRequest{
		method: "PATCH", path: acme, body: `{"name":"Emca","withheld_attributes":["title"]}`,
	})
	operator := env.signInAsOperator()
	page := env.do(adminRequest{method: "GET", path: "/console/acme/recovery?backup=" + name, linkCookie: operator}).body
	for _, text := range []string{
		"<bdi>Emca</bdi> → <bdi>Acme</bdi>", "widens access", `name="also" value="withheld_attributes:title"`,
	} {
		if !strings.Contains(page, text) {
			t.Errorf("the page lacks %q", text)
		}
	}
	env.postFormWithLinkCookie("/console/acme/recovery", operator, "do=recover", "backup="+name, "parts=settings",
		"also=withheld_attributes:title")
	if got := env.do(adminRequest{method: "GET", path: acme}).body; strings.Contains(got, "Emca") ||
		strings.Contains(got, "title") {
		t.Errorf("the organization is %s", got)
	}
}

func TestRecovery_regionAPIKeyCanRestoreOwner(t *testing.T) {
	env := newAdminEnv(t)
	env.enableBackups()
	acme := env.createOrganization("acme")
	id := directory.OrganizationID(path.Base(acme))
	address := "ann@acme.example"
	env.ledger.MustApply(id, &command.CreateUser{
		ID: "ann", Source: directory.SourceInvited,
		Invitation: command.Invitation{Grants: []command.Grant{{Role: directory.RoleOwner}}},
		UserFields: command.UserFields{Active: true, UserName: address, UserNameKey: address, Attributes: "{}"},
	})
	name := parseBackupName(t, env.do(createBackupRequest))
	env.ledger.MustApply(id, &command.DeleteUser{ID: "ann"})
	key := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: "/api/v1/keys", body: `{"name":"Backups","rights":["region:write"]}`,
	})
	got := env.do(adminRequest{
		method: "POST", path: acme + "/recovery", body: `{"backup":"` + name + `"}`, token: "Bearer " + key["key"].(string),
	})
	if !strings.Contains(got.body, `"done":1`) || !strings.Contains(got.body, `"new":"owner"`) {
		t.Errorf("status %d: %s", got.status, got.body)
	}
}

func TestKeyring_listsKeyNeededToUndoDeletion(t *testing.T) {
	env := newAdminEnv(t)
	env.enableBackups()
	env.parts.Backups.ReadKeyIDs = func(io.Reader) ([]string, error) { return []string{"key-of-the-copy"}, nil }
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: env.createOrganization("acme")})
	if got := env.do(adminRequest{method: "GET", path: "/api/v1/keyring"}).body; !strings.Contains(got, "key-of-the-copy") {
		t.Errorf("the keyring is %s", got)
	}
}

func TestRestorePage_handlesManyDeletedUsers(t *testing.T) {
	env := newAdminEnv(t)
	env.enableBackups()
	id := directory.OrganizationID(path.Base(env.createOrganization("acme")))
	const deletedUsers = 1001
	for i := range deletedUsers {
		name := strconv.Itoa(i)
		fields := command.UserFields{Active: true, UserName: name, UserNameKey: name, Attributes: "{}"}
		env.ledger.MustApply(id, &command.CreateUser{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM, UserFields: fields,
		})
	}
	env.ledger.MustApply(id, &command.PutTeam{
		ID: "support", TeamFields: directory.TeamFields{Name: "Night shift"}, NameKey: "night shift",
	})
	name := parseBackupName(t, env.do(createBackupRequest))
	for i := range deletedUsers {
		env.ledger.MustApply(id, &command.DeleteUser{ID: directory.ResourceID(strconv.Itoa(i))})
	}
	env.ledger.MustApply(id, &command.DeleteTeam{ID: "support"})
	page := env.do(adminRequest{
		method: "GET", path: "/console/acme/recovery?backup=" + name, linkCookie: env.signInAsOperator(),
	}).body
	for _, text := range []string{"Night shift", "1 more change"} {
		if !strings.Contains(page, text) {
			t.Errorf("the page lacks %q", text)
		}
	}
}
