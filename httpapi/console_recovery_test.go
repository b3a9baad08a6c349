package httpapi_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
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

func TestDeleteOrganization_copyKeepsItsKeyInUse(t *testing.T) {
	o := newOffice(t)
	o.keepBackups()
	o.parts.Backups.KeysOf = func(io.Reader) ([]string, error) { return []string{"key-of-the-copy"}, nil }
	o.must(http.StatusNoContent, ask{method: "DELETE", path: o.organization("acme")})
	if got := o.do(ask{method: "GET", path: "/api/v1/keyring"}).body; !strings.Contains(got, "key-of-the-copy") {
		t.Errorf("the key ring is %s", got)
	}
}
