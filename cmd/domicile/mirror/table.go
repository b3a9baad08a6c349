package mirror

import (
	"fmt"
	"slices"
	"strings"

	"domicile/internal/api"
)

// table describes a mirrored table and how events map to its rows.
type table struct {
	name   string
	key    []string
	values []string
	row    func(*api.Event) []any // returns an event's column values; not set for tables that can have several rows per event
	// softDelete controls what happens when a foreign key prevents deleting a row. If true, the row is marked as
	// deleted and its values are cleared. The table's last value column must be "deleted".
	softDelete bool
}

var (
	organizations = &table{
		name:       "organizations",
		key:        []string{"id"},
		values:     strings.Fields("reference_id slug name domains suspended deleted"),
		softDelete: true,
		row: func(e *api.Event) []any {
			return []any{
				e.Organization, nullIfEmpty(e.ReferenceID), nullIfEmpty(e.Slug), sanitize(e.Name), sanitizeAll(e.Domains),
				e.Suspended, false,
			}
		},
	}
	people = &table{
		name: "people", key: []string{"organization_id", "id"}, softDelete: true,
		values: strings.Fields(`reference_id user_name display_name email email_verified emails external_id phone phone_confirmed active source
			attributes created_at updated_at deleted`),
		row: func(e *api.Event) []any {
			u, email := e.User, ""
			if len(u.Emails) > 0 {
				email = u.Emails[0]
			}
			return []any{
				e.Organization, u.ID, nullIfEmpty(u.ReferenceID), sanitize(u.UserName), nullIfEmpty(u.DisplayName),
				nullIfEmpty(email),
				u.Verified != nil && *u.Verified,
				sanitizeAll(u.Emails), nullIfEmpty(u.ExternalID), nullIfEmpty(u.Phone), u.Confirmed, *u.Active, u.Source,
				toJSONB(u.Attributes), u.Created, u.Modified, false,
			}
		},
	}
	teams = &table{
		name:       "teams",
		key:        []string{"organization_id", "id"},
		values:     strings.Fields("reference_id name deleted"),
		softDelete: true,
		row: func(e *api.Event) []any {
			return []any{e.Organization, e.Team.ID, nullIfEmpty(e.Team.ReferenceID), sanitize(e.Team.Name), false}
		},
	}
	memberships = &table{
		name: "memberships", key: []string{"organization_id", "team_id", "person_id"}, values: []string{"role"},
		row: func(e *api.Event) []any { return []any{e.Organization, e.Team.ID, e.User.ID, e.Role} },
	}
	roles = &table{name: "roles", key: []string{"organization_id", "person_id", "role"}}

	// tables lists the tables in insertion order. Rows are deleted in reverse order.
	tables = []*table{organizations, people, teams, memberships, roles}
)

// eventRoles lists the roles in a role.changed event.
func eventRoles(e *api.Event) []string {
	if e.Role == "" {
		return sanitizeAll(e.Roles)
	}
	return append(sanitizeAll(e.Roles), e.Role)
}

func (t *table) columns() []string { return slices.Concat(t.key, t.values) }

// joinColumns expands pattern once for each column, replacing ? with the column name, and joins the results with sep.
func joinColumns(columns []string, pattern, sep string) string {
	all := make([]string, len(columns))
	for i, column := range columns {
		all[i] = strings.ReplaceAll(pattern, "?", column)
	}
	return strings.Join(all, sep)
}

// upsertSQL returns a statement that inserts or updates the rows that a query returns. Unchanged rows are not written,
// so they do not fire update triggers.
func (t *table) upsertSQL(rows string) string {
	statement := fmt.Sprintf("INSERT INTO domicile.%s AS t (%s) %s ON CONFLICT (%s) DO ", t.name,
		joinColumns(t.columns(), "?", ", "), rows, joinColumns(t.key, "?", ", "))
	if len(t.values) == 0 {
		return statement + "NOTHING"
	}
	return statement + fmt.Sprintf("UPDATE SET %s WHERE (%s) IS DISTINCT FROM (%s)",
		joinColumns(t.values, "? = excluded.?", ", "), joinColumns(t.values, "t.?", ", "),
		joinColumns(t.values, "excluded.?", ", "))
}

// upsertRowSQL returns a statement that inserts or updates one row. The statement's parameters are the column values.
func (t *table) upsertRowSQL() string {
	arguments := make([]string, len(t.columns()))
	for i := range arguments {
		arguments[i] = fmt.Sprint("$", i+1)
	}
	return t.upsertSQL("VALUES (" + strings.Join(arguments, ", ") + ")")
}

// deleteSQL returns a statement that deletes the rows that match a condition. The condition refers to the table by the
// alias t.
//
// If an application's foreign key references one of the rows, the deletion may fail. That would stop the mirror and
// block later deactivations. For tables with softDelete set, such a row is marked as deleted instead, and keeps only
// its key.
func (t *table) deleteSQL(condition string) string {
	all := fmt.Sprintf("DELETE FROM domicile.%s t WHERE %s", t.name, condition)
	if !t.softDelete {
		return all
	}
	return fmt.Sprintf(`DO $$ DECLARE gone record; BEGIN
		%[1]s;
	EXCEPTION WHEN integrity_constraint_violation THEN
		FOR gone IN SELECT %[4]s FROM domicile.%[2]s t WHERE %[3]s LOOP BEGIN
			DELETE FROM domicile.%[2]s WHERE %[5]s;
		EXCEPTION WHEN integrity_constraint_violation THEN
			UPDATE domicile.%[2]s SET %[6]s, deleted = true WHERE %[5]s AND NOT deleted;
		END; END LOOP;
	END $$`, all, t.name, condition, joinColumns(t.key, "?", ", "), joinColumns(t.key, "? = gone.?", " AND "),
		joinColumns(t.values[:len(t.values)-1], "? = DEFAULT", ", "))
}
