package console

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"domicile/admin"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// describeAuditRow returns the sentence for an audit log entry, and the details that the sentence does not cover.
func (req *Request) describeAuditRow(
	row *api.AuditRow, actor sentencePart, subject auditPhrase, details []auditPhrase,
) (sentence, []auditPhrase) {
	values := map[string]sentencePart{
		"actor": actor, "subject": {Name: subject.Name, URL: subject.URL}, "event": {Name: row.Event},
	}
	isAboutUser := strings.HasPrefix(row.Event, "user") || row.Event == "access.changed" || row.Event == "google.bound"
	if isAboutUser && subject.URL == "" {
		values["subject"] = sentencePart{Text: req.Language.Text("a former user")}
	}
	format := cmp.Or(auditEvents[row.Event], "{actor} caused the event {event}")
	switch change := findAuditChange(row, "active"); {
	case row.Event == "user.changed" && change.New != "":
		format = map[bool]string{true: userReactivated, false: userDeactivated}[change.New == "true"]
		details = slices.DeleteFunc(details, func(p auditPhrase) bool { return p.Label == "active" })
	case row.Event == "users.converted":
		format, details = cmp.Or(chooseConversionSentence(row), format), nil
	case row.Event == "connection.algorithm" && !strings.Contains(row.Detail, " "): // the first sign-in does this by itself
		format = "The signing algorithm of the connection {subject} was recorded"
	case row.Event == "connection.changed" && row.Actor == "connection:"+row.Subject:
		format = "The connection {subject} was updated from its metadata URL"
	case req.isAboutLogStream(row):
		format = logStreamEvents[row.Event]
	case isAboutSetupLink(row):
		format = setupLinkEvents[row.Event].named
		if subject.Name == admin.DefaultSetupLinkName || subject.Name == row.Subject {
			format, subject = setupLinkEvents[row.Event].unnamed, auditPhrase{}
		}
	case row.Event == "users.renamed", row.Event == "google.approved", row.Event == "google.readmitted":
		details = nil
	case row.Event == "user.linked":
		details = nil // The detail is the connection's ID.
	case row.Event == "account.declined", row.Event == "account.refused":
		details = []auditPhrase{{Name: req.Language.Text(holdCauses[row.Detail].Title)}}
		if row.SubjectName != "" {
			format, values["subject"] = namedAccountEvents[row.Event], sentencePart{Name: row.SubjectName}
		}
	case row.Event == "team.changed" && findAuditChange(row, "name").Old != "":
		format = "{actor} renamed the team {subject}"
	case row.Event == "team.changed" && len(row.Changes) > 0:
		format = "{actor} created the team {subject}"
	case row.Event == "sessions.ended" && row.Subject == "all":
		format = "{actor} ended all sessions"
	case row.Event == "sessions.ended" && subject.URL == "":
		format = "{actor} ended sessions"
	case row.Event == "access.changed":
		grants := slices.DeleteFunc(slices.Clone(details), func(p auditPhrase) bool { return p.Change != nil })
		if grant := chooseGrantSentence(grants); grant != "" {
			values["role"] = sentencePart{Name: req.formatRole(grants[0].Role)}
			values["team"] = sentencePart{Name: grants[0].Name, URL: grants[0].URL}
			format, details = grant, details[len(grants):]
		}
	}
	if !strings.Contains(format, "{subject}") && subject.URL != "" {
		details = slices.Insert(details, 0, subject)
	}
	if strings.Contains(format, "%d") {
		count, _ := strconv.Atoi(row.Detail)
		return fillSentence(req.Language.Text(format, count), values), details
	}
	return fillSentence(req.Language.Text(format), values), details
}

// namedAccountEvents holds the sentences for a refused or declined account whose address is known.
var namedAccountEvents = map[string]string{
	"account.declined": "{actor} answered that the held account {subject} belongs to a different person",
	"account.refused":  "{actor} refused the held account {subject}",
}

// setupLinkEvents holds the sentences for the events of keys that are setup links.
var setupLinkEvents = map[string]struct{ named, unnamed string }{
	"key.created": {"{actor} created the setup link {subject}", "{actor} created a setup link"},
	"key.deleted": {"{actor} revoked the setup link {subject}", "{actor} revoked a setup link"},
	"key.opened":  {"The setup link {subject} was opened", "A setup link was opened"},
}

// isAboutSetupLink reports whether an entry's subject is a setup link. Entries do not record the kind of a key, but only setup
// links have setup permissions.
func isAboutSetupLink(row *api.AuditRow) bool {
	if row.Event == "key.opened" { // A console link is opened by the operator, or has an operator's name.
		return row.Actor == directory.ActorKeyPrefix+row.Subject && row.OperatorName == ""
	}
	_, isAboutKey := setupLinkEvents[row.Event]
	permissions := findAuditChange(row, "rights")
	return isAboutKey && strings.Contains(permissions.Old+permissions.New, ":set-up")
}

// findAuditChange returns the change of a field, or the zero value if the entry has none.
func findAuditChange(row *api.AuditRow, field string) api.AuditChange {
	if i := slices.IndexFunc(row.Changes, func(c api.AuditChange) bool { return c.Field == field }); i >= 0 {
		return row.Changes[i]
	}
	return api.AuditChange{}
}

// chooseConversionSentence returns the sentence for converted users. It returns "" if the entry does not record the new
// source, as is the case before v0.19.
func chooseConversionSentence(row *api.AuditRow) string {
	sentences := map[string]string{"scim": userConvertedToSCIM, "invited": userConvertedToManual}
	if row.Subject == "" {
		sentences = map[string]string{
			"scim": "{actor} converted %d users to SCIM", "invited": "{actor} switched %d users to manual management",
		}
	}
	return sentences[findAuditChange(row, "source").New]
}

// chooseGrantSentence returns the sentence for a change of one manual assignment, or "" if several have changed.
func chooseGrantSentence(grants []auditPhrase) string {
	if len(grants) == 0 || slices.ContainsFunc(grants, func(p auditPhrase) bool { return p != grants[0] }) {
		return ""
	}
	switch grant := grants[0]; {
	case grant.Sign == "" || strings.Contains(grant.Role, " "): // the team's name is no longer known
		return ""
	case grant.Name == "" && grant.Sign == "+":
		return "{actor} gave {subject} the role {role}"
	case grant.Name == "":
		return "{actor} removed the role {role} from {subject}"
	case grant.Sign == "+":
		return "{actor} gave {subject} the role {role} in the team {team}"
	}
	return "{actor} removed the manual assignment of {subject} to the team {team}"
}

// auditEvents maps audit event types to their sentences. A sentence with %d takes the number in the entry's detail text.
var auditEvents = map[string]string{
	"access.changed":                     "{actor} changed the access of {subject}",
	"access.rules_changed":               "{actor} changed the group mappings",
	"account.allowed":                    "{actor} stopped refusing an account",
	"account.declined":                   "{actor} answered that a held account belongs to a different person",
	"account.refused":                    "{actor} refused a held account",
	"api.changed":                        "{actor} saved the API {subject}",
	"api.deleted":                        "{actor} deleted the API {subject}",
	"application.changed":                "{actor} saved the application {subject}",
	"application.deleted":                "{actor} deleted the application {subject}",
	"archive.copied":                     "{actor} created a test copy of {subject}",
	"archive.taken":                      "{actor} created an archive to move {subject}",
	"backup.taken":                       "{actor} created a backup",
	"brand.changed":                      "{actor} changed the brand of {subject}",
	"brand.deleted":                      "{actor} removed the brand of {subject}",
	"break_glass.mark_cleared":           "{actor} kept the break-glass account {subject} after a user with its address had lost access",
	"client.created":                     "{actor} created the OAuth client {subject}",
	"client.secret_created":              "{actor} created a new secret for the OAuth client {subject}",
	"client.secret_revoked":              "{actor} revoked the previous secret of the OAuth client {subject}",
	"client.retired":                     "{actor} marked the OAuth client {subject} as retired",
	"client.deleted":                     "{actor} deleted the OAuth client {subject}",
	"connection.tested":                  "{actor} passed a test sign-in with {subject}",
	"connection.legacy_changed":          "{actor} changed the legacy values of the connection {subject}",
	"connection.algorithm":               "{actor} changed the signing algorithm of the connection {subject}",
	"connection.changed":                 "{actor} saved the connection {subject}",
	"connection.handover_started":        "{actor} let the new identity provider of the connection {subject} take over the directory",
	"connection.replacement_ended":       "{actor} ended the replacement of the identity provider of the connection {subject}",
	"connection.replacement_started":     "{actor} started to replace the identity provider of the connection {subject}",
	"connection.deleted":                 "{actor} deleted the connection {subject}",
	"credentials.deleted":                "{actor} deleted the passkeys and recovery codes of {subject}",
	"credentials.link_made":              "{actor} sent an enrollment link to {subject}",
	"credentials.passkey_added":          "{actor} added a passkey for {subject}",
	"credentials.passkey_deleted":        "{actor} deleted a passkey of {subject}",
	"credentials.recovery_changed":       "{actor} replaced the recovery codes of {subject}",
	"domain.claimed":                     "{actor} added the domain {subject}",
	"domain.deleted":                     "{actor} removed the domain {subject}",
	"domain.lost":                        "{actor} marked the domain {subject} as lost",
	"domain.missing":                     "{actor} could not find the DNS record of the domain {subject}",
	"domain.change_recorded":             "{actor} recorded that users move from {subject} to another domain",
	"domain.subdomain_added":             "{actor} added the subdomain {subject}",
	"domain.subdomain_ended":             "The subdomain {subject} ended with its parent",
	"domain.verified":                    "{actor} verified the domain {subject}",
	"google.approved":                    "{actor} approved changes from Google Workspace",
	"google.bound":                       "{actor} assigned a Google account to {subject}",
	"google.connected":                   "{actor} connected Google Workspace",
	"google.disconnected":                "{actor} disconnected Google Workspace",
	"google.readmitted":                  "{actor} readmitted a user from Google Workspace",
	"google.selection_changed":           "{actor} changed what is provisioned from Google Workspace",
	"group.ids_confirmed":                "{actor} confirmed groups whose external ID had changed",
	"group.deleted":                      "{actor} deleted the group {subject}",
	"key.created":                        "{actor} created the key {subject}",
	"key.deleted":                        "{actor} revoked the key {subject}",
	"key.adopted":                        "{actor} adopted the key {subject}",
	"key.opened":                         "{actor} opened a link",
	"link.deleted":                       "{actor} unlinked an account from the connection {subject}",
	"loss.restore_ended":                 "{actor} removed access that had been restored",
	"loss.restored":                      "{actor} restored lost access",
	"machine_client.created":             "{actor} created the machine client {subject}",
	"machine_client.deleted":             "{actor} revoked the machine client {subject}",
	"member.allowed":                     "{actor} allowed the node {subject} to rejoin",
	"member.joined":                      "{actor} added the node {subject}",
	"member.kept":                        "{actor} resolved a data mismatch by keeping the data of the node {subject}",
	"member.removed":                     "{actor} removed the node {subject}",
	"move.cancelled":                     "{actor} canceled the move of {subject}",
	"move.consented":                     "{actor} consented to the move of {subject}",
	"move.frozen":                        "{actor} froze {subject} for the move",
	"move.requested":                     "{actor} requested to move {subject}",
	"move.unfrozen":                      "{actor} unfroze {subject}",
	"organization.arrived":               "{actor} moved {subject} to this cluster",
	"organization.changed":               "{actor} changed the settings of {subject}",
	"organization.copied":                "{actor} imported the test copy {subject}",
	"organization.created":               "{actor} created the organization {subject}",
	"organization.deleted":               "{actor} deleted the organization {subject}",
	"organization.imported":              "{actor} imported data",
	"organization.moved":                 "{actor} moved {subject} to another cluster",
	"organization.recovered":             "{actor} restored {subject} from a backup",
	"organization.reference_ids_changed": "{actor} changed reference IDs in {subject}",
	"organization.restored":              "{actor} restored the deleted organization {subject}",
	"organization.resumed":               "{actor} lifted the suspension of {subject}",
	"organization.suspended":             "{actor} suspended the organization {subject}",
	"organization.takeover_allowed":      "{actor} let directory sync take over users who get their groups from sign-ins",
	"region.restored":                    "{actor} confirmed the restore of the region",
	"request.active":                     "{actor} enabled the connection {subject}",
	"request.applied":                    "{actor} applied the request for the disabled connection {subject}",
	"request.approved":                   "{actor} approved the connection request for {subject}",
	"request.changed":                    "{actor} saved the connection request for {subject}",
	"request.changes_requested":          "{actor} returned the connection request for {subject}",
	"request.deleted":                    "{actor} deleted the connection request for {subject}",
	"request.disabled":                   "{actor} disabled the connection {subject}",
	"request.draft":                      "{actor} withdrew the connection request for {subject}",
	"request.submitted":                  "{actor} submitted the connection request for {subject}",
	"request.tested":                     "{actor} passed a test sign-in with {subject}",
	"role.changed":                       "{actor} saved the role {subject}",
	"role.deleted":                       "{actor} deleted the role {subject}",
	"root.moved":                         "{actor} changed the root account’s email address to {subject}",
	"root.taken_back":                    "{actor} changed the root account’s email address back to {subject}",
	"schema.changed":                     "{actor} saved the schema {subject}",
	"schema.deleted":                     "{actor} deleted the schema {subject}",
	"scim.active":                        "{actor} enabled directory sync",
	"scim.approved":                      "{actor} approved directory sync",
	"scim.off":                           "{actor} disabled directory sync",
	"scim.requested":                     "{actor} requested directory sync",
	"secrets.resealed":                   "{actor} re-encrypted secrets with a new key",
	"session.break_glass":                "{subject} signed in with a break-glass account",
	"session.local":                      "{subject} signed in with a passkey or code",
	"sessions.ended":                     "{actor} ended sessions of {subject}",
	"settings.changed":                   "{actor} changed the region’s settings",
	"team.changed":                       "{actor} saved the team {subject}",
	"team.deleted":                       "{actor} deleted the team {subject}",
	"team.reference_id_changed":          "{actor} changed the reference ID of the team {subject}",
	"time.jumped":                        "{actor} delayed deletions because the region’s time jumped to {subject}",
	"time.repaired":                      "{actor} set the region’s time back from {subject}",
	"token.created":                      "{actor} created the SCIM token {subject}",
	"token.retired":                      "{actor} marked the SCIM token {subject} as retired",
	"token.revoked":                      "{actor} revoked the SCIM token {subject}",
	"user.access_restored":               "{actor} restored lost access for {subject}",
	"user.restored_access_ended":         "{actor} removed the restored access of {subject}",
	"user.restored_access_extended":      "{actor} extended the restored access of {subject}",
	"user.restored_access_made_manual":   "{actor} made the restored access of {subject} manual",
	"user.agent_revoked":                 "{actor} revoked an agent of {subject}",
	"user.blocked":                       "{actor} blocked {subject}",
	"user.changed":                       "{actor} updated {subject}",
	"user.removed_from_group":            "{actor} removed {subject} from a group",
	"user.cleared":                       "{actor} answered that {subject} is not someone who was blocked",
	"user.twin_stopped":                  "{subject} became inactive, because {actor} removed or blocked a user who may be the same person",
	"user.twin_cleared":                  "{actor} answered that {subject} and a user from directory sync are different people",
	"user.twin_deactivated":              "{actor} answered that {subject} is someone who has left",
	"user.confirmed":                     "{actor} confirmed that {subject} is the same person as before",
	"user.created":                       "{subject} was added",
	"user.deleted":                       "{actor} deleted {subject}",
	"user.erased":                        "{actor} erased {subject}",
	"user.handed_over":                   "{actor} took over the user {subject}",
	"user.invited":                       "{actor} invited {subject}",
	"user.invited_again":                 "{actor} resent the invitation to {subject}",
	"user.linked":                        "{actor} linked an account to {subject}",
	"user.moved":                         "{actor} changed the email address of {subject}",
	"user.phone_changed":                 "{actor} changed the phone number of {subject}",
	"user.reference_id_changed":          "{actor} changed the reference ID of {subject}",
	"user.replaced":                      "{actor} replaced a user with {subject}",
	"user.restored":                      "{actor} restored {subject}",
	"user.returned":                      "{actor} provisioned {subject} again",
	"user.unblocked":                     "{actor} unblocked {subject}",
	"users.converted":                    "{actor} changed who manages %d users",
	"users.renamed":                      "{actor} changed the user names of %d users",
	"webhook.changed":                    "{actor} saved the webhook {subject}",
	"webhook.deleted":                    "{actor} deleted the webhook {subject}",
	"webhook.resent":                     "{actor} resent events of the webhook {subject}",
	"webhook.retried":                    "{actor} retried the webhook {subject}",
	"webhook.skipped":                    "{actor} skipped an event of the webhook {subject}",
}
