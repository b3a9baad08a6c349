package guarantees

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"domicile/internal/api"
	"domicile/oidc/oidctest"
)

var staffSteps = []stepKind{{2, (*stepContext).workAsStaff}}

// workAsStaff lets a member of staff into the step's organization, has them try changes, and ends their access.
func (sc *stepContext) workAsStaff() {
	if sc.deleted {
		return
	}
	sc.unique++
	name, set := fmt.Sprint("staff-", sc.unique), pick(sc, api.SetReadOnly, api.SetSupport)
	sc.operation = "signing in staff"
	sc.trace = append(sc.trace, fmt.Sprintf("%s gets a console link for %s with the set %s", name, sc.slug, set))
	key := sc.runAsOperator(sc.region, do.CreateKey.Spec, object{
		"name": "staff login", "rights": []string{"console-links:write"}, "set": set, "organizations": []string{sc.id},
	}).decodeJSON()
	login := &actor{token: key.getString("key")}
	createLink := func(body object) response {
		body["name"], body["lifetime"] = name, 600
		return sc.send(sc.region, login, http.MethodPost, do.CreateConsoleLink.Spec.Path, body)
	}
	if wider := pick(sc, "people:write", "keys:write", "region:read"); createLink(object{"permissions": []string{wider}}).isSuccess() {
		sc.fail(staffLimits, "a link got a permission that its key lacks", "%s", wider)
	}
	link := sc.requireSuccess(createLink(object{"set": set})).decodeJSON()
	staff := &actor{name: name, browser: oidctest.NewBrowser(sc.world), organization: sc.organization}
	sc.postForm(staff.browser, strings.TrimPrefix(link.getString("url"), sc.region.URL), url.Values{})
	listUsers := func(o *organization) response {
		return sc.send(sc.region, staff, http.MethodGet, operationPath(do.ListUsers.Spec, o.id), nil)
	}
	sc.requireSuccess(listUsers(sc.organization))
	for _, o := range sc.organizations {
		if o != sc.organization && listUsers(o).isSuccess() {
			sc.fail(isolation, "a link read an organization that its key cannot", "%s", o.slug)
		}
	}
	sc.tryChangesAsStaff(staff, set)

	switch sc.rng.IntN(3) {
	case 0:
		sc.requireSuccess(sc.send(sc.region, login, http.MethodDelete, do.RevokeConsoleLinks.Spec.Path+"?name="+name, nil))
		sc.succeeded[do.RevokeConsoleLinks.Spec.ID]++
	case 1:
		sc.advanceClock(10 * time.Minute)
	default:
		sc.runAsOperator(sc.region, do.RevokeKey.Spec, nil, key.id())
	}
	if got := listUsers(sc.organization); got.status != http.StatusUnauthorized {
		sc.fail(staffLimits, "a link works after it has ended", "%d %s", got.status, got.body)
	}
	sc.send(sc.region, operator, http.MethodDelete, operationPath(do.RevokeKey.Spec, key.id()), nil) // A region has only 100 keys.
	sc.checkGuarantees(&action{operation: "ending a console link", actor: operator})
}

// tryChangesAsStaff sends random operations that write, all of which the sets must refuse, apart from ending sessions.
func (sc *stepContext) tryChangesAsStaff(staff *actor, set string) {
	for range 20 {
		row := pick(sc, api.Specs()...)
		if !strings.HasSuffix(row.Scope, ":write") && !strings.HasSuffix(row.Scope, ":set-up") ||
			set == api.SetSupport && row.Scope == "sessions:write" {
			continue
		}
		path := operationPath(row, sc.id, "1", "1")
		if got := sc.send(sc.region, staff, row.Method, path, object{}); got.status != http.StatusForbidden {
			sc.fail(staffLimits, "a change by staff was not refused", "%s %s: %d %s", row.Method, path, got.status, got.body)
		}
	}
}
