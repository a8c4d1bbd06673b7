/*
 * Finds the differences between two simulated clusters, and the commands that make the destination
 * match the source. The comparison reads the HSMs directly, so it doesn't log in, change anything,
 * or write to a log.
 */
#ifndef LOCALHSM_LAB_COMPARE_H
#define LOCALHSM_LAB_COMPARE_H

#include "base/attributes.h"
#include "base/pool.h"
#include "base/reply-node.h"
#include "lab/document.h"
#include "lab/steps.h"
#include "localhsm/user.h"

#include <stddef.h>

struct bytes;
struct config;
struct error;
struct estate;
struct json_writer;

/*
 * The ways in which a source cluster and a destination cluster can differ.
 *
 * A comparison reports differences in the following order, so that the user can fix them from first
 * to last:
 * 1. Quorum values (numbers of required approvals) that must be lowered.
 * 2. Differences in the source cluster's users.
 * 3. Differences in keys.
 * 4. Extra users on the destination cluster.
 * 5. Quorum values that must be raised.
 */
enum difference_kind {
	/* The number of required approvals differs for the quorum service in the 'name' field. */
	DIFFERENCE_QUORUM_VALUE,

	/*
	 * The following values describe a user that differs between the clusters. The difference's
	 * 'name' field contains the username.
	 */
	DIFFERENCE_USER_COVERAGE, /* The user is inconsistent across one cluster's HSMs. */
	DIFFERENCE_USER,          /* The user exists on only one cluster. */
	DIFFERENCE_ROLE,
	DIFFERENCE_LOCKED,
	/*
	 * The user's password differs. Passwords can be compared only between cloned clusters,
	 * because the hashes are salted.
	 */
	DIFFERENCE_PASSWORD,
	DIFFERENCE_MFA,
	DIFFERENCE_QUORUM, /* The user's registered quorum signing key differs. */

	/*
	 * For differences between keys, 'name' is the key reference and 'label' is the key's label.
	 * If both clusters have the key, the values come from the source cluster.
	 */
	DIFFERENCE_KEY,
	DIFFERENCE_MATERIAL,
	DIFFERENCE_OWNER,
	DIFFERENCE_ATTRIBUTE, /* A key attribute differs. The 'member' field names the attribute. */
	/* The key is shared with a user on only one cluster. The 'member' field names that user. */
	DIFFERENCE_SHAREE,
	/*
	 * One of the key's quorum values differs. The 'member' field is "manage-key-quorum-value"
	 * or "use-key-quorum-value".
	 */
	DIFFERENCE_KEY_QUORUM_VALUE,
	DIFFERENCE_KEY_COVERAGE,

	/*
	 * A mutual TLS trust anchor differs. The 'name' field is its certificate reference, which
	 * is taken from the source cluster if both clusters have the trust anchor.
	 */
	DIFFERENCE_TRUST_ANCHOR,
	/* Mutual TLS enforcement differs. The 'name' field is always "enforcement". */
	DIFFERENCE_MTLS,

	/*
	 * A property can't be compared, because the inventory doesn't show it. 'name' identifies
	 * the key, user, or cluster, and 'member' names the property.
	 */
	DIFFERENCE_UNKNOWN,
};
/* Returns the name used in JSON output, such as "user-coverage". */
const char *difference_kind_name(enum difference_kind kind);

/*
 * A cloudhsm-cli command that is suggested to fix a difference. No suggested command undoes an
 * earlier one, so the user can keep comparing and fixing until no more commands are suggested.
 */
enum fix {
	FIX_NONE, /* No command can currently fix the difference. */
	FIX_SET_QUORUM_VALUE,
	FIX_USER_CREATE,
	FIX_USER_REPLICATE,
	FIX_USER_DELETE,
	FIX_CHANGE_PASSWORD,
	/*
	 * The following three commands deregister a user's MFA or quorum signing keys. They also
	 * change the user's password.
	 */
	FIX_DEREGISTER_MFA,
	FIX_DEREGISTER_QUORUM,
	FIX_DEREGISTER_BOTH,
	FIX_KEY_REPLICATE,
	FIX_KEY_DELETE,
	FIX_KEY_SET_ATTRIBUTE,
	FIX_KEY_SHARE,
	FIX_KEY_UNSHARE,
};

/* A command that can run only after an earlier one. The fields are as in struct difference. */
struct later_fix {
	enum fix fix;
	bool changes_source;
	enum user_role role;
	const char *owner;
};

struct difference {
	enum difference_kind kind;
	const char *name;
	/*
	 * 'label' is the affected key's label. 'member' names the attribute or other detail that
	 * differs. Each is NULL if it doesn't apply to this type of difference.
	 */
	const char *label, *member;
	/* The value on each cluster, for display. These strings never contain secrets. */
	const char *source, *destination;
	enum fix fix;
	/*
	 * The key's reference on the destination cluster. The suggested repair command uses it to
	 * select the key. It is set only if the key was found on both clusters by comparing key
	 * material, because the two copies can then have different references.
	 */
	const char *destination_reference;
	/* The key owner who must run the command, or NULL if an admin runs it. */
	const char *owner;
	bool has_key_quorum; /* True if the owner needs approval to change the key. */
	/*
	 * The reason why no repair command is suggested, or NULL if a command is suggested. It can
	 * also be NULL if the two clusters are in different estates, because localhsm never
	 * suggests commands for such clusters.
	 */
	const char *reason;
	/* True if the command changes the source cluster instead of the destination cluster. */
	bool changes_source;
	enum user_role role; /* The user's role, for commands that manage a user. */
	/*
	 * The commands that complete the repair after 'fix'. If 'fix' is FIX_NONE, they depend on
	 * the later commands of an earlier difference. No 'fix' depends on a later command, so a
	 * script can ignore these commands and compare again.
	 */
	const struct later_fix *later;
	size_t n_later;
	/* How to run 'fix', at index 0, and then each of the later commands. */
	const struct repair_prerequisites *prerequisites;
	const char *explanation; /* Sentences that say why the commands are needed, or NULL. */
};

struct comparison {
	struct pool pool;
	bool clones;
	/* The differences between the clusters, grouped by the affected user, key, or setting. */
	struct difference *differences;
	size_t count;
	bool by_material;   /* True if keys are matched by key material, not by reference. */
	size_t paired_keys; /* Number of keys that exist on both clusters. */
	/*
	 * True if either cluster is a twin. In that case, the comparison uses only the values that
	 * were collected from the real cluster.
	 */
	bool by_lists;
	bool has_passwords; /* True if password hashes were compared. */
};
void comparison_done(struct comparison *comparison);
size_t compare_count_unknown(const struct comparison *comparison);
/*
 * The headline of the output. It says whether the clusters match, and how many keys exist only on
 * the source cluster.
 */
struct compare_summary {
	char text[256];
};
struct compare_summary compare_summary(const struct comparison *comparison);

struct compare_request {
	const char *source_id, *destination_id;
	/*
	 * The estate that contains the source cluster, or NULL if both clusters are in the same
	 * estate. No repair commands are suggested for clusters in different estates.
	 */
	struct estate *source_estate;
	/* If true, a suggested command may delete the only remaining copy of a key. */
	bool deletes_last_copies;
	/*
	 * By default, a CloudHSM client refuses to use a key that exists on only one HSM. Each
	 * field is true if that check is turned off for the corresponding cluster, or if the
	 * client's setting is unknown.
	 */
	bool source_takes_one_hsm, destination_takes_one_hsm;
};
/*
 * Sets 'source_takes_one_hsm' and 'destination_takes_one_hsm' from the client configuration.
 * 'config' may be NULL.
 */
MUST_CHECK int compare_request_configure(struct estate *estate, struct compare_request *request,
    const struct config *config, struct error *err);

/*
 * Compares all ACTIVE HSMs of both clusters in one transaction, including HSMs that clients can't
 * reach. On success, the caller must free *comparison with comparison_done(). Returns ERR_LAB if a
 * cluster doesn't exist, isn't ACTIVE, has no HSMs, or is compared with itself.
 *
 * The result suggests commands that fix the differences. A command is suggested only if the HSMs
 * would accept it after the preceding commands have run. Passwords and the availability of
 * approvers are not checked. If a fix deletes a user or key in order to re-create it, the deletion
 * is suggested only if the re-creation would succeed.
 *
 * If the clusters are clones, keys are matched by key reference. Otherwise, they are matched by key
 * material.
 *
 * Special rules apply to a twin:
 * - If the twin was built from the source cluster, and that cluster is in another estate, keys are
 *   matched by reference. Key material, passwords, and signing keys are not compared.
 * - If the twin was built from a real cluster, some of the real values may be unknown. They are
 *   reported as DIFFERENCE_UNKNOWN, and no suggested command depends on them.
 */
MUST_CHECK int compare_clusters(struct estate *estate, const struct compare_request *request,
    struct comparison *comparison, struct error *err);

/*
 * Appends the cloudhsm-cli arguments that fix the difference, or nothing if there is no fix. The
 * arguments omit passwords, because cloudhsm-cli prompts for them. If the cluster IDs are NULL,
 * --cluster-id is omitted.
 */
void compare_fix_line(const struct difference *difference, const char *source_id,
    const char *destination_id, struct bytes *line);

/* Returns the difference's first command for index 0, and its later commands for other indexes. */
struct later_fix compare_step(const struct difference *difference, size_t index);
bool compare_fix_replicates(enum fix fix);
/* Like compare_fix_line(), but for one of the difference's later commands. */
void compare_later_line(const struct difference *difference, const struct later_fix *later,
    const struct compare_request *request, struct bytes *line);

/* compare_reply declares the JSON fields that compare_write_json() adds to an open object. */
extern const struct reply_node compare_reply;
void compare_write_json(struct json_writer *out, const struct comparison *comparison,
    const struct compare_request *request);
/* Appends the comparison as text, Markdown, or HTML. Marks 'out' as failed if memory runs out. */
void compare_write_page(struct bytes *out, const struct comparison *comparison,
    const struct compare_request *request, struct page_medium medium);

#endif
