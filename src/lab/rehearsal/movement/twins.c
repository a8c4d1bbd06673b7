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

int inventory_describe_twin(struct inventory *inventory, struct error *err)
{
	struct movement_site *site = &inventory->movement->sites[inventory->movement->n_sites - 1];
	struct site_facts *facts = &inventory->facts[inventory->movement->n_sites - 1];
	struct twin_gaps gaps;
	int rc;

	facts->twin = twin_record_of(&inventory->twins, site->id);
	if (!facts->twin) {
		facts->inherits_mtls =
		    facts->parent != NO_SITE && inventory->facts[facts->parent].inherits_mtls;
		return 0;
	}
	site->is_twin = true;
	site->gaps = facts->twin->gaps;
	facts->inherits_mtls = facts->twin->mtls_level != MTLS_NONE;
	rc = twin_gaps_read(inventory->estate->store, site->id, &gaps, err);
	site->presumed = find_presumed(facts->twin, &gaps);
	twin_gaps_done(&gaps);
	return rc;
}

/* Of a key in a twin without facts, a trace tells the type and no size. */
static int identify(struct inventory *inventory, struct key_copy *copy, struct error *err)
{
	const struct key_trace *trace = copy->first;
	struct key_identity *identity = &copy->identity;
	enum key_provenance provenance;
	const struct listed_key *listed = twin_find_listed(&inventory->twins, trace->place,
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

int inventory_identify(struct inventory *inventory, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < inventory->n_copies; i++) {
		struct key_copy *at = &inventory->copies[i];

		rc = identify(inventory, at, err);
		if (rc == 0 && at->is_present && is_from_lists(at))
			rc = twin_index_add(&inventory->facts[at->site].listed, &at->identity, err);
	}
	for (size_t i = 0; i < inventory->movement->n_sites; i++)
		twin_index_sort(&inventory->facts[i].listed);
	return rc;
}

bool inventory_is_proved(const struct key_copy *key, const struct key_copy *copy)
{
	return key == copy || !is_from_lists(key) || !is_from_lists(copy) ||
	       twin_pair(&key->identity, &copy->identity, NULL) == MATCH_SAME;
}

const struct key_copy *inventory_find_listed(const struct inventory *inventory,
    const struct key_copy *key, size_t site, enum key_match match)
{
	const struct key_identity *found =
	    is_from_lists(key)
		? twin_index_find(&inventory->facts[site].listed, &key->identity, match, NULL)
		: NULL;

	return (const struct key_copy *)found;
}

/* Backups and replication carry all of a key, whatever it is. */
void inventory_note_presumed(
    struct inventory *inventory, const struct key_copy *key, enum movement_route route)
{
	const struct listed_key *listed = key->identity.listed;
	unsigned *presumed = &inventory->movement->sites[key->site].presumed;

	if (!listed ||
	    (route != MOVED_BY_WRAP && route != MOVED_BY_IMPORT && route != MOVED_TO_KMS))
		return;
	if (listed->absent != 0 || listed->is_inconsistent || !listed->has_quorum_values)
		*presumed |= 1U << PRESUMED_ATTRIBUTES;
	if (trace_flag(key->first, ATTR_WRAP) || trace_flag(key->first, ATTR_UNWRAP))
		*presumed |= 1U << PRESUMED_TEMPLATES;
}
