package jobs

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/mail"
)

// maxToldRows bounds the failures that a mail shows; it counts them all.
const maxToldRows = 10

// failureLetter is the mail about the failures that an organization's owners do not know of.
func (t teller) failureLetter(o *state.Organization) mail.Letter {
	org, counts := o.Record(), o.SyncCounts()
	untold := counts.Failures - counts.Notified
	rows := newestFailures(o, untold)
	letter := mail.Letter{
		ID: fmt.Sprintf("sync-failures.%s.%d", org.ID, counts.Failures), To: org.RootEmail, Language: t.Language, Name: o.NameAt(org.RootEmail),
		Organization: org.ID, Subject: t.Text("Directory sync of %s: %d requests failed", org.Name, int(untold)),
		Text: []string{
			t.Text("%d changes by your identity provider were refused. People and groups here may be out of date.", int(untold)),
		},
		Button: mail.Button{Title: t.Text(directorySync.title), URL: addressOf(t.region) + strings.Replace(directorySync.path, "{slug}", org.Slug, 1)},
		After:  []string{t.Text("We send at most one mail per hour about this.")},
		Why:    strings.Replace(t.Text(whyOwner), "{organization}", org.Name, 1),
	}
	if len(rows) > 0 && uint64(len(rows)) < untold {
		letter.Text = append(letter.Text, t.Text("The latest %d:", len(rows)))
	}
	for _, row := range rows {
		said := cmp.Or(row.Detail, t.Text("The request was refused"))
		letter.Text = append(letter.Text,
			t.Minute(instant(row.At))+" · "+t.asked(row)+": "+strings.TrimSuffix(said, ".")+". "+t.Text(adviceFor(row)))
	}
	return letter
}

// newestFailures returns the newest unreported failures, newest first.
func newestFailures(o *state.Organization, untold uint64) []*directory.SyncRow {
	var rows []*directory.SyncRow
	for row := range o.SyncLog() {
		if uint64(len(rows)) == min(untold, maxToldRows) {
			break
		}
		if row.Failed() {
			rows = append(rows, row)
		}
	}
	return rows
}

// asked describes a request.
func (t teller) asked(row *directory.SyncRow) string {
	about := cmp.Or(row.Name, string(row.ID), row.Resource)
	if about == "" {
		return t.Text("Request")
	}
	switch row.Method.String() {
	case http.MethodPost:
		return t.Text("Add %s", about)
	case http.MethodPut, http.MethodPatch:
		return t.Text("Change %s", about)
	case http.MethodDelete:
		return t.Text("Remove %s", about)
	}
	return t.Text("Search for %s", about)
}

// advice says what an owner can do about a kind of failure. Empty or zero columns fit all.
type advice struct {
	status   int
	scimType string // RFC 7644 §3.12, Table 9
	text     string
}

// advices are checked in order; the first match is used.
var advices = [...]advice{
	{409, "", "Somebody else in this organization has the same name. Check for duplicates in the identity provider. If the person was invited here, hand them over to the identity provider."},
	{400, "uniqueness", "Another resource has the same value. Check for duplicates in the identity provider."},
	{400, "invalidValue", "Correct the value of the person or group in the identity provider, or the attribute mapping."},
	{400, "invalidPath", "The attribute mapping contains an unknown attribute. Remove or correct it in the identity provider."},
	{400, "noTarget", "The request changes a value that does not exist. Restart the full sync in the identity provider."},
	{400, "mutability", "The attribute mapping contains a read-only attribute. Remove it from the mapping."},
	{400, "invalidFilter", "The identity provider searches by an attribute that does not support it. Match people by userName or externalId."},
	{400, "tooMany", "The identity provider requests too many results at once. Configure it to search for people individually."},
	{403, "", "This connection does not have the required permission. Contact the operator of the service."},
	{404, "", "The identity provider tried to change somebody who no longer exists here. Restart the full sync there."},
	{412, "", "The same resource was changed at the same time. Most identity providers retry automatically."},
	{413, "", "The request was too large. Split the group, or configure the identity provider to send its members in smaller batches."},
	{501, "", "The identity provider uses a feature that is not supported. Disable it there."},
	{400, "", "The identity provider sent an invalid request. See the sync log, and contact its vendor or the operator of the service."},
}

// ourFault is the advice for an error on our side.
const ourFault = "This is an error on our side. Identity providers retry automatically. If it persists, contact the operator of the service."

func adviceFor(row *directory.SyncRow) string {
	for _, a := range advices {
		if a.status == row.Status && (a.scimType == "" || a.scimType == row.ScimType) {
			return a.text
		}
	}
	if row.Status >= 500 {
		return ourFault
	}
	return "See the sync log for details."
}
