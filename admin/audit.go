package admin

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"domicile/admin/auditfile"
	"domicile/admin/connection"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
	"domicile/service/paging"
)

// listAuditLog returns a page of the audit log of an organization or of the region, newest first. Rows that are evicted
// between two page requests are skipped.
func (s *Service) listAuditLog(ctx context.Context, call api.Call, in api.AuditQuery) (api.Audit, error) {
	size, last, err := paging.ParseNewestFirst(in.Paging)
	if err != nil {
		return api.Audit{}, err
	}
	log, search, err := s.queryAuditLog(ctx, call, &in, last)
	if err != nil {
		return api.Audit{}, err
	}
	rows, next := paging.TakePage(search.run(ctx), size, func(row *directory.AuditRow) string {
		return directory.FormatPair(row.Seq, row.Ordinal)
	})
	return api.Audit{NextPage: next, Oldest: log.oldest, Rows: collections.Map(rows, log.toAPIRow)}, ctx.Err()
}

// downloadAuditCSV returns a CSV file of all audit rows that match a query.
func (s *Service) downloadAuditCSV(ctx context.Context, call api.Call, in api.AuditQuery) (api.Download, error) {
	log, search, err := s.queryAuditLog(ctx, call, &in, paging.Newest)
	if err != nil {
		return api.Download{}, err
	}
	return newCSVDownload("audit.csv", collections.MapSeq(search.all, log.toAPIRow)), nil
}

// exportAuditLog returns an entire audit log as a signed, verifiable file.
func (s *Service) exportAuditLog(ctx context.Context, call api.Call, _ api.None) (api.Download, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Download{}, err
	}
	rows := view.RegionAuditRowsFrom(0)
	if call.Organization != "" {
		o, err := ledger.FindOrganization(view, call)
		if err != nil {
			return api.Download{}, err
		}
		rows = o.AuditRowsFrom(0)
	}
	return api.Download{Name: "audit.jsonl", Write: func(ctx context.Context, w io.WriteCloser) error {
		return s.deps.Operator.WriteSigned(w, func(text io.Writer) error { return auditfile.Write(ctx, text, call.Organization, rows) })
	}}, nil
}

// auditLog is the audit log of an organization, or of the region.
type auditLog struct {
	view         *state.View
	o            *state.Organization    // nil for the region's log
	deletedTeams map[string]string      // maps team IDs to names; see findDeletedTeamNames
	oldest       *time.Time             // time of the oldest row; nil if the log is empty
	answers      *accountAnswers        // nil until a row needs them
	mentions     map[string]api.Mention // the results of findMention; nil if they are not kept
}

// queryAuditLog returns the search for the audit rows that match a query and are older than a position.
func (s *Service) queryAuditLog(
	ctx context.Context, call api.Call, in *api.AuditQuery, last paging.Position,
) (log *auditLog, search logSearch[*directory.AuditRow], err error) {
	q, err := parseLogQuery(in.Period, last)
	if err != nil {
		return nil, search, err
	}
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, search, err
	}
	log = &auditLog{view: view}
	find, first := view.FindRegionAuditRows, view.RegionAuditRowsFrom(0)
	if call.Organization != "" {
		if log.o, err = ledger.FindOrganization(view, call); err != nil {
			return nil, search, err
		}
		find, first, log.deletedTeams = log.o.FindAuditRows, log.o.AuditRowsFrom(0), findDeletedTeamNames(log.o)
	}
	log.oldest = firstRowTime(first, func(row *directory.AuditRow) directory.Time { return row.At })
	if in.User != "" {
		search.require(&q, log.newUserFilter(in.User))
	}
	if event := strings.TrimRight(directory.Fold(strings.TrimSpace(in.Event)), ".*"); event != "" {
		search.require(&q, rowFilter[*directory.AuditRow]{state.TextKeys(event), func(row *directory.AuditRow) bool {
			return row.Event == event || strings.HasPrefix(row.Event, event+".")
		}})
	}
	if key := directory.Fold(strings.TrimSpace(in.Search)); key != "" {
		words := slices.Collect(directory.SearchWords(key))
		log.mentions = make(map[string]api.Mention)
		search.require(&q, rowFilter[*directory.AuditRow]{matches: func(row *directory.AuditRow) bool { return log.rowContains(row, words) }})
	}
	search.rows = find(q)
	return log, search, nil
}

// newUserFilter returns a filter for the rows whose actor or subject is the user identified by query.
func (l *auditLog) newUserFilter(query string) rowFilter[*directory.AuditRow] {
	if l.o == nil { // the region's log has no users to look up, so match the names stored in the rows
		return rowFilter[*directory.AuditRow]{matches: func(row *directory.AuditRow) bool { return row.Actor == query || row.Subject == query }}
	}
	return newUserRowFilter(l.o, query, l.o.FindAuditRows, func(row *directory.AuditRow, matches userTest) bool {
		actor := directory.ParseActor(row.Actor).ID
		names := []string{row.Subject}
		for _, c := range row.Changes {
			if strings.HasPrefix(row.Event, "user.") {
				names = append(names, c.Old, c.New)
			}
		}
		return matches(directory.ResourceID(actor), actor) || matches(directory.ResourceID(row.Subject), names...)
	})
}

// rowContains reports whether each case-folded word appears in a row's fields, in its changes, or in the names of the resources that it
// mentions.
func (l *auditLog) rowContains(row *directory.AuditRow, words []string) bool {
	var mentions []api.Mention // nil until a word needs them
	for _, word := range words {
		hasWord := func(texts ...string) bool {
			return slices.ContainsFunc(texts, func(text string) bool { return directory.ContainsIgnoringCase(text, word) })
		}
		if hasWord(row.Actor, row.OperatorName, row.Event, row.Subject, row.Detail, string(row.Organization), l.findAnsweredAddress(row)) ||
			slices.ContainsFunc(row.Changes, func(c directory.AuditChange) bool { return hasWord(c.Field, c.Old, c.New) }) {
			continue
		}
		if mentions == nil {
			mentions = l.resolveMentions(row)
		}
		if !slices.ContainsFunc(mentions, func(m api.Mention) bool { return hasWord(m.Name) }) {
			return false
		}
	}
	return true
}

func (l *auditLog) toAPIRow(row *directory.AuditRow) api.AuditRow {
	out := api.AuditRow{
		ID:           directory.FormatPair(row.Seq, row.Ordinal),
		At:           row.At.UTC(),
		Actor:        row.Actor,
		Event:        row.Event,
		Subject:      row.Subject,
		Detail:       row.Detail,
		Organization: string(row.Organization),
		OperatorName: row.OperatorName,
		Address:      row.Address,
		Mentions:     l.resolveMentions(row),
	}
	for _, c := range row.Changes {
		out.Changes = append(out.Changes, api.AuditChange{Field: c.Field, Old: c.Old, New: c.New})
	}
	actor := directory.ParseActor(row.Actor).ID
	for _, m := range out.Mentions {
		if m.ID == actor {
			out.ActorName = m.Name
		}
		if m.ID == row.Subject {
			out.SubjectName = m.Name
		}
	}
	out.SubjectName = cmp.Or(out.SubjectName, l.findAnsweredAddress(row))
	return out
}

// resolveMentions looks up the resources whose IDs appear in a row.
func (l *auditLog) resolveMentions(row *directory.AuditRow) []api.Mention {
	if l.o != nil {
		return l.resolveOrganizationMentions(row)
	}
	mentions := []api.Mention{}
	actor := directory.ParseActor(row.Actor).ID
	for _, id := range []string{actor, row.Subject} {
		if key, ok := l.view.Key("", directory.KeyID(id)); ok {
			mentions = append(mentions, api.Mention{ID: id, Kind: "key", Name: key.Name})
		}
		if webhook, ok := l.view.Webhook("", directory.WebhookID(id)); ok {
			mentions = append(mentions, api.Mention{ID: id, Kind: "webhook", Name: webhook.Name})
		}
		if application, ok := l.view.Application(directory.ApplicationID(id)); ok {
			mentions = append(mentions, api.Mention{ID: id, Kind: "application", Name: application.Name})
		}
	}
	return mentions
}

// findDeletedTeamNames returns the last known names of deleted teams, by team ID. It finds only teams whose deletion is
// still in the audit log.
func findDeletedTeamNames(o *state.Organization) map[string]string {
	names := make(map[string]string)
	const event = "team.deleted"
	for row := range o.FindAuditRows(state.LogQuery{Keys: state.TextKeys(event)}) {
		if row.Event == event {
			names[row.Subject] = row.Detail
		}
	}
	return names
}

// resolveOrganizationMentions looks up the resources whose IDs appear in an organization's audit row.
func (l *auditLog) resolveOrganizationMentions(row *directory.AuditRow) []api.Mention {
	mentions := []api.Mention{}
	if strings.HasPrefix(row.Event, "loss.") {
		seq, err := strconv.ParseUint(row.Subject, 10, 64)
		if _, ok := l.o.Loss(seq); ok && err == nil {
			mentions = append(mentions, api.Mention{ID: row.Subject, Kind: "loss"})
		}
	}
	values := []string{row.Actor, row.Subject, row.Detail}
	for _, change := range row.Changes {
		switch change.Field {
		case "key_created_by", "team":
			values = append(values, change.New)
		case "forbidden_applications":
			mentions = append(mentions, mentionApplications(l.view, l.o, change.Old+", "+change.New)...)
		}
	}
	for _, text := range values {
		for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ' ' || r == ',' || r == ':' }) {
			if mention := l.findMention(word); mention.Kind != "" {
				mentions = append(mentions, mention)
			} else if former, ok := l.o.RetiredCredentialByID(word); ok && former.Name != row.Detail { // The entry does not name it itself.
				mentions = append(mentions, api.Mention{ID: word, Kind: kindOfFormerCredential(former), Name: former.Name})
			}
		}
	}
	return mentions
}

// maxKeptMentions limits the memory of a search, which can read millions of rows.
const maxKeptMentions = 4096

// findMention returns the resource or the deleted team whose ID is the word. The kind is empty if there is none. Most words recur, and
// are no ID, which takes a dozen lookups to find out. A user is found by the first, and so is not kept.
func (l *auditLog) findMention(word string) api.Mention {
	if mention, ok := l.mentions[word]; ok {
		return mention
	}
	mention := api.Mention{ID: word}
	mention.Kind, mention.Name = lookupKindAndName(l.view, l.o, word)
	if name, ok := l.deletedTeams[word]; ok && mention.Kind == "" {
		mention.Kind, mention.Name = "deleted_team", name
	}
	if l.mentions != nil && len(l.mentions) < maxKeptMentions && mention.Kind != "user" {
		l.mentions[word] = mention
	}
	return mention
}

// mentionApplications names only the applications that the organization may use, because the others are not its business.
func mentionApplications(view *state.View, o *state.Organization, ids string) (mentions []api.Mention) {
	for _, id := range collections.Distinct(strings.Split(ids, ", ")) {
		if application, ok := view.Application(directory.ApplicationID(id)); ok && application.AllowsOrganization(o.Record().ID) {
			mentions = append(mentions, api.Mention{ID: id, Kind: "application", Name: application.Name})
		}
	}
	return mentions
}

func kindOfFormerCredential(c *directory.RetiredCredential) string {
	if c.Kind == directory.CredentialClientSecret {
		return "client"
	}
	return "token"
}

// lookupKindAndName returns the kind and name of the resource with the given ID. The kind is empty if there is no such
// resource.
func lookupKindAndName(view *state.View, o *state.Organization, id string) (kind, name string) {
	if user, ok := o.User(directory.ResourceID(id)); ok {
		return "user", cmp.Or(user.DisplayName, user.UserName)
	}
	if deleted, ok := o.DeletedUser(directory.ResourceID(id)); ok {
		return "deleted_user", cmp.Or(deleted.User.DisplayName, deleted.User.UserName)
	}
	if group, ok := o.Group(directory.ResourceID(id)); ok {
		return "group", group.DisplayName
	}
	if name := o.TeamName(directory.TeamID(id)); name != "" {
		return "team", name
	}
	if c, ok := o.Connection(directory.ConnectionID(id)); ok {
		return "connection", cmp.Or(c.Name, c.Issuer)
	}
	if request, ok := o.ConnectionRequest(directory.ConnectionRequestID(id)); ok {
		effective := connection.ResolveRequest(o, request)
		return "connection_request", cmp.Or(effective.Name, effective.Issuer)
	}
	if directory.TokenID(id) == directory.GoogleToken {
		return "token", directory.GoogleActorName
	}
	if token, ok := o.Token(directory.TokenID(id)); ok {
		return "token", token.Name
	}
	if client, ok := o.SCIMClient(directory.SCIMClientID(id)); ok {
		return "client", client.Name
	}
	if key, ok := view.Key(o.Record().ID, directory.KeyID(id)); ok {
		return "key", key.Name
	}
	if webhook, ok := view.Webhook(o.Record().ID, directory.WebhookID(id)); ok {
		return "webhook", webhook.Name
	}
	return "", ""
}
