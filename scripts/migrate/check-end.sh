### The destination at the end of a run [clone cluster]

# Prints the planned keys under whose label and class their owner or a sharee finds more keys than on the source.
readonly LABEL_CLASHES='
	def searches($name; $class; $users): if $class == "public-key" then "" else $users[] | ascii_downcase end
		| [$name, $class, .] | tojson;
	def found: [.data.matched_keys[] | select(."key-info")
		| [."key-info" | ."key-owners"[], ."shared-users"[] | .username] as $users
		| searches(.attributes.label; .attributes.class; $users)] | group_by(.) | map({(.[0]): length}) | add // {};
	[inputs] as $files | ($files[1] | found) as $before | ($files[2] | found) as $after
	| $files[0].keys[] | select(.route != "undecided")
	| select((.route != "rotate" and .route != "stays") or ((.waiver | not) and (."destination-reference" // ."may-be-same-as")))
	| (."new-label" // .label) as $name | select($name != "")
	| select(any(searches($name; .class; [.owner] + .sharees); ($after[.] // 0) > ($before[.] // 1)))."key-reference"'

# If the destination has only the copies, each label finds what it found before.
check_labels() {
	local ref copies=0 from=$lists/source/${cluster_id[source]} to=$lists/destination/${cluster_id[destination]}
	[[ -d $from ]] || from=$lists/source/cluster
	[[ -f $from/keys.json && -f $to/keys.json ]] || return 0 # That is a gap.
	for ref in "${references[@]}"; do
		[[ ${result[$ref]} != moved ]] || copies=$((copies + 1))
	done
	(($(grep -c '^ *"key-reference":' "$to/keys.json") > copies)) || return 0
	jq -rn "$LABEL_CLASHES" "$plan" "$from/keys.json" "$to/keys.json" >"$work/clashes" 2>"$work/errors" ||
		{ explain_failure; fail_run "The labels could not be checked: $cause."; }
	while read -r ref; do
		lack 'These labels find more keys on the destination than on the source. Rename or delete the other keys.' \
			"$ref ${shown_label[$ref]}"
	done <"$work/clashes"
}

# compare_with_plan REF NEW_REF: sets $differences.
compare_with_plan() {
	find_differences "${key_settings[plan $1]} whole" "${key_settings[destination $2]} ${key_state[destination $2]}"
	[[ ${key_label[destination $2]} == "${key_label[plan $1]:-${key_label[destination $2]}}" ]] || differences+=' label'
}

# keep_earlier_copy REF: a copy that an earlier run has made stays good when the source loses the key.
keep_earlier_copy() {
	local new=$1 differences
	[[ ${route[$1]} == @(restore|replicate) ]] || new=${saved_proof[$1]:+${saved_reference[$1]}}
	[[ ${drift[$1]} == 'the key is gone'* && ${key_kind[destination $new]} == "${key_kind[plan $1]}" ]] || return 0
	compare_with_plan "$1" "$new"
	[[ $differences ]] || { claim "$1" "$new" && keep_key "$1"; }
}

# A final reason explains why a key is absent, but not why its copy differs.
check_earlier_copies() {
	local pair differences
	for pair in ${planned[copies]}; do
		# A namesake that an HSM has generated is a replacement, and no copy.
		[[ ${key_kind[destination ${pair#*:}]} && ${key_origin[destination ${pair#*:}]} != local=true* ]] || continue
		compare_with_plan "${pair%:*}" "${pair#*:}"
		[[ ! $differences ]] ||
			lack 'These keys cannot move, and their earlier copies differ. Change or delete those.' \
				"${pair#*:} ${shown_label[${pair%:*}]}: ${differences/whole/coverage}"
	done
}

check_destination_users() {
	local user there text='These users are not on the destination as planned.'
	for user in "${users[@]}"; do
		[[ ${user_route[$user]} != @(stays|undecided) && ! ${planned[waived $user]} ]] || continue
		there="destination $user"
		if [[ "${is_whole[$there]} ${role[$there]}" != "true ${user_role[$user]}" ]]; then
			lack "$text" "$user is missing, or not on every HSM: ${user_failure[create $user]:-run localhsm plan again}"
		elif [[ ${is_locked[$there]} == true && ${is_locked[source $user]} == false ]]; then
			lack "$text" "$user is locked. An admin unlocks it with user change-password"
		elif [[ $kind:${user_route[$user]} == @(*:restore|*:replicate|*clone:exists) &&
			${user_protection[$user]} != "${has_mfa[$there]} ${is_registered[$there]}" ]]; then
			lack "$text" "$user has another second factor or registration for quorum"
		fi
	done
	$allows_new_keys || for user in $(users_of source admin) $(users_of source crypto-user); do
		[[ ${user_role[$user]} == "${role[source $user]}" || ( $user == kmsuser && $kind != *clone ) ||
			"${is_whole[destination $user]} ${role[destination $user]}" == "true ${role[source $user]}" ]] ||
			lack "These users are newer than the plan. $PLAN_AGAIN, or give --allow-new-keys." "$user"
	done
}

# Sets $copies. At the end: whether $pages show $owner's keys as the last parsed list of $name did, without its temporary
# keys. Then they need no parsing. A list in another layout never counts as the same.
has_same_copies() {
	((${#pages[@]} > 0)) && copies=$(awk -v label="\"label\": \"$TAG-" -v user="\"$owner\"" -v is_end="${lists:+1}" '
		/^      [{]$/ { key = ""; is_own = 0; next }
		/^      [}],?$/ { if (is_own && (is_end || !index(key, label))) printf "%s", key; count += is_own; next }
		/"username"/ && index(tolower($0), user) { is_own = 1 }
		/^       / { key = key $0 "\n"; next }
		/key-reference/ { exit 1 }
		END { if (!count) exit 1 }' "${pages[@]}" | sha256sum) || copies=''
	[[ $lists && $copies && $copies == "${copies_digest[$name]}" ]]
}

# check_copy_again REF NEW_REF: somebody may have changed it while the other keys moved.
check_copy_again() {
	local differences
	[[ ${key_kind[destination $2]} ]] || { record "$1" failed "$2 has left the destination"; return; }
	compare_with_plan "$1" "$2"
	[[ ! $differences ]] || record "$1" failed "$2 has changed on the destination, in: ${differences/whole/coverage}"
}

# is_in_clone REF OWNER: a backup also carries a key that is newer than the plan.
is_in_clone() {
	local ours="source $1" theirs="destination $1"
	[[ $2 && ${usernames[destination]} ]] && list_keys destination "$2" "key-reference=$1" &&
		[[ ${key_kind[$theirs]} && ${key_label[$ours]} == "${key_label[$theirs]}" &&
			${key_material[$ours]} == "${key_material[$theirs]}" && ${key_settings[$ours]} == "${key_settings[$theirs]}" ]]
}

check_destination_again() {
	local ref user
	list_users destination || finding Stop "cloudhsm-cli cannot reach the destination: $cause. Run again."
	check_agreement destination
	check_destination_users
	check_earlier_copies
	for user in $(users_of destination crypto-user); do
		[[ ${keys_of[$user]} ]] && can_log_in destination "$user" || continue
		list_keys destination "$user" || { finding Stop "A list has failed: $cause. Fix that."; continue; }
		for ref in ${keys_of[$user]}; do
			[[ ${result[$ref]} != moved ]] || check_copy_again "$ref" "${new_reference[$ref]}"
		done
	done
}
