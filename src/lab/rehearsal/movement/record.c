/*
 * Writes and reads the stored history of keys. The first record describes all clusters and keys at
 * the start of a rehearsal. Each later record describes one event for one key.
 */
#include "lab/rehearsal/movement/private.h"

#include "base/error.h"
#include "store/rows/trace.h"

static void write_cluster(
    const struct movement_site *site, const struct protections *protections, struct bytes *out)
{
	const char *const texts[] = {
	    site->id, protections->users, protections->with_mfa, protections->registered};

	for (size_t i = 0; i < ARRAY_LENGTH(texts); i++)
		bytes_append_text_blob(out, texts[i]);
	bytes_append_u32(out, site->type);
	bytes_append_u32(out, protections->enforces_mtls);
	for (size_t i = 0; i < QUORUM_VALUES; i++)
		bytes_append_u32(out, protections->quorum[i]);
}

static void write_initial_state(const struct survey *survey, struct bytes *out)
{
	const struct movement *movement = survey->movement;
	uint32_t count = 0;

	for (size_t i = 0; i < movement->n_sites; i++)
		count += survey->facts[i].has_contents;
	bytes_append_u64(out, (uint64_t)store_now(survey->estate->store));
	bytes_append_u32(out, count);
	for (size_t i = 0; i < movement->n_sites; i++) {
		if (survey->facts[i].has_contents)
			write_cluster(&movement->sites[i], &survey->facts[i].last, out);
	}
	for (size_t i = 0; i < survey->n_occurrences; i++)
		key_trace_write(&survey->occurrences[i].trace, out);
}

int movement_begin(struct estate *estate, struct error *err)
{
	struct bytes blob = BYTES_INIT;
	struct movement movement;
	int rc = movement_init(&movement, estate, err);

	if (rc == 0)
		rc = survey_estate(movement.survey, TRACE_HELD, err);
	if (rc == 0)
		rc = store_trace_begin(estate->store, err);
	if (rc == 0) {
		write_initial_state(movement.survey, &blob);
		rc = store_trace_add(estate->store, &blob, err);
	}
	bytes_done(&blob);
	movement_done(&movement);
	return rc;
}

static const char *read_text(struct pool *pool, struct bytes_reader *reader)
{
	size_t len = 0;
	const unsigned char *text = bytes_read_blob(reader, &len);

	return pool_copy(pool, text, len);
}

static int read_cluster(struct survey *survey, struct bytes_reader *reader, struct error *err)
{
	struct pool *pool = &survey->movement->pool;
	const char *id = read_text(pool, reader);
	struct protections protections = {.users = read_text(pool, reader)};
	enum hsm_type type;
	size_t site = NO_SITE;
	int rc;

	protections.with_mfa = read_text(pool, reader);
	protections.registered = read_text(pool, reader);
	type = (enum hsm_type)bytes_read_u32(reader);
	protections.enforces_mtls = bytes_read_u32(reader) != 0;
	for (size_t i = 0; i < QUORUM_VALUES; i++)
		protections.quorum[i] = bytes_read_u32(reader);
	if (reader->failed)
		return error_raise(err, ERR_ESTATE_ALTERED, "a journal record");
	rc = survey_find_site(survey, id, &site, err);
	if (site == NO_SITE)
		return rc;
	survey->movement->sites[site].first_type = type;
	survey->facts[site].first = protections;
	survey->facts[site].is_preexisting = true;
	return 0;
}

struct record_reading {
	struct survey *survey;
	int64_t began;
	bool is_first;
};

static int read_record(void *context, int64_t at, const struct bytes *blob, struct error *err)
{
	struct record_reading *reading = context;
	struct survey *survey = reading->survey;
	struct bytes_reader reader;
	int rc = 0;

	bytes_reader_init(&reader, blob->data, blob->len);
	if (reading->is_first) {
		reading->is_first = false;
		/*
		 * The stored key history may be outdated, because older versions of localhsm didn't
		 * delete it when the user restarted the journal. Use it only if its start time
		 * matches that of the current recording.
		 */
		survey->has_initial_state = (int64_t)bytes_read_u64(&reader) == reading->began;
		survey->began = at;
		for (uint32_t n = bytes_read_u32(&reader); rc == 0 && n > 0; n--)
			rc = read_cluster(survey, &reader, err);
	}
	while (rc == 0 && !bytes_reader_at_end(&reader)) {
		struct key_trace trace;

		rc = key_trace_read(&reader, &trace, err);
		if (rc == 0)
			rc = survey_add(survey, &trace, at, err);
		else
			key_trace_done(&trace);
	}
	return rc;
}

int survey_read_records(struct survey *survey, int64_t began, struct error *err)
{
	struct record_reading reading = {survey, began, true};

	return store_trace_each(survey->estate->store, read_record, &reading, err);
}

/* Inserts each twin that the initial state doesn't describe at the start of its list of clusters.
 */
static int insert_twins(void *context, int64_t at, const struct bytes *old, struct error *err)
{
	const size_t header_len = sizeof(uint64_t) + sizeof(uint32_t);
	struct survey *survey = context;
	struct bytes twins = BYTES_INIT, blob = BYTES_INIT;
	struct bytes_reader reader;
	uint32_t count;
	int rc = 0;

	if (old->len < header_len)
		return error_raise(err, ERR_ESTATE_ALTERED, "a journal record");
	bytes_reader_init(&reader, old->data, old->len);
	bytes_append_u64(&blob, bytes_read_u64(&reader));
	count = bytes_read_u32(&reader);
	for (uint32_t i = 0; rc == 0 && i < count; i++)
		rc = read_cluster(survey, &reader, err);
	for (size_t i = 0; i < survey->movement->n_sites; i++) {
		const struct site_facts *facts = &survey->facts[i];

		if (facts->twin && facts->has_contents && !facts->is_preexisting) {
			write_cluster(&survey->movement->sites[i], &facts->last, &twins);
			count++;
		}
	}
	bytes_append_u32(&blob, count);
	bytes_append(&blob, twins.data, twins.len);
	bytes_append(&blob, old->data + header_len, old->len - header_len);
	if (rc == 0)
		rc = bytes_failed(&twins)
			 ? error_raise(err, ERR_MEMORY)
			 : store_trace_replace_first(survey->estate->store, at, &blob, err);
	bytes_done(&twins);
	bytes_done(&blob);
	return rc;
}

int movement_add_twins(struct estate *estate, struct error *err)
{
	struct movement movement;
	bool is_on = false;
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	rc = movement_init(&movement, estate, err);
	if (rc == 0)
		rc = store_trace_is_on(estate->store, &is_on, err);
	if (rc == 0 && is_on)
		rc = survey_estate(movement.survey, TRACE_HELD, err);
	if (rc == 0 && is_on)
		rc = store_trace_first(estate->store, insert_twins, movement.survey, err);
	movement_done(&movement);
	return estate_finish(estate, rc, err);
}
