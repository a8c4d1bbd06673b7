### Temporary keys [clone cluster kms]

# setting SIDE REF NAME: sets $value.
setting() {
	[[ ${key_settings[$1 $2]} =~ \ $3=([^ ]*) ]] && value=${BASH_REMATCH[1]}
}

# has_setting SIDE REF NAME=VALUE: any setting except encrypt and id, which are at the ends.
has_setting() {
	[[ ${key_settings[$1 $2]} == *\ $3\ * ]]
}

# new_key_reference [MEMBER]: sets $value to the reference of the key that a command has made.
new_key_reference() {
	local answer=$answer
	[[ ! $1 ]] || answer=${answer#*\""$1"\"}
	member key-reference || refuse 'the answer names no key'
}

# has_temporary_key SIDE REF [NAME]: whether every HSM has the key, and has set that attribute. It makes that change.
has_temporary_key() {
	local user=$owner
	$dry_run || list_keys "$1" "$owner" "attr.label=$TAG-$owner" || return
	$dry_run || [[ ${key_kind[$1 $2]} && ${key_state[$1 $2]} != partial ]] ||
		refuse "the temporary key $2 is not on every HSM of the $1" || return
	[[ $3 ]] && ! has_setting "$1" "$2" "$3=true" || return 0
	if [[ ${doubt[$*]} ]] && ! has_setting "$1" "$2" "$3=inconsistent"; then
		is_hopeless=true
		refuse "${doubt[$*]}" || return
	fi
	[[ $3 != trusted ]] || user=${admin[$1]}
	hsm_change "$1 $user" key set-attribute --filter "key-reference=$2" --name "$3" --value true
	take_doubt "$*" $?
	! $dry_run || key_settings[$1 $2]+=" $3=true "
	refuse "the temporary key $2 is not $3 on every HSM of the $1"
}

# make_temporary_key SIDE NAME WORD...: sets ${temporary[SIDE NAME]}, for a pair to its private half. The words end in
# attributes. It adds the label, and an id that no other key has.
make_temporary_key() {
	local id ref public='' label=$TAG-$owner
	printf -v id 'id=0x%s%s%07x' "$marker" "$run_id" $((++made_keys))
	leftovers[$1 $owner]='the run has ended early'
	if [[ $4 == *pair ]]; then
		hsm_change "$1 $owner" "${@:3}" "${id}0" --private-label "$label" --public-label "$label" \
			--public-attributes "${id}1" && new_key_reference public_key || return
		public=$value temporary[$1 public]=$value
		new_key_reference private_key || return
	else
		hsm_change "$1 $owner" "${@:3}" "${id}0" --label "$label" && new_key_reference || return
	fi
	temporary[$1 $2]=$value
	for ref in $public $value; do
		! $dry_run || key_settings[$1 $ref]=''
		until_seen 'the service has copied a key' has_temporary_key "$1" "$ref" || return
	done
}

# import_wrapping_key NAME: from $work/NAME.pem, into the source. Its fingerprint is the SHA-256 of its DER form.
import_wrapping_key() {
	local name=$1 text sum=FINGERPRINT
	if ! $dry_run; then
		text=$(<"$work/$name.pem") text=${text#*KEY-----} text=${text%-----END*}
		sum=$(printf '%s' "$text" | base64 -d -i | sha256sum) || refuse 'cannot read the transport key' || return
		log "The next transport key of $owner has the fingerprint SHA-256 ${sum%% *}"
	fi
	make_temporary_key source "$name" key import pem --path "$work/$name.pem" --key-type-class rsa-public \
		--attributes wrap=true && fingerprint[source ${temporary[source $name]}]=${sum%% *}
}

# once NAME COMMAND: an owner's temporary key is made at the first need. A failure counts for all keys that need it.
once() {
	[[ ${temporary[$1]} ]] || { "$2" && temporary[$1]=made; } || temporary[$1]=$cause
	[[ ${temporary[$1]} == made ]] || refuse "${temporary[$1]}"
}

# delete_temporary_key SIDE REF: while an HSM is away, a deletion would leave the key there alone, beyond repair.
delete_temporary_key() {
	[[ ${key_settings[$1 $2]} != *' trusted='@(true|inconsistent)* ]] ||
		hsm_change "$1 ${admin[$1]}" key set-attribute --filter "key-reference=$2" --name trusted --value false
	{ $dry_run || reaches_every_hsm "$1" "$owner"; } && hsm_change "$1 $owner" key delete --filter "key-reference=$2"
}

# sweep SIDE: deletes the temporary keys of $owner, also those of a killed run. It succeeds if every HSM shows none.
sweep() {
	local ref listed failure=''
	list_keys "$1" "$owner" "attr.label=$TAG-$owner" || return
	for ref in "${listed[@]}"; do
		is_temporary "$1" "$ref" || continue
		delete_temporary_key "$1" "$ref" && cause='it is still listed'
		failure="key $ref: $cause"
	done
	[[ ! $failure ]] || refuse "$failure" || return
	reaches_every_hsm "$1" "$owner"
}

remove_temporary_keys() {
	local name owner
	for name in "${!leftovers[@]}"; do
		[[ ${leftovers[$name]} ]] || continue
		owner=${name#* }
		if $dry_run; then hsm_change "$name" key delete --filter key-reference=EACH-TEMPORARY-KEY; else
			until_seen 'the temporary keys are gone' sweep "${name% *}"
		fi && cause=''
		leftovers[$name]=$cause
	done
	temporary=()
}
