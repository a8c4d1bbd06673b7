### Keys that the destination has already [clone cluster]

claim() {
	new_reference[$1]=$2 claimed_by[$2]=$1
}

# The material is left to the proof: a copy that shows it in another way must not be made twice.
recognize_by_progress() {
	local new=${saved_reference[$1]}
	[[ $new && ! ${claimed_by[$new]}${new_reference[$1]} ]] && identify source "$1" || return 0
	[[ $value != "${key_kind[destination $new]}|${key_label[destination $new]}|"* ]] || claim "$1" "$new"
}

# recognize REF TOLERATED: looks for a copy whose settings differ at most in those that match the pattern.
# A check value has only 24 bits, so a secret key must also pass the witness.
recognize() {
	local candidate differences
	[[ ! ${new_reference[$1]} ]] || return 0
	identify source "$1"
	for candidate in ${lookalikes[$value]}; do
		[[ ! ${claimed_by[$candidate]} ]] || continue
		find_differences "${key_settings[source $1]}" "${key_settings[destination $candidate]}"
		[[ $differences =~ ^($2| )*$ ]] || continue
		if [[ ${key_kind[source $1]} == *secret-key ]] && has_setting destination "$candidate" extractable=true; then
			{ witness "$1" source "$1" && witness "$1" destination "$candidate"; } ||
				refuse "cannot tell whether $candidate on the destination is this key: $cause" || return
			flush
			[[ ${result[$1]} == pending ]] || return 0
			[[ ${witnessed[source $1]} == "${witnessed[destination $candidate]}" ]] || continue
		elif [[ ${key_kind[source $1]} == generic-secret* ]]; then
			[[ $2 == '.' ]] || continue
			refuse "cannot tell whether $candidate on the destination is this key: it is not extractable." \
				'If it is another key, give it another label'
			return
		fi
		[[ $2 != '.' ]] ||
			refuse "the destination has this key as $candidate, but it differs in: $differences." \
				"Change or delete it there" || return
		claim "$1" "$candidate"
		save_key "$1"
		return
	done
}

# Finds the keys that are there already: exact copies, then unfinished ones, and last those with other settings.
recognize_keys() {
	local -A lookalikes
	local ref
	each_key recognize_by_progress
	for ref in "${listed[@]}"; do
		[[ ${claimed_by[$ref]} ]] || is_temporary destination "$ref" ||
			{ identify destination "$ref" && lookalikes[$value]+=" $ref"; }
	done
	((${#lookalikes[@]} > 0)) || return 0
	each_key recognize ' '
	each_key recognize 'trusted|destroyable|modifiable'
	each_key recognize '.'
}
