### Replicating keys to a clone [clone]

routes+=(clone)

# replicate_key REF LOGIN VIEW: an admin's list does not show whether every HSM has the key.
replicate_key() {
	[[ ${key_kind[source$3 $1]} && ! ${drift[$1]} ]] || is_as_planned "$1" || return
	[[ ! ${key_kind[destination$3 $1]} || ${key_state[destination$3 $1]} == partial ||
		( $3 && ${route[$1]} == replicate ) ]] || return 0
	submit take_doubt "$1" "$2" key replicate --filter "key-reference=$1" "${both_clusters[@]}"
}

# prove_presence REF WHY: all that an admin can see.
prove_presence() {
	[[ ! ${doubt[$1]} ]] || refuse "${doubt[$1]}" || return
	[[ ${key_kind[destination-brief $1]} && ${key_label[destination-brief $1]} == "${key_label[plan $1]}" ]] ||
		refuse 'the destination has no key with this reference and label' || return
	new_reference[$1]=$1
	[[ ${obstacle[source $owner]}${obstacle[destination $owner]} != *'the login failed'* ]] || refuse "$2" || return
	proof[$1]='reference and label only'
	record "$1" moved "$2"
}

clone_keys_of_owner() {
	local why login="source ${admin[source]},destination ${admin[destination]}"
	if can_log_in source "$owner" && check_login destination "$owner"; then
		refresh_keys && list_keys destination "$owner" || return
		each_key keep_earlier_copy
		in_parts 100 each_key replicate_key "source $owner,destination $owner" ''
		$dry_run || { await_keys && each_key prove_clone; }
	else
		why=$cause
		{ list_keys source "${admin[source]}" && list_keys destination "${admin[destination]}"; } ||
			refuse "$why, and $cause" || return
		# No list will show whether an HSM has missed the command, so it is given twice.
		in_parts 50 each_key replicate_key "$login" -brief
		$dry_run || in_parts 50 each_key replicate_key "$login" -brief
		$dry_run || { list_keys destination "${admin[destination]}" && reaches_every_hsm destination &&
			each_key prove_presence "$why"; }
	fi
}

# check_unseen_on_clone REF: of a key that the plan knows only by its reference and label.
check_unseen_on_clone() {
	local user=${admin[destination]}
	[[ ! ${owner_of[$1]} ]] || ! can_log_in destination "${owner_of[$1]}" || user=${owner_of[$1]}
	[[ ${is_found[last list of $user]} ]] || list_keys destination "$user" || return
	is_found[last list of $user]=true
	if [[ ${role[destination $user]} == admin ]]; then
		[[ ${key_kind[destination-brief $1]} && ${key_label[destination-brief $1]} == "${key_label[plan $1]}" ]] ||
			refuse 'the clone has no key with this reference and label'
	else
		prove_clone "$1"
	fi
}
