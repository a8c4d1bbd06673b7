### The lists that a run saves for localhsm verify

# collect gets only the passwords that have worked.
collect_side() {
	local user key options=(${cluster_option[$1]} --region "${region[$1]}" --credentials /dev/stdin)
	[[ $kind != kms ]] || options+=(--kms "${region[destination]}")
	mkdir "$work/$1" || return
	for user in ${usernames[$1]}; do
		[[ ${login_style[$1 $user]} ]] || continue
		printf '%s\n' "${role[$1 $user]} ${pin[$1 $user]}"
		! find_signing_key "$1" "$user" || ln -s "$(realpath -- "$key")" "$work/$1/$user.pem"
	done | LC_ALL=$user_locale SIGNING_KEY_PASS_PHRASE=$pass_phrases \
		sh "$directory/collect" "${options[@]}" --signing-keys "$work/$1" "$lists/$1" >"$work/$1.log" 2>&1
}

# save_lists COMMAND: runs it meanwhile. The lists of each run go to a new directory.
save_lists() {
	local side user
	local -A process
	for user in ${usernames[destination]}; do
		check_login destination "$user"
	done
	close_sessions
	choose_directory "lists-$mode"
	lists=$value
	say "Saving the lists of both sides in $lists"
	for side in source $other_side; do
		collect_side "$side" &
		process[$side]=$!
	done
	"$1"
	for side in source $other_side; do
		wait "${process[$side]}" || check_gaps "$side"
	done
	check_refusals
	[[ ! $other_side ]] || check_labels
	[[ $kind != kms ]] || check_kms_keys_again
	report_lacks
}
