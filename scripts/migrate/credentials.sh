### Credentials: the same grammar as in collect

# add_credential SIDE LINE: its messages quote no input. If it succeeds, $cause may hold a warning.
add_credential() {
	local +x name secret
	cause=''
	[[ $2 =~ ^(crypto-user|admin)[[:blank:]]+([A-Za-z0-9_.-]+):(.+)$ && $2 != *$'\r'* ]] ||
		refuse 'is not ROLE USERNAME:PASSWORD' || return
	name="$1 ${BASH_REMATCH[2],,} ${BASH_REMATCH[1]}" secret=${BASH_REMATCH[3]}
	[[ ! ${password[$name]} || ${password[$name]} == "$secret" ]] ||
		refuse 'gives a user a second password: use --destination-credentials' || return
	password[$name]=$secret
	case $secret in
	[[:blank:]]* | *[[:blank:]] | *[[:blank:]]'#'* | \"*\" | \'*\')
		cause='has blanks, quotes or a comment that count as part of the password'
		;;
	esac
}

# read_credentials SIDE FILE: takes byte order marks, CR LF and UTF-16.
read_credentials() {
	local +x line
	local number=0 is_utf16=false
	[[ -r $2 && ! -d $2 ]] || die "cannot read $2"
	while IFS= read -r line || [[ $line ]]; do
		number=$((number + 1))
		[[ $number != 1 || $line != @($'\xff\xfe'|$'\xfe\xff')* ]] || is_utf16=true line=${line:2}
		line=${line#$'\xef\xbb\xbf'} line=${line%"${line##*[!$'\r']}"} line=${line#"${line%%[![:blank:]]*}"}
		[[ $line && $line != '#'* ]] || continue
		{ ! $is_utf16 || [[ $line != *[![:blank:][:print:]]* ]] ||
			refuse 'has characters beyond ASCII: save the file as UTF-8'; } && add_credential "$1" "$line" ||
			die "line $number of $2 $cause. No user has logged in"
		[[ ! $cause ]] || warn "line $number of $2 $cause"
	done < <(tr -d '\000' <"$2")
}

# The destination has the passwords of the source, unless the user gives others.
read_all_credentials() {
	local name
	[[ $credentials ]] || add_credential source "$CLOUDHSM_ROLE $CLOUDHSM_PIN" ||
		die 'check CLOUDHSM_ROLE and CLOUDHSM_PIN'
	unset CLOUDHSM_ROLE CLOUDHSM_PIN
	[[ ! $credentials ]] || read_credentials source "$credentials"
	[[ ! $destination_credentials ]] || read_credentials destination "$destination_credentials"
	for name in "${!password[@]}"; do
		: "${password[destination ${name#* }]:=${password[$name]}}"
	done
}
