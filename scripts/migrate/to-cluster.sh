### The migration to another cluster [clone cluster]

prepare_destination() {
	local user file=$directory/destination-$mode.txt
	[[ $kind != *clone || ! $given_cluster$given_backup ]] || remove_extra_hsm # of a killed run
	[[ ${cluster_id[destination]} ]] || create_cluster
	$dry_run || [[ ${planned[kind]} != new-* || ( -e $file && ! $(<"$file") =~ ^cluster-[a-z0-9]+$ ) ]] ||
		echo "${cluster_id[destination]}" >"$file"
	[[ $kind != new-* ]] || provide_cluster
	both_clusters=(--source-cluster-id "${cluster_id[source]}" --destination-cluster-id "${cluster_id[destination]}")
	load_saved_keys
	if $is_cluster_imagined; then
		if [[ $kind == *clone ]]; then
			say 'Replicate the users and keys of the plan that the clone lacks'
			owners=()
			return
		fi
		imagine_user admin admin
		for user in "${users[@]}"; do
			[[ ${user_route[$user]} != exists ]] || imagine_user "$user"
		done
	fi
	# An older backup brings back deleted keys and users.
	$dry_run || [[ ! $given_backup ]] || has_begun=false check_destination_contents
	report_findings Stop >&2 || die 'the new cluster is not ready'
	find_admin destination
	provide_users
	note_missing_protection
}

migrate_to_cluster() {
	printf 'Proof of a key migration, %s\n' "$marker" >"$work/message"
	remove_temporary_keys # of a killed run
	prepare_destination
	[[ $kind != *clone ]] || each_owner 'restore replicate' clone_keys_of_owner
	each_owner 'wrap trusted-wrap pem' wrap_keys_of_owner
	[[ ! ${planned[has trusted]} ]] ||
		note 'Trusted keys are trusted again, but without their wrap and unwrap templates. No list shows those.'
}
