### Results

# record REF RESULT [DETAIL]
record() {
	result[$1]=$2
	[[ ! $3 ]] || detail[$1]=$3
	if [[ $2 != moved ]]; then
		warn "$1 ${shown_label[$1]}: $2: $3"
	elif ! $dry_run; then
		say "  $1 -> ${new_reference[$1]} ${shown_label[$1]}: ${proof[$1]}"
	fi
}

record_failure() {
	[[ ${result[$1]} == pending ]] || return 0
	if [[ ${new_reference[$1]} && $kind != kms && ! ${proof[$1]} ]]; then
		record "$1" unproved "$cause"
	else
		record "$1" failed "$cause"
	fi
}

# Something other than a key that keeps the run from ending with 0.
fail_run() {
	note "$@"
	has_failed=true
}

# each_key COMMAND [ARGUMENT...]: runs COMMAND REF for each pending key of $batch. A key for which it fails is done.
each_key() {
	local ref
	for ref in "${batch[@]}"; do
		[[ ${result[$ref]} != pending ]] || "$1" "$ref" "${@:2}" || record_failure "$ref"
	done
	((${#queue[@]} + ${#sent[@]} == 0)) || flush
}

write_results() {
	local ref text
	{
		echo '"old-reference","new-reference","label","owner","route","result","proof","detail"'
		for ref in "${references[@]}" "${new_keys[@]}"; do
			text=${detail[$ref]//\"/\"\"}
			[[ $text != [=+@-]* ]] || text=\'$text
			printf '"%s","%s",%b,"%s","%s","%s"\n' "$ref" "${new_reference[$ref]}" "${csv_cells[$ref]//%/\\x}" \
				"${result[$ref]}" "${proof[$ref]}" "$text"
		done
	} >"$state/result.new" && mv "$state/result.new" "$csv" && last_results=$SECONDS
}

# Fails unless every key that the plan moves has arrived, and nothing else is wrong.
summarize() {
	local ref text option=''
	! $allows_new_keys || option=' --allow-new-keys'
	local -A count=([moved]=0 [left]=0 [failed]=0 [unproved]=0 [pending]=0 [partly]=0)
	for ref in "${references[@]}"; do
		count[${result[$ref]}]=$((count[${result[$ref]}] + 1))
		[[ ${proof[$ref]} != *' only' ]] || count[partly]=$((count[partly] + 1))
	done
	((count[partly] == 0)) || note "${count[partly]} of the moved keys were checked by reference and label only."
	for ref in "${new_keys[@]}"; do
		note "Key $ref ${shown_label[$ref]} is not in the plan, so the script has not copied or checked it."
	done
	for text in "${!leftovers[@]}"; do
		[[ ! ${leftovers[$text]} ]] ||
			fail_run "Temporary keys with the label $TAG-${text#* } may be left on the ${text% *}, even trusted:" \
				"${leftovers[$text]%.}. Run the script again. If only one HSM has such a key, add for that run only" \
				"'\"options\": {\"disable_key_availability_check\": true}' after the cluster_id in $client_config."
	done
	say ''
	if $dry_run; then
		say "Dry run: nothing was changed. ${count[failed]} keys would fail," \
			"and the plan leaves ${count[left]} behind."
	else
		say "Keys: ${count[moved]} moved, ${count[failed]} failed, ${count[unproved]} not proved," \
			"${count[pending]} not reached, ${count[left]} left behind. See $csv"
	fi
	for text in "${notes[@]}"; do
		say "- $text"
	done
	[[ ! $lists ]] || say "To prove the migration: $(show localhsm verify --plan "$plan" --lists "$lists")$option"
	! $dry_run || count[pending]=0
	((count[failed] + count[unproved] + count[pending] == 0)) && ! $has_failed
}
