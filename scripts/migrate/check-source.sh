### Comparing the source and its users with the plan

# check_agreement SIDE: the script's own unfinished users are no finding, because it repeats those changes.
check_agreement() {
	local user words hsms=(${cluster[$1 hsms]})
	reaches_every_hsm "$1" || finding Stop "Not every HSM answers: $cause. Check their state and the route to them."
	((${#hsms[@]} != 1)) || [[ $(client_option "$1" options) == *availability_check*true* ]] ||
		finding Stop "The $1 has one HSM, and the client uses no key that is on fewer than two. Add an HSM."
	for user in ${usernames[$1]}; do
		[[ ${is_disputed[$1 $user]} == true ]] || continue
		[[ $1 == destination && -f $state/user-$user ]] && ! $has_begun || disagreement "$1" "the user $user"
	done
	for words in 'quorum token-sign list-quorum-values' 'cluster mtls list-trust-anchors'; do
		[[ $words != cluster* || ${cluster[$1 type]} != hsm1.medium ]] || continue
		run_cli "$1" $words || { finding 'Not checked' "$words failed on the $1: $cause. Try again."; continue; }
		[[ $answer != *'"inconsistent"'* && $(<"$work/errors") != *'Fewer approvals'* ]] ||
			disagreement "$1" "what $words shows"
	done
}

check_source_users() {
	local user text="These users are not as in the plan. $PLAN_AGAIN."
	for user in $(users_of source admin) $(users_of source crypto-user); do
		[[ ! ${user_role[$user]} ]] && ! $has_migrated || continue
		! $allows_new_keys || override --allow-new-keys "the user $user is not in the plan."
		{ $allows_new_keys && [[ $kind == in-place ]]; } || finding Warning "$text" "$user is new"
	done
	for user in "${users[@]}"; do
		[[ ! ${planned[waived $user]} ]] || continue
		if [[ ${role[source $user]} != "${user_role[$user]}" ]]; then
			finding Warning "$text" "the ${user_role[$user]} $user is gone"
		elif [[ ${user_protection[$user]} != "${has_mfa[source $user]} ${is_registered[source $user]}" ]]; then
			finding Warning "$text" "$user has changed the second factor or the registration for quorum"
		fi
	done
}

# login_finding SIDE USER: a refused password is a finding, and so is a missing one that keys need.
login_finding() {
	[[ ${keys_of[$2]} || ! ${planned[waived $2]} ]] || return 0
	if [[ $kind == in-place && ${obstacle[$1 $2]} != 'the login failed'* ]]; then
		guard_keys_of "$2" "$cause"
	elif [[ ${keys_of[$2]} && $2 != kmsuser || ${obstacle[$1 $2]} == 'the login failed'* ]]; then
		finding Warning 'These users cannot log in, so their keys cannot move or cannot be proved.' "$cause"
	else
		finding 'Not checked' 'The keys of these users. Without a login, new and changed keys may be missed.' "$cause"
	fi
}

check_admin() {
	find_admin "$1" || [[ ! ${planned[$1 admin]} && ${admin_obstacle[$1]} != *'the login failed'* ]] ||
		finding Warning "What needs an admin will fail: $cause."
}

# It runs before the first change, and again after the last.
check_source_contents() {
	local user
	unlisted_users=()
	list_users source || { finding Stop "cloudhsm-cli cannot reach the source: $cause. Check the client."; return 1; }
	check_agreement source
	check_source_users
	for user in $(users_of source crypto-user); do
		if ! check_login source "$user"; then
			login_finding source "$user"
		elif ! check_keys_of "$user"; then
			finding Stop "A list has failed: $cause. Fix that."
		else
			continue
		fi
		unlisted_users+=("$user")
	done
	for user in $(users_of source admin); do
		[[ ! ${password[source $user admin]} ]] || check_login source "$user" ||
			finding Warning 'These admins cannot log in.' "$cause"
	done
	check_admin source
	for user in ${admin[source]} ${usernames[source]}; do
		[[ ${login_style[source $user]} && ${cluster[source type]} != hsm1.medium ]] || continue
		run_cli "source $user" cluster mtls get-enforcement || finding 'Not checked' "Mutual TLS: $cause. Try again."
		[[ $answer != *'"inconsistent"'* ]] || disagreement source 'the enforcement of mutual TLS'
		break
	done
	check_unlisted_keys "${unlisted_users[@]}"
}

# check_cluster SIDE: the control plane's view.
check_cluster() {
	local id=${cluster_id[$1]}
	try_describe "$1" || { finding Stop "Cannot describe the $1: $cause. Check account and rights."; return 1; }
	if [[ $1 == source ]]; then
		# A killed run can leave these.
		$is_preflight || [[ $kind:${cluster[source state]} != in-place:@(MODIFY_IN_PROGRESS|*ROLLBACK*) ]] ||
			await_migration
		find_progress
		[[ ! $(saved extra-hsm) ]] || wait_until 'the HSMs of the source are ready' 60 is_settled source
	fi
	[[ $kind:${cluster[source type]} != "in-place:$hsm_type" ]] || has_migrated=true
	[[ ${cluster[$1 state]} == ACTIVE && ${cluster[$1 hsms]} != *_IN_PROGRESS* ]] ||
		finding Stop "$id or one of its HSMs is not ACTIVE. Wait until all of them are."
	# An old aws shows no mode.
	$has_migrated || [[ "${planned[$1 type]} ${planned[$1 mode]}" == "${cluster[$1 type]} ${cluster[$1 mode]}"* ]] ||
		finding Stop "The plan is for ${planned[$1 type]} in ${planned[$1 mode]} mode, and $id is not. Plan again."
	return 0
}

# A twin has another certificate than its original, and other key material.
check_source_identity() {
	local certificate hsms=(${cluster[source hsms]})
	certificate=$(printf '%s' "${cluster[source certificate]}" | base64 -d | tr -d '[:space:]' | sha256sum)
	if [[ ${certificate%% *} == "${planned[certificate]}" ]]; then
		:
	elif [[ $mode == rehearsal && ${planned[certificate]}${planned[twin]} ]]; then
		compares_material=false
		say 'The source is a twin, so the material of its keys is not compared with the plan'
	elif [[ ${planned[certificate]} ]]; then
		finding Stop "The source has another cluster certificate than the plan. $PLAN_AGAIN."
	fi
	[[ ${#hsms[@]} == "${planned[source hsms]}" || $(saved extra-hsm) ]] ||
		finding Warning "The source has ${#hsms[@]} HSMs, and ${planned[source hsms]} in the plan. $PLAN_AGAIN."
}
