/* Quorum over all HSMs of a cluster: tokens, which each HSM makes for itself, values, and keys. */
#include "client/private.h"

#include "base/guess.h"
#include "base/time.h"
#include "client/quorum/token-file.h"
#include "crypto/crypto.h"
#include "localhsm/hsm-rules.h"

#include <stdlib.h>
#include <string.h>

/* The 245 bytes that older tools of the service sign at the most. */
#define REGISTRATION_LEN 245

/* Generating */

struct generation {
	enum quorum_service service;
	const struct key_filter *filter;
	uint64_t handle;
	struct bytes records;
};

/* While one HSM asks for approvals, it takes a token to repair its value. */
static int check_needed(
    struct connection *connection, enum quorum_service service, struct error *err)
{
	const struct hsm_link *login = connection_first_login(connection);

	if (!login || service >= QUORUM_VALUES)
		return 0;
	for (size_t i = 0; i < connection->n_links; i++) {
		if (connection->links[i].partition.row.quorum[service] != QUORUM_OFF)
			return 0;
	}
	return partition_check_unneeded_token(&login->partition, &login->session, service, err);
}

/* A session key's token is made where the key is. */
static int generate_before(
    struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	struct generation *generation = fan_out->context;
	struct selected_key key;
	int rc;

	bytes_clear(&generation->records);
	if (!generation->filter)
		return check_needed(connection, generation->service, err);
	rc = select_one(connection, generation->filter, &key, err);
	if (rc)
		return rc;
	generation->handle = key.handle;
	if (key.version == 0)
		fan_out->only = holder_of(connection, &key);
	return 0;
}

static int generate_each(struct hsm_link *link, void *context, struct error *err)
{
	struct generation *generation = context;
	unsigned char record[TOKEN_RECORD_LEN];
	int rc = partition_token_generate(
	    &link->partition, &link->session, generation->service, generation->handle, record, err);

	if (rc)
		return rc;
	bytes_append(&generation->records, record, sizeof(record));
	return bytes_failed(&generation->records) ? error_raise(err, ERR_MEMORY) : 0;
}

static int withdraw_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct generation *generation = context;
	int rc = 0;

	for (size_t at = 0; !rc && at < generation->records.len; at += TOKEN_RECORD_LEN)
		rc = partition_token_withdraw(
		    &link->partition, &link->session, generation->records.data + at, err);
	return rc;
}

/* A token that nobody has a file of would stand in the way of the next one. */
static void withdraw(struct connection *connection, struct generation *generation)
{
	struct fan_out fan_out = {
	    .each = withdraw_each, .context = generation, .durability = STORE_NO_FLUSH};
	struct error ignored = ERROR_INIT;

	if (connection_fan_out(connection, &fan_out, &ignored) != 0)
		error_clear(&ignored);
}

static int generate_service(struct connection *connection, struct generation *generation,
    const char *path, struct error *err)
{
	struct fan_out fan_out = {.before = generate_before,
	    .each = generate_each,
	    .context = generation,
	    .absent = ERR_KEY_NOT_SINGLE,
	    .all_or_none = true, /* a failed command writes no file for its tokens */
	    .durability = STORE_NO_FLUSH,
	    .remedy = REMEDY_AGAIN};
	int rc;

	/* Only an admin is limited to one token for a service, and can delete it. */
	if (generation->service < QUORUM_VALUES)
		fan_out.meanwhile =
		    "Before you do, delete the current token with 'quorum token-sign delete "
		    "--scope user'.";
	rc = connection_fan_out(connection, &fan_out, err);
	if (rc)
		return rc;
	rc = token_file_write_service(path, generation->service, &generation->records, err);
	if (rc)
		withdraw(connection, generation);
	return rc;
}

static int generate_registration(struct connection *connection, const char *path, struct error *err)
{
	static const struct partition_session nobody = {.role = ROLE_NONE};
	const struct hsm_link *login = connection_first_login(connection);
	const struct hsm_link *link = login ? login : &connection->links[0];
	unsigned char data[REGISTRATION_LEN];
	int rc = partition_may_register(&link->partition, login ? &login->session : &nobody, err);

	if (!rc)
		rc = ports_random(connection->client->ports, data, sizeof(data), err);
	return rc ? rc
		  : token_file_write_registration(
			path, data, sizeof(data), connection->username, connection->role, err);
}

int quorum_generate(struct connection *connection, enum quorum_service service,
    const struct key_filter *filter, const char *path, struct error *err)
{
	struct generation generation = {
	    .service = service, .filter = filter, .records = BYTES_INIT};
	int rc;

	if (service == QUORUM_REGISTRATION)
		return generate_registration(connection, path, err);
	rc = generate_service(connection, &generation, path, err);
	bytes_done(&generation.records);
	return rc;
}

/* Listing */

/* What has been heard so far of the tokens of one user, service and key. */
struct heard_token {
	struct quorum_token_view view;
	size_t holders;
	size_t here; /* how many the HSM has that is being asked */
};
struct heard_tokens {
	struct heard_token *tokens;
	size_t count;
};

static bool is_like(const struct quorum_token_view *view, const struct token_row *row)
{
	return view->service == row->service && view->key_reference == row->handle &&
	       strcmp(view->username, row->username) == 0;
}

static struct heard_token *find_heard(const struct heard_tokens *list, const struct token_row *row)
{
	for (size_t i = 0; i < list->count; i++) {
		if (is_like(&list->tokens[i].view, row))
			return &list->tokens[i];
	}
	return NULL;
}

static int add_heard(const struct partition *partition, struct heard_tokens *list,
    const struct token_row *row, struct error *err)
{
	struct heard_token *grown =
	    reallocarray(list->tokens, list->count + 1, sizeof(*list->tokens));
	struct heard_token *heard;

	if (!grown)
		return error_raise(err, ERR_MEMORY);
	list->tokens = grown;
	heard = &grown[list->count++];
	*heard = (struct heard_token){.here = 1};
	memcpy(heard->view.username, row->username, sizeof(heard->view.username));
	heard->view.service = row->service;
	heard->view.key_reference = row->handle;
	heard->view.seconds = (uint64_t)(partition_token_left(partition, row) / USEC_PER_SEC);
	return partition_token_required(partition, row, &heard->view.required, err);
}

/* After the last token of an HSM. */
static void count_holder(struct heard_tokens *list)
{
	for (size_t i = 0; i < list->count; i++) {
		struct heard_token *heard = &list->tokens[i];

		if (heard->here == 0)
			continue;
		if (heard->holders++ == 0 || heard->here < heard->view.minimum_count)
			heard->view.minimum_count = heard->here;
		heard->here = 0;
	}
}

static int hear_tokens(const struct hsm_link *link, struct heard_tokens *list, struct error *err)
{
	struct token_row *rows = NULL;
	size_t count = 0;
	int rc = partition_token_list(&link->partition, &link->session, &rows, &count, err);

	for (size_t i = 0; !rc && i < count; i++) {
		struct heard_token *heard = find_heard(list, &rows[i]);

		if (heard)
			heard->here++;
		else
			rc = add_heard(&link->partition, list, &rows[i], err);
	}
	count_holder(list);
	free(rows);
	return rc;
}

static int hear_all(struct connection *connection, struct heard_tokens *list, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; !rc && i < connection->n_links; i++) {
		const struct hsm_link *link = &connection->links[i];

		/* An HSM that refused the login, for want of the user, is not asked. */
		if (connection->role == ROLE_NONE || link->session.role != ROLE_NONE)
			rc = hear_tokens(link, list, err);
	}
	return rc;
}

int quorum_tokens(struct connection *connection, struct quorum_token_view **tokens, size_t *count,
    struct error *err)
{
	struct heard_tokens list = {NULL, 0};
	int rc = connection_begin_list(connection, "quorum-list", err);

	if (rc)
		return rc;
	rc = hear_all(connection, &list, err);
	connection_end_read(connection);
	if (!rc) {
		*tokens = calloc(list.count ? list.count : 1, sizeof(**tokens));
		*count = list.count;
		if (!*tokens)
			rc = error_raise(err, ERR_MEMORY);
	}
	for (size_t i = 0; !rc && i < list.count; i++) {
		(*tokens)[i] = list.tokens[i].view;
		(*tokens)[i].cluster_coverage = list.tokens[i].holders == connection->n_hsms
						    ? COVERAGE_FULL
						    : COVERAGE_INCONSISTENT;
		if ((*tokens)[i].service >= QUORUM_VALUES &&
		    list.tokens[i].holders < connection->n_links &&
		    !guess_holds(GUESS_MINIMUM_TOKEN_COUNT))
			(*tokens)[i].minimum_count = 0;
	}
	free(list.tokens);
	return rc;
}

static int delete_each(struct hsm_link *link, void *context, struct error *err)
{
	const bool *all = context;

	return partition_token_delete(&link->partition, &link->session, *all, err);
}

int quorum_delete_tokens(struct connection *connection, bool all, struct error *err)
{
	struct fan_out fan_out = {.each = delete_each,
	    .context = &all,
	    .durability = STORE_NO_FLUSH,
	    .remedy = REMEDY_AGAIN};

	return connection_fan_out(connection, &fan_out, err);
}

/* Values */

/* Names the HSMs where fewer admins than elsewhere can do what a quorum guards. */
static void warn_of_lower(struct connection *connection, const struct quorum_values *values)
{
	struct bytes text = BYTES_INIT;
	const char *separator = "";

	bytes_append_text(&text,
	    "The HSMs have different quorum values, and the output shows the highest ones. Fewer "
	    "approvals are required on ");
	for (size_t i = 0; i < connection->n_links; i++) {
		const unsigned *own = connection->links[i].partition.row.quorum;
		bool lower = false;

		for (size_t service = 0; service < QUORUM_VALUES; service++)
			lower = lower || own[service] < values->values[service];
		if (!lower)
			continue;
		bytes_append_format(&text, "%s%s", separator, connection->links[i].hsm.hsm_id);
		separator = ", ";
	}
	bytes_append_text(&text,
	    ". To fix this, have an admin set the values again with 'quorum token-sign "
	    "set-quorum-value'.");
	connection_warn(connection, &text);
}

int quorum_get_values(
    struct connection *connection, struct quorum_values *values, struct error *err)
{
	int rc = connection_begin_list(connection, "quorum-list-values", err);

	if (rc)
		return rc;
	*values = (struct quorum_values){
	    .agree = true, .has_cluster = hsm_type_has_quorum(connection->type, QUORUM_CLUSTER)};
	for (size_t i = 0; i < connection->n_links; i++) {
		for (size_t service = 0; service < QUORUM_VALUES; service++) {
			unsigned value = connection->links[i].partition.row.quorum[service];

			if (i > 0 && value != values->values[service])
				values->agree = false;
			if (value > values->values[service])
				values->values[service] = value;
		}
	}
	if (!values->agree)
		warn_of_lower(connection, values);
	connection_end_read(connection);
	return 0;
}

struct setting {
	enum quorum_service service;
	unsigned value;
	const struct quorum_approval *approval;
};

static int set_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct setting *setting = context;

	return partition_quorum_set_value(&link->partition, &link->session, setting->service,
	    setting->value, setting->approval, err);
}

int quorum_set_value(struct connection *connection, enum quorum_service service, unsigned value,
    const struct quorum_approval *approval, struct error *err)
{
	struct setting setting = {service, value, approval};
	struct fan_out fan_out = {.kind = "quorum-set-value", .item = quorum_service_name(service),
	    .each = set_each, .context = &setting, .approvals = {approval}};

	if (value >= QUORUM_MIN)
		fan_out.meanwhile =
		    "Until then, a single admin might be able to bypass the quorum on the HSMs "
		    "that missed the change.";

	return connection_fan_out(connection, &fan_out, err);
}

/* Registering */

struct registration {
	const struct bytes *public_key;
	const struct token_proof *proof;
};

static int register_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct registration *registration = context;

	return partition_user_register(&link->partition, &link->session,
	    registration->public_key->data, registration->public_key->len,
	    registration->proof->digest, &registration->proof->signature, err);
}

int connection_register(struct connection *connection, const struct bytes *public_key,
    const struct token_proofs *proofs, struct error *err)
{
	struct registration registration = {public_key, &proofs->proofs[0]};
	struct fan_out fan_out = {.kind = "user-register", .item = connection->username,
	    .each = register_each, .context = &registration};

	return connection_fan_out(connection, &fan_out, err);
}

static int check_registration(
    const char *path, const struct token_proofs *proofs, struct error *err)
{
	if (proofs->count == 1 && proofs->proofs[0].data.len)
		return 0;
	return error_raise(err, ERR_TOKEN_FILE, path, "it is not a registration token");
}

int quorum_register(struct connection *connection, const char *public_key_path,
    const char *token_path, struct error *err)
{
	struct bytes public_key = BYTES_INIT;
	struct token_proofs proofs = {NULL, 0};
	int rc = token_key_read(public_key_path, &public_key, err);

	if (!rc)
		rc = token_file_read_proofs(token_path, &proofs, err);
	if (!rc)
		rc = check_registration(token_path, &proofs, err);
	if (!rc)
		rc = connection_register(connection, &public_key, &proofs, err);
	token_proofs_done(&proofs);
	bytes_done(&public_key);
	return rc;
}
