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

func TestConsole_restoreShowsFieldsAndChoices(t *testing.T) {
	o := newOffice(t)
	o.keepBackups()
	acme := o.organization("acme")
	name := backupIn(t, o.do(backUpNow))
	o.must(http.StatusOK, ask{method: "PATCH", path: acme, body: `{"name":"Emca","withheld_attributes":["title"]}`})
	operator := o.operator()
	page := o.do(ask{method: "GET", path: "/console/acme/recovery?backup=" + name, visit: operator}).body
	for _, text := range []string{"<bdi>Emca</bdi> → <bdi>Acme</bdi>", "widens access", `name="also" value="withheld_attributes:title"`} {
		if !strings.Contains(page, text) {
			t.Errorf("the page lacks %q", text)
		}
	}
	o.send("/console/acme/recovery", operator, "do=recover", "backup="+name, "parts=settings", "also=withheld_attributes:title")
	if got := o.do(ask{method: "GET", path: acme}).body; strings.Contains(got, "Emca") || strings.Contains(got, "title") {
		t.Errorf("the organization is %s", got)
	}
}

func TestRecovery_keyOfTheRegionRestoresAnOwner(t *testing.T) {
	o := newOffice(t)
	o.keepBackups()
	acme := o.organization("acme")
	id, address := directory.OrganizationID(path.Base(acme)), "ann@acme.example"
	o.ledger.Must(id, &command.CreateUser{
		ID: "ann", Source: directory.SourceInvited, Invitation: command.Invitation{Grants: []command.Grant{{Role: directory.RoleOwner}}},
		UserFields: command.UserFields{Active: true, UserName: address, UserNameKey: address, Attributes: "{}"},
	})
	name := backupIn(t, o.do(backUpNow))
	o.ledger.Must(id, &command.DeleteUser{ID: "ann"})
	key := o.must(http.StatusCreated, ask{method: "POST", path: "/api/v1/keys", body: `{"name":"Backups","rights":["region:write"]}`})
	got := o.do(ask{method: "POST", path: acme + "/recovery", body: `{"backup":"` + name + `"}`, token: "Bearer " + key["key"].(string)})
	if !strings.Contains(got.body, `"done":1`) || !strings.Contains(got.body, `"new":"owner"`) {
		t.Errorf("status %d: %s", got.status, got.body)
	}
}

func TestDeleteOrganization_copyKeepsItsKeyInUse(t *testing.T) {
	o := newOffice(t)
	o.keepBackups()
	o.parts.Backups.KeysOf = func(io.Reader) ([]string, error) { return []string{"key-of-the-copy"}, nil }
	o.must(http.StatusNoContent, ask{method: "DELETE", path: o.organization("acme")})
	if got := o.do(ask{method: "GET", path: "/api/v1/keyring"}).body; !strings.Contains(got, "key-of-the-copy") {
		t.Errorf("the key ring is %s", got)
	}
}

func TestConsole_restoreListsChangesBesideManyChoices(t *testing.T) {
	o := newOffice(t)
	o.keepBackups()
	id := directory.OrganizationID(path.Base(o.organization("acme")))
	const leavers = 1001
	for i := range leavers {
		name := strconv.Itoa(i)
		fields := command.UserFields{Active: true, UserName: name, UserNameKey: name, Attributes: "{}"}
		o.ledger.Must(id, &command.CreateUser{ID: directory.ResourceID(name), Source: directory.SourceSCIM, UserFields: fields})
	}
	o.ledger.Must(id, &command.PutTeam{ID: "support", TeamFields: directory.TeamFields{Name: "Night shift"}, NameKey: "night shift"})
	name := backupIn(t, o.do(backUpNow))
	for i := range leavers {
		o.ledger.Must(id, &command.DeleteUser{ID: directory.ResourceID(strconv.Itoa(i))})
	}
	o.ledger.Must(id, &command.DeleteTeam{ID: "support"})
	page := o.do(ask{method: "GET", path: "/console/acme/recovery?backup=" + name, visit: o.operator()}).body
	for _, text := range []string{"Night shift", "1 more change"} {
		if !strings.Contains(page, text) {
			t.Errorf("the page lacks %q", text)
		}
	}
}
