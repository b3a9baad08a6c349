package events

import (
	"cmp"
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// sources names who owns a user.
var sources = [...]string{
	directory.SourceSCIM: "scim", directory.SourceInvited: "invited", directory.SourceRoot: "root", directory.SourceJIT: "jit",
}

// unfold expands rows into events, one for each person in a row, starting after a position. People have the listed attributes.
func unfold(view *state.View, attributes []string, rows iter.Seq[*directory.EventRow], after directory.EventPosition) iter.Seq[Placed] {
	return func(yield func(Placed) bool) {
		for row := range rows {
			first := uint32(0)
			if row.Seq == after.Seq && row.Ordinal <= after.Ordinal && after.Seq != 0 {
				first = after.Ordinal - row.Ordinal + 1
			}
			o, _ := view.Organization(row.Organization)
			for i := first; i < uint32(row.Events()); i++ { //nolint:gosec // as many as EventPosition counts
				event := Placed{Event: show(o, row, attributes), Place: row.Place(int(i)), Kind: row.Kind}
				event.ID = Cursor(event.Place)
				if len(row.People) > 0 && o != nil {
					id, reference, _ := o.IDsByNumber(row.People[i])
					event.User = &api.EventUser{ID: string(id), ReferenceID: reference}
				}
				if !yield(event) {
					return
				}
			}
		}
	}
}

// show returns what all events of a row have in common.
func show(o *state.Organization, row *directory.EventRow, attributes []string) api.Event {
	event := api.Event{Type: row.Kind.String(), Time: row.At.UTC(), Organization: string(row.Organization)}
	if row.Actor != "" {
		event.Cause = &api.EventCause{Actor: row.Actor, Request: row.Request}
	}
	if row.Kind.Outlives() {
		event.ReferenceID = row.Reference
	} else if o != nil {
		event.ReferenceID = o.Record().ReferenceID
	}
	id := string(row.ID)
	switch row.Kind {
	case directory.UserCreated, directory.UserUpdated, directory.UserActivated, directory.UserDeactivated, directory.UserDeleted, directory.UserRestored,
		directory.UserErased:
		event.User = showUser(o, row, attributes)
	case directory.RoleChanged:
		event.Role = string(row.Role)
		for _, role := range row.Roles {
			event.Roles = append(event.Roles, string(role))
		}
	case directory.GroupCreated, directory.GroupUpdated, directory.GroupDeleted, directory.GroupMemberAdded, directory.GroupMemberRemoved:
		event.Group = &api.UserGroup{ID: id, DisplayName: row.Name}
	case directory.TeamCreated, directory.TeamUpdated, directory.TeamDeleted, directory.TeamMemberAdded, directory.TeamMemberChanged, directory.TeamMemberRemoved:
		event.Team, event.Role = &api.EventTeam{ID: id, Name: row.Name, ReferenceID: row.Reference}, string(row.Role)
	case directory.SessionEnded:
		event.Session, event.User = &api.EventSession{ID: id}, &api.EventUser{ID: row.Name, ReferenceID: row.Reference}
	case directory.ConnectionCreated, directory.ConnectionUpdated, directory.ConnectionDeleted:
		event.Connection = &api.EventConnection{ID: id, Issuer: row.Name, Enabled: !row.Suspended}
	case directory.OrganizationMoved:
		event.MovedTo = row.Name
	case directory.OrganizationCreated, directory.OrganizationUpdated, directory.OrganizationDeleted:
		event.Name, event.Suspended = row.Name, row.Suspended
		if o != nil && !row.Kind.Outlives() {
			event.Slug, event.Domains = o.Record().Slug, o.Record().Domains
		}
	}
	return event
}

func showUser(o *state.Organization, row *directory.EventRow, attributes []string) *api.EventUser {
	shown := &api.EventUser{ID: string(row.ID), ReferenceID: row.Reference}
	if u := row.User; u != nil {
		created, modified := u.Created.UTC(), u.Modified.UTC()
		shown.UserName, shown.DisplayName, shown.Emails, shown.ExternalID = u.UserName, u.DisplayName, u.Emails, u.ExternalID
		if o != nil {
			phone := directory.PhoneNumberOf(u, cmp.Or(row.Phone, new(directory.Phone)), o.Record().Phone)
			shown.Phone, shown.Confirmed = phone.Number, phone.Confirmed
			shown.Verified, shown.Attributes = new(o.Record().Verifies(u)), o.Record().Disclose(u, attributes)
		}
		shown.Active, shown.Source, shown.Created, shown.Modified = &u.Active, sources[u.Source], &created, &modified
	}
	return shown
}
