### Refused passwords: each failure counts towards a lock-out, also that of a later run

# name_refusal SIDE USER: sets $value to the file that remembers it.
name_refusal() {
	value=$directory/state/refused-$mode-${cluster_id[$1]}-$2
}

# mark_login SIDE USER: prints 12 bits of a digest. They show a change, and fit one in 4,096 other passwords too.
mark_login() {
	local key side=$1
	[[ $kind != in-place ]] || side=source
	{
		printf '%s\n' "${cluster[$side certificate]}" "$2" "${password[$1 $2 ${role[$1 $2]}]}"
		[[ ${has_mfa[$1 $2]} != true ]] || ! find_signing_key "$1" "$2" || cat -- "$key"
	} | sha256sum | cut -c 1-3
}

# remember_refusal SIDE USER: also in a run that only reads.
remember_refusal() {
	name_refusal "$1" "$2"
	{ mkdir -p "${value%/*}" && mark_login "$1" "$2" >"$value"; } 2>/dev/null ||
		warn "cannot write $value, so the next run would try the password of $2 again"
}

# was_refused SIDE USER: whether an earlier run has tried the same line in vain.
was_refused() {
	name_refusal "$1" "$2"
	[[ -f $value && $(<"$value") == "$(mark_login "$1" "$2")" ]]
}

# forget_refusal SIDE USER
forget_refusal() {
	name_refusal "$1" "$2"
	[[ ! -f $value ]] || rm -f "$value"
}
