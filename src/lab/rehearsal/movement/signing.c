/*
 * Detects whether a rehearsal used the dummy signing keys that 'localhsm twin' generates. With
 * those keys, a script can approve operations unattended. The real migration needs each user's own
 * private key, so the report must warn about the difference.
 */
#include "base/text.h"
#include "lab/rehearsal/movement/private.h"
#include "localhsm/journal.h"
#include "partition/audit-names.h"

#include <string.h>

static bool needs_signature(const struct journal_change *change)
{
	return survey_change_is_among(change, AUDIT_BIT(AUDIT_APPROVE_TOKEN) |
						  AUDIT_BIT(AUDIT_REGISTER_PUBLIC_KEY) |
						  AUDIT_BIT(AUDIT_REGISTER_MFA));
}

static bool has_signed_change(
    const struct journal_change *changes, size_t count, const char *cluster_id)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(changes[i].cluster_id, cluster_id) == 0 && needs_signature(&changes[i]))
			return true;
	}
	return false;
}

/*
 * Returns true for a successful MFA login. A login records no change, so this checks the command
 * line.
 */
static bool is_mfa_login(const struct journal_command *command)
{
	return command->status == 0 && starts_with(command->line, "login ") &&
	       strstr(command->line, " mfa-token-sign");
}

static bool signed_on(const struct journal_report *journal, const char *cluster_id)
{
	for (size_t i = 0; i < journal->n_commands; i++) {
		const struct journal_command *command = &journal->commands[i];

		if (is_mfa_login(command) ||
		    has_signed_change(command->changes, command->n_changes, cluster_id))
			return true;
	}
	return has_signed_change(journal->others, journal->n_others, cluster_id);
}

/*
 * Returns true if the two lists have a public key in common. Each key is followed by a space.
 * Either list may be NULL.
 */
static bool share_a_key(const char *keys, const char *others)
{
	for (const char *end; keys && others && (end = strchr(keys, ' ')); keys = end + 1) {
		if (memmem(others, strlen(others), keys, (size_t)(end - keys)))
			return true;
	}
	return false;
}

/*
 * Returns true if a user on this cluster has registered a dummy signing key that 'localhsm twin'
 * generated.
 */
static bool has_twin_key(const struct movement *movement, size_t site)
{
	const struct site_facts *facts = movement->survey->facts;

	for (size_t i = 0; i < movement->n_sites; i++) {
		if (facts[i].twin &&
		    share_a_key(facts[i].last.signing_keys, facts[site].last.signing_keys))
			return true;
	}
	return false;
}

void movement_find_twin_signatures(struct movement *movement, const struct journal_report *journal)
{
	for (size_t i = 0; i < movement->n_sites; i++) {
		if (has_twin_key(movement, i) && signed_on(journal, movement->sites[i].id))
			movement->signed_with_twin_keys = true;
	}
}
