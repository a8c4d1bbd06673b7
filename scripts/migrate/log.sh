### The log: what ran, and with which tools. The messages and the changes follow in it

# open_log ARGUMENT...: those of the script. No run writes to the log of another.
open_log() {
	local start name='' number sum file
	printf -v start '%s/%s-%(%Y%m%dT%H%M%SZ)T' "$directory" "$mode" -1
	for ((number = 2; ; number++)); do
		[[ -e ${name:=$start.log} || -L $name ]] || break
		name=$start-$number.log
	done
	: >"$name" || die "cannot write $name"
	log_file=$name
	log "Started by ${USER:-user $UID} on $HOSTNAME: $(show bash "$script" "$@")"
	for file in "$script" "$directory/collect" "$plan"; do
		[[ ! -f $file ]] || { sum=$(sha256sum <"$file") && log "SHA-256 of ${file##*/}: ${sum%% *}"; }
	done
	log "Version: bash $BASH_VERSION"
	log_version "$cli" --version
	log_version aws --version "${endpoint[@]}"
	log_version jq --version
	log_version openssl version
}

# log_version COMMAND...: the client may print lines of its own log, too.
log_version() {
	local text
	text=$("$@" 2>&1 </dev/null)
	[[ ! $text =~ (cloudhsm-cli|aws-cli|jq-|OpenSSL)[[:print:]]* ]] || text=${BASH_REMATCH[0]}
	log "Version of $(command -v "$1"): ${text//[^[:print:]]/?}"
}
