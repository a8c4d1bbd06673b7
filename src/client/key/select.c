/* Which keys a filter selects over all HSMs of a connection, and whether they may be used. */
#include "client/private.h"

#include "store/rows/estate.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool connection_checks_availability(const struct connection *connection)
{
	return !connection->single.address &&
	       config_key_availability_check(connection->client->config, connection->index);
}

static void advise_new_hsm(const struct connection *connection, struct error *err)
{
	const char *cluster_id = connection_cluster_id(connection);
	struct cluster_row row;
	bool found = false;

	if (store_cluster_get(connection->client->store, cluster_id, &row, &found, NULL) || !found)
		return;
	error_advise(err,
	    "Add an HSM with 'localhsm cloudhsmv2 create-hsm --cluster-id %s --availability-zone "
	    "<ZONE> --region %s', and wait until it is ACTIVE.",
	    cluster_id, row.region);
	cluster_row_done(&row);
}

void advise_absent_hsm(const struct connection *connection, struct error *err)
{
	if (connection->absent[0].miss == MISS_JOINING)
		error_advise(err, "%s is still joining the cluster. Wait until its state is "
		    "ACTIVE.",
		    connection->absent[0].hsm_id);
	else
		error_advise(err, "%s cannot be reached. Run 'localhsm fault list' to see why.",
		    connection->absent[0].hsm_id);
}

/* An HSM that is away is the cause, and no other has to be made for it. */
static int refuse_too_few(const struct connection *connection, struct error *err)
{
	int rc = error_raise(err, ERR_KEY_AVAILABILITY);

	if (connection->n_absent == 0)
		advise_new_hsm(connection, err);
	else
		advise_absent_hsm(connection, err);
	/* The configure tools change no setting of a file with several clusters. */
	if (err && err->hint[0] != '\0' && connection->client->n_connections == 1)
		error_add_hint(err, " To work with one HSM, run '{configure-setting} "
				    "--disable-key-availability-check'.");
	return rc;
}

int connection_check_availability(struct connection *connection, struct error *err)
{
	if (!connection_checks_availability(connection) ||
	    connection->n_links >= AVAILABILITY_MINIMUM)
		return 0;
	return refuse_too_few(connection, err);
}

/* Both lists are sorted by handle: one walk puts what one more HSM holds into what is known. */
static int merge(struct selection *selection, const struct key_ref *refs, size_t count, size_t link,
    struct error *err)
{
	struct selected_key *merged =
	    calloc(selection->count + count ? selection->count + count : 1, sizeof(*merged));
	size_t i = 0, j = 0, n = 0;

	if (!merged)
		return error_raise(err, ERR_MEMORY);
	while (i < selection->count || j < count) {
		bool known = i < selection->count;

		if (j == count || (known && selection->keys[i].handle < refs[j].handle)) {
			merged[n++] = selection->keys[i++];
		} else if (!known || refs[j].handle < selection->keys[i].handle) {
			merged[n++] = (struct selected_key){
			    refs[j].handle, refs[j].version, UINT32_C(1) << link, false};
			j++;
		} else {
			merged[n] = selection->keys[i++];
			merged[n].holders |= UINT32_C(1) << link;
			merged[n].differs =
			    merged[n].differs || merged[n].version != refs[j].version;
			n++;
			j++;
		}
	}
	free(selection->keys);
	selection->keys = merged;
	selection->count = n;
	return 0;
}

int select_keys(struct connection *connection, const struct key_filter *filter,
    struct selection *selection, struct error *err)
{
	int rc = 0;

	memset(selection, 0, sizeof(*selection));
	if (!connection_first_login(connection))
		return error_raise(err, ERR_USER_REQUIRED);
	for (size_t i = 0; !rc && i < connection->n_links; i++) {
		struct hsm_link *link = &connection->links[i];
		struct key_ref *refs = NULL;
		size_t count = 0;

		if (link->session.role == ROLE_NONE)
			continue;
		rc = partition_key_find(
		    &link->partition, &link->session, filter, &refs, &count, err);
		if (!rc)
			rc = merge(selection, refs, count, i, err);
		free(refs);
	}
	if (rc)
		selection_done(selection);
	return rc;
}

void selection_done(struct selection *selection)
{
	free(selection->keys);
	memset(selection, 0, sizeof(*selection));
}

size_t count_holders(const struct selected_key *key)
{
	size_t count = 0;

	for (uint32_t holders = key->holders; holders; holders &= holders - 1)
		count++;
	return count;
}

static struct hsm_link *first_of(struct connection *connection, uint32_t holders)
{
	for (size_t i = 0; i < connection->n_links; i++) {
		if (holders & (UINT32_C(1) << i))
			return &connection->links[i];
	}
	return NULL;
}

struct hsm_link *holder_of(struct connection *connection, const struct selected_key *key)
{
	return first_of(connection, key->holders);
}

/* AWS's client spreads the uses of a key over the HSMs that have it. */
struct hsm_link *serving_holder(
    struct connection *connection, const struct selected_key *a, const struct selected_key *b)
{
	const struct ports *ports = connection->client->ports;
	struct selected_key both = {.holders = a->holders & b->holders};
	const size_t count = count_holders(&both);
	struct error ignored = ERROR_INIT;
	struct hsm_link *link;
	uint16_t number = 0;

	if (count < 2 || ports_random(ports, &number, sizeof(number), &ignored) != 0)
		return holder_of(connection, &both);
	/* A trial of the drill must be repeatable. It takes the HSM that gets the faults. */
	if (ports->trial)
		number = (uint16_t)(count - 1);
	for (size_t skipped = number % count; skipped > 0; skipped--)
		both.holders &= both.holders - 1;
	link = holder_of(connection, &both);
	if (a->differs || b->differs)
		ports_log(ports, LOG_LEVEL_WARN, "client::key",
		    "The HSMs have different versions of key 0x%016" PRIx64
		    ". This request goes to %s",
		    a->differs ? a->handle : b->handle, link->hsm.hsm_id);
	return link;
}

int check_usable(struct connection *connection, const struct selected_key *key, struct error *err)
{
	struct selected_key all;
	int rc;

	if (key->version == 0 || !connection_checks_availability(connection))
		return 0;
	rc = select_all_holders(connection, key, &all, err);
	if (rc != 0)
		return rc;
	if (count_holders(&all) >= AVAILABILITY_MINIMUM)
		return used_keys_add(connection, key->handle, err);
	if (used_keys_exempt(connection, key->handle))
		return 0;
	ports_log(connection->client->ports, LOG_LEVEL_ERROR, "client::key",
	    "Key 0x%016" PRIx64 " does not meet the availability requirements - The key must be"
	    " available on at least 2 HSMs before being used.",
	    key->handle);
	if (connection->n_links < AVAILABILITY_MINIMUM || connection->n_absent > 0)
		return refuse_too_few(connection, err);
	rc = error_raise(err, ERR_KEY_AVAILABILITY);
	error_advise(err,
	    "Key 0x%016" PRIx64
	    " is available only on %s. On the other HSMs, the key is missing or isn't shared with "
	    "you, or you aren't logged in.",
	    key->handle, holder_of(connection, &all)->hsm.hsm_id);
	advise_missing_copy(connection, err);
	return rc;
}

static int take_single(
    const struct selection *selection, struct selected_key *key, struct error *err)
{
	char count[24];

	if (selection->count == 1) {
		*key = selection->keys[0];
		return 0;
	}
	snprintf(count, sizeof(count), "%zu", selection->count);
	return error_classify(
	    err, error_raise(err, ERR_KEY_NOT_SINGLE, count), CAUSE_NONE, (int)selection->count);
}

int use_one(struct connection *connection, const struct key_filter *filter,
    const struct selection *selection, struct selected_key *key, struct error *err)
{
	int rc;

	if (selection->count == 0)
		return refuse_absent_key(connection, filter, err);
	rc = take_single(selection, key, err);
	return rc ? rc : check_usable(connection, key, err);
}

int select_single(struct connection *connection, const struct key_filter *filter,
    struct selected_key *key, struct error *err)
{
	struct selection selection;
	int rc = select_keys(connection, filter, &selection, err);

	if (rc)
		return rc;
	rc = selection.count == 0 ? refuse_absent_key(connection, filter, err)
				  : take_single(&selection, key, err);
	selection_done(&selection);
	return rc;
}

int select_one(struct connection *connection, const struct key_filter *filter,
    struct selected_key *key, struct error *err)
{
	struct selection selection;
	int rc = select_keys(connection, filter, &selection, err);

	if (rc)
		return rc;
	rc = use_one(connection, filter, &selection, key, err);
	selection_done(&selection);
	return rc;
}

static int try_begin_use_one(struct connection *connection, const struct key_filter *filter,
    bool is_cached, struct selected_key *key, struct hsm_link **link, struct error *err)
{
	int rc = is_cached ? connection_begin_cached_read(connection, err)
			 : connection_begin_read(connection, err);

	if (rc)
		return rc;
	rc = select_one(connection, filter, key, err);
	if (rc)
		connection_end_read(connection);
	else
		*link = serving_holder(connection, key, key);
	return rc;
}

int begin_use_one(struct connection *connection, const struct key_filter *filter,
    struct selected_key *key, struct hsm_link **link, struct error *err)
{
	unsigned waited = 0;
	int rc;

	/* Without a snapshot, a key that comes or goes may seem to be on too few HSMs. */
	if (connection->logs_only_changes) {
		rc = try_begin_use_one(connection, filter, true, key, link, err);
		if (rc != ERR_KEY_AVAILABILITY)
			return rc;
		error_clear(err);
	}
	do {
		rc = try_begin_use_one(connection, filter, false, key, link, err);
	} while (connection_try_again(connection, rc, &waited, err));
	return rc;
}

int select_all_holders(struct connection *connection, const struct selected_key *key,
    struct selected_key *all, struct error *err)
{
	*all = *key;
	if (key->version == 0 || count_holders(key) == connection->n_links)
		return 0;
	return select_single(connection, KEY_HANDLE(key->handle), all, err);
}

int load_selected(struct connection *connection, const struct selected_key *key,
    struct key_object *object, struct error *err)
{
	struct hsm_link *link = holder_of(connection, key);

	return partition_key_load(&link->partition, &link->session, key->handle, object, err);
}

int load_selected_public(struct connection *connection, const struct selected_key *key,
    struct key_object *object, struct error *err)
{
	struct hsm_link *link = holder_of(connection, key);

	return partition_key_load_public(
	    &link->partition, &link->session, key->handle, object, err);
}

int select_holder(
    struct connection *connection, uint64_t handle, struct hsm_link **link, struct error *err)
{
	struct selected_key key = {0};
	int rc = select_one(connection, KEY_HANDLE(handle), &key, err);

	if (rc == 0)
		*link = serving_holder(connection, &key, &key);
	return rc;
}
