/* Whether the estate has changed, for those who would read the same rows again. */
#include "store/store.h"

#include "store/private.h"

static int fill(struct store *store, struct store_mark *mark, struct error *err)
{
	int rc = db_changes(store->db, &mark->own, &mark->others, err);

	mark->own -= store->calm_changes;
	mark->is_filled = rc == 0;
	return rc;
}

void mark_skip(struct store *store, int64_t before)
{
	store->calm_changes += db_own_changes(store->db) - before;
}

void store_revision(struct store *store, struct revision *revision)
{
	db_revision(store->db, revision);
}

/* What is due has been asked in the transaction that followed store_revision. */
static bool is_due(struct store *store)
{
	const struct ports *ports = store->ports;
	int64_t uptime = 0;
	uint64_t start = 0;

	return !ports->uptime || !ports->uptime(ports->context, &uptime, &start) ||
	       start != store->due_start || uptime >= store->due_uptime;
}

bool store_is_settled(struct store *store)
{
	struct error replaced = ERROR_INIT;

	return !is_due(store) && db_in_place(store->db, &replaced) == 0;
}

int store_is_unchanged(
    struct store *store, struct store_mark *mark, bool *unchanged, struct error *err)
{
	struct store_mark now = {.is_filled = false};
	int rc = fill(store, &now, err);

	*unchanged = !rc && mark->is_filled && now.is_filled && now.own == mark->own &&
		     now.others == mark->others;
	/* What is written may be rolled back. */
	if (!*unchanged)
		*mark = store->state == STORE_READING && !store->is_bundling
			    ? now
			    : (struct store_mark){.is_filled = false};
	return rc;
}
