# shellcheck shell=sh disable=SC2034
# Shared functions for the steps in tests/portability, which source this file.
#
# A step's only argument is a work directory, in which it keeps its downloads and builds for the next run. This file
# creates that directory, and sets $work to its path and $tree to the top of the source tree. A step that can't run on
# this machine calls skip.

if [ $# -ne 1 ]; then
	echo "usage: $0 WORK_DIRECTORY" >&2
	exit 2
fi
tree=$(CDPATH='' cd -- "$(dirname -- "$0")/../.." && pwd)
work=$(realpath -m -- "$1")
mkdir -p "$work"
# A command that wraps Meson and Ninja in build_with and run_tests.
launcher=

# skip REASON: ends the step with the exit status of a skipped test.
skip() {
	echo "$*"
	exit 77
}

# need PROGRAM...: skips the step unless all of these programs are installed.
need() {
	for program; do
		command -v "$program" >/dev/null || skip "$program is not installed"
	done
}

# from_conda DIRECTORY ARGUMENT...: installs packages from conda-forge in DIRECTORY, unless an earlier run installed
# them with the same arguments.
from_conda() (
	prefix=$1
	shift
	! grep -sqxF -- "$*" "$prefix/conda-arguments" || return 0
	rm -rf "$prefix"
	micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$@" &&
		echo "$*" >"$prefix/conda-arguments"
)

# build_with OPTION...: builds localhsm and its tests in $work/build, and treats warnings as errors. It optimizes,
# because GCC reports some warnings only then. An earlier build is reused if it has the same sources and options.
build_with() {
	set -- "$work/build" "$tree" -Dtests=true -Dshare-crypto=true -Dwerror=true -Ddebug=false -Doptimization=2 \
		-Dc_std=c2x -Dendpoint=enabled -Dpostgres=enabled "$@"
	if ! grep -sqxF -- "$*" "$work/build/test-options"; then
		rm -rf "$work/build"
		$launcher meson setup "$@"
		echo "$*" >"$work/build/test-options"
	fi
	$launcher ninja -C "$work/build" -j "$(nproc)" -k 0
}

# run_tests OPTION...: runs the tests that the options of `meson test` select in $work/build, and prints their summary.
run_tests() {
	rm -f "$work/build/meson-logs/testlog"*
	status=0
	CK_TIMEOUT_MULTIPLIER=10 $launcher meson test -C "$work/build" --no-rebuild --setup all --timeout-multiplier 10 "$@" ||
		status=$?
	cat "$work/build/meson-logs/testlog"*.json | python3 "$tree/tests/runner/summary.py" && return "$status"
}
