/* Determines whether each key was migrated, left on the source, deleted, or imported. */
#include "base/error.h"
#include "lab/rehearsal/movement/private.h"

#include <assert.h>
#include <string.h>

static struct movement_site *site_of(const struct survey *survey, const struct key_copy *copy)
{
	return &survey->movement->sites[copy->site];
}

static void count_flow(struct movement *movement, const struct movement_flow *flow)
{
	for (size_t i = 0; i < movement->n_flows; i++) {
		struct movement_flow *at = &movement->flows[i];

		if (at->from == flow->from && at->to == flow->to && at->outcome == flow->outcome &&
		    at->route == flow->route) {
			at->count++;
			return;
		}
	}
	*POOL_ADD(&movement->pool, movement->flows, movement->n_flows) =
	    (struct movement_flow){flow->from, flow->to, flow->outcome, flow->route, 1};
}

/*
 * Adds a key to the results. This can't overflow, because the array was allocated with one entry
 * for each key that the analysis found.
 */
static struct movement_key *add_key(
    struct survey *survey, const struct key_copy *copy, enum movement_outcome outcome)
{
	struct movement *movement = survey->movement;
	struct movement_key *key = &movement->keys[movement->n_keys++];

	assert(movement->n_keys <= survey->n_copies);
	*key = (struct movement_key){
	    .outcome = outcome,
	    .site = site_of(survey, copy),
	    .reference = copy->last->reference,
	    .label = copy->last->label,
	    .owner = copy->last->owner,
	    .type = copy->last->type,
	    .class = copy->last->class,
	    .note = "",
	};
	movement->counts[outcome]++;
	return key;
}

/*
 * Adds an original key (not a copy) to the results. If the key was deleted, also adds it to the
 * list of keys to look for in backups.
 */
static struct movement_key *add_original(struct survey *survey, const struct material *material,
    const struct key_copy *copy, enum movement_outcome outcome)
{
	site_of(survey, copy)->n_keys++;
	if (!copy->is_present)
		survey->gone[survey->n_gone++] = (struct gone_key){
		    .material = material, .copy = copy, .key = survey->movement->n_keys};
	return add_key(survey, copy, outcome);
}

static enum movement_route find_route(
    const struct survey *survey, const struct key_copy *key, const struct key_copy *copy)
{
	const struct site_facts *to = &survey->facts[copy->site];

	if (copy->is_preexisting)
		return MOVED_EARLIER;
	if (site_of(survey, copy)->is_kms)
		return MOVED_TO_KMS;
	if (copy->first->event != TRACE_ADDED)
		return to->parent != NO_SITE ? MOVED_BY_RESTORE : MOVED_UNTRACED;
	if (key != copy &&
	    memcmp(survey->facts[key->site].lineage, to->lineage, sizeof(to->lineage)) == 0 &&
	    (key->last->reference == copy->last->reference || trace_flag(copy->last, ATTR_LOCAL)))
		return MOVED_BY_REPLICATE;
	return copy->last->class == KEY_CLASS_PUBLIC ? MOVED_BY_IMPORT : MOVED_BY_WRAP;
}

/*
 * Returns how closely 'copy' resembles 'key', or 0 if it isn't an existing copy of that key. The
 * owner matters most, then the label, and then the key reference.
 */
static unsigned rank_copy(
    const struct survey *survey, const struct key_copy *key, const struct key_copy *copy)
{
	if (!copy->is_present || !survey_is_copy(survey, key, copy) ||
	    !survey_is_confirmed_copy(key, copy))
		return 0;
	return 1U + (copy->last->reference == key->last->reference) +
	       2U * (strcmp(copy->last->label, key->last->label) == 0) +
	       4U * (strcmp(copy->last->owner, key->last->owner) == 0);
}

/* Finds the closest copy of 'key' in a cluster or KMS Region, or returns NULL if there is none. */
static const struct key_copy *find_copy(const struct survey *survey,
    const struct material *material, const struct key_copy *key, size_t site)
{
	const struct key_copy *copy = NULL;
	unsigned best = 0;

	for (size_t i = 0; i < material->count; i++) {
		const struct key_copy *at = &material->copies[i];
		const unsigned rank = at->site == site ? rank_copy(survey, key, at) : 0;

		if (rank > best) {
			copy = at;
			best = rank;
		}
	}
	return copy ? copy : survey_find_listed(survey, key, site, MATCH_SAME);
}

/*
 * Compares a copy with its closest original, unless add_copies() does so. A destination can have
 * several copies of one key, and the weakest copy determines what can be done with the key
 * material.
 */
static void compare_extra_copy(
    struct survey *survey, const struct material *material, const struct key_copy *copy)
{
	const struct key_copy *original = NULL;
	unsigned best = 0;

	for (size_t i = 0; i < material->count; i++) {
		const struct key_copy *at = &material->copies[i];
		const unsigned rank = rank_copy(survey, at, copy);

		if (rank > best && at->is_original && !at->is_transport &&
		    *survey_link(survey, at->site, copy->site)) {
			original = at;
			best = rank;
		}
	}
	if (original && find_copy(survey, material, original, copy->site) != copy)
		survey_compare_key(survey, original, copy);
}

static void add_copy(struct survey *survey, const struct key_copy *key, const struct key_copy *copy,
    enum movement_route route)
{
	const struct movement_site *to = site_of(survey, copy);
	const struct movement_flow flow = {site_of(survey, key), to, OUTCOME_MOVED, route, 0};

	survey_note_presumed(survey, key, route);
	*POOL_ADD(&survey->movement->pool, survey->moved, survey->n_moved) = (struct movement_copy){
	    to, route, copy->last->reference, to->is_kms ? copy->last->label : NULL};
	count_flow(survey->movement, &flow);
}

static bool was_migrated_in_place(const struct survey *survey, const struct key_copy *key)
{
	return site_of(survey, key)->in_place == IN_PLACE_DONE && key->is_present &&
	       key->since <= survey->facts[key->site].migrated_at;
}

static void add_copies(
    struct survey *survey, const struct material *material, const struct key_copy *key)
{
	if (was_migrated_in_place(survey, key))
		add_copy(survey, key, key, MOVED_IN_PLACE);
	for (size_t site = 0; site < survey->movement->n_sites; site++) {
		const struct key_copy *copy = *survey_link(survey, key->site, site)
						  ? find_copy(survey, material, key, site)
						  : NULL;

		if (!copy)
			continue;
		add_copy(survey, key, copy, find_route(survey, key, copy));
		if (!copy->is_preexisting)
			survey_compare_key(survey, key, copy);
	}
}

static bool exists_anywhere(
    const struct survey *survey, const struct material *material, const struct key_copy *key)
{
	for (size_t i = 0; i < material->count; i++) {
		if (material->copies[i].is_present &&
		    survey_is_copy(survey, key, &material->copies[i]) &&
		    survey_is_confirmed_copy(key, &material->copies[i]))
			return true;
	}
	return false;
}

/*
 * Returns true if another real cluster might have a copy of 'key', according to that cluster's
 * saved key list. If 'anywhere' is false, checks only the migration's destination clusters.
 */
static bool may_have_copy(const struct survey *survey, const struct key_copy *key, bool anywhere)
{
	for (size_t site = 0; site < survey->movement->n_sites; site++) {
		if (site != key->site && (anywhere || *survey_link(survey, key->site, site)) &&
		    (survey_find_listed(survey, key, site, MATCH_UNKNOWN) ||
			survey_find_listed(survey, key, site, MATCH_SAME)))
			return true;
	}
	return false;
}

/* Returns true if one of the destinations of the key's cluster is a clone of that cluster. */
static bool has_clone_destination(const struct survey *survey, const struct key_copy *key)
{
	const struct site_facts *source = &survey->facts[key->site];

	for (size_t site = 0; site < survey->movement->n_sites; site++) {
		if (*survey_link(survey, key->site, site) &&
		    !survey->movement->sites[site].is_kms &&
		    memcmp(survey->facts[site].lineage, source->lineage, sizeof(source->lineage)) ==
			0)
			return true;
	}
	return false;
}

static const char *explain(
    const struct survey *survey, const struct material *material, const struct key_copy *key)
{
	for (size_t i = 0; i < material->count; i++) {
		const struct key_copy *at = &material->copies[i];

		if (at->is_present && !site_of(survey, at)->is_kms &&
		    at->last->type != key->last->type)
			return "The key was unwrapped as a different key type.";
	}
	if (!key->is_present && exists_anywhere(survey, material, key))
		return "The key was deleted from the source. A copy still exists, but on a cluster "
		       "other than the migration's destination.";
	if (key->was_exported)
		return "The key was exported, but it doesn't exist on any destination.";
	/*
	 * The messages below explain why a key might not have been wrapped. Skip them for a public
	 * key or a migration to a clone, because neither requires wrapping.
	 */
	if (!key->is_present || key->last->class == KEY_CLASS_PUBLIC ||
	    has_clone_destination(survey, key))
		return "";
	if (!trace_flag(key->last, ATTR_EXTRACTABLE))
		return "The key is not extractable.";
	if (trace_flag(key->last, ATTR_WRAP_WITH_TRUSTED))
		return "The key can be wrapped only with a trusted wrapping key.";
	return key->last->manage_quorum > QUORUM_OFF ? "Wrapping the key requires quorum approval."
						     : "";
}

static void add_unmoved(struct survey *survey, const struct material *material,
    const struct key_copy *key, enum movement_outcome outcome)
{
	const struct movement_flow flow = {.from = site_of(survey, key), .outcome = outcome};
	const char *note = explain(survey, material, key);

	if (outcome == OUTCOME_UNKNOWN)
		note = "The destination might already have a copy of this key. The inventory "
		       "doesn't contain enough data to confirm the match.";
	else if (outcome == OUTCOME_DELETED && may_have_copy(survey, key, true))
		note = "Another cluster might have a copy of this key.";
	add_original(survey, material, key, outcome)->note = note;
	survey->movement->n_deleted_from_source += outcome == OUTCOME_LEFT && !key->is_present;
	count_flow(survey->movement, &flow);
}

/*
 * Returns true if the key was imported from an external source during the rehearsal. Returns false
 * if any cluster generated the key material or already had it.
 */
static bool was_imported(const struct material *material, const struct key_copy *key)
{
	for (size_t i = 0; i < material->count; i++) {
		const struct key_copy *at = &material->copies[i];

		if (at->is_preexisting ||
		    (at->first->event == TRACE_ADDED && trace_flag(at->first, ATTR_LOCAL)))
			return false;
	}
	return key->is_present;
}

static void add_imported_key(struct survey *survey, const struct key_copy *key)
{
	const struct movement_flow flow = {
	    NULL, site_of(survey, key), OUTCOME_ARRIVED, find_route(survey, key, key), 0};

	/*
	 * If the key's 'local' attribute is true and there is no record of its creation, it was
	 * probably generated while the journal was disabled. Don't report it as imported.
	 */
	if (flow.route == MOVED_UNTRACED && trace_flag(key->last, ATTR_LOCAL))
		return;
	add_key(survey, key, OUTCOME_ARRIVED);
	count_flow(survey->movement, &flow);
}

/* Returns true if the key had to survive an in-place migration or its rollback. */
static bool is_part_of_in_place(const struct survey *survey, const struct key_copy *key)
{
	const enum in_place in_place = site_of(survey, key)->in_place;

	return in_place == IN_PLACE_DONE ? key->since <= survey->facts[key->site].migrated_at
					 : in_place != IN_PLACE_NONE;
}

/*
 * Returns true if the key's cluster has a destination that should have the key. After an in-place
 * migration, a cluster of the old HSM type is only a fallback, and doesn't need the newer keys.
 */
static bool has_destination(const struct survey *survey, const struct key_copy *key)
{
	if (site_of(survey, key)->in_place != IN_PLACE_DONE || is_part_of_in_place(survey, key))
		return site_of(survey, key)->is_source;
	for (size_t i = 0; i < survey->movement->n_sites; i++) {
		const struct movement_site *site = &survey->movement->sites[i];

		if (*survey_link(survey, key->site, i) &&
		    (site->is_kms || site->type != HSM_TYPE_HSM1_MEDIUM))
			return true;
	}
	return false;
}

/* Returns true if the rehearsal cloned the cluster, even if the clone is gone now. */
static bool was_cloned(const struct survey *survey, size_t site)
{
	for (size_t i = 0; i < survey->movement->n_sites; i++) {
		if (survey->facts[i].parent == site && survey->facts[i].created >= survey->began)
			return true;
	}
	return false;
}

static void find_outcome_of_original(
    struct survey *survey, const struct material *material, const struct key_copy *key)
{
	const struct movement_site *site = site_of(survey, key);
	size_t before = survey->n_moved;

	add_copies(survey, material, key);
	if (survey->n_moved > before) {
		add_original(survey, material, key, OUTCOME_MOVED)->n_copies =
		    survey->n_moved - before;
	} else if (exists_anywhere(survey, material, key)) {
		if (has_destination(survey, key))
			add_unmoved(survey, material, key,
			    may_have_copy(survey, key, false) ? OUTCOME_UNKNOWN : OUTCOME_LEFT);
		else if (was_imported(material, key))
			add_imported_key(survey, key);
	} else if (!site->is_kms) {
		survey->has_lost_copied_key |=
		    key->is_preexisting && (key->was_exported || was_cloned(survey, key->site));
		if (key->is_preexisting || has_destination(survey, key) ||
		    is_part_of_in_place(survey, key) || site->is_deleted)
			add_unmoved(survey, material, key, OUTCOME_DELETED);
		else
			survey->movement->n_temporary++;
	}
}

static void find_outcome(
    struct survey *survey, const struct material *material, const struct key_copy *copy)
{
	if (copy->is_present)
		survey_compare_key(survey, copy, copy);
	if (copy->is_transport && copy->is_present)
		add_key(survey, copy, OUTCOME_LEFT_OVER);
	else if (copy->is_transport)
		survey->movement->n_temporary++;
	else if (copy->is_original)
		find_outcome_of_original(survey, material, copy);
	else if (!site_of(survey, copy)->is_kms)
		compare_extra_copy(survey, material, copy);
}

int survey_find_outcomes(struct survey *survey, struct error *err)
{
	struct movement *movement = survey->movement;

	movement->keys = pool_array(&movement->pool, survey->n_copies, sizeof(*movement->keys));
	survey->gone = pool_array(&movement->pool, survey->n_copies, sizeof(*survey->gone));
	if (!movement->keys || !survey->gone)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < survey->n_materials; i++) {
		const struct material *material = &survey->materials[i];

		for (size_t j = 0; j < material->count; j++)
			find_outcome(survey, material, &material->copies[j]);
	}
	/*
	 * Point each key at its copies. This can't be done earlier, because the 'moved' array may
	 * be reallocated while it grows.
	 */
	for (size_t i = 0, at = 0; i < movement->n_keys; i++) {
		if (movement->keys[i].n_copies > 0)
			movement->keys[i].copies = &survey->moved[at];
		at += movement->keys[i].n_copies;
	}
	return pool_check(&movement->pool, err);
}
