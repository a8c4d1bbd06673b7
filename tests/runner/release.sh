# shellcheck shell=sh disable=SC2154,SC2034
# Defines the parts of `scripts/test release` that .ci/run omits, and records the commit on which each passed.
#
# scripts/test sources this file and shares its variables and functions with it. When a part passes, its commit and
# its results are saved in $builds/release.

release_parts='exhaustive sanitize-all tsan-all analyze seeds own-crypto coverage fuzz portability'
release_records=$builds/release

# These tests use $LOCALHSM_TEST_SEED to choose random operations.
random_tests='applications/walk unit/estate/walk features/key/random_walk features/compare/walk features/compare/quoting
	features/user/login_walk
	features/quorum/single_admin_walk features/strict/walk features/migration/runbook_walk features/migration/copies
	features/check/walk robust/interrupted_commands table/misplaced_passwords applications/pkcs11-logs
	applications/kills unit/client/copy-walk'
fuzz_seconds=300

# Prints $LOCALHSM_TEST_SEED if it is set, and otherwise a seed that differs from run to run.
choose_seed() {
	echo "${LOCALHSM_TEST_SEED:-$(($(date +%s) % 1000000 * 100 + 1))}"
}

# check_with VARIABLE=VALUE TEST: runs one test with a setting that makes it much longer than in CI.
check_with() (
	launcher="env $1" round=-$(echo "$2" | tr / -) timeout_multiplier=30
	check_names gcc "$2"
	check gcc "$2"
)

run_exhaustive() {
	build_gcc || return
	check gcc --suite exhaustive || true

	names=$(over names "$builds/gcc" extra) || record_failure "$part" || return
	# The variable is a list of test names, so it must be split.
	# shellcheck disable=SC2086
	check_shared gcc $names
}

run_analyze() {
	build_gcc && check_with LOCALHSM_TEST_FULL_SIZE=1 checks/lint/clang-tidy
}

# $random_tests is unquoted on purpose, so that it is split into test names.
# shellcheck disable=SC2086
run_seeds() (
	build_gcc || return
	LOCALHSM_TEST_SEED=$(choose_seed)
	export LOCALHSM_TEST_SEED
	title "To repeat this part, set LOCALHSM_TEST_SEED=$LOCALHSM_TEST_SEED"
	check_names gcc $random_tests
	check gcc $random_tests || true
	check_with LOCALHSM_TEST_ROUNDS=100 features/verify/verdicts/exhaustive || true
	check_with LOCALHSM_TEST_ROUNDS=200 features/check/worlds || true
	check_with LOCALHSM_TEST_ROUNDS=200 features/apply/walk || true
	check_with LOCALHSM_TEST_ROUNDS=500 features/migration/interference || true
	check_with LOCALHSM_TEST_FULL_SIZE=1 features/drill/mutation || true
	check_with LOCALHSM_TEST_FULL_SIZE=1 features/drill/mutation/exhaustive
)

# Tests a build that doesn't link the cache in tests/runner/share-crypto.c. Release builds don't link it either.
run_own_crypto() {
	build own-crypto "$default_compiler" "${LOCALHSM_OPTIMIZATION:-0}" -Dshare-crypto=false && check_default own-crypto
}

# Measures the coverage of the default tests and of the suite 'postgres'. Some tests run programs as other users, so the
# files of counters are created in advance, and are world-writable.
run_coverage() (
	need_gcc || return
	timeout_multiplier=15
	build coverage "$default_compiler" 0 -Db_coverage=true || return
	find "$builds/coverage" -name '*.gcno' | while read -r notes; do
		install -m 0666 /dev/null "${notes%.gcno}.gcda"
	done
	check coverage --no-suite thorough --no-suite exhaustive --no-suite static --no-suite browser || true
	title "Writing $builds/coverage/lines.txt"
	report_coverage "$builds/coverage" || record_failure 'the coverage report'
)

# report_coverage DIRECTORY: lists the lines that didn't run in DIRECTORY/lines.txt, and prints a table by directory.
report_coverage() (
	cd "$root" || return
	# Each version of GCC has its own gcov, in the same directory.
	gcov=${default_compiler%gcc*}gcov${default_compiler##*gcc}
	# gcov reports a negative count for a few branches, and gcovr treats such a count as a parse error.
	gcovr --gcov-executable "$gcov" --gcov-ignore-parse-errors -j "$jobs" --filter '(src|cli|commands|libraries)/' \
		--txt "$1/lines.txt" --json-summary "$1/summary.json" "$1" &&
		jq --raw-output --from-file tests/runner/coverage-table.jq "$1/summary.json"
)

# The time limit is in wall-clock time, so each fuzzer needs a processor of its own.
run_fuzz() (
	build_sanitize || return
	processes=$jobs seed=$(choose_seed)
	title "To repeat this part, set LOCALHSM_TEST_SEED=$seed"
	check sanitize --suite fuzz --test-args "-runs=-1 -max_total_time=$fuzz_seconds -seed=$seed"
)

# run_step SCRIPT: runs a script in tests/portability, and records it as one test. Its output is also saved in a log.
run_step() {
	step=portability/${1##*/}
	title "Running $step in $builds/$step"
	mkdir -p "$builds/$step"
	step_started=$(date +%s)
	echo FAIL >"$scratch/step-result"
	{
		status=0
		"$1" "$builds/$step" </dev/null 2>&1 || status=$?
		case $status in
		0) echo OK >"$scratch/step-result" ;;
		77) echo SKIP >"$scratch/step-result" ;;
		esac
	} | tee "$builds/$step.log"
	jq --compact-output --raw-input --slurp --arg name "$step" --arg result "$(cat "$scratch/step-result")" \
		--argjson duration $(($(date +%s) - step_started)) '{$name, $result, $duration, stdout: .}' \
		"$builds/$step.log" >>"$results" || record_failure "$step"
}

run_portability() {
	for script in "$root"/tests/portability/*; do
		run_step "$script" || true
	done
}

is_release_part() {
	case " $release_parts " in
	*" $1 "*) ;;
	*) return 1 ;;
	esac
}

# has_code_of COMMIT: succeeds if the tracked files are those of COMMIT, apart from the documentation, which CI tests.
has_code_of() {
	[ -n "$1" ] && git -C "$root" diff --quiet "$1" -- . ':!*.md' ':!docs' ':!man/*.[1-8]' 2>/dev/null
}

# commit_of PART: prints the commit on which the part last passed, or nothing.
commit_of() {
	cat "$release_records/$1.commit" 2>/dev/null || true
}

# is_complete PART TOTALS: succeeds unless the part skipped a step. The parts that repeat whole suites always skip some
# tests, such as those that can't run under a sanitizer, so the table shows how many.
is_complete() {
	case $1:$2 in
	*:'0 passed'*) return 1 ;;
	sanitize-all:* | tsan-all:* | own-crypto:* | coverage:* | *' 0 skipped') ;;
	*) return 1 ;;
	esac
}

# totals_of FILE: prints the totals of the results in FILE, and fails if a test failed.
totals_of() {
	summary=$(python3 "$root/tests/runner/summary.py" <"$1") && printf '%s\n' "$summary" | tail -n 1
}

# run_recorded PART: runs a part of the release test, and records the commit if the part passes. A failure deletes the
# previous record.
run_recorded() {
	part_record=$release_records/$1
	commit=$(git -C "$root" rev-parse --short HEAD 2>/dev/null) && has_code_of "$commit" || commit=
	first_line=$(($(wc -l <"$results") + 1))
	run_part "$1"
	tail -n "+$first_line" "$results" >"$scratch/$1.recorded"
	if ! totals=$(totals_of "$scratch/$1.recorded"); then
		rm -f "$part_record.commit"
	elif ! is_complete "$1" "$totals"; then
		title "The part $1 doesn't count as passed, because it skipped steps"
	elif ! has_code_of "$commit"; then
		title "The part $1 passed, but isn't recorded, because the code that it tested isn't that of a Git commit"
	else
		mkdir -p "$release_records"
		mv "$scratch/$1.recorded" "$part_record.results"
		echo "$commit" >"$part_record.commit"
	fi
}

print_release_row() {
	printf '%-13s %-11s %-11s %s\n' "$@"
}

print_release_table() {
	print_release_row Part 'Passed on' 'Code since' Tests
	for release_part in $release_parts; do
		commit=$(commit_of "$release_part")
		if [ -z "$commit" ]; then
			printf '%-13s not passed\n' "$release_part"
			continue
		fi
		has_code_of "$commit" && state=unchanged || state=changed
		totals=$(totals_of "$release_records/$release_part.results")
		print_release_row "$release_part" "$commit" "$state" "$totals"
	done
}

# Runs the parts that have never passed, and then those that passed on other code. With this order, a series of
# interrupted runs reaches every part even if the code changes between them.
run_release() {
	title 'Results of earlier runs'
	print_release_table
	new_parts='' outdated_parts=''
	for release_part in $release_parts; do
		commit=$(commit_of "$release_part")
		if [ -z "$commit" ]; then
			new_parts="$new_parts $release_part"
		elif has_code_of "$commit"; then
			cat "$release_records/$release_part.results" >>"$results"
		else
			outdated_parts="$outdated_parts $release_part"
		fi
	done
	for release_part in $new_parts $outdated_parts; do
		run_recorded "$release_part"
	done
}
