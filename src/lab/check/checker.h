/* What a rule reports with. These functions do not fail: a lack of memory is noted in the pool. */
#ifndef LOCALHSM_LAB_CHECK_CHECKER_H
#define LOCALHSM_LAB_CHECK_CHECKER_H

#include "base/bytes.h"
#include "lab/steps.h"
#include "lab/check.h"
#include "lab/inventory/inventory.h"

#define ATTRIBUTE(name) ATTRIBUTE_BIT(ATTR_##name)
/* A token ends with its login, so a single command cannot use one. */
#define NEEDS_APPROVAL " It needs a quorum: type it in an interactive session, and add --approval."
#define REPLACE_ANCHOR "As an admin, move the clients to a newer anchor, and deregister this one."

struct checker {
	const struct inventory *cluster;
	struct check_report *report;
	enum rule_id rule;
	enum severity least;
	/* The finding that is being written. */
	const char *name; /* NULL: there is none */
	const char *label;
	char reference[KEY_REFERENCE_SIZE];
	enum severity severity;
	struct bytes message, advice, command;
};

#define RULE(constant, function, ...) void rule_##function(struct checker *checker);
#include "lab/check-rules.def"
#undef RULE

/* Begin a finding of the rule's usual severity. name NULL: it is about the cluster. */
void found(struct checker *checker, const char *name);
void found_key(struct checker *checker, const struct key_record *key);
/* Append to its texts. */
#define say(checker, ...) bytes_append_format(&(checker)->message, __VA_ARGS__)
#define advise(checker, ...) bytes_append_format(&(checker)->advice, __VA_ARGS__)
/* "hsm-a, hsm-b", or "some HSMs" for an empty mask. */
void name_hsms(const struct checker *checker, uint64_t mask, struct bytes *text);

/* Add a step to its command. The first two name the cluster; the control plane may be AWS's. */
#define step_cli(checker, ...)                                                                     \
	(steps_add(&(checker)->command, "cloudhsm-cli", __VA_ARGS__), name_cluster(checker))
#define step_api(checker, ...)                                                                     \
	(steps_add(&(checker)->command, (checker)->cluster->is_from_lists ? "aws" : "localhsm",    \
	     __VA_ARGS__),                                                                         \
	    name_region(checker))
#define step_localhsm(checker, ...) steps_add(&(checker)->command, "localhsm", __VA_ARGS__)
void name_cluster(struct checker *checker);
void name_region(struct checker *checker);
/* Sets an attribute of the key of the finding. attribute NULL: deletes the key. */
void step_key(struct checker *checker, const char *attribute, const char *value);
/* A sentence for advice that a migrating cluster refuses, or "". */
const char *migration_note(const struct inventory *cluster);
/* Advises who runs the command, and with what approval. */
void advise_owner(struct checker *checker, const struct key_record *key);
void advise_admin(struct checker *checker, enum quorum_service service);

void check_omit(struct check_report *report, enum rule_id rule, const char *cluster_id,
    const char *format, ...) PRINTF_LIKE(4, 5);
/* Says that the rule was not applied, or only in part. */
void not_checked(struct checker *checker, const char *reason);
/* Whether these enum shown_fact are facts. If not, the rule is reported as not checked. */
bool shows(struct checker *checker, unsigned facts);
/* Whether the owner and these attributes of the key are facts. */
bool key_is_shown(const struct key_record *key, uint64_t attributes);
void keys_not_checked(struct checker *checker, size_t count);
/* Calls judge for each key that is shown so, and reports the others as not checked. */
void for_each_key(struct checker *checker, uint64_t attributes,
    void (*judge)(struct checker *checker, const struct key_record *key));

/* availability.c */
bool is_in_service(const struct inventory *cluster);
size_t count_hsms(uint64_t mask);
/* Adds advice and a command for one more HSM. */
void repair_by_new_hsm(struct checker *checker);

/* lock-out.c */
bool can_log_in(const struct inventory_user *user, enum user_role role);
/* Of the admins who can log in; registered: only those who can approve. */
size_t count_admins(const struct inventory *cluster, bool registered);
/* Adds advice, and a command if there is an admin to run it. */
void repair_lock(struct checker *checker, const struct inventory_user *user);

/* age.c: begins a finding if the certificate expires soon, and returns whether it did. */
bool found_expiry(struct checker *checker, const char *what, int64_t expires);

#endif
