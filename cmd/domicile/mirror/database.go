package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"domicile/internal/seal"
)

// Database represents a schema in a PostgreSQL database. It connects on first use, and is not safe for concurrent use.
type Database struct {
	config *pgx.ConnConfig
	schema string
	conn   *pgx.Conn // nil if not connected
}

// SchemaName matches valid schema names. A valid name needs no quoting in queries.
var SchemaName = regexp.MustCompile(`^[a-z_][a-z0-9_]{0,62}$`)

// NewDatabase parses a database URL. Its errors never include the URL, which may contain a password.
func NewDatabase(url seal.Secret, schema string) (*Database, error) {
	const example = "postgres://USER:PASSWORD@HOST/DATABASE"
	if scheme, _, _ := strings.Cut(url.Reveal(), "://"); scheme != "postgres" && scheme != "postgresql" {
		return nil, errors.New("the file must contain a URL such as " + example + ", and nothing else")
	}
	config, err := pgx.ParseConfig(url.Reveal())
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, fmt.Errorf("cannot read a file referenced by the database URL: %w", pathErr)
	} else if err != nil {
		return nil, errors.New("the URL must have the form " + example +
			"?sslmode=verify-full. Check the port and parameters, and make sure that the password is percent-encoded")
	}
	if err := checkTLSIsChosen(config); err != nil {
		return nil, err
	}
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, 10*time.Second)
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], "domicile mirror")
	config.RuntimeParams["client_encoding"] = "UTF8"
	config.DefaultQueryExecMode = queryMode(config)
	return &Database{config: config, schema: schema}, nil
}

// queryMode returns the mode that the URL selects, or else a mode that works behind a pooler in transaction mode. The
// driver's default does not: its named prepared statements outlive the transaction, in a session that other clients share.
func queryMode(config *pgx.ConnConfig) pgx.QueryExecMode {
	// pgx removes the parameter when it parses the URL, but pgconn keeps it.
	if raw, err := pgconn.ParseConfig(config.ConnString()); err == nil && raw.RuntimeParams["default_query_exec_mode"] != "" {
		return config.DefaultQueryExecMode
	}
	// Both modes get the parameter types from the server, using the unnamed statement. That takes a separate round trip,
	// which reaches the same session because every query runs in a transaction.
	if config.DescriptionCacheCapacity <= 0 {
		return pgx.QueryExecModeDescribeExec
	}
	return pgx.QueryExecModeCacheDescribe
}

// Close closes the connection, if one is open.
func (d *Database) Close() {
	if d.conn != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = d.conn.Close(ctx)
		d.conn = nil
	}
}

// ReadState returns the state stored in the schema. It does not block while a mirror is writing.
func (d *Database) ReadState(ctx context.Context) (s State, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err = d.inTransaction(ctx, func(t *transaction) error {
		s, err = t.readState(ctx)
		return err
	})
	return s, err
}

// errConcurrentUpdate means that another mirror changed the schema after this mirror read the stored state.
var errConcurrentUpdate = errors.New("the schema was updated concurrently by another mirror")

// update calls the given function in a transaction that has exclusive access to the schema. It returns
// errConcurrentUpdate if the stored state no longer matches the expected state.
func (d *Database) update(ctx context.Context, from *State, do func(*transaction) error) error {
	return d.inTransaction(ctx, func(t *transaction) error {
		// The idle timeout keeps a hung mirror from holding the lock. The statement and transaction timeouts are
		// disabled, because a timeout chosen for the application's queries would abort every snapshot load. The
		// transaction timeout exists only since PostgreSQL 17. Constraints are checked immediately, because a deferred
		// foreign key violation would be reported too late to handle.
		err := t.execStatement(ctx,
			fmt.Sprintf(`SET LOCAL idle_in_transaction_session_timeout = '5min'; SET LOCAL statement_timeout = 0;
			SELECT set_config('transaction_timeout', '0', true) WHERE current_setting('transaction_timeout', true) IS NOT NULL;
			SET CONSTRAINTS ALL IMMEDIATE; SELECT pg_advisory_xact_lock(%d)`, d.lockID()))
		if err != nil {
			return err
		}
		current, err := t.readState(ctx)
		if err != nil {
			return err
		}
		if current.version != from.version || current.Position != from.Position ||
			!isSameFeed(&current.EventSource, &from.EventSource) ||
			!slices.Equal(current.Attributes, from.Attributes) {
			return errConcurrentUpdate
		}
		return do(t)
	})
}

// lockID returns the key of the schema's advisory lock. An advisory lock is used because it can be taken before any
// table exists. The key must be the same in all releases.
func (d *Database) lockID() int64 {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte("domicile mirror " + d.schema))
	return int64(hash.Sum64() >> 1)
}

func (d *Database) inTransaction(ctx context.Context, do func(*transaction) error) error {
	err := d.connect(ctx)
	if err == nil {
		err = pgx.BeginTxFunc(ctx, d.conn, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
			return do(&transaction{tx, d.schema})
		})
	}
	pgErr, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return err
	}
	// Retrying cannot fix a wrong password, an unknown database, or a missing permission or table.
	if slices.ContainsFunc([]string{"28", "3D", "42"}, func(class string) bool {
		return strings.HasPrefix(pgErr.Code, class)
	}) {
		return permanentErrorf("PostgreSQL, schema %s: %w", d.schema, pgErr)
	}
	return fmt.Errorf("PostgreSQL, schema %s: %w", d.schema, err)
}

func (d *Database) connect(ctx context.Context) error {
	if d.conn != nil {
		return nil
	}
	conn, err := pgx.ConnectConfig(ctx, d.config)
	if err != nil {
		return err
	}
	d.conn = conn
	if encoding := conn.PgConn().ParameterStatus("server_encoding"); encoding != "UTF8" {
		d.Close()
		return permanentErrorf("the database encoding is %s, but UTF8 is required to store user names", encoding)
	}
	return nil
}

// transaction runs statements in a schema.
type transaction struct {
	pgx.Tx
	schema string
}

// substituteSchema replaces the prefix "domicile." in statement with the actual schema name. Setting search_path instead would
// change how names resolve in the application's triggers.
func (t *transaction) substituteSchema(statement string) string {
	return strings.ReplaceAll(statement, "domicile.", `"`+t.schema+`".`)
}

func (t *transaction) execStatement(ctx context.Context, statement string, args ...any) error {
	_, err := t.Exec(ctx, t.substituteSchema(statement), args...)
	return err
}
