### Wrapping [clone cluster kms]

# find_key_approvers SIDE REF: sets $quorum, and $approvers if there is one.
find_key_approvers() {
	setting "$1" "$2" manage-quorum
	quorum=${value//[^0-9]/}
	setting "$1" "$2" sharees
	((quorum < 2)) || find_approvers "$1" "$quorum" "$owner" ${value//,/ }
}

# describe_request REF SIDE KEY WORD...: sets $request to what the approvers of the key are asked to allow.
describe_request() {
	local ref=$1 side=$2 key=$3 wrapping=${*: -1} value who target=${cluster_id[destination]:-KMS}
	show_command "$side $owner" "${@:4}"
	request="Key: $key ${shown_label[$ref]} of $owner, in ${cluster_id[$side]}"$'\n'"Command: $value"
	wrapping=${wrapping#key-reference=}
	if [[ ${fingerprint[$side $wrapping]} ]]; then
		request+=$'\n'"Wrapping key: $wrapping, the transport key"
	elif [[ $5 == wrap ]]; then
		request+=$'\n'"Wrapping key: $wrapping, an AES key that left the source only under the transport key"
		side=source wrapping=${temporary[source transport]}
	else
		return 0
	fi
	request+=" of $target in ${region[destination]}"
	request+=$'\n'"Fingerprint of the transport key: SHA-256 ${fingerprint[$side $wrapping]}"
}

# manage_key CALLBACK REF SIDE KEY APPROVAL_OPTION WORD...: submits a command that the quorum of KEY guards, if any.
manage_key() {
	local callback=$1 ref=$2 side=$3 key=$4 option=$5 words=("${@:6}") quorum request
	if [[ ${key_settings[$side $key]} == *' manage-quorum='[01]' '* ]]; then
		submit "$callback" "$ref" "$side $owner" "${words[@]}"
	else
		describe_request "$ref" "$side" "$key" "${words[@]}"
		find_key_approvers "$side" "$key" &&
			approve "$side" "$owner" "$quorum" "run '${words[*]:0:2}' on key $key of $owner"$'\n'"$request" \
				--service key-management --filter "key-reference=$key" || return
		hsm_change "$side $owner" "${words[@]}" "$option" "$work/approved.json"
		$callback "$ref" $?
	fi
}

# can_wrap REF: what can be known before anything is made for the key.
can_wrap() {
	local quorum
	has_setting source "$1" extractable=true || refuse 'the key is not extractable. Run localhsm plan again' ||
		return
	has_setting source "$1" wrap-with-trusted=false || can_log_in source "${admin[source]}" || return
	has_setting source "$1" manage-quorum=0 || find_key_approvers source "$1"
}

# An earlier run has proved the key, so its approvers need not come again.
was_proved_with_approvals() {
	[[ ${saved_reference[$1]} == "${new_reference[$1]}" && ${saved_proof[$1]} ]] &&
		! has_setting source "$1" manage-quorum=0
}

# wrapped_data KEY: sets $value from the answer of key wrap, which must not be that for another key.
wrapped_data() {
	! member 'payload?key?reference' || [[ $value == "$1" ]] || refuse 'the answer is that for another key' || return
	member 'wrapped?key?data' || refuse 'the answer has no wrapped key'
}

# take_wrapped SIDE KEY MECHANISM REF STATUS
take_wrapped() {
	(($5 == 0)) && wrapped_data "$2" || return
	if [[ $3 == aes-zero-pad ]]; then witnessed[$1 $2]=$value; else exported[$4]=$value; fi
}

# wrap_key REF SIDE KEY WRAPPING_KEY MECHANISM [OPTION...]
wrap_key() {
	if has_setting "$2" "$3" wrap-with-trusted=true && ! has_setting "$2" "$4" trusted=true; then
		can_log_in "$2" "${admin[$2]}" || return
		until_seen 'the wrapping key is trusted' has_temporary_key "$2" "$4" trusted ||
			refuse "the key has wrap-with-trusted, and its wrapping key did not become trusted: ${cause%.}." \
				'If the next run says the same, rotate the key, or move it to a clone' || return
	fi
	manage_key "take_wrapped $2 $3 $5" "$1" "$2" "$3" --payload-approval key wrap "${@:5}" \
		--payload-filter "key-reference=$3" --wrapping-filter "key-reference=$4"
}

run_openssl() {
	openssl "$@" 2>"$work/errors" </dev/null || explain_failure
}

# write_der FILE LINE...: the lines describe a sequence to openssl.
write_der() {
	printf '%s\n' 'asn1=SEQUENCE:all' '[all]' "${@:2}" >"$work/der.conf"
	run_openssl asn1parse -genconf "$work/der.conf" -noout -out "$1"
}

# describe_public_key REF: sets $lines to the public key that the source shows for an RSA or EC key, as for write_der.
describe_public_key() {
	local ref=$1 number=${key_material[source $1]% *} parameter=${key_material[source $1]#* }
	case $parameter in
	0x*) lines=("key=BITWRAP,SEQUENCE:rsa$ref" "[rsa$ref]" "n=INTEGER:$number" "e=INTEGER:$parameter" "[type$ref]"
		'a=OID:rsaEncryption' 'b=NULL') ;;
	ed25519) lines=("key=FORMAT:HEX,BITSTRING:$number" "[type$ref]" 'a=OID:1.3.101.112') ;;
	*) lines=("key=FORMAT:HEX,BITSTRING:$number" "[type$ref]" 'a=OID:id-ecPublicKey' "b=OID:$parameter") ;;
	esac
	lines=("type=SEQUENCE:type$ref" "${lines[@]}")
}

# write_public_key REF: to $work/public.der.
write_public_key() {
	local lines
	describe_public_key "$1"
	write_der "$work/public.der" "${lines[@]}"
}

# An older client does not know these keys.
check_key_types() {
	local ref needed
	for ref in "${references[@]}"; do
		case ${result[$ref]}:${key_kind[plan $ref]}:${key_material[plan $ref]} in
		pending:*:*ed25519) needed=17 ;;
		pending:ml-dsa*) needed=18 ;;
		*) continue ;;
		esac
		((${cli_number:-999} >= 500 + needed)) ||
			finding Stop "These keys need cloudhsm-cli 5.$needed or later. Update it." "$ref ${shown_label[$ref]}"
	done
}
