### The migration to KMS [kms]

routes+=(kms)

# The description names the source key, so that a later run finds the KMS key without any saved progress.
kms_description() {
	echo "CloudHSM key $1 of ${cluster_id[source]} ($source_identity)"
}

# inspect_kms_key ARN [REF]: claims the key if it was made for a key of the plan, with the same spec and usage.
inspect_kms_key() {
	local its_state spec usage description ref=$2
	if ! call_aws destination kms describe-key --key-id "$1" \
		--query 'KeyMetadata.[KeyState, KeySpec, KeyUsage, Description]'; then
		[[ $cause != *NotFoundException* ]] || return 0
		[[ $cause == *AccessDenied* && ! $ref ]] || die "cannot read the KMS key $1: $cause"
		unreadable=$((unreadable + 1))
		return 0
	fi
	IFS=$'\t' read -r its_state spec usage description < <(printf '%s\n' "$answer")
	[[ $ref || ! $description =~ ^CloudHSM\ key\ (0x[0-9a-f]+) ]] || ref=${BASH_REMATCH[1]}
	if [[ ! $2 && ( ! $ref || $description != "$(kms_description "$ref")"* ) ]]; then
		$dry_run || echo "$1" >>"$state/other-kms-keys"
	elif [[ $its_state == PendingDeletion || ${route[$ref]} != kms ]]; then
		return 0
	elif [[ "$spec $usage" != "${kms_spec[$ref]} ${kms_usage[$ref]}" ]]; then
		note "Another plan has put key $ref into $1, as $spec for $usage. That KMS key stays as it is."
	elif [[ ! ${new_reference[$ref]} ]]; then
		new_reference[$ref]=$1 kms_state[$ref]=$its_state
	fi
}

find_kms_keys() {
	local -A is_seen
	local arn all last unreadable=0
	load_saved_keys
	for arn in $(saved other-kms-keys); do
		is_seen[$arn]=true
	done
	call_aws destination kms list-keys --query 'Keys[].KeyArn' || die "cannot list the KMS keys: $cause"
	# The list may lack a key that was made a moment ago.
	all=$answer last=$(saved last-kms-key)
	say "Looking for KMS keys of an earlier run in ${region[destination]}"
	for arn in $all $last; do
		[[ $arn != arn:* || ${is_seen[$arn]} ]] || inspect_kms_key "$arn" "${saved_original[$arn]}"
		is_seen[$arn]=true
	done
	((unreadable == 0)) || note "kms describe-key was denied for $unreadable of the KMS keys." \
		'The script presumes that no earlier run has made them.'
}

planned_calls+=('kms kms create-key --origin EXTERNAL --key-spec RSA_2048 --key-usage SIGN_VERIFY --description TEXT
	--tags TagKey=KEY,TagValue=VALUE')

# KMS takes 5 of these calls a second, and a throttled one makes no key.
create_kms_key() {
	retry '\(ThrottlingException\)' aws_change destination kms create-key --origin EXTERNAL \
		--key-spec "${kms_spec[$1]}" --key-usage "${kms_usage[$1]}" --query KeyMetadata.Arn \
		--description "$(kms_description "$1"): ${key_label[source $1]//%20/ }" \
		--tags "TagKey=cloudhsm-cluster-id,TagValue=${cluster_id[source]}" \
		"TagKey=cloudhsm-key-reference,TagValue=$1" || return
	new_reference[$1]=$answer kms_state[$1]=PendingImport
	save last-kms-key "$answer"
	save_key "$1"
}

# call_kms REF OPERATION [OPTION...]: KMS is eventually consistent, so a new key or new material may not be there yet.
call_kms() {
	retry '\((NotFound|KMSInvalidState|Throttling)Exception\)' \
		aws_change destination kms "$2" --key-id "${new_reference[$1]}" "${@:3}"
}

planned_calls+=('kms kms get-parameters-for-import --key-id ID --wrapping-algorithm RSAES_OAEP_SHA_256
	--wrapping-key-spec RSA_2048')
planned_calls+=('kms kms import-key-material --key-id ID --encrypted-key-material DATA --import-token DATA
	--expiration-model KEY_MATERIAL_DOES_NOT_EXPIRE')

# import_material REF: AWS's guide asks for a new token and wrapping key for each import.
import_material() {
	local ref=$1 algorithm=RSA_AES_KEY_WRAP_SHA_256 mechanism=rsa-aes status failure
	[[ ${key_kind[source $ref]} != *secret-key ]] || algorithm=RSAES_OAEP_SHA_256 mechanism=rsa-oaep
	call_kms "$ref" get-parameters-for-import --wrapping-algorithm "$algorithm" --wrapping-key-spec "RSA_$rsa_bits" \
		--query '[ImportToken, PublicKey]' || return
	$dry_run || decode "${answer%%$'\t'*}" "$work/import-token" || return
	printf '%s\n' '-----BEGIN PUBLIC KEY-----' "${answer#*$'\t'}" '-----END PUBLIC KEY-----' | fold -w 64 \
		>"$work/kms.pem"
	import_wrapping_key kms || return
	exported[$ref]=''
	wrap_key "$ref" source "$ref" "${temporary[source kms]}" "$mechanism" "${OAEP[@]}" && flush &&
		[[ ${exported[$ref]} ]] && decode "${exported[$ref]}" "$work/wrapped" &&
		call_kms "$ref" import-key-material --encrypted-key-material "fileb://$work/wrapped" \
			--import-token "fileb://$work/import-token" --expiration-model KEY_MATERIAL_DOES_NOT_EXPIRE
	status=$? failure=$cause exported[$ref]=''
	delete_temporary_key source "${temporary[source kms]}" # If this fails, the last sweep tries again.
	((status == 0)) || refuse "$failure"
}

# keep_kms_key REF: KMS has only the material, so what else has changed on the source does not matter to it.
keep_kms_key() {
	local holder=${private_half[$1]:-$1}
	[[ ${drift[$1]} == 'the key '* && ${drift[$1]} != *@(type|material)* && ${kms_state[$holder]} == Enabled &&
		${saved_proof[$holder]} && ${saved_reference[$holder]} == "${new_reference[$holder]}" ]] || return 0
	new_reference[$1]=${new_reference[$holder]}
	keep_key "$1"
}

planned_calls+=('kms kms get-public-key --key-id ID')

move_key_to_kms() {
	local how='second import' imports=0
	is_as_planned "$1" || return
	[[ ! ${private_half[$1]} ]] || return 0
	[[ ${kms_state[$1]} == @(|Enabled|PendingImport) ]] || refuse "its KMS key is ${kms_state[$1]}. Enable it" || return
	[[ ${new_reference[$1]} ]] || { can_wrap "$1" && create_kms_key "$1"; } || return
	[[ ${kms_state[$1]} != PendingImport ]] || imports=1
	if [[ ${key_kind[source $1]} != *secret-key ]]; then
		how='public key'
	elif ((imports == 0)) && was_proved_with_approvals "$1"; then
		how+=' in an earlier run'
	else
		imports=$((imports + 1)) # KMS takes only the same material again, so a second import proves the first.
	fi
	for (( ; imports > 0; imports--)); do
		! import_material "$1" || continue
		[[ ${kms_state[$1]} != PendingImport ]] ||
			note "${new_reference[$1]} may lack the material of key $1. Run the script again, or delete that KMS key."
		return 1
	done
	if [[ $how == 'public key' ]] && ! $dry_run; then
		write_public_key "$1" && call_kms "$1" get-public-key --query PublicKey || return
		[[ $answer == "$(base64 -w 0 "$work/public.der")" ]] || refuse 'the KMS key has another public key' || return
	fi
	proof[$1]=$how
	save_key "$1" "$how"
	record "$1" moved
}

import_keys_of_owner() {
	refresh_keys && each_key keep_kms_key && in_parts 100 each_key move_key_to_kms
}

# A public key has no KMS key of its own.
follow_private_key() {
	local private=${private_half[$1]}
	[[ ${result[$private]} == moved ]] || refuse "its private key $private did not move" || return
	[[ ${key_material[source $1]} == "${key_material[source $private]}" || ${proof[$private]} == "$EARLIER_PROOF" ]] ||
		refuse "$private is not its private key" || return
	new_reference[$1]=${new_reference[$private]} proof[$1]='public key'
	record "$1" moved
}

migrate_to_kms() {
	remove_temporary_keys # of a killed run
	find_kms_keys
	each_owner kms import_keys_of_owner
	batch=("${references[@]}")
	each_key follow_private_key
	note 'KMS cannot export the keys, nor read what the cluster has encrypted with AES. Keep the source.'
}

# Somebody may have disabled a key while the others moved. A missing list is a gap.
check_kms_keys_again() {
	local -A states copies
	local arn its_state ref
	[[ -f $lists/source/kms-keys.json ]] || return 0
	while read -r arn its_state ref; do
		states[$arn]=$its_state
		[[ ! $ref || $its_state == Pending*Deletion || ${copies[$ref]} == *Enabled ]] || copies[$ref]="$arn is $its_state"
	done < <(jq -r --arg source "${cluster_id[source]}" '."kms-keys".keys[].KeyMetadata | (.Description // "" | split(" "))
		as $words | "\(.Arn) \(.KeyState) \(if $words[0:2] + $words[3:5] == ["CloudHSM", "key", "of", $source]
			then $words[2] | @uri else "" end)"' "$lists/source/kms-keys.json")
	for ref in "${references[@]}"; do
		if [[ ${result[$ref]} == moved ]]; then
			its_state=${states[${new_reference[$ref]}]:-not in the list of KMS}
			[[ $its_state == Enabled ]] || record "$ref" failed "its KMS key is $its_state now"
		elif [[ ${route[$ref]} == @(rotate|stays) && ! ${planned[waived $ref]} && ${copies[$ref]:-Enabled} != *Enabled ]]; then
			lack 'These keys cannot move, and their earlier KMS keys do not work. Enable or delete those.' \
				"$ref ${shown_label[$ref]}: ${copies[$ref]}"
		fi
	done
}
