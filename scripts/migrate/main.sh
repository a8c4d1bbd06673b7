### The run

# each_owner ROUTES COMMAND: runs it with $owner, and that owner's keys on these routes as $batch.
# If the command fails, so do the keys that are still pending.
each_owner() {
	local ref
	for owner in "${owners[@]}"; do
		batch=()
		for ref in ${keys_of[$owner]}; do
			[[ " $1 " != *" ${route[$ref]} "* || ${result[$ref]} != pending ]] || batch+=("$ref")
		done
		((${#batch[@]} > 0)) || continue
		say "Keys of $owner"
		: "${started:=$SECONDS}"
		"$2" || each_key false
		[[ $kind == in-place ]] || remove_temporary_keys
		$dry_run || ((SECONDS - last_results < 60)) || write_results
	done
}

# Keys may have come or changed during the run, and an HSM may have missed something.
check_end_state() {
	local ref levels=Stop
	[[ $kind != in-place ]] || levels='Stop|Warning' # What was not checked is a gap in the lists.
	check_source_contents
	[[ ! $other_side ]] || check_destination_again
	if [[ $kind == in-place ]]; then check_in_place_end; else check_unsettled; fi
	for ref in "${!drift[@]}"; do
		[[ ${result[$ref]} != moved || ${proof[$ref]} == "$EARLIER_PROOF" ]] ||
			record "$ref" failed "after it was copied, ${drift[$ref]}"
	done
	report_findings "$levels" >&2 || fail_run 'The last check has findings, which are listed above.'
}

migrate() {
	case $kind in
	in-place) migrate_in_place ;;
	kms) migrate_to_kms ;;
	*) migrate_to_cluster ;;
	esac
	$dry_run || save_lists check_end_state
}

conclude() {
	repair_tries=2 makes_copy=false page=''
	[[ $lists || $kind == in-place ]] || remove_temporary_keys
	close_sessions
	[[ ! $(saved extra-hsm) ]] ||
		note "The source may still have the HSM that this script has added ($(saved extra-hsm))." \
			"The next run removes it."
	$dry_run || write_results || fail_run "Cannot write $csv."
	$is_log_whole || fail_run "Cannot write all of $log_file."
	$dry_run || note "The log of this run is $log_file."
	summarize
}

# Runs at every exit except kill -9, even within a function that has redirected the output or changed IFS.
finish() {
	local status=$? IFS=$' \t\n'
	trap '' INT TERM HUP
	exec 1>&"$output_copy" 2>&"$errors_copy"
	close_sessions
	report_findings . >&2
	# In a trap, a bare return gives the status from before the trap. In a subshell it does not.
	! $has_begun || (conclude) || ((status != 0)) || status=1
	log "Ended with the status $status"
	[[ ! $approval ]] || clear_approval
	[[ ! $work ]] || rm -rf "$work"
	[[ ! $lock ]] || rm -f "$lock"
	exit "$status"
}

main() {
	work='' lock='' approval='' lists='' owner='' slot='' page='' extra_hsm='' other_side='' aws_output=''
	marker='' queue_login='' queue_text='' sent_slot='' sent_number='' batch_process='' log_file=''
	is_changing=false is_log_whole=true changes=0 made_fifos=0 reads_blanks=''
	has_begun=false has_failed=false has_migrated=false has_sessions=false reads_quotes=false
	is_cluster_imagined=false is_resumed_in_place=false compares_material=true makes_copy=false
	repair_tries=22 user_quorum=1 moving_keys=0 made_keys=0 progress=0 started='' last_progress=-5 last_results=0
	read_options "$@"
	check_options
	script=$(realpath -- "${BASH_SOURCE[0]}") directory=${script%/*}
	plan=$directory/plan.json csv=$directory/result-$mode.csv
	read_all_credentials
	find_tools
	"guard_$mode"

	exec {output_copy}>&1 {errors_copy}>&2
	trap finish EXIT
	trap 'exit 130' INT TERM HUP
	trap : PIPE
	work=$(mktemp -d -t "$TAG.XXXXXXXXXX") && run_id=$(openssl rand -hex 4) || die 'cannot make a temporary directory'
	read_plan
	$reads_only || { take_lock && open_log "$@"; }
	preflight
	judge_findings
	[[ $kind != @(clone|cluster) || ${usernames[destination]} ]] || check_added_destination
	close_sessions
	has_begun=true
	log 'The preflight is over'

	say "${mode^} run: from ${cluster_id[source]} to ${cluster_id[destination]:-$kind} in ${region[destination]}"
	$dry_run || write_results || die "cannot write $csv"
	migrate
}

main "$@"
