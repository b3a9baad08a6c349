package admin

import (
	"context"
	"encoding/json"
	"iter"
	"slices"
	"strings"

	"domicile/admin/paging"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// The outcomes of a SCIM request.
const (
	outcomeOK     = "ok"     // the request changed something
	outcomeNoop   = "noop"   // the request changed nothing
	outcomeFailed = "failed" // the request was rejected or failed
)

func syncOutcome(row *directory.SyncRow) string {
	switch {
	case row.Failed():
		return outcomeFailed
	case row.Changed:
		return outcomeOK
	}
	return outcomeNoop
}

// listSyncLog returns a page of an organization's sync log, newest first. Rows that expire between two page requests
// are skipped.
func (s *Service) listSyncLog(ctx context.Context, call api.Call, in api.SyncQuery) (api.SyncLog, error) {
	size, older, err := paging.ParseNewestFirst(in.Paging)
	if err != nil {
		return api.SyncLog{}, err
	}
	o, all, err := s.querySyncLog(ctx, call, &in)
	if err != nil {
		return api.SyncLog{}, err
	}
	rest := collections.Filter(all, func(row *directory.SyncRow) bool { return older(row.Seq, row.Ordinal) })
	rows, next := paging.TakePage(rest, size, func(row *directory.SyncRow) string {
		return directory.FormatPair(row.Seq, row.Ordinal)
	})
	counts := o.SyncCounts()
	return api.SyncLog{
		NextPage: next, Rows: collections.Map(rows, func(row *directory.SyncRow) api.SyncRow { return toAPISyncRow(row, o) }),
		Counts: api.SyncCounts{
			Rows:         counts.Rows,
			Failures:     counts.Failures,
			LastFailure:  counts.LastFailure.UTCOrNil(),
			NotifiedAt:   counts.NotifiedAt.UTCOrNil(),
			MissingUntil: counts.Dropped.UTCOrNil(),
		},
	}, nil
}

// downloadSyncLogCSV returns a CSV file of all sync log rows that match a query.
func (s *Service) downloadSyncLogCSV(ctx context.Context, call api.Call, in api.SyncQuery) (api.Download, error) {
	o, rows, err := s.querySyncLog(ctx, call, &in)
	return newCSVDownload("sync-log.csv", collections.MapSeq(rows, func(row *directory.SyncRow) api.SyncRow {
		return toAPISyncRow(row, o)
	})), err
}

// querySyncLog returns the sync log rows that match a query, newest first.
func (s *Service) querySyncLog(
	ctx context.Context, call api.Call, q *api.SyncQuery,
) (*state.Organization, iter.Seq[*directory.SyncRow], error) {
	inPeriod, err := newPeriodFilter(q.Period)
	if err != nil {
		return nil, nil, err
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return nil, nil, err
	}
	matches := newSyncRowFilter(q, o)
	return o, collections.Filter(o.SyncLog(), func(row *directory.SyncRow) bool {
		return inPeriod(row.At) && matches(row)
	}), nil
}

// toAPISyncRow converts a sync log row to its API form, without the Document field. If the actor was a SCIM token or
// client, Principal is set to the organization's name for its identity provider. If the row identifies a user or group
// only by ID, the current name is filled in.
func toAPISyncRow(row *directory.SyncRow, o *state.Organization) api.SyncRow {
	out := api.SyncRow{
		ID:         directory.FormatPair(row.Seq, row.Ordinal),
		At:         row.At.UTC(),
		Actor:      row.Actor,
		Principal:  row.Actor,
		Method:     row.Method.String(),
		Resource:   row.Resource,
		ResourceID: string(row.ID),
		Name:       row.Name,
		Outcome:    syncOutcome(row),
		Status:     row.Status,
		ScimType:   row.ScimType,
		Detail:     row.Detail,
		RequestID:  row.Request,
		Client:     row.Client,
		Operations: row.Operations,
		Changes:    row.Changes,
		Quirks:     row.Quirks,
		Ignored:    row.Ignored,
	}
	if directory.IsProviderActor(row.Actor) {
		out.Principal = o.Record().PrincipalName()
	}
	if user, ok := o.User(row.ID); ok && out.Name == "" {
		out.Name = user.UserName
	} else if group, ok := o.Group(row.ID); ok && out.Name == "" {
		out.Name = group.DisplayName
	}
	return out
}

// newSyncRowFilter returns a predicate that filters sync log rows by the query's outcome, user and group.
func newSyncRowFilter(q *api.SyncQuery, o *state.Organization) func(*directory.SyncRow) bool {
	var filters []func(*directory.SyncRow) bool
	if q.User != "" {
		users := collections.Filter(o.SyncLog(), func(row *directory.SyncRow) bool { return row.Resource == "User" })
		matchesUser := newUserRowFilter(o, q.User, users, func(row *directory.SyncRow) (directory.ResourceID, []string) {
			return row.ID, []string{row.Name}
		})
		filters = append(filters, func(row *directory.SyncRow) bool { return row.Resource == "User" && matchesUser(row) })
	}
	if q.Group != "" {
		filters = append(filters, newGroupRowFilter(o, q.Group))
	}
	return func(row *directory.SyncRow) bool {
		return (q.Outcome == "" || syncOutcome(row) == q.Outcome) &&
			(len(filters) == 0 ||
				slices.ContainsFunc(filters, func(matches func(*directory.SyncRow) bool) bool { return matches(row) }))
	}
}

// newGroupRowFilter returns a predicate that matches the rows that refer to the group with the given ID or name. If no row
// matches exactly, it falls back to partial matches on the name.
func newGroupRowFilter(o *state.Organization, query string) func(*directory.SyncRow) bool {
	key := directory.Fold(strings.TrimSpace(query))
	return collections.ChooseMatcher(o.SyncLog(), func(row *directory.SyncRow) bool {
		return row.Resource == "Group" && (string(row.ID) == query || directory.Fold(row.Name) == key)
	}, func(row *directory.SyncRow) bool {
		group, isGroup := o.Group(row.ID)
		return row.Resource == "Group" &&
			(strings.Contains(directory.Fold(row.Name), key) || isGroup && strings.Contains(group.DisplayNameKey, key))
	})
}

// getSyncRow returns a sync log row, including its Document field: the stored resource or, for a failed request, the
// redacted request body.
func (s *Service) getSyncRow(_ context.Context, call api.Call, o *state.Organization, _ api.None) (api.SyncRow, error) {
	if seq, ordinal, ok := directory.ParsePair(call.ID); ok {
		if row, ok := o.SyncRow(seq, ordinal); ok {
			out := toAPISyncRow(row, o)
			if document := json.RawMessage(row.Document); json.Valid(document) {
				out.Document = document
			}
			return out, nil
		}
	}
	return api.SyncRow{}, directory.Errorf(directory.KindNotFound, "",
		"sync log row %q not found; rows are deleted after 30 days, or sooner if the daily limit is exceeded", call.ID)
}
