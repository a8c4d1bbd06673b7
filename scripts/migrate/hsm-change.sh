### Changes on the HSMs, singly and in batches [clone cluster kms]

# show_command LOGIN WORD...: sets $value to the command without passwords and wrapped keys, and $who to its user.
show_command() {
	local login=$1 words=("${@:2}")
	who=nobody
	[[ $login != *' '* ]] || who=${login##* }
	words=("${words[@]/#--password=*/--password=PASSWORD}")
	quote cloudhsm-cli "${words[@]/#--data=*/--data=DATA}" ${cluster_option[${login% *}]}
}

# hsm_change LOGIN WORD...: a dry run makes up the answer.
hsm_change() {
	local login=$1 value who
	each_user "$login" can_log_in || return
	show_command "$@"
	! $dry_run ||
		answer='"key-reference": "NEW-KEY", "private_key": {"key-reference": "NEW-PRIVATE"}, "wrapped_key_data": "DATA"'
	change "$who" "$value" run_cli "$@"
}

# can_quote LOGIN WORD...: whether the session takes the words between single quotes. A list shows that once.
can_quote() {
	local login=$1
	$reads_quotes && [[ ${*:2} != *[[:cntrl:]\'\"\\]* ]] || return
	if [[ ! $reads_blanks ]] && session_open "$login"; then
		session_ask key list --filter "attr.label=$TAG \$no #key" && reads_blanks=true || reads_blanks=false
	fi
	[[ $reads_blanks == true ]]
}

# submit CALLBACK REF LOGIN WORD...: runs a command for a key now, or with the next batch, and then CALLBACK REF STATUS.
# A session goes on after an error. No command of a batch may therefore depend on another one in it.
submit() {
	local callback=$1 ref=$2 login=$3 makes_copy=false who line=${*:4}
	shift 3
	if ! $dry_run && { [[ $login == "$queue_login" ]] || in_session "$login"; } &&
		{ is_plain "$@" || { [[ $callback == take_copy ]] && can_quote "$login" "$@" && session_line "$@"; }; }
	then
		[[ $login == "$queue_login" ]] || send_batch
		show_command "$login" "$@"
		queue_login=$login queue+=("$line") callbacks+=("$callback $ref") queue_user=$who queue_text+=$value$'\n'
		((${#queue[@]} < BATCH_SIZE)) || send_batch
	else
		[[ $callback != take_copy ]] || makes_copy=true
		hsm_change "$login" "$@"
		$callback "$ref" $? || record_failure "$ref"
	fi
	return 0
}

# exchange COMMAND...: prints a line for each answer, with the members that the callbacks read, and "}".
exchange() {
	{ printf '%s\n' "$@" >&"${session_input[$slot]}"; } 2>/dev/null &
	timeout $((ANSWER_TIMEOUT + 2 * $#)) grep -a -i -m $# -B 99999999 -E '^}|^([^ ]+ > )*error:' \
		<&"${session_output[$slot]}" | sed -n -E -e '/Z |error_code|data|signature|reference/!{/^ /d}' -e "$DROP_LOG"'
			/^ *"(error_code|data|signature|(payload.)?key.reference|wrapped.key.data)": *[^ {]/ {H; d}
			/^ /d; /^}/ {s/.*//; x; s/\n *//g; s/$/}/p; d}; s/^([^ ]+ > )*error:.*/error:/Ip'
}

# Sets $answers to those of the last batch. After a line "error:" they may be out of step, so none is believed.
read_batch() {
	local line slot=$sent_slot
	await_batch
	while read -r line && [[ $line == *error_code*'}' ]]; do
		answers+=("${line%?}")
	done <"$work/batch"
	[[ ! $line ]] || failure=''
	((${#answers[@]} == ${#sent[@]})) || session_close 0.1
}

start_batch() {
	exchange "${sent[@]}" >"$work/batch" &
	batch_process=$! sent_slot=$slot cause='the session of cloudhsm-cli gave no answer'
}

# Sends the queue, and calls the callbacks of the batch before while the HSMs work.
send_batch() {
	local commands=("${sent[@]}") to_call=("${sent_callbacks[@]}") login=$sent_login failure=$sent_failure answers=()
	local text=$queue_text first=$sent_number i status statuses=() lost
	[[ ! $sent_slot ]] || read_batch
	sent=("${queue[@]}") sent_callbacks=("${callbacks[@]}") sent_login=$queue_login sent_slot='' sent_number=''
	queue=() callbacks=() queue_text=''
	if ((${#sent[@]} > 0)) && each_user "$sent_login" can_log_in && session_open "$sent_login"; then
		sent_number=$((changes + 1))
		change "$queue_user" "$text" start_batch
	fi
	sent_failure=$cause text='' lost='"data": "'${failure:-the session has lost step}\"
	for i in "${!commands[@]}"; do
		answer=${answers[i]:-$lost}
		check_answer
		statuses[i]=$?
		add_result $((first + i)) "${statuses[i]}"
	done
	[[ ! $first ]] || log "${text%$'\n'}"
	for i in "${!commands[@]}"; do
		answer=${answers[i]:-$lost} status=${statuses[i]}
		((status == 0)) || check_answer
		if ((status != 0)) && [[ ${to_call[i]} != take_copy* && ( $cause =~ $BUSY || ! ${answers[i]}$failure ) ]]; then
			hsm_change "$login" ${commands[i]}
			status=$?
		fi
		${to_call[i]} "$status" || record_failure "${to_call[i]##* }"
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

# in_parts PERCENT COMMAND...: runs it for a part of $batch at a time. PERCENT is its share of the work on a key.
in_parts() {
	local all=("${batch[@]}") batch first size=$((10 * BATCH_SIZE)) left
	$has_sessions && [[ $kind != kms ]] || size=10
	for ((first = 0; first < ${#all[@]}; first += size)); do
		batch=("${all[@]:first:size}")
		"${@:2}"
		progress=$((progress + $1 * ${#batch[@]}))
		! $dry_run && ((SECONDS - last_progress >= 5)) || continue
		last_progress=$SECONDS left=$(((SECONDS - started) * (100 * moving_keys - progress) / progress))
		if ((left < 120)); then left+=' s'; else left="$((left / 60)) min"; fi
		say "Progress: $((progress / moving_keys))% of $moving_keys keys, about $left left"
	done
}

# The lists of the preflight serve for a minute.
refresh_keys() {
	{ ((SECONDS < 60)) && [[ ${list_digest[source $owner]} ]]; } || check_keys_of "$owner"
}
