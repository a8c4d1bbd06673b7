/* This file creates, stores, and reads the records that track what happens to token keys. */
#include "partition/key/trace.h"

#include "base/error.h"
#include "base/text.h"
#include "partition/private.h"
#include "store/rows/estate.h"
#include "store/rows/trace.h"

#include <stdlib.h>
#include <string.h>

void key_trace_done(struct key_trace *trace)
{
	free(trace->place);
	free(trace->label);
	free(trace->owner);
	free(trace->sharees);
	*trace = (struct key_trace){.place = NULL};
}

/*
 * The fingerprint is a MAC rather than a plain hash, so that someone who reads the database can't
 * brute-force a short secret.
 */
int key_fingerprint(struct store *store, const struct key_object *key,
    unsigned char fingerprint[FINGERPRINT_LEN], struct error *err)
{
	struct key_digest digest;
	struct {
		char purpose[16];
		unsigned char sha256[sizeof(digest.sha256)];
	} data = {.purpose = "key fingerprint"};
	unsigned char mac[32];
	int rc = key_object_digest(key, &digest, err);

	if (rc != 0)
		return rc;
	memcpy(data.sha256, digest.sha256, sizeof(data.sha256));
	rc = store_mac(store, &data, sizeof(data), mac, err);
	if (rc == 0)
		memcpy(fingerprint, mac, FINGERPRINT_LEN);
	return rc;
}

static char *join_sharees(const struct key_view *key)
{
	struct bytes text = BYTES_INIT;

	bytes_append_char(&text, ' ');
	for (size_t i = 0; i < key->n_sharees; i++)
		bytes_append_format(&text, "%s ", key->sharees[i].username);
	return bytes_detach(&text, NULL);
}

int key_trace_make(struct store *store, const char *place, enum trace_event event,
    const struct key_object *key, struct key_trace *trace, struct error *err)
{
	const struct key_view *view = &key->view;
	bool failed = false;

	*trace = (struct key_trace){
	    .event = event,
	    .reference = view->reference,
	    .type = view->type,
	    .class = view->class,
	    .flags = view->flags | (uint64_t)(key->wrap_template.len > 0) << ATTR_WRAP_TEMPLATE |
		     (uint64_t)(key->unwrap_template.len > 0) << ATTR_UNWRAP_TEMPLATE,
	    .manage_quorum = view->manage_quorum,
	    .use_quorum = view->use_quorum,
	    .sharees = join_sharees(view),
	};
	trace->place = copy_optional_text(place, &failed);
	trace->label = copy_optional_text(view->label, &failed);
	trace->owner = copy_optional_text(view->owner, &failed);
	if (failed || !trace->sharees)
		return error_raise(err, ERR_MEMORY);
	return key_fingerprint(store, key, trace->fingerprint, err);
}

void key_trace_write(const struct key_trace *trace, struct bytes *out)
{
	const char *const texts[] = {trace->place, trace->label, trace->owner, trace->sharees};

	bytes_append_u32(out, trace->event);
	bytes_append_blob(out, trace->fingerprint, FINGERPRINT_LEN);
	bytes_append_u64(out, trace->reference);
	bytes_append_u32(out, trace->type);
	bytes_append_u32(out, trace->class);
	bytes_append_u64(out, trace->flags);
	bytes_append_u32(out, trace->manage_quorum);
	bytes_append_u32(out, trace->use_quorum);
	for (size_t i = 0; i < ARRAY_LENGTH(texts); i++)
		bytes_append_text_blob(out, texts[i]);
}

/*
 * Reads the next length-prefixed field as a string, which the caller must free. Returns NULL after
 * a read error, or if memory runs out.
 */
static char *trace_read_text(struct bytes_reader *reader)
{
	size_t len = 0;
	const unsigned char *text = bytes_read_blob(reader, &len);

	return reader->failed ? NULL : strndup(len > 0 ? (const char *)text : "", len);
}

int key_trace_read(struct bytes_reader *reader, struct key_trace *trace, struct error *err)
{
	const unsigned char *fingerprint;
	size_t len = 0;

	*trace = (struct key_trace){.event = (enum trace_event)bytes_read_u32(reader)};
	fingerprint = bytes_read_blob(reader, &len);
	trace->reference = bytes_read_u64(reader);
	trace->type = (enum key_type)bytes_read_u32(reader);
	trace->class = (enum key_class)bytes_read_u32(reader);
	trace->flags = bytes_read_u64(reader);
	trace->manage_quorum = bytes_read_u32(reader);
	trace->use_quorum = bytes_read_u32(reader);
	trace->place = trace_read_text(reader);
	trace->label = trace_read_text(reader);
	trace->owner = trace_read_text(reader);
	trace->sharees = trace_read_text(reader);
	if (reader->failed || len != FINGERPRINT_LEN || trace->type >= KEY_TYPES ||
	    trace->class >= KEY_CLASSES)
		return error_raise(
		    err, ERR_ESTATE_ALTERED, "a key record in the journal is invalid");
	memcpy(trace->fingerprint, fingerprint, len);
	if (!trace->place || !trace->label || !trace->owner || !trace->sharees)
		return error_raise(err, ERR_MEMORY);
	return 0;
}

static int add(const struct partition *partition, enum trace_event event,
    const struct key_object *key, struct error *err)
{
	struct bytes blob = BYTES_INIT;
	struct key_trace trace;
	struct hsm_row hsm;
	bool found = false;
	int rc = store_hsm_by_partition(partition->store, partition->row.id, &hsm, &found, err);

	if (rc != 0 || !found)
		return rc;
	rc = key_trace_make(partition->store, hsm.cluster_id, event, key, &trace, err);
	if (rc == 0) {
		key_trace_write(&trace, &blob);
		rc = store_trace_add(partition->store, &blob, err);
	}
	key_trace_done(&trace);
	bytes_done(&blob);
	return rc;
}

static int has_key(
    const struct partition *partition, uint64_t handle, bool *found, struct error *err)
{
	struct key_row row;

	return store_key_get(partition->store, partition->row.id, handle, &row, found, err);
}

int partition_trace_key(const struct partition *partition, enum trace_event event,
    const struct key_object *key, struct error *err)
{
	bool is_on = false, exists = false;
	int rc = key_view_flag(&key->view, ATTR_TOKEN)
		     ? store_trace_is_on(partition->store, &is_on, err)
		     : 0;

	if (rc == 0 && is_on && event == TRACE_ADDED)
		rc = has_key(partition, key->view.reference, &exists, err);
	return rc == 0 && is_on ? add(partition, exists ? TRACE_CHANGED : event, key, err) : rc;
}

int partition_trace_handle(
    const struct partition *partition, enum trace_event event, uint64_t handle, struct error *err)
{
	struct key_object key;
	bool is_on = false, is_token = false;
	int rc = store_trace_is_on(partition->store, &is_on, err);

	if (rc == 0 && is_on)
		rc = has_key(partition, handle, &is_token, err);
	if (rc != 0 || !is_token)
		return rc;
	rc = partition_token_key_load(partition, handle, &key, err);
	if (rc != 0)
		return rc;
	rc = add(partition, event, &key, err);
	key_object_done(&key);
	return rc;
}
