### Running cloudhsm-cli

# member PATTERN: sets $value to the first string of that name in $answer. It is much faster than jq.
# shellcheck disable=SC2295 # a pattern
member() {
	[[ $answer == *\"$1\":* ]] && value=${answer#*\"$1\":*\"} && value=${value%%\"*}
}

# The client may report an error and still exit with 0.
check_answer() {
	[[ $answer != *'"error_code": 0'* ]] || return 0
	local pattern='"data": *"(([^"\\]|\\.)*)"'
	[[ ! $answer =~ \"error_code\":\ *0 ]] || return 0
	if [[ $answer =~ $pattern ]]; then refuse "${BASH_REMATCH[1]//[^[:print:]]/?}"; else explain_failure; fi
}

# capture COMMAND...: sets $answer. If $page names a file, that gets the output, and $answer only the outer members.
capture() {
	if [[ $page ]]; then "$@" >"$page"; answer=$(grep -a -v '^     ' "$page"); else answer=$("$@"); fi
}

# run_process LOGIN WORD...: a process and a login for one command. A command for both sides names their ids itself.
run_process() {
	local from=${1%,*} to=${1#*,}
	[[ $1 != *' '* ]] || local -x CLOUDHSM_ROLE=${role[$from]} CLOUDHSM_PIN=${pin[$from]}
	[[ $1 != *,* ]] || local -x DESTINATION_CLOUDHSM_ROLE=${role[$to]} DESTINATION_CLOUDHSM_PIN=${pin[$to]}
	capture "$cli" "${@:2}" ${cluster_option[${1% *}]} 2>"$work/errors" </dev/null
	check_answer
}

# each_user LOGIN COMMAND: runs COMMAND SIDE USER for each user of the LOGIN, until it fails.
each_user() {
	[[ $1 != *' '* ]] || { "$2" ${1%,*} && { [[ $1 != *,* ]] || "$2" ${1#*,}; }; }
}

# in_session LOGIN WORD...: a second factor, a token and a new password need a session. Otherwise words that need
# quotes go as a single command.
in_session() {
	local +x word styles="${login_style[${1%,*}]} ${login_style[${1#*,}]}"
	for word; do
		case $word in --token | --signed-token | --approval | --payload-approval | --password=*) return 0 ;; esac
	done
	[[ $styles == *mfa* ]] || { [[ $styles == 'session session' ]] && is_plain "${@:2}"; }
}

# run_cli LOGIN WORD...: sets $answer. A single command does not show whether it or its login has failed: a list does.
run_cli() {
	local failure
	allow "$READING_COMMAND" "${@:2}"
	each_user "$1" can_log_in || return
	if in_session "$@"; then
		session_open "$1" && retry "$BUSY" session_ask "${@:2}"
	elif ! retry "$BUSY" run_process "$@"; then
		failure=$cause
		[[ $cause =~ $BUSY ]] || each_user "$1" try_login || return
		refuse "$failure"
	fi
}

# client_option SIDE NAME: prints what the client's configuration has for that cluster.
client_option() {
	[[ ! -r $client_config ]] || jq -r --arg id "${cluster_option[$1]#* }" --arg name "$2" \
		'first(.clusters[]?.cluster | select((.cluster_id // "") == $id)[$name]) // empty' "$client_config"
}
