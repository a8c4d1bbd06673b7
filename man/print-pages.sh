#!/bin/sh
# Generates the man pages of each PROGRAM in FOLDER, after deleting the old pages.
# usage: print-pages.sh FOLDER PROGRAM...
set -eu

folder=$1
shift
mkdir -p "$folder"
rm -f "$folder"/*.1
for program; do
	program=$(realpath "$program")
	name=${program##*/}
	"$program" __man >"$folder/$name.1"
	paths=$("$program" __pages)
	[ -n "$paths" ] || continue
	echo "$paths" | while read -r path; do
		# shellcheck disable=SC2086 # Each word of the path is an argument.
		"$program" __man $path >"$folder/$name$(printf -- -%s $path).1"
	done
done
