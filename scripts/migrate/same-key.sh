### Proving a key that keeps its reference [in-place clone]

# The owner's lists must be equal in everything.
prove_clone() {
	local old="source $1" new="destination $1" differences
	is_as_planned "$1" || return
	[[ ${key_kind[$new]} || ! ${doubt[$1]} ]] || refuse "${doubt[$1]}" || return
	is_everywhere "$1" || return
	find_differences "${key_settings[$old]} ${key_origin[$old]} whole" \
		"${key_settings[$new]} ${key_origin[$new]} ${key_state[$new]}"
	looks_like "$1" "$1" || differences+="${differences:+ }type, label or material"
	[[ ! $differences ]] || refuse "the key differs on the destination, and replication carries no changes:" \
		"${differences/whole/coverage}" || return
	new_reference[$1]=$1 proof[$1]='equal lists'
	! $is_resumed_in_place || [[ ${key_settings[plan $1]} != encrypt=null* ]] || proof[$1]='reference and label only'
	record "$1" moved
}
