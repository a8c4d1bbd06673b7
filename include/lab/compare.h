/*
 * What differs between two clusters of an estate, seen from outside: no login, and nothing is
 * written, neither to a log. The destination is to become what the source is.
 */
#ifndef LOCALHSM_LAB_COMPARE_H
#define LOCALHSM_LAB_COMPARE_H

#include "base/attributes.h"
#include "base/pool.h"
#include "base/reply-node.h"
#include "lab/document.h"
#include "localhsm/user.h"

#include <stdbool.h>
#include <stddef.h>

struct bytes;
struct config;
struct error;
struct estate;
struct json_writer;

/*
 * Told in the order in which commands can be run: of quorum values that are to be lowered, of
 * users, of keys, of users whom the destination alone has, of quorum values that are to be raised.
 */
enum difference_kind {
	DIFFERENCE_QUORUM_VALUE, /* name: the service */

	/* name: the username */
	DIFFERENCE_USER_COVERAGE, /* the HSMs of one cluster disagree */
	DIFFERENCE_USER,          /* one cluster does not have it */
	DIFFERENCE_ROLE,
	DIFFERENCE_LOCKED,
	DIFFERENCE_PASSWORD, /* of clones only: strangers never hold the same of one */
	DIFFERENCE_MFA,
	DIFFERENCE_QUORUM, /* registration */

	/* name: the reference, label: the key's; both are the source's if it has the key */
	DIFFERENCE_KEY,
	DIFFERENCE_MATERIAL,
	DIFFERENCE_OWNER,
	DIFFERENCE_ATTRIBUTE,        /* member: the attribute's name */
	DIFFERENCE_SHAREE,           /* member: the sharee */
	DIFFERENCE_KEY_QUORUM_VALUE, /* member: "manage-key-quorum-value" or "use-key-quorum-value"
				      */
	DIFFERENCE_KEY_COVERAGE,

	DIFFERENCE_TRUST_ANCHOR, /* name: the certificate reference, on the source if it is there */
	DIFFERENCE_MTLS,         /* name: "enforcement" */

	/* The lists of a twin do not show it. name: a key, a user or a cluster; member: what */
	DIFFERENCE_UNKNOWN,
};
const char *difference_kind_name(enum difference_kind kind); /* "user-coverage" */

/*
 * What makes a difference go, or is the first step to it. Commands that have been run are not
 * suggested for ever: what each fixes is not made different again by the next ones.
 */
enum fix {
	FIX_NONE, /* no one command does, or others must be run first */
	FIX_SET_QUORUM_VALUE,
	FIX_USER_CREATE,
	FIX_USER_REPLICATE,
	FIX_USER_DELETE,
	FIX_CHANGE_PASSWORD,
	FIX_DEREGISTER_MFA, /* these three change the password, too */
	FIX_DEREGISTER_QUORUM,
	FIX_DEREGISTER_BOTH,
	FIX_KEY_REPLICATE,
	FIX_KEY_DELETE,
	FIX_KEY_SET_ATTRIBUTE,
	FIX_KEY_SHARE,
	FIX_KEY_UNSHARE,
};

struct difference {
	enum difference_kind kind;
	const char *name;
	const char *label, *member;       /* NULL where the kind has none */
	const char *source, *destination; /* as each has it, in words; never anything secret */
	enum fix fix;
	/* Of a key that is paired by material, else NULL. The command has this reference. */
	const char *destination_reference;
	const char *owner;   /* of the key, who alone may run the command; NULL: an admin runs it */
	const char *reason;  /* why there is no command; NULL where there is one */
	bool changes_source; /* it is the source that is to be changed */
	enum user_role role; /* of the user, for the fixes of users */
};

struct comparison {
	struct pool pool;
	bool clones;
	struct difference *differences; /* of one thing after the other, each by its name */
	size_t count;
	bool by_material;   /* keys are paired by their material, and not by their references */
	size_t paired_keys; /* that both clusters have, with or without differences */
	bool by_lists;      /* a cluster is a twin, of which only what its lists show counts */
	bool has_passwords; /* password records were compared */
};
void comparison_done(struct comparison *comparison);
size_t compare_count_unknown(const struct comparison *comparison);
/* The result and the remaining risk, for the headline. */
struct compare_summary {
	char text[256];
};
struct compare_summary compare_summary(const struct comparison *comparison);

struct compare_request {
	const char *source_id, *destination_id;
	/* The estate that has the source, if that is another one: no command is offered then. NULL:
	 * the same. */
	struct estate *source_estate;
	/* Offer to delete keys of which no copy would be left in the two clusters. */
	bool deletes_last_copies;
	/* Whether clients use keys of the cluster that are on one HSM only. */
	bool source_takes_one_hsm, destination_takes_one_hsm;
};
/* Sets the last two members from the configuration of a client host, which may be NULL. */
MUST_CHECK int compare_request_configure(struct estate *estate, struct compare_request *request,
    const struct config *config, struct error *err);

/*
 * Compares all HSMs of both clusters that are ACTIVE, also those that no client can reach, in one
 * transaction. A command is offered only if the HSMs would accept it when it is run, after those
 * that are listed before it; of what it takes, only logins and approvals are left out. Nothing is
 * deleted to be replicated again unless the replica would be accepted. *comparison is the caller's,
 * for comparison_done. ERR_LAB for a cluster that does not exist, is not ACTIVE or has no HSM, and
 * for one cluster with itself.
 *
 * Keys of clones are paired by reference. So are those of a twin and its original in another
 * estate; key material, passwords and public keys of users are then not compared, because a twin
 * has new ones. Keys of unrelated clusters are paired by material.
 *
 * Otherwise a twin stands for its real cluster. What it made up or presumed is DIFFERENCE_UNKNOWN,
 * and no command rests on that.
 */
MUST_CHECK int compare_clusters(struct estate *estate, const struct compare_request *request,
    struct comparison *comparison, struct error *err);

/*
 * Appends the line for cloudhsm-cli, without the program's name; nothing where no one command fixes
 * it. Passwords are left out, and asked for. With ids of NULL, a command for one cluster has no
 * --cluster-id.
 */
void compare_fix_line(const struct difference *difference, const char *source_id,
    const char *destination_id, struct bytes *line);

/* Writes the members that compare_reply declares into an open object. */
extern const struct reply_node compare_reply;
void compare_write_json(struct json_writer *out, const struct comparison *comparison,
    const struct compare_request *request);
/* Appends a document. If memory runs out, out is marked as failed. */
void compare_write_page(struct bytes *out, const struct comparison *comparison,
    const struct compare_request *request, struct page_medium medium);

#endif
