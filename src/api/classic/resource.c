/* Stores each CloudHSM Classic resource in the database as a JSON object. */
#include "api/classic/private.h"

#include "base/bytes.h"
#include "base/ports.h"
#include "base/time.h"
#include "localhsm/resource.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct {
	const char *prefix, *noun;
} kinds[LUNA_ROW_KINDS] = {
    [LUNA_ROW_API_HSM] = {"hsm", "HSM"},
    [LUNA_ROW_API_HAPG] = {"hapg", "HAPG"},
    [LUNA_ROW_API_CLIENT] = {"client", "Client"},
};

const struct api_shape classic_hsm_arn = ARN_PATTERN("hsm");
const struct api_shape classic_hapg_arn = ARN_PATTERN("hapg");
const struct api_shape classic_client_arn = ARN_PATTERN("client");
static const struct api_shape token = PATTERN("[a-zA-Z0-9+/]*");
const struct api_member classic_list_members[1] = {{"NextToken", &token, false}};

void classic_resource_done(struct classic_resource *resource)
{
	luna_row_done(&resource->row);
	json_free(resource->record);
	*resource = (struct classic_resource){.record = NULL};
}

const char *classic_text(const struct classic_call *call, const char *member)
{
	const char *text = input_text(call->resource.record, member);

	return text ? text : "";
}

int64_t classic_number(const struct classic_call *call, const char *member)
{
	return strtoll(classic_text(call, member), NULL, 10);
}

void classic_set(struct classic_call *call, const char *member, const char *text)
{
	if (text && !json_set_text(call->resource.record, member, text))
		call->resource.failed = true;
}

void classic_set_number(struct classic_call *call, const char *member, int64_t number)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%" PRId64, number);
	classic_set(call, member, text);
}

void classic_touch(struct classic_call *call)
{
	classic_set_number(call, "LastModifiedTimestamp", store_now(call->store) / USEC_PER_SEC);
}

void classic_write_field(const struct classic_call *call, const char *member)
{
	if (classic_text(call, member)[0])
		json_write_text(call->answer, member, classic_text(call, member));
}

int classic_new_id(const struct classic_call *call, const char *prefix, char id[CLASSIC_ID_SIZE])
{
	uint32_t number = 0;
	int rc = ports_random(store_ports(call->store), &number, sizeof(number), call->err);

	(void)snprintf(id, CLASSIC_ID_SIZE, "%s-%08" PRIx32, prefix, number);
	return rc;
}

int classic_new(struct classic_call *call, enum luna_kind kind)
{
	const char *region = estate_chosen_region(call->estate);
	char id[CLASSIC_ID_SIZE], account[ACCOUNT_SIZE];
	int rc = classic_new_id(call, kinds[kind].prefix, id);

	if (rc == 0)
		rc = estate_account(call->estate, account, call->err);
	if (rc != 0)
		return rc;
	classic_resource_done(&call->resource);
	call->resource.record = json_new_object();
	if (!call->resource.record)
		return error_raise(call->err, ERR_MEMORY);
	call->resource.row.kind = kind;
	arn_format(&(struct arn_scope){"cloudhsm", region, account}, "", id,
	    call->resource.row.name, sizeof(call->resource.row.name));
	classic_set(call, "Region", region);
	return 0;
}

/*
 * Loads a row into call->resource. The resource is left empty if the row belongs to another Region.
 */
static int load_row(struct classic_call *call, const struct luna_row *row)
{
	char reason[160];

	classic_resource_done(&call->resource);
	call->resource.row = *row;
	secret_init(&call->resource.row.record);
	/* The record has passed an integrity check, so parsing can fail only if memory runs out. */
	call->resource.record =
	    json_parse(row->record.data, row->record.len, reason, sizeof(reason));
	if (!call->resource.record)
		return error_raise(call->err, ERR_MEMORY);
	if (strcmp(classic_text(call, "Region"), estate_chosen_region(call->estate)) != 0)
		classic_resource_done(&call->resource);
	return 0;
}

int classic_find(struct classic_call *call, enum luna_kind kind, const char *arn)
{
	struct luna_row row;
	bool found = false;
	int rc = store_luna_get(call->store, kind, 0, arn, &row, &found, call->err);

	if (rc == 0 && found)
		rc = load_row(call, &row);
	luna_row_done(&row);
	if (rc == 0 && (!found || !call->resource.record))
		rc = CLASSIC_REFUSE(call, "%s %s does not exist in %s.", kinds[kind].noun, arn,
		    estate_chosen_region(call->estate));
	return rc;
}

int classic_search(
    struct classic_call *call, enum luna_kind kind, const char *member, const char *value)
{
	struct luna_row *rows = NULL;
	size_t count = 0;
	int rc = store_luna_list(call->store, kind, 0, &rows, &count, call->err);

	classic_resource_done(&call->resource);
	for (size_t i = 0; i < count && rc == 0 && !call->resource.record; i++) {
		rc = load_row(call, &rows[i]);
		if (strcmp(classic_text(call, member), value) != 0)
			classic_resource_done(&call->resource);
	}
	luna_rows_free(rows, count);
	return rc;
}

int classic_list(struct classic_call *call, enum luna_kind kind, const char *name,
    bool (*is_listed)(const struct classic_call *call))
{
	const char *next = input_text(call->input, "NextToken");
	struct luna_row *rows = NULL;
	size_t count = 0;
	int rc;

	/* All results fit on one page, so any pagination token is invalid. */
	if (next && next[0])
		return CLASSIC_REFUSE(call, "NextToken is not that of an earlier answer.");
	rc = store_luna_list(call->store, kind, 0, &rows, &count, call->err);
	json_write_array(call->answer, name);
	for (size_t i = 0; i < count && rc == 0; i++) {
		rc = load_row(call, &rows[i]);
		if (call->resource.record && (!is_listed || is_listed(call)))
			json_write_text(call->answer, NULL, rows[i].name);
	}
	json_write_end(call->answer);
	luna_rows_free(rows, count);
	return rc;
}

int classic_save(struct classic_call *call, const char *arn_member)
{
	struct bytes record = BYTES_INIT;

	if (call->resource.failed)
		return error_raise(call->err, ERR_MEMORY);
	if (arn_member)
		json_write_text(call->answer, arn_member, call->resource.row.name);
	json_print(call->resource.record, 0, &record);
	return store_luna_write(call->store, &call->resource.row, &record, call->err);
}
