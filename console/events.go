package console

import (
	"cmp"

	"domicile/events"
	"domicile/internal/api"
	"domicile/service/apischema"
)

// eventsPerPage is the default length of the list of events.
const eventsPerPage = 25

// eventList is the data for the list of events.
type eventList struct {
	Rows       []eventRow
	Type, Next string
}

// eventRow is an event, prepared for display. OrganizationName is set only on the region's event page.
type eventRow struct {
	api.Event
	Sentence         sentence
	OrganizationName string
}

func showEvents(req *Request) (any, error) {
	query, err := apischema.ReadForm[events.NewestQuery](req.Query)
	if err != nil {
		return nil, err
	}
	query.PageSize = cmp.Or(query.PageSize, eventsPerPage)
	page, next, err := req.Console.ListNewestEvents(req, req.NewCall(), query)
	list := eventList{Type: query.Type, Next: req.nextPageURL("/events", next)}
	// Cache one organization-scoped request per organization ID.
	visits := map[string]*Request{req.Organization.ID: req}
	actors := make(map[string]actorView)
	for _, event := range page {
		scoped := visits[event.Organization]
		if scoped == nil {
			scoped = req.withOrganizationScope(event.Organization)
			visits[event.Organization] = scoped
		}
		row := eventRow{Event: event, Sentence: scoped.describeEvent(&event, actors)}
		if scoped != req {
			row.OrganizationName = scoped.Organization.Name
		}
		list.Rows = append(list.Rows, row)
	}
	return list, err
}

// withOrganizationScope returns a copy of req that is scoped to the given organization. It is used by region-level pages.
func (req *Request) withOrganizationScope(organization string) *Request {
	scoped := *req
	scoped.Organization = Organization{ID: organization}
	if o, err := runOp(&scoped, api.Do.GetOrganization, api.None{}); err == nil {
		scoped.Organization.Slug, scoped.Organization.Name = o.Slug, o.Name
	}
	return &scoped
}
