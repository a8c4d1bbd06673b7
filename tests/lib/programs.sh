# Sourced by bash. LOCALHSM_TEST_PROGRAMS names the programs of the build, divided by ":".
# shellcheck shell=bash

# install_programs DIRECTORY: also sets the array programs.
install_programs() {
	IFS=: read -ra programs <<<"$LOCALHSM_TEST_PROGRAMS"
	cp "${programs[@]}" "$1"
	if [ -n "${LOCALHSM_TEST_DATABASE-}" ]; then
		mkdir "$1/real"
		mv "$1/localhsm" "$1/real"
		cp "$(dirname -- "${BASH_SOURCE[0]}")/share-first.sh" "$1/localhsm"
	fi
}
