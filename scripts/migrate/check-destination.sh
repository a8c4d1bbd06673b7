### Checking the destination [clone cluster]

# A key that looks like one of the source is the work of an earlier run. It counts down $incoming.
check_destination_keys() {
	local owner=$1 ref
	local -A expected
	list_keys destination "$owner" || { finding Stop "A list has failed: $cause. Fix that."; return; }
	for ref in ${list_references[source $owner]}; do
		identify source "$ref" && expected[$value]=true
	done
	for ref in "${listed[@]}"; do
		identify destination "$ref"
		if is_transport_key destination "$ref"; then
			continue
		elif [[ ${expected[$value]} || ( $kind == *clone && ${key_kind[plan $ref]} ) ]]; then
			incoming=$((incoming - 1))
		elif [[ ${key_state[destination $ref]} != whole ]]; then
			disagreement destination "key $ref of $owner"
		elif [[ ! ${planned[key $ref]}${saved_original[$ref]} ]]; then
			finding Warning 'The destination has keys that are not in the plan. Check their origin and labels.' \
				"$ref \"${key_label[destination $ref]//%20/ }\" of $owner"
		fi
	done
}

check_destination_contents() {
	local user incoming=$((moving_keys + 3)) capacity=16666
	check_agreement destination
	service_quorum destination user
	user_quorum=$value
	for user in "${users[@]}"; do
		[[ ${user_route[$user]} != exists || ${role[destination $user]} == "${user_role[$user]}" ]] ||
			finding Warning 'These users have left the destination. Run localhsm plan again.' "$user"
		! is_missing "$user" || planned[destination admin]=needed
	done
	for user in $(users_of destination admin) $(users_of destination crypto-user); do
		[[ ${user_role[$user]} ]] || has_word "admin ${planned[users]}" "$user" ||
			finding Warning 'The destination has users that are not in the plan. Check who has made them.' "$user"
		if [[ ${role[destination $user]} == admin ]]; then
			[[ ! ${password[destination $user admin]} ]] || check_login destination "$user" || is_missing "$user" ||
				finding Warning 'These admins cannot log in.' "$cause"
		elif check_login destination "$user"; then
			check_destination_keys "$user"
		elif ! is_missing "$user" && [[ ${keys_of[$user]}${password[destination $user crypto-user]} ]]; then
			login_finding destination "$user"
		fi
	done
	check_admin destination
	[[ ${cluster[destination type]} != hsm1.medium ]] || capacity=3300
	! list_keys destination "${admin[destination]}" || ((incoming <= 3 || ${#listed[@]} + incoming <= capacity)) ||
		finding Warning "The destination has ${#listed[@]} keys, and no room for $incoming more. Delete some."
}

# check_quota SIDE NAME DEFAULT NEEDED: NAME is clusters or hsms, and NEEDED includes those that exist.
check_quota() {
	local level=Stop quota
	if [[ $mode == rehearsal ]]; then
		quota=$(localhsm status </dev/null | jq -r ".data.settings.\"quota-$2\" // $3")
	elif query_aws ".Quotas[] | select(.QuotaName | ascii_downcase | startswith(\"$2 per aws region\")).Value" \
		"$1" service-quotas list-service-quotas --service-code cloudhsm; then
		quota=$answer
	fi
	[[ ${quota%.*} =~ ^[0-9]+$ ]] || level=Warning quota=$3
	(($4 <= ${quota%.*})) || finding "$level" "${region[$1]} needs a quota of $4 ${2/hsms/HSMs}, and has $quota$(
		[[ $level == Stop ]] || echo ' by default'). Raise it with Service Quotas, or here with localhsm set quota-$2."
}

# check_client_for SIDE: the run will add the destination to the client, with the CA that has signed this side.
check_client_for() {
	local ca=${ca_cert:-${client_config%/*}/customerCA.crt} level=${ca_cert:+Warning}
	[[ $configure && ( ! -e $client_config || -w $client_config && -w ${client_config%/*} ) ]] ||
		finding Stop "configure-cli must add the destination to $client_config. Run as a user who can write there."
	[[ $kind != new-cluster && ${cluster[$1 certificate]} && ( $ca_cert || -r $client_config ) ]] || return 0
	! { decode "${cluster[$1 certificate]}" "$work/cluster.crt" &&
		run_openssl verify -CAfile "$ca" "$work/cluster.crt" >"$work/output"; } || return 0
	if [[ ! -r $ca ]]; then
		finding "${level:-Stop}" "Cannot read $ca. Give the CA of the $1 with --ca-cert."
	elif [[ $(<"$work/errors")$(<"$work/output") == *'depth lookup'* ]]; then
		finding "${level:-Stop}" "$ca has not signed the $1's certificate, or has expired. Give its CA with --ca-cert."
	else
		finding 'Not checked' "Whether $ca has signed the $1's certificate. openssl says: $cause."
	fi
}

check_new_destination() {
	local clusters hsms own_hsms extra=0
	find_new_cluster || { finding Stop "Cannot list the clusters in ${region[destination]}: $cause."; return; }
	[[ $subnets || $mode == real ]] || subnets=${planned[subnets]}
	[[ $subnets || ${region[destination]} != "${region[source]}" ]] || subnets=${cluster[source subnets]}
	if [[ ! $subnets && ! ${cluster_id[destination]} ]]; then
		$is_preflight || usage_error "give --subnet-ids: the new cluster is in ${region[destination]}"
		finding Stop "The new cluster is in ${region[destination]}. Give --subnet-ids."
	fi
	((hsm_count >= 2)) || finding Stop 'The plan has fewer than two HSMs, but a key must be on two. Give --hsms.'
	[[ ${cluster_id[destination]} ]] || check_quota destination clusters 4 $((clusters + 1))
	[[ $(saved extra-hsm) && ${region[source]} == "${region[destination]}" ]] && find_extra_hsm && extra=1
	((own_hsms >= hsm_count)) || check_quota destination hsms 6 $((hsms - extra - own_hsms + hsm_count))
	if [[ $kind == new-cluster ]]; then
		check_ca
		check_first_admin
	fi
	[[ ${cluster_id[destination]} && $(client_option destination cluster_id) ]] || check_client_for source
	if [[ ${cluster_id[destination]} ]]; then
		load_saved_keys
		! { ((own_hsms >= hsm_count)) && try_describe destination && [[ ${cluster[destination state]} == ACTIVE &&
			${cluster[destination hsms]} != *_IN_PROGRESS* ]] && reaches_destination; } || check_destination_contents
	elif [[ $kind == new-cluster ]]; then
		return
	elif [[ $given_backup ]]; then
		call_aws source cloudhsmv2 describe-backups --filters "clusterIds=${cluster_id[source]},states=READY" \
			--query 'Backups[].BackupId' && has_word "${answer//[[:space:]]/ }" "$given_backup" ||
			finding Stop "$given_backup is not a ready backup of the source. Give another."
	elif [[ ! ${planned[zone]} ]]; then
		finding Stop 'The plan adds no HSM to the source, so nothing causes a backup. Give --backup-id.'
	elif [[ ! -f $state/old-backups ]] &&
		query_aws '[.Clusters[].Hsms[]?] | length' source cloudhsmv2 describe-clusters; then
		check_quota source hsms 6 $((answer + 1))
	fi
}

check_existing_destination() {
	[[ ${cluster_id[destination]} != "${cluster_id[source]}" ]] || usage_error 'the destination is the source'
	check_cluster destination || return
	[[ $kind != clone || ${cluster[destination certificate]} == "${cluster[source certificate]}" ]] ||
		finding Stop "${cluster_id[destination]} is not a clone of the source: their certificates differ. Give another."
	load_saved_keys
	if reaches_destination; then
		check_destination_contents
	elif [[ $(client_option destination cluster_id) ]]; then
		finding Stop "cloudhsm-cli cannot reach the destination: $cause. $(network_advice)"
	else
		finding 'Not checked' 'The users and keys of the destination. A run adds it to the client, and checks them.'
		check_client_for destination
	fi
}

check_planned_users() {
	local user
	for user in "${users[@]}"; do
		[[ $kind == new-cluster && $user != admin || $kind == @(clone|cluster) && ${usernames[destination]} ]] &&
			is_missing "$user" || continue
		can_bring "$user" || finding Warning 'These users cannot be made. The keys that they own or share will fail.' \
			"$user: $cause"
	done
}

check_destination() {
	[[ $kind != *clone ]] || find_source_certificates
	check_curves
	if [[ $kind == new-* ]]; then check_new_destination; else check_existing_destination; fi
}

# The rest of the preflight, for a destination that the client did not know. It changes only this host.
check_added_destination() {
	configure_change
	$dry_run || { check_destination_contents; check_planned_work; judge_findings; }
}
