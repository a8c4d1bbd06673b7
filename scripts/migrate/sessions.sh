### Sessions of cloudhsm-cli

# is_plain WORD...: whether a session takes them without quotes.
is_plain() {
	local IFS=''
	[[ "$*" != *[^A-Za-z0-9_=./:,+@%!-]* ]]
}

# For a child that lives long: a session ends only when nobody holds its input, and so does the script's output.
close_inherited() {
	local number
	for number in "${session_input[@]}" "$output_copy" "$errors_copy"; do
		[[ ! $number ]] || exec {number}>&-
	done
}

# session_start SLOT SIDE: a session is one login that lasts for many commands. $slot names the current one.
session_start() {
	local side=$2 input output fifo
	slot=$1
	session_close
	fifo=${free_fifos[0]} free_fifos=("${free_fifos[@]:1}")
	[[ $fifo ]] || { fifo=$work/answers.$((++made_fifos)) && mkfifo "$fifo"; } || die "cannot write to $work"
	exec {input}> >(close_inherited && exec >"$fifo" 2>&1 && exec "$cli" interactive ${cluster_option[$side]})
	session_pid[$slot]=$!
	exec {output}<"$fifo"
	session_input[$slot]=$input session_output[$slot]=$output session_fifo[$slot]=$fifo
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
	read -r -d '' -t "${1:-5}" -u "$output" _ # Its status is 1 at the end of the output.
	if (($? == 1)); then free_fifos+=("${session_fifo[$slot]}"); else kill "${session_pid[$slot]}" 2>/dev/null; fi
	exec {output}<&-
	session_input[$slot]='' session_login[$slot]=''
}

close_sessions() {
	for slot in "${!session_input[@]}"; do
		session_close
	done
}

# session_line WORD...: sets $line.
session_line() {
	local +x word quote="'" escaped_quote="'\\''"
	line=''
	for word; do
		if ! is_plain "$word"; then
			$reads_quotes && [[ $word != *[[:cntrl:]]* ]] ||
				refuse 'a session cannot take the special characters of a label, a path or a password' || return
			word=$quote${word//$quote/"$escaped_quote"}$quote
		fi
		line+=${line:+ }$word
	done
}

# session_send WORD...: printf is a builtin, so no process gets a password as an argument.
session_send() {
	local +x line
	session_line "$@" || return
	{ printf '%s\n' "$line" >&"${session_input[$slot]}"; } 2>/dev/null ||
		{ session_close; refuse 'the session of cloudhsm-cli has ended'; }
}

# session_read SECONDS: sets $answer to all lines until one that begins with "}". A usage error has a line "error:"
# instead, which may quote a password. bash reads a pipe byte by byte, which is too slow for a list of keys. A time
# limit makes that four times slower, so there is none for a line that a working session is sending in mid-answer.
session_read() {
	local +x line='' seconds=$1 deadline=$((SECONDS + $1)) from=${session_output[$slot]}
	answer=''
	while ((SECONDS <= deadline)); do
		if $has_sessions && [[ $line == ' '* ]] && read -r -t 0 -u "$from"; then
			IFS= read -r -u "$from" line
		else
			IFS= read -r -t "$seconds" -u "$from" line
		fi || break
		answer+=${answer:+$'\n'}$line
		[[ $line == ' '* ]] || { [[ $line != '}'* && ! $line =~ ^([^ ]+\ \>\ )*[Ee]rror: ]] || break; }
	done
}

# session_receive [SECONDS]: sets $answer, and $remarks to all that the client has printed.
session_receive() {
	local +x seconds=${1:-$ANSWER_TIMEOUT} printed
	if [[ $page ]]; then
		read_page timeout "$seconds" sed <&"${session_output[$slot]}"
		printed=$answer
	else
		session_read "$seconds"
		printed=${answer//$'\r'/}
		tidy_answer
	fi
	if [[ ${answer: -2} != $'\n}' ]]; then
		session_close 0.1
		[[ $printed == *'Error: '* && ${printed##*Error: } != *password* ]] && answer=${printed##*Error: } ||
			answer='the session of cloudhsm-cli gave no answer'
		refuse "${answer//[^[:print:]]/?}"
	else
		remarks=$printed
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
