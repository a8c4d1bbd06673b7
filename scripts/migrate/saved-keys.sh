### The saved progress of a run that copies keys [clone cluster kms]

# Another cluster uses the same references for other keys, so each destination has its own file.
load_saved_keys() {
	local old new how
	saved_keys=$state/keys-${cluster_id[destination]:-kms}
	[[ -f $saved_keys ]] || return 0
	while read -r old new how; do
		[[ $old == 0x* && $new ]] && saved_reference[$old]=$new saved_proof[$old]=$how saved_original[$new]=$old
	done <"$saved_keys"
}

# save_key REF [PROOF]: only a hint for the next run, which checks it against the destination.
save_key() {
	$dry_run || printf '%s\n' "$1 ${new_reference[$1]} $2" >>"$saved_keys" || die "cannot write to $state"
}

# keep_key REF: the source has changed since an earlier run, but the copy is as planned.
keep_key() {
	proof[$1]=$EARLIER_PROOF
	record "$1" moved "${drift[$1]}"
}

forget() {
	$reads_only || rm -f "$state/$1"
}
