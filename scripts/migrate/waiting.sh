### Waiting and trying again

# In a rehearsal the simulation's clock advances instead.
pause() {
	if [[ $mode == real ]]; then
		sleep "$1" 9>&-
	else
		localhsm clock advance --by "$1s" >/dev/null </dev/null || die 'localhsm clock advance failed'
	fi
}

# retry PATTERN COMMAND...: repeats it up to 5 times while the cause matches, unless it makes a copy of a key.
retry() {
	local seconds
	for seconds in 1 2 4 8 16; do
		! "${@:2}" || return 0
		! $makes_copy && [[ $cause =~ $1 ]] || return 1
		pause "$seconds"
	done
	"${@:2}"
}

# wait_until TEXT MINUTES COMMAND...: tries the command 60 times in that many minutes.
wait_until() {
	local try
	if $dry_run; then
		say "Wait until $1"
		return
	fi
	for ((try = 0; try < 60; try++)); do
		! "${@:3}" || return 0
		((try > 0)) || say "Waiting until $1"
		pause "$2"
	done
	die "gave up after $2 minutes of waiting until $1. Run the script again to wait longer"
}

# until_seen TEXT COMMAND...: repeats a command that looks at the HSMs, and repairs what it can, for up to 10 minutes.
until_seen() {
	local try
	for ((try = 0; try < repair_tries; try++)); do
		((try != 2)) || say "Waiting until $1: $cause"
		((try < 2)) || pause 30
		is_hopeless=false
		if "${@:2}" || $dry_run; then return 0; elif $is_hopeless; then return 1; fi
	done
	((repair_tries < 3)) || repair_tries=3 # The fault lasts, so do not wait as long again.
	return 1
}
