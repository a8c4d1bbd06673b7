### Changes: the only way to one is the function "change"

# Every call of aws and every command of cloudhsm-cli passes allow, which lets only these through outside of change.
readonly READING_CALL='@(describe-*|list-*|get-caller-identity|get-public-key|simulate-principal-policy)'
readonly READING_COMMAND='@(user list|key list|cluster hsm-info|quorum token-sign list-*|cluster mtls @(list|get)-*)'

# allow PATTERN WORD...: ends the run unless the words begin with the pattern, or change is running.
allow() {
	local pattern=$1 text="${*:2} "
	# shellcheck disable=SC2053 # a pattern
	$is_changing || [[ $text == $pattern\ * ]] || die "a bug: '${text%% -*}' does not only read, and was not run"
}

# change WHO LINES COMMAND...: runs the command, whose changes the LINES show without secrets. A dry run prints them.
change() {
	local who=$1 text=$2 lines line is_changing=true status first=$((changes + 1))
	$has_begun || die "a bug: the preflight is not over, so this was not run: $text"
	if $dry_run; then
		printf '%s\n' "$text${who:+  # as $who}"
		return
	fi
	local IFS=$'\n'
	lines=($text) IFS=$' \t\n' text=''
	for line in "${lines[@]}"; do
		text+="Change $((++changes))${who:+, as $who}: $line"$'\n'
	done
	log "${text%$'\n'}"
	"${@:3}"
	status=$?
	[[ $3 != start_batch ]] || return "$status" # The answers of a batch come later.
	text=''
	add_result "$first" "$status"
	log "${text%$'\n'}"
	return "$status"
}

# add_result NUMBER STATUS: adds a line for the log to $text, with the id or the reference that $answer has.
add_result() {
	local number=$1 status=$2 value=''
	if ((status != 0)); then
		text+="Result $number: failed: $cause"$'\n'
	else
		member key-reference || [[ $answer != @(arn:|cluster-|hsm-)* ]] || value=${answer%%[[:space:]]*}
		text+="Result $number: done${value:+: $value}"$'\n'
	fi
}

# aws_change SIDE SERVICE OPERATION [OPTION...]
aws_change() {
	local side=$1 operation=$3 value
	# After a lost answer, a retry by aws would make a second one.
	[[ $operation != @(create|copy)-* ]] || local -x AWS_MAX_ATTEMPTS=1
	quote aws "${@:2}" --region "${region[$side]}" "${endpoint[@]}"
	! $dry_run || answer=NEW-ID
	change '' "$value" call_aws "$@"
}
