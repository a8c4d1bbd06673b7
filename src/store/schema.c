/*
 * Defines the database tables. If you change them, increment SCHEMA_VERSION, and add a migration to
 * sqlite/schema.c that produces the same columns in the same order.
 */
#include "store/schema.h"

const struct schema_table schema_tables[SCHEMA_TABLES + 1] = {
    {"setting", "name TEXT PRIMARY KEY, value TEXT NOT NULL, mac BLOB NOT NULL"},
    {"subnet", "subnet_id TEXT PRIMARY KEY, zone TEXT NOT NULL, cidr TEXT NOT NULL"},
    {"cluster",
	"number INTEGER PRIMARY KEY, cluster_id TEXT NOT NULL UNIQUE, type INTEGER NOT NULL, mode "
	"INTEGER NOT NULL, state INTEGER NOT NULL, state_message TEXT NOT NULL, created INTEGER "
	"NOT NULL, deleted INTEGER NOT NULL, retention_days INTEGER NOT NULL, source_backup_id "
	"TEXT NOT NULL, security_group TEXT NOT NULL, vpc_id TEXT NOT NULL, dual_stack INTEGER NOT "
	"NULL, lineage BLOB NOT NULL, csr TEXT, hsm_certificate TEXT, aws_hardware_certificate "
	"TEXT, manufacturer_hardware_certificate TEXT, cluster_certificate TEXT, trust_anchor "
	"TEXT, sealed_key BLOB NOT NULL, mac BLOB NOT NULL, region TEXT NOT NULL DEFAULT "
	"'us-east-1', rollback_until INTEGER NOT NULL DEFAULT 0, rollback_backup TEXT NOT NULL "
	"DEFAULT ''"},
    {"cluster_subnet", "cluster_id TEXT NOT NULL REFERENCES cluster (cluster_id), subnet_id TEXT "
		       "NOT NULL REFERENCES subnet (subnet_id), UNIQUE (cluster_id, subnet_id)"},
    {"partition", "id INTEGER PRIMARY KEY AUTOINCREMENT, type INTEGER NOT NULL, mode INTEGER NOT "
		  "NULL, lineage BLOB NOT NULL, mac BLOB NOT NULL, quorum_user INTEGER NOT NULL "
		  "DEFAULT 1, quorum_quorum INTEGER NOT NULL DEFAULT 1, quorum_cluster INTEGER NOT "
		  "NULL DEFAULT 1, mtls_level INTEGER NOT NULL DEFAULT 0, tokens_made INTEGER NOT "
		  "NULL DEFAULT 0, limited_write INTEGER NOT NULL DEFAULT 0"},
    {"hsm",
	"number INTEGER PRIMARY KEY, hsm_id TEXT NOT NULL UNIQUE, cluster_id TEXT NOT NULL "
	"REFERENCES cluster (cluster_id), zone TEXT NOT NULL, subnet_id TEXT NOT NULL, eni_id TEXT "
	"NOT NULL, ip TEXT NOT NULL UNIQUE, state INTEGER NOT NULL, state_message TEXT NOT NULL, "
	"created INTEGER NOT NULL, partition INTEGER REFERENCES partition (id), mac BLOB NOT NULL",
	{{"hsm_cluster", "cluster_id"}, {"hsm_partition", "partition"}}},
    {"backup",
	"number INTEGER PRIMARY KEY, backup_id TEXT NOT NULL UNIQUE, cluster_id TEXT NOT NULL, "
	"state INTEGER NOT NULL, created INTEGER NOT NULL, copied INTEGER NOT NULL, deleted "
	"INTEGER NOT NULL, type INTEGER NOT NULL, mode INTEGER NOT NULL, never_expires INTEGER NOT "
	"NULL, source_backup TEXT NOT NULL, source_cluster TEXT NOT NULL, source_region TEXT NOT "
	"NULL, partition INTEGER REFERENCES partition (id), mac BLOB NOT NULL, region TEXT NOT "
	"NULL DEFAULT 'us-east-1'",
	{{"backup_partition", "partition"}, {"backup_cluster", "cluster_id"}}},
    {"tag", "number INTEGER PRIMARY KEY, resource_id TEXT NOT NULL, key TEXT NOT NULL, value TEXT "
	    "NOT NULL, UNIQUE (resource_id, key)"},
    {"fault", "hsm_id TEXT NOT NULL, kind TEXT NOT NULL, UNIQUE (hsm_id, kind)"},
    {"event", "id INTEGER PRIMARY KEY AUTOINCREMENT, partition INTEGER NOT NULL, kind INTEGER NOT "
	      "NULL, at INTEGER NOT NULL"},
    {"user",
	"number INTEGER PRIMARY KEY, partition INTEGER NOT NULL REFERENCES partition (id) ON "
	"DELETE CASCADE, name TEXT NOT NULL, role INTEGER NOT NULL, cost INTEGER NOT NULL, salt "
	"BLOB NOT NULL, hash BLOB NOT NULL, failures INTEGER NOT NULL, mac BLOB NOT NULL, "
	"public_key BLOB NOT NULL DEFAULT x'', mfa INTEGER NOT NULL DEFAULT 0, quorum INTEGER NOT "
	"NULL DEFAULT 0, id INTEGER NOT NULL DEFAULT 0, id_in_mac INTEGER NOT NULL DEFAULT 0, "
	"UNIQUE (partition, name)",
	{{"user_id", "partition, id"}}},
    {"key_version",
	"id INTEGER PRIMARY KEY AUTOINCREMENT, digest BLOB NOT NULL UNIQUE, sealed BLOB NOT NULL"},
    {"key",
	"number INTEGER PRIMARY KEY, partition INTEGER NOT NULL REFERENCES partition (id) ON "
	"DELETE CASCADE, handle INTEGER NOT NULL, version INTEGER NOT NULL REFERENCES key_version "
	"(id), type INTEGER NOT NULL, class INTEGER NOT NULL, label TEXT NOT NULL, key_id BLOB NOT "
	"NULL, owner TEXT NOT NULL, sharees TEXT NOT NULL, UNIQUE (partition, handle)",
	{{"key_label", "partition, label"}, {"key_key_id", "partition, key_id"},
	    {"key_class", "partition, class, type"}, {"key_by_version", "version"}}},
    {"login",
	"id INTEGER PRIMARY KEY AUTOINCREMENT, partition INTEGER NOT NULL REFERENCES partition "
	"(id) ON DELETE CASCADE, username TEXT NOT NULL, role INTEGER NOT NULL, slot INTEGER NOT "
	"NULL, keys INTEGER NOT NULL DEFAULT 0, asymmetric_keys INTEGER NOT NULL DEFAULT 0",
	{{"login_user", "partition, username"}}},
    {"token",
	"id INTEGER PRIMARY KEY AUTOINCREMENT, partition INTEGER NOT NULL REFERENCES partition "
	"(id) ON DELETE CASCADE, login INTEGER NOT NULL REFERENCES login (id) ON DELETE CASCADE, "
	"service INTEGER NOT NULL, handle INTEGER NOT NULL, username TEXT NOT NULL, created "
	"INTEGER NOT NULL, record BLOB NOT NULL, mac BLOB NOT NULL",
	{{"token_partition", "partition"}, {"token_login", "login"}}},
    {"anchor", "number INTEGER PRIMARY KEY, partition INTEGER NOT NULL REFERENCES partition (id) "
	       "ON DELETE CASCADE, reference INTEGER NOT NULL, certificate TEXT NOT NULL, mac BLOB "
	       "NOT NULL, UNIQUE (partition, reference)"},
    {"audit_stream",
	"partition INTEGER PRIMARY KEY, cluster_id TEXT NOT NULL, hsm_id TEXT NOT NULL, mac BLOB "
	"NOT NULL",
	{{"audit_stream_cluster", "cluster_id, hsm_id"}}},
    {"audit", "number INTEGER PRIMARY KEY AUTOINCREMENT, partition INTEGER NOT NULL, sequence "
	      "INTEGER NOT NULL, at INTEGER NOT NULL, opcode INTEGER NOT NULL, session INTEGER NOT "
	      "NULL, response INTEGER NOT NULL, username TEXT NOT NULL, role INTEGER NOT NULL, "
	      "secret_handle INTEGER NOT NULL, public_handle INTEGER NOT NULL, mac BLOB NOT NULL, "
	      "entry INTEGER NOT NULL DEFAULT 0, UNIQUE (partition, sequence)"},
    {"task",
	"id INTEGER PRIMARY KEY AUTOINCREMENT, due INTEGER NOT NULL, kind INTEGER NOT NULL, "
	"resource_id TEXT NOT NULL, UNIQUE (kind, resource_id)",
	{{"task_due", "due, id"}, {"task_resource", "resource_id"}}},
    {"resource_policy", "resource_id TEXT PRIMARY KEY, policy TEXT NOT NULL, mac BLOB NOT NULL"},
    {"api_call", "number INTEGER PRIMARY KEY AUTOINCREMENT, at INTEGER NOT NULL, region TEXT NOT "
		 "NULL, record TEXT NOT NULL, mac BLOB NOT NULL"},
    {"journal", "number INTEGER PRIMARY KEY AUTOINCREMENT, entry INTEGER NOT NULL, at INTEGER NOT "
		"NULL, program TEXT NOT NULL, line TEXT NOT NULL, status INTEGER NOT NULL, error "
		"INTEGER NOT NULL, refusal TEXT NOT NULL, answer TEXT NOT NULL, guesses TEXT NOT "
		"NULL, mac BLOB NOT NULL"},
    {"journal_note",
	"number INTEGER PRIMARY KEY AUTOINCREMENT, entry INTEGER NOT NULL, kind INTEGER NOT NULL, "
	"cluster_id TEXT NOT NULL, name TEXT NOT NULL, count INTEGER NOT NULL, mac BLOB NOT NULL"},
    {"certificate", "number INTEGER PRIMARY KEY, partition INTEGER NOT NULL REFERENCES partition "
		    "(id) ON DELETE CASCADE, reference INTEGER NOT NULL, attributes BLOB NOT NULL, "
		    "mac BLOB NOT NULL, UNIQUE (partition, reference)"},
    {"kms",
	"number INTEGER PRIMARY KEY AUTOINCREMENT, kind INTEGER NOT NULL, region TEXT NOT NULL, "
	"name TEXT NOT NULL, owner INTEGER NOT NULL, record BLOB NOT NULL, mac BLOB NOT NULL, "
	"UNIQUE (kind, region, name)",
	{{"kms_region", "kind, region"}, {"kms_owner", "owner, kind"}, {"kms_name", "kind, name"}}},
    {"held_token", "number INTEGER PRIMARY KEY, partition INTEGER NOT NULL, id INTEGER NOT NULL, "
		   "service INTEGER NOT NULL, handle INTEGER NOT NULL, username TEXT NOT NULL, "
		   "created INTEGER NOT NULL, record BLOB NOT NULL, approvers BLOB NOT NULL, mac "
		   "BLOB NOT NULL, UNIQUE (partition, id), FOREIGN KEY (partition, username) "
		   "REFERENCES \"user\" (partition, name) ON DELETE CASCADE"},
    {"luna",
	"number INTEGER PRIMARY KEY AUTOINCREMENT, kind INTEGER NOT NULL, owner INTEGER NOT NULL, "
	"name TEXT, size INTEGER NOT NULL, sealed BLOB, UNIQUE (owner, kind, name)",
	{{"luna_owner", "owner, kind, number, size"}}},
};
