/* Writes the output of 'localhsm report' as JSON. */
#include "lab/rehearsal.h"

#include "base/leniency.h"
#include "base/time.h"
#include "lab/document/columns.h"
#include "lab/rehearsal/private.h"

#define MILLION 1e6

/* The following definitions write the "migration" object. */

#define COPY_COLUMNS(X, IF)                                                                        \
	X(TEXT, "destination", copy->site->id)                                                     \
	X(TEXT, "route", route_words[copy->route].name)                                            \
	IF(!copy->kms_key_id, REFERENCE, "key-reference", copy->reference)                         \
	IF(copy->kms_key_id, TEXT, "kms-key-id", copy->kms_key_id)
JSON_ROW(put_copy, COPY_COLUMNS, const struct movement_copy *copy)

#define KEY_COLUMNS(X, IF)                                                                         \
	X(TEXT, "outcome", outcome_words[key->outcome].name)                                       \
	X(TEXT, "place", key->site->id)                                                            \
	IF(!key->site->is_kms, REFERENCE, "key-reference", key->reference)                         \
	X(TEXT, "label", key->label)                                                               \
	IF(!key->site->is_kms, TEXT, "owner", key->owner)                                          \
	IF(!key->site->is_kms, TEXT, "key-type", key_type_name(key->type))                         \
	X(TEXT, "class", key_class_name(key->class))                                               \
	X(NONEMPTY, "note", key->note)                                                             \
	X(NONEMPTY, "backup-id", key->backup.id)                                                   \
	IF(key->is_backup_presumed, BOOL, "backup-presumed", true)                                 \
	X(LIST, "copies", EACH(key->n_copies), put_copy, &key->copies[i])
JSON_ROW(put_key, KEY_COLUMNS, const struct movement_key *key)

#define FLOW_COLUMNS(X, IF)                                                                        \
	X(TEXT, "outcome", outcome_words[flow->outcome].name)                                      \
	IF(flow->from, TEXT, "source", flow->from->id)                                             \
	IF(flow->to, TEXT, "destination", flow->to->id)                                            \
	IF(flow->to, TEXT, "route", route_words[flow->route].name)                                 \
	X(NUMBER, "keys", flow->count)
JSON_ROW(put_flow, FLOW_COLUMNS, const struct movement_flow *flow)

#define DOWNGRADE_COLUMNS(X, IF)                                                                   \
	X(TEXT, "kind", downgrade_words[downgrade->kind].name)                                     \
	X(TEXT, "place", downgrade->site->id)                                                      \
	X(NUMBER, "count", downgrade->count)                                                       \
	IF(downgrade->label, REFERENCE, "key-reference", downgrade->reference)                     \
	IF(downgrade->label, TEXT, "label", downgrade->label)                                      \
	X(TEXT, "detail", downgrade->detail)
JSON_ROW(put_downgrade, DOWNGRADE_COLUMNS, const struct downgrade *downgrade)

static const char *const recovery_names[] = {[RECOVERY_ROLLED_BACK] = "rolled-back",
    [RECOVERY_IN_PLACE] = "in-place",
    [RECOVERY_EXPIRED] = "expired",
    [RECOVERY_SOURCE] = "source",
    [RECOVERY_BACKUP] = "backup",
    [RECOVERY_NONE] = "none"};

static int64_t deadline_of(const struct rollback *back, enum recovery_method method)
{
	return method == RECOVERY_BACKUP ? back->backup.until : back->rollback_until;
}

#define ROLLBACK_COLUMNS(X, IF)                                                                    \
	X(TEXT, "cluster-id", site->id)                                                            \
	X(TEXT, "way", recovery_names[method])                                                     \
	IF(deadline_of(&site->rollback, method) != 0, TIME, "deadline",                            \
	    deadline_of(&site->rollback, method))                                                  \
	X(NONEMPTY, "backup-id", site->rollback.backup.id)                                         \
	IF(site->rollback.presumes_contents, BOOL, "backup-presumed", true)                        \
	IF(method == RECOVERY_BACKUP && site->rollback.presumes_retention, BOOL,                   \
	    "deadline-presumed", true)                                                             \
	X(NUMBER, "keys-gone", site->rollback.n_gone)                                              \
	X(NUMBER, "keys-in-backups", site->rollback.n_in_backups)
JSON_ROW(
    put_rollback, ROLLBACK_COLUMNS, const struct movement_site *site, enum recovery_method method)

#define TWIN_COLUMNS(X, IF)                                                                        \
	X(TEXT, "cluster-id", site->id)                                                            \
	X(TEXTS, "unknown", EACH_IF(PRESUMPTIONS, site->presumed & 1U << i),                       \
	    presumption_words[i].name)
JSON_ROW(put_twin, TWIN_COLUMNS, const struct movement_site *site)

#define LOSS_COLUMNS(X, IF)                                                                        \
	X(TEXT, "kind", lack_kind_name(loss->lack.kind))                                           \
	X(TEXT, "name", loss->lack.name)                                                           \
	IF(lack_is_of_key(&loss->lack), REFERENCE, "key-reference", loss->lack.reference)          \
	X(TEXT, "cluster-id", loss->cluster_id)                                                    \
	X(TEXT, "in", copy_words[loss->copy].name)                                                 \
	X(TEXT, "copied-hsm-id", loss->hsm_id)
JSON_ROW(put_loss, LOSS_COLUMNS, const struct movement_loss *loss)

static const char *const verdict_names[] = {[VERDICT_UNKNOWN] = "unknown",
    [VERDICT_NO_MIGRATION] = "no-migration",
    [VERDICT_ROLLED_BACK] = "rolled-back",
    [VERDICT_RUNNING] = "running",
    [VERDICT_ALL_MOVED] = "all-moved",
    [VERDICT_KEYS_UNKNOWN] = "unknown",
    [VERDICT_KEYS_LEFT] = "keys-left",
    [VERDICT_KEYS_DELETED] = "keys-deleted",
    [VERDICT_LOST] = "lost"};

static bool is_complete(const struct movement *movement)
{
	return movement->gaps == 0 && movement->verdict != VERDICT_UNKNOWN &&
	       movement->counts[OUTCOME_UNKNOWN] == 0;
}

#define MOVEMENT_COLUMNS(X, IF)                                                                    \
	X(TEXT, "verdict", verdict_names[all->verdict])                                            \
	X(APPENDED, "summary", movement_headline(all, &text))                                      \
	X(BOOL, "complete", is_complete(all))                                                      \
	X(NUMBER, "deleted", all->counts[OUTCOME_DELETED])                                         \
	X(NUMBER, "left", all->counts[OUTCOME_LEFT])                                               \
	X(NUMBER, "moved", all->counts[OUTCOME_MOVED])                                             \
	X(NUMBER, "arrived", all->counts[OUTCOME_ARRIVED])                                         \
	X(NUMBER, "left-over", all->counts[OUTCOME_LEFT_OVER])                                     \
	IF(movement_has_twins(all), NUMBER, "unknown", all->counts[OUTCOME_UNKNOWN])               \
	X(NUMBER, "temporary", all->n_temporary)                                                   \
	IF(movement_has_twins(all), LIST, "twins", EACH_IF(all->n_sites, all->sites[i].is_twin),   \
	    put_twin, &all->sites[i])                                                              \
	IF(all->signed_with_twin_keys, BOOL, "signed-with-twin-keys", true)                        \
	IF(all->n_losses > 0, LIST, "lost", EACH(all->n_losses), put_loss, &all->losses[i])        \
	X(LIST, "flows", EACH(all->n_flows), put_flow, &all->flows[i])                             \
	X(LIST, "lowered", EACH(all->n_downgrades), put_downgrade, &all->downgrades[i])            \
	X(LIST, "rollback",                                                                        \
	    EACH_IF(                                                                               \
		all->n_sites, movement_recovery_method(&all->sites[i]) != RECOVERY_NOT_NEEDED),    \
	    put_rollback, &all->sites[i], movement_recovery_method(&all->sites[i]))                \
	X(LIST, "keys", EACH(all->n_keys), put_key, &all->keys[i])
JSON_ROW(put_movement, MOVEMENT_COLUMNS, const struct movement *all)

/* The following definitions write the journal, including the changes that each command made. */

#define CHANGE_COLUMNS(X, IF)                                                                      \
	X(TEXT, "what", change->what)                                                              \
	X(NONEMPTY, "cluster-id", change->cluster_id)                                              \
	X(NONEMPTY, "name", change->name)                                                          \
	X(NONEMPTY, "label", change->label)                                                        \
	IF(change->hsms > 0, NUMBER, "hsms", change->hsms)
JSON_ROW(put_change, CHANGE_COLUMNS, const struct journal_change *change)

static void put_lines(struct json_writer *out, const char *lines, bool of_leniencies)
{
	for (struct journal_line line; rehearsal_next_line(&lines, of_leniencies, &line);)
		json_write_string(out, NULL, line.text, line.len);
}

#define COMMAND_COLUMNS(X, IF)                                                                     \
	X(TIME, "time", command->at)                                                               \
	X(TEXT, "program", command->program)                                                       \
	X(TEXT, "line", command->line)                                                             \
	X(NUMBER, "status", (uint64_t)command->status)                                             \
	IF(!rehearsal_counts(command), BOOL, "counted", false)                                     \
	X(NONEMPTY, "refusal", command->refusal)                                                   \
	X(LIST, "changes", EACH(command->n_changes), put_change, &command->changes[i])             \
	X(TEXTS_BY, "guesses", put_lines(out, command->guesses, false))                            \
	X(TEXTS_BY, "leniencies", put_lines(out, command->guesses, true))                          \
	X(NUMBER, "seconds", (uint64_t)(command->duration / USEC_PER_SEC))                         \
	X(TEXT, "answer", command->answer)
JSON_ROW(put_command, COMMAND_COLUMNS, const struct journal_command *command)

#define DIFFERENCE_COLUMNS(X, IF)                                                                  \
	X(TEXT, "cluster-id", difference->cluster_id)                                              \
	X(NONEMPTY, "username", difference->username)                                              \
	X(TEXT, "kind", difference->kind)                                                          \
	X(NUMBER, "before", difference->before)                                                    \
	X(NUMBER, "after", difference->after)
JSON_ROW(put_difference, DIFFERENCE_COLUMNS, const struct journal_difference *difference)

#define GUESS_COLUMNS(X, IF)                                                                       \
	IF(!usage->is_error_message, TEXT, "guess", usage->text)                                   \
	IF(usage->is_error_message, TEXT, "refusal", usage->text)                                  \
	X(NUMBER, "commands", usage->count)
JSON_ROW(put_guess, GUESS_COLUMNS, const struct guess_usage *usage)

#define LENIENCY_COLUMNS(X, IF)                                                                    \
	X(TEXT, "leniency", usage->text)                                                           \
	IF(usage->leniency, TEXT, "on-aws", usage->leniency->aws)                                  \
	X(NUMBER, "commands", usage->count)
JSON_ROW(put_leniency, LENIENCY_COLUMNS, const struct guess_usage *usage)

#define REHEARSAL_COLUMNS(X, IF)                                                                   \
	X(TEXT, "journal", rehearsal->full_journal.is_on ? "on" : "off")                           \
	X(TIME, "began", rehearsal->full_journal.began)                                            \
	IF(rehearsal->gap.exists, TEXT, "logs", "changes")                                         \
	IF(rehearsal->gap.until != 0, TIME, "logs-until", rehearsal->gap.until)                    \
	X(NUMBER, "refused", rehearsal->n_failed)                                                  \
	X(NUMBER, "seconds", (uint64_t)(rehearsal->full_journal.duration / USEC_PER_SEC))          \
	X(DECIMAL, "hsm-hours", (int64_t)(rehearsal->full_journal.hsm_hours * MILLION))            \
	IF(rehearsal->options.has_price, DECIMAL, "cost", (int64_t)(rehearsal->cost * MILLION))    \
	X(OBJECT, "migration", put_movement, &rehearsal->movement)                                 \
	X(LIST, "commands", EACH(rehearsal->full_journal.n_commands), put_command,                 \
	    &rehearsal->full_journal.commands[i])                                                  \
	X(LIST, "changes-without-command", EACH(rehearsal->full_journal.n_others), put_change,     \
	    &rehearsal->full_journal.others[i])                                                    \
	X(LIST, "differences", EACH(rehearsal->full_journal.n_differences), put_difference,        \
	    &rehearsal->full_journal.differences[i])                                               \
	X(LIST, "guesses", EACH(rehearsal->guesses.count), put_guess, &rehearsal->guesses.at[i])   \
	X(LIST, "leniencies", EACH(rehearsal->leniencies.count), put_leniency,                     \
	    &rehearsal->leniencies.at[i])
JSON_ANSWER(
    rehearsal_reply, rehearsal_write_json, REHEARSAL_COLUMNS, const struct rehearsal *rehearsal)
