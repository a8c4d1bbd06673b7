### Approvals [clone cluster kms]

# find_approvers SIDE COUNT USER...: sets $approvers to those who are registered, and fails if they are too few.
find_approvers() {
	local user
	approvers=()
	for user in "${@:3}"; do
		[[ ${is_registered[$1 $user]} != true ]] || approvers+=("$user")
	done
	((${#approvers[@]} >= $2)) ||
		refuse "$2 of ${*:3} must approve on the $1, but ${#approvers[@]} are registered there." \
		'Register them with user change-quorum token-sign register, and run the script again'
}

# has_signatures SIDE COUNT: sets $signatures and $signers from the files. A whole RSA-2048 signature has 256 bytes.
has_signatures() {
	local user signature count=0
	signatures='' signers=''
	for user in "${approvers[@]}"; do
		[[ -s $approval/$user.sig ]] || continue
		signature=$(base64 -w 0 "$approval/$user.sig")
		((${#signature} >= 344)) || continue
		signatures+="${signatures:+,}{\"username\": \"$user\", \"role\": \"${role[$1 $user]}\","
		signatures+=" \"signature\": \"$signature\"}"
		count=$((count + 1)) signers+=" $user"
	done
	((count >= $2))
}

# can_sign SIDE USER: sets $key.
can_sign() {
	find_signing_key "$1" "$2" && open_key "$key"
}

# sign_with_own_keys SIDE COUNT
sign_with_own_keys() {
	local user key count=0
	for user in "${approvers[@]}"; do
		((count < $2)) || break
		can_sign "$1" "$user" || continue
		sign_digest "$key" "$approval/token.bin" "$approval/$user.sig" || return
		count=$((count + 1))
	done
}

# await_signatures SIDE COUNT DEADLINE: waits while the token lives.
await_signatures() {
	local side=$1 count=$2 deadline=$3 expiry=$((SECONDS + TOKEN_LIFETIME))
	! has_signatures "$side" "$count" || return 0
	((SECONDS < deadline)) || return 1
	say "$(<"$approval/request.txt")"
	say "Within 10 minutes, $count of ${approvers[*]} must each run:"
	say "  openssl pkeyutl -sign -inkey PRIVATE_KEY -pkeyopt digest:sha256" \
		"-in $(show "$approval/token.bin") -out $(show "$approval")/USERNAME.sig"
	until has_signatures "$side" "$count"; do
		((SECONDS < expiry && SECONDS < deadline)) || return 1
		sleep 1 9>&-
	done
}

# write_request SIDE PURPOSE: the first line of PURPOSE says what is asked for, and the others have the details.
write_request() {
	local side=$1 purpose=${2/$'\n'/.$'\n'} token
	token=$(od -An -v -tx1 "$approval/token.bin")
	printf '%s\n' "Approval needed on the $side to ${purpose//$'\n'/$'\n'  }" "  Token: ${token//[[:space:]]/}" \
		'  The token serves once. It names no command, so the HSM would take it for another one, too.' \
		>"$approval/request.txt" || refuse "cannot write to $approval"
}

# clear_approval: the folder is the script's own, but approvers may have put other files there.
clear_approval() {
	local name
	[[ -f $approval/.$TAG ]] || return 0
	for name in "${!role[@]}"; do
		[[ ! -e $approval/${name#* }.sig ]] || rm -f "$approval/${name#* }.sig"
	done
	rm -f "$approval"/{request.txt,token.json,token.bin,".$TAG"}
	rmdir "$approval" 2>/dev/null || : >"$approval/.$TAG"
}

# approve SIDE USER COUNT PURPOSE GENERATE_OPTION...: has $approvers sign a new token, as $work/approved.json.
# The token serves once, and only in the session that has made it.
approve() {
	local side=$1 user=$2 count=$3 purpose=$4 deadline=$((SECONDS + approval_timeout)) signatures signers
	while :; do
		hsm_change "$side $user" quorum token-sign generate --token "$work/token.json" "${@:5}" || return
		if $dry_run; then
			say "Wait until $count of ${approvers[*]} have signed the token"
			return
		fi
		choose_directory approval
		approval=$value answer=$(<"$work/token.json")
		clear_approval
		mkdir -p "$approval" && : >"$approval/.$TAG" && cp "$work/token.json" "$approval" ||
			refuse "cannot write to $approval" || return
		member token && decode "$value" "$approval/token.bin" && write_request "$side" "$purpose" &&
			sign_with_own_keys "$side" "$count" || return
		! await_signatures "$side" "$count" "$deadline" || break
		session_close
		if ((SECONDS >= deadline)); then
			approval_timeout=0 # Nobody is there, so do not wait again.
			refuse "$count of ${approvers[*]} did not approve in time. Run the script again with them," \
				"or with --signing-keys"
			return
		fi
		say 'The token has expired. A new one follows, which all approvers must sign again.'
	done
	log "$(<"$approval/request.txt")"$'\n'"  Signed by:$signers"
	jq ".signatures = [$signatures]" "$work/token.json" >"$work/approved.json" || refuse 'cannot write the token'
}

check_approvals() {
	local user key ref text='These keys have a quorum. Their approvals take a session, and'
	for user in ${usernames[source]}; do
		[[ ${is_registered[source $user]} != true ]] || ! find_signing_key source "$user" || open_key "$key" ||
			finding Warning 'The script cannot sign for these users.' "$cause"
	done
	$has_sessions || for ref in "${references[@]}"; do
		[[ ${route[$ref]} != @(*wrap|kms) || ${key_settings[source $ref]} != *manage-quorum=[2-9]* ]] ||
			finding Warning "$text $no_sessions. Move them in a run with sessions." "$ref ${shown_label[$ref]}"
	done
}
