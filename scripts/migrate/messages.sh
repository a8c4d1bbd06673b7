### Messages

say() {
	if $dry_run; then printf '# %s\n' "$*"; else printf '%s\n' "$*"; fi
}

warn() {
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

# Prints a command of a dry run, quoted for a shell.
show() {
	local line
	printf -v line '%q ' "$@"
	printf '%s\n' "${line% }"
}

has_word() {
	[[ " $1 " == *" $2 "* ]]
}
