package pages

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"domicile/internal/api"
)

// auditRow is a row of the audit log in words.
type auditRow struct {
	api.AuditRow
	Who   actorView
	What  string
	About []phrase
}

// phrase is a part of what a row tells.
type phrase struct {
	Sign, Role string // a role that was given or taken
	Words      string // of the ledger, see ui.Language.Label
	Name, URL  string // of something, which may have a page

	Change *api.AuditChange // a value before and after; Words are its field
}

func showAuditLog(v *Request) (any, error) {
	list := api.Do.ListAudit
	if v.Organization.ID == "" {
		list = api.Do.ListRegionAudit
	}
	log, err := runForm(v, list, v.Query)
	rows := make([]auditRow, len(log.Rows))
	for i := range log.Rows {
		rows[i] = v.newAuditRow(&log.Rows[i])
	}
	page := newLogPage(v, "/audit", rows, log.NextPage)
	page.Oldest = log.Oldest
	return page, err
}

func (v *Request) newAuditRow(row *api.AuditRow) auditRow {
	view := auditRow{AuditRow: *row, Who: newActorView(row.Actor), What: cmp.Or(auditEvents[row.Event], row.Event)}
	known := make(map[string]phrase, len(row.Mentions))
	for _, m := range row.Mentions {
		known[m.ID] = v.mentionPhrase(m)
	}
	if _, id, _ := strings.Cut(row.Actor, ":"); view.Who.Kind != "provider" && known[id].URL != "" {
		view.Who = actorView{Name: known[id].Name, URL: known[id].URL}
	}
	subject, isKnown := known[row.Subject]
	if row.Subject == "all" { // sessions
		subject.Words = row.Subject
	} else if !isKnown {
		subject.Name = row.Subject
	}
	kind, _, _ := strings.Cut(row.Event, ".")
	switch {
	case row.Detail == "" || row.Detail == "suspended" || kind == "session": // the event says it; or it is the id of the session
		view.About = []phrase{subject}
	case slices.Contains(eventsWithGeneratedDetail, row.Event) && len(row.Changes) > 0: // they say more
		view.About = []phrase{subject}
	case slices.Contains(eventsWithGeneratedDetail, row.Event):
		view.About = []phrase{subject}
		for detail := range strings.SplitSeq(row.Detail, ", ") {
			view.About = append(view.About, parseAuditDetail(detail, known))
		}
	case !isKnown && slices.Contains([]string{"key", "token", "webhook"}, kind) || subject.Name == row.Detail: // its name at that time
		view.About = []phrase{{Name: row.Detail, URL: subject.URL}}
	default:
		view.About = []phrase{subject, {Name: row.Detail}}
	}
	for _, change := range row.Changes {
		if _, id, _ := strings.Cut(change.New, ":"); change.Field == "key_created_by" {
			change.New = cmp.Or(known[id].Name, id)
		}
		isMentioned := func(p phrase) bool { return p.Name != "" && p.Name == change.Old+change.New }
		if !slices.ContainsFunc(view.About, isMentioned) { // the name of what was made or deleted
			view.About = append(view.About, v.changePhrase(change))
		}
	}
	view.About = slices.DeleteFunc(view.About, func(p phrase) bool { return p == phrase{} })
	return view
}

// changePhrase tells a value before and after.
func (v *Request) changePhrase(c api.AuditChange) phrase {
	for _, value := range []*string{&c.Old, &c.New} {
		switch *value {
		case "true":
			*value = v.Language.Text("yes")
		case "false":
			*value = v.Language.Text("no")
		}
	}
	return phrase{Words: c.Field, Change: &c}
}

// mentionPhrase returns the name of something and where its page is.
func (v *Request) mentionPhrase(m api.Mention) phrase {
	if m.Kind == "connection" || m.Kind == "connection_request" {
		m.Name = providerForIssuer(m.Name).Name
	}
	if m.Kind == "deleted_team" {
		return phrase{Name: m.Name}
	}
	return phrase{Name: m.Name, URL: v.URL(map[string]string{
		"user": "/people/" + m.ID, "deleted_user": "/restore", "group": "/groups?prefix=" + url.QueryEscape(m.Name), "team": "/teams/" + m.ID,
		"connection": "/sign-in", "connection_request": "/requests/" + m.ID, "token": "/directory-sync", "client": "/directory-sync",
		"key": "/keys", "webhook": "/webhooks/" + m.ID, "loss": "/restore/" + m.ID,
		"application": "/applications/" + m.ID,
	}[m.Kind])}
}

// parseAuditDetail reads a detail in the ledger's words, such as "client_id", "+member of team 4f…" or "took the place of 4f…".
func parseAuditDetail(detail string, known map[string]phrase) phrase {
	text := detail
	var result phrase
	if at := strings.LastIndexByte(detail, ' '); at > 0 {
		if named, ok := known[detail[at+1:]]; ok {
			result, text = named, detail[:at]
		}
	}
	for sign, symbol := range map[string]string{"+": "+", "-": "−"} {
		if role, ok := strings.CutPrefix(text, sign); ok {
			result.Sign, result.Role = symbol, strings.TrimSuffix(role, " of team")
			return result
		}
	}
	result.Words = text
	return result
}

// eventsWithGeneratedDetail are the events whose detail is in the ledger's own words, with ids in them. That of others is what somebody wrote.
var eventsWithGeneratedDetail = []string{
	"access.changed", "access.rules_changed", "connection.algorithm", "connection.changed", "organization.changed", "sessions.ended", "user.created",
	"user.replaced",
}

// auditEvents are the events of the audit log in words.
var auditEvents = map[string]string{
	"access.changed":                     "Roles of a person changed",
	"application.changed":                "Application changed",
	"application.deleted":                "Application deleted",
	"backup.taken":                       "Backup created",
	"brand.changed":                      "Brand changed",
	"brand.deleted":                      "Brand removed",
	"group.deleted":                      "Group deleted",
	"member.kept":                        "Data of one node kept",
	"member.allowed":                     "Node allowed to join again",
	"member.joined":                      "Node joined",
	"member.removed":                     "Node removed",
	"region.restored":                    "Restored region confirmed",
	"organization.deleted":               "Organization deleted",
	"organization.moved":                 "Organization moved away",
	"organization.arrived":               "Organization moved here",
	"organization.copied":                "Test copy imported",
	"organization.restored":              "Deleted organization restored",
	"move.requested":                     "Move requested",
	"move.consented":                     "Consent to the move given",
	"move.cancelled":                     "Move cancelled",
	"move.frozen":                        "Changes stopped for the move",
	"move.unfrozen":                      "Changes possible again",
	"archive.taken":                      "Archive created for the move",
	"archive.copied":                     "Test copy created",
	"secrets.resealed":                   "Secrets encrypted with a new key",
	"role.changed":                       "Role changed",
	"role.deleted":                       "Role deleted",
	"settings.changed":                   "Settings of the region changed",
	"user.changed":                       "Person changed",
	"user.invited":                       "Person invited",
	"user.invited_again":                 "Invitation sent again",
	"user.phone_changed":                 "Telephone number changed",
	"access.rules_changed":               "Group mappings changed",
	"client.created":                     "OAuth client created",
	"client.deleted":                     "OAuth client deleted",
	"connection.algorithm":               "Signing algorithm changed",
	"connection.changed":                 "Connection changed",
	"connection.deleted":                 "Connection deleted",
	"credentials.deleted":                "Passkeys and codes deleted",
	"credentials.link_made":              "Setup link sent",
	"credentials.passkey_added":          "Passkey added",
	"credentials.passkey_deleted":        "Passkey deleted",
	"credentials.recovery_changed":       "Recovery codes replaced",
	"domain.claimed":                     "Domain added",
	"domain.deleted":                     "Domain removed",
	"domain.lost":                        "Domain lost",
	"domain.missing":                     "DNS record of a domain is missing",
	"domain.verified":                    "Domain verified",
	"key.created":                        "Key created",
	"key.deleted":                        "Key revoked",
	"key.opened":                         "Link opened",
	"link.deleted":                       "Account unlinked",
	"loss.restore_ended":                 "Restored access removed",
	"loss.restored":                      "Access restored",
	"organization.changed":               "Settings changed",
	"organization.suspended":             "Organization suspended",
	"organization.resumed":               "Suspension lifted",
	"organization.created":               "Organization created",
	"request.active":                     "Connection enabled",
	"request.approved":                   "Connection request approved",
	"request.changed":                    "Connection request changed",
	"request.changes_requested":          "Connection request returned",
	"request.deleted":                    "Connection request deleted",
	"request.disabled":                   "Connection disabled",
	"request.draft":                      "Connection request withdrawn",
	"request.submitted":                  "Connection request submitted",
	"root.moved":                         "Address of the root account changed",
	"root.taken_back":                    "Change of the root account’s address undone",
	"schema.changed":                     "Schema changed",
	"schema.deleted":                     "Schema deleted",
	"scim.active":                        "Directory sync enabled",
	"scim.approved":                      "Directory sync approved",
	"scim.off":                           "Directory sync disabled",
	"scim.requested":                     "Directory sync requested",
	"session.break_glass":                "Emergency sign-in",
	"session.local":                      "Sign-in without the identity provider",
	"sessions.ended":                     "Sessions ended",
	"team.changed":                       "Team changed",
	"team.deleted":                       "Team deleted",
	"token.created":                      "Token created",
	"token.revoked":                      "Token revoked",
	"user.created":                       "Person added",
	"user.deleted":                       "Person removed",
	"user.erased":                        "Person erased",
	"user.replaced":                      "Invitation replaced by the identity provider’s user",
	"user.moved":                         "Person’s address changed",
	"user.restored":                      "Person restored",
	"webhook.changed":                    "Webhook changed",
	"webhook.deleted":                    "Webhook deleted",
	"users.converted":                    "People converted",
	"users.renamed":                      "People renamed",
	"user.handed_over":                   "Imported person handed over to the identity provider",
	"organization.imported":              "Data imported",
	"organization.reference_ids_changed": "Reference ids changed",
	"user.reference_id_changed":          "Reference id changed",
	"team.reference_id_changed":          "Reference id changed",
}
