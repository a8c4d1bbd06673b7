# Installs the built programs for a Bash test, which sources this file. LOCALHSM_TEST_PROGRAMS is a colon-separated list
# of their paths.
# shellcheck shell=bash

# install_programs DIRECTORY: copies the built programs to DIRECTORY, and stores their paths in the array 'programs'.
install_programs() {
	IFS=: read -ra programs <<<"$LOCALHSM_TEST_PROGRAMS"
	install -m 755 "${programs[@]}" "$1"
	if [ -n "${LOCALHSM_TEST_DATABASE-}" ]; then
		mkdir "$1/real"
		mv "$1/localhsm" "$1/real"
		cp "$(dirname -- "${BASH_SOURCE[0]}")/share-first.sh" "$1/localhsm"
	fi
}

# skip_sleeps DIRECTORY: installs a 'sleep' that returns at once. With 'lag short', an operation finishes by the third
# describe call, so the examples' polling loops don't need time to pass.
skip_sleeps() {
	printf '#!/bin/sh\n' >"$1/sleep"
	chmod +x "$1/sleep"
}
