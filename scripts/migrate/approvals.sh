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

# has_signatures SIDE COUNT: sets $signatures from the approvers' files. A whole RSA-2048 signature has 256 bytes.
has_signatures() {
	local user signature count=0
	signatures=''
	for user in "${approvers[@]}"; do
		[[ -s $approval/$user.sig ]] || continue
		signature=$(base64 -w 0 "$approval/$user.sig")
		((${#signature} >= 344)) || continue
		signatures+="${signatures:+,}{\"username\": \"$user\", \"role\": \"${role[$1 $user]}\","
		signatures+=" \"signature\": \"$signature\"}"
		count=$((count + 1))
	done
	((count >= $2))
}

# sign_with_own_keys SIDE COUNT
sign_with_own_keys() {
	local user key count=0
	for user in "${approvers[@]}"; do
		((count < $2)) || break
		find_signing_key "$1" "$user" || continue
		sign_digest "$key" "$approval/token.bin" "$approval/$user.sig" || return
		count=$((count + 1))
	done
}

# await_signatures SIDE COUNT PURPOSE DEADLINE: waits while the token lives.
await_signatures() {
	local expiry=$((SECONDS + TOKEN_LIFETIME))
	! has_signatures "$1" "$2" || return 0
	((SECONDS < $4)) || return 1
	say "Approval needed on the $1 to $3. Within 10 minutes, $2 of ${approvers[*]} must each run:"
	say "  openssl pkeyutl -sign -inkey PRIVATE_KEY -pkeyopt digest:sha256" \
		"-in $(show "$approval/token.bin") -out $(show "$approval")/USERNAME.sig"
	until has_signatures "$1" "$2"; do
		((SECONDS < expiry && SECONDS < $4)) || return 1
		sleep 1 9>&-
	done
}

# clear_approval: the folder is the script's own, but approvers may have put other files there.
clear_approval() {
	local name
	[[ -f $approval/.$TAG ]] || return 0
	for name in "${!role[@]}"; do
		[[ ! -e $approval/${name#* }.sig ]] || rm -f "$approval/${name#* }.sig"
	done
	rm -f "$approval"/{token.json,token.bin,".$TAG"}
	rmdir "$approval" 2>/dev/null || : >"$approval/.$TAG"
}

# approve SIDE USER COUNT PURPOSE GENERATE_OPTION...: has $approvers sign a new token, as $work/approved.json.
# The token serves once, and only in the session that has made it.
approve() {
	local deadline=$((SECONDS + approval_timeout)) signatures
	while :; do
		hsm_change "$1 $2" quorum token-sign generate --token "$work/token.json" "${@:5}" || return
		if $dry_run; then
			say "Wait until $3 of ${approvers[*]} have signed the token"
			return
		fi
		choose_directory approval
		approval=$value answer=$(<"$work/token.json")
		clear_approval
		mkdir -p "$approval" && : >"$approval/.$TAG" && cp "$work/token.json" "$approval" ||
			refuse "cannot write to $approval" || return
		member token && decode "$value" "$approval/token.bin" && sign_with_own_keys "$1" "$3" || return
		! await_signatures "$1" "$3" "$4" "$deadline" || break
		session_close
		if ((SECONDS >= deadline)); then
			approval_timeout=0 # Nobody is there, so do not wait again.
			refuse "$3 of ${approvers[*]} did not approve in time. Run the script again with them," \
				"or with --signing-keys"
			return
		fi
		say 'The token has expired. A new one follows, which all approvers must sign again.'
	done
	jq ".signatures = [$signatures]" "$work/token.json" >"$work/approved.json" || refuse 'cannot write the token'
}
