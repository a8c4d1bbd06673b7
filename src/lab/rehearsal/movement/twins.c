/* Tells what the lists of a twin showed from what it presumed or made up. */
#include "base/error.h"
#include "lab/rehearsal/movement/private.h"

#include <stddef.h>
#include <string.h>

_Static_assert(offsetof(struct key_copy, identity) == 0, "an index of identities finds copies");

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

/* Of a key in a twin without facts, a trace tells the type and no size. */
static int identify(struct survey *survey, struct key_copy *copy, struct error *err)
{
	const struct key_trace *trace = copy->first;
	struct key_identity *identity = &copy->identity;
	enum key_provenance provenance;
	const struct listed_key *listed = twin_find_listed(&survey->twins, trace->place,
	    trace->reference, trace->class, trace->fingerprint, &provenance);

	if (provenance == PROVENANCE_LISTED && copy->is_old)
		return twin_identify_listed(listed, identity, err);
	if (provenance == PROVENANCE_LISTED)
		provenance = PROVENANCE_COPY;
	if (provenance == PROVENANCE_UNRECORDED && !copy->is_old)
		provenance = PROVENANCE_OWN;
	*identity = (struct key_identity){.provenance = provenance,
	    .listed = listed,
	    .has_shape = true,
	    .has_fingerprint = true,
	    .has_check_value = trace->type != KEY_GENERIC_SECRET,
	    .class = trace->class,
	    .type = trace->type};
	memcpy(identity->fingerprint, trace->fingerprint, sizeof(identity->fingerprint));
	memcpy(identity->mark, trace->fingerprint, sizeof(identity->mark));
	return 0;
}

static bool is_from_lists(const struct key_copy *copy)
{
	return twin_is_from_lists(&copy->identity);
}

int survey_identify(struct survey *survey, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < survey->n_copies; i++) {
		struct key_copy *at = &survey->copies[i];

		rc = identify(survey, at, err);
		if (rc == 0 && at->is_present && is_from_lists(at))
			rc = twin_index_add(&survey->facts[at->site].listed, &at->identity, err);
	}
	for (size_t i = 0; i < survey->movement->n_sites; i++)
		twin_index_sort(&survey->facts[i].listed);
	return rc;
}

bool survey_is_proved(const struct key_copy *key, const struct key_copy *copy)
{
	return key == copy || !is_from_lists(key) || !is_from_lists(copy) ||
	       twin_pair(&key->identity, &copy->identity, NULL) == MATCH_SAME;
}

const struct key_copy *survey_find_listed(
    const struct survey *survey, const struct key_copy *key, size_t site, enum key_match match)
{
	const struct key_identity *found =
	    is_from_lists(key)
		? twin_index_find(&survey->facts[site].listed, &key->identity, match, NULL)
		: NULL;

	return (const struct key_copy *)found;
}

/* Backups and replication carry all of a key, whatever it is. */
void survey_note_presumed(
    struct survey *survey, const struct key_copy *key, enum movement_route route)
{
	const struct listed_key *listed = key->identity.listed;
	unsigned *presumed = &survey->movement->sites[key->site].presumed;

	if (!listed ||
	    (route != MOVED_BY_WRAP && route != MOVED_BY_IMPORT && route != MOVED_TO_KMS))
		return;
	if (listed->absent != 0 || listed->is_inconsistent || !listed->has_quorum_values)
		*presumed |= 1U << PRESUMED_ATTRIBUTES;
	if (trace_flag(key->first, ATTR_WRAP) || trace_flag(key->first, ATTR_UNWRAP))
		*presumed |= 1U << PRESUMED_TEMPLATES;
}
