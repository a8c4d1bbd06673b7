/*
 * A struct key_trace records one event in the life of a token key, such as its creation or export.
 * These records are written only while the journal is enabled. They are kept after the key is
 * deleted, so that a report can show where the key was copied. They contain no key material.
 */
#ifndef LOCALHSM_PARTITION_KEY_TRACE_H
#define LOCALHSM_PARTITION_KEY_TRACE_H

#include "base/attributes.h"
#include "partition/partition.h"

#define FINGERPRINT_LEN 16

/* These values are stored in the database, so don't renumber them. */
enum trace_event {
	/*
	 * The key already existed when localhsm started tracking keys. This value is also used for
	 * keys that localhsm creates when it builds a twin.
	 */
	TRACE_HELD,
	TRACE_ADDED,
	TRACE_CHANGED,
	TRACE_EXPORTED, /* The key was wrapped, or exported for replication. */
	TRACE_CARRIED,  /* The key was used to wrap or unwrap another key. */
	/*
	 * The key currently exists. Reports use this value, but it is never stored in the database.
	 */
	TRACE_PRESENT,
};

struct key_trace {
	enum trace_event event;
	/*
	 * A MAC of the key material. Keys with the same material have the same fingerprint,
	 * regardless of their type and class. Computing it requires the database's secret key.
	 */
	unsigned char fingerprint[FINGERPRINT_LEN];
	uint64_t reference;
	enum key_type type;
	enum key_class class;
	/*
	 * A bit mask of the key's Boolean attributes, as in struct key_view. Two extra bits are set
	 * if the key has a wrap template or an unwrap template, respectively.
	 */
	uint64_t flags;
	unsigned manage_quorum, use_quorum;
	char *place; /* ID of the cluster that contains the key. */
	char *label, *owner;
	char *sharees; /* Users that the key is shared with, in the form " alice bob ". */
};
void key_trace_done(struct key_trace *trace);

/*
 * Computes a truncated MAC that identifies a key's material without revealing it. Fingerprints are
 * comparable only within one estate.
 */
MUST_CHECK int key_fingerprint(struct store *store, const struct key_object *key,
    unsigned char fingerprint[FINGERPRINT_LEN], struct error *err);
/*
 * Fills in 'trace' with a record of an event that happened to the key. The caller must call
 * key_trace_done(), even on failure.
 */
MUST_CHECK int key_trace_make(struct store *store, const char *place, enum trace_event event,
    const struct key_object *key, struct key_trace *trace, struct error *err);
void key_trace_write(const struct key_trace *trace, struct bytes *out);
/*
 * Deserializes a record that key_trace_write() wrote. The caller must call key_trace_done(), even
 * on failure.
 */
MUST_CHECK int key_trace_read(
    struct bytes_reader *reader, struct key_trace *trace, struct error *err);

/*
 * These two functions record an event in the life of a key, such as its creation or export. They
 * ignore session keys and keys on a Luna appliance, and they do nothing if the journal is disabled.
 *
 * Record a TRACE_ADDED event before you save the new key. If the key is already stored, the event
 * is recorded as TRACE_CHANGED instead.
 */
MUST_CHECK int partition_trace_key(const struct partition *partition, enum trace_event event,
    const struct key_object *key, struct error *err);
MUST_CHECK int partition_trace_handle(
    const struct partition *partition, enum trace_event event, uint64_t handle, struct error *err);

#endif
