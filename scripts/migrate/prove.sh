### Proving a copy, and giving it its last attributes [clone cluster]

# Asks for what the lists do not show: a signature, if the key may sign, or the witness.
ask_for_proof() {
	local new=${new_reference[$1]}
	is_everywhere "$new" || return
	looks_like "$1" "$new" || refuse "$new on the destination has another type, label or material" || return
	case ${key_kind[source $1]} in
	*private-key) ask_for_signature "$1" ;;
	generic-secret*)
		if was_proved_with_approvals "$1"; then
			proof[$1]='witness in an earlier run'
		else
			witness "$1" source "$1" && witness "$1" destination "$new"
		fi
		;;
	esac
}

prove_material() {
	local new=${new_reference[$1]}
	case ${proof[$1]:-${key_kind[source $1]}} in
	*private-key | *public-key) proof[$1]='public key' ;;
	generic-secret*)
		[[ ${witnessed[source $1]} == "${witnessed[destination $new]}" ]] ||
			refuse "$new on the destination has other material" || return
		proof[$1]=witness
		;;
	*secret-key)
		[[ ${key_material[source $1]} != none* ]] || refuse 'the key has no check value' || return
		proof[$1]='check value'
		;;
	esac
	doubt[$1]=''
	save_key "$1" "${proof[$1]}"
}

prove_keys() {
	each_key ask_for_proof
	verify_together
	each_key verify_signature
	each_key prove_material
}

# lock_down REF NAME VALUE [LAST]: sets the attribute unless every HSM shows it. A refusal by all is final.
lock_down() {
	[[ ${key_settings[source $1]} == *" $2=$3 "* ]] || return 0
	local new=${new_reference[$1]} words
	! has_setting destination "$new" "$2=$3" || { doubt[$1]='' && return; }
	[[ ! $4 ]] || refuse "not every HSM of the destination shows $2=$3 for $new. Run the script again" || return
	[[ ! ${doubt[$1]} ]] || has_setting destination "$new" "$2=inconsistent" || refuse "${doubt[$1]}" || return
	unfinished=$1 words=(key set-attribute --filter "key-reference=$new" --name "$2" --value "$3")
	if [[ $2 == trusted ]]; then
		submit take_doubt "$1" "destination ${admin[destination]}" "${words[@]}"
	else
		manage_key take_doubt "$1" destination "$new" --approval "${words[@]}"
	fi
}

# lock_down_keys NAME VALUE: fails while it finds work.
lock_down_keys() {
	local ref all=("${batch[@]}") batch=()
	for ref in "${all[@]}"; do
		[[ ${key_settings[source $ref]} != *" $1=$2 "* ]] || batch+=("$ref")
	done
	$dry_run || [[ ! $unfinished ]] || list_destination || return
	unfinished=''
	each_key lock_down "$@"
	[[ ! $unfinished ]] || refuse "key $unfinished is not $1=$2 on every HSM"
}

compare_settings() {
	local new=${new_reference[$1]} differences
	is_everywhere "$new" || return
	find_differences "${key_settings[source $1]} whole" \
		"${key_settings[destination $new]} ${key_state[destination $new]}"
	[[ ! $differences ]] || refuse "$new on the destination differs in: ${differences/%whole/coverage}" || return
	record "$1" moved
}
