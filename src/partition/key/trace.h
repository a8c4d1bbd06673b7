/*
 * A trace records one event in the life of a token key, such as its creation or export. Traces are
 * written while the journal (the command history) is on. They are kept after the key is deleted, so
 * that a report can show where the key was copied. They contain no key material.
 */
#ifndef LOCALHSM_PARTITION_KEY_TRACE_H
#define LOCALHSM_PARTITION_KEY_TRACE_H

#include "base/attributes.h"
#include "partition/partition.h"

#define FINGERPRINT_LEN 16

/* These values are stored in the database, so don't renumber them. */
enum trace_event {
	/* The key existed when the journal started, or was created with a twin cluster. */
	TRACE_HELD,
	TRACE_ADDED,
	TRACE_CHANGED,
	TRACE_EXPORTED, /* The key was wrapped, or exported for replication. */
	TRACE_CARRIED,  /* The key was used to wrap or unwrap another key. */
	TRACE_PRESENT,  /* The key exists now. This value is never stored. */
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
	/* The flags of struct key_view, plus a bit for each template that the key has. */
	uint64_t flags;
	unsigned manage_quorum, use_quorum;
	char *place; /* ID of the cluster that contains the key. */
	char *label, *owner;
	char *sharees; /* Users that the key is shared with, in the form " alice bob ". */
};
void key_trace_done(struct key_trace *trace);

MUST_CHECK int key_fingerprint(struct store *store, const struct key_object *key,
    unsigned char fingerprint[FINGERPRINT_LEN], struct error *err);
/* Fills in a trace for a key. The caller calls key_trace_done(), even on failure. */
MUST_CHECK int key_trace_make(struct store *store, const char *place, enum trace_event event,
    const struct key_object *key, struct key_trace *trace, struct error *err);
void key_trace_write(const struct key_trace *trace, struct bytes *out);
/* Deserializes a trace. The caller calls key_trace_done(), even on failure. */
MUST_CHECK int key_trace_read(
    struct bytes_reader *reader, struct key_trace *trace, struct error *err);
/*
 * Reads a blob as a string, which the caller frees. Returns NULL if the reader has failed or memory
 * runs out.
 */
char *trace_read_text(struct bytes_reader *reader);

/*
 * These two functions record a trace. They do nothing if the journal is off, if the key is a
 * session key, or on a Luna appliance. Record TRACE_ADDED before you save the key, because the
 * event becomes TRACE_CHANGED if the key reference already exists.
 */
MUST_CHECK int partition_trace_key(const struct partition *partition, enum trace_event event,
    const struct key_object *key, struct error *err);
MUST_CHECK int partition_trace_handle(
    const struct partition *partition, enum trace_event event, uint64_t handle, struct error *err);

#endif
