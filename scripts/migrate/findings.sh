### Findings of the preflight

# finding LEVEL TEXT [SUBJECT]: TEXT ends with the next step. LEVEL is Stop, Warning or "Not checked".
finding() {
	local name="$1: $2"
	[[ ! ${is_found[$name $3]} ]] || return 0
	is_found[$name $3]=true
	[[ ${finding_subjects[$name]} ]] || findings+=("$name") finding_subjects[$name]=$'\n'
	[[ ! $3 ]] || finding_subjects[$name]+="    $3"$'\n'
}

# Prints the findings since the last call, the worst first. It fails if one of them has a level that matches a pattern.
report_findings() {
	local level name status=0
	for level in Stop Warning 'Not checked'; do
		for name in "${findings[@]}"; do
			[[ $name == "$level: "* ]] || continue
			printf '%s' "$name${finding_subjects[$name]}"
			log "$name${finding_subjects[$name]%$'\n'}"
			[[ ! $level =~ ^($1) ]] || status=1
		done
	done
	findings=() finding_subjects=()
	return "$status"
}

# override OPTION TEXT: records that a guard of this script has let the run go on.
override() {
	local text="Overridden with $1: $2"
	[[ ${is_found[$text]} ]] || say "$text"
	note "$text"
}

# disagreement SIDE SUBJECT
disagreement() {
	finding Stop "The HSMs of the $1 disagree. Wait for new keys to be copied, and repeat other changes." "$2"
}

# A migration in place leaves no source, so everything stops it. Once it has happened, the last check tells the rest.
judge_findings() {
	local levels=Stop way_on='' user
	! $is_preflight || levels='Stop|Warning'
	[[ $kind != in-place ]] || choose_levels_in_place
	if $is_preflight; then
		report_findings "$levels" || die 'the preflight has findings. It has changed nothing'
		say 'The preflight has no findings in what it has checked.'
		exit 0
	fi
	$has_migrated || report_findings "$levels" >&2 ||
		die "the preflight has stopped the run. No cluster was changed$way_on"
	[[ ${#owners[@]} != 0 && ! $overrides && ! ( $kind == *clone && ${admin[source]} ) ]] || return 0
	for user in "${owners[@]}"; do
		! can_log_in source "$user" || return 0
	done
	die 'no owner of a key can log in to the source. Nothing was changed'
}
