/* Repairs a key by repeating the change that some HSMs missed. */
#include "lab/check/repair.h"

#include "base/array.h"
#include "lab/compare.h"
#include "lab/steps.h"
#include "localhsm/key-difference.h"
#include "partition/audit-names.h"
#include "store/rows/summary.h"

#include <stdlib.h>
#include <string.h>

struct key_repair {
	struct repair repair;
	struct repairer *repairer;
	struct spread *item;
	uint64_t handle;
	char name[KEY_REFERENCE_SIZE];
};

/* The key's last deletion or replication, or NULL. */
static int find_last_event(
    const struct key_repair *key, const struct audit_word **last, struct error *err)
{
	struct repairer *repairer = key->repairer;
	struct event_history *lives = &repairer->key_lives;
	int rc =
	    lives->is_read
		? 0
		: store_audit_words_of_keys(repairer->cluster->store,
		      repairer->cluster->partitions[0].row.id,
		      AUDIT_BIT(AUDIT_TOMBSTONE_OBJECT) | AUDIT_BIT(AUDIT_INSERT_MASKED_OBJECT),
		      &lives->words, err);

	lives->is_read = true;
	*last = repair_last_event(lives, "", key->handle);
	return rc;
}

static const char *approval_advice(unsigned quorum)
{
	return quorum >= QUORUM_MIN ? NEEDS_APPROVAL : "";
}

/* The HSMs on which the key has this attribute set to false, as in held_by. */
static int find_without(
    const struct key_repair *key, enum key_attribute attribute, uint64_t *hsms, struct error *err)
{
	const struct repairer *repairer = key->repairer;
	int rc = 0;

	*hsms = 0;
	for (size_t i = 0; rc == 0 && i < repairer->cluster->n_partitions; i++) {
		const uint64_t bit = UINT64_C(1) << repairer->cluster->places[i];
		struct key_object object;

		if (!(key->item->held_by & bit))
			continue;
		rc = partition_inspect_key(
		    &repairer->cluster->partitions[i], key->handle, &object, err);
		if (rc != 0)
			break;
		*hsms |= key_view_flag(&object.view, attribute) ? 0 : bit;
		key_object_done(&object);
	}
	return rc;
}

static void advise_replacement(struct key_repair *key, uint64_t hsms)
{
	const struct inventory *cluster = key->repairer->cluster;
	struct bytes *advice = &key->repair.advice;
	const char *separator = "";

	bytes_append_text(advice, "The key is not modifiable on some HSMs, so no command repairs "
				  "it. Delete ");
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if (!((hsms >> i) & 1U))
			continue;
		bytes_append_format(advice, "%s%s", separator, cluster->hsms[i].hsm_id);
		separator = ", ";
	}
	bytes_append_text(advice, ", and then create new HSMs.");
}

static void set_attribute(
    struct key_repair *key, const struct key_view *model, enum key_attribute attribute)
{
	struct bytes value = BYTES_INIT, name = BYTES_INIT;
	char empty[] = "";

	bytes_append_text(&name, key_attribute_name(attribute));
	if (attribute == ATTR_LABEL) {
		bytes_append_text(&value, model->label);
	} else if (attribute == ATTR_ID) {
		bytes_append_text(&value, "0x");
		bytes_append_hex(&value, model->id, model->id_len);
	} else {
		bytes_append_text(&value, key_view_flag(model, attribute) ? "true" : "false");
	}
	if (bytes_failed(&name) || bytes_failed(&value))
		key->repair.command.failed = true;
	else
		repair_add_fix(
		    &key->repair, &(struct difference){.fix = FIX_KEY_SET_ATTRIBUTE,
				      .name = key->name,
				      .member = (char *)name.data,
				      .source = value.len > 0 ? (char *)value.data : empty});
	bytes_done(&name);
	bytes_done(&value);
}

/* Missing keys */

static void repeat_deletion(
    struct key_repair *key, const struct key_record *record, bool is_protected)
{
	const struct key_view destroyable = {.flags = ATTRIBUTE_BIT(ATTR_DESTROYABLE)};
	const struct difference fix = {.name = key->name, .fix = FIX_KEY_DELETE};
	bool is_on_one_hsm = (key->item->held_by & (key->item->held_by - 1)) == 0;

	/* configure-cli cannot change a configuration that has several clusters. */
	if (is_on_one_hsm && key->repairer->cluster->option_id) {
		bytes_append_format(&key->repair.advice,
		    "One HSM missed the deletion. Delete that HSM and then add another, or delete "
		    "the key as %s from a client that has only this cluster and "
		    "--disable-key-availability-check.",
		    record->owner);
		return;
	}
	bytes_append_format(&key->repair.advice, "Some HSMs missed the deletion. Run this as %s.%s",
	    record->owner, approval_advice(record->manage_quorum));
	if (is_on_one_hsm) {
		steps_add(
		    &key->repair.command, "configure-cli", "--disable-key-availability-check");
		bytes_append_text(&key->repair.advice,
		    " Then turn the check on again with --enable-key-availability-check.");
	}
	if (is_protected)
		set_attribute(key, &destroyable, ATTR_DESTROYABLE);
	repair_add_fix(&key->repair, &fix);
}

/* Some HSMs may have refused the deletion, because the key is not destroyable there. */
static int finish_deletion(
    struct key_repair *key, const struct key_record *record, struct error *err)
{
	uint64_t protected = 0, frozen = 0;
	int rc = find_without(key, ATTR_DESTROYABLE, &protected, err);

	if (rc == 0 && protected != 0)
		rc = find_without(key, ATTR_MODIFIABLE, &frozen, err);
	if (rc == 0 && frozen != 0)
		advise_replacement(key, key->item->held_by);
	else if (rc == 0)
		repeat_deletion(key, record, protected != 0);
	return rc;
}

/* The first of the key's owner and sharees whom some HSM lacks, or NULL. */
static const char *find_missing_user(const struct inventory *cluster, const struct key_record *key)
{
	const char *first = NULL;

	for (size_t i = 0; i <= key->n_sharees; i++) {
		const struct inventory_user *user =
		    inventory_user(cluster, i < key->n_sharees ? key->sharees[i] : key->owner);

		if (user && user->spread.missing_on != 0 &&
		    (!first || strcmp(user->name, first) < 0))
			first = user->name;
	}
	return first;
}

static void await_copy(struct key_repair *key, const struct key_record *record)
{
	const char *user = find_missing_user(key->repairer->cluster, record);
	enum cluster_state state = key->repairer->cluster->state;
	struct bytes *advice = &key->repair.advice;

	if (user) {
		bytes_append_format(
		    advice, "Repair the user %s first. The cluster then copies the key.", user);
	} else if (state != CLUSTER_ACTIVE && state != CLUSTER_DEGRADED) {
		bytes_append_text(advice, "The cluster copies the key when it is ACTIVE again.");
	} else {
		bytes_append_text(
		    advice, "The cluster copies the key within 5 minutes. This skips the wait.");
		steps_add(&key->repair.command, "localhsm", "clock", "advance", "--by", "5m");
	}
}

/* Keys that differ */

/* What the HSMs must be told, so that all have the key as the model has it. */
struct changes {
	struct key_object *model;
	const char *hsm_id;   /* that holds the model */
	uint64_t unlike;      /* the HSMs whose attributes are not the model's, as in held_by */
	uint64_t attributes;  /* 1 << ATTR_x */
	struct bytes sharing; /* a '+' or '-', a username and a NUL for each change */
};

static void note_sharees(struct changes *changes, const struct key_object *with,
    const struct key_object *without, char sign)
{
	for (size_t i = 0; i < with->view.n_sharees; i++) {
		const char *name = with->view.sharees[i].username;
		char change[USERNAME_MAX + 2];
		size_t size = (size_t)snprintf(change, sizeof(change), "%c%s", sign, name) + 1;

		if (!key_object_is_shared_with(without, name) &&
		    !memmem(bytes_text(&changes->sharing), changes->sharing.len, change, size))
			bytes_append(&changes->sharing, change, size);
	}
}

static int note_changes(
    const struct key_repair *key, size_t hsm, struct changes *changes, struct error *err)
{
	const struct key_view *model = &changes->model->view;
	struct key_object other;
	uint64_t differences;
	int rc = partition_inspect_key(
	    &key->repairer->cluster->partitions[hsm], key->handle, &other, err);

	if (rc != 0)
		return rc;
	differences = key_view_differences(model, &other.view);
	changes->attributes |= differences;
	if (differences != 0)
		changes->unlike |= UINT64_C(1) << key->repairer->cluster->places[hsm];
	note_sharees(changes, &other, changes->model, '-');
	note_sharees(changes, changes->model, &other, '+');
	key_object_done(&other);
	return 0;
}

/* Three attributes change in one direction only, so all HSMs must get their final value. */
static void take_final_values(struct changes *changes)
{
	struct key_view *model = &changes->model->view;

	model->flags &= ~(changes->attributes &
			  (ATTRIBUTE_BIT(ATTR_EXTRACTABLE) | ATTRIBUTE_BIT(ATTR_MODIFIABLE)));
	model->flags |= changes->attributes & ATTRIBUTE_BIT(ATTR_WRAP_WITH_TRUSTED);
}

static void repeat_changes(struct key_repair *key, const struct changes *changes)
{
	const struct key_view *model = &changes->model->view;
	uint64_t trusted = changes->attributes & ATTRIBUTE_BIT(ATTR_TRUSTED);
	/* An admin sets trusted, and the owner all else: one line cannot do both. */
	uint64_t attributes = trusted ? trusted : changes->attributes;
	char *change = (char *)changes->sharing.data;

	for (size_t at = 0; !trusted && at < changes->sharing.len; at += strlen(change + at) + 1)
		repair_add_fix(&key->repair,
		    &(struct difference){.fix = change[at] == '+' ? FIX_KEY_SHARE : FIX_KEY_UNSHARE,
			.name = key->name,
			.member = change + at + 1});
	for (enum key_attribute i = 0; i < ATTR_COUNT; i++) {
		if ((attributes >> i) & 1U)
			set_attribute(key, model, i);
	}
	if (!key->repair.has_fix)
		bytes_append_text(&key->repair.advice,
		    "The HSMs hold different keys under this "
		    "reference. Delete it, or delete the HSM that has the wrong one and then add "
		    "another.");
	else
		bytes_append_format(&key->repair.advice,
		    "Some HSMs missed a change. Run this as %s to make the key as %s has it.%s",
		    trusted ? "an admin" : model->owner, changes->hsm_id,
		    approval_advice(model->manage_quorum));
}

static uint64_t handle_of(const struct audit_row *row)
{
	return row->secret_handle | row->public_handle;
}

static int by_key_then_newest(const void *a, const void *b)
{
	const struct audit_row *x = a, *y = b;

	if (handle_of(x) != handle_of(y))
		return handle_of(x) < handle_of(y) ? -1 : 1;
	return (x->number < y->number) - (x->number > y->number);
}

static int read_changes(struct repairer *repairer, struct error *err)
{
	struct key_changes *changes = &repairer->key_changes;
	int rc;

	if (changes->is_read)
		return 0;
	changes->is_read = true;
	rc = store_audit_latest(repairer->cluster->store,
	    AUDIT_BIT(AUDIT_MODIFY_OBJECT) | AUDIT_BIT(AUDIT_SHARE_OBJECT), INT32_MAX,
	    &changes->rows, &changes->count, err);
	if (rc == 0)
		array_sort(
		    changes->rows, changes->count, sizeof(*changes->rows), by_key_then_newest);
	return rc;
}

static int by_handle(const void *handle, const void *row)
{
	return COMPARE(*(const uint64_t *)handle, handle_of(row));
}

static size_t first_change(const struct key_changes *changes, uint64_t handle)
{
	return array_lower_bound(
	    &handle, changes->rows, changes->count, sizeof(*changes->rows), by_handle);
}

/* Bit i stands for repairer->cluster->partitions[i]. 0 for a refusal, and for a row of another HSM.
 */
static uint64_t changed_hsm(const struct repairer *repairer, const struct audit_row *row)
{
	for (size_t i = 0; row->response == AUDIT_SUCCESS && i < repairer->cluster->n_partitions;
	     i++) {
		if (repairer->cluster->partitions[i].row.id == row->partition)
			return UINT64_C(1) << i;
	}
	return 0;
}

/*
 * The HSM that has missed no change for the longest time. The last change alone does not tell: it
 * may have reached all. The rows of one change have the same time.
 */
static size_t find_model(const struct key_repair *key)
{
	const struct key_changes *changes = &key->repairer->key_changes;
	const size_t end = first_change(changes, key->handle + 1);
	uint64_t candidates = UINT64_MAX, told = 0;

	for (size_t i = first_change(changes, key->handle); i < end; i++) {
		told |= changed_hsm(key->repairer, &changes->rows[i]);
		if (i + 1 < end && changes->rows[i + 1].at == changes->rows[i].at)
			continue;
		if (candidates & told)
			candidates &= told;
		told = 0;
	}
	return (size_t)__builtin_ctzll(candidates);
}

/* Every HSM has the key. */
static int even_out(struct key_repair *key, struct error *err)
{
	struct key_object model;
	struct changes changes = {.model = &model, .sharing = BYTES_INIT};
	uint64_t frozen = 0;
	int rc = read_changes(key->repairer, err);
	const size_t hsm = rc == 0 ? find_model(key) : 0;

	changes.hsm_id = key->repairer->cluster->hsms[key->repairer->cluster->places[hsm]].hsm_id;
	if (rc == 0)
		rc = partition_inspect_key(
		    &key->repairer->cluster->partitions[hsm], key->handle, &model, err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < key->repairer->cluster->n_partitions; i++)
		rc = i == hsm ? 0 : note_changes(key, i, &changes, err);
	if (rc == 0 && bytes_failed(&changes.sharing))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0 && (changes.attributes & ~ATTRIBUTE_BIT(ATTR_MODIFIABLE)))
		rc = find_without(key, ATTR_MODIFIABLE, &frozen, err);
	if (rc == 0 && frozen != 0) {
		advise_replacement(key, changes.unlike);
	} else if (rc == 0) {
		take_final_values(&changes);
		repeat_changes(key, &changes);
	}
	bytes_done(&changes.sharing);
	key_object_done(&model);
	return rc;
}

int repair_key(struct repairer *repairer, size_t index, struct error *err)
{
	const struct key_record *key = &repairer->cluster->keys[index];
	struct spread *item = &repairer->cluster->key_spreads[index];
	struct key_repair repair = {
	    {repairer, BYTES_INIT, BYTES_INIT, false}, repairer, item, key->reference};
	const struct audit_word *last = NULL;
	int rc;

	key_reference_text(repair.handle, repair.name);
	if (item->missing_on == 0)
		return repair_finish(&repair.repair, even_out(&repair, err), item, err);
	/* Only replication brings a deleted key back under its reference. */
	rc = find_last_event(&repair, &last, err);
	if (rc == 0 && last && last->opcode == AUDIT_TOMBSTONE_OBJECT)
		rc = finish_deletion(&repair, key, err);
	else
		await_copy(&repair, key);
	return repair_finish(&repair.repair, rc, item, err);
}
