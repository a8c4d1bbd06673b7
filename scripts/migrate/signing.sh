### Signatures

# find_signing_key SIDE USER: sets $key. A user keeps the key of the source, unless the destination has its own.
find_signing_key() {
	for key in "$signing_keys"/{"${cluster_id[$1]}/","${cluster_id[source]}/",}"$2".pem; do
		[[ ! $signing_keys || ! -f $key ]] || return 0
	done
	refuse "--signing-keys has no $2.pem"
}

# with_key KEY WORD...: runs openssl, with the pass phrase of that key on a pipe.
with_key() {
	printf '%s\n' "${pass_phrase[$1]}" | openssl "${@:2}" -passin stdin 2>"$work/errors"
	((PIPESTATUS[1] == 0)) || explain_failure
}

# open_key KEY: finds the pass phrase of a private key, if it has one. It asks the terminal only at the first need.
open_key() {
	local +x file=$1 phrase try
	[[ ! ${key_obstacle[$file]} ]] || refuse "${key_obstacle[$file]}" || return
	[[ ! ${pass_phrase[$file]} && -r $file && $(<"$file") == *ENCRYPTED* ]] || return 0
	while IFS= read -r phrase; do
		pass_phrase[$file]=$phrase
		[[ ! $phrase ]] || ! with_key "$file" pkey -in "$file" -noout || return 0
	done < <(printf '%s\n' "$pass_phrases")
	for try in 1 2 3; do
		{ printf 'Pass phrase of %s: ' "$file" >/dev/tty && IFS= read -r -s -t "$approval_timeout" phrase </dev/tty &&
			echo >/dev/tty; } 2>/dev/null || break
		pass_phrase[$file]=$phrase pass_phrases+=$'\n'$phrase
		! with_key "$file" pkey -in "$file" -noout || return 0
	done
	key_obstacle[$file]="$file needs its pass phrase. Give it in SIGNING_KEY_PASS_PHRASE, or type it on a terminal"
	refuse "${key_obstacle[$file]}"
}

# decode BASE64 FILE
decode() {
	printf '%s' "$1" | base64 -d >"$2" || refuse "cannot decode an answer into $2"
}

# sign_digest KEY DIGEST_FILE SIGNATURE_FILE
sign_digest() {
	with_key "$1" pkeyutl -sign -inkey "$1" -pkeyopt digest:sha256 -in "$2" -out "$3"
}

# sign_challenges FILE KEY: signs a token of a registration or of a second factor in place.
sign_challenges() {
	local challenge signatures=''
	for challenge in $(jq -r '.tokens[].unsigned' "$1"); do
		decode "$challenge" "$work/digest" && sign_digest "$2" "$work/digest" "$work/signature" || return
		signatures+="$(base64 -w 0 "$work/signature") "
	done
	{ jq --arg all "$signatures" '.tokens |= [to_entries[] | .value + {signed: ($all | split(" "))[.key]}]' "$1" \
		>"$1.signed" && mv "$1.signed" "$1"; } || refuse "cannot sign $1"
}
