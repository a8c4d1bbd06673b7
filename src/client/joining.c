/*
 * Warns 'localhsm run' about a change to a user or a policy that a joining HSM missed. The warning
 * is withdrawn when any process repeats the change on that HSM.
 */
#include "client/private.h"

#include "base/diagnostic.h"
#include "base/names.h"
#include "base/sentence.h"
#include "base/text.h"

#include <errno.h>
#include <string.h>

/* The changes that a cluster never synchronizes. */
static const struct change_type {
	const char *kind;   /* See struct fan_out. */
	const char *name;   /* Precedes the name of the changed item, if it has one. */
	bool replaces_user; /* True if the change makes earlier changes to the user irrelevant. */
} types[] = {
    {"user-create", "the creation of user ", true},
    {"user-replicate", "the replication of user ", true},
    {"user-delete", "the deletion of user ", true},
    {"user-change-password", "the password change for user "},
    {"user-change-mfa", "the MFA change for user "},
    {"user-register", "the registration of a signing key for user "},
    {"quorum-set-value", "the new quorum value for the service "},
    {"mtls-register", "the registration of a trust anchor"},
    {"mtls-deregister", "the deregistration of a trust anchor"},
    {"mtls-set-enforcement", "the change to mutual TLS enforcement"},
};

/* Sends or withdraws the warning that one HSM missed one change. */
static void report(
    enum diagnostic_kind kind, const char *hsm_id, const struct change_type *type, const char *item)
{
	char text[ERROR_TEXT_MAX];

	sentence_print(text, sizeof(text), "HSM %s missed %s%s", hsm_id, type->name, item);
	diagnostic_send(&(struct diagnostic){.kind = kind,
	    .risk = RISK_CHANGE_DURING_JOIN,
	    .library = program_invocation_short_name,
	    .failure = text,
	    .cause = "The HSM was still joining the cluster, and HSMs don't synchronize users, "
		     "quorum values, or mutual TLS settings.",
	    .fix = "After you create an HSM, repeat describe-clusters until the HSM's state is "
		   "ACTIVE, and then make the change.",
	    .request = names_hash_text(text)});
}

/* Returns true if 'change', which has the type 'type', makes up for a change that was missed. */
static bool repairs(
    const struct fan_out *change, const struct change_type *type, const struct change_type *missed)
{
	if (type == missed)
		return true;
	if (!type->replaces_user || !starts_with(missed->kind, "user-"))
		return false;
	/* An HSM that missed a deletion ignores the new user, and keeps the old password. */
	return strcmp(missed->kind, "user-delete") != 0 || change->accepted == change->asked;
}

static void withdraw(const char *hsm_id, const struct fan_out *change,
    const struct change_type *type, const char *item)
{
	for (size_t i = 0; i < ARRAY_LENGTH(types); i++) {
		if (repairs(change, type, &types[i]))
			report(DIAGNOSTIC_WITHDRAWAL, hsm_id, &types[i], item);
	}
}

static const struct change_type *find_type(const char *kind)
{
	for (size_t i = 0; kind && i < ARRAY_LENGTH(types); i++) {
		if (strcmp(kind, types[i].kind) == 0)
			return &types[i];
	}
	return NULL;
}

void connection_report_joining(const struct connection *connection, const struct fan_out *change)
{
	const struct change_type *type = find_type(change->kind);
	const char *item = change->item ? change->item : change->subject;

	if (!type || !diagnostic_path())
		return;
	if (!item)
		item = "";
	for (size_t i = 0; i < connection->n_absent; i++) {
		if (connection->absent[i].miss == MISS_JOINING)
			report(DIAGNOSTIC_WARNING, connection->absent[i].hsm_id, type, item);
	}
	for (size_t i = 0; i < connection->n_links; i++) {
		const struct hsm_link *link = &connection->links[i];

		if (link->session.role != ROLE_NONE && !link->refused && !link->lacks_user)
			withdraw(link->hsm.hsm_id, change, type, item);
	}
}
