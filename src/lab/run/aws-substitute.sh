#!/bin/sh
# Stands in for the AWS CLI by forwarding to 'localhsm cloudhsmv2', 'localhsm cloudhsm', and 'localhsm kms', which have
# the same options, output, and exit statuses. aws-wrapper.sh runs this script if the AWS CLI isn't installed. The
# script can use only localhsm and the shell's built-in commands.
about="This is localhsm's substitute for the AWS CLI. It supports only 'aws cloudhsmv2', 'aws cloudhsm', and 'aws kms'.
For any other command, install the AWS CLI."

# 252 is the AWS CLI's exit status for a usage error.
refuse() {
	printf '\nusage: aws [options] <command> <subcommand> [parameters]\naws: error: %s\n%s\n' "$1" "$about" >&2
	exit 252
}

# Remove the service name from the arguments. It is the first one that isn't a global option or an option's value.
service='' is_value='' left=$#
while [ "$left" -gt 0 ]; do
	word=$1 left=$((left - 1))
	shift
	# The runbook looks for "localhsm" in the version, so that a real migration never uses this script.
	[ "$word" != --version ] || { echo "aws-cli/2 substitute from $(localhsm --version)"; exit; }
	case ${service:+found}:$is_value:$word in
	found:*) ;;
	:1:* | ::--*=* | ::--d* | ::--no-* | ::--cli-a* | ::--help | ::-h) is_value='' ;;
	::-*) is_value=1 ;;
	*) service=$word && continue ;;
	esac
	set -- "$@" "$word"
done

case $service in
cloudhsm | cloudhsmv2 | kms) exec localhsm "$service" "$@" ;;
help) echo "$about" ;;
'') refuse 'the following arguments are required: command' ;;
*[![:alnum:]-]*) refuse 'the command is not supported' ;;
*) refuse "the command '$service' is not supported" ;;
esac
