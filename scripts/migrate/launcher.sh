#!/bin/sh
# Starts the runbook, a Python program that carries out plan.json in this directory. For its options, run: bash
# migrate.sh --help
#
# The runbook has run only against localhsm's simulation, never against AWS. Review it and rehearse
# it before you use --real.
#
# "localhsm plan --runbook DIR" writes the program to DIR/runbook. Start reading at runbook/main.py.
# The installed copy of this file contains the whole program instead, as a ZIP archive after the
# last line. To extract it, run: python3 -m zipfile -e migrate.sh DIRECTORY

# The runbook warns if the script "collect" in this directory has another checksum.
# SHA-256 of collect: @COLLECT@

# The caller may have exported shell options.
set +aefuvx

# The files in the runbook directory. The list is empty if this file contains the program.
modules='@MODULES@'

fail() {
	printf 'migrate.sh: %s Nothing was changed.\n' "$*" >&2
	exit 1
}

# Sets $python. On RHEL 8 and similar systems, python3 is too old and newer versions have longer names.
find_python() {
	# Debian's python3-minimal has only part of the standard library, without json.
	probe='import json, sys; sys.exit(sys.version_info < (3, 7))'
	for version in '' .20 .19 .18 .17 .16 .15 .14 .13 .12 .11 .10 .9 .8 .7; do
		python=python3$version
		if command -v "$python" >/dev/null && "$python" -I -S -B -c "$probe" </dev/null >/dev/null 2>&1; then
			return
		fi
	done
	fail "The runbook needs Python 3.7 or later, but didn't find it on the PATH. Install Python, for example" \
		"with 'apt install python3' or 'dnf install python3.12'. Then run the same command again."
}

# Python would prefer other files, such as stale bytecode in __pycache__, to the modules that you reviewed.
check_package() {
	for path in "$1"/* "$1"/.[!.]* "$1"/..?*; do
		[ -e "$path" ] || [ -L "$path" ] || continue
		for name in $modules; do
			[ "$path" != "$1/$name" ] || continue 2
		done
		fail "The runbook's code directory contains an unexpected file or directory: $path." \
			"Python might load it instead of the code that you reviewed." \
			"Move or delete $path, and run the same command again."
	done
	for name in $modules; do
		[ -f "$1/$name" ] ||
			fail "$1/$name is missing. Copy the entire directory that 'localhsm plan --runbook' created."
	done
}

launcher=$(realpath -- "$0") || fail "Can't determine the directory that contains $0."
if [ -n "$modules" ]; then
	import_path=${launcher%/*}/
	check_package "${import_path}runbook"
else
	import_path=$launcher
fi
find_python

# -I and -S keep environment variables, the working directory, and installed packages from adding
# code. So does removing the import path as soon as the package is found. -B writes no bytecode.
exec "$python" -I -S -B -X utf8 -c '
import sys
sys.path.append(sys.argv[1])
import runbook
sys.path.pop()
from runbook.main import main
sys.exit(main(sys.argv[2], sys.argv[3:]))
' "$import_path" "$launcher" "$@"
exit 1
