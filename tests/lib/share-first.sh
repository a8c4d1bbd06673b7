#!/bin/sh
# Wraps localhsm in the Bash tests, and moves each new estate to PostgreSQL before running its first command. See
# sharing.py.
set -eu

real=$(dirname -- "$0")/real/localhsm
if [ -e "$LOCALHSM_HOME/estate.db" ]; then
	echo "FAILED: $LOCALHSM_HOME has fallen back to SQLite" >&2
	exit 1
fi
if [ ! -e "$LOCALHSM_HOME/estate.shared" ]; then
	name=$(od -An -N8 -tx8 /dev/urandom | tr -d ' ')
	said=$("$real" share --database "$LOCALHSM_TEST_DATABASE" --name "$name" --invitation "$real.$name" 2>&1) || {
		echo "FAILED: $said" >&2
		exit 1
	}
fi
exec "$real" "$@"
