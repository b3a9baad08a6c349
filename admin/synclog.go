package admin

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/idp"
	"domicile/service/disclosure"
	"domicile/service/paging"
)

// syncOutcomeNames holds the API name of each outcome.
var syncOutcomeNames = [...]string{directory.SyncChanged: "ok", directory.SyncIdle: "noop", directory.SyncFailed: "failed"}

// listSyncLog returns a page of an organization's sync log, newest first. Rows that expire between two page requests
// are skipped.
func (s *Service) listSyncLog(ctx context.Context, call api.Call, in api.SyncQuery) (api.SyncLog, error) {
	size, last, err := paging.ParseNewestFirst(in.Paging)
	if err != nil {
		return api.SyncLog{}, err
	}
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.SyncLog{}, err
	}
	search, err := querySyncLog(o, &in, last)
	if err != nil {
		return api.SyncLog{}, err
	}
	rows, next := paging.TakePage(search.run(ctx), size, func(row *directory.SyncRow) string {
		return directory.FormatPair(row.Seq, row.Ordinal)
	})
	counts := o.SyncCounts()
	return api.SyncLog{
		NextPage: next,
		Rows: collections.Map(rows, func(row *directory.SyncRow) api.SyncRow {
			row = disclosure.RedactSyncRow(call.Caller, row)
			if in.Documents {
				return toSyncRowWithDocument(view, o, row)
			}
			return toNamedSyncRow(view, o, row)
		}),
		Counts: api.SyncCounts{
			Rows:         counts.Rows,
			Failures:     counts.Failures,
			LastFailure:  counts.LastFailure.UTCOrNil(),
			NotifiedAt:   counts.NotifiedAt.UTCOrNil(),
			MissingUntil: counts.Dropped.UTCOrNil(),
		},
	}, ctx.Err()
}

// downloadSyncLogCSV returns a CSV file of all sync log rows that match a query.
func (s *Service) downloadSyncLogCSV(ctx context.Context, call api.Call, in api.SyncQuery) (api.Download, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Download{}, err
	}
	search, err := querySyncLog(o, &in, paging.Newest)
	return newCSVDownload("sync-log.csv", collections.MapSeq(search.all, func(row *directory.SyncRow) api.SyncRow {
		return toAPISyncRow(disclosure.RedactSyncRow(call.Caller, row), o)
	})), err
}

// querySyncLog returns the search for the sync log rows that match a query and are older than a position.
func querySyncLog(o *state.Organization, in *api.SyncQuery, last paging.Position) (search logSearch[*directory.SyncRow], err error) {
	q, err := parseLogQuery(in.Period, last)
	if err != nil {
		return search, err
	}
	if in.User != "" || in.Group != "" {
		search.require(&q, newResourceFilter(o, in))
	}
	if in.Change != "" {
		search.require(&q, rowFilter[*directory.SyncRow]{matches: func(row *directory.SyncRow) bool { return classifyChange(row) == in.Change }})
	}
	var outcomes []directory.SyncOutcome
	if i := slices.Index(syncOutcomeNames[:], in.Outcome); i >= 0 {
		outcomes = append(outcomes, directory.SyncOutcome(i))
	}
	search.rows = o.FindSyncRows(q, outcomes...)
	return search, nil
}

// toAPISyncRow converts a sync log row to its API form, without the Document field. If the actor was a SCIM token or
// client, Principal is set to the organization's name for its identity provider. If the row identifies a user or group
// only by ID, the current name is filled in.
func toAPISyncRow(row *directory.SyncRow, o *state.Organization) api.SyncRow {
	changes, transition := row.SplitChanges()
	if !row.Changed { // the request asked for the status or source that the user already had
		transition = ""
	}
	out := api.SyncRow{
		ID:         directory.FormatPair(row.Seq, row.Ordinal),
		At:         row.At.UTC(),
		Actor:      row.Actor,
		Principal:  row.Actor,
		Method:     row.Method.String(),
		Resource:   row.Resource,
		ResourceID: string(row.ID),
		Name:       row.Name,
		Outcome:    syncOutcomeNames[row.Outcome()],
		Status:     row.Status,
		ScimType:   row.ScimType,
		Detail:     row.Detail,
		RequestID:  row.Request,
		Client:     row.Client,
		Operations: row.Operations,
		Changes:    changes,
		Transition: transitionNames[transition],
		Quirks:     row.Quirks,
		Ignored:    row.Ignored,
	}
	if row.ThrottledRequests() > 0 {
		out.Status, out.Principal = http.StatusTooManyRequests, o.Record().PrincipalName()
	}
	if directory.IsProviderActor(row.Actor) {
		out.Principal = o.Record().PrincipalName()
		out.Credential = o.CredentialName(o.CredentialID(row.Actor))
	}
	if user, ok := o.User(row.ID); ok && out.Name == "" {
		out.Name = user.UserName
	} else if group, ok := o.Group(row.ID); ok && out.Name == "" {
		out.Name = group.DisplayName
	}
	return out
}

// transitionNames holds the API name of each transition.
var transitionNames = map[directory.SyncTransition]string{
	directory.SyncDeactivated: "deactivated", directory.SyncReactivated: "reactivated",
	directory.SyncConvertedToSCIM: "converted_to_scim", directory.SyncConvertedToManual: "converted_to_manual",
}

// toNamedSyncRow is like toAPISyncRow, but adds the display names of the user, the members and the actor.
func toNamedSyncRow(view *state.View, o *state.Organization, row *directory.SyncRow) api.SyncRow {
	out := toAPISyncRow(row, o)
	if user := o.UserIncludingDeleted(row.ID); user != nil {
		out.DisplayName = user.DisplayName
	}
	out.Added, out.Removed = toAPISyncMembers(o, row.Added), toAPISyncMembers(o, row.Removed)
	if directory.IsProviderActor(row.Actor) && row.Actor != directory.GoogleActor {
		out.ActorName = findProviderName(o)
	} else {
		out.ActorName = view.NameActor(o, row.Actor).Name
	}
	return out
}

// toSyncRowWithDocument is like toNamedSyncRow, but adds the Document and Mentions fields.
func toSyncRowWithDocument(view *state.View, o *state.Organization, row *directory.SyncRow) api.SyncRow {
	out := toNamedSyncRow(view, o, row)
	if document := json.RawMessage(row.Document); json.Valid(document) {
		out.Document = document
	}
	if row.Resource == "Group" && out.Added == nil && out.Removed == nil {
		out.Mentions = findRequestMentions(o, row)
	}
	return out
}

// findProviderName returns the name of the identity provider that sends SCIM requests, or "" if it is unknown. SCIM
// requests do not identify their sender. Unless the owner has set a name, the sender is therefore taken to be the product
// that all of the organization's connections use.
func findProviderName(o *state.Organization) (name string) {
	if principal := o.Record().PrincipalName(); principal != directory.DefaultPrincipal {
		return principal
	}
	for c := range o.Connections() {
		provider := idp.ByIssuer(c.Issuer)
		if provider.Other() || name != "" && name != provider.Name {
			return ""
		}
		name = provider.Name
	}
	return name
}

// newResourceFilter returns a filter for the rows about the query's user or group.
func newResourceFilter(o *state.Organization, in *api.SyncQuery) rowFilter[*directory.SyncRow] {
	if in.User == "" {
		return newGroupRowFilter(o, in.Group)
	}
	find := func(q state.LogQuery) iter.Seq[*directory.SyncRow] { return o.FindSyncRows(q) }
	user := newUserRowFilter(o, in.User, find, func(row *directory.SyncRow, matches userTest) bool {
		return row.Resource == "User" && matches(row.ID, row.Name)
	})
	if in.Group == "" {
		return user
	}
	group := newGroupRowFilter(o, in.Group)
	either := rowFilter[*directory.SyncRow]{matches: func(row *directory.SyncRow) bool { return user.matches(row) || group.matches(row) }}
	if user.keys != nil && group.keys != nil {
		either.keys = slices.Concat(user.keys, group.keys)
	}
	return either
}

// classifyChange returns the kind of a change by the identity provider, or "" for any other row. It follows the daily counts,
// except that a row does not record whether a deleted user was still active.
func classifyChange(row *directory.SyncRow) string {
	switch _, transition := row.SplitChanges(); {
	case row.Failed() || !row.Changed || !directory.IsProviderActor(row.Actor):
		return ""
	case transition == directory.SyncDeactivated || row.Method == directory.SyncDelete && row.Resource == "User":
		return "deactivated"
	case row.Method == directory.SyncPost:
		return "created"
	}
	return "updated"
}

// newGroupRowFilter returns a filter for the rows that refer to the group with the given ID or name. If no row matches exactly, it
// falls back to partial matches on the name.
func newGroupRowFilter(o *state.Organization, query string) rowFilter[*directory.SyncRow] {
	key := directory.Fold(strings.TrimSpace(query))
	exact := rowFilter[*directory.SyncRow]{append(state.NameKeys(key), state.TextKeys(query)...), func(row *directory.SyncRow) bool {
		return row.Resource == "Group" && (string(row.ID) == query || directory.Fold(row.Name) == key)
	}}
	if key == "" { // Rows without a name have no key.
		exact.keys = nil
	}
	for range collections.Filter(o.FindSyncRows(state.LogQuery{Keys: exact.keys}), exact.matches) {
		return exact
	}
	return rowFilter[*directory.SyncRow]{matches: func(row *directory.SyncRow) bool {
		group, isGroup := o.Group(row.ID)
		return row.Resource == "Group" &&
			(directory.ContainsWords(key, directory.Fold(row.Name)) ||
				isGroup && directory.ContainsWords(key, group.DisplayNameKey))
	}}
}

// getSyncRow returns a sync log row, including its Document field: the stored resource or, for a failed request, the
// redacted request body.
func (s *Service) getSyncRow(ctx context.Context, call api.Call, _ api.None) (api.SyncRow, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.SyncRow{}, err
	}
	if seq, ordinal, ok := directory.ParsePair(call.ID); ok {
		if row, ok := o.SyncRow(seq, ordinal); ok {
			return toSyncRowWithDocument(view, o, disclosure.RedactSyncRow(call.Caller, row)), nil
		}
	}
	return api.SyncRow{}, directory.Errorf(directory.KindNotFound, "",
		"sync log row %q not found; rows are deleted after 30 days, or sooner if the daily limit is exceeded", call.ID)
}
