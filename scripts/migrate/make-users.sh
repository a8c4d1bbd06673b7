### Making the users of the destination [clone cluster]

# pipe_password LOGIN PASSWORD WORD...: a client that holds its answers back gets the whole session at once.
pipe_password() {
	local login=$1
	printf '%s\n' ${pin[$login]:+"login --username ${login#* } --role admin --password=${pin[$login]#*:}"} \
		"${*:3} --password=$2" quit |
		timeout "$ANSWER_TIMEOUT" "$cli" interactive ${cluster_option[${login% *}]} >/dev/null 2>&1
	answer=''
	log 'The answer to this change is not read. The next list of users shows whether it was made'
}

# type_password LOGIN WORD...
type_password() {
	local login=$1
	say "cloudhsm-cli ${*:2} now asks for the new password. Type the one from the credentials"
	answer=$([[ ! ${pin[$login]} ]] || export CLOUDHSM_ROLE=admin CLOUDHSM_PIN=${pin[$login]}
		"$cli" "${@:2}" ${cluster_option[${login% *}]} </dev/tty)
	check_answer
}

# password_change LOGIN PASSWORD WORD...: a command of an admin or of nobody, with a new password.
password_change() {
	local +x login=$1 secret=$2 words=("${@:3}") value who
	show_command "$login" "${words[@]}" --password=
	if $dry_run || $has_sessions; then
		hsm_change "$login" "${words[@]}" "--password=$secret"
	elif $allows_pipe && is_plain "$secret" "${pin[$login]}"; then
		change "$who" "$value" pipe_password "$login" "$secret" "${words[@]}"
	else
		change "$who" "$value" type_password "$login" "${words[@]}"
	fi
}

# is_missing USER: the plan puts the user on the destination, and not every HSM there has it yet.
is_missing() {
	[[ ${user_route[$1]} == @(create|replicate|restore) && ! ${planned[waived $1]} &&
		"${is_whole[destination $1]} ${role[destination $1]}" != "true ${user_role[$1]}" ]]
}

# can_create USER ROLE
can_create() {
	local +x secret=${password[destination $1 $2]}
	if [[ ! $secret ]]; then
		refuse "the credentials have no line '$2 $1:PASSWORD'"
	elif [[ ! $secret =~ ^[^:[:cntrl:]]{8,}$ ]] || (($(printf '%s' "$secret" | tr -d '\200-\277' | wc -c) > 32)); then
		refuse 'a new password must have 8 to 32 characters, and no colon or tab.' \
			'Give another in --destination-credentials'
	elif has_refused_password "$1" "$2"; then
		refuse 'the source has refused the password'
	elif ! $has_sessions && ! { $allows_pipe && is_plain "$secret"; } && ! (: </dev/tty) 2>/dev/null; then
		refuse "cloudhsm-cli must ask for the new password on a terminal, because $no_sessions." \
			'Run the script on one'
	fi
}

# service_quorum SIDE SERVICE: sets $value.
service_quorum() {
	value=1
	[[ ! ${is_imagined[$1 admin]} ]] || return 0
	run_cli "$1" quorum token-sign list-quorum-values || die "cannot read the $1: $cause"
	[[ ! $answer =~ \"$2\":\ *([0-9]+) ]] || value=${BASH_REMATCH[1]}
}

# A replicated user keeps password and registration. But user replicate takes no approval, so a quorum rules it out.
is_replicated() {
	[[ $kind == *clone && ${user_route[$1]} != create ]] && ((user_quorum < 2))
}

# can_bring USER: what can be known before the destination exists.
can_bring() {
	[[ ${role[source $1]} ]] || refuse 'the source has no such user' || return
	[[ ${role[destination $1]:-${user_role[$1]}} == "${user_role[$1]}" ]] ||
		refuse 'the destination has a user of that name with another role' || return
	if is_replicated "$1"; then can_log_in source "${admin[source]}"; else can_create "$1" "${user_role[$1]}"; fi
}

bring_user() {
	local login="destination ${admin[destination]}" option=() request
	local who=(--username "${user_spelling[$1]}" --role "${user_role[$1]}")
	if is_replicated "$1"; then
		hsm_change "source ${admin[source]},$login" user replicate "${who[@]}" "${both_clusters[@]}"
		return
	elif ((user_quorum > 1)); then
		request="Command: $(show cloudhsm-cli user create "${who[@]}" ${cluster_option[destination]})"
		find_approvers destination "$user_quorum" $(users_of destination admin) &&
			approve $login "$user_quorum" "create the user $1"$'\n'"$request" --service user || return
		option=(--approval "$work/approved.json")
	fi
	password_change "$login" "${password[destination $1 ${user_role[$1]}]}" user create "${who[@]}" "${option[@]}"
}

# imagine_user USER [ROLE]
imagine_user() {
	usernames[destination]+=" $1" role[destination $1]=${2:-${user_role[$1]}} is_whole[destination $1]=true
	is_locked[destination $1]=false is_imagined[destination $1]=true
}

# register_user USER KEY
register_user() {
	local token=$work/registration.json
	hsm_change "destination $1" quorum token-sign generate --service registration --token "$token" || return
	$dry_run || { with_key "$2" pkey -in "$2" -pubout -out "$work/user.pub" && sign_challenges "$token" "$2"; } || return
	hsm_change "destination $1" user change-quorum token-sign register --public-key "$work/user.pub" \
		--signed-token "$token"
}

# needs_registration USER: whom the source has registered for quorum, the destination should too.
needs_registration() {
	[[ ${is_registered[source $1]} == true && ${is_whole[destination $1]} == true &&
		${is_registered[destination $1]} != true && ${user_route[$1]} != @(stays|undecided) ]]
}

# change_users create|register: fails while it finds work. A change that only some HSMs have taken is repeated.
change_users() {
	local user key busy=''
	$dry_run || { reaches_every_hsm destination && list_users destination; } || return
	for user in "${users[@]}"; do
		[[ ! ${user_failure[$1 $user]} || ${is_disputed[destination $user]} == true ]] || continue
		if [[ $1 == create ]]; then
			is_missing "$user" || continue
			can_bring "$user" && can_log_in destination "${admin[destination]}"
		else
			needs_registration "$user" || continue
			can_sign destination "$user" && check_login destination "$user" &&
				{ $has_sessions || refuse "$no_sessions"; }
		fi || { user_failure[$1 $user]=$cause && continue; }
		busy+=" $user" was_attempted+=" $1:$user"
		save "user-$user" "$1"
		[[ $1 != create ]] || forget_refusal destination "$user"
		if [[ $1 == create ]]; then bring_user "$user"; else register_user "$user" "$key"; fi &&
			cause='the destination does not list the change'
		user_failure[$1 $user]=$cause
		$dry_run || continue
		if [[ $1 == create ]]; then imagine_user "$user"; else is_registered[destination $user]=true; fi
	done
	[[ ! $busy ]] || refuse "not every HSM has the change of$busy"
}

provide_users() {
	local user step was_attempted=''
	service_quorum destination user
	user_quorum=$value
	for step in create register; do
		until_seen 'every HSM has the users' change_users "$step" || fail_run "The users are not ready: $cause."
	done
	for user in "${users[@]}"; do
		if is_missing "$user"; then
			! $dry_run || fail_run "The user $user would not be made: ${user_failure[create $user]}."
		elif ! $dry_run; then
			user_failure[create $user]=''
			! has_word "$was_attempted" "create:$user" || say "Made the user $user"
			needs_registration "$user" || continue
			note "$user must register for quorum on the destination with user change-quorum token-sign register" \
				"(${user_failure[register $user]})."
			! has_word "$was_attempted" "register:$user" || has_failed=true
		fi
	done
}

# What only the users themselves can restore, or what would have stood in the way of the migration.
note_missing_protection() {
	local user service wanted
	for user in "${users[@]}"; do
		[[ ${has_mfa[source $user]} != true || ! ${role[destination $user]} ||
			( $kind == *clone && ${is_imagined[destination $user]} ) ||
			${has_mfa[destination $user]} == true ]] ||
			note "$user has no second factor on the destination. Set it with user change-mfa token-sign."
	done
	if [[ $kind == *cluster && ${cluster[source type]} != hsm1.medium ]] &&
		run_cli source cluster mtls list-trust-anchors && [[ $answer == *certificate-reference* ]]; then
		note 'The source has trust anchors for mTLS. Register them on the destination, and set the enforcement.'
	fi
	for service in user quorum cluster; do
		service_quorum source "$service"
		wanted=$value
		((wanted >= ${planned[source quorum $service]:-0})) || wanted=${planned[source quorum $service]}
		((wanted >= 2)) && service_quorum destination "$service" && ((value < wanted)) || continue
		note "Last, run on the destination: quorum token-sign set-quorum-value --service $service --value $wanted"
		# An unrelated cluster may lack what it lacked when the plan was made.
		[[ $kind != *clone ]] && ((value >= ${planned[destination quorum $service]:-0})) || has_failed=true
	done
	[[ $kind != *clone || ${cluster[source type]} == hsm1.medium ]] || check_mtls_of_clone
}

# count_mtls SIDE: sets $value to the number of trust anchors, and $answer to the enforcement.
count_mtls() {
	run_cli "$1" cluster mtls list-trust-anchors || return
	value=${answer//certificate-reference/$'\a'} value=${value//[^$'\a']/} value=${#value}
	local found=$value
	[[ ${admin[$1]} ]] && run_cli "$1 ${admin[$1]}" cluster mtls get-enforcement && value=$found
}

# An older backup lacks what was set later.
check_mtls_of_clone() {
	local anchors enforcement
	! $dry_run && count_mtls source && ((value > 0)) && anchors=$value enforcement=$answer && count_mtls destination ||
		return 0
	((value >= anchors)) && [[ $enforcement != *'"cluster"'* || $answer == *'"cluster"'* ]] ||
		fail_run 'The clone has less mutual TLS than the source. Register its trust anchors, and set the enforcement.'
}
