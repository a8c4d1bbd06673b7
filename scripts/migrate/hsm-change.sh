### Changes on the HSMs, singly and in batches [clone cluster kms]

# hsm_change LOGIN WORD...: a dry run prints the command, and makes up its answer.
hsm_change() {
	$dry_run || { run_cli "$@"; return; }
	local words=("${@:2}" ${cluster_option[${1% *}]}) user=nobody
	each_user "$1" can_log_in || return
	[[ $1 != *' '* ]] || user=${1##* }
	printf '%s  # as %s\n' "$(show cloudhsm-cli "${words[@]/#--password=*/--password=PASSWORD}")" "$user"
	answer='"key-reference": "NEW-KEY", "private_key": {"key-reference": "NEW-PRIVATE"}, "wrapped_key_data": "DATA"'
}

# submit CALLBACK REF LOGIN WORD...: runs a command for a key now, or with the next batch, and then CALLBACK REF STATUS.
# A session goes on after an error. No command of a batch may therefore depend on another one in it.
submit() {
	local callback=$1 ref=$2 login=$3 makes_copy=false
	shift 3
	if ! $dry_run && { [[ $login == "$queue_login" ]] || in_session "$login"; } && is_plain "$@"; then
		[[ $login == "$queue_login" ]] || send_batch
		queue_login=$login queue+=("$*") callbacks+=("$callback $ref")
		((${#queue[@]} < BATCH_SIZE)) || send_batch
	else
		[[ $callback != take_copy ]] || makes_copy=true
		hsm_change "$login" "$@"
		$callback "$ref" $? || record_failure "$ref"
	fi
	return 0
}

# exchange COMMAND...: prints the members of their answers that the callbacks read.
exchange() {
	{ printf '%s\n' "$@" >&"${session_input[$slot]}"; } 2>/dev/null &
	session_read $# $((ANSWER_TIMEOUT + 2 * $#)) | grep -a -i -o -E -e '^}|^([^ ]+ > )?error:' \
		-e '"(error_code|data|signature|(payload.)?key.reference|wrapped.key.data)": *[^ {].*'
}

await_batch() {
	[[ ! $batch_process ]] || wait "$batch_process"
	batch_process=''
}

# Sets $answers to those of the last batch. After a line "error:" they may be out of step, so none is believed.
read_batch() {
	local line answer='' slot=$sent_slot
	await_batch
	while read -r line && [[ $line == [\"\}]* ]]; do
		[[ $line == '}' ]] && answers+=("$answer") answer='' || answer+=$line
	done <"$work/batch"
	[[ ! $line ]] || failure=''
	((${#answers[@]} == ${#sent[@]})) || session_close 0.1
}

# Sends the queue, and calls the callbacks of the batch before while the HSMs work.
send_batch() {
	local commands=("${sent[@]}") to_call=("${sent_callbacks[@]}") login=$sent_login failure=$sent_failure answers=() i
	[[ ! $sent_slot ]] || read_batch
	sent=("${queue[@]}") sent_callbacks=("${callbacks[@]}") sent_login=$queue_login sent_slot='' queue=() callbacks=()
	if ((${#sent[@]} > 0)) && each_user "$sent_login" can_log_in && session_open "$sent_login"; then
		exchange "${sent[@]}" >"$work/batch" &
		batch_process=$! sent_slot=$slot cause='the session of cloudhsm-cli gave no answer'
	fi
	sent_failure=$cause
	for i in "${!commands[@]}"; do
		answer=${answers[i]:-'"data": "'${failure:-the session has lost step}\"}
		check_answer || { [[ ${to_call[i]} != take_copy* && ( $cause =~ $BUSY || ! ${answers[i]}$failure ) ]] &&
			run_cli "$login" ${commands[i]}; }
		${to_call[i]} $? || record_failure "${to_call[i]##* }"
	done
}

# Afterwards every callback has run.
flush() {
	while ((${#queue[@]} + ${#sent[@]} > 0)); do
		send_batch
	done
}

# The callback of a change that may have happened although it failed. The next list tells.
take_doubt() {
	doubt[$1]=''
	(($2 == 0)) || doubt[$1]=$cause
}
