package mirror

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"domicile/internal/api"
)

// migrations[i] upgrades the schema from version i to version i+1. A released migration must never change. The
// transaction that runs the migrations also loads a snapshot, which fills any new tables and columns.
//
// The tables have no foreign keys, and no unique constraint on reference IDs. The region already enforces these
// constraints, and loading a snapshot may violate them temporarily.
var migrations = []string{`
	CREATE TABLE domicile.mirror_version (version integer NOT NULL);
	INSERT INTO domicile.mirror_version VALUES (0);

	CREATE TABLE domicile.mirror (
		one             boolean PRIMARY KEY DEFAULT true CHECK (one),
		region          text NOT NULL,
		cluster         text NOT NULL,
		organization_id text NOT NULL,
		attributes      text[] NOT NULL,
		position        text NOT NULL,
		as_of           timestamptz NOT NULL
	);

	CREATE TABLE domicile.organizations (
		id           text PRIMARY KEY,
		reference_id text,
		slug         text,
		name         text,
		domains      text[] NOT NULL DEFAULT '{}',
		suspended    boolean NOT NULL DEFAULT true,
		deleted      boolean NOT NULL DEFAULT false
	);
	CREATE INDEX ON domicile.organizations (reference_id);

	CREATE TABLE domicile.people (
		organization_id text,
		id              text,
		reference_id    text,
		user_name       text,
		display_name    text,
		email           text,
		email_verified  boolean NOT NULL DEFAULT false,
		emails          text[] NOT NULL DEFAULT '{}',
		external_id     text,
		phone           text,
		phone_confirmed boolean NOT NULL DEFAULT false,
		active          boolean NOT NULL DEFAULT false,
		source          text,
		attributes      jsonb NOT NULL DEFAULT '{}',
		created_at      timestamptz,
		updated_at      timestamptz,
		deleted         boolean NOT NULL DEFAULT false,
		PRIMARY KEY (id, organization_id)
	);
	CREATE INDEX ON domicile.people (organization_id, reference_id);
	CREATE INDEX ON domicile.people (reference_id) WHERE reference_id IS NOT NULL;
	CREATE INDEX ON domicile.people USING hash (email); -- a B-tree would refuse a long text

	CREATE TABLE domicile.teams (
		organization_id text,
		id              text,
		reference_id    text,
		name            text,
		deleted         boolean NOT NULL DEFAULT false,
		PRIMARY KEY (id, organization_id)
	);
	CREATE INDEX ON domicile.teams (organization_id, reference_id);

	CREATE TABLE domicile.memberships (
		organization_id text,
		team_id         text,
		person_id       text,
		role            text NOT NULL,
		PRIMARY KEY (organization_id, team_id, person_id)
	);
	CREATE INDEX ON domicile.memberships (person_id, organization_id);

	CREATE TABLE domicile.roles (
		organization_id text,
		person_id       text,
		role            text,
		PRIMARY KEY (organization_id, person_id, role)
	);
`}

// State is the mirror's state, as stored in the schema.
type State struct {
	api.EventSource
	Position string    `json:"position"`       // position in the feed; empty if a snapshot is needed
	AsOf     time.Time `json:"as_of"`          // the tables contain every change up to this time
	Behind   float64   `json:"behind_seconds"` // seconds since AsOf, by the database's clock

	version int
}

// readState reads the stored state. It returns the zero State if no mirror has used the schema yet.
func (t *transaction) readState(ctx context.Context) (s State, err error) {
	var exists bool
	err = t.QueryRow(ctx,
		`SELECT EXISTS (SELECT FROM pg_tables WHERE schemaname = $1 AND tablename = 'mirror_version')`, t.schema).Scan(&exists)
	if err != nil || !exists {
		return s, err
	}
	if err := t.QueryRow(ctx, t.substituteSchema(`SELECT version FROM domicile.mirror_version`)).Scan(&s.version); err != nil {
		return s, err
	}
	if s.version > len(migrations) {
		return s, permanentErrorf("schema %s is at version %d, but this release supports versions up to %d; use a newer domicile release", t.schema, s.version, len(migrations))
	}
	err = t.QueryRow(ctx, t.substituteSchema(`SELECT region, cluster, organization_id, attributes, position, as_of,
		greatest(extract(epoch FROM clock_timestamp() - as_of), 0)::float8 FROM domicile.mirror`),
	).Scan(&s.Region, &s.Cluster, &s.Organization, &s.Attributes, &s.Position, &s.AsOf, &s.Behind)
	if errors.Is(err, pgx.ErrNoRows) {
		return s, nil
	}
	return s, err
}

// migrate upgrades the schema from the given version to the latest one.
func (t *transaction) migrate(ctx context.Context, from int) error {
	if from == len(migrations) {
		return nil
	}
	// Avoid IF NOT EXISTS, which requires permission to create schemas even if the schema already exists.
	var exists bool
	if err := t.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_namespace WHERE nspname = $1)`,
		t.schema).Scan(&exists); err != nil {
		return err
	}
	steps := migrations[from:]
	if !exists {
		steps = append([]string{"CREATE SCHEMA " + pgx.Identifier{t.schema}.Sanitize()}, steps...)
	}
	for _, step := range steps {
		if err := t.execStatement(ctx, step); err != nil {
			return err
		}
	}
	if err := t.ensureReplicaIdentity(ctx); err != nil {
		return err
	}
	return t.execStatement(ctx, `UPDATE domicile.mirror_version SET version = $1`, len(migrations))
}

// ensureReplicaIdentity gives mirror_version, the only table without a primary key, a replica identity. Without one,
// PostgreSQL rejects updates to the table if a publication includes it.
//
// This is not a migration, because a new version would force a snapshot, and earlier releases would reject the schema.
func (t *transaction) ensureReplicaIdentity(ctx context.Context) error {
	var missing bool
	err := t.QueryRow(ctx, t.substituteSchema(`SELECT relreplident <> 'f' AND pg_get_replica_identity_index(oid) IS NULL
		FROM pg_class WHERE oid = 'domicile.mirror_version'::regclass`)).Scan(&missing)
	if err != nil || !missing {
		return err
	}
	return t.execStatement(ctx, `ALTER TABLE domicile.mirror_version REPLICA IDENTITY FULL`)
}

// repairReplicaIdentity adds the replica identity to a schema that an earlier release created. It waits only briefly for
// the table's lock, which a backup can hold for hours.
func (d *Database) repairReplicaIdentity(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return d.inTransaction(ctx, func(t *transaction) error {
		if err := t.execStatement(ctx, `SET LOCAL lock_timeout = '1s'`); err != nil {
			return err
		}
		return t.ensureReplicaIdentity(ctx)
	})
}

// saveSource stores the source and the feed position. It also records that the tables were up to date when the
// transaction started.
func (t *transaction) saveSource(ctx context.Context, source *api.EventSource, position string) error {
	return t.execStatement(ctx, `INSERT INTO domicile.mirror VALUES (true, $1, $2, $3, $4, $5, now()) ON CONFLICT (one)
		DO UPDATE SET attributes = excluded.attributes, position = excluded.position, as_of = excluded.as_of`,
		source.Region, source.Cluster, source.Organization, sanitizeAll(source.Attributes), position)
}

// savePosition stores the feed position, and records that the tables were up to date as of the given time. If asOf is nil,
// the current time is used.
func (t *transaction) savePosition(ctx context.Context, position string, asOf *time.Time) error {
	return t.execStatement(ctx, `UPDATE domicile.mirror SET position = $1, as_of = greatest(as_of, least($2, now()))`,
		position, asOf)
}
