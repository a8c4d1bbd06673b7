#!/usr/bin/env bash
# Runs an example script from scripts/runbooks unchanged, with the built programs and libraries in a temporary prefix.
# usage: published.sh NAME [ARGUMENT...]
set -euo pipefail
# shellcheck source=tests/lib/programs.sh
. "$(dirname -- "${BASH_SOURCE[0]}")/../lib/programs.sh"

prefix=$(mktemp -d)
trap 'rm -rf "$prefix"' EXIT
bin=$prefix/bin
mkdir "$bin" "$prefix/lib" "$prefix/etc"
install_programs "$bin"
skip_sleeps "$bin"
export PATH="$bin:$PATH" LC_ALL=C.UTF-8
for library in ${LOCALHSM_TEST_PKCS11:+"$LOCALHSM_TEST_PKCS11"} ${LOCALHSM_TEST_ENGINE:+"$LOCALHSM_TEST_ENGINE"}; do
	ln -s "$library" "$prefix/lib"
done
# On PostgreSQL, install_programs moves localhsm one directory down, and localhsm looks for the libraries in ../lib.
ln -s ../lib "$bin/lib"
# An example must neither read nor change the client configuration of the installation.
echo 'not a configuration' >"$prefix/etc/cloudhsm-cli.cfg"
# pkcs11-tool isn't instrumented, so it must preload the sanitizer before it can load our instrumented library.
if [ -n "${LOCALHSM_TEST_SANITIZER:-}" ] && tool=$(command -v pkcs11-tool); then
	printf '#!/usr/bin/env bash\nLD_PRELOAD=%q LSAN_OPTIONS=detect_leaks=0 exec %q "$@"\n' \
		"$LOCALHSM_TEST_SANITIZER" "$tool" >"$bin/pkcs11-tool"
	chmod +x "$bin/pkcs11-tool"
	hash -r
fi
unset HOME
bash "$(dirname -- "$0")/../../scripts/runbooks/$1.sh" "${@:2}" 2>&1 | tee "$prefix/output"
[ "$(tail -n 1 "$prefix/output")" = "The example $1.sh passed." ]
# Only adding-an-hsm.sh demonstrates warnings.
[ "$1" = adding-an-hsm ] || ! grep -i '^warning' "$prefix/output"
