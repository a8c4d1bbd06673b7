### Comparing the keys of the source with the plan

# is_as_planned REF: a reference can name another key by now.
is_as_planned() {
	[[ ! ${drift[$1]} ]] || refuse "${drift[$1]}" || return
	[[ ${key_kind[source $1]} ]] || refuse 'the source has no such key. Run localhsm plan again'
}

# key_finding REF WHAT: a key of the plan is gone or has changed.
key_finding() {
	! looks_temporary plan "$1" && [[ ! ${planned[waived $1]} ]] || return 0
	drift[$1]="the key $2. Run localhsm plan again"
	finding Warning "These keys are not as in the plan, and do not move. $PLAN_AGAIN." \
		"$1 ${shown_label[$1]} $2"
}

# new_key REF LABEL [OWNER]
new_key() {
	local level=Stop step='or give --allow-new-keys'
	[[ ! ${result[$1]} ]] || return 0
	if [[ $kind == in-place ]]; then
		! $allows_new_keys || level=''
	elif leave_key_store "$1" "\"${2//%20/ }\"" || { [[ $kind == *clone ]] && $has_begun && is_in_clone "$1" "$3"; }; then
		return 0
	elif [[ ${planned[unlisted $3]} && $3 != kmsuser ]] && ! is_excused "$3"; then
		step="because the plan lacked the list of $3"
	elif $allows_new_keys; then
		level=Warning step='to move them later'
	fi
	new_keys+=("$1")
	result[$1]=left detail[$1]='not in the plan' shown_label[$1]=\"${2//%20/ }\"
	csv_cells[$1]="\"${2//%22/%22%22}\",\"$3\",\"\""
	[[ $2 != @(%3D|%2B|-|%40|%09|%0D)* ]] || csv_cells[$1]=\"\'${csv_cells[$1]:1}
	! $has_migrated || return 0
	[[ $level == Stop ]] || override --allow-new-keys 'the source has keys that are not in the plan.'
	[[ ! $level ]] || finding "$level" "The source has new keys that are not in the plan. $PLAN_AGAIN, $step." \
		"$1 ${shown_label[$1]}${3:+ of $3}"
}

# is_transport_key SIDE REF: it names those of other runbooks.
is_transport_key() {
	local text='temporary key of another runbook, and may be trusted. Delete it, unless that runbook is at work.'
	looks_temporary "$1" "$2" || return 1
	! is_temporary "$1" "$2" || return 0
	finding Warning "Each of these is a $text" "$2 of $owner on the $1"
	fail_run "Key $2 of $owner on the $1 is a $text"
}

# has_split_label REF: a list shows "inconsistent" if the HSMs disagree about a label, but no search finds that word.
has_split_label() {
	local answer page=''
	! run_cli "source $owner" key list --filter attr.label=inconsistent --max-items "$PAGE_SIZE" ||
		[[ $answer != *\"$1\"* ]]
}

# check_key REF: compares a key of $owner on the source with the plan. What the plan does not know reads none or null.
check_key() {
	local now="source $1" old="plan $1" material=${key_material[plan $1]/#none/*} differences
	! is_transport_key source "$1" || return 0
	owner_of[$1]=$owner
	if [[ ${key_state[$now]} != whole ]] || { [[ ${key_label[$now]} == inconsistent ]] && has_split_label "$1"; }; then
		disagreement source "key $1 \"${key_label[$now]//%20/ }\" of $owner"
		drift[$1]='the HSMs of the source disagree about the key'
	fi
	[[ ${key_kind[$old]} ]] || { new_key "$1" "${key_label[$now]}" "$owner"; return; }
	find_differences "${key_settings[$old]} ${key_origin[$old]}" "${key_settings[$now]} ${key_origin[$now]}"
	[[ ${key_kind[$old]} == @(' '|"${key_kind[$now]}") ]] || differences+=' type'
	[[ ${key_label[$old]} == "${key_label[$now]}" ]] || differences+=' label'
	# shellcheck disable=SC2053 # a pattern
	! $compares_material || [[ ! $material || ${key_material[$now]} == ${material/%null/*} ]] ||
		differences+=' material'
	# The waiver of a key that cannot move does not cover another key with its reference.
	[[ $kind == @(in-place|*clone) || ${route[$1]:-stays} != @(rotate|stays) || ${planned[waived $1]} ||
		$differences != *@(type|material)* ]] || $allows_new_keys ||
		lack "These references name other keys now. $PLAN_AGAIN." "$1"
	[[ ! $differences ]] || key_finding "$1" "has changed in: ${differences# }"
}

# check_keys_of USER: lists the user's keys on the source, and compares them with the plan.
check_keys_of() {
	local owner=$1 ref known=${list_digest[source $1]}
	list_keys source "$1" || return
	[[ ${list_digest[source $1]} != "$known" ]] || return 0
	for ref in "${listed[@]}"; do
		check_key "$ref"
	done
	for ref in ${all_keys_of[$1]}; do
		[[ ${key_kind[source $ref]} ]] || key_finding "$ref" 'is gone'
	done
}

# check_unlisted_keys USER...: that an admin's list has every key is a guess, so it never counts as a check.
check_unlisted_keys() {
	local user ref is_narrow=false
	for ref in "${!seen_label[@]}"; do # public and shared keys in the lists of other users
		[[ ${key_kind[source $ref]}${key_kind[plan $ref]} ]] || new_key "$ref" "${seen_label[$ref]}"
	done
	[[ ${admin[source]} ]] && { [[ $* ]] || ! $has_begun; } || return 0
	list_keys source "${admin[source]}" || { finding 'Not checked' "$cause. Try again."; return; }
	for ref in "${listed[@]}"; do
		[[ ! ${key_kind[source $ref]}${key_kind[plan $ref]} ]] || continue
		user=${key_label[source-brief $ref]}
		if [[ $user == "$TAG"-* ]] && has_word "$*" "${user#"$TAG"-}"; then
			leftovers[source ${user#"$TAG"-}]='an earlier run has left them'
		else
			new_key "$ref" "$user"
		fi
	done
	[[ $* || ${all_keys_of[-]} ]] || return 0
	for user in ${usernames[source]}; do
		for ref in ${list_references[source $user]}; do
			[[ ${key_kind[source-brief $ref]} ]] || is_narrow=true
		done
	done
	for user in "$@" -; do
		for ref in ${all_keys_of[$user]}; do
			[[ ! ${key_kind[source $ref]} ]] || continue
			[[ ${key_kind[source-brief $ref]} ]] || { $is_narrow || key_finding "$ref" 'is gone'; continue; }
			[[ ${key_label[source-brief $ref]} == "${key_label[plan $ref]}" ]] ||
				key_finding "$ref" 'has changed in: label'
		done
	done
}
