### The backup for a new clone [clone]

# An HSM has no tags. The script knows its own by the id, or, if it was killed before it saw the id, by the address
# that it had asked for. Sets $extra_hsm if the source has it.
find_extra_hsm() {
	local mark hsm
	mark=$(saved extra-hsm) extra_hsm=''
	for hsm in ${cluster[source hsms]}; do
		[[ $mark && ( $hsm == "$mark",* || $hsm == *,"$mark" ) ]] && extra_hsm=${hsm%%,*}
	done
	[[ $extra_hsm ]] && save extra-hsm "$extra_hsm"
}

# A subnet has at least 16 addresses, so the block of 16 around an HSM's address is in its subnet.
add_extra_hsm() {
	local zone neighbour address last pattern=",(${planned[zone]/any/[a-z0-9-]+}),([0-9.]+)"
	[[ ${cluster[source hsms]} =~ $pattern ]] || die "the source has no HSM in ${planned[zone]}. Plan again"
	zone=${BASH_REMATCH[1]} neighbour=${BASH_REMATCH[2]}
	for last in 14 13 12 11 10 9 8; do
		address=${neighbour%.*}.$((${neighbour##*.} / 16 * 16 + last))
		[[ "${cluster[source hsms]} " != *",$address "* ]] || continue
		save extra-hsm "$address"
		if aws_change source cloudhsmv2 create-hsm --cluster-id "${cluster_id[source]}" \
			--availability-zone "$zone" \
			--ip-address "$address" --query Hsm.HsmId; then
			extra_hsm=$answer
			save extra-hsm "$extra_hsm"
			wait_until "$extra_hsm is active" 60 is_settled source "$extra_hsm,ACTIVE"
			return
		fi
		[[ $cause == *CloudHsm*Exception* && $cause != *InternalFailure* ]] || break # It may have made the HSM.
		forget extra-hsm
		# The address may be in use. Any refusal of the request is worth another one, because it has made nothing.
		[[ $cause == *'(CloudHsmInvalidRequestException)'* ]] || break
	done
	die "cannot add an HSM to the source, which would cause a backup: $cause. Fix that, or give --backup-id"
}

planned_calls+=('new-clone cloudhsmv2 delete-hsm --cluster-id ID --hsm-id ID')

remove_extra_hsm() {
	if $dry_run && [[ $extra_hsm ]] || find_extra_hsm; then
		aws_change source cloudhsmv2 delete-hsm --cluster-id "${cluster_id[source]}" --hsm-id "$extra_hsm" ||
			die "cannot remove $extra_hsm, which this script has added to the source: $cause"
		wait_until "$extra_hsm is gone" 60 is_settled source
	fi
	forget extra-hsm
}

# list_backups SIDE CONDITION [OPTION...]: sets $backups to those that are or become ready, newest first, as ID,STATE.
list_backups() {
	query_aws "[.Backups[] | select(.BackupState == (\"READY\", \"CREATE_IN_PROGRESS\")) | select($2)]"'
		| sort_by(.CreateTimestamp) | reverse | map("\(.BackupId),\(.BackupState)") | join(" ")' \
		"$1" cloudhsmv2 describe-backups "${@:3}" || die "cannot list the backups in ${region[$1]}: $cause"
	backups=$answer
}

# find_fresh_backup STATE: sets $backup to the newest. It must be newer than the extra HSM, and have the STATE, if any.
find_fresh_backup() {
	list_backups source true --filters "clusterIds=${cluster_id[source]}"
	backup=${backups%%,*}
	[[ $backup && $backups == "$backup,$1"* && -f $state/old-backups && $(saved old-backups) != *"$backup,"* ]]
}

# Sets $backup. No call makes a backup, but adding and removing an HSM does.
make_backup() {
	if ! find_extra_hsm && ! find_fresh_backup ''; then
		say 'Adding an HSM to the source and removing it, to cause a backup'
		save old-backups "$backups"
		add_extra_hsm
	fi
	remove_extra_hsm
	backup=NEW-BACKUP
	wait_until 'the backup is ready' 60 find_fresh_backup READY
}

# find_copy [BACKUP [STATE]]: sets $copy to the copy of that backup, or else to one that an earlier run has made.
find_copy() {
	local condition=${1:+.SourceBackup == \"$1\"}
	list_backups destination "${condition:-is_ours}"
	copy=${backups%%,*}
	[[ $copy && $backups == "$copy,$2"* ]]
}

planned_calls+=('new-clone cloudhsmv2 copy-backup-to-region --backup-id ID --destination-region REGION
	--tag-list Key=KEY,Value=VALUE')

# Sets $backup to one in the region of the destination.
provide_backup() {
	local copy
	backup=$given_backup
	if [[ ${region[source]} == "${region[destination]}" ]]; then
		[[ $backup ]] || make_backup
		return
	fi
	[[ $backup ]] || find_copy || make_backup
	if ! find_copy "$backup"; then
		aws_change source cloudhsmv2 copy-backup-to-region --backup-id "$backup" \
			--destination-region "${region[destination]}" \
			--tag-list "Key=$TAG,Value=$marker" || die "cannot copy $backup: $cause"
	fi
	wait_until "the backup is in ${region[destination]}" 120 find_copy "$backup" READY
	backup=${copy:-NEW-COPY}
}

# A clone has the CA of its source, and its trust anchors for mTLS.
find_source_certificates() {
	local cert key
	[[ $ca_cert ]] || ca_cert=$(client_option source hsm_ca_file)
	cert=$(client_option source client_cert_hsm_tls_path) key=$(client_option source client_key_hsm_tls_path)
	[[ ! $cert || ! $key ]] || mtls_options=(--client-cert-hsm-tls-file "$cert" --client-key-hsm-tls-file "$key")
}
