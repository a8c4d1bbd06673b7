/* Creates the SQLite tables, and migrates databases from older schema versions. */
#include "store/rows/estate.h"
#include "store/sqlite/private.h"

#include <stdio.h>

/* The ASCII codes of "lhsm", which identify a SQLite file as a localhsm database. */
#define APPLICATION_ID 0x6c68736d

static const char version_1[] =
    "CREATE TABLE setting (name TEXT PRIMARY KEY, value TEXT NOT NULL, mac BLOB NOT NULL) STRICT;"

    /* The following tables store the control plane's resources. */
    "CREATE TABLE subnet (subnet_id TEXT PRIMARY KEY, zone TEXT NOT NULL, cidr TEXT NOT NULL)"
    " STRICT;"
    "CREATE TABLE cluster (number INTEGER PRIMARY KEY, cluster_id TEXT NOT NULL UNIQUE,"
    " type INTEGER NOT NULL, mode INTEGER NOT NULL, state INTEGER NOT NULL,"
    " state_message TEXT NOT NULL, created INTEGER NOT NULL, deleted INTEGER NOT NULL,"
    " retention_days INTEGER NOT NULL, source_backup_id TEXT NOT NULL,"
    " security_group TEXT NOT NULL, vpc_id TEXT NOT NULL, dual_stack INTEGER NOT NULL,"
    " lineage BLOB NOT NULL, csr TEXT, hsm_certificate TEXT, aws_hardware_certificate TEXT,"
    " manufacturer_hardware_certificate TEXT, cluster_certificate TEXT, trust_anchor TEXT,"
    " sealed_key BLOB NOT NULL, mac BLOB NOT NULL) STRICT;"
    "CREATE TABLE cluster_subnet (cluster_id TEXT NOT NULL REFERENCES cluster (cluster_id),"
    " subnet_id TEXT NOT NULL REFERENCES subnet (subnet_id), UNIQUE (cluster_id, subnet_id))"
    " STRICT;"
    "CREATE TABLE hsm (number INTEGER PRIMARY KEY, hsm_id TEXT NOT NULL UNIQUE,"
    " cluster_id TEXT NOT NULL REFERENCES cluster (cluster_id), zone TEXT NOT NULL,"
    " subnet_id TEXT NOT NULL, eni_id TEXT NOT NULL, ip TEXT NOT NULL UNIQUE,"
    " state INTEGER NOT NULL, state_message TEXT NOT NULL, created INTEGER NOT NULL,"
    " partition INTEGER REFERENCES partition (id), mac BLOB NOT NULL) STRICT;"
    "CREATE INDEX hsm_cluster ON hsm (cluster_id);"
    "CREATE INDEX hsm_partition ON hsm (partition);"
    "CREATE TABLE backup (number INTEGER PRIMARY KEY, backup_id TEXT NOT NULL UNIQUE,"
    " cluster_id TEXT NOT NULL, state INTEGER NOT NULL, created INTEGER NOT NULL,"
    " copied INTEGER NOT NULL, deleted INTEGER NOT NULL, type INTEGER NOT NULL,"
    " mode INTEGER NOT NULL, never_expires INTEGER NOT NULL, source_backup TEXT NOT NULL,"
    " source_cluster TEXT NOT NULL, source_region TEXT NOT NULL,"
    " partition INTEGER REFERENCES partition (id), mac BLOB NOT NULL) STRICT;"
    "CREATE INDEX backup_partition ON backup (partition);"
    "CREATE TABLE tag (number INTEGER PRIMARY KEY, resource_id TEXT NOT NULL, key TEXT NOT NULL,"
    " value TEXT NOT NULL, UNIQUE (resource_id, key)) STRICT;"
    "CREATE TABLE fault (hsm_id TEXT NOT NULL, kind TEXT NOT NULL, UNIQUE (hsm_id, kind)) STRICT;"
    "CREATE TABLE event (id INTEGER PRIMARY KEY AUTOINCREMENT, partition INTEGER NOT NULL,"
    " kind INTEGER NOT NULL, at INTEGER NOT NULL) STRICT;"

    /* The following tables store the contents of the HSMs. */
    "CREATE TABLE partition (id INTEGER PRIMARY KEY AUTOINCREMENT, type INTEGER NOT NULL,"
    " mode INTEGER NOT NULL, lineage BLOB NOT NULL, mac BLOB NOT NULL) STRICT;"
    "CREATE TABLE user (number INTEGER PRIMARY KEY, partition INTEGER NOT NULL"
    " REFERENCES partition (id) ON DELETE CASCADE, name TEXT NOT NULL, role INTEGER NOT NULL,"
    " cost INTEGER NOT NULL, salt BLOB NOT NULL, hash BLOB NOT NULL, failures INTEGER NOT NULL,"
    " mac BLOB NOT NULL, UNIQUE (partition, name)) STRICT;"
    "CREATE TABLE key_version (id INTEGER PRIMARY KEY AUTOINCREMENT, digest BLOB NOT NULL UNIQUE,"
    " sealed BLOB NOT NULL) STRICT;"
    "CREATE TABLE key (number INTEGER PRIMARY KEY, partition INTEGER NOT NULL"
    " REFERENCES partition (id) ON DELETE CASCADE, handle INTEGER NOT NULL,"
    " version INTEGER NOT NULL REFERENCES key_version (id), type INTEGER NOT NULL,"
    " class INTEGER NOT NULL, label TEXT NOT NULL, key_id BLOB NOT NULL, owner TEXT NOT NULL,"
    " sharees TEXT NOT NULL, UNIQUE (partition, handle)) STRICT;"
    "CREATE INDEX key_label ON key (partition, label);"
    "CREATE INDEX key_key_id ON key (partition, key_id);"
    "CREATE INDEX key_owner ON key (partition, owner);"
    "CREATE INDEX key_class ON key (partition, class, type);"
    "CREATE INDEX key_by_version ON key (version);"
    "CREATE TABLE login (id INTEGER PRIMARY KEY AUTOINCREMENT, partition INTEGER NOT NULL"
    " REFERENCES partition (id) ON DELETE CASCADE, username TEXT NOT NULL, role INTEGER NOT NULL,"
    " slot INTEGER NOT NULL) STRICT;"
    "CREATE INDEX login_user ON login (partition, username);";

/* Version 2 records each login's number of session keys, which count toward the HSM's capacity. */
static const char version_2[] =
    "ALTER TABLE login ADD COLUMN keys INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE login ADD COLUMN asymmetric_keys INTEGER NOT NULL DEFAULT 0;";

/*
 * Version 3 adds MFA, quorum authentication, mutual TLS, and audit logs. Existing MACs remain
 * valid, because a MAC excludes the new columns while they have their default values.
 */
static const char version_3[] =
    "ALTER TABLE user ADD COLUMN public_key BLOB NOT NULL DEFAULT x'';"
    "ALTER TABLE user ADD COLUMN mfa INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE user ADD COLUMN quorum INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE partition ADD COLUMN quorum_user INTEGER NOT NULL DEFAULT 1;"
    "ALTER TABLE partition ADD COLUMN quorum_quorum INTEGER NOT NULL DEFAULT 1;"
    "ALTER TABLE partition ADD COLUMN quorum_cluster INTEGER NOT NULL DEFAULT 1;"
    "ALTER TABLE partition ADD COLUMN mtls_level INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE partition ADD COLUMN tokens_made INTEGER NOT NULL DEFAULT 0;"
    "CREATE TABLE token (id INTEGER PRIMARY KEY AUTOINCREMENT, partition INTEGER NOT NULL"
    " REFERENCES partition (id) ON DELETE CASCADE, login INTEGER NOT NULL"
    " REFERENCES login (id) ON DELETE CASCADE, service INTEGER NOT NULL,"
    " handle INTEGER NOT NULL, username TEXT NOT NULL, created INTEGER NOT NULL,"
    " record BLOB NOT NULL, mac BLOB NOT NULL) STRICT;"
    "CREATE INDEX token_partition ON token (partition);"
    "CREATE INDEX token_login ON token (login);"
    "CREATE TABLE anchor (number INTEGER PRIMARY KEY, partition INTEGER NOT NULL"
    " REFERENCES partition (id) ON DELETE CASCADE, reference INTEGER NOT NULL,"
    " certificate TEXT NOT NULL, mac BLOB NOT NULL, UNIQUE (partition, reference)) STRICT;"
    /*
     * This table maps a partition to its cluster and HSM. Its rows and the audit events are kept
     * after the partition is deleted.
     */
    "CREATE TABLE audit_stream (partition INTEGER PRIMARY KEY, cluster_id TEXT NOT NULL,"
    " hsm_id TEXT NOT NULL, mac BLOB NOT NULL) STRICT;"
    "CREATE INDEX audit_stream_cluster ON audit_stream (cluster_id, hsm_id);"
    "CREATE TABLE audit (number INTEGER PRIMARY KEY AUTOINCREMENT, partition INTEGER NOT NULL,"
    " sequence INTEGER NOT NULL, at INTEGER NOT NULL, opcode INTEGER NOT NULL,"
    " session INTEGER NOT NULL, response INTEGER NOT NULL, username TEXT NOT NULL,"
    " role INTEGER NOT NULL, secret_handle INTEGER NOT NULL, public_handle INTEGER NOT NULL,"
    " mac BLOB NOT NULL, UNIQUE (partition, sequence)) STRICT;";

/*
 * Version 4 adds scheduled tasks, Regions, HSM type migrations, resource policies, and the API call
 * log. Existing MACs remain valid, because a MAC excludes the new columns while they have their
 * default values.
 */
static const char version_4[] =
    "ALTER TABLE partition ADD COLUMN limited_write INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE cluster ADD COLUMN region TEXT NOT NULL DEFAULT 'us-east-1';"
    "ALTER TABLE cluster ADD COLUMN rollback_until INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE cluster ADD COLUMN rollback_backup TEXT NOT NULL DEFAULT '';"
    "ALTER TABLE backup ADD COLUMN region TEXT NOT NULL DEFAULT 'us-east-1';"
    "CREATE INDEX backup_cluster ON backup (cluster_id);"
    "CREATE TABLE task (id INTEGER PRIMARY KEY AUTOINCREMENT, due INTEGER NOT NULL,"
    " kind INTEGER NOT NULL, resource_id TEXT NOT NULL, UNIQUE (kind, resource_id)) STRICT;"
    "CREATE INDEX task_due ON task (due, id);"
    "CREATE INDEX task_resource ON task (resource_id);"
    /*
     * Schedule a backup task (kind 5) and a key synchronization task (kind 7) for each active
     * cluster (state 4).
     */
    "INSERT INTO task (due, kind, resource_id)"
    " SELECT coalesce(max(backup.created), cluster.created) + kinds.column2, kinds.column1,"
    " cluster.cluster_id FROM cluster LEFT JOIN backup ON backup.cluster_id = cluster.cluster_id,"
    " (VALUES (5, 86400000000), (7, 0)) AS kinds"
    " WHERE cluster.state = 4 GROUP BY cluster.cluster_id, kinds.column1;"
    "CREATE TABLE resource_policy (resource_id TEXT PRIMARY KEY, policy TEXT NOT NULL,"
    " mac BLOB NOT NULL) STRICT;"
    "CREATE TABLE api_call (number INTEGER PRIMARY KEY AUTOINCREMENT, at INTEGER NOT NULL,"
    " region TEXT NOT NULL, record TEXT NOT NULL, mac BLOB NOT NULL) STRICT;";

/*
 * Version 5 adds the journal. Existing audit events belong to no journal entry. It also drops the
 * key_owner index, which slowed every key write and was used only when deleting a user.
 */
static const char version_5[] =
    "DROP INDEX key_owner;"
    "ALTER TABLE audit ADD COLUMN entry INTEGER NOT NULL DEFAULT 0;"
    "CREATE TABLE journal (number INTEGER PRIMARY KEY AUTOINCREMENT, entry INTEGER NOT NULL,"
    " at INTEGER NOT NULL, program TEXT NOT NULL, line TEXT NOT NULL, status INTEGER NOT NULL,"
    " error INTEGER NOT NULL, refusal TEXT NOT NULL, answer TEXT NOT NULL, guesses TEXT NOT NULL,"
    " mac BLOB NOT NULL) STRICT;"
    "CREATE TABLE journal_note (number INTEGER PRIMARY KEY AUTOINCREMENT, entry INTEGER NOT NULL,"
    " kind INTEGER NOT NULL, cluster_id TEXT NOT NULL, name TEXT NOT NULL, count INTEGER NOT NULL,"
    " mac BLOB NOT NULL) STRICT;";

/* Version 6 adds the certificate objects that applications store in an HSM. */
static const char version_6[] =
    "CREATE TABLE certificate (number INTEGER PRIMARY KEY, partition INTEGER NOT NULL"
    " REFERENCES partition (id) ON DELETE CASCADE, reference INTEGER NOT NULL,"
    " attributes BLOB NOT NULL, mac BLOB NOT NULL, UNIQUE (partition, reference)) STRICT;";

/* Version 7 adds KMS keys, key material, and aliases. */
static const char version_7[] =
    "CREATE TABLE kms (number INTEGER PRIMARY KEY AUTOINCREMENT, kind INTEGER NOT NULL,"
    " region TEXT NOT NULL, name TEXT NOT NULL, owner INTEGER NOT NULL, record BLOB NOT NULL,"
    " mac BLOB NOT NULL, UNIQUE (kind, region, name)) STRICT;"
    "CREATE INDEX kms_region ON kms (kind, region);"
    "CREATE INDEX kms_owner ON kms (owner, kind);";

/*
 * Schema version 8 adds user IDs. It also adds quorum tokens that remain valid after logout.
 *
 * Existing users are numbered in creation order, and a user gets the same ID in all clones and
 * backups of a cluster. The new ID is added to a user row's MAC the next time that the row is
 * updated.
 */
static const char version_8[] =
    "ALTER TABLE user ADD COLUMN id INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE user ADD COLUMN id_in_mac INTEGER NOT NULL DEFAULT 0;"
    "UPDATE user SET id = ids.id FROM partition AS own, (SELECT lineage, name,"
    " CASE name WHEN 'admin' THEN 1 WHEN 'app_user' THEN 2 ELSE 2 + row_number() OVER"
    " (PARTITION BY lineage ORDER BY name IN ('admin', 'app_user'), min(number)) END AS id"
    " FROM user AS u JOIN partition AS p ON p.id = u.partition GROUP BY lineage, name) AS ids"
    " WHERE own.id = user.partition AND ids.lineage = own.lineage AND ids.name = user.name;"
    "CREATE INDEX user_id ON user (partition, id);"
    "CREATE TABLE held_token (number INTEGER PRIMARY KEY, partition INTEGER NOT NULL,"
    " id INTEGER NOT NULL, service INTEGER NOT NULL, handle INTEGER NOT NULL,"
    " username TEXT NOT NULL, created INTEGER NOT NULL, record BLOB NOT NULL,"
    " approvers BLOB NOT NULL, mac BLOB NOT NULL, UNIQUE (partition, id),"
    " FOREIGN KEY (partition, username) REFERENCES user (partition, name) ON DELETE CASCADE)"
    " STRICT;";

/* Version 9 adds CloudHSM Classic. */
static const char version_9[] =
    "CREATE TABLE luna (number INTEGER PRIMARY KEY AUTOINCREMENT, kind INTEGER NOT NULL,"
    " owner INTEGER NOT NULL, name TEXT, size INTEGER NOT NULL, sealed BLOB,"
    " UNIQUE (owner, kind, name)) STRICT;"
    "CREATE INDEX luna_owner ON luna (owner, kind, number, size);";

/*
 * Version 10 adds an index for finding the replicas of a KMS multi-Region key. The new version
 * number also keeps earlier releases from opening the database, because they would rotate or delete
 * each replica independently.
 */
static const char version_10[] = "CREATE INDEX kms_name ON kms (kind, name);";

static_assert(CLUSTER_ACTIVE == 4 && TASK_CLUSTER_BACKUP == 5 && TASK_CLUSTER_SYNC == 7,
    "version 4 has these as numbers");

/* migrations[n] upgrades the schema from version n to version n + 1. */
static const char *const migrations[SCHEMA_VERSION] = {version_1, version_2, version_3, version_4,
    version_5, version_6, version_7, version_8, version_9, version_10};

static int set_version(struct sqlite_db *db, int64_t version, struct error *err)
{
	char pragma[96];

	(void)snprintf(pragma, sizeof(pragma),
	    "PRAGMA application_id = %d; PRAGMA user_version = %d", APPLICATION_ID, (int)version);
	return sqlite_script(db, pragma, err);
}

int schema_migrate(struct sqlite_db *db, int64_t from, int64_t to, struct error *err)
{
	int rc = 0;

	for (int64_t version = from; !rc && version < to; version++)
		rc = sqlite_script(db, migrations[version], err);
	return rc ? rc : set_version(db, to, err);
}

/*
 * Migrates the schema. The version is read again inside the transaction, because another process
 * might have migrated it first.
 */
static int migrate(struct sqlite_db *db, struct error *err)
{
	int64_t from = 0;
	bool was_locked = db->is_locked;
	int rc = was_locked ? 0 : db_lock(&db->base, DB_WAIT_MS, err);

	/*
	 * If the database was replaced after we opened it, stop, so that we don't write to the new
	 * database's WAL.
	 */
	if (!rc && !was_locked)
		rc = db_in_place(&db->base, err);
	if (!rc)
		rc = db_begin(&db->base, DB_WRITE_UNFLUSHED, err);
	if (!rc)
		rc = sqlite_number(db, "PRAGMA user_version", &from, err);
	if (!rc && from < SCHEMA_VERSION)
		rc = schema_migrate(db, from, SCHEMA_VERSION, err);
	if (!rc)
		rc = db_commit(&db->base, err);
	else
		db_rollback(&db->base);
	if (!was_locked)
		db_unlock(&db->base);
	return rc;
}

/*
 * Counts all schema objects in *tables, and triggers and views in *foreign. localhsm never creates
 * triggers or views, and they could change the effect of our statements.
 */
static int count_tables(struct sqlite_db *db, int64_t *tables, int64_t *foreign, struct error *err)
{
	struct db_rows *rows = NULL;
	bool found = false;
	int rc = db_query(&db->base, err, &rows,
	    "SELECT count(*), sum(type IN ('trigger', 'view')) FROM sqlite_schema", "");

	if (!rc)
		rc = db_next(rows, &found, err);
	*tables = found ? db_int64(rows, 0) : 0;
	*foreign = found ? db_int64(rows, 1) : 0;
	db_done(rows);
	return rc;
}

int schema_check(struct sqlite_db *db, bool *is_empty, struct error *err)
{
	int64_t version = 0, application = 0, tables = 0, foreign = 0;
	char number[24];
	int rc = sqlite_number(db, "PRAGMA user_version", &version, err);

	if (!rc)
		rc = sqlite_number(db, "PRAGMA application_id", &application, err);
	if (!rc)
		rc = count_tables(db, &tables, &foreign, err);
	if (rc)
		return rc;
	*is_empty = tables == 0;
	if (*is_empty)
		return 0;
	if (application != APPLICATION_ID)
		return error_raise(
		    err, ERR_ESTATE_DAMAGED, db->path, "the file is not a localhsm database");
	if (version > SCHEMA_VERSION) {
		(void)snprintf(number, sizeof(number), "%lld", (long long)version);
		return error_raise(err, ERR_ESTATE_NEWER, db->path, number);
	}
	if (foreign)
		return error_raise(err, ERR_ESTATE_ALTERED,
		    "the database contains triggers or views that localhsm didn't create");
	if (version < 1)
		return error_raise(err, ERR_ESTATE_ALTERED, "the database has no schema version");
	if (version == SCHEMA_VERSION)
		return 0;
	rc = migrate(db, err);
	if (rc == ERR_ESTATE_WRITE)
		error_advise(err,
		    "This estate was created by an earlier version of localhsm, "
		    "and upgrading it requires write access. Copy its directory to a writable "
		    "location.");
	return rc;
}

int schema_create(struct sqlite_db *db, struct error *err)
{
	struct bytes script = BYTES_INIT;
	/*
	 * Use small pages, because most rows are short and a commit writes a whole page for each
	 * modified table and index.
	 */
	int rc = sqlite_script(db, "PRAGMA page_size = 1024; PRAGMA journal_mode = WAL", err);

	for (const struct schema_table *table = schema_tables; table->name; table++) {
		bytes_append_format(
		    &script, "CREATE TABLE \"%s\" (%s) STRICT;", table->name, table->columns);
		for (const struct schema_index *index = table->indexes; index->name; index++)
			bytes_append_format(&script, "CREATE INDEX %s ON \"%s\" (%s);", index->name,
			    table->name, index->columns);
	}
	if (!rc && bytes_failed(&script))
		rc = error_raise(err, ERR_MEMORY);
	if (!rc)
		rc = db_begin(&db->base, DB_WRITE_UNFLUSHED, err);
	if (!rc)
		rc = sqlite_script(db, bytes_text(&script), err);
	bytes_done(&script);
	return rc ? rc : set_version(db, SCHEMA_VERSION, err);
}
