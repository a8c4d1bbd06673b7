#!/usr/bin/env bash
# Moves the users and keys of an AWS CloudHSM cluster as plan.json in this directory says, and proves each key.
# `localhsm plan --runbook DIR` writes both files. This script is the same for every plan.
#
# It has run only against the simulation, never against AWS. Read it, and rehearse it, before you use --real.
#
# usage: bash migrate.sh --rehearsal|--real --credentials FILE [option...]
#
#   --rehearsal                     work on the simulation: localhsm run -- bash migrate.sh --rehearsal ...
#   --real                          work on AWS
#   --credentials FILE              who logs in, one user a line: ROLE USERNAME:PASSWORD. It can be /dev/stdin
#   --destination-credentials FILE  the passwords that differ on the destination, also those of new users
#   --dry-run                       log in and list, but only print the commands that change something
#   --signing-keys DIR              sign quorum and MFA tokens with DIR/CLUSTER_ID/USERNAME.pem or DIR/USERNAME.pem
#   --approval-timeout SECONDS      how long to wait for other signatures. Default: 1800; 30 in an unattended rehearsal
#   --rsa-bits 2048|3072|4096       the size of the transport keys. Default: 4096; 2048 in a rehearsal
#
# If the plan has a new cluster:
#   --destination-cluster-id ID     use this active cluster, and create none
#   --subnet-ids ID,ID...           its subnets. Default: those of the source. --real needs them in another region
#   --hsms NUMBER                   its HSMs. Default: 2
#   --backup-id ID                  restore this backup of the source, and make no fresh one
#   --ca-cert FILE                  the certificate of the CA: for a clone, that of the source
#   --ca-key FILE                   the CA's key, to sign an unrelated cluster's certificate. Default: a new CA
#
# It needs bash 4.2, coreutils, cloudhsm-cli 5.15 with its configure-cli, aws, jq 1.5 and openssl.
#
# result-rehearsal.csv or result-real.csv lists each key with its old and new reference. The exit status is 0 if every
# key that the plan moves was moved and proved, 2 for wrong usage, and 1 otherwise. After a failure or an interruption,
# run the same command again: it finds what exists already, and makes nothing twice.
#
# It deletes only what it has made: temporary keys, and the HSM that it adds to the source to cause a backup.
#
# Passwords stay in variables, pipes and the environment of cloudhsm-cli. Do not put them into arguments, which all
# users can read, or into here-documents and here-strings, which may be temporary files. Whether AWS's client keeps a
# history of a piped session is unknown.
#
# Conventions: SIDE is "source" or "destination". A function that fails returns 1 and leaves the reason in $cause.
# Only functions whose names end in _change, and those that call them, change anything on a cluster or in AWS.

# shellcheck disable=SC2016 # programs of jq, and queries of aws

# No -e, because one failed key must not stop the others. No -u, because bash 4.2 takes an empty array for unset.
set +aeuvx -o pipefail
umask 077
export LC_ALL=C AWS_PAGER='' AWS_CLI_AUTO_PROMPT=off
unset CLOUDHSM_ROLE CLOUDHSM_PIN DESTINATION_CLOUDHSM_ROLE DESTINATION_CLOUDHSM_PIN CDPATH

if ((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1] < 402)); then
	echo 'migrate.sh: this script needs bash 4.2 or later' >&2
	exit 1
fi

readonly PAGE_SIZE=500
readonly ANSWER_TIMEOUT=180 # seconds; the client itself retries for 87
readonly TOKEN_LIFETIME=600
readonly SIMULATED_ACCOUNT=111122223333 SIMULATED_USER=AIDACKCEVSQ6C2EXAMPLE
readonly TAG=localhsm-migrate
readonly OAEP=(--hash-function sha256 --mgf mgf1-sha256)

# By SIDE
declare -A cluster_id region admin admin_obstacle
# By "SIDE FIELD": what describe-clusters says
declare -A cluster
# By "SIDE USERNAME", in lower case
declare -A password password_role role has_mfa is_registered is_whole is_locked logs_in obstacle is_imagined
# By "SIDE REFERENCE": what key list says. Labels are percent-encoded
declare -A key_kind key_label key_material key_settings key_origin witnessed
# By "SIDE NAME": the references of the current owner's temporary keys. By "SIDE REFERENCE": which of them are trusted
declare -A temporary is_trusted
# By reference on the source: the plan, the saved progress, and the outcome
declare -A route planned_kind planned_label shown_label new_label kms_spec kms_usage private_half
declare -A saved_reference saved_proof new_reference result proof detail kms_state
# By reference on the destination: the source key that it stands for
declare -A claimed_by
# By username, in lower case
declare -A keys_of user_route user_role user_spelling
references=() owners=() users=() notes=() mtls_options=()

### Messages

say() {
	if $dry_run; then printf '# %s\n' "$*"; else printf '%s\n' "$*"; fi
}

warn() {
	printf 'migrate.sh: %s\n' "$*" >&2
}

die() {
	warn "$@"
	exit 1
}

# Something that the user has to know or do. The summary lists it.
note() {
	notes+=("$*")
}

refuse() {
	cause=$*
	return 1
}

# Prints a command of a dry run, quoted for a shell.
show() {
	local line
	printf -v line '%q ' "$@"
	printf '%s\n' "${line% }"
}

has_word() {
	[[ " $1 " == *" $2 "* ]]
}

### Options and the plan

usage() {
	local line is_usage=false
	while IFS= read -r line && [[ $line != '# It needs '* ]]; do
		[[ $line != '# usage: '* ]] || is_usage=true
		! $is_usage || printf '%s\n' "${line:2}"
	done <"${BASH_SOURCE[0]}"
}

usage_error() {
	warn "$*. See --help"
	exit 2
}

set_option() {
	case $1 in
	--credentials) credentials=$2 ;;
	--destination-credentials) destination_credentials=$2 ;;
	--signing-keys) signing_keys=$2 ;;
	--approval-timeout) approval_timeout=$2 ;;
	--rsa-bits) rsa_bits=$2 ;;
	--destination-cluster-id) given_cluster=$2 ;;
	--subnet-ids) subnets=${2//,/ } ;;
	--hsms) hsm_count=$2 ;;
	--backup-id) given_backup=$2 ;;
	--ca-cert) ca_cert=$2 ;;
	--ca-key) ca_key=$2 ;;
	*) usage_error "there is no option ${1//[^[:print:]]/?}" ;;
	esac
	[[ $2 ]] || usage_error "$1 needs a value"
}

read_options() {
	mode='' dry_run=false credentials='' destination_credentials='' signing_keys='' approval_timeout='' rsa_bits=''
	given_cluster='' subnets='' hsm_count=2 given_backup='' ca_cert='' ca_key=''
	while (($# > 0)); do
		case $1 in
		-h | --help) usage && exit ;;
		--rehearsal | --real)
			[[ ! $mode || $mode == "${1#--}" ]] || usage_error 'give only one of --rehearsal and --real'
			mode=${1#--}
			;;
		--dry-run) dry_run=true ;;
		--*=*) set_option "${1%%=*}" "${1#*=}" ;;
		--*) set_option "$1" "$2" && shift ;;
		*) usage_error 'an argument is not an option' ;;
		esac
		shift
	done
}

check_options() {
	[[ $mode ]] || usage_error 'give --rehearsal or --real'
	[[ $credentials ]] || usage_error 'give --credentials FILE'
	if [[ $mode == rehearsal && ! -t 1 ]]; then : "${approval_timeout:=30}"; else : "${approval_timeout:=1800}"; fi
	if [[ $mode == rehearsal ]]; then : "${rsa_bits:=2048}"; else : "${rsa_bits:=4096}"; fi
	[[ $approval_timeout =~ ^(0|[1-9][0-9]{0,5})$ ]] || usage_error '--approval-timeout takes a number of seconds'
	[[ $rsa_bits =~ ^(2048|3072|4096)$ ]] || usage_error '--rsa-bits takes 2048, 3072 or 4096'
	[[ $hsm_count =~ ^([2-9]|1[0-9]|2[0-8])$ ]] || usage_error '--hsms takes 2 to 28: a key must be on two HSMs'
	[[ $given_cluster =~ ^(cluster-[a-zA-Z0-9]+)?$ ]] || usage_error '--destination-cluster-id takes a cluster id'
	[[ $given_backup =~ ^(backup-[a-zA-Z0-9]+)?$ ]] || usage_error '--backup-id takes a backup id'
	[[ $subnets =~ ^(subnet-[a-f0-9]+ ?)*$ ]] || usage_error '--subnet-ids takes subnet ids, separated by commas'
	[[ ! $signing_keys || -d $signing_keys ]] || usage_error '--signing-keys takes a directory'
	[[ ! $ca_cert || -r $ca_cert ]] || usage_error 'cannot read the file of --ca-cert'
	[[ ! $ca_key || -r $ca_key && $ca_cert ]] || usage_error '--ca-key takes a readable file, and needs --ca-cert'
	[[ ! $given_cluster || ! $subnets$given_backup$ca_key ]] ||
		usage_error '--destination-cluster-id excludes --subnet-ids, --backup-id and --ca-key'
}

# Prints the plan as lines of fields. Every field is checked or encoded, so that no label can become a word of its own.
readonly PLAN_LINES='
	def word: (. // "") | tostring | if @uri == . then . else error("unexpected value \(tojson)") end;
	def printable: explode | map(if . >= 127 and . < 160 or . >= 8232 and . < 8239 or . >= 8294 and . < 8298
		then 65533 else . end) | implode | tojson;
	if .format != 1 then error("it is not a plan of format 1") else . end
	| ([(.source | ."cluster-id", .region), (.destination | .kind, ."cluster-id", .region, ."hsm-type", .mode),
		.complete] | map(word)) + [.destination."rehearsal-subnet-ids" // [] | map(word) | join(" ")],
	(.users[] | ["user", .username, .role, .route] | map(word)),
	(.keys[] | (["key", ."key-reference", .owner, .route, ."key-type", .class, ."key-spec", ."key-usage",
		."private-key"] | map(word)) + [(.label, ."new-label" // "" | @uri), (.label | printable)])
	| join("|")'

add_planned_user() {
	local name=${1,,}
	users+=("$name")
	user_spelling[$name]=$1 user_role[$name]=$2 user_route[$name]=$3
}

add_planned_key() {
	local ref=$1 owner=${2,,}
	[[ $ref =~ ^0x[0-9a-f]+$ && ! ${route[$ref]} ]] || die "$plan has a wrong or repeated key reference: $ref"
	references+=("$ref")
	route[$ref]=$3 planned_kind[$ref]="$4 $5" kms_spec[$ref]=$6 kms_usage[$ref]=$7 private_half[$ref]=$8
	planned_label[$ref]=$9 new_label[$ref]=${10} shown_label[$ref]=${11}
	case $kind:$3 in
	*:rotate | *:stays | *:undecided) result[$ref]=left ;;
	in-place:in-place | *clone:restore | *clone:replicate | *cl*:wrap | *cl*:trusted-wrap | *cl*:pem | kms:kms)
		[[ $owner ]] || die "$plan names no owner of key $ref"
		[[ ${keys_of[$owner]} ]] || owners+=("$owner")
		keys_of[$owner]+=" $ref" result[$ref]=pending
		;;
	*) die "$plan has the route '$3' for a destination of the kind '$kind'. Run localhsm plan again" ;;
	esac
}

read_plan() {
	local lines what a b c d e f g h i j k
	lines=$(jq -r "$PLAN_LINES" "$plan") || lines=''
	[[ $lines ]] || die "cannot read $plan. Run localhsm plan --runbook again"
	{
		IFS='|' read -r a b kind c d hsm_type hsm_mode is_complete rehearsal_subnets
		cluster_id=([source]=$a [destination]=$c) region=([source]=$b [destination]=${d:-$b})
		while IFS='|' read -r what a b c d e f g h i j k; do
			"add_planned_$what" "$a" "$b" "$c" "$d" "$e" "$f" "$g" "$h" "$i" "$j" "$k"
		done
	} < <(printf '%s\n' "$lines")
	has_word 'clone cluster new-clone new-cluster in-place kms' "$kind" ||
		die "$plan has an unknown kind of destination"
	[[ $kind == new-* || ! $given_cluster$subnets ]] ||
		usage_error '--destination-cluster-id and --subnet-ids are for a plan with a new cluster'
	[[ $kind == new-clone || ! $given_backup ]] || usage_error '--backup-id is for a plan with a new clone'
	[[ $kind == new-cluster || ! $ca_key ]] || usage_error '--ca-key is for a plan with a new, unrelated cluster'
	[[ $is_complete == true ]] || note 'The plan was made from incomplete lists. It may lack keys and users.'
}

### Guards: a twin has the ids of the real clusters, so the two must never be confused

find_tools() {
	local tool
	for tool in aws jq openssl; do
		command -v "$tool" >/dev/null || die "$tool is not on the PATH. Install it"
	done
	cli=$(command -v cloudhsm-cli || echo /opt/cloudhsm/bin/cloudhsm-cli)
	[[ -x $cli ]] || die 'cloudhsm-cli is not on the PATH, nor under /opt/cloudhsm'
	configure=${cli%/*}/configure-cli
	[[ -x $configure ]] || configure=$(command -v configure-cli)
	cli_version=$("$cli" --version 2>&1 </dev/null)
}

check_client_version() {
	[[ $cli_version =~ cloudhsm-cli\ ([0-9]+)\.([0-9]+) ]] || die "$cli --version shows no version"
	((BASH_REMATCH[1] * 100 + 10#${BASH_REMATCH[2]} >= 515)) || die "$cli is older than 5.15. Update it"
}

guard_rehearsal() {
	[[ $LOCALHSM_RUN == 1 && $AWS_ENDPOINT_URL =~ ^http://127\.0\.0\.1:[0-9]+/?$ ]] ||
		die "--rehearsal runs only under localhsm run, which keeps it away from AWS:" \
			"localhsm run -- bash $0 --rehearsal --credentials FILE"
	[[ $cli_version == *localhsm* ]] ||
		die "--rehearsal refuses $cli: it is not localhsm's, and may reach real HSMs"
	[[ ! $configure || $("$configure" --version 2>&1 </dev/null) == *localhsm* ]] ||
		die "--rehearsal refuses $configure: it is not localhsm's"
	endpoint=(--endpoint-url "$AWS_ENDPOINT_URL")
	client_config=${LOCALHSM_CLIENT:-$LOCALHSM_HOME/client}/etc/cloudhsm-cli.cfg
	[[ $LOCALHSM_CLIENT || -f $client_config ]] || client_config=${cli%/*}/../etc/cloudhsm-cli.cfg
	client_config=${CLOUDHSM_CONFIG_FILENAME:-$client_config}
	# localhsm twin puts the keys of registered users there.
	: "${signing_keys:=$LOCALHSM_HOME/user-keys}"
}

is_local_url() {
	[[ ${1,,} =~ ^[[:space:]]*([a-z]+://)?(127\.|localhost|0\.0\.0\.0|\[::1?\]) ]]
}

# Whether a file of aws gives the current profile, or its services, an endpoint on this machine.
has_local_endpoint() {
	local line section='' profile=${AWS_PROFILE:-${AWS_DEFAULT_PROFILE:-default}} services='' local_sections=''
	[[ -r $1 ]] || return 1
	while read -r line || [[ $line ]]; do
		if [[ $line =~ ^\[\ *(profile\ +)?([^]]*)\] ]]; then
			section=${BASH_REMATCH[2]//[[:space:]\"]/}
		elif [[ $line =~ ^services\ *=\ *([^[:space:]]+) && $section == "${profile// /}" ]]; then
			services=services${BASH_REMATCH[1]}
		elif [[ $line =~ ^endpoint_url\ *=(.*) ]] && is_local_url "${BASH_REMATCH[1]}"; then
			local_sections+=" $section"
		fi
	done <"$1"
	has_word "$local_sections" "${profile// /}" || { [[ $services ]] && has_word "$local_sections" "$services"; }
}

guard_real() {
	local name file
	[[ ! $LOCALHSM_RUN ]] || die '--real does not run under localhsm run. Use --rehearsal there'
	[[ $cli_version != *localhsm* ]] ||
		die "--real refuses $cli: it is localhsm's. Put AWS's client first on the PATH"
	for name in "${!AWS_ENDPOINT_URL@}"; do
		! is_local_url "${!name}" || die "--real refuses $name: it names an endpoint on this machine. Unset it"
	done
	for file in "${AWS_CONFIG_FILE:-$HOME/.aws/config}" "${AWS_SHARED_CREDENTIALS_FILE:-$HOME/.aws/credentials}"; do
		! has_local_endpoint "$file" ||
			die "--real refuses the profile in $file: its endpoint_url is on this machine." \
				"Choose another AWS_PROFILE"
	done
	[[ $(aws --version 2>&1 </dev/null) != *localhsm* ]] || die "--real refuses $(command -v aws): it is localhsm"
	endpoint=() client_config=${CLOUDHSM_CONFIG_FILENAME:-/opt/cloudhsm/etc/cloudhsm-cli.cfg}
}

check_account() {
	call_aws source sts get-caller-identity --query Account || die "aws cannot say which account it uses: $cause"
	[[ $answer != "$SIMULATED_ACCOUNT" ]] || die "--real refuses the account $answer: the simulation has answered"
	local account=$answer
	# The simulation's account can be set, and its user cannot.
	call_aws source sts get-caller-identity --query UserId || die "aws cannot say which user it is: $cause"
	[[ $answer != "$SIMULATED_USER" ]] || die "--real refuses the account $account: the simulation has answered"
	say "AWS account $account"
}

### Credentials

# add_credential SIDE LINE: its messages quote no input.
add_credential() {
	local name
	[[ $2 =~ ^(crypto-user|admin)[[:blank:]]+([A-Za-z0-9_.-]+):(.+)$ ]] || refuse 'is not ROLE USERNAME:PASSWORD' ||
		return
	name="$1 ${BASH_REMATCH[2],,}"
	[[ ! ${password[$name]} || ${password[$name]} == "${BASH_REMATCH[3]}" ]] ||
		refuse 'gives a user a second password: use --destination-credentials' || return
	password_role[$name]=${BASH_REMATCH[1]} password[$name]=${BASH_REMATCH[3]}
}

# read_credentials SIDE FILE: takes byte order marks, CR LF and UTF-16, as collect does.
read_credentials() {
	local +x line
	local number=0
	[[ -r $2 && ! -d $2 ]] || die "cannot read $2"
	while IFS= read -r line || [[ $line ]]; do
		number=$((number + 1))
		line=${line#$'\xef\xbb\xbf'} line=${line#$'\xff\xfe'} line=${line#$'\xfe\xff'}
		line=${line#"${line%%[![:blank:]]*}"}
		[[ ! $line || $line == '#'* ]] || add_credential "$1" "$line" ||
			die "line $number of $2 $cause. No user has logged in"
	done < <(tr -d '\000\r' <"$2")
}

# The destination has the passwords of the source, unless the user gives others.
default_destination_credentials() {
	local name other
	for name in "${!password[@]}"; do
		other="destination ${name#* }"
		[[ ${password[$other]} ]] ||
			password[$other]=${password[$name]} password_role[$other]=${password_role[$name]}
	done
}

### The lock, and saved progress

# Each runner holds a FIFO open, and so do the commands that it has started. Opening a FIFO for writing without
# blocking fails once all of them have ended, however they ended.
is_alone() {
	local other
	for other in "$directory"/state/lock.*; do
		[[ $other != "$lock" && -p $other ]] || continue
		! dd if=/dev/null of="$other" oflag=nonblock conv=nocreat,notrunc 2>/dev/null || return 1
		rm -f "$other"
	done
}

take_lock() {
	local name=$$.$RANDOM try
	lock=$directory/state/lock.$name
	{ mkdir -p "$directory/state" && mkfifo "$directory/state/new.$name" && exec 9<>"$directory/state/new.$name" &&
		mv "$directory/state/new.$name" "$lock"; } || die "cannot make a lock in $directory/state"
	# The last command of a killed run may still be at work.
	for try in 1 2 3 4 5; do
		! is_alone || return 0
		sleep "0.$((try * 2 - 1))"
	done
	die "another run of $directory/migrate.sh is at work. Wait until it ends"
}

make_work_directory() {
	if $dry_run; then
		work=$(mktemp -d) || die 'cannot make a temporary directory'
	else
		take_lock
		work=$directory/state/work
		{ rm -rf "$work" && mkdir "$work"; } || die "cannot make $work"
	fi
}

digest() {
	printf '%s\n' "$@" | sha256sum | cut -c 1-32
}

# A twin shares ids and references with its original, but not the cluster certificate. $marker therefore tells this
# migration from every other: it names the saved progress, and marks what the script makes. No option changes it.
find_progress() {
	source_identity=$(digest "${cluster_id[source]}" "${cluster[source certificate]}")
	marker=$(digest "$source_identity" "$kind" "${cluster_id[destination]}" "${region[destination]}" \
		"$hsm_type" "$hsm_mode")
	state=$directory/state/$mode-$marker
	$dry_run || mkdir -p "$state" || die "cannot make $state"
}

# Another cluster uses the same references for other keys, so each destination has its own file.
load_saved_keys() {
	local old new how
	saved_keys=$state/keys-${cluster_id[destination]:-kms}
	[[ -f $saved_keys ]] || return 0
	while read -r old new how; do
		[[ $old == 0x* ]] && saved_reference[$old]=$new saved_proof[$old]=$how
	done <"$saved_keys"
}

# save NAME TEXT
save() {
	$dry_run || { printf '%s\n' "$2" >"$state/$1.new" && mv "$state/$1.new" "$state/$1"; } ||
		die "cannot write to $state"
}

# saved NAME
saved() {
	[[ ! -f $state/$1 ]] || cat "$state/$1"
}

forget() {
	$dry_run || rm -f "$state/$1"
}

# save_key REF [PROOF]: only a hint for the next run, which checks it against the destination.
save_key() {
	$dry_run || printf '%s\n' "$1 ${new_reference[$1]} $2" >>"$saved_keys" || die "cannot write to $state"
}

### Running aws

# Sets $cause to the error that a program has written to standard error.
explain_failure() {
	local line
	cause=''
	while IFS= read -r line || [[ $line ]]; do
		[[ ! $line || ${cause,,} == *error* ]] || cause=${line//[^[:print:]]/?}
	done <"$work/errors"
	refuse "${cause:-the command failed without a message}"
}

# call_aws SIDE SERVICE OPERATION [OPTION...]: sets $answer, as text.
call_aws() {
	answer=$(aws "${@:2}" --region "${region[$1]}" --output "${aws_output:-text}" "${endpoint[@]}" \
		2>"$work/errors" </dev/null) || explain_failure
}

call_aws_for_json() {
	aws_output=json call_aws "$@"
}

aws_change() {
	if $dry_run; then
		show aws "${@:2}" --region "${region[$1]}" "${endpoint[@]}"
		answer=NEW-ID
	elif [[ $3 == create-* || $3 == copy-* ]]; then
		# After a lost answer, a retry by aws would make a second one.
		AWS_MAX_ATTEMPTS=1 call_aws "$@"
	else
		call_aws "$@"
	fi
}

# from_answer JQ_ARGUMENT...
from_answer() {
	printf '%s\n' "$answer" | jq -r "$@"
}

aws_knows_hsm2m() {
	call_aws_for_json source cloudhsmv2 modify-cluster --generate-cli-skeleton input && [[ $answer == *HsmType* ]]
}

# An older aws lacks create-cluster --mode and modify-cluster --hsm-type. It merges this file into its model of the API.
teach_aws() {
	local folder=$work/models/cloudhsmv2/2017-04-28
	! aws_knows_hsm2m || return 0
	mkdir -p "$folder"
	printf '%s\n' '{"version": 1.0, "merge": {"shapes": {
		"ClusterMode": {"type": "string"},
		"Cluster": {"members": {"Mode": {"shape": "ClusterMode"}}},
		"CreateClusterRequest": {"members": {"Mode": {"shape": "ClusterMode"}}},
		"ModifyClusterRequest": {"required": ["ClusterId"], "members": {"HsmType": {"shape": "HsmType"}}}
	}}}' >"$folder/service-2.sdk-extras.json"
	export AWS_DATA_PATH=$work/models${AWS_DATA_PATH:+:$AWS_DATA_PATH}
	aws_knows_hsm2m || die 'this aws lacks cloudhsmv2 modify-cluster --hsm-type. Install a current AWS CLI 2'
}

# In a rehearsal the simulation's clock advances instead.
pause() {
	if [[ $mode == real ]]; then
		sleep "$1" 9>&-
	else
		localhsm clock advance --by "$1s" >/dev/null </dev/null || die 'localhsm clock advance failed'
	fi
}

# wait_until TEXT MINUTES COMMAND...: tries the command 60 times in that many minutes.
wait_until() {
	local try
	if $dry_run; then
		say "Wait until $1"
		return
	fi
	for ((try = 0; try < 60; try++)); do
		! "${@:3}" || return 0
		((try > 0)) || say "Waiting until $1"
		pause "$2"
	done
	die "gave up after $2 minutes of waiting until $1. Run the script again to wait longer"
}

### Running cloudhsm-cli

# member NAME: sets $value to the first string of that name in $answer. It is much faster than jq.
member() {
	local pattern="\"$1\": *\"(([^\"\\\\]|\\\\.)*)\""
	[[ $answer =~ $pattern ]] && value=${BASH_REMATCH[1]}
}

# The client may report an error and still exit with 0.
check_answer() {
	[[ ! $answer =~ \"error_code\":\ *0 ]] || return 0
	if member data; then refuse "${value//[^[:print:]]/?}"; else explain_failure; fi
}

# while_throttled COMMAND...: a busy HSM has not begun the request, so it is repeated after the client has given up.
while_throttled() {
	local seconds
	for seconds in 1 2 4 8; do
		! "$@" || return 0
		[[ $cause == *'Response Code: 187'* ]] || return 1
		pause "$seconds"
	done
	"$@"
}

run_cli_once() {
	answer=$("$cli" "$@" 2>"$work/errors" </dev/null)
	check_answer
}

run_cli() {
	while_throttled run_cli_once "$@"
}

# A session is one login that lasts for several commands. There is at most one, on the descriptors 7 and 8.
session_start() {
	session_close
	coproc CLIENT { exec "$cli" interactive --cluster-id "${cluster_id[$1]}" 2>&1; }
	session_pid=$!
	exec 7<&"${CLIENT[0]}" 8>&"${CLIENT[1]}"
}

session_close() {
	local line
	[[ $session_pid ]] || return 0
	printf 'quit\n' 2>/dev/null >&8
	while read -r -t 5 line <&7; do :; done
	exec 7<&- 8>&-
	kill "$session_pid" 2>/dev/null
	wait "$session_pid" 2>/dev/null
	session_pid='' session_login=''
}

# session_send WORD...: printf is a builtin, so no process gets a password as an argument.
session_send() {
	local +x word line=''
	local quote="'" escaped_quote="'\\''"
	for word; do
		[[ $word != *[[:cntrl:]]* ]] ||
			refuse 'a session cannot take a label or password with a control character' || return
		[[ $word =~ ^[A-Za-z0-9_=./-]+$ ]] || word=$quote${word//$quote/"$escaped_quote"}$quote
		line+="$word "
	done
	printf '%s\n' "${line% }" 2>/dev/null >&8 || refuse 'the session of cloudhsm-cli has ended'
}

# An answer ends at a line "}". A prompt may precede it. A usage error is no answer, and may quote a password.
session_receive() {
	local line
	answer=''
	while IFS= read -r -t "$ANSWER_TIMEOUT" line <&7 && [[ ${line,,} != error:* ]]; do
		line=${line%$'\r'}
		if [[ $answer ]]; then answer+=$line$'\n'; elif [[ $line == *'{' ]]; then answer='{'; fi
		if [[ $answer && $line == '}' ]]; then
			check_answer
			return
		fi
	done
	session_close
	refuse 'the session of cloudhsm-cli gave no answer'
}

session_ask_once() {
	session_send "$@" && session_receive
}

session_ask() {
	while_throttled session_ask_once "$@"
}

# session_log_in SIDE USER
session_log_in() {
	local key file=$work/mfa.json try
	local login=(login --cluster-id "${cluster_id[$1]}" --username "$2"
		--role "${role[$1 $2]}" "--password=${password[$1 $2]}")
	if [[ ${has_mfa[$1 $2]} != true ]]; then
		session_ask "${login[@]}"
		return
	fi
	rm -f "$file"
	find_signing_key "$1" "$2" && session_send "${login[@]}" mfa-token-sign --token "$file" || return
	for ((try = 0; try < 300; try++)); do
		[[ ! -s $file ]] || break
		sleep 0.1
	done
	# The client then asks for the signed file. An empty line means the same one.
	[[ ! -s $file ]] || sign_challenges "$file" "$key" || { session_close; return 1; }
	session_send && session_receive
}

# session_open SIDE USER [SIDE USER]: any failed login bars that user.
session_open() {
	local wanted=$*
	[[ $session_login != "$wanted" ]] || return 0
	session_start "$1"
	while (($# > 0)); do
		if ! can_log_in "$1" "$2" || ! session_log_in "$1" "$2"; then
			session_close
			bar "$1" "$2"
			return 1
		fi
		shift 2
	done
	session_login=$wanted
}

# can_log_in SIDE USER
can_log_in() {
	[[ $2 ]] || refuse "no admin can log in to the $1${admin_obstacle[$1]:+: ${admin_obstacle[$1]}}" || return
	[[ ${logs_in[$1 $2]} ]] || refuse "$2 cannot log in to the $1: ${obstacle[$1 $2]:-there is no such user}"
}

# bar SIDE USER: repeated failures would lock the user out, and its applications too.
bar() {
	local advice=''
	[[ ${logs_in[$1 $2]} ]] || return 0
	logs_in[$1 $2]='' obstacle[$1 $2]="the login failed ($cause), and is not tried again"
	[[ $1 == source ]] || advice=' in --destination-credentials'
	warn "$2 on the $1: ${obstacle[$1 $2]}. Give the right password$advice before the next run"
}

# bar_if_refused SIDE USER: the service has several texts for a refused login.
bar_if_refused() {
	[[ ! ${cause,,} =~ authenticat|credential|password|locked|log\ ?in|mfa ]] || bar "$1" "$2"
	return 1
}

# hsm SIDE USER WORD...: runs a command as that user, and sets $answer.
hsm() {
	can_log_in "$1" "$2" || return
	if [[ ${has_mfa[$1 $2]} == true ]]; then
		session_open "$1" "$2" && session_ask "${@:3}"
	else
		CLOUDHSM_ROLE=${role[$1 $2]} CLOUDHSM_PIN=$2:${password[$1 $2]} \
			run_cli "${@:3}" --cluster-id "${cluster_id[$1]}" || bar_if_refused "$1" "$2"
	fi
}

# show_hsm SIDE USER WORD...: prints a command of a dry run, and makes up its answer.
show_hsm() {
	local words=("${@:3}")
	printf '%s  # as %s\n' "$(show cloudhsm-cli "${words[@]/#--password=*/--password=PASSWORD}" \
		--cluster-id "${cluster_id[$1]}")" "$2"
	answer='"key-reference": "NEW-KEY", "private_key": {"key-reference": "NEW-PRIVATE-KEY"}'
}

hsm_change() {
	if $dry_run; then can_log_in "$1" "$2" && show_hsm "$@"; else hsm "$@"; fi
}

# The same in a session, for a command with a password or a token.
session_change() {
	if $dry_run; then can_log_in "$1" "$2" && show_hsm "$@"; else session_open "$1" "$2" && session_ask "${@:3}"; fi
}

# replicate_change SOURCE_USER DESTINATION_USER WORD...: a command with a login on each side.
replicate_change() {
	local from="source $1" to="destination $2"
	local words=("${@:3}" --source-cluster-id "${cluster_id[source]}"
		--destination-cluster-id "${cluster_id[destination]}")
	can_log_in source "$1" && can_log_in destination "$2" || return
	if $dry_run; then
		printf '%s  # as %s\n' "$(show cloudhsm-cli "${words[@]}")" "$1"
	elif [[ ${has_mfa[$from]} == true || ${has_mfa[$to]} == true ]]; then
		session_open source "$1" destination "$2" && session_ask "${words[@]}"
	else
		CLOUDHSM_ROLE=${role[$from]} CLOUDHSM_PIN=$1:${password[$from]} \
			DESTINATION_CLOUDHSM_ROLE=${role[$to]} DESTINATION_CLOUDHSM_PIN=$2:${password[$to]} \
			run_cli "${words[@]}" || bar_if_refused source "$1" || bar_if_refused destination "$2"
	fi
}

### Signatures and approvals

# find_signing_key SIDE USER: sets $key. A user keeps the key of the source, unless the destination has its own.
find_signing_key() {
	for key in "$signing_keys"/{"${cluster_id[$1]}/","${cluster_id[source]}/",}"$2".pem; do
		[[ ! $signing_keys || ! -f $key ]] || return 0
	done
	refuse "--signing-keys has no $2.pem"
}

run_openssl() {
	openssl "$@" 2>"$work/errors" || explain_failure
}

# decode BASE64 FILE
decode() {
	printf '%s' "$1" | base64 -d >"$2" || refuse "cannot decode an answer into $2"
}

# sign_digest KEY DIGEST_FILE SIGNATURE_FILE
sign_digest() {
	run_openssl pkeyutl -sign -inkey "$1" -pkeyopt digest:sha256 -in "$2" -out "$3"
}

# sign_challenges FILE KEY: signs a token of a registration or of a second factor in place.
sign_challenges() {
	local challenge signatures=''
	for challenge in $(jq -r '.tokens[].unsigned' "$1"); do
		decode "$challenge" "$work/digest" && sign_digest "$2" "$work/digest" "$work/signature" || return
		signatures+="$(base64 -w 0 "$work/signature") "
	done
	{ jq --arg all "$signatures" '.tokens |= [to_entries[] | .value + {signed: ($all | split(" "))[.key]}]' "$1" \
		>"$1.signed" && mv "$1.signed" "$1"; } || refuse "cannot sign $1"
}

# find_approvers SIDE COUNT USER...: sets $approvers to those who are registered, and fails if they are too few.
find_approvers() {
	local user
	approvers=()
	for user in "${@:3}"; do
		[[ ${is_registered[$1 $user]} != true ]] || approvers+=("$user")
	done
	((${#approvers[@]} >= $2)) ||
		refuse "$2 of ${*:3} must approve on the $1, but ${#approvers[@]} are registered there." \
		'Register them with user change-quorum token-sign register, and run the script again'
}

# has_signatures SIDE COUNT: sets $signatures from the approvers' files. A whole RSA-2048 signature has 256 bytes.
has_signatures() {
	local user signature count=0
	signatures=''
	for user in "${approvers[@]}"; do
		[[ -s $approval/$user.sig ]] || continue
		signature=$(base64 -w 0 "$approval/$user.sig")
		((${#signature} >= 344)) || continue
		signatures+="${signatures:+,}{\"username\": \"$user\", \"role\": \"${role[$1 $user]}\","
		signatures+=" \"signature\": \"$signature\"}"
		count=$((count + 1))
	done
	((count >= $2))
}

# sign_with_own_keys SIDE COUNT
sign_with_own_keys() {
	local user key count=0
	for user in "${approvers[@]}"; do
		((count < $2)) || break
		find_signing_key "$1" "$user" || continue
		sign_digest "$key" "$approval/token.bin" "$approval/$user.sig" || return
		count=$((count + 1))
	done
}

# await_signatures SIDE COUNT PURPOSE DEADLINE: waits while the token lives.
await_signatures() {
	local expiry=$((SECONDS + TOKEN_LIFETIME))
	! has_signatures "$1" "$2" || return 0
	((SECONDS < $4)) || return 1
	say "Approval needed on the $1 to $3. Within 10 minutes, $2 of ${approvers[*]} must each run:"
	say "  openssl pkeyutl -sign -inkey PRIVATE_KEY -pkeyopt digest:sha256" \
		"-in $(show "$approval/token.bin") -out $(show "$approval")/USERNAME.sig"
	until has_signatures "$1" "$2"; do
		((SECONDS < expiry && SECONDS < $4)) || return 1
		sleep 1 9>&-
	done
}

# approve SIDE USER COUNT PURPOSE GENERATE_OPTION...: has $approvers sign a new token, as $approval/signed.json.
# The token serves once, and only in the session that has made it.
approve() {
	local deadline=$((SECONDS + approval_timeout)) signatures
	while :; do
		rm -rf "$approval"
		$dry_run || mkdir "$approval"
		session_change "$1" "$2" quorum token-sign generate --token "$approval/token.json" "${@:5}" || return
		if $dry_run; then
			say "Wait until $3 of ${approvers[*]} have signed the token"
			return
		fi
		answer=$(<"$approval/token.json")
		member token && decode "$value" "$approval/token.bin" && sign_with_own_keys "$1" "$3" || return
		! await_signatures "$1" "$3" "$4" "$deadline" || break
		session_close
		if ((SECONDS >= deadline)); then
			approval_timeout=0 # Nobody is there, so do not wait again.
			refuse "$3 of ${approvers[*]} did not approve in time. Run the script again with them," \
				"or with --signing-keys"
			return
		fi
		say 'The token has expired. A new one follows, which all approvers must sign again.'
	done
	jq ".signatures = [$signatures]" "$approval/token.json" >"$approval/signed.json" ||
		refuse 'cannot write the token'
}

### Users

readonly USER_LINES='.data.users[] | [(.username | ascii_downcase), .role, .locked, (.mfa | length > 0),
	(.quorum | length > 0), ."cluster-coverage" == "full"] | map(tostring | @uri) | join(" ")'

# list_users SIDE
list_users() {
	local name its_role locked mfa registered whole
	run_cli user list --cluster-id "${cluster_id[$1]}" || return
	while read -r name its_role locked mfa registered whole; do
		name="$1 $name"
		role[$name]=$its_role is_locked[$name]=$locked has_mfa[$name]=$mfa is_registered[$name]=$registered
		is_whole[$name]=$whole
	done < <(from_answer "$USER_LINES")
}

# admins_of SIDE
admins_of() {
	local name
	for name in "${!role[@]}"; do
		[[ $name != "$1 "* || ${role[$name]} != admin ]] || echo "${name#* }"
	done | sort
}

# find_obstacle SIDE USER: fails if a login would be in vain.
find_obstacle() {
	local name="$1 $2" key
	if [[ ! ${role[$name]} ]]; then
		refuse 'there is no such user'
	elif [[ ${password_role[$name]} != "${role[$name]}" ]]; then
		refuse "the credentials have no line '${role[$name]} $2:PASSWORD'"
	elif [[ ${is_locked[$name]} == true ]]; then
		refuse 'the user is locked. An admin unlocks it with user change-password'
	elif [[ $1 == destination ]] && has_refused_password "$2"; then
		refuse 'the source has refused the same password'
	elif [[ ${has_mfa[$name]} == true ]] && ! find_signing_key "$1" "$2"; then
		refuse "the user has a second factor. Give its private key as $2.pem in --signing-keys," \
			"or turn MFA off for the migration"
	fi
}

has_refused_password() {
	[[ ${obstacle[source $1]} == 'the login failed'* && ${password[source $1]} == "${password[destination $1]}" ]]
}

# check_login SIDE USER: the only login that is tried with an unproved password. Any failure counts as a refusal.
check_login() {
	local name="$1 $2"
	if [[ ! ${logs_in[$name]} && ${obstacle[$name]} != 'the login failed'* ]]; then
		if find_obstacle "$1" "$2"; then
			logs_in[$name]=true
			[[ ${is_imagined[$name]} ]] || hsm "$1" "$2" key list --max-items 1 || bar "$1" "$2"
		else
			obstacle[$name]=$cause
		fi
	fi
	can_log_in "$1" "$2"
}

# check_logins SIDE: finds an admin, and tries each owner who exists there.
check_logins() {
	local user
	for user in $(admins_of "$1"); do
		if check_login "$1" "$user"; then
			admin[$1]=$user
			break
		fi
		[[ ${admin_obstacle[$1]} && ! ${password[$1 $user]} ]] ||
			admin_obstacle[$1]="$user: ${obstacle[$1 $user]}"
	done
	can_log_in "$1" "${admin[$1]}" || warn "$cause. What needs one will fail"
	for user in "${owners[@]}"; do
		[[ $1 == destination && ! ${role[$1 $user]} ]] || check_login "$1" "$user" || warn "$cause"
	done
}

# The users whom the plan puts on the destination, and who are not there yet.
missing_users() {
	local user
	for user in "${users[@]}"; do
		has_word 'create replicate restore' "${user_route[$user]}" &&
			[[ ${is_whole[destination $user]} != true ]] && echo "$user"
	done
}

# can_create USER
can_create() {
	local name="destination $1"
	if [[ ${password_role[$name]} != "${user_role[$1]}" ]]; then
		refuse "the credentials have no line '${user_role[$1]} $1:PASSWORD'"
	elif [[ ! ${password[$name]} =~ ^[^:]{8,}$ ]] ||
		(($(printf '%s' "${password[$name]}" | tr -d '\200-\277' | wc -c) > 32)); then
		refuse 'a new password must have 8 to 32 characters, and no colon.' \
			'Give another in --destination-credentials'
	elif has_refused_password "$1"; then
		refuse 'the source has refused the password'
	fi
}

# service_quorum SIDE SERVICE: sets $value.
service_quorum() {
	value=1
	[[ ! ${is_imagined[$1 admin]} ]] || return 0
	run_cli quorum token-sign list-quorum-values --cluster-id "${cluster_id[$1]}" ||
		die "cannot read the $1: $cause"
	[[ ! $answer =~ \"$2\":\ *([0-9]+) ]] || value=${BASH_REMATCH[1]}
}

# create_user USER QUORUM
create_user() {
	local admins option=()
	can_create "$1" && can_log_in destination "${admin[destination]}" || return
	if (($2 > 1)); then
		mapfile -t admins < <(admins_of destination)
		find_approvers destination "$2" "${admins[@]}" &&
			approve destination "${admin[destination]}" "$2" "create the user $1" --service user || return
		option=(--approval "$approval/signed.json")
	fi
	session_change destination "${admin[destination]}" user create --username "${user_spelling[$1]}" \
		--role "${user_role[$1]}" "--password=${password[destination $1]}" "${option[@]}"
}

# A replicated user keeps password and registration. But user replicate takes no approval, so a quorum rules it out.
bring_user() {
	if [[ $kind == *clone && ${user_route[$1]} != create ]] && (($2 < 2)); then
		replicate_change "${admin[source]}" "${admin[destination]}" \
			user replicate --username "${user_spelling[$1]}" --role "${user_role[$1]}"
	else
		create_user "$@"
	fi
}

imagine_user() {
	role[destination $1]=$2 is_whole[destination $1]=true is_imagined[destination $1]=true
}

bring_users() {
	local user quorum
	service_quorum destination user
	quorum=$value
	for user in $(missing_users); do
		if ! bring_user "$user" "$quorum"; then
			warn "the user $user was not made: $cause"
			note "The user $user is not on the destination: $cause."
		elif $dry_run; then
			imagine_user "$user" "${user_role[$user]}"
		else
			say "Made the user $user"
		fi
	done
	session_close
	$dry_run || list_users destination || die "cannot list the users of the destination: $cause"
	for user in "${owners[@]}"; do
		check_login destination "$user"
	done
}

# register_user USER KEY
register_user() {
	local token=$work/registration.json
	check_login destination "$1" &&
		session_change destination "$1" quorum token-sign generate --service registration --token "$token" ||
		return
	$dry_run || { run_openssl pkey -in "$2" -pubout -out "$work/user.pub" && sign_challenges "$token" "$2"; } ||
		return
	session_change destination "$1" user change-quorum token-sign register --public-key "$work/user.pub" \
		--signed-token "$token"
}

# Registers for quorum on the destination who is registered on the source, if the private key is at hand.
register_users() {
	local user key
	for user in "${users[@]}"; do
		[[ ${is_registered[source $user]} == true && ${role[destination $user]} &&
			${is_registered[destination $user]} != true ]] || continue
		if find_signing_key destination "$user" && register_user "$user" "$key"; then
			is_registered[destination $user]=true
		else
			note "$user must register for quorum on the destination with user change-quorum token-sign" \
				"register ($cause)."
		fi
	done
	session_close
}

# What only the users themselves can restore, or what would have stood in the way of the migration.
note_missing_protection() {
	local user service wanted
	for user in "${users[@]}"; do
		[[ ${has_mfa[source $user]} != true || ! ${role[destination $user]} ||
			${has_mfa[destination $user]} == true ]] ||
			note "$user has no second factor on the destination. Set it with user change-mfa token-sign."
	done
	if [[ $kind == *cluster && ${cluster[source type]} != hsm1.medium ]] &&
		run_cli cluster mtls list-trust-anchors --cluster-id "${cluster_id[source]}" &&
		[[ $answer == *certificate-reference* ]]; then
		note 'The source has trust anchors for mTLS. Register them on the destination, and set the enforcement.'
	fi
	for service in user quorum cluster; do
		service_quorum source "$service"
		wanted=$value
		((wanted < 2)) || { service_quorum destination "$service" && ((value >= wanted)); } ||
			note "Last, run on the destination:" \
				"quorum token-sign set-quorum-value --service $service --value $wanted"
	done
}

### Lists of keys

# Prints a line for each key of $owner, or for each key that an admin sees. It fails if the pages do not add up.
readonly KEY_LINES='
	def pairs($names): . as $all | [$names[] | "\(.)=\($all[.] | tostring | @uri)"];
	# hsm1.medium prints the bare point, and hsm2m.medium puts a DER header before it.
	def point: ({secp224r1: 57, secp384r1: 97, secp521r1: 133, ed25519: 32}[.curve] // 65) as $bytes
		| "\(."ec-point"[-2 * $bytes:]) \(if .curve == "secp256r1" then "prime256v1" else .curve end)";
	([.[].data.matched_keys[]] | unique_by(."key-reference")) as $keys
	| if any(.[]; .data.total_key_count != ($keys | length))
		then error("the list changed while it was read") else $keys[] end
	| ."key-info" as $info | .attributes as $key
	| select($owner == "" or any($info."key-owners"[]?; .username | ascii_downcase == $owner))
	| [."key-reference", "\($key."key-type") \($key.class)", ($key.label // "" | @uri),
		($key | if .modulus then "\(.modulus) \(."public-exponent")" elif ."ec-point" then point
			else "\(."check-value" // "none") \(."key-length-bytes")" end),
		($key | pairs(["encrypt", "decrypt", "sign", "verify", "wrap", "unwrap", "derive", "extractable",
			"private", "sensitive", "wrap-with-trusted", "trusted", "destroyable", "modifiable"]) + [
			"id=\(.id // "" | ltrimstr("0x") | @uri)",
			"sharees=\([$info."shared-users"[]?.username | ascii_downcase | @uri] | sort | join(","))",
			"manage-quorum=\($info."key-quorum-values"."manage-key-quorum-value" // 0 | tonumber)",
			"use-quorum=\($info."key-quorum-values"."use-key-quorum-value" // 0 | tonumber)",
			"coverage=\($info."cluster-coverage" | tostring | @uri)"] | join(" ")),
		($key | pairs(["local", "always-sensitive", "never-extractable"]) | join(" "))]
	| join("|")'

# fetch_keys SIDE USER FILE: a list that fails is not an empty list.
fetch_keys() {
	local page=() verbose=(--verbose) owner=$2
	[[ ${role[$1 $2]} != admin ]] || verbose=() owner=''
	can_log_in "$1" "$2" && : >"$work/pages" || return
	while [[ ! ${is_imagined[$1 $2]} ]]; do
		hsm "$1" "$2" key list "${verbose[@]}" --max-items "$PAGE_SIZE" "${page[@]}" ||
			refuse "cannot list the keys of $2 on the $1: $cause" || return
		printf '%s\n' "$answer" >>"$work/pages"
		member next_token || break
		[[ $value != "${page[1]}" ]] || break
		page=(--starting-token "$value")
	done
	jq -rs --arg owner "$owner" "$KEY_LINES" "$work/pages" >"$3" 2>"$work/errors" || explain_failure
}

# load_keys SIDE FILE: also sets $listed to the references.
load_keys() {
	local ref its_kind label material settings origin
	listed=()
	while IFS='|' read -r ref its_kind label material settings origin; do
		listed+=("$ref")
		ref="$1 $ref"
		key_kind[$ref]=$its_kind key_label[$ref]=$label key_material[$ref]=$material \
			key_settings[$ref]=$settings
		key_origin[$ref]=$origin
	done <"$2"
}

# list_keys SIDE USER
list_keys() {
	fetch_keys "$1" "$2" "$work/keys" && load_keys "$1" "$work/keys"
}

# setting SIDE REF NAME: sets $value.
setting() {
	value=" ${key_settings[$1 $2]}"
	value=${value#*" $3="}
	value=${value%% *}
}

# has_setting SIDE REF NAME=VALUE
has_setting() {
	has_word "${key_settings[$1 $2]}" "$3"
}

# find_differences WANTED ACTUAL: sets $differences to the names of the settings that differ.
find_differences() {
	local pair
	differences=''
	for pair in $1; do
		has_word "$2" "$pair" || differences+="${differences:+ }${pair%%=*}"
	done
}

# is_as_planned REF: a reference can name another key by now.
is_as_planned() {
	if [[ ! ${key_kind[source $1]} ]]; then
		refuse "$owner has no such key on the source. Run localhsm plan again"
	elif [[ ${key_kind[source $1]} != "${planned_kind[$1]}" ||
		${key_label[source $1]} != "${planned_label[$1]}" ]]; then
		refuse 'the key has another type or label than in the plan. Run localhsm plan again'
	elif ! has_setting source "$1" coverage=full; then
		refuse 'the key is not on every HSM of the source'
	fi
}

note_unplanned_keys() {
	local ref count=0
	for ref in "${listed[@]}"; do
		[[ ${route[$ref]} ]] || count=$((count + 1))
	done
	((count == 0)) || note "The plan lacks $count of the keys of $owner: it has a filter, or they are newer."
}

### Results

# record REF RESULT [DETAIL]
record() {
	result[$1]=$2 detail[$1]=${3:-${detail[$1]}}
	if [[ $2 != moved ]]; then
		warn "$1 ${shown_label[$1]}: $2: $3"
	elif ! $dry_run; then
		say "  $1 -> ${new_reference[$1]} ${shown_label[$1]}: ${proof[$1]}"
	fi
}

# each_key COMMAND [ARGUMENT...]: runs COMMAND REF for each pending key of $batch. A key for which it fails is done.
each_key() {
	local ref position=0 last_sign=$SECONDS
	for ref in $batch; do
		[[ ${result[$ref]} != pending ]] || "$1" "$ref" "${@:2}" || record_failure "$ref"
		position=$((position + 1))
		((SECONDS - last_sign >= 15)) || continue
		last_sign=$SECONDS
		say "  ${1//_/ }: $position done"
	done
}

record_failure() {
	if [[ ${new_reference[$1]} && $kind != kms && ! ${proof[$1]} ]]; then
		record "$1" unproved "$cause"
	else
		record "$1" failed "$cause"
	fi
}

# A cell that begins like a formula gets an apostrophe, so that a spreadsheet shows it as text.
readonly RESULT_TABLE='
	def cell: if [.[0:1]] - ["=", "+", "-", "@", "\t", "\r"] == [] then "\u0027" + . else . end;
	["old-reference", "new-reference", "label", "owner", "route", "result", "proof", "detail"],
	([inputs | split("\t")] as $rows | $plan[0].keys | to_entries[] | $rows[.key] as $row | .value
		| [."key-reference", $row[0], .label, .owner, .route, $row[1], $row[2],
			if $row[1] == "left" and $row[3] == "" then .reason else $row[3] end])
	| map(. // "" | cell) | @csv'

write_results() {
	local ref
	for ref in "${references[@]}"; do
		printf '%s\t%s\t%s\t%s\n' "${new_reference[$ref]}" "${result[$ref]}" "${proof[$ref]}" "${detail[$ref]}"
	done | jq -Rrn --slurpfile plan "$plan" "$RESULT_TABLE" >"$work/result.csv" && mv "$work/result.csv" "$csv"
}

# Fails unless every key that the plan moves has arrived.
summarize() {
	local ref text
	local -A count=([moved]=0 [left]=0 [failed]=0 [unproved]=0 [pending]=0 [partly]=0)
	for ref in "${references[@]}"; do
		count[${result[$ref]}]=$((count[${result[$ref]}] + 1))
		[[ ${proof[$ref]} != *' only' ]] || count[partly]=$((count[partly] + 1))
	done
	((count[partly] == 0)) || note "${count[partly]} of the moved keys were checked by reference and label only."
	say ''
	if $dry_run; then
		say "Dry run: nothing was changed. ${count[failed]} keys would fail," \
			"and the plan leaves ${count[left]}."
	else
		say "Keys: ${count[moved]} moved, ${count[failed]} failed, ${count[unproved]} not proved," \
			"${count[pending]} not reached, ${count[left]} left by the plan. See $csv"
	fi
	for text in "${notes[@]}"; do
		say "- $text"
	done
	! $dry_run || count[pending]=0
	((count[failed] + count[unproved] + count[pending] == 0)) && ! $has_leftovers
}

### Temporary keys

# All temporary keys of an owner have this label, and $marker as their id. No key with only one of the two is deleted.
temporary_label() {
	echo "$TAG-$owner"
}

# new_key_reference [MEMBER]: sets $value to the reference of the key that a command has made.
new_key_reference() {
	local answer=${answer#*"${1:+\"$1\"}"}
	member key-reference || refuse 'the answer names no key'
}

# import_wrapping_key FILE: sets $value to its reference on the source.
import_wrapping_key() {
	hsm_change source "$owner" key import pem --path "$1" --label "$(temporary_label)" --key-type-class rsa-public \
		--attributes wrap=true "id=0x$marker" && new_key_reference
}

# The private half never leaves the destination.
make_transport_pair() {
	local public
	[[ ! ${temporary[source transport]} ]] || return 0
	hsm_change destination "$owner" key generate-asymmetric-pair rsa --modulus-size-bits "$rsa_bits" \
		--public-exponent 65537 \
		--public-label "$(temporary_label)" --public-attributes "id=0x$marker" \
		--private-label "$(temporary_label)" \
		--private-attributes unwrap=true extractable=false "id=0x$marker" || return
	new_key_reference public_key && public=$value && new_key_reference private_key || return
	temporary[destination transport]=$value
	hsm_change destination "$owner" key generate-file --encoding pem --path "$work/transport.pem" \
		--filter "key-reference=$public" && import_wrapping_key "$work/transport.pem" || return
	temporary[source transport]=$value
}

# The witness is one AES key on both sides. aes-zero-pad is deterministic, so equal secrets wrap to equal bytes.
make_witness() {
	local witness
	[[ ! ${temporary[source witness]} ]] || return 0
	make_transport_pair && hsm_change source "$owner" key generate-symmetric aes --key-length-bytes 32 \
		--label "$(temporary_label)" --attributes wrap=true "id=0x$marker" && new_key_reference || return
	witness=$value
	hsm_change source "$owner" key wrap rsa-aes "${OAEP[@]}" --payload-filter "key-reference=$witness" \
		--wrapping-filter "key-reference=${temporary[source transport]}" --path "$work/witness" || return
	hsm_change destination "$owner" key unwrap rsa-aes "${OAEP[@]}" --data-path "$work/witness" \
		--key-type-class aes \
		--filter "key-reference=${temporary[destination transport]}" --label "$(temporary_label)" \
		--attributes wrap=true unwrap=true extractable=false "id=0x$marker" && new_key_reference || return
	temporary[destination witness]=$value
	# From now on it is guarded as well as any key that it wraps.
	hsm_change source "$owner" key set-attribute --filter "key-reference=$witness" --name wrap-with-trusted \
		--value true &&
		temporary[source witness]=$witness
}

# set_trusted SIDE REF true|false
set_trusted() {
	hsm_change "$1" "${admin[$1]}" key set-attribute --filter "key-reference=$2" --name trusted --value "$3"
}

# delete_temporary_key SIDE REF
delete_temporary_key() {
	[[ ! ${is_trusted[$1 $2]} ]] || set_trusted "$1" "$2" false
	is_trusted[$1 $2]=''
	hsm_change "$1" "$owner" key delete --filter "key-reference=$2"
}

# sweep SIDE: deletes the temporary keys of $owner, also those of a killed run.
sweep() {
	local found ref
	[[ ! ${is_imagined[$1 $owner]} ]] || return 0
	hsm "$1" "$owner" key list --filter "attr.label=$(temporary_label)" "attr.id=0x$marker" \
		--max-items "$PAGE_SIZE" || return
	found=$answer
	while [[ $found =~ \"key-reference\":\ *\"(0x[0-9a-f]+)\"(.*) ]]; do
		ref=${BASH_REMATCH[1]} found=${BASH_REMATCH[2]}
		delete_temporary_key "$1" "$ref" || return
		# A plan that was made after a killed run lists them.
		[[ $1 != source || ! ${route[$ref]} ]] || result[$ref]=left detail[$ref]='a temporary key, now deleted'
	done
}

# A killed run of another plan has left these. They must not move, and may belong to a run that is still at work.
find_foreign_temporary_keys() {
	local ref label
	label=$(temporary_label)
	for ref in "${listed[@]}"; do
		setting source "$ref" id
		[[ ${key_label[source $ref]} == "$label" && $value =~ ^[0-9a-f]{32}$ && $value != "$marker" ]] ||
			continue
		[[ ! ${route[$ref]} ]] || result[$ref]=left detail[$ref]='a temporary key of another runbook'
		note "Key $ref of $owner on the source is a temporary key of another runbook, and may be trusted." \
			'Delete it, unless that runbook is at work.'
	done
}

remove_temporary_keys() {
	local side
	for side in $swept_sides; do
		if $dry_run; then
			show_hsm "$side" "$owner" key delete --filter key-reference=EACH-TEMPORARY-KEY
		elif ! sweep "$side"; then
			has_leftovers=true
			note "Temporary keys with the label $(temporary_label) may be left on the $side ($cause)." \
				"Run the script again."
		fi
	done
	session_close
	swept_sides='' temporary=()
}

# begin_owner SIDE...: removes what a killed run has left, and reads the source.
begin_owner() {
	local side
	for side; do
		can_log_in "$side" "$owner" && sweep "$side" || return
	done
	swept_sides=$*
	list_keys source "$owner" && note_unplanned_keys && find_foreign_temporary_keys
}

### Wrapping

# find_key_approvers SIDE REF: sets $quorum, and $approvers if there is one.
find_key_approvers() {
	local sharees
	setting "$1" "$2" manage-quorum
	quorum=$value
	setting "$1" "$2" sharees
	IFS=, read -r -a sharees < <(echo "$value")
	((quorum < 2)) || find_approvers "$1" "$quorum" "$owner" "${sharees[@]}"
}

# manage_key SIDE REF APPROVAL_OPTION WORD...: a command that the key's quorum guards, if it has one.
manage_key() {
	local quorum
	if has_setting "$1" "$2" manage-quorum=0 || has_setting "$1" "$2" manage-quorum=1; then
		hsm_change "$1" "$owner" "${@:4}"
	else
		find_key_approvers "$1" "$2" &&
			approve "$1" "$owner" "$quorum" "run '$4 $5' on key $2 of $owner" --service key-management \
			--filter "key-reference=$2" &&
			session_change "$1" "$owner" "${@:4}" "$3" "$approval/signed.json"
	fi
}

# can_wrap REF: what can be known before anything is made for the key.
can_wrap() {
	local quorum
	has_setting source "$1" extractable=true || refuse 'the key is not extractable. Run localhsm plan again' ||
		return
	has_setting source "$1" wrap-with-trusted=false || can_log_in source "${admin[source]}" || return
	has_setting source "$1" manage-quorum=0 || find_key_approvers source "$1"
}

# wrap_key SIDE REF WRAPPING_KEY FILE MECHANISM [OPTION...]
wrap_key() {
	if has_setting "$1" "$2" wrap-with-trusted=true && [[ ! ${is_trusted[$1 $3]} ]]; then
		set_trusted "$1" "$3" true || return
		is_trusted[$1 $3]=true
	fi
	rm -f "$4"
	manage_key "$1" "$2" --payload-approval key wrap "${@:5}" --payload-filter "key-reference=$2" \
		--wrapping-filter "key-reference=$3" --path "$4"
}

# witness SIDE REF: wraps a secret key under the witness, once.
witness() {
	[[ ! ${witnessed[$1 $2]} ]] || return 0
	make_witness && wrap_key "$1" "$2" "${temporary[$1 witness]}" "$work/wrapped" aes-zero-pad || return
	if $dry_run; then witnessed[$1 $2]=WRAPPED; else witnessed[$1 $2]=$(base64 -w 0 "$work/wrapped"); fi
	[[ ${witnessed[$1 $2]} ]] || refuse 'key wrap wrote no file'
}

# write_public_key REF FILE: the DER of the public key that the source shows for an RSA or EC key.
write_public_key() {
	local material=${key_material[source $1]} lines
	local number=${material% *} parameter=${material#* }
	case $parameter in
	0x*) lines=('key=BITWRAP,SEQUENCE:rsa' '[rsa]' "n=INTEGER:$number" "e=INTEGER:$parameter" '[type]'
		'a=OID:rsaEncryption' 'b=NULL') ;;
	ed25519) lines=("key=FORMAT:HEX,BITSTRING:$number" '[type]' 'a=OID:1.3.101.112') ;;
	*) lines=("key=FORMAT:HEX,BITSTRING:$number" '[type]' 'a=OID:id-ecPublicKey' "b=OID:$parameter") ;;
	esac
	printf '%s\n' 'asn1=SEQUENCE:info' '[info]' 'type=SEQUENCE:type' "${lines[@]}" >"$work/public.conf"
	run_openssl asn1parse -genconf "$work/public.conf" -noout -out "$2"
}

### To an unrelated cluster

# A key waits for its sharees: with a quorum, they could not be added later without approvals.
can_copy() {
	local user
	is_as_planned "$1" || return
	setting source "$1" sharees
	for user in ${value//,/ }; do
		[[ ${role[destination $user]} == crypto-user ]] ||
			refuse "it is shared with $user, who is not on the destination." \
				"Add that user to the credentials" || return
	done
}

# identify SIDE REF: sets $value to what a key and its copy have in common.
identify() {
	local label=${key_label[$1 $2]}
	[[ $1 == destination ]] || label=${label:-${new_label[$2]}}
	value="${key_kind[$1 $2]}|$label|${key_material[$1 $2]}"
}

# looks_like REF NEW_REF
looks_like() {
	local identity
	identify source "$1"
	identity=$value
	identify destination "$2"
	[[ $value == "$identity" ]]
}

claim() {
	new_reference[$1]=$2 claimed_by[$2]=$1
}

recognize_by_progress() {
	local new=${saved_reference[$1]}
	[[ ! $new || ${claimed_by[$new]} ]] || ! looks_like "$1" "$new" || claim "$1" "$new"
}

# recognize REF TOLERATED: looks for a copy whose settings differ at most in those that match the pattern.
# A check value has only 24 bits, so a secret key must also pass the witness.
recognize() {
	local candidate differences
	[[ ! ${new_reference[$1]} ]] || return 0
	identify source "$1"
	for candidate in ${lookalikes[$value]}; do
		[[ ! ${claimed_by[$candidate]} ]] || continue
		find_differences "${key_settings[source $1]}" "${key_settings[destination $candidate]}"
		[[ $differences =~ ^($2| )*$ ]] || continue
		if [[ ${planned_kind[$1]} == *secret-key ]] &&
			has_setting destination "$candidate" extractable=true; then
			{ witness source "$1" && witness destination "$candidate"; } ||
				refuse "cannot tell whether $candidate on the destination is this key: $cause" || return
			[[ ${witnessed[source $1]} == "${witnessed[destination $candidate]}" ]] || continue
		elif [[ ${planned_kind[$1]} == generic-secret* ]]; then
			[[ $2 == '.' ]] || continue
			refuse "cannot tell whether $candidate on the destination is this key: it is not extractable." \
				'If it is another key, give it another label'
			return
		fi
		[[ $2 != '.' ]] ||
			refuse "the destination has this key as $candidate, but it differs in: $differences." \
				"Change or delete it there" || return
		claim "$1" "$candidate"
		save_key "$1"
		return
	done
}

# Finds the keys that are there already: exact copies, then unfinished ones, and last those with other settings.
recognize_keys() {
	local -A lookalikes
	local ref
	for ref in "${listed[@]}"; do
		identify destination "$ref"
		lookalikes[$value]+=" $ref"
	done
	each_key recognize_by_progress
	each_key recognize ' '
	each_key recognize 'trusted|destroyable|modifiable'
	each_key recognize '.'
}

# creation_options REF: sets $options. What is left out takes its default, and a quorum is then lost silently.
creation_options() {
	local pair label attributes=() sharees=() quorum=() is_guarded=true
	printf -v label '%b' "${key_label[source $1]//%/\\x}"
	[[ $label ]] || printf -v label '%b' "${new_label[$1]//%/\\x}"
	! has_setting source "$1" manage-quorum=0 || is_guarded=false
	for pair in ${key_settings[source $1]}; do
		case $pair in
		id= | sharees= | *-quorum=0 | coverage=* | trusted=* | sensitive=true) ;;
		sharees=*) IFS=, read -r -a sharees < <(echo "--share-crypto-users,${pair#*=}") ;;
		*-quorum=*) quorum+=("--${pair%-quorum=*}-key-quorum-value" "${pair#*=}") ;;
		id=*) attributes+=("id=0x${pair#*=}") ;;
		sensitive=false) [[ ${planned_kind[$1]} != *private-key ]] || attributes+=("$pair") ;;
		# These two would make a mistake permanent. They follow the proof, unless that would take approvals.
		destroyable=false) ! $is_guarded || attributes+=("$pair") ;;
		modifiable=false) ! $is_guarded || has_setting source "$1" trusted=true || attributes+=("$pair") ;;
		sign=* | verify=*) [[ $pair == *false && ${planned_kind[$1]} != *secret-key ]] ||
			attributes+=("$pair") ;;
		destroyable=true | modifiable=true | extractable=true | private=true) ;;
		*=true | extractable=false | private=false) attributes+=("$pair") ;;
		esac
	done
	options=("--label=$label" ${attributes[0]:+--attributes} "${attributes[@]}" "${sharees[@]}" "${quorum[@]}")
}

# A wrong --key-type-class can succeed, so it comes from the key itself.
copy_key() {
	local options type=${planned_kind[$1]% *} class=${planned_kind[$1]#* }
	[[ ! ${new_reference[$1]} ]] || return 0
	has_setting source "$1" trusted=false || can_log_in destination "${admin[destination]}" || return
	creation_options "$1"
	if [[ $class == public-key ]]; then
		hsm_change source "$owner" key generate-file --encoding pem --path "$work/public.pem" \
			--filter "key-reference=$1" &&
			hsm_change destination "$owner" key import pem --path "$work/public.pem" \
			--key-type-class "$type-public" "${options[@]}"
	elif [[ $type == generic-secret ]]; then
		# The proof needs this wrap anyway, and one wrap takes fewer approvals than two.
		can_wrap "$1" && witness source "$1" && { $dry_run ||
			decode "${witnessed[source $1]}" "$work/wrapped"; } &&
			hsm_change destination "$owner" key unwrap aes-zero-pad --data-path "$work/wrapped" \
			--key-type-class "$type" \
				--filter "key-reference=${temporary[destination witness]}" "${options[@]}"
	else
		[[ $class == secret-key ]] || type+=-private
		can_wrap "$1" && make_transport_pair &&
			wrap_key source "$1" "${temporary[source transport]}" "$work/wrapped" rsa-aes "${OAEP[@]}" &&
			hsm_change destination "$owner" key unwrap rsa-aes "${OAEP[@]}" --data-path "$work/wrapped" \
			--key-type-class "$type" \
				--filter "key-reference=${temporary[destination transport]}" "${options[@]}"
	fi && new_key_reference || return
	claim "$1" "$value"
	save_key "$1"
}

# prove_by_signature REF: signs on the destination, if the key may, and verifies with the public key of the source.
prove_by_signature() {
	local mechanism=ecdsa
	[[ ${planned_kind[$1]} == *private-key && ${key_material[source $1]} != *ed25519 ]] &&
		has_setting source "$1" sign=true && has_setting source "$1" use-quorum=0 || return 0
	[[ ${planned_kind[$1]} != rsa* ]] || mechanism=rsa-pkcs
	printf 'Proof of a key migration, %s\n' "$marker" >"$work/message"
	if ! hsm destination "$owner" crypto sign "$mechanism" --key-filter "key-reference=${new_reference[$1]}" \
		--hash-function sha512 --data-path "$work/message"; then
		detail[$1]="the destination did not sign with it: $cause"
		note "Key $1 has arrived, but the destination did not sign with it: $cause."
		return 0
	fi
	member signature && decode "$value" "$work/signature" && write_public_key "$1" "$work/public.der" || return
	[[ $mechanism == rsa-pkcs ]] || encode_ecdsa_signature "$work/signature" || return
	run_openssl dgst -sha512 -verify "$work/public.der" -keyform DER -signature "$work/signature" -out /dev/null \
		"$work/message" ||
		refuse 'its signature does not verify with the public key of the source' || return
	how+=' and signature'
}

# encode_ecdsa_signature FILE: the client gives r and s side by side, and openssl takes DER.
encode_ecdsa_signature() {
	local hex
	hex=$(od -An -v -tx1 "$1") hex=${hex//[[:space:]]/}
	printf '%s\n' 'asn1=SEQUENCE:pair' '[pair]' "r=INTEGER:0x${hex:0:${#hex}/2}" "s=INTEGER:0x${hex:${#hex}/2}" \
		>"$work/pair.conf"
	run_openssl asn1parse -genconf "$work/pair.conf" -noout -out "$1"
}

prove_material() {
	local new=${new_reference[$1]} how
	looks_like "$1" "$new" || refuse "$new on the destination has another type, label or material" || return
	if [[ ${planned_kind[$1]} != *secret-key ]]; then
		how='public key'
		prove_by_signature "$1" || return
	elif [[ ${planned_kind[$1]} != generic-secret* ]]; then
		how='check value'
		[[ ${key_material[source $1]} != none* ]] || refuse 'the key has no check value' || return
	elif [[ ${saved_reference[$1]} == "$new" && ${saved_proof[$1]} ]] &&
		! has_setting source "$1" manage-quorum=0; then
		how='witness in an earlier run' # The approvers need not come again.
	else
		how=witness
		witness source "$1" && witness destination "$new" || return
		[[ ${witnessed[source $1]} == "${witnessed[destination $new]}" ]] ||
			refuse "$new on the destination has other material" || return
	fi
	proof[$1]=$how
	save_key "$1" "$how"
}

# modifiable=false comes last, because nothing can be changed after it.
lock_down() {
	local new=${new_reference[$1]} name
	if has_setting source "$1" trusted=true && ! has_setting destination "$new" trusted=true; then
		set_trusted destination "$new" true || return
	fi
	for name in destroyable modifiable; do
		if has_setting source "$1" "$name=false" && ! has_setting destination "$new" "$name=false"; then
			manage_key destination "$new" --approval key set-attribute --filter "key-reference=$new" \
				--name "$name" --value false || return
		fi
	done
}

compare_settings() {
	local differences
	find_differences "${key_settings[source $1]}" "${key_settings[destination ${new_reference[$1]}]}"
	[[ ! $differences ]] || refuse "${new_reference[$1]} on the destination differs in: $differences" || return
	record "$1" moved
}

# A dry run has no new key to read, so it presumes one as creation_options makes it.
show_lock_down() {
	local options settings=${key_settings[source $1]/ trusted=true/} name
	if [[ ${new_reference[$1]} == NEW-KEY ]]; then
		creation_options "$1"
		for name in destroyable modifiable; do
			has_word "${options[*]:1}" "$name=false" || settings=${settings/ $name=false/}
		done
		key_settings[destination NEW-KEY]=$settings
	fi
	lock_down "$1"
}

wrap_keys_of_owner() {
	begin_owner source destination && list_keys destination "$owner" || return
	each_key can_copy
	recognize_keys
	each_key copy_key
	if $dry_run; then
		each_key show_lock_down
		return
	fi
	list_keys destination "$owner" || return
	each_key prove_material
	each_key lock_down
	list_keys destination "$owner" && each_key compare_settings
}

### To a clone, or in place: keys keep their references

# replicate_key REF SOURCE_USER DESTINATION_USER
replicate_key() {
	# An admin's list does not show whether every HSM has the key. Replicating it again does no harm.
	! has_setting destination "$1" coverage=full || return 0
	[[ ${route[$1]} == replicate || ! ${key_kind[destination $1]} || $2 == "$owner" ]] || return 0
	[[ ${key_kind[source $1]} ]] || is_as_planned "$1" || return
	replicate_change "$2" "$3" key replicate --filter "key-reference=$1"
}

# The owner's lists must be equal in everything.
prove_clone() {
	local old="source $1" new="destination $1" differences
	is_as_planned "$1" || return
	[[ ${key_kind[$new]} ]] || refuse 'the destination lacks the key' || return
	find_differences "${key_settings[$old]} ${key_origin[$old]}" "${key_settings[$new]} ${key_origin[$new]}"
	looks_like "$1" "$1" || differences+="${differences:+ }type, label or material"
	[[ ! $differences ]] ||
		refuse "the key differs on the destination, and replication carries no changes: $differences" || return
	new_reference[$1]=$1 proof[$1]='equal lists'
	record "$1" moved
}

# prove_presence REF WHY: all that an admin can see.
prove_presence() {
	[[ ${key_kind[destination $1]} && ${key_label[destination $1]} == "${planned_label[$1]}" ]] ||
		refuse 'the destination has no key with this reference and label' || return
	new_reference[$1]=$1 proof[$1]='reference and label only'
	record "$1" moved "$2"
}

clone_keys_of_owner() {
	local from=$owner to=$owner why=''
	if ! can_log_in source "$owner" || ! can_log_in destination "$owner"; then
		from=${admin[source]} to=${admin[destination]} why=$cause
	fi
	{ list_keys source "$from" && { [[ $why ]] || note_unplanned_keys; } && list_keys destination "$to"; } ||
		refuse "${why:+$why, and }$cause" || return
	each_key replicate_key "$from" "$to"
	! $dry_run || return 0
	list_keys destination "$to" || return
	if [[ $why ]]; then each_key prove_presence "$why"; else each_key prove_clone; fi
}

save_lists() {
	local owner
	for owner in "${owners[@]}"; do
		forget "before-$owner"
		can_log_in source "$owner" || continue
		fetch_keys source "$owner" "$work/keys" || die "$cause. The cluster was not changed"
		save "before-$owner" "$(<"$work/keys")"
	done
}

prove_keys_in_place() {
	local why='no list from before the migration was saved'
	! $dry_run || return 0
	if ! can_log_in destination "$owner"; then
		why=$cause
		list_keys destination "${admin[destination]}" && each_key prove_presence "$why"
	elif [[ -f $state/before-$owner ]]; then
		load_keys source "$state/before-$owner" && list_keys destination "$owner" && each_key prove_clone
	else
		list_keys destination "$owner" && each_key prove_presence "$why"
	fi
}

### To KMS

# KMS is eventually consistent: a new key, or new material, may not be there yet.
retry_kms() {
	local try
	for try in 1 2 3 4 5 6; do
		! "$@" || return 0
		[[ $try != 6 && $cause =~ NotFoundException|pending\ import|PendingImport|Throttling ]] || return 1
		pause $((try * 2))
	done
}

# The description names the source key, so that a later run finds the KMS key without any saved progress.
kms_description() {
	echo "CloudHSM key $1 of ${cluster_id[source]} ($source_identity)"
}

# inspect_kms_key ARN [REF]: claims the key if it was made for a key of the plan, with the same spec and usage.
inspect_kms_key() {
	local its_state spec usage description ref=$2
	if ! call_aws destination kms describe-key --key-id "$1" \
		--query 'KeyMetadata.[KeyState, KeySpec, KeyUsage, Description]'; then
		[[ $cause != *NotFoundException* ]] || return 0
		[[ $cause == *AccessDenied* && ! $ref ]] || die "cannot read the KMS key $1: $cause"
		unreadable=$((unreadable + 1))
		return 0
	fi
	IFS=$'\t' read -r its_state spec usage description < <(printf '%s\n' "$answer")
	[[ $ref || ! $description =~ ^CloudHSM\ key\ (0x[0-9a-f]+) ]] || ref=${BASH_REMATCH[1]}
	if [[ ! $2 && ( ! $ref || $description != "$(kms_description "$ref")"* ) ]]; then
		$dry_run || echo "$1" >>"$state/other-kms-keys"
	elif [[ $its_state == PendingDeletion || ${route[$ref]} != kms ]]; then
		return 0
	elif [[ "$spec $usage" != "${kms_spec[$ref]} ${kms_usage[$ref]}" ]]; then
		note "Another plan has put key $ref into $1, as $spec for $usage. That KMS key stays as it is."
	elif [[ ! ${new_reference[$ref]} ]]; then
		new_reference[$ref]=$1 kms_state[$ref]=$its_state
	fi
}

find_kms_keys() {
	local -A made_for is_seen
	local arn ref all last unreadable=0
	load_saved_keys
	for ref in "${!saved_reference[@]}"; do
		made_for[${saved_reference[$ref]}]=$ref
	done
	for arn in $(saved other-kms-keys); do
		is_seen[$arn]=true
	done
	call_aws destination kms list-keys --query 'Keys[].KeyArn' || die "cannot list the KMS keys: $cause"
	# The list may lack a key that was made a moment ago.
	all=$answer last=$(saved last-kms-key)
	say "Looking for KMS keys of an earlier run in ${region[destination]}"
	for arn in $all $last; do
		[[ $arn != arn:* || ${is_seen[$arn]} ]] || inspect_kms_key "$arn" "${made_for[$arn]}"
		is_seen[$arn]=true
	done
	((unreadable == 0)) || note "kms describe-key was denied for $unreadable of the KMS keys." \
		'The script presumes that no earlier run has made them.'
}

create_kms_key() {
	aws_change destination kms create-key --origin EXTERNAL --key-spec "${kms_spec[$1]}" \
		--key-usage "${kms_usage[$1]}" \
		--description "$(kms_description "$1"): ${key_label[source $1]//%20/ }" --query KeyMetadata.Arn \
		--tags "TagKey=cloudhsm-cluster-id,TagValue=${cluster_id[source]}" \
		"TagKey=cloudhsm-key-reference,TagValue=$1" || return
	new_reference[$1]=$answer kms_state[$1]=PendingImport
	save last-kms-key "$answer"
	save_key "$1"
}

# fetch_kms_wrapping_key REF ALGORITHM: imports it into the source, and sets $value to its reference.
fetch_kms_wrapping_key() {
	retry_kms aws_change destination kms get-parameters-for-import --key-id "${new_reference[$1]}" \
		--wrapping-algorithm "$2" \
		--wrapping-key-spec "RSA_$rsa_bits" --query '[ImportToken, PublicKey]' || return
	if ! $dry_run; then
		decode "${answer%%$'\t'*}" "$work/import-token" || return
		printf '%s\n' '-----BEGIN PUBLIC KEY-----' "${answer#*$'\t'}" '-----END PUBLIC KEY-----' | fold -w 64 \
			>"$work/kms.pem"
	fi
	import_wrapping_key "$work/kms.pem"
}

# import_material REF TIMES
import_material() {
	local algorithm=RSA_AES_KEY_WRAP_SHA_256 mechanism=rsa-aes wrapping_key left failure
	[[ ${planned_kind[$1]} != *secret-key ]] || algorithm=RSAES_OAEP_SHA_256 mechanism=rsa-oaep
	fetch_kms_wrapping_key "$1" "$algorithm" || return
	wrapping_key=$value
	for ((left = $2; left > 0; left--)); do
		wrap_key source "$1" "$wrapping_key" "$work/wrapped" "$mechanism" "${OAEP[@]}" || break
		retry_kms aws_change destination kms import-key-material --key-id "${new_reference[$1]}" \
			--encrypted-key-material "fileb://$work/wrapped" --import-token "fileb://$work/import-token" \
			--expiration-model KEY_MATERIAL_DOES_NOT_EXPIRE || break
	done
	failure=$cause
	delete_temporary_key source "$wrapping_key" # If this fails, the last sweep tries again.
	((left == 0)) || refuse "$failure"
}

# KMS takes only the same material again, so a second import proves the first.
move_secret_to_kms() {
	local how='second import'
	if [[ ${kms_state[$1]} == PendingImport ]]; then
		import_material "$1" 2
	elif [[ ${saved_reference[$1]} == "${new_reference[$1]}" && ${saved_proof[$1]} ]] &&
		! has_setting source "$1" manage-quorum=0; then
		how+=' in an earlier run' # The approvers need not come again.
	else
		import_material "$1" 1
	fi && proof[$1]=$how
}

move_private_key_to_kms() {
	[[ ${kms_state[$1]} != PendingImport ]] || import_material "$1" 1 || return
	! $dry_run || return 0
	write_public_key "$1" "$work/public.der" &&
		retry_kms call_aws destination kms get-public-key --key-id "${new_reference[$1]}" --query PublicKey ||
		return
	[[ $answer == "$(base64 -w 0 "$work/public.der")" ]] || refuse 'the KMS key has another public key' || return
	proof[$1]='public key'
}

move_key_to_kms() {
	is_as_planned "$1" || return
	[[ ! ${private_half[$1]} ]] || return 0
	[[ ${new_reference[$1]} ]] || { can_wrap "$1" && create_kms_key "$1"; } || return
	case ${planned_kind[$1]} in
	*secret-key) move_secret_to_kms "$1" || return ;;
	*) move_private_key_to_kms "$1" || return ;;
	esac
	save_key "$1" "${proof[$1]}"
	record "$1" moved
}

import_keys_of_owner() {
	begin_owner source && each_key move_key_to_kms
}

# A public key has no KMS key of its own.
follow_private_key() {
	local private=${private_half[$1]}
	[[ ${result[$private]} == moved ]] || refuse "its private key $private did not move" || return
	[[ ${key_material[source $1]} == "${key_material[source $private]}" ]] ||
		refuse "$private is not its private key" || return
	new_reference[$1]=${new_reference[$private]} proof[$1]='public key'
	record "$1" moved
}

### Clusters, HSMs and backups

readonly CLUSTER_LINES='.Clusters[0] // empty | "state \(.State)", "type \(.HsmType)", "mode \(.Mode // "FIPS")",
	(.StateMessage // empty | "message \(tojson)"),
	"rollback \(.HsmTypeRollbackExpiration // "")",
	"zones \(.SubnetMapping | keys | join(" "))", "subnets \([.SubnetMapping[]] | join(" "))",
	"hsms \([.Hsms[]? | select(.State != "DELETED")
		| "\(.HsmId),\(.State),\(.AvailabilityZone),\(.EniIp)"] | join(" "))",
	"certificate \(.Certificates.ClusterCertificate // "" | @base64)",
	"request \(.Certificates.ClusterCsr // "" | @base64)"'

# describe SIDE
describe() {
	local name text
	call_aws_for_json "$1" cloudhsmv2 describe-clusters --filters "clusterIds=${cluster_id[$1]}" ||
		die "cannot describe the $1: $cause"
	cluster[$1 state]=''
	while read -r name text; do
		cluster[$1 $name]=$text
	done < <(from_answer "$CLUSTER_LINES")
	[[ ${cluster[$1 state]} ]] || die "${region[$1]} has no ${cluster_id[$1]}. Check the AWS account"
}

# is_settled SIDE: neither the cluster nor one of its HSMs is changing.
is_settled() {
	describe "$1"
	[[ "${cluster[$1 state]} ${cluster[$1 hsms]}" != *@(_IN_PROGRESS|PENDING_)* ]]
}

# has_state SIDE STATE
has_state() {
	describe "$1"
	[[ ${cluster[$1 state]} == "$2" ]]
}

# has_hsm SIDE ID: and the cluster is settled.
has_hsm() {
	is_settled "$1" && [[ ${cluster[$1 hsms]} == *"$2,ACTIVE,"* ]]
}

# add_hsms COUNT: fills the destination up, zone by zone.
add_hsms() {
	local hsms zones
	read -r -a zones < <(echo "${cluster[destination zones]:-ZONE}")
	while read -r -a hsms < <(echo "${cluster[destination hsms]}") && ((${#hsms[@]} < $1)); do
		aws_change destination cloudhsmv2 create-hsm --cluster-id "${cluster_id[destination]}" \
			--availability-zone "${zones[${#hsms[@]} % ${#zones[@]}]}" --query Hsm.HsmId ||
			die "cannot add an HSM to ${cluster_id[destination]}: $cause. Fix that," \
				"and run the script again"
		! $dry_run || cluster[destination hsms]+=' NEW-ID'
		wait_until "$answer is active" 60 has_hsm destination "$answer"
	done
}

# An HSM has no tags. The script knows its own by the id, or, if it was killed before it saw the id, by the address
# that it had asked for. Sets $extra_hsm if the source has it.
find_extra_hsm() {
	local mark hsm
	mark=$(saved extra-hsm) extra_hsm=''
	for hsm in ${cluster[source hsms]}; do
		[[ $mark && ( $hsm == "$mark",* || $hsm == *,"$mark" ) ]] && extra_hsm=${hsm%%,*}
	done
	[[ $extra_hsm ]] && save extra-hsm "$extra_hsm"
}

# A subnet has at least 16 addresses, so the block of 16 around an HSM's address is in its subnet.
add_extra_hsm() {
	local zone neighbour address last
	IFS=, read -r _ _ zone neighbour < <(echo "${cluster[source hsms]%% *}")
	for last in 14 13 12 11 10 9 8; do
		address=${neighbour%.*}.$((${neighbour##*.} / 16 * 16 + last))
		[[ "${cluster[source hsms]} " != *",$address "* ]] || continue
		save extra-hsm "$address"
		if aws_change source cloudhsmv2 create-hsm --cluster-id "${cluster_id[source]}" \
			--availability-zone "$zone" \
			--ip-address "$address" --query Hsm.HsmId; then
			extra_hsm=$answer
			save extra-hsm "$extra_hsm"
			wait_until "$extra_hsm is active" 60 has_hsm source "$extra_hsm"
			return
		fi
		[[ $cause == *CloudHsm*Exception* ]] || break
		forget extra-hsm
		[[ ${cause,,} == *address* ]] || break
	done
	die "cannot add an HSM to the source, which would cause a backup: $cause. Fix that, or give --backup-id"
}

remove_extra_hsm() {
	[[ ${cluster[source hsms]} != *_IN_PROGRESS* ]] ||
		wait_until 'the HSMs of the source are ready' 60 is_settled source
	if $dry_run && [[ $extra_hsm ]] || find_extra_hsm; then
		aws_change source cloudhsmv2 delete-hsm --cluster-id "${cluster_id[source]}" --hsm-id "$extra_hsm" ||
			die "cannot remove $extra_hsm, which this script has added to the source: $cause"
		wait_until "$extra_hsm is gone" 60 is_settled source
	fi
	forget extra-hsm
}

# list_backups SIDE CONDITION [OPTION...]: sets $backups to those that are or become ready, newest first, as ID,STATE.
list_backups() {
	call_aws_for_json "$1" cloudhsmv2 describe-backups "${@:3}" ||
		die "cannot list the backups in ${region[$1]}: $cause"
	backups=$(from_answer "[.Backups[] | select(.BackupState == (\"READY\", \"CREATE_IN_PROGRESS\")) | select($2)]"'
		| sort_by(.CreateTimestamp) | reverse | map("\(.BackupId),\(.BackupState)") | join(" ")')
}

list_source_backups() {
	list_backups source true --filters "clusterIds=${cluster_id[source]}"
}

# Sets $backup to the newest backup, if it is newer than those that were there before the extra HSM.
find_fresh_backup() {
	list_source_backups
	backup=${backups%%,*}
	[[ $backup && -f $state/old-backups && $(saved old-backups) != *"$backup,"* ]]
}

has_fresh_backup() {
	find_fresh_backup && [[ $backups == "$backup,READY"* ]]
}

# Sets $backup. No call makes a backup, but adding and removing an HSM does.
make_backup() {
	if ! find_extra_hsm && ! find_fresh_backup; then
		say 'Adding an HSM to the source and removing it, to cause a backup'
		save old-backups "$backups"
		add_extra_hsm
	fi
	remove_extra_hsm
	backup=NEW-BACKUP
	wait_until 'the backup is ready' 60 has_fresh_backup
}

# find_copy [BACKUP]: sets $copy to the copy of that backup, or else to one that an earlier run has made.
find_copy() {
	local condition="any(.TagList[]?; .Key == \"$TAG\" and .Value == \"$marker\")"
	[[ ! $1 ]] || condition=".SourceBackup == \"$1\""
	list_backups destination "$condition"
	copy=${backups%%,*}
	[[ $copy ]]
}

has_ready_copy() {
	find_copy "$1" && [[ $backups == "$copy,READY"* ]]
}

# Sets $backup to one in the region of the destination.
provide_backup() {
	local copy
	backup=$given_backup
	[[ ! $backup ]] || remove_extra_hsm # of a killed run
	if [[ ${region[source]} == "${region[destination]}" ]]; then
		[[ $backup ]] || make_backup
		return
	fi
	[[ $backup ]] || find_copy || make_backup
	if ! find_copy "$backup"; then
		aws_change source cloudhsmv2 copy-backup-to-region --backup-id "$backup" \
			--destination-region "${region[destination]}" \
			--tag-list "Key=$TAG,Value=$marker" || die "cannot copy $backup: $cause"
	fi
	wait_until "the backup is in ${region[destination]}" 120 has_ready_copy "$backup"
	backup=${copy:-NEW-COPY}
}

# Looks for the cluster of an earlier run by its tag, and warns of AWS's default quotas.
find_new_cluster() {
	local found clusters hsms
	call_aws_for_json destination cloudhsmv2 describe-clusters || die "cannot list the clusters: $cause"
	read -r clusters hsms found < <(from_answer --arg tag "$TAG" --arg marker "$marker" '
		[.Clusters[] | select(.State | startswith("DELETE") | not)]
		| map(select(any(.TagList[]?; .Key == $tag and .Value == $marker)).ClusterId) as $ours
		| "\(length) \([.[].Hsms[]?] | length) \($ours | join(" "))"')
	[[ $found != *' '* ]] ||
		die "several clusters have the tag $TAG=$marker: $found. Choose one with --destination-cluster-id"
	cluster_id[destination]=$found
	[[ $found ]] || ((clusters < 4 && hsms + hsm_count <= 6)) ||
		warn "${region[destination]} has $clusters clusters and $hsms HSMs. The default quotas are 4 and 6:" \
			"they may be too low"
}

create_cluster() {
	local backup='' options
	[[ $kind != new-clone ]] || provide_backup
	say "Creating a cluster${backup:+ from $backup}"
	read -r -a options < <(echo "--subnet-ids $subnets ${backup:+--source-backup-id $backup}")
	[[ $hsm_type == hsm1.medium ]] || options+=(--mode "$hsm_mode")
	aws_change destination cloudhsmv2 create-cluster --hsm-type "$hsm_type" "${options[@]}" \
		--tag-list "Key=$TAG,Value=$marker" --query Cluster.ClusterId || die "cannot create the cluster: $cause"
	cluster_id[destination]=$answer
	forget old-backups
	if $dry_run; then is_cluster_imagined=true; else say "Created $answer in ${region[destination]}"; fi
}

# The CA is kept outside of the saved progress: without its certificate no client can reach the cluster.
make_ca() {
	local folder=$directory/ca-$mode
	[[ ! $ca_cert ]] || return 0
	# An earlier run may have had --ca-key.
	[[ -f $folder/customerCA.crt || ${cluster[destination state]:-UNINITIALIZED} == UNINITIALIZED ]] || return 0
	ca_cert=$folder/customerCA.crt ca_key=$folder/customerCA.key
	note "The cluster's CA is in $folder. Every client needs customerCA.crt. Move customerCA.key to a safe place," \
		"and keep it."
	! $dry_run && [[ ! -f $ca_cert ]] || return 0
	{ mkdir -p "$folder" && run_openssl req -x509 -newkey "rsa:$rsa_bits" -nodes -sha256 -days 3652 \
		-subj "/CN=CloudHSM customer CA" -keyout "$ca_key" -out "$work/ca.crt" &&
		mv "$work/ca.crt" "$ca_cert"; } ||
		die "cannot make a CA: $cause"
}

initialize_cluster() {
	if $dry_run; then
		say "Sign the cluster's certificate request with $ca_key"
	else
		{ decode "${cluster[destination request]}" "$work/cluster.csr" &&
			run_openssl x509 -req -in "$work/cluster.csr" -CA "$ca_cert" -CAkey "$ca_key" -sha256 \
				-days 3652 -set_serial "0x$(openssl rand -hex 16)" -out "$work/cluster.crt"; } ||
				die "cannot sign the cluster's request: $cause"
	fi
	aws_change destination cloudhsmv2 initialize-cluster --cluster-id "${cluster_id[destination]}" \
		--signed-cert "file://$work/cluster.crt" --trust-anchor "file://$ca_cert" ||
		die "cannot initialize the cluster: $cause"
	wait_until 'the cluster is initialized' 60 has_state destination INITIALIZED
}

activate_cluster() {
	local words=(cluster activate "--password=${password[destination admin]}")
	if $dry_run; then
		[[ ${cluster[destination state]} == ACTIVE ]] || show_hsm destination nobody "${words[@]}"
	elif [[ ${role[destination admin]} != admin ]]; then
		session_start destination
		session_ask "${words[@]}" || die "cannot activate the cluster: $cause"
		session_close
	fi
	[[ ${cluster[destination state]} == ACTIVE ]] ||
		wait_until 'the cluster is active' 60 has_state destination ACTIVE
}

# client_option SIDE NAME: prints what the client's configuration has for that cluster.
client_option() {
	[[ ! -r $client_config ]] || jq -r --arg id "${cluster_id[$1]}" --arg name "$2" \
		'first(.clusters[]?.cluster | select(.cluster_id == $id)[$name]) // empty' "$client_config"
}

# It does not try a cluster that the configuration plainly lacks: a report would list that as a refused command.
reaches_destination() {
	[[ $(client_option destination cluster_id) || ! $(client_option source cluster_id) ]] && list_users destination
}

# Adds the destination to the client's configuration, unless the client reaches it already.
configure_change() {
	local words=("$configure" add-cluster --cluster-id "${cluster_id[destination]}"
		--region "${region[destination]}" "${mtls_options[@]}")
	! reaches_destination || return 0
	[[ ! $ca_cert ]] || words+=(--hsm-ca-cert "$(realpath -m -- "$ca_cert")")
	if $dry_run; then
		show "${words[@]}"
		is_cluster_imagined=true
		return
	fi
	"${words[@]}" >/dev/null 2>"$work/errors" </dev/null || explain_failure ||
		warn "configure-cli add-cluster: $cause"
	list_users destination || die "cloudhsm-cli cannot reach ${cluster_id[destination]}: $cause." \
		"Check --ca-cert, the route to its HSMs, and that its security group admits this host." \
		"Then run the script again"
	note "The client now knows ${cluster_id[destination]} too, so its commands need --cluster-id."
}

# A clone has the CA of its source, and its trust anchors for mTLS.
find_source_certificates() {
	local cert key
	[[ $ca_cert ]] || ca_cert=$(client_option source hsm_ca_file)
	cert=$(client_option source client_cert_hsm_tls_path) key=$(client_option source client_key_hsm_tls_path)
	[[ ! $cert || ! $key ]] || mtls_options=(--client-cert-hsm-tls-file "$cert" --client-key-hsm-tls-file "$key")
}

provide_cluster() {
	[[ ${cluster_id[destination]} ]] || create_cluster
	wait_until "${cluster_id[destination]} is ready" 30 is_settled destination
	$is_cluster_imagined || ! $dry_run || describe destination
	if [[ $kind == new-cluster ]]; then
		add_hsms 1
		make_ca
		[[ ${cluster[destination state]:-UNINITIALIZED} != UNINITIALIZED ]] || initialize_cluster
		configure_change
		activate_cluster
	fi
	# Users who are made while an HSM joins are missing on it, so all HSMs come first.
	add_hsms "$hsm_count"
	[[ $kind != new-clone ]] || configure_change
	$dry_run || list_users destination || die "cannot list the users of the destination: $cause"
	note "${cluster_id[destination]} in ${region[destination]} is new. AWS charges for its HSMs by the hour."
}

await_migration() {
	wait_until 'every HSM is replaced, which takes half an hour each' 900 is_settled source
	$dry_run || [[ ${cluster[source state]} == ACTIVE && ${cluster[source type]} == "$hsm_type" ]] ||
		die "AWS has reverted the migration:" \
			"the cluster has ${cluster[source type]} (${cluster[source state]})." \
			"${cluster[source message]:+${cluster[source message]} }Check the HSMs and the clients'" \
			"versions, and run localhsm plan again"
}

migrate_in_place() {
	if [[ ${cluster[source state]} == ACTIVE && ${cluster[source type]} != "$hsm_type" ]]; then
		save_lists
		session_close
		aws_change source cloudhsmv2 modify-cluster --cluster-id "${cluster_id[source]}" \
			--hsm-type "$hsm_type" ||
			die "the migration was refused: $cause"
		$dry_run || pause 30
		await_migration
	fi
	! $dry_run || return 0
	list_users destination || die "cloudhsm-cli cannot reach the migrated cluster: $cause"
	check_logins destination
	note "A rollback is possible until ${cluster[source rollback]:-24 hours after the start}." \
		"It loses later changes."
}

### Checks before the first change

check_source() {
	describe source
	case $kind:${cluster[source state]} in
	*:ACTIVE) ;;
	# A killed run can leave these.
	in-place:MODIFY_IN_PROGRESS | in-place:*ROLLBACK*) await_migration ;;
	new-clone:UPDATE_IN_PROGRESS) ;;
	*) die "the source is ${cluster[source state]}, not ACTIVE" ;;
	esac
	list_users source || die "cloudhsm-cli cannot reach ${cluster_id[source]}: $cause." \
		'The client must know the cluster by its id: see configure-cli add-cluster'
	check_logins source
}

check_somebody_logs_in() {
	local user
	[[ ${#owners[@]} != 0 && ! ( $kind == @(*clone|in-place) && ${admin[source]} ) ]] || return 0
	for user in "${owners[@]}"; do
		! can_log_in source "$user" || return 0
	done
	die 'no owner of a key can log in to the source. Nothing was changed'
}

check_existing_destination() {
	describe destination
	[[ ${cluster_id[destination]} != "${cluster_id[source]}" ]] || die 'the destination is the source'
	[[ ${cluster[destination state]} == ACTIVE ]] ||
		die "the destination is ${cluster[destination state]}, not ACTIVE"
	[[ ${cluster[destination hsms]} != *_IN_PROGRESS* ]] ||
		die 'an HSM joins or leaves the destination. Wait until it is done'
	[[ $kind != clone || ${cluster[destination certificate]} == "${cluster[source certificate]}" ]] ||
		die "${cluster_id[destination]} is not a clone of the source: their certificates differ"
	[[ ! $given_cluster ||
		"${cluster[destination type]} ${cluster[destination mode]}" == "$hsm_type $hsm_mode" ]] ||
		die "the plan is for $hsm_type in $hsm_mode mode, and $given_cluster is not." \
			"Run localhsm plan for that cluster"
	configure_change
	check_logins destination
}

# The first admin of every cluster is called admin.
check_first_admin() {
	if [[ ! ${password[destination admin]} && ${admin[source]} ]]; then
		password[destination admin]=${password[destination ${admin[source]}]}
		password_role[destination admin]='admin'
		note "The user admin of the new cluster has the password of ${admin[source]}."
	fi
	user_role[admin]='admin'
	can_create admin || die "the new cluster cannot be activated: $cause"
}

# Without this, a wrong file would show only after the cluster and its first HSM were made.
check_ca() {
	[[ $ca_cert ]] || return 0
	[[ $ca_key ]] || usage_error 'a new cluster needs --ca-key with --ca-cert'
	run_openssl x509 -in "$ca_cert" -noout -pubkey >"$work/ca-cert.pub" || die "cannot read --ca-cert: $cause"
	run_openssl pkey -in "$ca_key" -pubout >"$work/ca-key.pub" || die "cannot read --ca-key: $cause"
	[[ $(<"$work/ca-cert.pub") == "$(<"$work/ca-key.pub")" ]] || die '--ca-key is not the key of --ca-cert'
}

check_new_destination() {
	[[ $configure ]] || die 'configure-cli is missing. It comes with cloudhsm-cli'
	find_new_cluster
	[[ ${cluster_id[destination]} || ! -e $client_config || -w $client_config ]] ||
		die "configure-cli must add the new cluster to $client_config." \
			"Run the script as a user who can write that file"
	[[ $subnets || $mode == real ]] || subnets=$rehearsal_subnets
	[[ $subnets || ${region[destination]} != "${region[source]}" ]] || subnets=${cluster[source subnets]}
	[[ $subnets || ${cluster_id[destination]} ]] ||
		usage_error "give --subnet-ids: the new cluster is in ${region[destination]}"
	if [[ $kind == new-cluster ]]; then
		check_ca
		check_first_admin
	elif [[ $given_backup && ! ${cluster_id[destination]} ]]; then
		list_source_backups
		has_word "$backups" "$given_backup,READY" || die "$given_backup is not a ready backup of the source"
	fi
}

warn_of_missing_users() {
	local user
	for user in $(missing_users); do
		[[ $user == admin ]] || can_create "$user" ||
			warn "the user $user cannot be made: $cause." \
				"Keys that $user owns or shares will wait for a later run"
	done
}

check_everything() {
	[[ $mode == rehearsal ]] || check_account
	[[ $kind != @(new-*|in-place) ]] || teach_aws
	check_source
	check_somebody_logs_in
	find_progress
	[[ ! $given_cluster ]] || kind=${kind#new-} cluster_id[destination]=$given_cluster
	[[ $kind != *clone ]] || find_source_certificates
	case $kind in
	clone | cluster) check_existing_destination ;;
	new-*) check_new_destination ;;
	kms) find_kms_keys ;;
	esac
	[[ $kind != *cluster ]] || warn_of_missing_users
}

### The migration

# each_owner ROUTES COMMAND: runs it with $owner, and that owner's keys on these routes as $batch.
# If the command fails, so do the keys that are still pending.
each_owner() {
	local ref
	for owner in "${owners[@]}"; do
		batch=''
		for ref in ${keys_of[$owner]}; do
			! has_word "$1" "${route[$ref]}" || batch+=" $ref"
		done
		[[ $batch ]] || continue
		say "Keys of $owner"
		"$2" || each_key false
		remove_temporary_keys
		$dry_run || write_results
	done
}

prepare_destination() {
	[[ $kind != new-* ]] || provide_cluster
	[[ ! $given_cluster || ! $(saved extra-hsm) ]] || remove_extra_hsm # of a killed run
	load_saved_keys
	if $is_cluster_imagined; then
		if [[ $kind == *clone ]]; then
			say 'Replicate the users and keys of the plan that the clone lacks'
			owners=()
			return
		fi
		imagine_user admin admin
	fi
	if [[ $kind == new-* ]] || $is_cluster_imagined; then check_logins destination; fi
	bring_users
	register_users
	note_missing_protection
}

migrate() {
	case $kind in
	in-place)
		migrate_in_place
		each_owner in-place prove_keys_in_place
		;;
	kms)
		each_owner kms import_keys_of_owner
		batch=${references[*]}
		each_key follow_private_key
		note 'KMS cannot export the keys, nor read what the cluster has encrypted with AES. Keep the source.'
		;;
	*)
		prepare_destination
		each_owner 'restore replicate' clone_keys_of_owner
		each_owner 'wrap trusted-wrap pem' wrap_keys_of_owner
		;;
	esac
}

# Runs at every exit except kill -9.
finish() {
	local status=$?
	trap '' INT TERM HUP
	session_close
	if $has_begun; then
		remove_temporary_keys
		[[ ! $(saved extra-hsm) ]] ||
			note "The source may still have the HSM that this script has added ($(saved extra-hsm))." \
				"The next run removes it."
		$dry_run || write_results || { warn "cannot write $csv"; status=1; }
		summarize || ((status != 0)) || status=1
	fi
	[[ ! $work ]] || rm -rf "$work" "$approval"
	[[ ! $lock ]] || rm -f "$lock"
	exit "$status"
}

main() {
	work='' lock='' session_pid='' session_login='' extra_hsm='' swept_sides='' aws_output=''
	has_begun=false has_leftovers=false is_cluster_imagined=false
	read_options "$@"
	check_options
	directory=$(dirname -- "$(realpath -- "${BASH_SOURCE[0]}")")
	plan=$directory/plan.json csv=$directory/result-$mode.csv
	find_tools
	"guard_$mode"
	check_client_version
	read_plan
	read_credentials source "$credentials"
	[[ ! $destination_credentials ]] || read_credentials destination "$destination_credentials"
	default_destination_credentials

	trap finish EXIT
	trap 'exit 130' INT TERM HUP
	trap : PIPE
	make_work_directory
	if $dry_run; then approval=$work/approval; else approval=$directory/approval; fi
	check_everything

	say "${mode^} run: from ${cluster_id[source]} to ${cluster_id[destination]:-$kind} in ${region[destination]}"
	has_begun=true
	$dry_run || write_results || die "cannot write $csv"
	migrate
}

main "$@"
