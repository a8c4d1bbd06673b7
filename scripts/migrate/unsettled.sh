### What the plan has not settled [clone cluster kms]

# The preflight says beforehand what the end of the run will say.
warn_of_undecided() {
	local ref user text='The plan leaves these undecided, so the migration will not be complete. Its reasons say why.'
	for ref in ${planned[undecided]}; do
		looks_temporary plan "$ref" || finding Warning "$text" "key $ref ${shown_label[$ref]}"
	done
	for user in "${users[@]}"; do
		[[ ${user_route[$user]} != undecided ]] || finding Warning "$text" "the user $user"
	done
}

# is_of_key_store REF: all other users have listed their keys, so the rest is that of kmsuser.
is_of_key_store() {
	[[ ${owner_of[$1]:-${unlisted_users[*]}} == kmsuser ]]
}

# leave_key_store REF LABEL: succeeds if the key is one of a key store, and that cannot move.
leave_key_store() {
	[[ $kind != *clone ]] && is_of_key_store "$1" || return
	note "Key $1 $2 belongs to a key store of KMS, which can move only to a clone."
}

check_unsettled() {
	local ref user text='The plan leaves these undecided. Remove the cause, then plan and run again, or waive them'
	for ref in ${planned[undecided]}; do
		[[ ${drift[$ref]} == 'the key is gone'* ]] || looks_temporary plan "$ref" ||
			lack "$text with localhsm plan --leave-key." "key $ref ${shown_label[$ref]}: ${detail[$ref]}"
	done
	for user in "${users[@]}"; do
		[[ ${user_route[$user]} != undecided ]] || lack "$text with localhsm plan --leave-user." "$user"
	done
	for ref in ${planned[unseen]}; do
		[[ ${key_kind[source $ref]}${key_kind[source-brief $ref]} ]] && ! looks_temporary source "$ref" || continue
		if [[ $kind == *clone ]]; then
			check_unseen_on_clone "$ref" ||
				lack 'The plan could not see these keys, and the clone lacks them. Have an admin run key replicate.' \
					"$ref ${shown_label[$ref]}: $cause"
		elif ! leave_key_store "$ref" "${shown_label[$ref]}"; then
			lack "The plan could not see these keys. $PLAN_AGAIN, with the passwords of their owners." \
				"$ref ${shown_label[$ref]}"
		fi
	done
}
