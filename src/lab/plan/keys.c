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

static int add_key(struct planner *planner, const struct merged_key *merged,
    const struct key_object *key, struct error *err)
{
	struct plan *plan = planner->plan;
	plan_step_fn *const steps[] = {
	    step_consistent, plan->kind == DESTINATION_KMS ? plan_to_kms : plan_to_cluster, NULL};
	struct candidate candidate = {planner, merged, key, &plan->keys[plan->n_keys++]};
	int rc;

	*candidate.row = (struct plan_key){
	    .reference = merged->handle,
	    .label = strdup(key->view.label),
	    .spec = key_view_spec(&key->view),
	    .class = key->view.class,
	};
	memcpy(candidate.row->owner, key->view.owner, sizeof(key->view.owner));
	if (!candidate.row->label)
		return error_raise(err, ERR_MEMORY);
	rc = plan_run_steps(&candidate, steps, err);
	if (rc != 0)
		return rc;
	note_needs(&candidate);
	return plan_count_split(&candidate, err);
}

int plan_keys(struct planner *planner, struct error *err)
{
	const struct plan_side *source = &planner->source;
	struct plan *plan = planner->plan;
	int rc = 0;

	plan->keys = calloc(source->keys.count + 1, sizeof(*plan->keys));
	if (!plan->keys)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < source->keys.count; i++) {
		const struct merged_key *merged = &source->keys.keys[i];
		struct key_object key;

		rc = partition_inspect_key(&source->hsms[merged->first], merged->handle, &key, err);
		if (rc != 0)
			return rc;
		if (key_filter_matches(planner->request->filter, &key.view))
			rc = add_key(planner, merged, &key, err);
		else
			rc = plan_count_split(&(struct candidate){planner, merged, &key}, err);
		key_object_done(&key);
	}
	if (rc == 0 && plan->kind == DESTINATION_KMS)
		plan_pair_public_keys(planner);
	return rc;
}
