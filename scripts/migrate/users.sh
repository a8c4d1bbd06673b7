### Users and their logins

readonly USER_LINES='def is_split: any(..; . == "inconsistent");
	.data.users[] | [(.username | ascii_downcase), .role, .locked, (.mfa | length > 0),
		(.quorum | length > 0 and (is_split | not)), ."cluster-coverage" == "full",
		(."cluster-coverage" != "full" or (del(.username) | is_split))] | map(tostring | @uri) | join(" ")'

# list_users SIDE
list_users() {
	local answer page='' name its_role locked mfa registered whole disputed
	run_cli "$1" user list || return
	run_jq "$USER_LINES" || return
	printf '%s' "${answer:+$answer$'\n'}" >"$work/users" || refuse "cannot write to $work" || return
	for name in ${usernames[$1]}; do
		role[$1 $name]='' is_whole[$1 $name]='' is_disputed[$1 $name]=''
	done
	usernames[$1]=''
	while read -r name its_role locked mfa registered whole disputed; do
		usernames[$1]+=" $name" name="$1 $name"
		role[$name]=$its_role is_locked[$name]=$locked has_mfa[$name]=$mfa is_registered[$name]=$registered
		is_whole[$name]=$whole is_disputed[$name]=$disputed
	done <"$work/users"
}

# users_of SIDE ROLE
users_of() {
	local name
	for name in ${usernames[$1]}; do
		[[ ${role[$1 $name]} != "$2" ]] || echo "$name"
	done
}

# can_log_in SIDE USER
can_log_in() {
	[[ ! $2 || ! ${login_style[$1 $2]} ]] || return 0
	is_hopeless=true
	[[ $2 ]] || refuse "no admin can log in to the $1${admin_obstacle[$1]:+: ${admin_obstacle[$1]}}" || return
	refuse "$2 cannot log in to the $1: ${obstacle[$1 $2]:-there is no such user}"
}

# bar SIDE USER: repeated failures would lock the user out, and its applications too. The service has several texts for
# a refused login, so the list of users tells why it failed. It succeeds if an outage was the cause, and has ended.
bar() {
	local failure="the login failed ($cause), and is not tried again"
	local is_refused=false
	[[ ${has_logged_in[$1 $2]} || $cause =~ $BUSY || $cause == 'the session of'* ]] || is_refused=true
	if ! list_users "$1"; then
		is_refused=false
		[[ ! ${has_logged_in[$1 $2]} ]] || ! until_seen "the $1 answers" list_users "$1" || return 0
		failure+=". The cluster does not answer, so the password may be right"
	elif [[ ${is_disputed[$1 $2]} == true ]]; then
		failure+=". The HSMs disagree about the user, so the password may be right"
	elif [[ ${has_mfa[$1 $2]} == true ]]; then
		failure+=". Check the password and $2.pem of --signing-keys before the next run"
	elif [[ $1 == source ]]; then
		failure+='. Give the right password before the next run'
	else
		failure+='. Give the right password in --destination-credentials before the next run'
	fi
	! $is_refused || [[ ${is_disputed[$1 $2]} == true ]] || ! reaches_every_hsm "$1" || remember_refusal "$1" "$2"
	login_style[$1 $2]='' obstacle[$1 $2]=$failure
	[[ $kind != in-place ]] || login_style[source $2]='' obstacle[source $2]=$failure # Both sides are one cluster.
	can_log_in "$1" "$2"
}

# try_login SIDE USER: any failure counts as a refusal. A login can succeed although one HSM has another password.
# The simulation warns of that. AWS's client may not, so its silence proves nothing.
try_login() {
	local remarks=''
	if [[ ${login_style[$1 $2]} != single ]]; then
		session_open "$1 $2" || return
	else
		retry "$BUSY" run_process "$1 $2" key list --max-items 1 && remarks=$(<"$work/errors") || bar "$1" "$2" || return
	fi
	[[ $remarks != *'refused the login'* ]] || disagreement "$1" "the password of $2"
}

# KMS changes the password of kmsuser while a key store is connected. A lock-out would stop KMS.
has_idle_key_store() {
	call_aws "$1" kms describe-custom-key-stores \
		--query "CustomKeyStores[?CloudHsmClusterId == '${cluster_id[$1]}'].ConnectionState" &&
		[[ ${answer//DISCONNECTED/} != *[A-Z]* ]]
}

# find_obstacle SIDE USER: fails if a login would be in vain.
find_obstacle() {
	local name="$1 $2" key
	if [[ ! ${role[$name]} ]]; then
		refuse 'there is no such user'
	elif [[ $2 == kmsuser ]] && { [[ ! ${password[$name crypto-user]} ]] || ! has_idle_key_store "$1"; }; then
		refuse 'KMS has the password while a key store is connected. Disconnect it, and add the user to the credentials'
	elif [[ ! ${password[$name ${role[$name]}]} ]]; then
		refuse "the credentials have no line '${role[$name]} $2:PASSWORD'"
	elif [[ ${is_whole[$name]} != true ]]; then
		refuse 'the user is not on every HSM, so the password was not tried'
	elif [[ ${is_locked[$name]} != false ]]; then
		refuse 'the user is locked. An admin unlocks it with user change-password'
	elif [[ $kind:$1 == in-place:destination ]] && has_refused_password "$2" "${role[$name]}"; then
		refuse "${obstacle[source $2]}"
	elif was_refused "$1" "$2"; then
		refuse 'the login failed in an earlier run, and is not tried again until its line of the credentials changes.' \
			"If the password is right by now, delete $value"
	elif [[ ${has_mfa[$name]} == true ]] && ! { find_signing_key "$1" "$2" && $has_sessions; }; then
		refuse "the user has a second factor, which takes a session and its private key as $2.pem in --signing-keys." \
			'Give both, or turn MFA off for the migration'
	elif [[ ${has_mfa[$name]} == true ]]; then
		open_key "$key"
	fi
}

# has_refused_password USER ROLE
has_refused_password() {
	[[ ${obstacle[source $1]} == 'the login failed'* && ${password[source $1 $2]} == "${password[destination $1 $2]}" ]]
}

# check_login SIDE USER: the only login that is tried with an unproved password.
check_login() {
	local name="$1 $2"
	if [[ ! ${login_style[$name]} && ${obstacle[$name]} != 'the login failed'* ]]; then
		if find_obstacle "$1" "$2"; then
			login_style[$name]=single pin[$name]=$2:${password[$name ${role[$name]}]}
			if [[ ${has_mfa[$name]} == true ]]; then
				login_style[$name]=mfa
			elif $has_sessions && [[ ${pin[$name]} != *[[:cntrl:]]* ]] &&
				{ $reads_quotes || is_plain "${pin[$name]}"; }; then
				login_style[$name]=session
			fi
			[[ ${is_imagined[$name]} ]] || { try_login "$1" "$2" && has_logged_in[$name]=true; }
			[[ ! ${has_logged_in[$name]} ]] || forget_refusal "$1" "$2"
		else
			obstacle[$name]=$cause
		fi
	fi
	can_log_in "$1" "$2"
}

# find_admin SIDE
find_admin() {
	local user
	for user in ${admin[$1]} $(users_of "$1" admin); do
		if check_login "$1" "$user"; then
			admin[$1]=$user
			return
		fi
		[[ ${admin_obstacle[$1]} && ! ${password[$1 $user admin]} ]] ||
			admin_obstacle[$1]="$user: ${obstacle[$1 $user]}"
	done
	admin[$1]=''
	can_log_in "$1" ''
}
