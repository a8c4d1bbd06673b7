#!/bin/bash
# Wraps aws and cloudhsm-cli so that tests can observe and disrupt the runbook.
#
# Each command, including those in an interactive session, is appended to the file $CALLS without its password. Calls
# that the AWS CLI only parses are appended to $CALLS.parsed. These variables inject failures:
# - KILL_BEFORE=N or KILL_AFTER=N kills process $RUNBOOK before or after the Nth command that matches $KILL_PATTERN.
# - BEFORE and AFTER contain shell code to run around the first $HOOK_TIMES commands that match $HOOK_PATTERN. The
#   output of $AFTER is printed before the command's response.
# - PIPE makes interactive sessions misbehave: "fails" exits immediately, "holds" buffers all output until the session
#   ends, and "literally" treats quotes as ordinary characters.
set +x
PATH=${PATH#*:}
program=${0##*/}

# is_among PATTERN FIRST LAST: succeeds if the current command is the Nth match of PATTERN, with FIRST <= N <= LAST.
is_among() {
	local count
	[[ $1 && $2 && $call =~ $1 ]] && count=$(grep -c -E -e "$1" "$CALLS") && ((count >= $2 && count <= $3))
}

# observe TEXT COMMAND...: logs TEXT and runs COMMAND, along with any kill or hook that matches TEXT.
observe() {
	local call="$program ${1//$'\n'/}" status hooked=false
	printf '%s\n' "${call%%--password*}" >>"$CALLS"
	! is_among "${KILL_PATTERN:-.}" "$KILL_BEFORE" "$KILL_BEFORE" || { kill -9 "$RUNBOOK"; exit 1; }
	! is_among "$HOOK_PATTERN" 1 "${HOOK_TIMES:-1}" || hooked=true
	! $hooked || bash -c "$BEFORE" >/dev/null 2>&1 </dev/null
	if is_among "${KILL_PATTERN:-.}" "$KILL_AFTER" "$KILL_AFTER"; then
		"${@:2}" >/dev/null 2>&1
		kill -9 "$RUNBOOK"
		exit 1
	fi
	if ! $hooked; then
		"${@:2}"
		return
	fi
	output=$("${@:2}")
	status=$?
	bash -c "$AFTER" 2>/dev/null </dev/null
	printf '%s\n' "$output"
	return "$status"
}

# relay LINE: sends LINE to the interactive session. Waits for the response only if a kill or hook is configured.
relay() {
	local answer
	printf '%s\n' "$1" >&7
	[[ $KILL_PATTERN$HOOK_PATTERN && $1 != @(quit|*--help*) ]] || return 0
	while IFS= read -r answer <&8; do
		printf '%s\n' "$answer"
		[[ $answer != '}' && $answer != [Ee]rror:* ]] || break
	done
}

if [[ $3 == --generate-cli-skeleton ]]; then
	printf '%s\n' "$*" >>"$CALLS.parsed"
	exec "$program" "$@"
elif [[ $1 != interactive ]]; then
	observe "$*${CLOUDHSM_PIN:+ # as ${CLOUDHSM_PIN%%:*}}" "$program" "$@"
	exit
fi
echo "$program $*" >>"$CALLS"
[[ $PIPE != fails ]] || exit 1
if [[ $PIPE == holds ]]; then
	output=$("$program" "$@")
	printf '%s\n' "$output"
	exit
elif [[ $KILL_PATTERN$HOOK_PATTERN ]]; then
	coproc "$program" "$@" 2>&1
	exec 7>&"${COPROC[1]}" 8<&"${COPROC[0]}"
else
	exec 7> >("$program" "$@")
fi
while IFS= read -r line; do
	[[ $PIPE != literally ]] || line=${line//\'/\\\'}
	observe "$line" relay "$line"
	[[ $line != quit ]] || break
done
