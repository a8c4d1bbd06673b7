/*
 * Distinguishes the values that were collected from a real cluster from the values that its twin
 * had to assume.
 */
#include "base/error.h"
#include "lab/rehearsal/movement/private.h"

#include <string.h>

/*
 * Pairs a key_record with its key_copy. key_index_find() returns only the key_record, so callers
 * use this struct to reach the key_copy.
 */
struct real_key {
	/* Must be the first field, so that a pointer to it can be cast to the struct. */
	struct key_record record;
	const struct key_copy *copy;
};

static unsigned find_presumed(const struct twin_record *twin, const struct twin_gaps *gaps)
{
	static const struct {
		enum shown_fact fact;
		enum presumption otherwise;
	} facts[] = {
	    {SHOWN_TYPE, PRESUMED_TYPE},
	    {SHOWN_MODE, PRESUMED_MODE},
	    {SHOWN_REGION, PRESUMED_REGION},
	    {SHOWN_QUORUM, PRESUMED_QUORUM},
	    {SHOWN_MTLS, PRESUMED_MTLS},
	    {SHOWN_USERS, PRESUMED_USERS},
	};
	unsigned presumed = 0;

	if (!twin->has_facts)
		return 1U << PRESUMED_ALL;
	for (size_t i = 0; i < ARRAY_LENGTH(facts); i++)
		presumed |= twin_record_shows(twin, facts[i].fact) ? 0 : 1U << facts[i].otherwise;
	if (gaps->presumed && gaps->presumed[0] != '\0')
		presumed |= 1U << PRESUMED_USERS;
	if (gaps->n_keys > 0 || (gaps->users && gaps->users[0] != '\0'))
		presumed |= 1U << PRESUMED_COVERAGE;
	return presumed;
}

int survey_describe_twin(struct survey *survey, struct error *err)
{
	struct movement_site *site = &survey->movement->sites[survey->movement->n_sites - 1];
	struct site_facts *facts = &survey->facts[survey->movement->n_sites - 1];
	struct twin_gaps gaps;
	int rc;

	facts->twin = twin_record_of(&survey->twins, site->id);
	if (!facts->twin) {
		facts->inherits_mtls =
		    facts->parent != NO_SITE && survey->facts[facts->parent].inherits_mtls;
		return 0;
	}
	site->is_twin = true;
	site->gaps = facts->twin->gaps;
	facts->inherits_mtls = facts->twin->mtls_level != MTLS_NONE;
	rc = twin_gaps_read(survey->estate->store, site->id, &gaps, err);
	site->presumed = find_presumed(facts->twin, &gaps);
	twin_gaps_done(&gaps);
	return rc;
}

/*
 * Links a simulated key to the inventory's record of the real key. Older versions of localhsm
 * didn't store that data, so for their keys only the type and class are known.
 */
static void identify(struct survey *survey, struct key_copy *copy)
{
	const struct key_trace *trace = copy->first;
	struct key_record record = {.reference = trace->reference,
	    .known = KIND_FACTS,
	    .spec.type = trace->type,
	    .class = trace->class};
	struct real_key *real;

	memcpy(record.fingerprint, trace->fingerprint, sizeof(record.fingerprint));
	twin_find_origin(&survey->twins, trace->place, &record);
	copy->listed = record.listed;
	real = copy->is_preexisting && key_is_from_lists(&record)
		   ? pool_array(&survey->movement->pool, 1, sizeof(*real))
		   : NULL;
	if (!real)
		return;
	*real = (struct real_key){record, copy};
	copy->record = &real->record;
	if (copy->is_present)
		key_index_add(
		    &survey->movement->pool, &survey->facts[copy->site].listed, copy->record);
}

int survey_identify(struct survey *survey, struct error *err)
{
	for (size_t i = 0; i < survey->n_copies; i++)
		identify(survey, &survey->copies[i]);
	for (size_t i = 0; i < survey->movement->n_sites; i++)
		key_index_sort(&survey->facts[i].listed);
	return pool_check(&survey->movement->pool, err);
}

bool survey_is_confirmed_copy(const struct key_copy *key, const struct key_copy *copy)
{
	return key == copy || !key->record || !copy->record ||
	       key_same_material(key->record, copy->record, NULL) == MATCH_SAME;
}

const struct key_copy *survey_find_listed(
    const struct survey *survey, const struct key_copy *key, size_t site, enum key_match match)
{
	const struct key_record *found =
	    key->record ? key_index_find(&survey->facts[site].listed, key->record, match, NULL)
			: NULL;

	return found ? ((const struct real_key *)found)->copy : NULL;
}

/*
 * Records that the migration report relies on assumed values if some of a key's attributes weren't
 * collected from the real cluster. This applies only to wrapped and imported keys. Backups and
 * replication preserve all attributes, so their values don't matter.
 */
void survey_note_presumed(
    struct survey *survey, const struct key_copy *key, enum movement_route route)
{
	const struct key_record *listed = key->listed;
	unsigned *presumed = &survey->movement->sites[key->site].presumed;

	if (!listed ||
	    (route != MOVED_BY_WRAP && route != MOVED_BY_IMPORT && route != MOVED_TO_KMS))
		return;
	if (listed->presumed != 0 || listed->is_inconsistent || !key_knows(listed, QUORUM_FACTS))
		*presumed |= 1U << PRESUMED_ATTRIBUTES;
	if (trace_flag(key->first, ATTR_WRAP) || trace_flag(key->first, ATTR_UNWRAP))
		*presumed |= 1U << PRESUMED_TEMPLATES;
}
