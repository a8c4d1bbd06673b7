### Files: the lock, and saved progress

# find_files DIRECTORY PATTERN...: sets $files. This is the only place where the shell expands a pattern.
find_files() {
	local place=$1 patterns=("${@:2}") pattern file
	files=()
	set +f
	for pattern in "${patterns[@]}"; do
		for file in "$place"/$pattern; do
			[[ ! -e $file ]] || files+=("$file")
		done
	done
	set -f
}

# Each runner holds a FIFO open, and so do the commands that it has started. Opening a FIFO for writing without
# blocking fails once all of them have ended, however they ended. The FIFO is named after its runner's $work.
is_alone() {
	local files other
	find_files "$directory/state" 'lock.*'
	for other in "${files[@]}"; do
		[[ $other != "$lock" && -p $other ]] || continue
		! dd if=/dev/null of="$other" oflag=nonblock conv=nocreat,notrunc 2>/dev/null || return 1
		[[ ! -O ${work%.*}.${other##*.} ]] || rm -rf "${work%.*}.${other##*.}"
		rm -f "$other"
	done
}

take_lock() {
	local new=$directory/state/new.${work##*.} try
	lock=$directory/state/lock.${work##*.}
	{ mkdir -p "$directory/state" && mkfifo "$new" && exec 9<>"$new" && mv "$new" "$lock"; } ||
		die "cannot make a lock in $directory/state"
	# The last commands of a killed run may still be at work.
	for try in 1 2 3 4 5; do
		! is_alone || return 0
		sleep "0.$((try * 2 - 1))"
	done
	die "another run of $directory/migrate.sh is at work. Wait until it ends"
}

# choose_directory NAME: sets $value to NAME, NAME-2 and so on: the first that is free, or has the script's mark.
choose_directory() {
	local number=1
	value=$directory/$1
	while [[ ( -e $value || -L $value ) && ! -f $value/.$TAG ]]; do
		number=$((number + 1)) value=$directory/$1-$number
	done
}

digest() {
	local sum
	sum=$(printf '%s\n' "$@" | sha256sum) && echo "${sum:0:32}"
}

# A twin shares ids and references with its original, but not the cluster certificate. $marker therefore tells this
# migration from every other: it names the saved progress, and marks what the script makes. No option changes it.
find_progress() {
	local files name
	source_identity=$(digest "${cluster_id[source]}" "${cluster[source certificate]}")
	marker=$(digest "$source_identity" "$kind" "${cluster_id[destination]}" "${region[destination]}" \
		"$hsm_type" "$hsm_mode")
	state=$directory/state/$mode-$marker
	$reads_only || mkdir -p "$state" || die "cannot make $state"
	# Earlier plans in this directory had other markers. A migration in place deletes no key, so it claims none.
	own_markers=$marker
	find_files "$directory/state" "$mode-*"
	for name in "${files[@]}"; do
		[[ $kind == in-place || ! $name =~ -([0-9a-f]{32})$ ]] || own_markers+=\|${BASH_REMATCH[1]}
	done
}

# save NAME TEXT
save() {
	$reads_only || { printf '%s\n' "$2" >"$state/$1.new" && mv "$state/$1.new" "$state/$1"; } ||
		die "cannot write to $state"
}

# saved NAME
saved() {
	[[ ! -f $state/$1 ]] || printf '%s\n' "$(<"$state/$1")"
}
