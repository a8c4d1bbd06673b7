#!/usr/bin/env bash
# Runs an example script from scripts/runbooks unchanged, with the built programs in the PATH.
# usage: published.sh NAME [ARGUMENT...]
set -euo pipefail
# shellcheck source=tests/lib/programs.sh
. "$(dirname -- "${BASH_SOURCE[0]}")/../lib/programs.sh"

bin=$(mktemp -d)
trap 'rm -rf "$bin"' EXIT
install_programs "$bin"
export PATH="$bin:$PATH" LC_ALL=C.UTF-8
if [ -n "${LOCALHSM_TEST_ENGINE:-}" ]; then
	cp "$LOCALHSM_TEST_ENGINE" "$bin/cloudhsm.so"
	export OPENSSL_ENGINES=$bin
fi
# pkcs11-tool isn't instrumented, so it must preload the sanitizer before it can load our instrumented library.
if [ -n "${LOCALHSM_TEST_SANITIZER:-}" ] && tool=$(command -v pkcs11-tool); then
	printf '#!/usr/bin/env bash\nLD_PRELOAD=%q LSAN_OPTIONS=detect_leaks=0 exec %q "$@"\n' \
		"$LOCALHSM_TEST_SANITIZER" "$tool" >"$bin/pkcs11-tool"
	chmod +x "$bin/pkcs11-tool"
	hash -r
fi
unset HOME
bash "$(dirname -- "$0")/../../scripts/runbooks/$1.sh" "${@:2}"
