/* Determines which cluster each key came from, and which keys are transport keys. */
#include "base/error.h"
#include "lab/rehearsal/movement/private.h"

#include <string.h>

static int compare_material(const struct key_trace *a, const struct key_trace *b)
{
	return memcmp(a->fingerprint, b->fingerprint, FINGERPRINT_LEN);
}

/*
 * Returns a sort key that orders a key's events chronologically. The key's current state is loaded
 * before its past events, so an offset is added to make it sort last.
 */
static size_t order_of(const struct occurrence *occurrence)
{
	return occurrence->order + (occurrence->trace.event == TRACE_PRESENT ? SIZE_MAX / 2 : 0);
}

static int compare_copy(const struct occurrence *a, const struct occurrence *b)
{
	int order = compare_material(&a->trace, &b->trace);

	if (order == 0)
		order = COMPARE(a->site, b->site);
	return order != 0 ? order : COMPARE(a->trace.reference, b->trace.reference);
}

static int by_copy(const void *a, const void *b)
{
	int order = compare_copy(a, b);

	return order != 0 ? order : COMPARE(order_of(a), order_of(b));
}

static void add_occurrence(struct key_copy *copy, const struct occurrence *occurrence)
{
	enum trace_event event = occurrence->trace.event;

	copy->last = &occurrence->trace;
	copy->varying = occurrence->varying;
	if (event == TRACE_CHANGED)
		copy->changed = copy->last;
	copy->is_preexisting |= event == TRACE_HELD;
	copy->is_present |= event == TRACE_PRESENT;
	copy->was_exported |= event == TRACE_EXPORTED;
	copy->was_wrapping_key |= event == TRACE_CARRIED;
}

static void make_copies(struct survey *survey)
{
	array_sort(
	    survey->occurrences, survey->n_occurrences, sizeof(*survey->occurrences), by_copy);
	for (size_t i = 0; i < survey->n_occurrences; i++) {
		const struct occurrence *at = &survey->occurrences[i];

		if (i == 0 || compare_material(&at[-1].trace, &at->trace) != 0)
			survey->materials[survey->n_materials++].copies =
			    &survey->copies[survey->n_copies];
		if (i == 0 || compare_copy(&at[-1], at) != 0) {
			survey->copies[survey->n_copies++] = (struct key_copy){
			    .first = &at->trace,
			    .site = at->site,
			    .order = order_of(at),
			    .is_preexisting =
				survey->facts[at->site].twin && at->trace.event != TRACE_ADDED,
			    .since = at->trace.event == TRACE_ADDED ? at->at : 0,
			};
			survey->materials[survey->n_materials - 1].count++;
		}
		add_occurrence(&survey->copies[survey->n_copies - 1], at);
	}
}

static bool is_in_kms(const struct survey *survey, const struct key_copy *copy)
{
	return survey->movement->sites[copy->site].is_kms;
}

bool survey_is_copy(
    const struct survey *survey, const struct key_copy *key, const struct key_copy *copy)
{
	return is_in_kms(survey, copy) ||
	       (key->last->class == copy->last->class && key->last->type == copy->last->type);
}

/*
 * Determines which of the keys with the same key material are originals rather than copies. A key
 * is an original if it existed before the rehearsal, or if it is in the first cluster that had the
 * key material.
 */
static void mark_originals(const struct survey *survey, const struct material *material)
{
	const struct key_copy *first[KEY_CLASSES] = {NULL};
	bool is_in_cluster = false;

	for (size_t i = 0; i < material->count; i++) {
		const struct key_copy *at = &material->copies[i], **best = &first[at->last->class];

		if (is_in_kms(survey, at))
			continue;
		is_in_cluster = true;
		if (!*best || at->order < (*best)->order)
			*best = at;
	}
	for (size_t i = 0; i < material->count; i++) {
		struct key_copy *at = &material->copies[i];
		const struct key_copy *best = first[at->last->class];

		if (is_in_kms(survey, at))
			at->is_original = !is_in_cluster;
		else
			at->is_original = at->is_preexisting || (best && at->site == best->site);
	}
}

static void add_link(struct survey *survey, size_t source, size_t destination)
{
	*survey_link(survey, source, destination) = true;
	survey->movement->sites[source].is_source = true;
	survey->movement->sites[destination].is_destination = true;
}

/*
 * Returns the key that 'copy' was copied from, or NULL. If several clusters had that key, prefers
 * the cluster whose backup was restored. The next choice is a cluster that exported the key.
 */
static const struct key_copy *find_origin(
    const struct survey *survey, const struct material *material, const struct key_copy *copy)
{
	const struct key_copy *origin = NULL;
	unsigned best = 0;

	for (size_t i = 0; i < material->count; i++) {
		const struct key_copy *at = &material->copies[i];
		bool is_parent = at->site == survey->facts[copy->site].parent;
		bool was_restored = is_parent && copy->first->event != TRACE_ADDED;
		unsigned rank = 1U + is_parent + 2U * at->was_exported + 4U * was_restored;

		if (at->is_original && !at->is_transport && at->site != copy->site && rank > best &&
		    (is_in_kms(survey, copy) || at->last->class == copy->last->class)) {
			origin = at;
			best = rank;
		}
	}
	return origin;
}

static void link_copies(struct survey *survey, const struct material *material)
{
	for (size_t i = 0; i < material->count; i++) {
		const struct key_copy *copy = &material->copies[i], *origin;

		if (copy->is_original || copy->is_preexisting || copy->is_transport)
			continue;
		origin = find_origin(survey, material, copy);
		if (origin && copy->is_present)
			add_link(survey, origin->site, copy->site);
		else if (origin)
			survey->movement->n_deleted_copies++;
	}
}

/*
 * Marks each cluster that was restored from a backup as a migration destination, even if the backup
 * contained no keys.
 */
static void link_clones(struct survey *survey)
{
	for (size_t i = 0; i < survey->movement->n_sites; i++) {
		const struct site_facts *facts = &survey->facts[i];

		if (facts->parent != NO_SITE && facts->has_contents && !facts->is_preexisting &&
		    !facts->twin &&
		    (survey->facts[facts->parent].is_preexisting ||
			survey->facts[facts->parent].created >= survey->began))
			add_link(survey, facts->parent, i);
	}
}

/* Summarizes all keys that have the same key material. */
struct traits {
	const struct key_copy *home; /* The oldest key that has this key material. */
	size_t n_public, n_private, n_present;
	bool is_preexisting, was_wrapping_key, can_wrap, is_on_several_sites, is_in_kms;
};

static struct traits find_traits(const struct survey *survey, const struct material *material)
{
	struct traits traits = {.home = material->copies};

	for (size_t i = 0; i < material->count; i++) {
		const struct key_copy *at = &material->copies[i];

		traits.home = at->order < traits.home->order ? at : traits.home;
		traits.n_public += at->last->class == KEY_CLASS_PUBLIC;
		traits.n_private += at->last->class == KEY_CLASS_PRIVATE;
		traits.n_present += at->is_present;
		traits.is_preexisting |= at->is_preexisting;
		traits.was_wrapping_key |= at->was_wrapping_key;
		traits.can_wrap |=
		    trace_flag(at->last, ATTR_WRAP) || trace_flag(at->last, ATTR_UNWRAP);
		traits.is_on_several_sites |= at->site != material->copies->site;
		traits.is_in_kms |= is_in_kms(survey, at);
	}
	return traits;
}

/*
 * Returns true if the key material might belong to a transport key. Such a key is usually copied
 * from the destination to the source, so it must not be used to determine the direction of the
 * migration.
 */
static bool may_be_transport(const struct traits *traits)
{
	return !traits->is_in_kms &&
	       (traits->was_wrapping_key ||
		   (traits->can_wrap && traits->n_public > 0 && traits->n_private <= 1) ||
		   (traits->can_wrap && !traits->is_preexisting && traits->n_present == 0));
}

/*
 * Returns true if a key that was created during the rehearsal is a transport key. Call this
 * function only after the source clusters have been identified from the other keys.
 */
static bool is_transport(
    const struct survey *survey, const struct traits *traits, const struct key_copy *copy)
{
	const struct movement_site *sites = survey->movement->sites;
	const struct movement_site *home = &sites[traits->home->site];

	if (traits->is_preexisting && home->is_source)
		return false;
	if (traits->is_preexisting)
		return sites[copy->site].is_source ||
		       (copy->last->class == KEY_CLASS_PUBLIC && traits->n_private == 1);
	if (traits->was_wrapping_key || traits->n_present == 0)
		return true;
	if (traits->n_private == 0 && !traits->is_on_several_sites)
		return home->is_source;
	return !home->is_source && (home->is_destination || traits->is_on_several_sites);
}

static void mark_transport(const struct survey *survey, const struct material *material)
{
	const struct traits traits = find_traits(survey, material);

	for (size_t i = 0; may_be_transport(&traits) && i < material->count; i++) {
		struct key_copy *at = &material->copies[i];

		at->is_transport = !at->is_preexisting && is_transport(survey, &traits, at);
	}
}

/*
 * Records which clusters keys were copied from and to. If 'possible_transport' is true, processes
 * only the keys that might be transport keys. Otherwise, processes all other keys.
 */
static void link_materials(struct survey *survey, bool possible_transport)
{
	for (size_t i = 0; i < survey->n_materials; i++) {
		const struct traits traits = find_traits(survey, &survey->materials[i]);

		if (may_be_transport(&traits) == possible_transport)
			link_copies(survey, &survey->materials[i]);
	}
}

int survey_find_origins(struct survey *survey, struct error *err)
{
	struct pool *pool = &survey->movement->pool;
	size_t n_sites = survey->movement->n_sites;

	survey->copies = pool_array(pool, survey->n_occurrences, sizeof(*survey->copies));
	survey->materials = pool_array(pool, survey->n_occurrences, sizeof(*survey->materials));
	survey->links = pool_array(pool, n_sites * n_sites, sizeof(*survey->links));
	if (!survey->copies || !survey->materials || !survey->links)
		return error_raise(err, ERR_MEMORY);
	make_copies(survey);
	for (size_t i = 0; i < survey->n_materials; i++)
		mark_originals(survey, &survey->materials[i]);
	link_clones(survey);
	link_materials(survey, false);
	for (size_t i = 0; i < survey->n_materials; i++)
		mark_transport(survey, &survey->materials[i]);
	link_materials(survey, true);
	return 0;
}
