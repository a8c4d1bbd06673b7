### Adding the destination to the client [clone cluster]

# It does not try a cluster that the configuration plainly lacks: a report would list that as a refused command.
reaches_destination() {
	[[ $(client_option destination cluster_id) || ! $(client_option source servers) ]] && list_users destination
}

# --groups replaces the instance's groups, so the command names the present ones too.
network_advice() {
	local group=${cluster[destination group]} where="--region ${region[source]} --instance-id INSTANCE_ID"
	printf '%s' "Attach its security group to this host:"$'\n'"    aws ec2 modify-instance-attribute $where" \
		" --groups $group \$(aws ec2 describe-instance-attribute $where --attribute groupSet" \
		" --query 'Groups[].GroupId' --output text)"$'\n  From another VPC, add a route, and admit this host:\n' \
		"    aws ec2 authorize-security-group-ingress --region ${region[destination]} --group-id $group" \
		$' --protocol tcp --port 2223-2225 --cidr HOST_ADDRESS/32\n'"  Also check hsm_ca_file in $client_config."
}

# configure WORD...: other users of the host must still be able to read the configuration.
configure() {
	local permissions
	! $dry_run || { show "$configure" "$@" && return; }
	log "Change of this host: $(show "$configure" "$@")"
	permissions=$(stat -c %a -- "$client_config" 2>/dev/null)
	(umask 022 && exec "$configure" "$@" >/dev/null 2>"$work/errors" </dev/null) || explain_failure || return
	log 'Result: done'
	read_client_config
	[[ ! $permissions || ! -O $client_config ]] || chmod "$permissions" -- "$client_config"
}

# Adds the destination to the client's configuration, and waits until the client reaches it.
configure_change() {
	local deadline=$((SECONDS + approval_timeout)) copy=${client_config%/*}/customerCA-${cluster_id[destination]}.crt
	! reaches_destination || return 0
	if [[ ! $(client_option destination cluster_id) ]]; then
		# A cluster from configure-cli -a has no id, and cannot have another beside it.
		[[ ${cluster_option[source]} ]] || configure --cluster-id "${cluster_id[source]}" \
			--region "${region[source]}" || die "configure-cli cannot give the source its id: $cause"
		$dry_run || cluster_option[source]="--cluster-id ${cluster_id[source]}"
		# The client must not depend on this directory.
		if ! $dry_run && [[ $ca_cert && $(realpath -- "$ca_cert") == "$directory"/* ]]; then
			[[ -e $copy ]] || install -m 644 -- "$ca_cert" "$copy" 2>/dev/null
			if [[ -r $copy && $(<"$copy") == "$(<"$ca_cert")" ]]; then local ca_cert=$copy; else
				note "The client reads $ca_cert. Do not move that file."
			fi
		fi
		configure add-cluster --cluster-id "${cluster_id[destination]}" --region "${region[destination]}" \
			"${mtls_options[@]}" ${ca_cert:+--hsm-ca-cert "$(realpath -m -- "$ca_cert")"} ||
			die "configure-cli add-cluster has failed: $cause"
		note "The client now knows ${cluster_id[destination]} too, so its commands need --cluster-id."
		$has_begun || $dry_run || say "${notes[*]: -1}"
	fi
	if $dry_run; then is_cluster_imagined=true; elif ! list_users destination; then
		say "cloudhsm-cli cannot reach ${cluster_id[destination]}: $cause. $(network_advice)"
		say "Waiting for up to $approval_timeout seconds"
		until sleep 2 9>&- && list_users destination; do
			((SECONDS < deadline)) || die "cloudhsm-cli still cannot reach ${cluster_id[destination]}: $cause." \
				'AWS charges for its HSMs. Open the network, and run the script again'
		done
	fi
}
