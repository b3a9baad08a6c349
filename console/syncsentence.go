package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Sentences that the sync log and the audit log share.
const (
	userDeactivated       = "{actor} deactivated {subject}"
	userReactivated       = "{actor} reactivated {subject}"
	userConvertedToSCIM   = "{actor} converted {subject} to SCIM"
	userConvertedToManual = "{actor} switched {subject} to manual management"
)

// syncSentences holds the sentences for sync log entries with a subject, by outcome, resource and operation.
var syncSentences = map[string]string{
	"ok User create":              "{actor} created {subject}",
	"ok User update":              "{actor} updated {subject}",
	"ok User status":              "{actor} changed the status of {subject}",
	"ok User deactivated":         userDeactivated,
	"ok User reactivated":         userReactivated,
	"ok User delete":              "{actor} deleted {subject}",
	"ok User restore":             "{actor} restored {subject}",
	"ok User erase":               "{actor} erased {subject}",
	"ok User convert":             "{actor} changed who manages {subject}",
	"ok User converted_to_scim":   userConvertedToSCIM,
	"ok User converted_to_manual": userConvertedToManual,
	"ok Group create":             "{actor} created the group {subject}",
	"ok Group update":             "{actor} updated the group {subject}",
	"ok Group members":            "{actor} changed the members of the group {subject}",
	"ok Group delete":             "{actor} deleted the group {subject}",
	"failed User create":          "{actor} failed to create {subject}",
	"failed User read":            "{actor} failed to read {subject}",
	"failed User update":          "{actor} failed to update {subject}",
	"failed User deactivated":     "{actor} failed to deactivate {subject}",
	"failed User delete":          "{actor} failed to delete {subject}",
	"failed Group create":         "{actor} failed to create the group {subject}",
	"failed Group read":           "{actor} failed to read the group {subject}",
	"failed Group update":         "{actor} failed to update the group {subject}",
	"failed Group delete":         "{actor} failed to delete the group {subject}",
}

// syncSentencesWithoutSubject is like syncSentences, for entries that name no single user or group.
var syncSentencesWithoutSubject = map[string]string{
	"ok User convert":             "{actor} changed who manages several users",
	"ok User converted_to_scim":   "{actor} converted several users to SCIM",
	"ok User converted_to_manual": "{actor} switched several users to manual management",
	"ok User rename":              "{actor} changed user names to email addresses",
	"failed User create":          "{actor} failed to create a user",
	"failed User read":            "{actor} failed to look up users",
	"failed Group create":         "{actor} failed to create a group",
	"failed Group read":           "{actor} failed to look up groups",
}

// syncOperations maps HTTP methods to the operations in syncSentences. Other methods are used as they are.
var syncOperations = map[string]string{"GET": "read", "POST": "create", "PUT": "update", "PATCH": "update", "DELETE": "delete"}

// classifySyncRow returns the operation of an entry, as specifically as the entry allows.
func classifySyncRow(row *api.SyncRow) string {
	operation := cmp.Or(syncOperations[row.Method], row.Method)
	switch {
	case row.Outcome == "ok" && row.Transition != "":
		return row.Transition
	case operation != "update":
	case row.Outcome == "failed" && strings.HasPrefix(row.Detail, directory.NotDeactivated):
		return "deactivated"
	case row.Resource == "User" && slices.Contains(row.Changes, "active"): // the entry is older than transitions
		return "status"
	case row.Resource == "Group" && slices.Equal(row.Changes, []string{"members"}):
		return "members"
	}
	return operation
}

// describeSyncRow returns the sentence for a sync log entry. The URL is that of the subject's page, and may be empty.
func (req *Request) describeSyncRow(row *api.SyncRow, actor actorView, subjectURL string) sentence {
	subject := sentencePart{Name: cmp.Or(row.DisplayName, row.Name, row.ResourceID), URL: subjectURL}
	if row.Outcome == "failed" && row.Method == "POST" { // the display name and URL are those of the user who has the name
		subject = sentencePart{Name: row.Name}
	}
	if row.Name == directory.Erased {
		subject = sentencePart{Text: req.Language.Text("a former user")}
	}
	if s := req.describeMemberChange(row, req.describeActor(actor), subject); s != nil {
		return s
	}
	sentences := syncSentences
	if subject == (sentencePart{}) {
		sentences = syncSentencesWithoutSubject
	}
	format, ok := sentences[row.Outcome+" "+row.Resource+" "+classifySyncRow(row)]
	switch {
	case ok:
	case row.Status == http.StatusTooManyRequests:
		format = "Requests exceeded the rate limit"
	case row.Outcome == "failed":
		format = "{actor} sent a request that failed"
	case row.Outcome == "noop" && subject != sentencePart{}:
		format = "{actor} left {subject} unchanged"
	default:
		format = "{actor} sent a request"
	}
	return req.buildSentence(format, req.describeActor(actor), subject)
}
