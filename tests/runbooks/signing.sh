# Functions for the quorum and MFA tests. They send commands to an interactive cloudhsm-cli session that runs in the
# background, and sign its token files as an operator would. Source this file after runbook.sh.
# shellcheck shell=bash

# Starts an interactive cloudhsm-cli session as a coprocess.
open_session() {
	coproc HSM { exec cloudhsm-cli interactive 2>err.txt; }
	to_hsm=${HSM[1]}
	# shellcheck disable=SC2153 # bash sets it
	hsm_pid=$HSM_PID
}

type_in() {
	printf '%s\n' "$1" >&"$to_hsm"
}

# Reads the session's next JSON response into $answer. A response ends at a line that contains only "}".
listen() {
	local line
	answer=
	while IFS= read -r line <&"${HSM[0]}"; do
		answer+=$line$'\n'
		[ "$line" != '}' ] || return 0
	done
	fail "the session ended: $answer$(cat err.txt)"
}

# ask LINE: sends a command to the session, and stores the response in $answer.
ask() {
	type_in "$1"
	listen
}

# must LINE: sends a command to the session, and checks that it succeeds.
must() {
	ask "$1"
	[[ $answer == $'{\n  "error_code": 0,\n'* ]] || fail "$1: $answer"
}

# must_not LINE TEXT: sends a command to the session, and checks that it fails with exactly the message TEXT.
must_not() {
	ask "$1"
	same "refusal of $1" $'{\n  "error_code": 1,\n  "data": "'"$2"$'"\n}\n' "$answer"
}

# answered FILTER: applies a jq filter to the 'data' field of the last response, and prints compact JSON.
answered() {
	jq -c ".data | $1" <<<"$answer"
}

# Prints the cluster's quorum values as compact JSON.
values() {
	must 'quorum token-sign list-quorum-values'
	answered .
}

close_session() {
	type_in quit
	wait "$hsm_pid"
	same 'usage errors of the session' '' "$(cat err.txt)"
}

login() {
	must "login --username $1 --role $2 --password ${3:-Passw0rd!}"
}

logout() {
	must logout
}

# make_key_pair NAME: creates NAME.key and NAME.pub with the commands from the CloudHSM user guide.

make_key_pair() {
	openssl genrsa -out "$1.key" 2048 2>/dev/null
	openssl rsa -in "$1.key" -outform PEM -pubout -out "$1.pub" 2>/dev/null
}

# sign USER VALUE: signs the base64-encoded digest VALUE with USER.key, and prints the signature in base64.
sign() {
	echo -n "$2" | base64 -d >"$1.bin"
	openssl pkeyutl -sign -inkey "$1.key" -pkeyopt digest:sha256 -keyform PEM -in "$1.bin" -out "$1.sig"
	base64 -w0 "$1.sig"
}

# sign_tokens USER FILE: fills in the 'signed' field of each token in a key registration or MFA file.
sign_tokens() {
	local number count
	count=$(jq '.tokens | length' "$2")
	for ((number = 0; number < count; number++)); do
		jq --arg signed "$(sign "$1" "$(jq -r ".tokens[$number].unsigned" "$2")")" \
			".tokens[$number].signed = \$signed" "$2" >"$2.new"
		mv "$2.new" "$2"
	done
}

# approve USER ROLE FILE: adds USER's signature to the quorum token in FILE.
approve() {
	jq --arg username "$1" --arg role "$2" --arg signature "$(sign "$1" "$(jq -r .token "$3")")" \
		'.signatures += [{$username, $role, $signature}]' "$3" >"$3.new"
	mv "$3.new" "$3"
}

# register USER ROLE: logs in as USER, and registers USER.pub as the user's first quorum signing key.
register() {
	login "$1" "$2"
	must "quorum token-sign generate --service registration --token $1.token"
	same 'path of the registration token' "\"$1.token\"" "$(answered .path)"
	sign_tokens "$1" "$1.token"
	must "user change-quorum token-sign register --public-key $1.pub --signed-token $1.token"
	same "registration of $1" "{\"username\":\"$1\",\"role\":\"$2\"}" "$(answered .)"
	logout
}

# wait_for FILE: waits up to 30 seconds for the session to create FILE.
wait_for() {
	local tries
	for ((tries = 0; tries < 3000; tries++)); do
		[ ! -e "$1" ] || return 0
		sleep 0.01
	done
	fail "$1 is not written"
}

# cluster_of HSMS: creates the test cluster with the specified number of HSMs.
cluster_of() {
	localhsm set password-cost fast >/dev/null
	localhsm up --hsms "$1" --admin-password 'Passw0rd!' >/dev/null
	[ "$1" -gt 1 ] || configure-cli --disable-key-availability-check >/dev/null
}
