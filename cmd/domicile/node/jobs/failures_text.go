package jobs

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/mail"
)

// maxListedFailures limits the number of failures that an email lists. The total in the email includes all failures.
const maxListedFailures = 10

// composeFailureEmail returns the email about the organization's unreported sync failures.
func (c emailComposer) composeFailureEmail(o *state.Organization) mail.Message {
	org, counts := o.Record(), o.SyncCounts()
	unreported := counts.Failures - counts.Notified
	rows, active := findNewestUnreportedFailures(o, unreported)
	email := mail.Message{
		ID:           fmt.Sprintf("sync-failures.%s.%d", org.ID, counts.Failures),
		To:           org.RootEmail,
		Language:     c.Language,
		Name:         o.PersonalNameByEmail(org.RootEmail),
		Organization: org.ID,
		Subject:      c.Text("Directory sync for %s: %d requests failed", org.Name, int(unreported)),
		Text: []string{
			c.Text("%d changes from your identity provider were rejected. People and groups in your organization may be out of date.",
				int(unreported)),
		},
		Button: mail.Button{
			Title: c.Text(directorySyncPage.title),
			URL:   PageOrigin(c.region) + strings.Replace(directorySyncPage.path, "{slug}", org.Slug, 1),
		},
		TextAfterButton: []string{c.Text("We send at most one email per hour about this.")},
		Guide:           "docs/customers/sync-errors.md",
		Reason:          strings.Replace(c.Text(reasonOwner), "{organization}", org.Name, 1),
	}
	if len(active) > 0 {
		email.Subject = c.Text("Directory sync for %s: a deactivation failed", org.Name)
		email.Text = slices.Insert(email.Text, 0, c.formatFailedDeactivations(o, active)...)
	}
	if len(rows) > 0 && uint64(len(rows)) < unreported {
		email.Text = append(email.Text, c.Text("The latest %d:", len(rows)))
	}
	for _, row := range rows {
		email.Text = append(email.Text, c.formatFailureLine(o, row))
	}
	return email
}

func (c emailComposer) formatFailureLine(o *state.Organization, row *directory.SyncRow) string {
	detail := cmp.Or(row.Detail, c.Text("The request was rejected"))
	advice := adviceFor(row)
	if user, ok := o.User(row.ID); ok && row.Status == http.StatusNotFound && user.Source != directory.SourceSCIM {
		advice = "If the identity provider should manage this user, open the request in the sync log, and choose “Convert to SCIM”."
	}
	origin := c.FormatTime(fromLedgerTime(row.At))
	if credential := o.CredentialName(o.CredentialID(row.Actor)); credential != "" {
		origin += " · " + credential
	}
	return origin + " · " + c.describeRequest(row) + ": " + strings.TrimSuffix(detail, ".") + ". " + c.Text(advice)
}

// formatFailedDeactivations returns the paragraphs that list failed deactivations.
func (c emailComposer) formatFailedDeactivations(o *state.Organization, rows []*directory.SyncRow) []string {
	text := []string{
		c.Text("Your identity provider could not deactivate these people, so they still have access. Fix the cause, then retry the deactivation:"),
	}
	for _, row := range rows[:min(len(rows), maxListedFailures)] {
		text = append(text, c.formatFailureLine(o, row))
	}
	if len(rows) > maxListedFailures {
		text = append(text, c.Text("The sync log lists more people who were not deactivated."))
	}
	return text
}

// findNewestUnreportedFailures returns the most recent unreported failures, newest first. Its second result lists the
// unreported failures to deactivate users who are still active, one per user, even if those failures are not among the
// most recent. The search stops once it has found more than maxListedFailures such users.
func findNewestUnreportedFailures(o *state.Organization, unreported uint64) (rows, active []*directory.SyncRow) {
	for row := range o.SyncFailures() {
		if unreported == 0 || len(active) > maxListedFailures {
			break
		}
		unreported--
		if len(rows) < maxListedFailures {
			rows = append(rows, row)
		}
		listed := slices.ContainsFunc(active, func(other *directory.SyncRow) bool { return other.ID == row.ID })
		if user, ok := o.User(row.ID); ok && user.Active && row.IsFailedDeactivation() && !listed {
			active = append(active, row)
		}
	}
	return rows, active
}

// describeRequest returns a short description of the request in a sync log row.
func (c emailComposer) describeRequest(row *directory.SyncRow) string {
	target := cmp.Or(row.Name, string(row.ID), row.Resource)
	if target == "" {
		return c.Text("Request")
	}
	switch row.Method.String() {
	case http.MethodPost:
		return c.Text("Add %s", target)
	case http.MethodPut, http.MethodPatch:
		return c.Text("Change %s", target)
	case http.MethodDelete:
		return c.Text("Remove %s", target)
	}
	return c.Text("Search for %s", target)
}

// advice is the recommended action for one kind of failure. An empty scimType matches any type.
type advice struct {
	status   int
	scimType string // RFC 7644 §3.12, Table 9
	text     string
}

// adviceTable is searched in order, and the first match is used.
var adviceTable = [...]advice{
	{
		409, "", "Another user or group in this organization has the same name. Check for duplicates in the identity provider. If the person was invited, convert their account to one that the identity provider manages.",
	},
	{
		400, "uniqueness",
		"Another user or group has the same value for an attribute that must be unique. Check for duplicates in the identity provider.",
	},
	{400, "invalidValue", "Correct the value for the person or group in the identity provider, or fix the attribute mapping."},
	{400, "invalidPath", "The attribute mapping contains an unknown attribute. Remove or correct it in the identity provider."},
	{400, "noTarget", "The request tried to change a value that does not exist. Run a full sync from the identity provider."},
	{400, "mutability", "The attribute mapping contains a read-only attribute. Remove it from the mapping."},
	{
		400, "invalidFilter",
		"The identity provider filters by an unsupported attribute. Configure the identity provider to match people by userName or externalId.",
	},
	{
		400, "tooMany",
		"The identity provider requests too many results at once. Configure it to search for people individually.",
	},
	{403, "", "This connection does not have the required permission. Contact the service operator."},
	{
		404, "", "The identity provider tried to change a user or group that no longer exists here. Run a full sync from the identity provider.",
	},
	{
		412, "", "Another request changed this resource at the same time. Most identity providers retry automatically.",
	},
	{
		413, "", "The request was too large. Split the group, or configure the identity provider to send group members in smaller batches.",
	},
	{501, "", "The identity provider uses a feature that is not supported. Disable that feature in the identity provider."},
	{
		400, "", "The identity provider sent an invalid request. Check the sync log, and contact the identity provider’s vendor or the service operator.",
	},
}

// serverErrorAdvice is the advice for an internal server error.
const serverErrorAdvice = "This is an error on our side. Identity providers retry automatically. If the error persists, contact the service operator."

func adviceFor(row *directory.SyncRow) string {
	if row.IsRootAddressConflict() {
		return "Change the root user’s email address to that of a shared mailbox, then provision the person again."
	}
	for _, a := range adviceTable {
		if a.status == row.Status && (a.scimType == "" || a.scimType == row.ScimType) {
			return a.text
		}
	}
	if row.Status >= 500 {
		return serverErrorAdvice
	}
	return "See the sync log for details."
}
