#!/bin/sh
# Prints C source code that defines the string NAME with the contents of FILE. The build runs this script.
#
# usage: embed.sh FILE NAME
set -eu

numbers=$(od -A n -v -t o1 "$1")
echo "const char $2[] = {"
printf '%s\n' "$numbers" | sed "s/[0-7][0-7]*/'\\\\&',/g"
echo '0};'
