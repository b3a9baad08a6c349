package guarantees

import (
	"bytes"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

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
	if w := t.action.written; w.user != "" && t.organization == t.target && t.response.status == http.StatusConflict {
		values[w.user] += w.body // The sync log keeps a rejected change as long as the user whom it was for.
	}
	if t.isUnattributedRequest() {
		values[noUser] = t.about.marker.String()
	}
	if t.signIn != nil && t.signIn.sent != nil && t.signIn.user == "" {
		// A refusal with a person's own address belongs to that person, even if another person's account sends the same login.
		for _, user := range t.before.filterUsers(t.belongsTo(t.signIn.person)) {
			if primaryEmail(user) == t.signIn.sent.address || user.id() == t.signIn.refusal.getString("user") {
				values[user.id()] += t.signIn.sent.userName
			}
			if user.id() == t.signIn.refusal.getString("user") { // The person may have a second user, who is erased first.
				values[user.id()] += t.signIn.person.marker.String()
			}
		}
		// If a deleted user's address belongs to a new user, a refusal with that address outlasts the deleted user.
		if users := t.before.filterUsers(emailIs(t.signIn.person.email())); len(users) > 1 {
			values[users[0].id()] += t.signIn.sent.userName
		}
	}
	if t.isUnattributedRefusal() {
		values[noUser] = t.signIn.person.marker.String() + t.signIn.sent.userName
	}
	if t.isRefusalOfStranger() {
		values[noUser] = t.signIn.sent.userName
	}
	if t.isEarlyRefusal() {
		values[noUser] += t.signIn.person.marker.String()
	}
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
		case t.isKeptByHold(m.String()):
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

// isUnattributedRequest reports whether the action is a failed request to create a user, under a user name that is not that of the
// person's own user. Nothing ties its entry in the sync log to a user who could be erased.
func (t *transition) isUnattributedRequest() bool {
	if t.action.operation != "SCIM POST Users" || t.response.isSuccess() || t.about == nil || t.organization != t.target {
		return false
	}
	detail := t.response.decodeJSON().getString("detail")
	return !slices.ContainsFunc(t.before.filterResources("user", t.belongsTo(t.about)), func(user object) bool {
		return t.holders[user.id()][0] == t.about && strings.Contains(detail, strconv.Quote(user.getString("user_name")))
	})
}

// isRefusal reports whether the action is a sign-in that this organization has refused.
func (t *transition) isRefusal() bool {
	return t.organization == t.target && t.signIn != nil && t.signIn.sent != nil && t.signIn.user == ""
}

// isUnattributedRefusal reports whether the action is a refused sign-in that nothing ties to its person's user. The account is not
// linked to that user, and the address is not that user's alone.
func (t *transition) isUnattributedRefusal() bool {
	if !t.isRefusal() {
		return false
	}
	sent, isOwn := t.signIn.sent, t.belongsTo(t.signIn.person)
	isLinked := func(user object) bool {
		return t.before.isLinked(account{sent.connection, user.id()}) && t.mayBeLinkedTo(user, sent)
	}
	hasAddress := func(user object) bool { return slices.Contains(user.getStrings("emails"), t.signIn.person.email()) }
	own, holders := t.before.filterUsers(isOwn), t.before.filterUsers(hasAddress)
	if len(own) == 0 || slices.ContainsFunc(own, isLinked) {
		return false
	}
	isAnothers := func(user object) bool { return !isOwn(user) && user["deleted"] == nil }
	return !slices.ContainsFunc(own, hasAddress) || slices.ContainsFunc(holders, isAnothers)
}

// isEarlyRefusal reports whether the action is a refused sign-in of a person who has no user yet, at another user's address. The
// erasure of the user whom they get later cannot tell that the entry is theirs.
func (t *transition) isEarlyRefusal() bool {
	if !t.isRefusal() || len(t.before.filterUsers(t.belongsTo(t.signIn.person))) > 0 {
		return false
	}
	return slices.ContainsFunc(t.before.allUsers(), func(user object) bool {
		return slices.Contains(user.getStrings("emails"), t.signIn.person.email())
	})
}

// isRefusalOfStranger reports whether the action is a refused sign-in of a person without a user, whose login is neither their
// address nor any user's current or former name. The entry is theirs, even if an erased person's account sent the same login.
func (t *transition) isRefusalOfStranger() bool {
	if !t.isRefusal() || t.signIn.sent.userName != t.signIn.person.loginName() {
		return false
	}
	return !slices.ContainsFunc(t.before.allUsers(), func(user object) bool {
		return t.belongsTo(t.signIn.person)(user) || t.everNamed[user.id()][t.signIn.sent.userName]
	})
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
		if row.ID == do.ListEvents.ID || row.ID == do.Region.ListEvents.ID {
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
