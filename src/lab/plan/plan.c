/* The steps of making a plan, and its lists of decisions and notes. */
#include "lab/plan/private.h"

#include "base/array.h"
#include "store/store.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *route_name(enum route route)
{
	static const char *const names[ROUTES] = {
	    [ROUTE_IN_PLACE] = "in-place",
	    [ROUTE_RESTORE] = "restore",
	    [ROUTE_REPLICATE] = "replicate",
	    [ROUTE_WRAP] = "wrap",
	    [ROUTE_TRUSTED_WRAP] = "trusted-wrap",
	    [ROUTE_PEM] = "pem",
	    [ROUTE_KMS] = "kms",
	    [ROUTE_CREATE] = "create",
	    [ROUTE_EXISTS] = "exists",
	    [ROUTE_ROTATE] = "rotate",
	    [ROUTE_STAYS] = "stays",
	    [ROUTE_UNDECIDED] = "undecided",
	};

	return names[route];
}

bool route_moves(enum route route)
{
	return route < ROUTE_ROTATE;
}

const char *destination_kind_name(enum destination_kind kind)
{
	static const char *const names[] = {
	    [DESTINATION_CLONE] = "clone",
	    [DESTINATION_CLUSTER] = "cluster",
	    [DESTINATION_NEW_CLONE] = "new-clone",
	    [DESTINATION_NEW_CLUSTER] = "new-cluster",
	    [DESTINATION_IN_PLACE] = "in-place",
	    [DESTINATION_KMS] = "kms",
	};

	return names[kind];
}

bool plan_makes_cluster(const struct plan *plan)
{
	return plan->kind == DESTINATION_NEW_CLONE || plan->kind == DESTINATION_NEW_CLUSTER;
}

bool plan_has_cluster(const struct plan *plan)
{
	return plan->kind == DESTINATION_CLONE || plan->kind == DESTINATION_CLUSTER;
}

bool plan_is_unrelated(const struct plan *plan)
{
	return plan->kind == DESTINATION_CLUSTER || plan->kind == DESTINATION_NEW_CLUSTER;
}

bool plan_moves_all(const struct plan *plan)
{
	return plan->gaps == 0 && !plan->needs_repair && plan->n_moving == plan->n_keys;
}

bool plan_changes_region(const struct plan *plan)
{
	return strcmp(plan->source.region, plan->destination.region) != 0;
}

size_t plan_decide(
    struct planner *planner, enum route route, const char *guess, const char *format, ...)
{
	struct plan *plan = planner->plan;
	struct plan_decision *grown;
	char reason[2 * ERROR_TEXT_MAX], *copy;
	va_list values;

	va_start(values, format);
	(void)vsnprintf(reason, sizeof(reason), format, values);
	va_end(values);
	/* Those of users come first, and keys are many. */
	for (size_t i = plan->n_decisions; i-- > 0;) {
		const struct plan_decision *known = &plan->decisions[i];

		if (known->route == route && known->guess == guess &&
		    strcmp(known->reason, reason) == 0)
			return i;
	}
	copy = strdup(reason);
	grown = copy ? array_add(plan->decisions, &plan->n_decisions, sizeof(*grown)) : NULL;
	if (!grown) {
		free(copy);
		planner->no_memory = true;
		return 0;
	}
	plan->decisions = grown;
	grown[plan->n_decisions - 1] = (struct plan_decision){route, copy, guess, 0};
	return plan->n_decisions - 1;
}

void plan_add_reason(struct planner *planner, struct plan_key *key, const char *sentence)
{
	const struct plan_decision old = planner->plan->decisions[key->decision];

	key->decision = plan_decide(planner, old.route, old.guess, "%s %s", old.reason, sentence);
}

void plan_note(struct planner *planner, enum note_kind kind, const char *format, ...)
{
	struct plan *plan = planner->plan;
	struct plan_note *grown;
	char *text = NULL;
	va_list values;

	va_start(values, format);
	if (vasprintf(&text, format, values) < 0)
		text = NULL;
	va_end(values);
	grown = text ? array_add(plan->notes, &plan->n_notes, sizeof(*grown)) : NULL;
	if (!grown) {
		free(text);
		planner->no_memory = true;
		return;
	}
	plan->notes = grown;
	grown[plan->n_notes - 1] = (struct plan_note){kind, text};
}

int plan_fault(int rc, const struct error *refusal, struct error *err)
{
	if (rc == 0 || !error_is_fault((enum error_code)rc))
		return 0;
	*err = *refusal;
	return rc;
}

void plan_done(struct plan *plan)
{
	plan_rows_free(plan->keys, plan->n_keys);
	plan_rows_free(plan->other_keys.rows, plan->other_keys.count);
	plan_rows_free(plan->destination_keys.rows, plan->destination_keys.count);
	for (size_t i = 0; i < plan->n_decisions; i++)
		free(plan->decisions[i].reason);
	for (size_t i = 0; i < plan->n_notes; i++)
		free(plan->notes[i].text);
	free(plan->tags);
	free(plan->differences);
	free(plan->destination_users);
	free(plan->users);
	free(plan->decisions);
	free(plan->notes);
	*plan = (struct plan){.n_keys = 0};
}

static void count_routes(struct plan *plan)
{
	for (size_t i = 0; i < plan->n_keys; i++) {
		struct plan_decision *decision = &plan->decisions[plan->keys[i].decision];

		decision->n_keys++;
		plan->by_route[decision->route]++;
		plan->n_moving += route_moves(decision->route);
	}
}

static int check_memory(const struct planner *planner, int rc, struct error *err)
{
	return rc == 0 && planner->no_memory ? error_raise(err, ERR_MEMORY) : rc;
}

/* Those of the plan's clusters, and those that may concern any. */
static int take_differences(struct plan *plan, const struct lists *lists, struct error *err)
{
	plan->is_from_lists = true;
	plan->gaps = 0;
	plan->differences = calloc(lists->n_notes + 1, sizeof(*plan->differences));
	if (!plan->differences)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < lists->n_notes; i++) {
		const char *id = lists->notes[i].cluster_id;

		if (id[0] != '\0' && strcmp(id, plan->source.cluster_id) != 0 &&
		    strcmp(id, plan->destination.cluster_id) != 0)
			continue;
		/* No plan looks into a backup. */
		if (lists->notes[i].is_of_backups)
			continue;
		plan->differences[plan->n_differences++] = lists->notes[i];
		plan->gaps += lists->notes[i].is_gap;
	}
	return 0;
}

static int decide_all(struct planner *planner, struct error *err)
{
	int rc = plan_open_sides(planner, err);

	/* Decision 0 stands in for those that memory did not suffice for. */
	plan_decide(planner, ROUTE_UNDECIDED, NULL, "%s", error_text(ERR_MEMORY));
	rc = check_memory(planner, rc, err);
	if (rc == 0 && planner->request->lists)
		rc = take_differences(planner->plan, planner->request->lists, err);
	if (rc == 0)
		rc = plan_users(planner, err);
	if (rc == 0)
		rc = plan_read_destination(planner, err);
	if (rc == 0)
		rc = plan_keys(planner, err);
	if (rc != 0)
		return rc;
	plan_find_presumed(planner);
	plan_drop_copies(planner);
	plan_find_clashes(planner);
	plan_drop_unneeded_users(planner);
	count_routes(planner->plan);
	plan_write_verdict(planner);
	return check_memory(planner, 0, err);
}

int plan_make(
    struct estate *estate, const struct plan_request *request, struct plan *plan, struct error *err)
{
	struct planner planner = {.estate = estate, .request = request, .plan = plan};
	struct store *store = estate_store(estate);
	int rc;

	*plan = (struct plan){.n_keys = 0};
	rc = plan_locate(&planner, err);
	if (rc == 0)
		rc = store_begin_read(store, err);
	if (rc != 0)
		return rc;
	plan->date = estate_now(estate);
	rc = decide_all(&planner, err);
	store_end_read(store);
	plan_side_done(&planner.source);
	plan_side_done(&planner.destination);
	free(planner.is_needed);
	twin_facts_done(&planner.facts);
	free(planner.present);
	free((void *)planner.by_label);
	free(planner.halves.items);
	return rc;
}
