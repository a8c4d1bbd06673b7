### The preflight: it only reads

check_planned_work() {
	local user ref text='These keys have a quorum. Their approvals take a session, and'
	for user in "${users[@]}"; do
		[[ $kind == new-cluster && $user != admin || $kind == @(clone|cluster) && ${usernames[destination]} ]] &&
			is_missing "$user" || continue
		can_bring "$user" || finding Warning 'These users cannot be made. The keys that they own or share will fail.' \
			"$user: $cause"
	done
	$has_sessions || for ref in "${references[@]}"; do
		[[ ${route[$ref]} != @(*wrap|kms) || ${key_settings[source $ref]} != *manage-quorum=[2-9]* ]] ||
			finding Warning "$text $no_sessions. Move them in a run with sessions." "$ref ${shown_label[$ref]}"
	done
	[[ $kind != in-place || ${planned[ready]} == true ]] || $has_migrated ||
		finding Warning 'The plan is incomplete, or asks for a repair. Do what it says first, and plan again.'
	$reads_only || [[ ! -e $csv || $(head -n 1 "$csv") == *old-reference* ]] ||
		finding Stop "$csv is not a result of this script. Move it away."
	[[ -f $directory/collect ]] || finding Warning "$directory lacks collect. Run localhsm plan --runbook again."
}

preflight() {
	[[ $mode == rehearsal ]] || check_account
	[[ $kind != @(new-*|in-place) ]] || teach_aws
	check_cluster source || find_progress
	[[ ! ${cluster[source state]} ]] || check_source_identity
	[[ ! $given_cluster ]] || kind=${kind#new-} cluster_id[destination]=$given_cluster
	[[ $kind == @(kms|in-place) ]] || other_side=destination
	check_client
	check_sessions
	check_source_contents
	[[ $kind != *clone ]] || find_source_certificates
	case $kind in
	clone | cluster) check_existing_destination ;;
	new-*) check_new_destination ;;
	esac
	check_rights
	check_planned_work
}
