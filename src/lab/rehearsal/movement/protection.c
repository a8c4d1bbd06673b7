/* Finds the security settings of keys and clusters that were weakened during a rehearsal. */
#include "lab/rehearsal/movement/private.h"

#include <stdio.h>
#include <string.h>

/* Changing one of these attributes to the listed value weakens a key's security. */
static const struct {
	enum downgrade_kind kind;
	enum key_attribute attribute;
	bool value;
} weaker[] = {
    {DOWNGRADE_WRAP_WITH_TRUSTED, ATTR_WRAP_WITH_TRUSTED, false},
    {DOWNGRADE_EXTRACTABLE, ATTR_EXTRACTABLE, true},
    {DOWNGRADE_MODIFIABLE, ATTR_MODIFIABLE, true},
    {DOWNGRADE_DESTROYABLE, ATTR_DESTROYABLE, true},
    {DOWNGRADE_USAGE, ATTR_ENCRYPT, true},
    {DOWNGRADE_USAGE, ATTR_DECRYPT, true},
    {DOWNGRADE_USAGE, ATTR_SIGN, true},
    {DOWNGRADE_USAGE, ATTR_VERIFY, true},
    {DOWNGRADE_USAGE, ATTR_WRAP, true},
    {DOWNGRADE_USAGE, ATTR_UNWRAP, true},
    {DOWNGRADE_USAGE, ATTR_DERIVE, true},
    {DOWNGRADE_RESTRICTION, ATTR_PRIVATE, false},
    {DOWNGRADE_RESTRICTION, ATTR_SENSITIVE, false},
    {DOWNGRADE_RESTRICTION, ATTR_WRAP_TEMPLATE, false},
    {DOWNGRADE_RESTRICTION, ATTR_UNWRAP_TEMPLATE, false},
    {DOWNGRADE_TRUSTED, ATTR_TRUSTED, true},
};

/*
 * Records a weakened security setting, unless its description in 'detail' is empty. Empties
 * 'detail' so that the caller can reuse it. 'key' may be NULL.
 */
static void add(struct survey *survey, enum downgrade_kind kind, size_t site,
    const struct key_trace *key, struct bytes *detail)
{
	struct movement *movement = survey->movement;

	if (detail->len > 0 || bytes_failed(detail))
		*POOL_ADD(&movement->pool, movement->downgrades, movement->n_downgrades) =
		    (struct downgrade){kind, &movement->sites[site], 1, key ? key->label : NULL,
			key ? key->reference : 0, pool_take(&movement->pool, detail)};
}

static const char *comma(const struct bytes *list)
{
	return list->len > 0 ? ", " : "";
}

/*
 * Copies the next name from a list such as " alice bob " into 'word', including the spaces on both
 * sides. Returns false at the end of the list.
 */
static bool next_name(const char **list, char word[USERNAME_MAX + 3])
{
	size_t len = *list && **list != '\0' ? strcspn(*list + 1, " ") : 0;

	if (len == 0)
		return false;
	(void)snprintf(word, USERNAME_MAX + 3, "%.*s", (int)len + 2, *list);
	*list += len + 1;
	return true;
}

static void append_name(const char *word, struct bytes *out)
{
	bytes_append_format(out, "%s%.*s", comma(out), (int)strlen(word) - 2, word + 1);
}

static void describe_quorum(
    const char *name, unsigned first, unsigned last, unsigned now, struct bytes *out)
{
	unsigned was = first > last ? first : last;

	if (was <= QUORUM_OFF || now >= was)
		return;
	bytes_append_format(out, "%s%s: from %u to ", comma(out), name, was);
	if (now > QUORUM_OFF)
		bytes_append_format(out, "%u", now);
	else
		bytes_append_text(out, "none");
}

/*
 * Three states of a migrated key. 'first' and 'last' are the original key's states before and after
 * the rehearsal. 'now' is the current state of the copy.
 */
struct versions {
	const struct key_trace *first, *last, *now;
	/* The original key's attributes as collected from the real cluster, or NULL. */
	const struct key_record *listed;
	uint64_t varying; /* The attributes for which some HSM has another value than 'now'. */
};

static void describe_attributes(
    enum downgrade_kind kind, const struct versions *key, struct bytes *out)
{
	for (size_t i = 0; i < ARRAY_LENGTH(weaker); i++) {
		enum key_attribute attribute = weaker[i].attribute;
		bool value = weaker[i].value;
		const bool varies = (key->varying >> attribute) & 1U;

		if (weaker[i].kind == kind &&
		    (trace_flag(key->now, attribute) == value || varies) &&
		    (trace_flag(key->first, attribute) != value ||
			trace_flag(key->last, attribute) != value))
			bytes_append_format(out, "%s%s=%s%s", comma(out),
			    key_attribute_name(attribute), value ? "true" : "false",
			    key->listed && !key_knows(key->listed, FACT(attribute))
				? " (original value unknown)"
				: "");
	}
}

static void describe(enum downgrade_kind kind, const struct versions *key, struct bytes *out)
{
	const char *sharees = key->now->sharees;
	char word[USERNAME_MAX + 3];

	if (kind == DOWNGRADE_KEY_QUORUM) {
		describe_quorum("manage-key-quorum-value", key->first->manage_quorum,
		    key->last->manage_quorum, key->now->manage_quorum, out);
		describe_quorum("use-key-quorum-value", key->first->use_quorum,
		    key->last->use_quorum, key->now->use_quorum, out);
	}
	if (kind == DOWNGRADE_OWNER && strcmp(key->last->owner, key->now->owner) != 0)
		bytes_append_format(out, "from %s to %s", key->last->owner, key->now->owner);
	while (kind == DOWNGRADE_SHAREES && next_name(&sharees, word)) {
		if (!strstr(key->first->sharees, word) || !strstr(key->last->sharees, word))
			append_name(word, out);
	}
	describe_attributes(kind, key, out);
}

/*
 * Reports a transport key as a security risk if it is marked as trusted. Its other attributes
 * aren't checked, because a new key has no earlier values to compare with.
 */
static void check_transport(struct survey *survey, const struct key_copy *key)
{
	struct bytes detail = BYTES_INIT;

	if (trace_flag(key->last, ATTR_TRUSTED))
		bytes_append_text(&detail, "temporary wrapping key");
	add(survey, DOWNGRADE_TRUSTED, key->site, key->last, &detail);
}

void survey_compare_key(
    struct survey *survey, const struct key_copy *key, const struct key_copy *copy)
{
	/*
	 * For a key that wasn't copied, compare its current attributes with the attributes after
	 * its last recorded change. They can differ if the cluster was later restored or copied
	 * from an HSM that missed that change.
	 */
	const struct key_trace *last = key == copy && key->changed ? key->changed : key->last;
	/* If a key was neither copied nor changed, its HSMs already differed before the rehearsal.
	 */
	const uint64_t varying = key != copy || key->changed ? copy->varying : 0;
	/*
	 * If the key was created during the rehearsal, ignore its initial attributes. A script may
	 * create a key first and set its final attributes afterward.
	 */
	const struct versions versions = {
	    key->is_preexisting ? key->first : last, last, copy->last, key->listed, varying};
	bool is_in_kms = survey->movement->sites[copy->site].is_kms;
	/*
	 * KMS keys have no CloudHSM attributes or owners. For a key that was imported into KMS,
	 * check only whether it lost its quorum protection.
	 */
	enum downgrade_kind end = is_in_kms ? DOWNGRADE_KEY_QUORUM : DOWNGRADE_TRUSTED;

	if (copy->is_transport) {
		check_transport(survey, copy);
		return;
	}
	for (enum downgrade_kind kind = DOWNGRADE_KEY_QUORUM; kind <= end; kind++) {
		struct bytes detail = BYTES_INIT;

		describe(kind, &versions, &detail);
		add(survey, kind, copy->site, is_in_kms ? key->last : copy->last, &detail);
	}
}

/*
 * Reports each user who lost a security feature, such as MFA. 'was' lists the users who had the
 * feature, and 'now' lists those who still have it.
 */
static void compare_users(
    struct survey *survey, enum downgrade_kind kind, size_t site, const char *was, const char *now)
{
	const char *users = survey->facts[site].last.users;
	char word[USERNAME_MAX + 3];

	while (next_name(&users, word)) {
		struct bytes detail = BYTES_INIT;

		if (strstr(was, word) && !strstr(now, word))
			append_name(word, &detail);
		add(survey, kind, site, NULL, &detail);
	}
}

/*
 * The security settings that a cluster is expected to have after a rehearsal. Each field is the
 * strictest value that was seen on this cluster before the migration, or before or after the
 * migration on a cluster that its keys came from.
 */
struct baseline {
	unsigned quorum[QUORUM_VALUES];
	bool enforces_mtls;
	struct bytes with_mfa, registered;
};

static void raise_baseline(struct baseline *baseline, const struct protections *protections)
{
	if (!protections->users)
		return;
	for (size_t i = 0; i < QUORUM_VALUES; i++) {
		if (protections->quorum[i] > baseline->quorum[i])
			baseline->quorum[i] = protections->quorum[i];
	}
	baseline->enforces_mtls |= protections->enforces_mtls;
	bytes_append_text(&baseline->with_mfa, protections->with_mfa);
	bytes_append_text(&baseline->registered, protections->registered);
}

static void mark_presumed(
    const struct movement_site *site, enum presumption what, struct bytes *detail)
{
	if (detail->len > 0 && (site->presumed & (1U << what | 1U << PRESUMED_ALL)))
		bytes_append_text(detail, " (the original value is an assumption, because the "
					  "inventory doesn't include it)");
}

static void compare_protections(struct survey *survey, size_t site, const struct baseline *baseline)
{
	const struct protections *now = &survey->facts[site].last;
	struct bytes detail = BYTES_INIT;

	for (enum quorum_service i = 0; i < QUORUM_VALUES; i++)
		describe_quorum(
		    quorum_service_name(i), baseline->quorum[i], 0, now->quorum[i], &detail);
	mark_presumed(&survey->movement->sites[site], PRESUMED_QUORUM, &detail);
	add(survey, DOWNGRADE_SERVICE_QUORUM, site, NULL, &detail);
	if (baseline->enforces_mtls && !now->enforces_mtls) {
		bytes_append_text(
		    &detail, "the mutual TLS enforcement level changed from 'cluster' to 'none'");
		mark_presumed(&survey->movement->sites[site], PRESUMED_MTLS, &detail);
		add(survey, DOWNGRADE_MTLS, site, NULL, &detail);
	}
	compare_users(survey, DOWNGRADE_MFA, site, bytes_text(&baseline->with_mfa), now->with_mfa);
	compare_users(survey, DOWNGRADE_REGISTRATION, site, bytes_text(&baseline->registered),
	    now->registered);
}

static void compare_cluster(struct survey *survey, size_t site)
{
	struct baseline baseline = {.with_mfa = BYTES_INIT, .registered = BYTES_INIT};

	for (size_t i = 0; i < survey->movement->n_sites; i++) {
		if (i != site && !*survey_link(survey, i, site))
			continue;
		raise_baseline(&baseline, &survey->facts[i].first);
		if (i != site)
			raise_baseline(&baseline, &survey->facts[i].strictest);
	}
	survey->movement->pool.failed |=
	    bytes_failed(&baseline.with_mfa) || bytes_failed(&baseline.registered);
	compare_protections(survey, site, &baseline);
	bytes_done(&baseline.with_mfa);
	bytes_done(&baseline.registered);
}

/*
 * Reports reduced security if keys were migrated to KMS, or from a FIPS cluster to a non-FIPS
 * cluster.
 */
static void compare_sites(struct survey *survey, size_t source, size_t site)
{
	struct movement *movement = survey->movement;
	const struct movement_site *from = &movement->sites[source], *to = &movement->sites[site];
	struct bytes detail = BYTES_INIT;
	size_t count = 0;

	if (!to->is_kms && (from->mode != CLUSTER_MODE_FIPS || to->mode == CLUSTER_MODE_FIPS))
		return;
	for (size_t i = 0; i < movement->n_flows; i++) {
		const struct movement_flow *flow = &movement->flows[i];

		if (flow->from == from && flow->to == to && flow->route != MOVED_EARLIER)
			count += flow->count;
	}
	if (count == 0)
		return;
	bytes_append_format(&detail, "migrated from %s", from->id);
	if (!to->is_kms && (from->presumed & 1U << PRESUMED_MODE))
		bytes_append_text(&detail,
		    ". The source cluster's mode is unknown, so localhsm assumed FIPS mode");
	add(survey, to->is_kms ? DOWNGRADE_KMS : DOWNGRADE_FIPS, site, NULL, &detail);
	if (!movement->pool.failed)
		movement->downgrades[movement->n_downgrades - 1].count = count;
}

void survey_compare_clusters(struct survey *survey)
{
	size_t n_sites = survey->movement->n_sites;

	for (size_t site = 0; site < n_sites; site++) {
		if (survey->facts[site].has_contents)
			compare_cluster(survey, site);
		for (size_t source = 0; source < n_sites; source++) {
			if (*survey_link(survey, source, site))
				compare_sites(survey, source, site);
		}
	}
}
