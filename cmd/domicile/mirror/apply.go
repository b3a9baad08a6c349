package mirror

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"domicile/internal/api"
)

var (
	putOrganization, putPerson, putTeam = organizations.upsertRowSQL(), people.upsertRowSQL(), teams.upsertRowSQL()

	// These statements insert nothing if the user has no row. That can happen because erasing a user also removes their
	// record from old events.
	fromPerson    = " FROM domicile.people WHERE organization_id = $1 AND NOT deleted AND id = "
	putMembership = memberships.upsertSQL("SELECT organization_id, $2::text, id, $4::text" + fromPerson + "$3")
	putRoles      = roles.upsertSQL("SELECT organization_id, id, unnest($3::text[])" + fromPerson + "$2")

	// A PostgreSQL DO block takes no arguments, so the IDs of the rows to delete are passed in transaction-local
	// settings.
	setDeleteTarget   = "SELECT set_config('mirror.organization', $1, true), set_config('mirror.id', $2, true)"
	matchOrganization = "organization_id = current_setting('mirror.organization')"
	matchID           = "id = current_setting('mirror.id')"

	removePerson = []string{
		roles.deleteSQL(matchOrganization + " AND person_" + matchID),
		memberships.deleteSQL(matchOrganization + " AND person_" + matchID),
		people.deleteSQL(matchOrganization + " AND " + matchID),
	}
	removeTeam = []string{
		memberships.deleteSQL(matchOrganization + " AND team_" + matchID),
		teams.deleteSQL(matchOrganization + " AND " + matchID),
	}
	removeOrganization = []string{
		roles.deleteSQL(matchOrganization),
		memberships.deleteSQL(matchOrganization),
		teams.deleteSQL(matchOrganization),
		people.deleteSQL(matchOrganization),
		organizations.deleteSQL(matchID),
	}
)

// batchSize is the number of events or rows that are sent to the database at once.
const batchSize = 2000

// apply writes events to the tables, in order.
func (t *transaction) apply(ctx context.Context, events []api.Event) error {
	for part := range slices.Chunk(events, batchSize) {
		var batch pgx.Batch
		for i := range part {
			emitStatements(&part[i], func(statement string, args ...any) {
				batch.Queue(t.substituteSchema(statement), args...)
			})
		}
		if err := t.SendBatch(ctx, &batch).Close(); err != nil {
			return err
		}
	}
	return nil
}

// emitStatements passes each SQL statement for an event to the run function. It ignores events about groups,
// connections and sessions, and event types added by later releases.
func emitStatements(e *api.Event, run func(statement string, args ...any)) {
	remove := func(id string, statements []string) {
		run(setDeleteTarget, e.Organization, id)
		for _, statement := range statements {
			run(statement)
		}
	}
	switch e.Type {
	case "organization.created", "organization.updated":
		run(putOrganization, organizations.row(e)...)
	case "organization.deleted", "organization.moved":
		remove(e.Organization, removeOrganization)
	case "user.created", "user.updated", "user.activated", "user.deactivated", "user.restored":
		if e.User.Active == nil { // the user was erased after this event
			remove(e.User.ID, removePerson)
		} else {
			run(putPerson, people.row(e)...)
		}
	case "user.deleted", "user.erased":
		remove(e.User.ID, removePerson)
	case "team.created", "team.updated":
		run(putTeam, teams.row(e)...)
	case "team.deleted":
		remove(e.Team.ID, removeTeam)
	case "team.member.added", "team.member.changed":
		run(putMembership, memberships.row(e)...)
	case "team.member.removed":
		run(memberships.deleteSQL("organization_id = $1 AND team_id = $2 AND person_id = $3"), e.Organization,
			e.Team.ID, e.User.ID)
	case "role.changed":
		run(roles.deleteSQL("organization_id = $1 AND person_id = $2 AND role <> ALL ($3)"), e.Organization, e.User.ID,
			eventRoles(e))
		run(putRoles, e.Organization, e.User.ID, eventRoles(e))
	}
}
