### Changes

aws_change() {
	if $dry_run; then
		show aws "${@:2}" --region "${region[$1]}" "${endpoint[@]}"
		answer=NEW-ID
	elif [[ $3 == create-* || $3 == copy-* ]]; then
		# After a lost answer, a retry by aws would make a second one.
		AWS_MAX_ATTEMPTS=1 call_aws "$@"
	else
		call_aws "$@"
	fi
}
