### A new cluster [clone cluster]

planned_calls+=('new-* cloudhsmv2 create-hsm --cluster-id ID --availability-zone ZONE --ip-address ADDRESS')

# add_hsms COUNT: fills the destination up, zone by zone.
add_hsms() {
	local hsms zones=(${cluster[destination zones]:-ZONE})
	while hsms=(${cluster[destination hsms]}) && ((${#hsms[@]} < $1)); do
		aws_change destination cloudhsmv2 create-hsm --cluster-id "${cluster_id[destination]}" \
			--availability-zone "${zones[${#hsms[@]} % ${#zones[@]}]}" --query Hsm.HsmId ||
			die "cannot add an HSM to ${cluster_id[destination]}: $cause. Fix that," \
				"and run the script again"
		! $dry_run || cluster[destination hsms]+=' NEW-ID'
		wait_until "$answer is active" 60 is_settled destination "$answer,ACTIVE"
	done
}

# Looks for the cluster of an earlier run by its tag. Sets $clusters and $hsms of its region, and $own_hsms.
find_new_cluster() {
	local found
	query_aws '[.Clusters[] | select(.State | startswith("DELETE") | not)] | map(select(is_ours)) as $ours
		| "\(length) \([.[].Hsms[]?] | length) \([$ours[].Hsms[]?] | length) \($ours | map(.ClusterId) | join(" "))"' \
		destination cloudhsmv2 describe-clusters || return
	read -r clusters hsms own_hsms found < <(echo "$answer")
	[[ $found != *' '* ]] ||
		refuse "several have the tag $TAG=$marker: $found. Choose one with --destination-cluster-id" || return
	cluster_id[destination]=$found cluster_option[destination]="--cluster-id $found"
}

planned_calls+=('new-* cloudhsmv2 create-cluster --hsm-type hsm2m.medium --subnet-ids ID --source-backup-id ID
	--backup-retention-policy Type=DAYS,Value=7 --mode FIPS --network-type IPV4 --tag-list Key=KEY,Value=VALUE')

create_cluster() {
	local backup='' options tags
	[[ $kind != new-clone ]] || provide_backup
	say "Creating a cluster${backup:+ from $backup}"
	printf -v tags '%b' "${planned[tags]//%/\\x}"
	[[ $tags == '[]' ]] || tags=${tags%]},]
	options=(--subnet-ids ${subnets//,/ } ${backup:+--source-backup-id $backup}
		${planned[days]:+--backup-retention-policy Type=DAYS,Value=${planned[days]}})
	[[ $hsm_type == hsm1.medium ]] || options+=(--mode "$hsm_mode")
	# No call changes it later. The lists of an old aws do not show it.
	[[ $hsm_type == hsm1.medium || ${planned[network]:-${cluster[source network]}} != DUALSTACK ]] ||
		options+=(--network-type DUALSTACK)
	aws_change destination cloudhsmv2 create-cluster --hsm-type "$hsm_type" "${options[@]}" --query Cluster.ClusterId \
		--tag-list "${tags%]}{\"Key\":\"$TAG\",\"Value\":\"$marker\"}]" || die "cannot create the cluster: $cause"
	cluster_id[destination]=$answer cluster_option[destination]="--cluster-id $answer"
	forget old-backups
	if $dry_run; then is_cluster_imagined=true; else say "Created $answer in ${region[destination]}"; fi
}

provide_cluster() {
	note "${cluster_id[destination]} in ${region[destination]} is new. AWS charges for its HSMs by the hour."
	wait_until "${cluster_id[destination]} is ready" 30 is_settled destination
	$is_cluster_imagined || ! $dry_run || describe destination
	if [[ $kind == new-cluster ]]; then
		add_hsms 1
		make_ca
		[[ ${cluster[destination state]:-UNINITIALIZED} != UNINITIALIZED ]] || initialize_cluster
		configure_change
		activate_cluster
	fi
	# Users who are made while an HSM joins are missing on it, so all HSMs come first.
	add_hsms "$hsm_count"
	# The client must not depend on the first HSM alone.
	$dry_run || [[ ! $ca_cert || $(client_option destination addresses) != +([^ ]) ]] ||
		configure remove-cluster --cluster-id "${cluster_id[destination]}"
	$dry_run && [[ $kind == new-cluster ]] || configure_change
	[[ $hsm_count == "${planned[hsms]}" ]] || note "It has $hsm_count HSMs by --hsms, not ${planned[hsms]}."
}
