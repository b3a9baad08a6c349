package guarantees

import (
	"bytes"
	"maps"
	"net/http"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// exports lists the operations that return logs and events. An organization's export consists of their results and the
// resources in the latest observation.
var exports = []api.Spec{
	do.ListAudit.Spec, do.SaveAudit.Spec, do.ExportAudit.Spec, do.ListSyncLog.Spec, do.SaveSyncLog.Spec,
	do.ListSignIns.Spec, do.SaveSignIns.Spec, do.SaveAccessReport.Spec, do.SaveUsers.Spec,
	do.ListLosses.Spec, do.ListCredentials.Spec, do.ListEvents.Spec, do.GetSnapshot.Spec, do.ListRegionAudit.Spec,
	do.Region.ListEvents.Spec, do.ListHolds.Spec, do.ListRefusedAccounts.Spec,
}

// checkErasure records which users were erased. Each name and each person's data contain a marker. Once all users with
// that marker have been erased, the marker must no longer appear anywhere.
func (t *transition) checkErasure() {
	exists := map[string]bool{}
	for _, user := range t.after.allUsers() {
		if exists[user.id()] = true; t.erased[user.id()] {
			t.fail(erasure, "an erased user exists again", "%s", mustEncodeJSON(user))
		}
	}
	values := map[string]string{}
	known := t.after.allUsers()
	if !t.deletedWithoutCopy {
		known = slices.Concat(t.before.allUsers(), known)
	}
	for _, user := range known {
		values[user.id()] += t.before.facts[fact{"user", user.id(), "attributes"}] + user.getString("display_name") +
			user.getString("user_name") + user.getString("external_id") + strings.Join(user.getStrings("emails"), " ")
	}
	for _, link := range t.after.resources["link"] {
		values[link.getString("user")] += link.getString("subject")
	}
	if t.signIn != nil && t.signIn.user != "" { // The link keeps what the identity provider last sent.
		values[t.signIn.user] += t.signIn.person.email() + t.signIn.person.marker.String()
		if sent := t.signIn.sent; sent != nil {
			values[t.signIn.user] += sent.userName
		}
	}
	for id, account := range t.links() {
		values[id] += strings.Join(account.values(), " ") + account.displayName
	}
	t.recordFailure()
	for _, m := range t.markers {
		marker := m.String()
		if t.markerHolders[marker] == nil {
			t.markerHolders[marker] = map[string]bool{}
		}
		for id, text := range values {
			if strings.Contains(text, marker) {
				t.markerHolders[marker][id] = true
			} else if t.markerHolders[marker][id] && t.mayHaveForgotten(id, marker) {
				t.markerHolders[marker][noUser] = true
			}
		}
	}
	for _, user := range t.before.allUsers() {
		// If the organization was deleted without saving a copy, missing users do not count as erased, because another
		// backup may still contain them.
		if !exists[user.id()] && !t.deletedWithoutCopy {
			t.erased[user.id()] = true
			t.checkFailuresOmit(user)
		}
	}
	var erased, sentAgain []string
	for _, m := range t.markers {
		held, remaining := false, false
		for id := range t.markerHolders[m.String()] {
			held, remaining = true, remaining || !t.erased[id]
		}
		switch {
		case !held || remaining:
		case t.isKeptByHold(m.String()), t.isKeptByFailure(m.String()):
			t.markerHolders[m.String()][noUser] = true
		case slices.Contains(t.sentAgain, m): // It must be gone now, but the next sign-in stores it again.
			sentAgain = append(sentAgain, m.String())
			t.markerHolders[m.String()][noUser] = true
		default:
			erased = append(erased, m.String())
			m.generation++
		}
	}
	t.erasedMarkers = append(t.erasedMarkers, erased...)
	if gone := slices.Concat(erased, sentAgain); len(gone) > 0 {
		t.checkExportsOmit(gone)
	}
}

// noUser stands among the holders of a marker that no erasure can be expected to find. It is never erased.
const noUser = ""

// A failure is what a refused sign-in or a failed SCIM request has sent.
type failure struct {
	user    string   // the user whom its entry names, if any
	names   []string // its names, addresses and IDs
	text    string   // its other values
	account *assertion
}

func (t *transition) recordFailure() {
	if t.organization != t.target || t.response.isSuccess() {
		return
	}
	if t.ifFailed != nil {
		t.failures = append(t.failures, t.ifFailed)
	}
	switch {
	case t.signIn == nil || t.signIn.sent == nil:
	case t.signIn.overtaken: // The answer of a replaced provider is not read, so only the typed address is known.
		t.failures = append(t.failures, &failure{names: []string{t.signIn.person.email()}})
	default:
		sent := t.signIn.sent
		t.failures = append(t.failures, &failure{
			user: t.signIn.refusal.getString("user"), account: sent, text: strings.Join(sent.values(), " ") + sent.displayName,
			names: []string{t.signIn.person.email(), sent.address, sent.userName, sent.subject(), sent.externalID()},
		})
	}
}

// checkFailuresOmit checks that no refused sign-in or failed request has a name of a user who was just erased, whoever else has that
// name. It forgets the failures that the erasure must have found.
func (t *transition) checkFailuresOmit(user object) {
	id := user.id()
	if user["invitation"] != nil && t.action.operation != do.EraseUser.Spec.ID && t.action.operation != do.DeleteUser.Spec.ID {
		return // An invitee's names pass to the user who replaces them.
	}
	t.failures = slices.DeleteFunc(t.failures, func(f *failure) bool {
		hadName := func(name string) bool { return name != "" && t.everNamed[id][name] }
		hadAccount := func(a *knownAccount) bool {
			return f.account != nil && a.isRemembered() && isSameAccount(a.assertion, f.account)
		}
		return f.user == id || slices.ContainsFunc(f.names, hadName) || slices.ContainsFunc(t.accounts[id], hadAccount)
	})
	stored, _ := t.region.ledger.FSM.View().Organization(directory.OrganizationID(t.id))
	rows := mustEncodeJSON([]any{slices.Collect(stored.FindSignIns(state.Refused, state.LogQuery{})), slices.Collect(stored.SyncFailures())})
	for _, name := range append(user.getStrings("emails"), user.getString("user_name"), user.getString("external_id")) {
		if i := strings.Index(rows, `"`+name); i >= 0 && strings.Contains(name, t.markerPrefix()) {
			t.fail(erasure, "a failed entry has a name of an erased user", "%s: %s", name, rows[max(0, i-300):min(len(rows), i+200)])
		}
	}
}

// isKeptByFailure reports whether a marker is in a failure that has no name and no account of an erased user.
func (t *transition) isKeptByFailure(marker string) bool {
	return slices.ContainsFunc(t.failures, func(f *failure) bool { return strings.Contains(strings.Join(f.names, " ")+f.text, marker) })
}

// mayHaveForgotten reports whether the action may have removed the last record that a user had a marker. A link keeps only the
// address of its last sign-in, and goes if the account gets another user. A restore without a copy loses the names that a user had since the backup.
func (t *transition) mayHaveForgotten(user, marker string) bool {
	if t.deletedWithoutCopy {
		return true
	}
	linked := slices.Collect(maps.Values(t.linked))
	if t.signIn != nil && t.signIn.user != "" {
		linked = append(linked, &knownAccount{assertion: t.signIn.sent})
	}
	isRelinked := func(a *knownAccount) bool {
		return slices.ContainsFunc(linked, func(next *knownAccount) bool { return a.issuer == next.issuer && a.subject() == next.subject() })
	}
	names := strings.Join(slices.Collect(maps.Keys(t.everNamed[user])), " ")
	return t.organization == t.target && !strings.Contains(names, marker) && slices.ContainsFunc(t.accounts[user], isRelinked)
}

func (t *transition) checkExportsOmit(markers []string) {
	for _, row := range exports {
		query := ""
		if row.ID == do.ListEvents.Spec.ID || row.ID == do.Region.ListEvents.Spec.ID {
			query = "?after=oldest&page_size=1000&logs=true"
		}
		body := t.requireSuccess(t.send(t.region, operator, http.MethodGet, operationPath(row, t.id)+query, nil)).body
		for _, marker := range markers {
			if i := bytes.Index(body, []byte(marker)); i >= 0 {
				t.fail(erasure, row.ID+" returns data of an erased person", "%s", body[max(0, i-300):min(len(body), i+100)])
			}
		}
	}
}

// listedAttributes are the attributes that the mirrors and applications are configured to receive.
var listedAttributes = []string{"title", "custom"}

// isDisclosed reports whether an attribute should be sent to recipients that are configured to receive listedAttributes.
func (o *organization) isDisclosed(name string) bool {
	withheld := o.now.organizationRecord().getStrings("withheld_attributes")
	if strings.HasPrefix(name, "urn:") {
		return !slices.Contains(withheld, name) && !slices.Contains(withheld, "custom")
	}
	return name == "title" && !slices.Contains(withheld, name)
}

// checkWithheldAttributes checks that no withheld attribute was sent to a recipient. Each test value starts with its
// attribute's name, which makes it easy to find in the received data.
func (w *world) checkWithheldAttributes(o *organization, recipient string, received []byte) {
	for name, prefix := range map[string]string{"title": "title.", schemaURN + ":a0": "a0."} {
		if !bytes.Contains(received, []byte(prefix+o.markerPrefix())) {
			continue
		}
		w.succeeded["disclosure to "+recipient]++
		if !o.deleted && !o.isDisclosed(name) {
			w.fail(withholding, recipient+" got a withheld attribute", "%s of %s", name, o.slug)
		}
	}
}
