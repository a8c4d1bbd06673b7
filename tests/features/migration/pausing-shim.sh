#!/bin/bash
# Wraps aws and cloudhsm-cli so that interference.py can pause the runbook before a command.
#
# Each command, including those in an interactive session, is appended to the file "calls". If its number is in the list
# $PAUSE_AT, the shim writes to the FIFO "paused", and waits for a line from the FIFO "resume". For an aws command, the
# line "reject" drops the request, and "lose" drops the response.
PATH=${PATH#*:}

# The runbook sets XDG_STATE_HOME for the script "collect", which begins the final check.
announce() {
	local calls
	echo "${XDG_STATE_HOME:+collect }$*" >>calls
	mapfile calls <calls
	[[ " $PAUSE_AT " != *" ${#calls[@]} "* ]] || { echo >paused; read -r order <resume; }
}

if [[ $0 == */aws ]]; then
	[[ $3 == --generate-cli-skeleton ]] || announce "$1 $2"
	case $order in
	reject) echo 'An error occurred (AccessDeniedException)' >&2 ;;
	lose) localhsm "$@" >/dev/null; echo 'Read timeout on endpoint URL' >&2 ;;
	*) exec localhsm "$@" ;;
	esac
	exit 254
elif [[ $1 != interactive ]]; then
	announce "$1 $2"
	exec cloudhsm-cli "$@"
fi
exec cloudhsm-cli "$@" < <(while IFS= read -r line; do
	# "quit" can't pause the runbook, which continues if a session doesn't end within a few seconds.
	[[ $line == quit ]] || announce "${line%% --*}"
	printf '%s\n' "$line"
done)
