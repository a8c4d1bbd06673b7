/* This file implements the operations that find, read, persist, and delete keys. */
#include "libraries/java/native/call.h"

#include "base/secret.h"
#include "localhsm/application-report.h"
#include "localhsm/config.h"

#include <stdlib.h>

static const char *parameter_of(const struct key_view *key)
{
	if (key->type == KEY_ML_DSA)
		return mldsa_algorithm_name(key->mldsa_algorithm);
	return key->type == KEY_EC ? key_curve_name(key->curve) : "";
}

/*
 * Returns false for DSA keys, which only Client SDK 3 can create. We hide them because the JCE
 * provider has no Java class for them.
 */
static bool is_visible(const struct key_view *key)
{
	return key->type != KEY_DSA;
}

int call_write_key(struct call *call, uint64_t handle)
{
	struct bytes spki = BYTES_INIT;
	struct key_view key;
	int rc = key_get_public(call->application->connection, handle, &key, &spki, &call->err);

	if (rc == 0 && !is_visible(&key)) {
		key_view_done(&key);
		rc = error_raise(&call->err, ERR_KEY_NOT_SINGLE, "0");
	}
	if (rc == 0) {
		bytes_append_u64(call->response, handle);
		call_write_text(call, key_class_name(key.class));
		call_write_text(call, key_type_name(key.type));
		call_write_text(call, key.label);
		call_write_text(call, parameter_of(&key));
		bytes_append_u64(call->response, key.key_length_bytes);
		bytes_append_blob(call->response, spki.data, spki.len);
		key_view_done(&key);
	}
	bytes_done(&spki);
	return rc;
}

/*
 * Returns the keys that match a filter. The argument is a list of conditions in cloudhsm-cli's
 * filter syntax.
 */
int run_find(struct call *call)
{
	struct key_filter filter = KEY_FILTER_INIT;
	uint64_t *handles = NULL;
	struct list list;
	size_t count = 0;
	int rc;

	call_read_list(call, &list);
	rc = call_check(call);
	if (rc == 0)
		rc = key_filter_parse(list.strings, list.count, &filter, &call->err);
	if (rc == 0)
		rc = key_find(call->application->connection, &filter, &handles, &count, &call->err);
	if (rc == 0)
		application_end_search(
		    call->application, call->application->connection, &filter, count > 0);
	if (rc == 0 && count == 0)
		application_explain_empty_search(
		    call->application, call->application->connection, &filter);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		rc = call_write_key(call, handles[i]);
		/*
		 * Skip the key if the provider doesn't support its type (DSA), or if another
		 * process deleted the key after the search.
		 */
		if (rc == ERR_KEY_NOT_SINGLE)
			rc = 0;
	}
	free(handles);
	key_filter_done(&filter);
	return rc;
}

static void write_label(void *call, const struct key_view *key)
{
	if (key->label[0] != '\0' && is_visible(key))
		call_write_text(call, key->label);
}

/* Returns the labels of all keys that have one. */
int run_labels(struct call *call)
{
	const struct key_filter all = KEY_FILTER_INIT;
	struct key_page page;

	return key_list_each(call->application->connection, &all, 0, UINT32_MAX, write_label, call,
	    &page, &call->err);
}

/* Deletes a key. The only argument is the key reference. */
int run_delete(struct call *call)
{
	uint64_t handle = call_read_number(call);

	watch_key(call, handle, RISK_RELEASED);
	use_cache_clear(&call->application->keys);
	return key_delete(call->application->connection, KEY_HANDLE(handle), &call->err);
}

/* Converts a session key to a token key. The only argument is the key reference. */
int run_persist(struct call *call)
{
	static const struct attribute_value token = {.attribute = ATTR_TOKEN, .flag = true};
	struct connection *connection = call->application->connection;
	uint64_t handle = call_read_number(call);
	struct key_view key;
	int rc = key_get(connection, KEY_HANDLE(handle), &key, &call->err);

	if (rc != 0)
		return rc;
	if (!key_view_flag(&key, ATTR_TOKEN))
		rc = key_set_attribute(connection, KEY_HANDLE(handle), &token, NULL, &call->err);
	if (rc == 0)
		watch_key(call, handle, RISK_RELEASED);
	key_view_done(&key);
	return rc;
}

/* Returns a key's plaintext material. The only argument is the key reference. */
int run_extract(struct call *call)
{
	struct secret material = SECRET_INIT;
	int rc;

	if (!config_clear_key_extraction(call->application->host.config, 0))
		return error_raise(&call->err, ERR_KEY_NOT_EXTRACTABLE);
	rc = key_extract(
	    call->application->connection, call_read_number(call), &material, &call->err);
	bytes_append_blob(call->response, material.data, material.len);
	secret_done(&material);
	return rc;
}
