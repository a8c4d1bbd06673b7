#!/bin/sh
# Runs a fuzz target on its seeds, in a temporary copy of an estate of tests/released. Its keys and ids never change, so
# seeds can name them. Inputs that fail are saved beside the program.
#
# usage: run.sh PROGRAM [OPTION OF LIBFUZZER...]
#
# LOCALHSM_TEST_CORPUS names a directory that keeps new inputs for the next run.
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
# With programs of this size, the entropic schedule takes half of the time.
"$program" -artifact_prefix="$program-" -close_fd_mask=3 -max_len=8192 -timeout=60 -reload=0 -print_final_stats=1 \
	-entropic=0 -mutate_depth=2 -print_funcs=0 "$@" "$corpus" "$here/seeds/$target" </dev/null
