/* Searches the journal for the commands that repaired a lost user, key, or setting. */
#include "lab/rehearsal/movement/private.h"
#include "localhsm/journal.h"
#include "localhsm/key.h"
#include "partition/audit-names.h"

#include <stdio.h>
#include <string.h>

#define USER_CREATION (AUDIT_BIT(AUDIT_CREATE_USER) | AUDIT_BIT(AUDIT_CREATE_CO))
#define USER_DELETION AUDIT_BIT(AUDIT_DELETE_USER)

/*
 * The changes that repair each kind of loss. The remaining kinds have no entry, because the journal
 * doesn't show which certificate or key attribute a command changed.
 */
static const uint64_t repairs[LACK_KINDS] = {
    [LACK_USER] = USER_CREATION,
    [LACK_PASSWORD] = USER_CREATION | USER_DELETION | AUDIT_BIT(AUDIT_CHANGE_PSWD),
    [LACK_UNLOCKED] = USER_CREATION | USER_DELETION | AUDIT_BIT(AUDIT_CHANGE_PSWD),
    [LACK_REGISTRATION] = AUDIT_BIT(AUDIT_REGISTER_PUBLIC_KEY) | AUDIT_BIT(AUDIT_REGISTER_MFA) |
			  AUDIT_BIT(AUDIT_DEREGISTER_MFA),
    [LACK_QUORUM_VALUE] = AUDIT_BIT(AUDIT_SET_M_VALUE),
    [LACK_MTLS] = AUDIT_BIT(AUDIT_SET_POLICY),
    [LACK_KEY] = AUDIT_BIT(AUDIT_INSERT_MASKED_OBJECT),
    [LACK_USER_DELETION] = USER_DELETION,
    [LACK_KEY_DELETION] = AUDIT_BIT(AUDIT_TOMBSTONE_OBJECT),
};

bool survey_change_is_among(const struct journal_change *change, uint64_t opcodes)
{
	for (int opcode = 0; opcode < AUDIT_OPCODES; opcode++) {
		if ((opcodes & AUDIT_BIT(opcode)) &&
		    strcmp(change->what, audit_opcode_change(opcode)) == 0)
			return true;
	}
	return false;
}

static bool is_same_item(const struct journal_change *change, const struct lack *lack)
{
	char reference[KEY_REFERENCE_SIZE];
	const char *name =
	    lack_is_of_key(lack) ? key_reference_text(lack->reference, reference) : lack->name;
	/* The journal appends the new value to a quorum service's name, as in "user: 2". */
	const size_t len = strcspn(change->name, ":");

	return lack->kind == LACK_MTLS ||
	       (strlen(name) == len && strncmp(change->name, name, len) == 0);
}

/* Returns the net number of HSMs that the commands after 'command' added to the cluster. */
static size_t count_added_hsms(const struct journal_report *journal,
    const struct journal_command *command, const char *cluster_id)
{
	size_t created = 0, deleted = 0;

	while (++command < journal->commands + journal->n_commands) {
		for (size_t i = 0; i < command->n_changes; i++) {
			const struct journal_change *change = &command->changes[i];

			if (strcmp(change->cluster_id, cluster_id) != 0)
				continue;
			created += strcmp(change->what, "CreateHsm") == 0;
			deleted += strcmp(change->what, "DeleteHsm") == 0;
		}
	}
	return created > deleted ? created - deleted : 0;
}

static bool has_user(const char *list, const char *name)
{
	char word[USERNAME_MAX + 3];

	(void)snprintf(word, sizeof(word), " %s ", name);
	return list && strstr(list, word);
}

static bool is_repair(const struct survey *survey, size_t site, const struct lack *lack,
    const struct journal_command *command)
{
	const struct site_facts *facts = &survey->facts[site];
	const char *cluster_id = survey->movement->sites[site].id;

	for (size_t i = 0; i < command->n_changes; i++) {
		const struct journal_change *change = &command->changes[i];

		if (strcmp(change->cluster_id, cluster_id) != 0 || !is_same_item(change, lack) ||
		    !survey_change_is_among(change, repairs[lack->kind]))
			continue;
		if (change->hsms + count_added_hsms(survey->journal, command, cluster_id) >=
		    facts->n_hsms)
			return true;
		/* A repeated 'user create' changes only the HSMs that the first attempt missed. */
		if (lack->kind == LACK_USER && has_user(facts->last.on_every_hsm, lack->name))
			return true;
	}
	return false;
}

/* Returns the time of the first repair that reached every HSM, or INT64_MAX if there is none. */
static int64_t find_repair(
    const struct survey *survey, size_t site, const struct lack *lack, int64_t since)
{
	bool is_later = since == 0;

	for (size_t i = 0; i < survey->journal->n_commands; i++) {
		const struct journal_command *command = &survey->journal->commands[i];

		if (is_later && is_repair(survey, site, lack, command))
			return command->at;
		is_later |= command->entry == since;
	}
	return INT64_MAX;
}

/* Returns true if cluster 'site' has a loss that happened in cluster 'origin'. A clone inherits it.
 */
static bool has_loss(
    const struct survey *survey, size_t site, size_t origin, const struct lack *lack, int64_t since)
{
	for (int64_t cloned = INT64_MAX; site != NO_SITE; site = survey->facts[site].parent) {
		if (find_repair(survey, site, lack, site == origin ? since : 0) < cloned)
			return false;
		if (site == origin)
			return true;
		cloned = store_shown(survey->estate->store, survey->facts[site].created);
	}
	return false;
}

bool survey_loss_remains(
    const struct survey *survey, size_t site, const struct lack *lack, int64_t since)
{
	if (!survey->movement->sites[site].is_deleted)
		return has_loss(survey, site, site, lack, since);
	for (size_t clone = site + 1; clone < survey->movement->n_sites; clone++) {
		if (survey->facts[clone].has_contents && has_loss(survey, clone, site, lack, since))
			return true;
	}
	return false;
}
