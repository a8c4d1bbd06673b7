### Signatures

# find_signing_key SIDE USER: sets $key. A user keeps the key of the source, unless the destination has its own.
find_signing_key() {
	for key in "$signing_keys"/{"${cluster_id[$1]}/","${cluster_id[source]}/",}"$2".pem; do
		[[ ! $signing_keys || ! -f $key ]] || return 0
	done
	refuse "--signing-keys has no $2.pem"
}

run_openssl() {
	openssl "$@" 2>"$work/errors" || explain_failure
}

# decode BASE64 FILE
decode() {
	printf '%s' "$1" | base64 -d >"$2" || refuse "cannot decode an answer into $2"
}

# sign_digest KEY DIGEST_FILE SIGNATURE_FILE
sign_digest() {
	run_openssl pkeyutl -sign -inkey "$1" -pkeyopt digest:sha256 -in "$2" -out "$3"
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
