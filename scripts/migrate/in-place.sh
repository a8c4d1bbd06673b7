### The migration in place [in-place]

# This route makes one change: the call of modify-cluster below. All other parts of its script only read.
routes+=(in-place)

# No list shows a password. Only a key that its owner sees on every HSM proves that all of them took the login.
name_uncompared_passwords() {
	local user names=''
	for user in $(users_of source admin) $(users_of source crypto-user); do
		[[ ${role[source $user]} != admin && ${list_references[source $user]} ]] || names+=" $user"
	done
	say "The passwords of these users were not compared between the HSMs:$names. If an HSM has missed a change of" \
		'one, the migration may bring the old password back. Unless you are sure, set them again first.'
}

# guard_keys_of USER WHY: AWS migrates keys that nobody has listed, but nothing would show their loss.
guard_keys_of() {
	local user=$1 why=$2 flag=--allow-missing-passwords
	[[ $user != kmsuser ]] || flag=--allow-connected-key-store
	if has_word "$overrides" "$flag"; then
		override "$flag" "the keys of $user are not checked in full."
	else
		finding 'Not checked' "The keys of these users. Let them list their keys, or give $flag." "$why"
	fi
}

# Each word of planned[gaps] is a user whose list the plan lacks, or "-" for any other reason why it is not ready.
check_plan_in_place() {
	local user
	[[ ${planned[ready]} != true ]] && ! $has_migrated || return 0
	for user in ${planned[gaps]:--}; do
		if [[ $user == - ]]; then
			finding Warning 'The plan is incomplete, or asks for a repair. Do what it says first, and plan again.'
		elif ! is_excused "$user"; then
			guard_keys_of "$user" "the plan lacks the list of $user"
		fi
	done
}

# Sets $levels and $way_on for judge_findings. The last check finds an overridden warning again if it still holds.
choose_levels_in_place() {
	local name
	levels=.
	! $has_migrated || return 0
	name_uncompared_passwords
	if ! has_word "$overrides" --allow-warnings; then
		[[ ${findings[*]} != *'Warning: '* ]] || way_on='. --allow-warnings overrides warnings'
		return
	fi
	levels=Stop list_digest=()
	for name in "${findings[@]}"; do
		[[ $name == Stop:* ]] || override --allow-warnings "${name%%. *}."
	done
	for name in "${!is_found[@]}"; do
		[[ $name != Warning:* ]] || is_found[$name]=''
	done
}

await_migration() {
	wait_until 'every HSM is replaced, which takes half an hour each' 900 is_settled source
	$dry_run || [[ ${cluster[source state]} == ACTIVE && ${cluster[source type]} == "$hsm_type" ]] ||
		die "AWS has reverted the migration:" \
			"the cluster has ${cluster[source type]} (${cluster[source state]})." \
			"${cluster[source message]:+${cluster[source message]} }Check the HSMs and the clients'" \
			"versions, and run localhsm plan again"
}

planned_calls+=('in-place cloudhsmv2 modify-cluster --cluster-id ID --hsm-type hsm2m.medium')

change_hsm_type() {
	is_resumed_in_place=$has_migrated
	if ! $has_migrated; then
		close_sessions
		aws_change source cloudhsmv2 modify-cluster --cluster-id "${cluster_id[source]}" --hsm-type "$hsm_type" ||
			die "the migration was refused: $cause"
		$dry_run || pause 30
		await_migration
		has_migrated=true
	fi
	! $dry_run || return 0
	cluster_option[destination]=${cluster_option[source]} cluster[destination active]=${cluster[source active]}
	list_users destination || die "cloudhsm-cli cannot reach the migrated cluster: $cause"
	note "A rollback is possible until ${cluster[source rollback]:-24 hours after the start}." \
		"It loses later changes."
}

# prove_label REF WHY: all that an admin can see.
prove_label() {
	local ref=$1 why=$2
	[[ ${key_kind[source-brief $ref]} && ${key_label[source-brief $ref]} == "${key_label[plan $ref]}" ]] ||
		refuse 'the cluster has no key with this reference and label' || return
	new_reference[$ref]=$ref proof[$ref]='reference and label only'
	record "$ref" moved "$why"
}

# The lists of the preflight stand for the source. After an interruption only the plan does.
prove_keys_in_place() {
	local why
	! $dry_run || return 0
	if can_log_in source "$owner"; then
		check_login destination "$owner" && await_keys && each_key prove_clone
	else
		why=$cause
		# A guard has nothing to stop once AWS has migrated the cluster.
		[[ $overrides || $is_resumed_in_place:$owner == true:kmsuser ]] && can_log_in source "${admin[source]}" &&
			list_keys source "${admin[source]}" && each_key prove_label "$why"
	fi
}

migrate_in_place() {
	change_hsm_type
	each_owner in-place prove_keys_in_place
}

# The plan stands for the source, so what it lacks cannot be checked.
check_in_place_end() {
	local user service
	for user in "${users[@]}"; do
		[[ ! ${planned[unlisted $user]} || ($user == kmsuser && ${planned[unseen]}) ]] || is_excused "$user" ||
			lack 'The plan lacks the key lists of these users. Plan from whole lists, or with --leave-user.' "$user"
		[[ ! ${planned[unlocked $user]} || ${is_locked[source $user]} != true ]] || is_excused "$user" ||
			lack 'These users are locked. An admin unlocks them with user change-password.' "$user"
	done
	for service in user quorum cluster; do
		((${planned[source quorum $service]:-0} >= 2)) && run_cli source quorum token-sign list-quorum-values &&
			[[ $answer =~ \"$service\":\ *([0-9]+) ]] && ((BASH_REMATCH[1] < ${planned[source quorum $service]})) &&
			lack 'The quorum values of these services are lower than in the plan. Set them again.' "$service"
	done
}
