### Running cloudhsm-cli

# For sed -E. The client may write its log among its answers, even within a line. A label ends with a quote, and stays.
readonly DROP_LOG=':again
	/[0-9]Z +[A-Z]+ +\[/ {
		/",?\r?$/ b kept
		s/[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+Z +[A-Z]+ +\[.*//; T kept
		$!N; s/\n//; b again
	}
	:kept'
# Prints one answer, without prompts and other lines. A usage error has a line "error:" instead. The first rule only
# saves time.
readonly ANSWER_LINES='/Z |\r/!{/^     /{p; d}}
	'$DROP_LOG'
	/^     [^\r]*$/ {p; d}
	s/\r$//; s/^([^ ]+ > )+//; s/^[^ {].*\{$/{/
	/^[Ee]rror:/ {s/.*password.*/error:/; w /dev/stderr
		q}
	/^[{} ]/!d
	p; /^     /!w /dev/stderr
	/^}/q'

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

# read_page COMMAND...: the command ends with sed. The answer goes to the file $page, and $answer gets its outer members.
read_page() {
	"$@" -n -E "$ANSWER_LINES" >"$page" 2>"$work/outer"
	IFS= read -r -d '' answer <"$work/outer"
	answer=${answer%$'\n'}
}

# Takes prompts and log lines out of $answer. Most answers have none.
tidy_answer() {
	[[ $answer != '{'*'}' || $answer == *[0-9]Z\ * || $answer == *$'\n'[^\ \}]* || $answer == *$'\r'* ]] ||
		return 0
	answer=$(printf '%s\n' "$answer" | sed -n -E "$ANSWER_LINES" 2>/dev/null)
}

# run_process LOGIN WORD...: a process and a login for one command. A command for both sides names their ids itself.
run_process() {
	local from=${1%,*} to=${1#*,}
	[[ $1 != *' '* ]] || local -x CLOUDHSM_ROLE=${role[$from]} CLOUDHSM_PIN=${pin[$from]}
	[[ $1 != *,* ]] || local -x DESTINATION_CLOUDHSM_ROLE=${role[$to]} DESTINATION_CLOUDHSM_PIN=${pin[$to]}
	local command=("$cli" "${@:2}" ${cluster_option[${1% *}]})
	if [[ $page ]]; then
		"${command[@]}" >"$work/output" 2>"$work/errors" </dev/null
		read_page sed <"$work/output"
	else
		answer=$(exec "${command[@]}" 2>"$work/errors" </dev/null)
		[[ ! $answer ]] || tidy_answer
	fi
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

# read_client_config: sets $client. A cluster from configure-cli -a has the id "".
read_client_config() {
	local answer id name text
	client=()
	[[ -r $client_config ]] && answer=$(<"$client_config") && run_jq '.clusters[]?.cluster | (.cluster_id // "") as $id
		| .addresses = ([.servers[]?.hostname] | join(" ")) | to_entries[] | select(.value)
		| "\($id)|\(.key)|\(.value)"' || return 0
	while IFS='|' read -r id name text; do
		client[$id|$name]=$text
	done < <(printf '%s\n' "$answer")
}

# client_option SIDE NAME: prints what the client's configuration has for that cluster.
client_option() {
	printf '%s\n' "${client[${cluster_option[$1]#* }|$2]}"
}
