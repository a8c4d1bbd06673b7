/* This file sends the quorum token requests of the Client SDK 3 tools to the HSMs. */
#include "localhsm/held-token.h"

#include "base/time.h"
#include "client/private.h"
#include "partition/quorum/held-token.h"

#include <stdlib.h>
#include <string.h>

static int describe(const struct hsm_link *link, const struct held_token_row *row,
    struct held_token *token, struct error *err)
{
	*token = (struct held_token){.id = (unsigned)row->token.id,
	    .service = row->token.service,
	    .key_reference = row->token.handle,
	    .seconds = (uint64_t)partition_token_left(&link->partition, &row->token) / USEC_PER_SEC,
	    .approvers = row->approvers};
	memcpy(token->username, row->token.username, sizeof(token->username));
	return partition_token_required(&link->partition, &row->token, &token->required, err);
}

struct token_request {
	struct token_row wanted;
	struct bytes records;
	struct held_token *first;
};

static int get_each(struct hsm_link *link, void *context, struct error *err)
{
	struct token_request *token_request = context;
	struct held_token_row row = {.token = token_request->wanted};
	int rc = partition_held_get(&link->partition, &link->session, &row, err);

	if (rc == 0 && token_request->records.len == 0)
		rc = describe(link, &row, token_request->first, err);
	if (rc != 0)
		return rc;
	bytes_append(&token_request->records, row.token.record, sizeof(row.token.record));
	return bytes_failed(&token_request->records) ? error_raise(err, ERR_MEMORY) : 0;
}

int held_token_get(struct connection *connection, const char *username, enum quorum_service service,
    uint64_t key_reference, struct bytes *file, struct held_token *token, struct error *err)
{
	struct token_request token_request = {
	    .wanted = {.service = service, .handle = key_reference}, .first = token};
	struct fan_out fan_out = {
	    .each = get_each, .context = &token_request, .absent = ERR_KEY_NOT_SINGLE};
	int rc = user_name_normalise(username, token_request.wanted.username, err);

	if (rc == 0)
		rc = connection_fan_out(connection, &fan_out, err);
	if (rc == 0)
		bytes_append(file, token_request.records.data, token_request.records.len);
	bytes_done(&token_request.records);
	return rc == 0 && bytes_failed(file) ? error_raise(err, ERR_MEMORY) : rc;
}

static int list_link(
    const struct hsm_link *link, struct held_token **tokens, size_t *count, struct error *err)
{
	struct held_token_row *rows = NULL;
	struct held_token *list;
	size_t n = 0;
	int rc = partition_held_list(&link->partition, &link->session, &rows, &n, err);

	if (rc != 0)
		return rc;
	list = calloc(n + 1, sizeof(*list));
	if (!list)
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < n; i++)
		rc = describe(link, &rows[i], &list[i], err);
	free(rows);
	if (rc != 0) {
		free(list);
		return rc;
	}
	*tokens = list;
	*count = n;
	return 0;
}

int held_token_list(
    struct connection *connection, struct held_token **tokens, size_t *count, struct error *err)
{
	int rc = connection_begin_list(connection, "quorum-list", err);

	if (rc != 0)
		return rc;
	rc = list_link(connection_first_link(connection), tokens, count, err);
	connection_end_read(connection);
	return rc;
}

static int delete_each(struct hsm_link *link, void *id, struct error *err)
{
	return partition_held_delete(&link->partition, &link->session, *(unsigned *)id, err);
}

int held_token_delete(struct connection *connection, unsigned id, struct error *err)
{
	struct fan_out fan_out = {.each = delete_each, .context = &id, .absent = ERR_TOKEN_UNKNOWN};

	return connection_fan_out(connection, &fan_out, err);
}

static int approve_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct quorum_approval **approval = context;

	return partition_held_approve(&link->partition, &link->session, *approval, err);
}

int held_token_approve(
    struct connection *connection, const struct quorum_approval *approval, struct error *err)
{
	struct fan_out fan_out = {
	    .each = approve_each, .context = &approval, .absent = ERR_TOKEN_UNKNOWN};

	return connection_fan_out(connection, &fan_out, err);
}

int held_approval(struct connection *connection, enum quorum_service service,
    uint64_t key_reference, struct quorum_approval **approval, struct error *err)
{
	struct bytes records = BYTES_INIT;
	int rc = connection_begin_read(connection, err);

	*approval = NULL;
	if (rc != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < connection->n_links; i++)
		rc = partition_held_choose(&connection->links[i].partition,
		    &connection->links[i].session, service, key_reference, &records, err);
	connection_end_read(connection);
	if (rc == 0 && records.len > 0) {
		*approval = malloc(sizeof(**approval));
		if (*approval) {
			**approval = (struct quorum_approval){.data = records, .is_held = true};
			return 0;
		}
		rc = error_raise(err, ERR_MEMORY);
	}
	bytes_done(&records);
	return rc;
}

struct setting {
	enum quorum_service service;
	unsigned value;
	struct quorum_approval *approval;
};

static int set_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct setting *setting = context;

	return partition_held_set_value(&link->partition, &link->session, setting->service,
	    setting->value, setting->approval, err);
}

int held_quorum_set_value(
    struct connection *connection, enum quorum_service service, unsigned value, struct error *err)
{
	struct setting setting = {service, value, NULL};
	struct fan_out fan_out = {
	    .kind = "quorum-set-value", .each = set_each, .context = &setting};
	int rc = held_approval(connection, QUORUM_QUORUM, 0, &setting.approval, err);

	if (rc == 0)
		rc = connection_fan_out(connection, &fan_out, err);
	quorum_approval_free(setting.approval);
	return rc;
}
