### The preflight: it only reads

check_planned_work() {
	[[ ! $other_side ]] || check_planned_users
	if [[ $kind == in-place ]]; then
		check_plan_in_place
	else
		check_approvals
		check_key_types
		warn_of_undecided
	fi
	$reads_only || [[ ! -e $csv || $(head -n 1 "$csv") == *old-reference* ]] ||
		finding Stop "$csv is not a result of this script. Move it away."
	[[ -f $directory/collect ]] || finding Warning "$directory lacks collect. Run localhsm plan --runbook again."
}

preflight() {
	[[ $kind == in-place || ! $overrides ]] || usage_error "only a migration in place takes$overrides"
	[[ $mode == rehearsal ]] || check_account
	[[ $kind != @(new-*|in-place) ]] || teach_aws
	check_cluster source || find_progress
	[[ ! ${cluster[source state]} ]] || check_source_identity
	[[ ! $given_cluster ]] || kind=${kind#new-} cluster_id[destination]=$given_cluster
	[[ $kind == @(kms|in-place) ]] || other_side=destination
	check_client
	check_sessions
	check_source_contents
	[[ ! $other_side ]] || check_destination
	check_rights
	check_planned_calls
	check_planned_work
}
