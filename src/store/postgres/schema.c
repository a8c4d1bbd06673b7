/* Creates, empties, and drops the tables on a PostgreSQL server. */
#include "store/db-server.h"
#include "store/postgres/private.h"

#include <stdarg.h>
#include <stdio.h>

static void queue_format(struct pg_db *db, const char *format, ...) PRINTF_LIKE(2, 3);

static void queue_format(struct pg_db *db, const char *format, ...)
{
	struct bytes sql = BYTES_INIT;
	char text[1024];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(text, sizeof(text), format, values);
	va_end(values);
	bytes_append_text(&sql, text);
	pg_queue_once(db, &sql);
}

#define TABLES                                                                                     \
	" FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace"                             \
	" WHERE nspname = current_schema() AND relkind = 'r'"
/*
 * Selects the tables that have no replica identity. PostgreSQL rejects UPDATE and DELETE on such a
 * table if it belongs to a publication.
 */
#define WITHOUT_IDENTITY                                                                           \
	TABLES " AND relreplident = 'd'"                                                           \
	       " AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary)"
/*
 * Selects the tables that are owned by an individual user instead of the group role that owns the
 * schema. Earlier releases of localhsm created such tables.
 */
#define OWNED_BY_MEMBER                                                                            \
	TABLES " AND relowner <> nspowner AND pg_has_role(relowner, nspowner, 'USAGE')"

/*
 * Queues a PL/pgSQL loop that runs one generated statement per row. 'rows' is a FROM clause, and
 * 'statement' is an SQL expression that builds the text of the statement.
 */
static void queue_each(struct pg_db *db, const char *statement, const char *rows)
{
	queue_format(db,
	    "DO $$ DECLARE s text; BEGIN FOR s IN SELECT %s%s LOOP EXECUTE s; END LOOP; END $$",
	    statement, rows);
}

/* To avoid deadlocks, alter the 'head' table first. Other transactions also lock it first. */
void pg_queue_identities(struct pg_db *db)
{
	queue_each(db, "format('ALTER TABLE %I REPLICA IDENTITY FULL', relname)",
	    WITHOUT_IDENTITY " ORDER BY relname <> 'head'");
}

int db_server_inspect(
    struct db *handle, bool *lacks_identity, bool *has_other_owner, struct error *err)
{
	struct pg_db *db = pg_of(handle);
	int64_t without_identity = 0, owned_by_member = 0;

	if (pg_run_integer_query(
		db, PLAIN("SELECT count(*)" WITHOUT_IDENTITY), &without_identity) == 0)
		(void)pg_run_integer_query(
		    db, PLAIN("SELECT count(*)" OWNED_BY_MEMBER), &owned_by_member);
	*lacks_identity = without_identity > 0;
	*has_other_owner = owned_by_member > 0;
	return pg_report(db, err);
}

/*
 * Switches to a group role for this transaction, so that all of the role's members can access the
 * tables that we create. If the schema exists, we use the role that owns it. If it doesn't exist,
 * we use a role that is allowed to create it, except that a superuser keeps the current role.
 */
static void assume_shared_role(struct pg_db *db)
{
	pg_queue(db,
	    PLAIN("SELECT set_config('role', rolname, true) FROM pg_roles r, (SELECT nspowner AS id"
		  " FROM pg_namespace WHERE nspname = current_schema() UNION ALL"
		  " SELECT grantee FROM pg_database,"
		  " aclexplode(coalesce(datacl, acldefault('d', datdba)))"
		  " WHERE datname = current_database() AND privilege_type = 'CREATE'"
		  " AND current_schema() IS NULL AND current_setting('is_superuser') = 'off') AS a"
		  " WHERE r.oid = id AND rolname !~ '^pg_' AND pg_has_role(r.oid, 'USAGE')"
		  " AND pg_has_role(r.oid, CASE WHEN CAST(current_setting('server_version_num')"
		  " AS integer) < 160000 THEN 'MEMBER' ELSE 'SET' END)"
		  " ORDER BY rolname <> current_user, rolname LIMIT 1"));
}

/*
 * Creates all tables and indexes. Never change the columns of the 'head' and 'receipt' tables,
 * because every release of localhsm must be able to read them.
 */
static void create_tables(struct pg_db *db, int64_t generation)
{
	queue_format(db, "CREATE TABLE head (version bigint NOT NULL, generation bigint NOT NULL, "
			 "commit_mark bigint NOT NULL, data_mark bigint NOT NULL, table_marks "
			 "bytea NOT NULL, envelope bytea NOT NULL)");
	queue_format(db,
	    "CREATE TABLE IF NOT EXISTS receipt (mark bigint NOT NULL, at timestamptz NOT NULL)");
	pg_queue(
	    db, QUERY("INSERT INTO head VALUES (?, ?, 0, 0, '', ?)", 3, INTEGER(SCHEMA_VERSION),
		    INTEGER(generation), BLOB(db->envelope.data, db->envelope.len)));
	for (const struct schema_table *table = schema_tables; table->name; table++) {
		struct bytes sql = BYTES_INIT;

		bytes_append_format(&sql, "CREATE TABLE \"%s\" (", table->name);
		pg_translate_columns(table, &sql);
		bytes_append_char(&sql, ')');
		pg_queue_once(db, &sql);
		for (const struct schema_index *index = table->indexes; index->name; index++)
			queue_format(db, "CREATE INDEX %s ON \"%s\" (%s)", index->name, table->name,
			    index->columns);
	}
	pg_queue_identities(db);
}

/*
 * Locks the 'api_call' table (the API call log) against writes. If 'with_readers' is true, also
 * locks the 'head' table, which blocks all readers of the database. Transactions that append to the
 * log lock the two tables in the same order, so they can't deadlock with us.
 */
static void lock_tables(struct pg_db *db, bool with_readers)
{
	queue_format(db, "SET LOCAL lock_timeout = %d", DB_WAIT_MS);
	queue_format(db, "LOCK TABLE api_call IN EXCLUSIVE MODE");
	if (with_readers)
		queue_format(db, "LOCK TABLE head");
}

/*
 * Drops all tables except 'receipt', which records recent commits. Another host might still need
 * that table to find out whether its last commit succeeded. The schema is kept, so that its grants
 * are preserved.
 */
static void drop_tables(struct pg_db *db)
{
	lock_tables(db, true);
	queue_format(db, "DO $$ BEGIN EXECUTE (SELECT 'DROP TABLE ' || "
			 "string_agg(quote_ident(tablename), ', ') FROM pg_tables WHERE schemaname "
			 "= current_schema() AND tablename <> 'receipt'); END $$");
}

/*
 * Creates the PostgreSQL schema, or checks that an existing schema is not in use. An empty schema
 * is accepted, because an administrator might have created it for a user who isn't allowed to
 * create schemas.
 */
static int claim_name(struct pg_db *db, int64_t abandoned)
{
	int64_t has_schema = 0, tables = 0, generation = 0, has_head = 0;
	int rc =
	    pg_run_integer_query(db, PLAIN("SELECT current_schema() IS NOT NULL"), &has_schema);

	if (rc == 0 && has_schema == 0) {
		assume_shared_role(db);
		queue_format(db, "CREATE SCHEMA %s", db->schema);
		return pg_wait(db);
	}
	if (rc == 0)
		rc = pg_run_integer_query(db,
		    PLAIN("SELECT count(*) FROM pg_tables WHERE schemaname = current_schema()"),
		    &tables);
	if (rc == 0)
		rc = pg_run_integer_query(
		    db, PLAIN("SELECT to_regclass('head') IS NOT NULL"), &has_head);
	if (rc == 0 && has_head != 0 && abandoned != 0)
		rc = pg_run_integer_query(db, PLAIN("SELECT generation FROM head"), &generation);
	if (rc == 0 && tables == 0)
		assume_shared_role(db);
	if (rc != 0 || tables == 0)
		return rc;
	if (generation == 0 || generation != abandoned)
		return error_raisef(&db->failure, ERR_SHARE,
		    "The database %s already contains an estate named '%s'. Choose another name "
		    "with --name, or run 'localhsm join' to use the existing estate",
		    db->server.text, db->address.name);
	drop_tables(db);
	assume_shared_role(db);
	return 0;
}

static int lock_without_head(struct pg_db *db)
{
	return pg_lock(db, pg_wait);
}

static int lock_any_version(struct pg_db *db)
{
	return pg_lock(db, pg_head_read);
}

static int finish(struct pg_db *db, struct error *err)
{
	(void)pg_wait(db);
	return pg_report(db, err);
}

int db_server_create(struct db *handle, int64_t generation, int64_t abandoned, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	db->kind = DB_WRITE_BUNDLE;
	if (pg_start(db, lock_without_head) == 0 && claim_name(db, abandoned) == 0)
		create_tables(db, generation);
	return finish(db, err);
}

int db_server_begin(struct db *handle, bool is_upgrade, int64_t *version, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	db->kind = DB_WRITE_BUNDLE;
	if (pg_start(db, lock_any_version) != 0)
		return pg_report(db, err);
	*version = db->head.version;
	if (is_upgrade && *version > SCHEMA_VERSION)
		pg_fail_version(db);
	else if (is_upgrade && *version < 1)
		error_raise(&db->failure, ERR_ESTATE_ALTERED, "the database has no schema version");
	else if (is_upgrade && *version < SCHEMA_VERSION)
		lock_tables(db, false);
	if (is_upgrade) {
		queue_each(db, "format('ALTER TABLE %I OWNER TO %s', relname, nspowner::regrole)",
		    OWNED_BY_MEMBER " ORDER BY relname <> 'api_call', relname <> 'head'");
		pg_queue_identities(db);
	}
	return finish(db, err);
}

static int64_t new_generation(struct pg_db *db)
{
	int64_t generation = 0;

	return ports_random(db->ports, &generation, sizeof(generation), &db->failure) == 0
		   ? generation
		   : 0;
}

/*
 * Use DELETE instead of TRUNCATE, because TRUNCATE would make the tables appear empty to a
 * concurrent reader.
 */
int db_server_empty(struct db *handle, const struct bytes *envelope, struct error *err)
{
	struct pg_db *db = pg_of(handle);
	int64_t generation = new_generation(db);

	lock_tables(db, false);
	for (size_t i = SCHEMA_TABLES; i > 0; i--)
		queue_format(db, "DELETE FROM \"%s\"", schema_tables[i - 1].name);
	pg_queue(db, QUERY("UPDATE head SET generation = ?, envelope = ?", 2, INTEGER(generation),
			 BLOB(envelope->data, envelope->len)));
	return finish(db, err);
}

int db_server_rebuild(struct db *handle, struct error *err)
{
	struct pg_db *db = pg_of(handle);
	int64_t generation = new_generation(db);

	/* Give the new tables the same owner and grants as the old ones. */
	pg_queue(db, PLAIN("SELECT set_config('role', pg_get_userbyid(relowner), true)" TABLES
			   " AND relname = 'head'"));
	pg_queue(db,
	    PLAIN("SELECT set_config('localhsm.grants', string_agg(format('GRANT %s ON %I TO %s%s',"
		  " privilege_type, relname, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE"
		  " CAST(CAST(grantee AS regrole) AS text) END,"
		  " CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), ';'), true)"
		  " FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace, aclexplode(relacl)"
		  " WHERE nspname = current_schema()"));
	drop_tables(db);
	create_tables(db, generation);
	queue_each(db, "current_setting('localhsm.grants')", "");
	return finish(db, err);
}

int db_server_drop(struct db *handle, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	db->is_dropping = true;
	drop_tables(db);
	queue_format(db, "DROP TABLE IF EXISTS receipt");
	/* Keep the schema if another role owns it, or if it contains other objects. */
	queue_format(db,
	    "DO $$ BEGIN DROP SCHEMA %s; EXCEPTION WHEN insufficient_privilege OR "
	    "dependent_objects_still_exist THEN NULL; END $$",
	    db->schema);
	return finish(db, err);
}

/*
 * Gets the last row ID that a table has assigned. If the table has no sequence, the query returns
 * NULL, which is read as 0.
 */

int postgres_counter(struct db *handle, const char *table, int64_t *last, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	(void)pg_run_integer_query(db,
	    QUERY("SELECT pg_sequence_last_value(to_regclass(? || '_counter'))", 1, TEXT(table)),
	    last);
	return pg_report(db, err);
}

/*
 * Run ANALYZE after copying a table with at least this many rows. Without statistics, the planner
 * underestimates the number of keys, and scans all of them to find a few.
 */
#define ANALYZED_ROWS 1000

/*
 * Sets a table's last row ID after the table has been copied. Restarting the sequence first makes
 * setval() transactional, so that a rollback undoes it.
 */
int postgres_set_counter(struct db *handle, const char *table, int64_t last, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	queue_format(db, "ALTER SEQUENCE IF EXISTS %s_counter RESTART", table);
	if (last > 0)
		pg_queue(db, QUERY("SELECT setval(to_regclass(? || '_counter'), ?)", 2, TEXT(table),
				 INTEGER(last)));
	if (last >= ANALYZED_ROWS)
		queue_format(db, "ANALYZE (SKIP_LOCKED) \"%s\"", table);
	return pg_report(db, err);
}
