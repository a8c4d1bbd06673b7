# shellcheck shell=sh disable=SC2154,SC2034
# Defines the parts of `scripts/test release` that CI doesn't run, and remembers which of them have passed.
#
# scripts/test sources this file and shares its variables and functions with it. When a part passes, its results are
# saved in $builds/release. They stay valid until a file in the source tree changes.

release_parts='sanitize-all tsan-all analyze seeds own-crypto coverage fuzz portability'
release_records=$builds/release

# These tests use $LOCALHSM_TEST_SEED to choose random operations.
random_tests='applications/walk unit/estate/walk features/key/random_walk features/compare/walk features/compare/quoting
	features/quorum/single_admin_walk features/strict/walk features/migration/runbook_walk features/migration/copies
	features/check/walk robust/interrupted_commands table/misplaced_passwords applications/pkcs11-logs
	applications/kills'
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
	check_with LOCALHSM_TEST_ROUNDS=100 features/verify/verdicts || true
	check_with LOCALHSM_TEST_ROUNDS=200 features/check/worlds || true
	check_with LOCALHSM_TEST_ROUNDS=500 features/migration/interference || true
	check_with LOCALHSM_TEST_FULL_SIZE=1 features/drill/mutation
)

# Tests a build that doesn't link the cache in tests/runner/share-crypto.c. Release builds don't link it either.
run_own_crypto() {
	build own-crypto gcc "${LOCALHSM_OPTIMIZATION:-0}" -Dshare-crypto=false && check_default own-crypto
}

# Measures the coverage of the default tests and of the suite 'postgres'. Some tests run programs as other users, so the
# files of counters are created in advance, and are world-writable.
run_coverage() (
	timeout_multiplier=15
	build coverage gcc 0 -Db_coverage=true || return
	find "$builds/coverage" -name '*.gcno' | while read -r notes; do
		install -m 0666 /dev/null "${notes%.gcno}.gcda"
	done
	check coverage --no-suite thorough --no-suite static --no-suite browser || true
	title "Writing $builds/coverage/lines.txt"
	report_coverage "$builds/coverage" || record_failure 'the coverage report'
)

# report_coverage DIRECTORY: lists the lines that didn't run in DIRECTORY/lines.txt, and prints a table by directory.
report_coverage() (
	cd "$root" || return
	# gcov reports a negative count for a few branches, and gcovr treats such a count as a parse error.
	gcovr --gcov-ignore-parse-errors -j "$jobs" --filter '(src|cli|commands|libraries)/' --txt "$1/lines.txt" \
		--json-summary "$1/summary.json" "$1" &&
		jq --raw-output --from-file tests/runner/coverage-table.jq "$1/summary.json"
)

# The time limit is in wall-clock time, so each fuzzer needs a processor of its own.
run_fuzz() (
	build_sanitize || return
	processes=$jobs
	check sanitize --suite fuzz --test-args "-runs=-1 -max_total_time=$fuzz_seconds -seed=$(choose_seed)"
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

# Prints a checksum of the names and contents of all source files.
source_checksum() (
	cd "$root" || return
	find . \( -samefile "$builds" -o -path ./build -o -name .git \) -prune -o -type f -exec sha256sum {} + |
		sort | sha256sum | cut -d ' ' -f 1
)

# record_of PART: prints the path of the file that stores the part's results for the current sources.
record_of() {
	mkdir -p "$release_records"
	echo "$release_records/$1.$(source_checksum)"
}

# run_recorded PART: runs a part of the release test, and saves its results if it passes.
run_recorded() {
	# Compute the checksum first, so that the results don't count for a file that is edited during the run.
	part_record=$(record_of "$1")
	rm -f "$release_records/$1".*
	first_line=$(($(wc -l <"$results") + 1))
	run_part "$1"
	tail -n "+$first_line" "$results" >"$part_record.new"
	if python3 "$root/tests/runner/summary.py" <"$part_record.new" >/dev/null; then
		mv "$part_record.new" "$part_record"
	else
		rm "$part_record.new"
	fi
}

run_release() {
	for release_part in $release_parts; do
		part_record=$(record_of "$release_part")
		if [ -f "$part_record" ]; then
			title "Skipping $release_part, which has already passed with these sources"
			cat "$part_record" >>"$results"
		else
			run_recorded "$release_part"
		fi
	done
}
