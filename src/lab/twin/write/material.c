/*
 * Generates the dummy key material for twins. Keys that share material on the real clusters also
 * share their dummy material.
 */
#include "lab/twin/write/private.h"

#include "base/error.h"
#include "crypto/crypto.h"
#include "estate/private.h"

#include <stdlib.h>
#include <string.h>

#define USER_KEY_BITS 2048

void twin_materials_done(struct twin_materials *materials)
{
	for (size_t i = 0; i < materials->count; i++) {
		secret_done(&materials->items[i].secret);
		bytes_done(&materials->items[i].public_key);
		free(materials->items[i].failure);
	}
	free(materials->items);
	*materials = (struct twin_materials){0};
}

static struct key_spec spec_of(const struct key_view *view)
{
	struct key_spec spec = key_view_spec(view);

	if (spec.type == KEY_RSA && spec.public_exponent == 0)
		spec.public_exponent = RSA_EXPONENT_DEFAULT;
	return spec;
}

/*
 * Returns the index of the signing key that was already assigned to this username in any cluster,
 * or 0 if there is none. A user gets the same signing key in every cluster.
 */
static size_t find_material(const struct saved_inventory *twin, const char *name)
{
	for (size_t i = 0; i < twin->n_clusters; i++) {
		const struct listed_cluster *cluster = &twin->clusters[i];

		for (size_t j = 0; j < cluster->n_users; j++) {
			if (cluster->users[j].material > 0 &&
			    strcmp(cluster->users[j].name, name) == 0)
				return cluster->users[j].material;
		}
	}
	return 0;
}

/*
 * Assigns each user's signing key an index in the array of keys to generate, starting after 'last'.
 * Returns the highest index in use.
 */
static size_t number_users(struct saved_inventory *twin, size_t last)
{
	for (size_t i = 0; i < twin->n_clusters; i++) {
		for (size_t j = 0; j < twin->clusters[i].n_users; j++) {
			struct listed_user *user = &twin->clusters[i].users[j];

			if (!user->mfa && !user->quorum)
				continue;
			user->material = find_material(twin, user->name);
			if (user->material == 0)
				user->material = ++last;
		}
	}
	return last;
}

static size_t last_of_keys(const struct saved_inventory *twin)
{
	size_t last = 0;

	for (size_t i = 0; i < twin->n_clusters; i++) {
		for (size_t j = 0; j < twin->clusters[i].n_keys; j++) {
			if (twin->clusters[i].keys[j].material > last)
				last = twin->clusters[i].keys[j].material;
		}
	}
	return last;
}

static void fill_jobs(
    const struct saved_inventory *twin, struct crypto_job *jobs, size_t keys, size_t count)
{
	for (size_t i = 0; i < twin->n_clusters; i++) {
		for (size_t j = 0; j < twin->clusters[i].n_keys; j++) {
			const struct listed_key *key = &twin->clusters[i].keys[j];

			jobs[key->material - 1].spec = spec_of(&key->view);
		}
	}
	for (size_t i = keys; i < count; i++)
		jobs[i].spec = *RSA_SPEC(USER_KEY_BITS, RSA_EXPONENT_DEFAULT);
	for (size_t i = 0; i < count; i++)
		jobs[i].is_stand_in = twin->uses_placeholder_keys;
}

int twin_make_materials(struct estate *estate, struct saved_inventory *twin,
    struct twin_materials *materials, struct error *err)
{
	size_t keys = last_of_keys(twin), count = number_users(twin, keys);
	struct crypto_job *jobs = calloc(count + 1, sizeof(*jobs));
	int rc = 0;

	materials->items = calloc(count + 1, sizeof(*materials->items));
	if (!jobs || !materials->items) {
		free(jobs);
		return error_raise(err, ERR_MEMORY);
	}
	materials->count = count;
	fill_jobs(twin, jobs, keys, count);
	rc = crypto_generate_many(jobs, count, store_ports(estate->store), err);
	for (size_t i = 0; i < count; i++) {
		secret_move(&materials->items[i].secret, &jobs[i].material);
		materials->items[i].public_key = jobs[i].public_material;
		materials->items[i].failure = jobs[i].refusal;
	}
	free(jobs);
	return rc;
}
