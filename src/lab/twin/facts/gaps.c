/*
 * Stores and loads the known limitations of a real cluster's twin: data that wasn't collected, and
 * inconsistencies between HSMs that the twin doesn't reproduce. Each category is kept in a database
 * setting named "<category>:<cluster ID>".
 */
#include "lab/twin.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/error.h"
#include "estate/private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * The categories of missing or inconsistent data that are stored for a cluster's twin. FACT_GAPS is
 * stored as a number. The others are stored as lists, such as " alice bob ".
 */
enum fact { FACT_GAPS, FACT_KEYS, FACT_USERS, FACT_UNLISTED, FACT_PRESUMED, FACTS };

#define NAME_SIZE 64

static void name_fact(enum fact fact, const char *cluster_id, char name[NAME_SIZE])
{
	static const char *const names[FACTS] = {"twin-gaps", "twin-inconsistent-keys",
	    "twin-inconsistent-users", "twin-unlisted-users", "twin-presumed-users"};

	(void)snprintf(name, NAME_SIZE, "%s:%s", names[fact], cluster_id);
}

static void format_facts(const struct listed_cluster *cluster, size_t gaps, struct bytes *values)
{
	bytes_append_format(&values[FACT_GAPS], "%zu", gaps);
	for (size_t i = 0; i < cluster->n_keys; i++) {
		if (cluster->keys[i].is_inconsistent)
			bytes_append_format(
			    &values[FACT_KEYS], " %" PRIx64 " ", cluster->keys[i].view.reference);
	}
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct listed_user *user = &cluster->users[i];

		if (user->is_inconsistent)
			bytes_append_format(&values[FACT_USERS], " %s ", user->name);
		if (user->is_presumed)
			bytes_append_format(&values[FACT_PRESUMED], " %s ", user->name);
		if (user->is_unlisted)
			bytes_append_format(&values[FACT_UNLISTED], " %s ", user->name);
	}
}

int twin_write_gaps(
    struct estate *estate, const struct listed_cluster *cluster, size_t gaps, struct error *err)
{
	struct bytes values[FACTS] = {BYTES_INIT};
	char name[NAME_SIZE];
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	format_facts(cluster, gaps, values);
	for (enum fact fact = 0; fact < FACTS; fact++) {
		name_fact(fact, cluster->cluster_id, name);
		if (rc == 0 && bytes_failed(&values[fact]))
			rc = error_raise(err, ERR_MEMORY);
		if (rc == 0)
			rc = store_setting_set(estate->store, name, bytes_text(&values[fact]), err);
		bytes_done(&values[fact]);
	}
	return estate_finish(estate, rc, err);
}

static int read_references(const char *list, struct twin_gaps *gaps, struct error *err)
{
	for (char *end; list; list = end) {
		uint64_t reference = strtoull(list, &end, 16), *grown;

		if (end == list)
			break;
		grown = array_add(gaps->keys, &gaps->n_keys, sizeof(*grown));
		if (!grown)
			return error_raise(err, ERR_MEMORY);
		gaps->keys = grown;
		grown[gaps->n_keys - 1] = reference;
	}
	array_sort(gaps->keys, gaps->n_keys, sizeof(*gaps->keys), compare_references);
	return 0;
}

int twin_gaps_read(
    struct store *store, const char *cluster_id, struct twin_gaps *gaps, struct error *err)
{
	char name[NAME_SIZE], *values[FACTS] = {NULL};
	int rc = 0;

	for (enum fact fact = 0; rc == 0 && fact < FACTS; fact++) {
		name_fact(fact, cluster_id, name);
		rc = store_setting_get(store, name, &values[fact], err);
	}
	*gaps = (struct twin_gaps){
	    .is_twin = values[FACT_GAPS] != NULL,
	    .count = values[FACT_GAPS] ? strtoul(values[FACT_GAPS], NULL, 10) : 0,
	    .users = values[FACT_USERS],
	    .unlisted = values[FACT_UNLISTED],
	    .presumed = values[FACT_PRESUMED],
	};
	if (rc == 0)
		rc = read_references(values[FACT_KEYS], gaps, err);
	free(values[FACT_GAPS]);
	free(values[FACT_KEYS]);
	return rc;
}

void twin_gaps_done(struct twin_gaps *gaps)
{
	free(gaps->keys);
	free(gaps->users);
	free(gaps->unlisted);
	free(gaps->presumed);
	*gaps = (struct twin_gaps){.count = 0};
}

static bool has_name(const char *list, const char *name)
{
	char word[USERNAME_MAX + 3];

	(void)snprintf(word, sizeof(word), " %s ", name);
	return list && strstr(list, word);
}

bool twin_gaps_key_is_inconsistent(const struct twin_gaps *gaps, uint64_t reference)
{
	return array_find(
	    &reference, gaps->keys, gaps->n_keys, sizeof(reference), compare_references);
}

bool twin_gaps_user_is_inconsistent(const struct twin_gaps *gaps, const char *name)
{
	return has_name(gaps->users, name);
}

bool twin_gaps_user_is_presumed(const struct twin_gaps *gaps, const char *name)
{
	return has_name(gaps->presumed, name);
}

bool twin_gaps_user_is_unlisted(const struct twin_gaps *gaps, const char *name)
{
	return has_name(gaps->unlisted, name);
}
