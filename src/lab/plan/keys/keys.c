/* Goes through the keys of the source, and notes what the moving ones need. */
#include "lab/plan/private.h"

#include <stdio.h>

int plan_run_steps(struct candidate *candidate, plan_step_fn *const *steps, struct error *err)
{
	int rc = 0;

	for (; rc == 0 && *steps && !candidate->is_decided; steps++)
		rc = (*steps)(candidate, err);
	return rc;
}

static int step_consistent(struct candidate *candidate, struct error *err UNUSED)
{
	candidate->is_consistent =
	    plan_key_is_consistent(&candidate->planner->source, candidate->merged);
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
	tally->trusted_templates +=
	    key_view_flag(&key->view, ATTR_TRUSTED) && key->unwrap_template.len > 0;
	tally->templates += key->wrap_template.len > 0 || key->unwrap_template.len > 0;
	tally->quorum += key->view.manage_quorum > 0;
	tally->shared += key->view.n_sharees > 0;
}

/* The attributes that could give the key another route. */
static uint64_t decisive_attributes(const struct candidate *candidate)
{
	const uint64_t of_wrapping =
	    ATTRIBUTE_BIT(ATTR_EXTRACTABLE) | ATTRIBUTE_BIT(ATTR_WRAP_WITH_TRUSTED);
	const uint64_t of_usage =
	    ATTRIBUTE_BIT(ATTR_SIGN) | ATTRIBUTE_BIT(ATTR_DECRYPT) | ATTRIBUTE_BIT(ATTR_DERIVE);
	const struct plan *plan = candidate->planner->plan;
	const enum route route = plan->decisions[candidate->row->decision].route;
	const enum key_class class = candidate->row->class;

	if (plan->kind == DESTINATION_KMS && class == KEY_CLASS_PUBLIC)
		return ATTRIBUTE_BIT(ATTR_MODULUS) | ATTRIBUTE_BIT(ATTR_EC_POINT);
	if (route == ROUTE_KMS)
		return of_wrapping | (class == KEY_CLASS_PRIVATE ? of_usage : 0);
	/* A clone compares all of them. */
	if (plan->kind == DESTINATION_CLONE && candidate->row->copy == candidate->row->reference)
		return UINT64_MAX;
	return route == ROUTE_WRAP || route == ROUTE_TRUSTED_WRAP ? of_wrapping : 0;
}

/* What a twin has made up must not read as a fact. */
static void add_doubts(struct candidate *candidate)
{
	const uint64_t decisive = candidate->row->presumed & decisive_attributes(candidate);
	struct planner *planner = candidate->planner;
	char sentence[ERROR_TEXT_MAX];

	if (decisive != 0) {
		enum key_attribute presumed = 0;

		while (!(decisive & ATTRIBUTE_BIT(presumed)))
			presumed++;
		(void)snprintf(sentence, sizeof(sentence),
		    "The route is presumed: the lists do not show %s.",
		    key_attribute_name(presumed));
		plan_add_reason(planner, candidate->row, sentence);
	}
	if (candidate->copy == COPY_NONE || !candidate->doubt)
		return;
	(void)snprintf(sentence, sizeof(sentence), "Whether %s is unknown. %s.",
	    candidate->copy == COPY_POSSIBLE ? "the destination's key of this label is a copy"
					     : "its material is the same there",
	    candidate->doubt);
	plan_add_reason(planner, candidate->row, sentence);
}

static int decide_key(struct candidate *candidate, struct error *err)
{
	const bool to_kms = candidate->planner->plan->kind == DESTINATION_KMS;
	plan_step_fn *const steps[] = {
	    step_consistent, to_kms ? plan_to_kms : plan_to_cluster, NULL};
	int rc = plan_run_steps(candidate, steps, err);

	if (rc != 0)
		return rc;
	note_needs(candidate);
	add_doubts(candidate);
	candidate->planner->tally.present += candidate->copy > COPY_DIFFERENT;
	return 0;
}

static int add_row(struct candidate *candidate, const struct key_view *view, struct error *err)
{
	struct plan *plan = candidate->planner->plan;
	int rc;

	candidate->row = candidate->is_selected ? &plan->keys[plan->n_keys++]
						: &plan->other_keys.rows[plan->other_keys.count++];
	rc = plan_row_make(&plan->pool, candidate->row, &candidate->planner->source, view,
	    &candidate->identity, err);
	if (rc == 0)
		plan_find_copy(candidate);
	return rc;
}

/* It takes a digest of the material, which only twins and copies call for. */
static int identify(struct candidate *candidate, struct error *err)
{
	const struct planner *planner = candidate->planner;
	const struct plan *plan = planner->plan;

	candidate->identity = (struct key_identity){PROVENANCE_OWN, .has_shape = true};
	if (!plan->source.is_twin && plan->destination_keys.count == 0)
		return 0;
	return twin_identify(
	    &planner->facts, plan->source.cluster_id, candidate->key, &candidate->identity, err);
}

static int add_key(struct candidate *candidate, struct error *err)
{
	const struct planner *planner = candidate->planner;
	struct key_view real;
	int rc = identify(candidate, err);

	if (rc != 0)
		return rc;
	real = plan_real_view(&planner->source, &candidate->key->view, &candidate->identity);
	candidate->is_selected = key_filter_matches(planner->request->filter, &real);
	rc = add_row(candidate, &candidate->key->view, err);
	if (rc == 0 && candidate->is_selected)
		rc = decide_key(candidate, err);
	return rc == 0 ? plan_count_split(candidate, err) : rc;
}

static int add_omitted_keys(struct planner *planner, struct error *err)
{
	const struct listed_key *key;
	int rc = 0;

	for (size_t at = 0;
	     rc == 0 && (key = plan_next_omitted_key(&planner->source, &at)) != NULL;) {
		struct candidate candidate = {planner};

		rc = twin_identify_listed(key, &candidate.identity, err);
		if (rc == 0)
			rc = add_row(&candidate, &key->view, err);
	}
	return rc;
}

int plan_keys(struct planner *planner, struct error *err)
{
	const struct plan_side *source = &planner->source;
	struct plan *plan = planner->plan;
	int rc = 0;

	/* Only the pages of memory that are filled count. */
	plan->keys = pool_array(&plan->pool, source->keys.count, sizeof(*plan->keys));
	plan->other_keys.rows =
	    pool_array(&plan->pool, plan_count_known_keys(source), sizeof(*plan->keys));
	if (!plan->keys || !plan->other_keys.rows)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < source->keys.count; i++) {
		const struct merged_key *merged = &source->keys.keys[i];
		struct key_object key;

		rc = partition_inspect_key(&source->hsms[merged->first], merged->handle, &key, err);
		if (rc != 0)
			return rc;
		rc = add_key(&(struct candidate){planner, merged, &key}, err);
		key_object_done(&key);
	}
	if (rc == 0 && plan->kind == DESTINATION_KMS)
		plan_pair_public_keys(planner);
	return rc == 0 ? add_omitted_keys(planner, err) : rc;
}
