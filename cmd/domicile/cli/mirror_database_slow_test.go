//go:build slow

package cli

import (
	"net/http"
	"strings"

	"github.com/jackc/pgx/v5"
)

// withDatabaseURL returns a copy of the fixture whose mirrors connect to the given URL.
func (f *mirrorFixture) withDatabaseURL(url string) *mirrorFixture {
	other := *f
	other.urlFile = writeFile(f.t, "postgres-url", url)
	return &other
}

// connect opens a connection that is closed when the test ends.
func (f *mirrorFixture) connect(url string) *pgx.Conn {
	f.t.Helper()
	conn, err := pgx.Connect(f.t.Context(), url)
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { _ = conn.Close(f.t.Context()) })
	return conn
}

// Behind a pooler in transaction mode, the mirror shares its session with other clients and must leave nothing in it.
func testMirrorBehindPgBouncer(f *mirrorFixture) {
	pooler, err := f.server.StartPooler(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(pooler.Close)
	url := pooler.URL(f.database)
	otherClient := f.connect(url + "&default_query_exec_mode=simple_protocol")
	session := func() (state string) {
		f.t.Helper()
		err := otherClient.QueryRow(f.t.Context(), `SELECT concat_ws(', ',
			(SELECT count(*) || ' prepared statements' FROM pg_prepared_statements),
			(SELECT count(*) || ' locks' FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()),
			(SELECT count(*) || ' temporary tables' FROM pg_class WHERE relpersistence = 't'),
			current_setting('statement_timeout'), current_setting('idle_in_transaction_session_timeout'))`).Scan(&state)
		if err != nil {
			f.t.Fatal(err)
		}
		return state
	}
	before := session()

	pooled := f.withDatabaseURL(url)
	f.createUsers("ada", "alan")
	pooled.runMirrorOnce()
	pooled.runMirrorOnceWithoutSnapshot()
	pooled.assertEventsReachEachTable()
	f.run("mirror", "status", "--to-file", pooled.urlFile)
	f.mustQuery("DELETE FROM domicile.mirror")
	pooled.runMirrorOnce()
	if after := session(); after != before {
		f.t.Errorf("the pooled session has %s, want %s", after, before)
	}

	f.withDatabaseURL(url + "&default_query_exec_mode=cache_statement").runMirrorOnceWithoutSnapshot()
	if session() == before {
		f.t.Error("the mirror prepared no statement, although the URL selects cache_statement")
	}
}

// assertEventsReachEachTable changes each table through events. The users ada and alan must have been mirrored.
func (f *mirrorFixture) assertEventsReachEachTable() {
	f.createUsers("grace")
	f.run("org", "update", "acme", "--name", "Acme Inc.")
	f.run("team", "create", "acme", "--name", "Payments")
	f.run("team", "add", "acme", "Payments", "ada")
	f.run("user", "give-role", "acme", "ada", "owner")
	f.newSCIMRequester("acme")(http.MethodDelete, "/Users/alan", "")
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows(selectMemberships, "Payments ada member")
	f.assertRows(selectRoles, "ada owner; grace member")
	f.assertTablesMatchRegion()
}

// The mirror must work with each of the driver's query modes and cache settings.
func testMirrorQueryModes(f *mirrorFixture) {
	for _, parameter := range []string{
		"description_cache_capacity=0", "statement_cache_capacity=0", "default_query_exec_mode=cache_statement",
		"default_query_exec_mode=describe_exec", "default_query_exec_mode=exec", "default_query_exec_mode=simple_protocol",
	} {
		name := strings.ReplaceAll(parameter, "=", "_")
		mode := f.withDatabaseURL(f.server.URL("postgres", f.database) + "&" + parameter)
		mode.runMirrorOnce("--schema", name)
		f.createUsers(name)
		mode.runMirrorOnceWithoutSnapshot("--schema", name)
		f.assertRows("SELECT role FROM "+name+".roles WHERE person_id = '"+name+"'", "member")
	}
}

// PostgreSQL rejects updates to a published table that has no replica identity.
func testMirrorInPublishedDatabase(f *mirrorFixture) {
	f.mustQuery("CREATE PUBLICATION everything FOR ALL TABLES")
	f.createUsers("ada", "alan")
	f.runMirrorOnce()
	f.assertEventsReachEachTable()
}

// Earlier releases created mirror_version without a replica identity. The mirror adds one when it can, and keeps working
// when it cannot.
func testMirrorRepairsReplicaIdentity(f *mirrorFixture) {
	const updateVersion = "UPDATE domicile.mirror_version SET version = version"
	f.runMirrorOnce()
	f.mustQuery(`ALTER TABLE domicile.mirror_version REPLICA IDENTITY DEFAULT;
		CREATE PUBLICATION everything FOR ALL TABLES;
		CREATE ROLE writer LOGIN PASSWORD 'secret';
		GRANT USAGE ON SCHEMA domicile TO writer;
		GRANT ALL ON ALL TABLES IN SCHEMA domicile TO writer`)
	if _, err := f.query(updateVersion); err == nil {
		f.t.Fatal("the table has a replica identity before the repair")
	}

	f.createUsers("ada")
	writer := f.withDatabaseURL(f.server.URL("writer:secret", f.database))
	if log := writer.runMirrorOnce(); !strings.Contains(log, "must be owner") {
		f.t.Errorf("log of a user who does not own the table:\n%s", log)
	}
	f.assertRows(selectUserNames, "ada")

	backup := f.connect(f.server.URL("postgres", f.database))
	if _, err := backup.Exec(f.t.Context(), "BEGIN; LOCK domicile.mirror_version IN ACCESS SHARE MODE"); err != nil {
		f.t.Fatal(err)
	}
	f.createUsers("alan")
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows(selectUserNames, "ada; alan")
	if _, err := backup.Exec(f.t.Context(), "COMMIT"); err != nil {
		f.t.Fatal(err)
	}

	f.runMirrorOnceWithoutSnapshot()
	f.mustQuery(updateVersion)
	f.assertRows("TABLE domicile.mirror_version", "1") // earlier releases still accept the schema
	if log := writer.runMirrorOnce(); strings.Contains(log, "WARN") {
		f.t.Errorf("log after the repair:\n%s", log)
	}
}

// emulateTransactionTimeout gives a server before PostgreSQL 17 a setting named transaction_timeout, by shadowing the
// functions that read and write settings. The setting has no effect.
const emulateTransactionTimeout = `
	CREATE FUNCTION public.setting_name(text) RETURNS text
		RETURN CASE $1 WHEN 'transaction_timeout' THEN 'emulated.transaction_timeout' ELSE $1 END;
	CREATE FUNCTION public.current_setting(text, boolean) RETURNS text
		RETURN pg_catalog.current_setting(public.setting_name($1), $2);
	CREATE FUNCTION public.set_config(text, text, boolean) RETURNS text
		RETURN pg_catalog.set_config(public.setting_name($1), $2, $3);`

// A transaction_timeout that was chosen for the application must not end the mirror's transactions.
func testMirrorDisablesTransactionTimeout(f *mirrorFixture) {
	f.runMirrorOnce()
	parameters := "&transaction_timeout=500ms"
	if f.mustQuery("SELECT count(*) FROM pg_settings WHERE name = 'transaction_timeout'") == "0" {
		f.mustQuery(emulateTransactionTimeout)
		parameters = "&emulated.transaction_timeout=500ms&search_path=public,pg_catalog"
	}
	f.mustQuery(`CREATE TABLE timeouts (value text);
		CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO timeouts VALUES (current_setting('transaction_timeout', true));
			PERFORM pg_sleep(0.6);
			RETURN NULL;
		END $$;
		CREATE TRIGGER slow AFTER INSERT ON domicile.people FOR EACH ROW EXECUTE FUNCTION slow();
		DELETE FROM domicile.mirror`)
	limited := f.withDatabaseURL(f.server.URL("postgres", f.database) + parameters)
	f.createUsers("ada")
	limited.runMirrorOnce("--give-up-after", "1m")
	f.createUsers("alan")
	limited.runMirrorOnceWithoutSnapshot("--give-up-after", "1m")
	f.assertRows("TABLE timeouts", "0; 0")
}
