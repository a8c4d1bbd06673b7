### Whether the migration is complete, by what the run knows. localhsm verify judges the lists alike

# lack TEXT SUBJECT: something that is neither done nor waived. TEXT ends with the next step.
lack() {
	[[ ${lacking[$1]} ]] || lacks+=("$1")
	lacking[$1]+=$2$'\n'
}

report_lacks() {
	local text subjects more
	for text in "${lacks[@]}"; do
		mapfile -t subjects < <(printf '%s' "${lacking[$text]}")
		((${#subjects[@]} > 10)) && more=$'\n'"    and $((${#subjects[@]} - 10)) more" || more=''
		fail_run "$text$(printf '\n    %s' "${subjects[@]:0:10}")$more"
	done
}

# is_excused USER: whether the migration can be complete without this user's list.
is_excused() {
	[[ ${planned[waived $1]} || ( $kind == in-place && ! ${user_role[$1]} ) ]]
}

# check_gaps SIDE: of a run of collect that has failed. Only an admin sees the keys of a connected key store.
check_gaps() {
	local user reason has_entries=false text="The lists of the $1 have gaps. Close them, and run the script again."
	while IFS='|' read -r user reason; do
		has_entries=true
		if [[ $user == kmsuser ]]; then
			[[ $kind != @(*clone|in-place) || ${admin[$1]} ]] || lack "$text" 'no admin has listed the keys of kmsuser'
		elif [[ ! $user ]] || ! is_excused "$user"; then
			lack "$text" "${reason//[^[:print:]]/?}"
		fi
	done < <(jq -r '."collect-gaps"[] | "\(."keys-of" // "" | ascii_downcase)|\(.reason)"' \
		"$lists/$1/gaps.json" 2>/dev/null)
	$has_entries || lack "$text" "$(tail -n 1 "$work/$1.log" | tr -cd '[:print:]')"
}

# No list shows a password, and collect gets none that has failed. So the run adds each refusal to the lists as a gap.
check_refusals() {
	local side user entries=''
	for side in source $other_side; do
		for user in ${usernames[$side]}; do
			[[ ${obstacle[$side $user]} == 'the login failed'* ]] && ! is_excused "$user" || continue
			lack 'These users cannot log in with their lines of the credentials.' \
				"$user on the $side: ${obstacle[$side $user]}"
			entries+=",{\"cluster-id\": \"${cluster_id[$side]}\", \"reason\": \"the login of $user failed in the run\"}"
		done
	done
	[[ ! $entries ]] || printf '{"collect-gaps": [%s]}\n' "${entries#,}" >"$lists/logins.json"
}
