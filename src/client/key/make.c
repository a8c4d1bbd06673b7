/*
 * Keys that come into being: generated, imported. What is slow happens first; then one short
 * transaction gives the finished keys to every HSM or, if they are session keys, to one.
 */
#include "client/private.h"

#include "base/names.h"
#include "crypto/crypto.h"

#include <string.h>

/* A key, or the two halves of a pair, on the way to the HSMs. */
struct making {
	struct key_object *keys[2];
	size_t count;
	const struct unwrapping *unwrapping; /* NULL: they do not come out of another key */
	struct hsm_link *holder;             /* of those that are session keys */
	size_t placed;                       /* HSMs that have taken them */
};

/* References are scattered, so that clones that both make keys rarely choose the same. */
#define HANDLE_MASK 0x7fffffffU
#define HANDLE_MIN 16

/* Of a reference in a drill. Its other bits follow the key, so that lists keep their order. */
#define HANDLE_RANDOM_BITS 0xfffU

static uint32_t hash_of(const struct key_view *key)
{
	return names_hash(key->label, strlen(key->label)) + key->class * (HANDLE_RANDOM_BITS + 1);
}

static int check_free(
    const struct connection *connection, uint64_t handle, bool *is_free, struct error *err)
{
	int rc = 0;

	*is_free = handle >= HANDLE_MIN;
	for (size_t i = 0; !rc && *is_free && i < connection->n_links; i++)
		rc = partition_handle_is_free(&connection->links[i].partition,
		    &connection->links[i].session, handle, is_free, err);
	return rc;
}

/* For a session key that is not logged. It counts on from a random number. */
static int count_handle(struct connection *connection, uint64_t *handle, struct error *err)
{
	uint32_t *count = &connection->handles;
	bool is_free = false;
	int rc = *count ? 0 : ports_random(connection->client->ports, count, sizeof(*count), err);

	while (!rc && !is_free) {
		*handle = ++*count | HANDLE_COUNTED;
		rc = check_free(connection, *handle, &is_free, err);
	}
	return rc;
}

int make_handle(
    struct connection *connection, const struct key_view *key, uint64_t *handle, struct error *err)
{
	const struct ports *ports = connection->client->ports;
	bool is_free = false;
	uint32_t number = 0;
	int rc = 0;

	for (unsigned tries = 0; !rc && !is_free; tries++) {
		rc = ports_random(ports, &number, sizeof(number), err);
		if (rc)
			break;
		if (ports->trial && key && tries < HANDLE_RANDOM_BITS / 64)
			number = (hash_of(key) & ~HANDLE_RANDOM_BITS) | (number & HANDLE_RANDOM_BITS);
		number &= HANDLE_MASK;
		for (size_t i = 0; i < connection->n_links; i++)
			partition_expect_key(
			    &connection->links[i].partition, &connection->links[i].session, number);
		rc = check_free(connection, number, &is_free, err);
	}
	if (!rc)
		*handle = number;
	return rc;
}

static bool is_session(const struct key_object *key)
{
	return !key_view_flag(&key->view, ATTR_TOKEN);
}

/* Applications may ask for a pair of which only one half is a session key. */
static size_t count_session_keys(const struct making *making)
{
	size_t count = 0;

	for (size_t i = 0; i < making->count; i++)
		count += is_session(making->keys[i]);
	return count;
}

static bool has_reserved(
    const struct connection *connection, const struct hsm_link *link, const struct key_counts *more)
{
	return connection->logs_only_changes &&
	       partition_has_reserved(&link->partition, &link->session, more);
}

/*
 * The first HSM that has room for all of the keys: session keys that belong together lie together.
 * A reservation saves the question, but must not choose the HSM: that decides which keys can be
 * used together, whatever is logged.
 */
static int find_room(struct connection *connection, const struct key_counts *more,
    struct hsm_link **holder, struct error *err)
{
	struct error refusal = ERROR_INIT;

	*holder = NULL;
	for (size_t i = 0; i < connection->n_links; i++) {
		struct hsm_link *link = &connection->links[i];
		int rc;

		if (link->session.role == ROLE_NONE)
			continue;
		rc = has_reserved(connection, link, more)
			 ? 0
			 : partition_check_room(&link->partition, &link->session, more, &refusal);
		if (rc == ERR_KEY_LIMIT)
			continue;
		if (rc)
			break;
		*holder = link;
		return 0;
	}
	if (refusal.code == ERR_OK)
		return error_raise(err, ERR_USER_REQUIRED);
	*err = refusal;
	return (int)refusal.code;
}

/* A session key that went in before its other half, or the commit, failed does not stay. */
static void undo_session_keys(struct connection *connection, const struct making *making)
{
	for (size_t at = 0; making->holder && at < connection->n_links; at++) {
		for (size_t i = 0; i < making->count; i++)
			session_keys_remove(
			    &connection->links[at].session.keys, making->keys[i]->view.reference);
	}
}

static int place_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	struct making *making = fan_out->context;
	struct key_counts more = {0};
	size_t in_session = count_session_keys(making);
	int rc;

	undo_session_keys(connection, making); /* of an earlier try */
	for (size_t i = 0; i < making->count; i++) {
		more.total++;
		more.asymmetric += making->keys[i]->view.class != KEY_CLASS_SECRET;
	}
	rc = in_session < making->count ? connection_check_availability(connection, err) : 0;
	if (!rc && in_session > 0)
		rc = find_room(connection, &more, &making->holder, err);
	if (in_session == making->count)
		fan_out->only = making->holder;
	for (size_t i = 0; !rc && i < making->count; i++) {
		struct key_view *key = &making->keys[i]->view;

		do {
			rc = is_session(making->keys[i]) && connection->logs_only_changes
				 ? count_handle(connection, &key->reference, err)
				 : make_handle(connection, key, &key->reference, err);
		} while (!rc && i == 1 &&
			 making->keys[0]->view.reference == making->keys[1]->view.reference);
	}
	for (size_t i = 0; !rc && !fan_out->only && i < connection->n_links; i++)
		rc = partition_read_ahead(&connection->links[i].partition, err);
	return rc;
}

static int insert_keys(struct hsm_link *link, const struct making *making, struct error *err)
{
	const enum key_arrival arrival = making->placed ? KEY_COPIED_HERE : KEY_MADE_HERE;
	const bool takes_all = link == making->holder || count_session_keys(making) == 0;
	int rc = 0;

	if (making->count == 2 && arrival == KEY_MADE_HERE && takes_all)
		return partition_pair_insert(
		    &link->partition, &link->session, making->keys[0], making->keys[1], err);
	for (size_t i = 0; !rc && i < making->count; i++) {
		if (takes_all || !is_session(making->keys[i]))
			rc = partition_key_insert(
			    &link->partition, &link->session, making->keys[i], arrival, err);
	}
	return rc;
}

/* The first HSM makes them, and the others get them from there. */
static int insert_each(struct hsm_link *link, void *context, struct error *err)
{
	struct making *making = context;
	int rc = 0;

	for (size_t i = 0; !rc && i < making->count; i++)
		rc = partition_check_id(&link->partition, &link->session, making->keys[i], err);
	if (!rc && making->unwrapping && !making->placed)
		rc = partition_unwrapped(&link->partition, &link->session,
		    making->unwrapping->handle, making->unwrapping->approval,
		    partition_logs_key(&link->partition, &making->keys[0]->view), err);
	if (!rc)
		rc = insert_keys(link, making, err);
	making->placed += !rc;
	return rc;
}

static const char *kind_of(const struct making *making)
{
	if (making->unwrapping)
		return "key-unwrap";
	return key_view_flag(&making->keys[0]->view, ATTR_LOCAL) ? "key-generate" : "key-import";
}

static int place(struct connection *connection, struct making *making, struct error *err)
{
	struct fan_out fan_out = {
	    .kind = kind_of(making),
	    .subject = making->keys[making->count - 1]->view.label,
	    .before = place_before,
	    .each = insert_each,
	    .makes_key = true,
	    .context = making,
	    .durability =
		count_session_keys(making) == making->count ? STORE_NO_FLUSH : STORE_FLUSH,
	    .may_skip_write = count_session_keys(making) == making->count,
	    .approvals = {making->unwrapping ? making->unwrapping->approval : NULL},
	    .remedy = REMEDY_KEYS_FOLLOW,
	};
	int rc = connection_fan_out(connection, &fan_out, err);

	if (rc)
		undo_session_keys(connection, making);
	for (size_t i = 0; !rc && i < making->count; i++)
		set_coverage(&making->keys[i]->view, fan_out.accepted == connection->n_hsms);
	return rc;
}

/* If this fails, the next session key gives the room back. */
void connection_release_room(struct connection *connection)
{
	struct store *store = connection->client->store;
	struct error ignored = ERROR_INIT;

	for (size_t i = 0; i < connection->n_links && !connection->logs_only_changes; i++) {
		struct hsm_link *link = &connection->links[i];

		if (link->session.reserved.block.total == 0)
			continue;
		if (store_begin(store, STORE_NO_FLUSH, &ignored) != 0 ||
		    store_end(store, partition_release_room(&link->partition, &link->session, &ignored),
			&ignored) != 0)
			return;
	}
}

static void hand_over(struct key_object *key, struct key_view *view)
{
	*view = key->view;
	memset(&key->view, 0, sizeof(key->view));
}

static int try_prepare(struct connection *connection, enum key_origin origin,
    const struct key_kind *kind, const struct key_template *template, struct key_object *key,
    struct error *err)
{
	struct hsm_link *link;
	int rc = connection_begin_cached_read(connection, err);

	if (rc)
		return rc;
	link = connection_first_login(connection);
	if (!link)
		rc = error_raise(err, ERR_USER_REQUIRED);
	if (!rc && !template->session)
		rc = connection_check_availability(connection, err);
	if (!rc)
		rc = partition_key_prepare(
		    &link->partition, &link->session, origin, kind, template, key, err);
	connection_end_read(connection);
	return rc;
}

int make_prepare(struct connection *connection, enum key_origin origin, const struct key_kind *kind,
    const struct key_template *template, struct key_object *key, struct error *err)
{
	unsigned waited = 0;
	int rc;

	do {
		rc = try_prepare(connection, origin, kind, template, key, err);
	} while (connection_try_again(connection, rc, &waited, err));
	return rc;
}

int make_finish(struct connection *connection, struct key_object *key, struct secret *material,
    struct bytes *public_material, const struct unwrapping *unwrapping, struct key_view *view,
    struct error *err)
{
	struct making making = {.keys = {key, NULL}, .count = 1, .unwrapping = unwrapping};
	int rc = key_object_set_material(key, material, public_material, err);

	if (!rc)
		rc = place(connection, &making, err);
	if (!rc)
		hand_over(key, view);
	return rc;
}

static int prepare_generated(struct connection *connection, const struct key_spec *spec,
    enum key_class class, const struct key_template *template, struct key_object *key,
    struct error *err)
{
	const struct key_kind kind = {*spec, class, .is_complete = true};

	return make_prepare(connection, KEY_GENERATED, &kind, template, key, err);
}

static int generate_secret(struct connection *connection, const struct key_spec *spec,
    const struct key_template *template, struct key_view *view, struct error *err)
{
	struct secret material = SECRET_INIT;
	struct key_object key;
	int rc;

	key_object_init(&key);
	rc = prepare_generated(connection, spec, KEY_CLASS_SECRET, template, &key, err);
	if (!rc)
		rc = crypto_generate(spec, &material, NULL, err);
	if (!rc)
		rc = make_finish(connection, &key, &material, NULL, NULL, view, err);
	secret_done(&material);
	key_object_done(&key);
	return rc;
}

/* Pairs */

static int check_room(
    struct connection *connection, bool session, const struct key_counts *more, struct error *err)
{
	struct hsm_link *holder = NULL;
	int rc = 0;

	if (session)
		return find_room(connection, more, &holder, err);
	for (size_t i = 0; !rc && i < connection->n_links; i++) {
		struct hsm_link *link = &connection->links[i];

		if (link->session.role != ROLE_NONE)
			rc = partition_check_room(&link->partition, &link->session, more, err);
	}
	return rc;
}

/* A pair takes long to make: there had better be room for both of its halves. */
static int check_room_for_pair(
    struct connection *connection, const struct key_template *template, struct error *err)
{
	static const struct key_counts pair = {.total = 2, .asymmetric = 2};
	int rc;

	for (size_t i = 0; template->session && i < connection->n_links; i++) {
		if (has_reserved(connection, &connection->links[i], &pair))
			return 0;
	}
	rc = connection_begin_read(connection, err);
	if (rc)
		return rc;
	rc = check_room(connection, template->session, &pair, err);
	connection_end_read(connection);
	return rc;
}

static int generate_pair(struct connection *connection, const struct key_spec *spec,
    const struct key_template *public_template, const struct key_template *private_template,
    struct key_view *public_view, struct key_view *private_view, struct error *err)
{
	struct key_object public_key, private_key;
	struct making making = {.keys = {&public_key, &private_key}, .count = 2};
	int rc;

	key_object_init(&public_key);
	key_object_init(&private_key);
	rc = prepare_generated(
	    connection, spec, KEY_CLASS_PUBLIC, public_template, &public_key, err);
	if (!rc)
		rc = prepare_generated(
		    connection, spec, KEY_CLASS_PRIVATE, private_template, &private_key, err);
	if (!rc)
		rc = check_room_for_pair(connection, private_template, err);
	if (!rc)
		rc = key_object_generate_pair(spec, &public_key, &private_key, err);
	if (!rc)
		rc = place(connection, &making, err);
	if (!rc) {
		hand_over(&public_key, public_view);
		hand_over(&private_key, private_view);
	}
	key_object_done(&public_key);
	key_object_done(&private_key);
	return rc;
}

int key_generate(struct connection *connection, const struct key_spec *spec,
    const struct key_template *template, struct key_view *key,
    const struct key_template *public_template, struct key_view *public_key, struct error *err)
{
	if (!key_type_rows[spec->type].is_pair)
		return generate_secret(connection, spec, template, key, err);
	if (!public_template)
		return error_raise(err, ERR_KEY_TYPE_MISMATCH, "keys of this type come in pairs");
	return generate_pair(connection, spec, public_template, template, public_key, key, err);
}

/* From outside */

static int kind_of_imported(const struct bytes *public_material, enum key_type type,
    struct key_kind *kind, struct error *err)
{
	struct crypto_public_info info;
	int rc = crypto_public_info(public_material->data, public_material->len, &info, err);

	if (rc)
		return rc;
	if (info.type != type)
		rc = error_raise(err, ERR_KEY_TYPE_MISMATCH,
		    type == KEY_RSA ? "the file doesn't contain an RSA key"
				    : "the file doesn't contain an EC key");
	*kind = (struct key_kind){{type, info.modulus_bits, .curve = info.curve}, KEY_CLASS_PUBLIC};
	crypto_public_info_done(&info);
	return rc;
}

int key_import_pem(struct connection *connection, const struct key_template *template,
    enum key_type type, const char *path, const void *pem, size_t pem_len, struct key_view *view,
    struct error *err)
{
	struct bytes public_material = BYTES_INIT;
	struct key_object key;
	struct key_kind kind;
	int rc;

	key_object_init(&key);
	rc = crypto_public_from_pem(path, pem, pem_len, &public_material, err);
	if (!rc)
		rc = kind_of_imported(&public_material, type, &kind, err);
	if (!rc)
		rc = make_prepare(connection, KEY_IMPORTED, &kind, template, &key, err);
	if (!rc)
		rc = make_finish(connection, &key, NULL, &public_material, NULL, view, err);
	bytes_done(&public_material);
	key_object_done(&key);
	return rc;
}
