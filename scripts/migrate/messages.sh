### Messages

# log TEXT...: appends to the log, if there is one, with the time before each line.
log() {
	[[ $log_file ]] || return 0
	local text=$* now
	printf -v now '%(%FT%TZ)T' -1
	printf '%s\n' "$now ${text//$'\n'/$'\n'$now }" 2>/dev/null >>"$log_file" || is_log_whole=false
}

say() {
	log "$@"
	if $dry_run; then printf '# %s\n' "$*"; else printf '%s\n' "$*"; fi
}

warn() {
	log "$@"
	printf 'migrate.sh: %s\n' "$*" >&2
}

die() {
	warn "$@"
	exit 1
}

# Something that the user has to know or do. The summary lists it.
note() {
	[[ ${is_found[$*]} ]] || notes+=("$*") is_found[$*]=true
}

refuse() {
	cause=$*
	return 1
}

# quote WORD...: sets $value to the words, quoted for a shell.
quote() {
	printf -v value '%q ' "$@"
	value=${value% }
}

show() {
	local value
	quote "$@"
	printf '%s\n' "$value"
}

has_word() {
	[[ " $1 " == *" $2 "* ]]
}
