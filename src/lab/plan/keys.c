/* Goes through the keys of the source, and notes what the moving ones need. */
#include "lab/plan/private.h"

#include <stdlib.h>
#include <string.h>

int plan_run_steps(struct candidate *candidate, plan_step_fn *const *steps, struct error *err)
{
	int rc = 0;

	for (; rc == 0 && *steps && !candidate->is_decided; steps++)
		rc = (*steps)(candidate, err);
	return rc;
}

static int step_consistent(struct candidate *candidate, struct error *err UNUSED)
{
	const struct plan_side *source = &candidate->planner->source;
	const struct merged_key *merged = candidate->merged;

	candidate->is_consistent = merged->holders == source->n_hsms && !merged->differs &&
				   !twin_gaps_key_is_inconsistent(&source->gaps, merged->handle);
	if (candidate->is_consistent)
		return 0;
	return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
	    "The HSMs of the source disagree about the key. Repair that first.");
}

static void note_people(const struct candidate *candidate, bool by_owner)
{
	struct planner *planner = candidate->planner;
	const struct key_view *view = &candidate->key->view;

	for (size_t i = 0; i <= view->n_sharees; i++) {
		const bool is_owner = i == view->n_sharees;
		const struct merged_user *user = plan_find_user(
		    &planner->source, is_owner ? view->owner : view->sharees[i].username);
		size_t index;

		if (!user)
			continue;
		index = (size_t)(user - planner->source.users.users);
		planner->is_needed[index] = true;
		if (is_owner && by_owner)
			planner->plan->users[index].logs_in = true;
		if (candidate->row->approvals > 0 &&
		    partition_user_approves_key(&user->row, candidate->key))
			planner->plan->users[index].approves = true;
	}
}

static void note_needs(const struct candidate *candidate)
{
	const struct key_object *key = candidate->key;
	const enum route route =
	    candidate->planner->plan->decisions[candidate->row->decision].route;
	const bool is_remade =
	    route == ROUTE_WRAP || route == ROUTE_TRUSTED_WRAP || route == ROUTE_PEM;
	const bool by_owner = is_remade || route == ROUTE_KMS;
	struct plan_tally *tally = &candidate->planner->tally;

	if (!by_owner)
		candidate->row->approvals = 0;
	if (route_moves(route))
		note_people(candidate, by_owner);
	if (!by_owner)
		return;
	candidate->row->needs_label = is_remade && key->view.label[0] == '\0';
	tally->remade += is_remade;
	tally->unlabelled += candidate->row->needs_label;
	tally->needs_trust += candidate->needs_trust;
	tally->trusted += key_view_flag(&key->view, ATTR_TRUSTED);
	tally->templates += key->wrap_template.len > 0 || key->unwrap_template.len > 0;
	tally->quorum += key->view.manage_quorum > 0;
	tally->shared += key->view.n_sharees > 0;
}

static int decide_key(struct candidate *candidate, struct error *err)
{
	const bool to_kms = candidate->planner->plan->kind == DESTINATION_KMS;
	plan_step_fn *const steps[] = {
	    step_consistent, to_kms ? plan_to_kms : plan_to_cluster, NULL};
	int rc = plan_run_steps(candidate, steps, err);

	if (rc == 0)
		note_needs(candidate);
	return rc;
}

static int add_key(struct candidate *candidate, struct error *err)
{
	struct plan *plan = candidate->planner->plan;
	int rc;

	candidate->row = candidate->is_selected ? &plan->keys[plan->n_keys++]
						: &plan->other_keys.rows[plan->other_keys.count++];
	rc = plan_row_make(
	    candidate->row, &candidate->key->view, plan->source.is_twin ? MATERIAL_BITS : 0, err);
	if (rc == 0)
		rc = plan_find_copy(candidate, err);
	if (rc == 0 && candidate->is_selected)
		rc = decide_key(candidate, err);
	return rc == 0 ? plan_count_split(candidate, err) : rc;
}

int plan_keys(struct planner *planner, struct error *err)
{
	const struct plan_side *source = &planner->source;
	struct plan *plan = planner->plan;
	int rc = 0;

	/* Only the pages of memory that are filled count. */
	plan->keys = calloc(source->keys.count + 1, sizeof(*plan->keys));
	plan->other_keys.rows = calloc(source->keys.count + 1, sizeof(*plan->other_keys.rows));
	if (!plan->keys || !plan->other_keys.rows)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < source->keys.count; i++) {
		const struct merged_key *merged = &source->keys.keys[i];
		struct key_object key;
		struct candidate candidate = {planner, merged, &key};

		rc = partition_inspect_key(&source->hsms[merged->first], merged->handle, &key, err);
		if (rc != 0)
			return rc;
		candidate.is_selected = key_filter_matches(planner->request->filter, &key.view);
		rc = add_key(&candidate, err);
		key_object_done(&key);
	}
	if (rc == 0 && plan->kind == DESTINATION_KMS)
		plan_pair_public_keys(planner);
	return rc;
}
