### Guards: a twin has the ids of the real clusters, so the two must never be confused

find_tools() {
	local tool prefixes=()
	for tool in aws grep jq openssl sed timeout; do
		command -v "$tool" >/dev/null || die "$tool is not on the PATH. Install it"
	done
	cli=$(command -v cloudhsm-cli || echo /opt/cloudhsm/bin/cloudhsm-cli)
	[[ -x $cli ]] || die 'cloudhsm-cli is not on the PATH, nor under /opt/cloudhsm'
	configure=${cli%/*}/configure-cli
	[[ -x $configure ]] || configure=$(command -v configure-cli)
	cli_version=$("$cli" --version 2>&1 </dev/null)
	cli_number=''
	[[ ! $cli_version =~ cloudhsm-cli\ v?([0-9]+)\.([0-9]+) ]] ||
		cli_number=$((BASH_REMATCH[1] * 100 + 10#${BASH_REMATCH[2]}))
	[[ $cli_number ]] || warn "$cli --version shows no version, so the script presumes that it is new enough"
	((${cli_number:-515} >= 515)) || die "$cli is older than 5.15. Update it"
	[[ $mode == rehearsal ]] || prefixes=(/opt/cloudhsm)
	prefixes+=(${LOCALHSM_CLIENT:+"$LOCALHSM_CLIENT"} ${LOCALHSM_HOME:+"$LOCALHSM_HOME/client"} "${cli%/*}/..")
	for client_config in "$CLOUDHSM_CONFIG_FILENAME" "${prefixes[@]/%//etc/cloudhsm-cli.cfg}"; do
		[[ ! -f $client_config ]] || break
	done
}

guard_rehearsal() {
	[[ $LOCALHSM_RUN == 1 && $AWS_ENDPOINT_URL =~ ^http://127\.0\.0\.1:[0-9]+/?$ ]] ||
		die "--rehearsal runs only under localhsm run, which keeps it away from AWS:" \
			"localhsm run -- bash $0 --rehearsal --credentials FILE"
	[[ $cli_version == *localhsm* ]] ||
		die "--rehearsal refuses $cli: it is not localhsm's, and may reach real HSMs"
	[[ ! $configure || $("$configure" --version 2>&1 </dev/null) == *localhsm* ]] ||
		die "--rehearsal refuses $configure: it is not localhsm's"
	endpoint=(--endpoint-url "$AWS_ENDPOINT_URL")
	# localhsm twin puts the keys of registered users there.
	: "${signing_keys:=$LOCALHSM_HOME/user-keys}"
}

is_local_url() {
	[[ ${1,,} =~ ^[[:space:]]*([a-z]+://)?(127\.|localhost|0\.0\.0\.0|\[::1?\]) ]]
}

# Whether a file of aws gives the current profile, or its services, an endpoint on this machine.
has_local_endpoint() {
	local line section='' profile=${AWS_PROFILE:-${AWS_DEFAULT_PROFILE:-default}} services='' local_sections=''
	[[ -r $1 ]] || return 1
	while read -r line || [[ $line ]]; do
		if [[ $line =~ ^\[\ *(profile\ +)?([^]]*)\] ]]; then
			section=${BASH_REMATCH[2]//[[:space:]\"]/}
		elif [[ $line =~ ^services\ *=\ *([^[:space:]]+) && $section == "${profile// /}" ]]; then
			services=services${BASH_REMATCH[1]}
		elif [[ $line =~ ^endpoint_url\ *=(.*) ]] && is_local_url "${BASH_REMATCH[1]}"; then
			local_sections+=" $section"
		fi
	done <"$1"
	has_word "$local_sections" "${profile// /}" || { [[ $services ]] && has_word "$local_sections" "$services"; }
}

guard_real() {
	local name file
	[[ ! $LOCALHSM_RUN ]] || die '--real does not run under localhsm run. Use --rehearsal there'
	[[ $cli_version != *localhsm* ]] ||
		die "--real refuses $cli: it is localhsm's. Put AWS's client first on the PATH"
	for name in "${!AWS_ENDPOINT_URL@}"; do
		! is_local_url "${!name}" || die "--real refuses $name: it names an endpoint on this machine. Unset it"
	done
	for file in "${AWS_CONFIG_FILE:-$HOME/.aws/config}" "${AWS_SHARED_CREDENTIALS_FILE:-$HOME/.aws/credentials}"; do
		! has_local_endpoint "$file" ||
			die "--real refuses the profile in $file: its endpoint_url is on this machine." \
				"Choose another AWS_PROFILE"
	done
	[[ $(aws --version 2>&1 </dev/null) != *localhsm* ]] || die "--real refuses $(command -v aws): it is localhsm"
	endpoint=()
}

# Sets $caller to the ARN of the user or role.
check_account() {
	local account user
	call_aws source sts get-caller-identity --query '[Account, UserId, Arn]' ||
		die "aws cannot say which account it uses: $cause"
	read -r account user caller < <(echo "$answer")
	# The simulation's account can be set, and its user cannot.
	[[ $account != "$SIMULATED_ACCOUNT" && $user != "$SIMULATED_USER" ]] ||
		die "--real refuses the account $account: the simulation has answered"
	say "AWS account $account"
}
