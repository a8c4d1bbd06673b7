#!/bin/sh
# alone.sh SCRIPT [ARGUMENT...]: runs a script with Debian's Python in a network namespace that has no network access.
# If the kernel doesn't allow namespaces, the script runs normally and relies on its own checks to stay offline.
set -eu

if unshare --user --map-root-user --net true 2>/dev/null; then
	exec unshare --user --map-root-user --net /usr/bin/python3 "$@"
fi
exec /usr/bin/python3 "$@"
