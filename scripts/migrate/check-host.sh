### Checking this host, and the rights of the caller

# After configure-cli -a the configuration has one cluster without an id. Its addresses show which one it is.
check_client() {
	local address
	cluster_option[source]="--cluster-id ${cluster_id[source]}"
	cluster_option[destination]="--cluster-id ${cluster_id[destination]}"
	[[ -r $client_config ]] || return 0
	read_client_config
	for address in ${client[|addresses]}; do
		[[ "${cluster[source hsms]} " != *",$address "* ]] || cluster_option[source]=''
	done
	[[ ! ${cluster_option[source]} || $(client_option source servers) ]] || list_users source ||
		finding Stop "$client_config does not have the source. Add it with configure-cli add-cluster."
}

# keeps_history: sends a marker through a session, and sets $value to a file that has it then. Passwords would be there.
keeps_history() {
	local marker=$TAG-$run_id place file files changed=()
	printf '%s\n' "user list --help $marker" quit |
		timeout "$ANSWER_TIMEOUT" "$cli" interactive ${cluster_option[source]} &>/dev/null
	for place in . "${TMPDIR:-/tmp}" "${client_config%/*}"/{.,..,../run} ~ "${XDG_STATE_HOME:-$HOME/.local/state}" \
		"${XDG_DATA_HOME:-$HOME/.local/share}" "${XDG_CACHE_HOME:-$HOME/.cache}" "${XDG_CONFIG_HOME:-$HOME/.config}"; do
		find_files "$place" {,.}'*'{'[Hh]ist*',cloudhsm'*'{,/{,.}'*[Hh]ist*'}}
		for file in "${files[@]}"; do
			[[ ! -f $file || $file == *.log?(.*) || $work/plan -nt $file ]] || changed+=("$file")
		done
	done
	((${#changed[@]} > 0)) || return
	value=$(grep -s -l -F -e "$marker" -- "${changed[@]}") value=${value%%$'\n'*}
	[[ $value ]]
}

# Whether the client answers at once on a pipe, and reads quotes there. Neither command needs a login.
check_sessions() {
	local began=$SECONDS took
	no_sessions='--single-commands forbids sessions'
	$allows_pipe && no_sessions='cloudhsm-cli does not answer on a pipe' || return 0
	run_cli source user list || no_sessions='the source does not answer' # Its time sets the limit.
	took=$((SECONDS - began))
	session_start probe source
	reads_quotes=true
	session_send user list && { session_receive $((5 + 3 * took)) || [[ $answer == *error_code* ]]; } &&
		has_sessions=true && echo "user 'list'" >&"${session_input[$slot]}" && session_receive || reads_quotes=false
	session_close
	if ! $has_sessions; then
		printf 'user list\nquit\n' |
			timeout $((5 + 3 * took)) "$cli" interactive ${cluster_option[source]} &>"$work/probe"
		grep -q error_code "$work/probe" || allows_pipe=false
	fi
	if $allows_pipe && keeps_history; then
		has_sessions=false allows_pipe=false no_sessions="cloudhsm-cli would keep the passwords of a session in $value"
	fi
	$has_sessions || say "Each command logs in by itself, which is slower, because $no_sessions"
}

# The host's aws parses each call that only the migration makes, and sends none. An entry of $planned_calls is a pattern
# for the kind of destination, and then the call with all of its options.
check_planned_calls() {
	local call words
	for call in "${planned_calls[@]}"; do
		words=($call)
		# shellcheck disable=SC2053 # a pattern
		[[ $kind == ${words[0]} ]] || continue
		if aws_output=json call_aws source "${words[@]:1:2}" --generate-cli-skeleton input "${words[@]:3}"; then
			continue
		elif [[ $(<"$work/errors") == *@(Unknown options|[Ii]nvalid choice|Unknown parameter)* ]]; then
			finding Stop 'This aws is too old for these calls. Install a current AWS CLI 2.' "${words[*]:1:2}: $cause"
		else
			finding 'Not checked' 'Whether this aws takes these calls.' "${words[*]:1:2}: $cause"
		fi
	done
}

# Reading calls show some rights. IAM's simulator, where the caller may use it, shows the others.
check_rights() {
	local side arn=$caller level=Warning # Only collect needs the backups, except for a new clone.
	[[ $kind != new-clone ]] || level=Stop
	for side in source $other_side; do
		[[ $side == source || ${region[$side]} != "${region[source]}" ]] || continue
		call_aws "$side" cloudhsmv2 describe-backups --query 'length(Backups)' ||
			finding "$level" "Cannot list the backups in ${region[$side]}: $cause. Grant cloudhsm:DescribeBackups."
	done
	# Without this right, a later run would not see the tag of the new cluster, and would make a second one.
	[[ $kind != new-* || ! ${cluster[source state]} ]] ||
		call_aws source cloudhsmv2 list-tags --resource-id "${cluster_id[source]}" ||
		finding Stop "Cannot list tags: $cause. Grant cloudhsm:ListTags."
	[[ $kind != kms ]] || call_aws destination kms list-keys --max-items 1 ||
		finding Stop "Cannot list the KMS keys: $cause. Grant kms:ListKeys."
	$checks_iam || override --skip-iam-check "IAM's simulator was not asked about the rights for changes."
	$checks_iam && [[ $mode == real && ${planned[actions]} ]] || return 0
	[[ ! $arn =~ ^(arn:[^:]+):sts::([0-9]+):assumed-role/([^/]+) ]] ||
		arn=${BASH_REMATCH[1]}:iam::${BASH_REMATCH[2]}:role/${BASH_REMATCH[3]}
	if ! call_aws source iam simulate-principal-policy --policy-source-arn "$arn" --action-names ${planned[actions]} \
		--query "EvaluationResults[?EvalDecision != 'allowed'].EvalActionName"; then
		# In place, the only change is one call, whose refusal does no harm.
		[[ $kind == in-place ]] || finding 'Not checked' "The rights for changes: $cause. See the plan's iam-actions."
	elif [[ $answer == *:* ]]; then
		finding Stop 'IAM denies these actions. Grant them, or give --skip-iam-check if a condition allows them.' \
			"${answer//[^[:graph:]]/ }"
	fi
}
