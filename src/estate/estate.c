/* The estate as a whole: opened, closed, settled, and set up. */
#include "estate/private.h"

#include "base/error.h"
#include "localhsm/estate.h"

#include <stdlib.h>
#include <string.h>

struct attachment {
	struct attachment *next;
	const struct attachment_type *type;
	max_align_t state[];
};

int estate_finish(struct estate *estate, int rc, struct error *err)
{
	estate->whole->frozen = (struct frozen){0};
	return store_end(estate->store, rc, err);
}

int estate_bundle_begin(struct estate *estate, struct error *err)
{
	return store_bundle_begin(estate->store, err);
}

int estate_bundle_begin_brief(struct estate *estate, struct error *err)
{
	return store_bundle_begin_brief(estate->store, err);
}

int estate_bundle_end(struct estate *estate, int rc, struct error *err)
{
	/* What the bundle brings about happens at once, too, and not when somebody looks later. */
	if (rc == 0 && estate->whole->skips_lag)
		rc = estate_settle(estate, err);
	estate->whole->skips_lag = false;
	if (rc == 0)
		return store_bundle_commit(estate->store, err);
	store_bundle_undo(estate->store);
	return rc;
}

void estate_bundle_undo(struct estate *estate)
{
	estate->whole->skips_lag = false;
	store_bundle_undo(estate->store);
}

/* Estates have subnets from the start: asking for them makes them. */
static int make_subnets(struct estate *estate, struct error *err)
{
	struct subnet_view *subnets = NULL;
	size_t count = 0;
	int rc = estate_subnets(estate, &subnets, &count, err);

	free(subnets);
	return rc;
}

int estate_open(const char *home, bool create, const struct file_owner *owner,
    const struct ports *ports, struct estate **estate, struct error *err)
{
	struct estate *opened = calloc(1, sizeof(*opened));
	struct store_settling settling = {opened, estate_next_due, estate_settle_all};
	int rc;

	if (!opened)
		return error_raise(err, ERR_MEMORY);
	opened->whole = opened;
	memcpy(opened->region, STORE_REGION_DEFAULT, sizeof(STORE_REGION_DEFAULT));
	rc = store_open(home, create, owner, ports, &opened->store, err);
	if (rc == 0) {
		store_set_settling(opened->store, &settling);
		if (create)
			rc = make_subnets(opened, err);
	}
	if (rc == 0)
		*estate = opened;
	else
		estate_close(opened);
	return rc;
}

int estate_in_region(
    struct estate *estate, const char *region, struct estate **regional, struct error *err)
{
	struct estate **at = &estate->whole;
	int rc = estate_check_region(region, err);

	if (rc != 0)
		return rc;
	while (*at && strcmp((*at)->region, region) != 0)
		at = &(*at)->next;
	if (!*at) {
		*at = malloc(sizeof(**at));
		if (!*at)
			return error_raise(err, ERR_MEMORY);
		**at = (struct estate){.store = estate->store, .whole = estate->whole};
		memcpy((*at)->region, region, strlen(region) + 1);
	}
	*regional = *at;
	return 0;
}

void *estate_attachment(struct estate *estate, const struct attachment_type *type)
{
	struct attachment **at = &estate->whole->attachments;

	while (*at && (*at)->type != type)
		at = &(*at)->next;
	if (!*at) {
		*at = calloc(1, sizeof(**at) + type->size);
		if (!*at)
			return NULL;
		(*at)->type = type;
	}
	return (*at)->state;
}

void estate_checkpoint(struct estate *estate)
{
	store_checkpoint(estate->store);
}

void estate_close(struct estate *estate)
{
	if (!estate || estate->whole != estate)
		return;
	while (estate->attachments) {
		struct attachment *first = estate->attachments;

		first->type->done(first->state);
		estate->attachments = first->next;
		free(first);
	}
	store_close(estate->store);
	while (estate) {
		struct estate *next = estate->next;

		free(estate);
		estate = next;
	}
}

struct store *estate_store(struct estate *estate)
{
	return estate->store;
}

void estate_skip_lag(struct estate *estate)
{
	estate->whole->skips_lag = true;
}

int64_t estate_now(struct estate *estate)
{
	return store_now(estate->store);
}

int estate_revision(struct estate *estate, struct revision *revision, struct error *err)
{
	const int rc = estate_settle(estate, err);

	if (rc == 0)
		store_revision(estate->store, false, revision);
	return rc;
}

int estate_settle(struct estate *estate, struct error *err)
{
	/* The store settles before it lets anybody read. */
	int rc = store_begin_read(estate->store, err);

	if (rc == 0)
		store_end_read(estate->store);
	return rc;
}

/*
 * Fewer commits could fit into the space that a failed command left in the write-ahead log. One
 * large commit would also grow the database file, and so keep the free space that it found.
 */
#define WRITE_TEST_COMMITS 16

int estate_check_writable(struct estate *estate, int wait_ms, struct error *err)
{
	static const char name[] = "write-test";
	int rc = 0;

	for (int i = 0; rc == 0 && i < WRITE_TEST_COMMITS; i++) {
		rc = store_begin_within(
		    estate->store, i == 0 ? STORE_FLUSH : STORE_NO_FLUSH, wait_ms, err);
		if (rc != 0)
			break;
		/* The database writes the row's page, although the row never becomes visible. */
		rc = store_setting_set(estate->store, name, "", err);
		if (rc == 0)
			rc = store_setting_remove(estate->store, name, err);
		rc = store_end(estate->store, rc, err);
		/* Earlier changes can need space in the database file, so let them take it first. */
		if (i == 0)
			store_checkpoint(estate->store);
	}
	store_checkpoint(estate->store);
	return rc;
}
