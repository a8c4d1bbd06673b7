/*
 * The audit log: what HSMs write down of management commands, as CloudHSM sends it to CloudWatch.
 * An HSM's log outlives the HSM.
 */
#ifndef LOCALHSM_AUDIT_H
#define LOCALHSM_AUDIT_H

#include "base/attributes.h"
#include "localhsm/estate.h"
#include "localhsm/key.h"
#include "localhsm/quorum.h"
#include "localhsm/user.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct error;

enum audit_log_type { AUDIT_MINIMAL, AUDIT_KEY_DETAILS, AUDIT_USER_DETAILS, AUDIT_BACKUP_RESTORE };

/* What a token is for, or whose value was set. */
struct audit_quorum {
	bool is_known; /* false where the event has nothing to do with a quorum */
	enum quorum_service service;
	unsigned value; /* that was set; 0: none was */
};

#define AUDIT_WHAT_SIZE 40

/* Describes an event for people. Strings that don't apply are empty. */
struct audit_details {
	char what[AUDIT_WHAT_SIZE];     /* An action such as "user created" or "login as admin". */
	char subject[USERNAME_MAX + 1]; /* The affected user, or a new quorum value: "user=2". */
	/* The affected key. The label is known if the cluster or one of its backups has the key. */
	char key[KEY_REFERENCE_SIZE], label[KEY_LABEL_SIZE];
	/* True if only a backup has the key, which might have been renamed since. */
	bool is_backup_label;
	const char *reason; /* Why the command failed. This is a static string. */
};

struct audit_event {
	char hsm_id[RESOURCE_ID_MAX + 1];
	int64_t at;        /* microseconds since 1970, by the estate's clock */
	uint64_t sequence; /* of the HSM: from 0, without gaps */
	const char *opcode; /* "CN_LOGIN (0xd)"; without the number where it is not known */
	uint64_t session;   /* 0: none */
	const char *response; /* "0:HSM Return: SUCCESS" */
	enum audit_log_type type;
	char username[USERNAME_MAX + 1]; /* AUDIT_USER_DETAILS */
	enum user_role role;
	char actor[USERNAME_MAX + 1]; /* The user who ran the command, or "" if no user did. */
	struct audit_details details; /* Valid only if the query asked for details. */
	/* If a key pair was generated, 'details' describes the private key, and this the public key. */
	struct audit_details public_half;
	bool has_failed;
	struct audit_quorum quorum;
	/* AUDIT_KEY_DETAILS; of a quorum's token, secret_handle is the key that it is for, or 0 */
	uint64_t secret_handle, public_handle;
};

/* Selects events from a cluster's audit logs. A NULL string matches all events. */
struct audit_query {
	const char *cluster_id, *hsm_id;
	const char *username; /* The user who ran the command, or whom it affected. */
	const char *key;      /* A key's label, or its reference in hexadecimal or decimal. */
	int64_t since;
	uint64_t limit; /* Only this many of the newest matching events are returned. */
	bool wants_only_failures, wants_details;
};

struct audit_log {
	struct audit_event *events; /* In the order in which they were logged. Free this array. */
	size_t count;
	int64_t begun; /* The time of the first event, matching or not, or INT64_MAX if none. */
};

/*
 * Reads the logs of a cluster's HSMs, including deleted ones. Returns ERR_LAB if the cluster or the
 * HSM has no log.
 */
MUST_CHECK int estate_audit_log(struct estate *estate, const struct audit_query *query,
    struct audit_log *log, struct error *err);

/* Returns the display text for the 'what' field of a change in the journal. */
const char *audit_describe_change(const char *change);

/* "CN_CRYPTO_OFFICER (2)" */
const char *audit_user_type(enum user_role role);
/* The lines that we add to those of the service. */
enum audit_field { AUDIT_FIELD_SERVICE, AUDIT_FIELD_VALUE, AUDIT_FIELD_KEY, AUDIT_FIELDS };
const char *audit_field_name(enum audit_field field);
const char *audit_log_type_name(enum audit_log_type type); /* "MGMT_USER_DETAILS_LOG (2)" */

#endif
