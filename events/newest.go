package events

import (
	"context"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

// NewestQuery selects a page of events for the console.
type NewestQuery struct {
	// Type is the first word of the events' types. It is empty for all events.
	Type string `json:"type" is:"enum=user|role|team|group|session|connection|organization"`
	api.Paging
}

// ListNewest returns a page of the events that the feed still has, newest first. Unlike List, it does not report a gap, so it is
// for people and not for applications.
func (s *Service) ListNewest(ctx context.Context, call api.Call, in NewestQuery) ([]api.Event, api.NextPage, error) {
	size, last, err := paging.ParseNewestFirst(in.Paging)
	if err != nil {
		return nil, api.NextPage{}, err
	}
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, api.NextPage{}, err
	}
	feed, err := findFeed(view, call)
	if err != nil {
		return nil, api.NextPage{}, err
	}
	before := directory.EventPosition{Seq: last.Seq, Ordinal: last.Ordinal}
	hasType := func(kind directory.EventKind) bool { return strings.HasPrefix(kind.String(), in.Type) }
	events := func(yield func(PositionedEvent) bool) {
		for row := range feed.NewestBefore(before, hasType) {
			o, _ := view.Organization(row.Organization)
			for i := row.EventCount() - 1; i >= 0; i-- {
				if row.PositionOf(i).Before(before) && !yield(toPositionedEvent(o, row, i, call.Attributes)) {
					return
				}
			}
		}
	}
	page, next := paging.TakePage(events, size, func(e PositionedEvent) string {
		return directory.FormatPair(e.Position.Seq, e.Position.Ordinal)
	})
	return collections.Map(page, func(e PositionedEvent) api.Event { return e.Event }), next, nil
}
