/* Writes a plan as CSV, with one row for each key and user. */
#include "lab/plan.h"

#include "lab/document/csv.h"

#define COLUMNS 8

void plan_write_csv(struct bytes *out, const struct plan *plan, bool for_terminal)
{
	static const char *const heads[COLUMNS] = {
	    "key-reference", "label", "owner", "route", "reason", "kind", "key-type", "guess"};
	const struct csv csv = {out, COLUMNS, for_terminal};
	char reference[KEY_REFERENCE_SIZE];

	csv_put_row(&csv, heads);
	for (size_t i = 0; i < plan->n_keys; i++) {
		const struct plan_key *key = &plan->keys[i];
		const struct plan_decision *decision = &plan->decisions[key->decision];

		csv_put_row(
		    &csv, (const char *const[COLUMNS]){
			      key_reference_text(key->record->reference, reference),
			      key->record->label, key->record->owner, route_name(decision->route),
			      decision->reason, key_class_name(key->record->class),
			      key_type_name(key->record->spec.type), decision->guess});
	}
	for (size_t i = 0; i < plan->n_users; i++) {
		const struct plan_user *user = &plan->users[i];
		const struct plan_decision *decision = &plan->decisions[user->decision];

		csv_put_row(&csv, (const char *const[COLUMNS]){NULL, NULL, user->name,
				      route_name(decision->route), decision->reason,
				      user_role_name(user->role), NULL, decision->guess});
	}
}
