### Sessions of cloudhsm-cli

# is_plain WORD...: whether a session takes them without quotes.
is_plain() {
	local IFS=''
	[[ "$*" != *[^A-Za-z0-9_=./:,+@%!-]* ]]
}

# session_start SLOT SIDE: a session is one login that lasts for many commands. $slot names the current one.
session_start() {
	local input output
	slot=$1
	session_close
	mkfifo "$work/answers" || die "cannot write to $work"
	exec {input}> >(exec {output_copy}>&- {errors_copy}>&- >"$work/answers" 2>&1 &&
		exec "$cli" interactive ${cluster_option[$2]})
	session_pid[$slot]=$!
	exec {output}<"$work/answers"
	rm -f "$work/answers"
	session_input[$slot]=$input session_output[$slot]=$output
}

await_batch() {
	[[ ! $batch_process ]] || wait "$batch_process"
	batch_process=''
}

# session_close [SECONDS]: kills the client if it does not end in that time.
session_close() {
	local input=${session_input[$slot]} output=${session_output[$slot]}
	[[ $input ]] || return 0
	await_batch
	(printf 'quit\n' >&"$input" &) 2>/dev/null
	exec {input}>&-
	timeout "${1:-5}" cat <&"$output" >/dev/null || kill "${session_pid[$slot]}" 2>/dev/null
	exec {output}<&-
	session_input[$slot]='' session_login[$slot]=''
}

close_sessions() {
	for slot in "${!session_input[@]}"; do
		session_close
	done
}

# session_send WORD...: printf is a builtin, so no process gets a password as an argument.
session_send() {
	local +x word line=''
	local quote="'" escaped_quote="'\\''"
	for word; do
		if ! is_plain "$word"; then
			$reads_quotes && [[ $word != *[[:cntrl:]]* ]] ||
				refuse 'a session cannot take the special characters of a label, a path or a password' || return
			word=$quote${word//$quote/"$escaped_quote"}$quote
		fi
		line+="$word "
	done
	{ printf '%s\n' "${line% }" >&"${session_input[$slot]}"; } 2>/dev/null ||
		{ session_close; refuse 'the session of cloudhsm-cli has ended'; }
}

# session_read COUNT SECONDS: prints that many answers. An answer ends at a line "}", and a prompt may precede it.
# A usage error has a line "error:" instead, which may quote a password. bash would read the pipe byte by byte.
session_read() {
	timeout "$2" grep -a -i -m "$1" -B 99999999 -E '^}|^([^ ]+ > )?error:' <&"${session_output[$slot]}"
}

# session_receive [SECONDS]: sets $answer, and $remarks to what the client has printed before it.
session_receive() {
	local start=$'{\n'
	capture session_read 1 "${1:-$ANSWER_TIMEOUT}"
	answer=${answer//$'\r'/}
	if [[ ${answer: -2} != $'\n}' ]]; then
		session_close 0.1
		[[ $answer == *'Error: '* && ${answer##*Error: } != *password* ]] && answer=${answer##*Error: } ||
			answer='the session of cloudhsm-cli gave no answer'
		refuse "${answer//[^[:print:]]/?}"
	else
		remarks=${answer%%"$start"*} answer=$start${answer#*"$start"}
		check_answer
	fi
}

session_ask() {
	session_send "$@" && session_receive
}

# session_log_in SIDE USER
session_log_in() {
	local key file=$work/mfa.json try
	local words=(login ${cluster_option[$1]} --username "$2" --role "${role[$1 $2]}" "--password=${pin[$1 $2]#*:}")
	if [[ ${has_mfa[$1 $2]} != true ]]; then
		retry "$BUSY" session_ask "${words[@]}"
		return
	fi
	rm -f "$file"
	find_signing_key "$1" "$2" && session_send "${words[@]}" mfa-token-sign --token "$file" || return
	for ((try = 0; try < 300; try++)); do
		[[ ! -s $file ]] || break
		sleep 0.1
	done
	# The client then asks for the signed file. An empty line means the same one.
	[[ ! -s $file ]] || sign_challenges "$file" "$key" || return
	session_send && session_receive
}

# session_open LOGIN: each side has a slot for an admin and one for an owner. A failed login bars that user.
session_open() {
	local from=${1%,*} name page='' # The answer to a login goes to no file.
	await_batch
	if [[ $1 == *,* ]]; then slot=both; else slot="${1% *} ${role[$1]}"; fi
	[[ ${session_login[$slot]} != "$1" ]] || return 0
	$has_sessions || refuse "it takes a session, and $no_sessions" || return
	session_start "$slot" "${from% *}"
	for name in "$from" "${1#*,}"; do
		[[ $name != *' '* ]] || session_log_in $name || { session_close; bar $name && session_open "$1"; return; }
		[[ $1 == *,* ]] || break
	done
	session_login[$slot]=$1
}
