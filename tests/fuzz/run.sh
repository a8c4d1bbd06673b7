#!/bin/sh
# Runs a fuzz target on its seeds, in a temporary copy of an estate from tests/released. The estate's keys and IDs never
# change, so seeds can refer to them. Failing inputs are saved next to the program.
#
# usage: run.sh PROGRAM [LIBFUZZER_OPTION...]
#
# To keep new inputs for the next run, set LOCALHSM_TEST_CORPUS to a directory.
set -eu

here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
program=$(realpath -- "${1:?usage: run.sh PROGRAM [OPTION OF LIBFUZZER...]}")
shift
target=${program##*/fuzz-}
case $target in
cbor | http | kms) estate=kms ;;
reference) estate=libraries ;;
*) estate=twin_sdk3_luna ;;
esac

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
trap 'exit 1' HUP INT TERM
corpus=$(realpath -m -- "${LOCALHSM_TEST_CORPUS:-$dir/corpus}")
mkdir -p "$corpus" "$dir/client"
tar -xJf "$here/../released/schema-9.tar.xz" -C "$dir" --no-same-owner --strip-components=2 "./$estate"
mv "$dir/client-etc" "$dir/client/etc"
sed -i "s|CLIENT/|$dir/client/|; s|ESTATE/|$dir/|" "$dir"/client/etc/*.cfg

export HOME="$dir" LOCALHSM_HOME="$dir" LOCALHSM_CLIENT="$dir/client" CLOUDHSM_PIN='alice:Passw0rd!'
export LOCALHSM_TEST_FUZZING=1 UBSAN_OPTIONS="${UBSAN_OPTIONS:-halt_on_error=1:print_stacktrace=1}"
cd "$dir/work"
# Turn off libFuzzer's entropic schedule, which uses half of the run time for programs of this size.
"$program" -artifact_prefix="$program-" -close_fd_mask=3 -max_len=8192 -timeout=60 -reload=0 -print_final_stats=1 \
	-entropic=0 -mutate_depth=2 -print_funcs=0 "$@" "$corpus" "$here/seeds/$target" </dev/null
