#!/usr/bin/env bash
# Moves the users and keys of an AWS CloudHSM cluster as plan.json in this directory says, and proves each key.
# `localhsm plan --runbook DIR` writes both files, and collect. This script is the same for every plan.
#
# It has run only against the simulation, never against AWS. Read it, and rehearse it, before you use --real.
#
# usage: bash migrate.sh --rehearsal|--real --credentials FILE [option...]
#
#   --rehearsal                     work on the simulation: localhsm run -- bash migrate.sh --rehearsal ...
#   --real                          work on AWS
#   --credentials FILE              who logs in, one user a line: ROLE USERNAME:PASSWORD. It can be /dev/stdin
#   --destination-credentials FILE  the passwords that differ on the destination, also those of new users
#   --preflight                     only compare the clusters with the plan, as every run does first
#   --dry-run                       log in and list, but only print the commands that change something
#   --allow-new-keys                go on although the source has keys that the plan lacks, and list them
#   --skip-iam-check                do not ask IAM's policy simulator about the rights that the run needs
#   --single-commands               send no password to cloudhsm-cli on a pipe. Each command then logs in
#   --signing-keys DIR              sign quorum and MFA tokens with DIR/CLUSTER_ID/USERNAME.pem or DIR/USERNAME.pem
#   --approval-timeout SECONDS      how long to wait for people. Default: 1800; 30 in an unattended rehearsal
#   --rsa-bits 2048|3072|4096       the size of the transport keys. Default: 4096; 2048 in a rehearsal
#
# If the plan has a new cluster:
#   --destination-cluster-id ID     use this active cluster, and create none
#   --subnet-ids ID,ID...           its subnets. Default: those of the source. --real needs them in another region
#   --hsms NUMBER                   its HSMs. Default: as planned
#   --backup-id ID                  restore this backup of the source, and make no fresh one
#   --ca-cert FILE                  the certificate of the CA: for a clone, that of the source
#   --ca-key FILE                   the CA's key, to sign an unrelated cluster's certificate. Default: a new CA
#
# It needs bash 4.2, coreutils, GNU grep and sed, cloudhsm-cli 5.15 with its configure-cli, aws, jq 1.5 and openssl.
#
# result-rehearsal.csv or result-real.csv lists each key with its old and new reference. The exit status is 0 if every
# key that the plan moves was proved and seen on every HSM, 2 for wrong usage, and 1 otherwise. After a failure or an
# interruption, run the same command again: it finds what exists already, and makes nothing twice.
#
# It deletes only what it has made: its own files, temporary keys, and the HSM that it adds to cause a backup.
#
# Passwords stay in variables, pipes and the environment of cloudhsm-cli. Do not put them into arguments, which all
# users can read, or into here-documents and here-strings, which may be temporary files.
#
# Conventions: SIDE is "source" or "destination". LOGIN is "SIDE USER", two of those with a comma between them, or only
# SIDE if nobody logs in. A function that fails returns 1 and leaves the reason in $cause. Only submit, the functions
# whose names end in _change, and those that call them, change anything on a cluster or in AWS.

# shellcheck disable=SC2016 # programs of jq, and queries of aws
# shellcheck disable=SC2015 # A && B || C means: if either fails
# shellcheck disable=SC2046,SC2086,SC2206 # lists are split into words, and no word is a pattern: see set -f

# No -e, because one failed key must not stop the others. No -u, because bash 4.2 takes an empty array for unset.
set +aeuvx -f -o pipefail
umask 077
export LC_ALL=C AWS_PAGER='' AWS_CLI_AUTO_PROMPT=off
unset DESTINATION_CLOUDHSM_ROLE DESTINATION_CLOUDHSM_PIN CDPATH

if ((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1] < 402)); then
	echo 'migrate.sh: this script needs bash 4.2 or later' >&2
	exit 1
fi

readonly PAGE_SIZE=500 BATCH_SIZE=100
readonly ANSWER_TIMEOUT=180 # seconds; the client itself retries for 87
readonly TOKEN_LIFETIME=600
readonly SIMULATED_ACCOUNT=111122223333 SIMULATED_USER=AIDACKCEVSQ6C2EXAMPLE
readonly TAG=localhsm-migrate PLAN_AGAIN='Run collect and localhsm plan --lists again'
readonly OAEP=(--hash-function sha256 --mgf mgf1-sha256)
readonly BUSY='Response Code: 187' # Only this number tells a busy HSM from one that refuses.

# By SIDE
declare -A cluster_id cluster_option region admin admin_obstacle usernames
# By "SIDE FIELD": what describe-clusters says. By FIELD: what the plan says of the whole migration
declare -A cluster planned
# By "SIDE USERNAME ROLE", in lower case
declare -A password
# By "SIDE USERNAME"
declare -A role has_mfa is_registered is_whole is_disputed is_locked login_style has_logged_in obstacle
declare -A pin is_imagined leftovers
# By "VIEW REFERENCE". VIEW is a SIDE, "SIDE-brief" for a list without details, or "plan". Labels are percent-encoded
declare -A key_kind key_label key_material key_settings key_origin key_state witnessed
# By the arguments of list_keys
declare -A list_digest list_references
# By "SIDE NAME": the references of the current owner's temporary keys
declare -A temporary
# By reference on the source: the plan, the saved progress, and the outcome
declare -A route shown_label new_label kms_spec kms_usage private_half
declare -A seen_label csv_cells drift saved_reference saved_proof exported doubt
declare -A new_reference result proof detail kms_state
# By reference on the destination: the source key that it stands for
declare -A claimed_by saved_original
# By username, in lower case
declare -A keys_of all_keys_of user_route user_role user_spelling user_protection user_failure
# By the slot of a session
declare -A session_pid session_input session_output session_login
declare -A is_found finding_subjects
references=() new_keys=() owners=() users=() notes=() findings=() mtls_options=()
queue=() callbacks=() sent=() sent_callbacks=()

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
	[[ ${is_found[$*]} ]] || notes+=("$*") is_found[$*]=true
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

usage_error() {
	warn "$*. See --help"
	exit 2
}

set_option() {
	local -A variable_of=([--credentials]=credentials [--destination-credentials]=destination_credentials
		[--signing-keys]=signing_keys [--approval-timeout]=approval_timeout [--rsa-bits]=rsa_bits
		[--destination-cluster-id]=given_cluster [--subnet-ids]=subnets [--hsms]=hsm_count
		[--backup-id]=given_backup [--ca-cert]=ca_cert [--ca-key]=ca_key)
	[[ ${variable_of[$1]} ]] || usage_error "there is no option ${1//[^[:print:]]/?}"
	[[ $2 ]] || usage_error "$1 needs a value"
	printf -v "${variable_of[$1]}" %s "$2"
}

read_options() {
	mode='' dry_run=false is_preflight=false allows_new_keys=false checks_iam=true allows_pipe=true
	credentials='' destination_credentials='' signing_keys='' approval_timeout='' rsa_bits=''
	given_cluster='' subnets='' hsm_count='' given_backup='' ca_cert='' ca_key=''
	while (($# > 0)); do
		case $1 in
		-h | --help) sed -n '/^# It needs /q; /^# usage: /,$ s/^# \?//p' "${BASH_SOURCE[0]}" && exit ;;
		--rehearsal | --real)
			[[ ! $mode || $mode == "${1#--}" ]] || usage_error 'give only one of --rehearsal and --real'
			mode=${1#--}
			;;
		--preflight) is_preflight=true ;;
		--dry-run) dry_run=true ;;
		--allow-new-keys) allows_new_keys=true ;;
		--skip-iam-check) checks_iam=false ;;
		--single-commands) allows_pipe=false ;;
		--*=*) set_option "${1%%=*}" "${1#*=}" ;;
		--*) set_option "$1" "$2" && shift ;;
		*) usage_error 'an argument is not an option' ;;
		esac
		shift
	done
}

check_options() {
	if $is_preflight || $dry_run; then reads_only=true; else reads_only=false; fi
	if $is_preflight && [[ $LOCALHSM_RUN ]]; then : "${mode:=rehearsal}"; elif $is_preflight; then : "${mode:=real}"; fi
	[[ $mode ]] || usage_error 'give --rehearsal or --real'
	[[ $credentials || $CLOUDHSM_PIN ]] || usage_error 'give --credentials FILE'
	if [[ $mode == rehearsal && ! -t 1 ]]; then : "${approval_timeout:=30}"; else : "${approval_timeout:=1800}"; fi
	if [[ $mode == rehearsal ]]; then : "${rsa_bits:=2048}"; else : "${rsa_bits:=4096}"; fi
	[[ $approval_timeout =~ ^(0|[1-9][0-9]{0,5})$ ]] || usage_error '--approval-timeout takes a number of seconds'
	[[ $rsa_bits =~ ^(2048|3072|4096)$ ]] || usage_error '--rsa-bits takes 2048, 3072 or 4096'
	[[ $hsm_count =~ ^([2-9]|1[0-9]|2[0-8])?$ ]] || usage_error '--hsms takes 2 to 28: a key must be on two HSMs'
	[[ $given_cluster =~ ^(cluster-[a-zA-Z0-9]+)?$ ]] || usage_error '--destination-cluster-id takes a cluster id'
	[[ $given_backup =~ ^(backup-[a-zA-Z0-9]+)?$ ]] || usage_error '--backup-id takes a backup id'
	[[ $subnets =~ ^(subnet-[a-f0-9]+[,\ ]?)*$ ]] || usage_error '--subnet-ids takes subnet ids, separated by commas'
	[[ ! $signing_keys || -d $signing_keys ]] || usage_error '--signing-keys takes a directory'
	[[ ! $ca_cert || -r $ca_cert ]] || usage_error 'cannot read the file of --ca-cert'
	[[ ! $ca_key || -r $ca_key && $ca_cert ]] || usage_error '--ca-key takes a readable file, and needs --ca-cert'
	[[ ! $given_cluster || ! $subnets$given_backup$ca_key ]] ||
		usage_error '--destination-cluster-id excludes --subnet-ids, --backup-id and --ca-key'
}

# What a key and its copy have in common, from attributes in the form of key list. The plan has the same form, and
# lacks what it does not know: that reads "null".
readonly KEY_FORMS='
	def text: tojson | .[1:-1];
	def number: if type == "string" then try tonumber catch "inconsistent" else . end;
	# hsm1.medium prints the bare point, and hsm2m.medium puts a DER header before it.
	def point: ({secp224r1: 57, secp384r1: 97, secp521r1: 133, ed25519: 32}[.curve] // 65) as $bytes
		| "\(."ec-point"[-2 * $bytes:]) \(if .curve == "secp256r1" then "prime256v1" else .curve end)";
	def material: if .modulus then "\(.modulus) \(."public-exponent")" elif ."ec-point" then point
		else "\(."check-value" // "none") \(."key-length-bytes")" end | text;
	def settings($sharees; $manage; $use): "encrypt=\(.encrypt) decrypt=\(.decrypt) sign=\(.sign) verify=\(.verify)"
		+ " wrap=\(.wrap) unwrap=\(.unwrap) derive=\(.derive) extractable=\(.extractable) private=\(.private)"
		+ " sensitive=\(.sensitive) wrap-with-trusted=\(."wrap-with-trusted") trusted=\(.trusted)"
		+ " destroyable=\(.destroyable) modifiable=\(.modifiable) sharees=\($sharees | if . then join(",") else . end)"
		+ " manage-quorum=\($manage | number) use-quorum=\($use | number) id=\(.id | ltrimstr("0x"))" | text;
	def origin: "local=\(.local) always-sensitive=\(."always-sensitive") never-extractable=\(."never-extractable")"
		| text;'

# Prints the plan as lines of fields. Every field is checked or encoded, so that no label can become a word of its own.
# A cell of the CSV that begins like a formula gets an apostrophe, so that a spreadsheet shows it as text.
readonly PLAN_LINES=$KEY_FORMS'
	def word: if . then tostring | if @uri == . then . else error("unexpected value \(tojson)") end else "" end;
	def words: [.[]? | split(":") | map(word) | join(":")] | join(" ");
	def printable: explode | map(if . >= 127 and . < 160 or . >= 8232 and . < 8239 or . >= 8294 and . < 8298
		then 65533 else . end) | implode | tojson;
	def cell: . // "" | if {"=": 1, "+": 1, "-": 1, "@": 1, "\t": 1, "\r": 1}[.[0:1]] then "\u0027" + . else . end;
	def moves: .route and .route != "rotate" and .route != "stays" and .route != "undecided";
	def by_owner: group_by(.owner)[]
		| [(.[0].owner | word | ascii_downcase), (map(."key-reference") | join(" ") | text)];
	if .format != 1 then error("it is not a plan of format 1") else . end
	| (.keys + ."other-keys") as $keys
	| ({complete: (.complete | word), ready: (."all-keys-move" | word),
		zone: (if .date then ."extra-hsm"."availability-zone" | word else "any" end),
		actions: ((."iam-actions" // []) - (."optional-iam-actions" // []) | words)}
		+ (.source | {"source id": ."cluster-id", "source region": .region, "source type": ."hsm-type",
			"source mode": .mode, "source hsms": .hsms, twin, certificate: ."certificate-sha256"} | map_values(word))
		+ (.destination | ({kind, "destination id": ."cluster-id", "destination region": .region, hsms,
			"destination type": ."hsm-type", "destination mode": .mode, days: ."backup-retention-days"}
			| map_values(word))
			+ {subnets: (."rehearsal-subnet-ids" | words), users: ([."other-users"[]?.username] | words),
				tags: ([.tags[]? | {Key: .key, Value: .value}] | tojson | @uri)})
		| to_entries[] | ["fact", .key, .value]),
	(.destination."other-keys"[]? | ["fact", "key \(."key-reference" | word)", "true"]),
	(.users[] | ["user", (.username | ascii_downcase, .), .role, .route, (.mfa, .quorum | tostring)] | map(word)),
	($keys | (["all"] + by_owner), (map(select(moves)) | ["owner"] + by_owner)
		| if .[0:2] == ["owner", ""] then error("it names no owner of the keys \(.[2])") else . end),
	($keys[] | . as $key | (.attributes // {}) as $known
		| (["key", ."key-reference", .route, ."key-spec", ."key-usage", ."private-key"] | map(word))
		+ [(."new-label" // "" | @uri), "\(."key-type" | word) \(.class | word)", (.label // "" | @uri),
			(if .class == "secret-key" or $known.modulus or $known."ec-point" then $known | material else "" end),
			($known | origin, settings($key.sharees; $key."manage-quorum"; $key."use-quorum")),
			([(.label, .owner | cell), .route] | @csv | @uri),
			(if moves then "" else .reason // "" | text | split("|") | join("/") end),
			(.label // "" | if @uri == . then tojson else printable | split("|") | join("\\u007c") end)])
	| join("|")'

# add_planned_key FIELD...: see PLAN_LINES.
add_planned_key() {
	local ref=$1 way=$2 its_kind=$7 settings=${11} name="plan $1"
	[[ $ref == 0x+([0-9a-f]) && ! ${key_kind[$name]} ]] || die "$plan has a wrong or repeated key reference: $ref"
	key_kind[$name]=$7 key_label[$name]=$8 key_material[$name]=$9 key_origin[$name]=${10} key_settings[$name]=${11}
	shown_label[$ref]=${14}
	[[ $way ]] || return 0 # It is outside the filter.
	references+=("$ref") route[$ref]=$way csv_cells[$ref]=${12}
	[[ ! $3$5 ]] || kms_spec[$ref]=$3 kms_usage[$ref]=$4 private_half[$ref]=$5
	[[ ! $6 ]] || new_label[$ref]=$6
	if looks_temporary plan "$ref"; then
		result[$ref]=left detail[$ref]='a temporary key of a runbook' # The plan was made after a killed run.
		return
	fi
	case ${planned[kind]}:$way in
	*:rotate | *:stays | *:undecided) result[$ref]=left detail[$ref]=${13} ;;
	in-place:in-place | *clone:restore | *clone:replicate | *cl*:wrap | *cl*:trusted-wrap | *cl*:pem | kms:kms)
		result[$ref]=pending moving_keys=$((moving_keys + 1))
		# Only an admin trusts a key: the wrapping key, the copy of a trusted key, or the destination's witness.
		[[ $settings == *trusted=true* && $way == @(*wrap|pem|kms) ]] || return 0
		[[ $settings != *wrap-with-trusted=true* ]] || planned[source admin]=needed
		[[ $way != kms ]] || return 0
		[[ $settings != *' trusted=true'* ]] || planned[destination admin]=needed planned[has trusted]=true
		[[ $its_kind != generic-secret* ]] || planned[destination admin]=needed
		;;
	*) die "$plan has the route '$way' for a destination of the kind '${planned[kind]}'. Run localhsm plan again" ;;
	esac
}

read_plan() {
	local fields
	jq -r "$PLAN_LINES" "$plan" >"$work/plan" && [[ -s $work/plan ]] ||
		die "cannot read $plan. Run localhsm plan --runbook again"
	while IFS='|' read -r -a fields; do
		set -- "${fields[@]:1}"
		case ${fields[0]} in
		fact) planned[$1]=$2 ;;
		user) users+=("$1") user_spelling[$1]=$2 user_role[$1]=$3 user_route[$1]=$4 user_protection[$1]="$5 $6" ;;
		owner) owners+=("$1") keys_of[$1]=$2 ;;
		all) all_keys_of[${1:--}]=$2 ;; # "-" owns the keys that only an admin has seen.
		key) add_planned_key "$@" ;;
		esac
	done <"$work/plan"
	kind=${planned[kind]} hsm_type=${planned[destination type]} hsm_mode=${planned[destination mode]}
	cluster_id=([source]=${planned[source id]} [destination]=${planned[destination id]})
	region=([source]=${planned[source region]} [destination]=${planned[destination region]})
	: "${hsm_count:=${planned[hsms]:-0}}"
	{ has_word 'clone cluster new-clone new-cluster in-place kms' "$kind" && [[ $hsm_count =~ ^[0-9]+$ ]]; } ||
		die "$plan has an unknown kind of destination"
	[[ $kind == new-* || ! $given_cluster$subnets ]] ||
		usage_error '--destination-cluster-id and --subnet-ids are for a plan with a new cluster'
	[[ $kind == new-clone || ! $given_backup ]] || usage_error '--backup-id is for a plan with a new clone'
	[[ $kind == new-cluster || ! $ca_key ]] || usage_error '--ca-key is for a plan with a new, unrelated cluster'
	[[ ${planned[complete]} == true ]] || note 'The plan was made from incomplete lists. It may lack keys and users.'
}

### Guards: a twin has the ids of the real clusters, so the two must never be confused

find_tools() {
	local tool prefixes=()
	for tool in aws grep jq openssl sed timeout; do
		command -v "$tool" >/dev/null || die "$tool is not on the PATH. Install it"
	done
	cli=$(command -v cloudhsm-cli || echo /opt/cloudhsm/bin/cloudhsm-cli)
	[[ -x $cli ]] || die 'cloudhsm-cli is not on the PATH, nor under /opt/cloudhsm'
	configure=${cli%/*}/configure-cli
	[[ -x $configure ]] || configure=$(command -v configure-cli)
	cli_version=$("$cli" --version 2>&1 </dev/null)
	[[ $cli_version =~ cloudhsm-cli\ ([0-9]+)\.([0-9]+) ]] || die "$cli --version shows no version"
	((BASH_REMATCH[1] * 100 + 10#${BASH_REMATCH[2]} >= 515)) || die "$cli is older than 5.15. Update it"
	[[ $mode == rehearsal ]] || prefixes=(/opt/cloudhsm)
	prefixes+=(${LOCALHSM_CLIENT:+"$LOCALHSM_CLIENT"} ${LOCALHSM_HOME:+"$LOCALHSM_HOME/client"} "${cli%/*}/..")
	for client_config in "$CLOUDHSM_CONFIG_FILENAME" "${prefixes[@]/%//etc/cloudhsm-cli.cfg}"; do
		[[ ! -f $client_config ]] || break
	done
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
	endpoint=()
}

# Sets $caller to the ARN of the user or role.
check_account() {
	local account user
	call_aws source sts get-caller-identity --query '[Account, UserId, Arn]' ||
		die "aws cannot say which account it uses: $cause"
	read -r account user caller < <(echo "$answer")
	# The simulation's account can be set, and its user cannot.
	[[ $account != "$SIMULATED_ACCOUNT" && $user != "$SIMULATED_USER" ]] ||
		die "--real refuses the account $account: the simulation has answered"
	say "AWS account $account"
}

### Credentials: the same grammar as in collect

# add_credential SIDE LINE: its messages quote no input. If it succeeds, $cause may hold a warning.
add_credential() {
	local +x name secret
	cause=''
	[[ $2 =~ ^(crypto-user|admin)[[:blank:]]+([A-Za-z0-9_.-]+):(.+)$ && $2 != *$'\r'* ]] ||
		refuse 'is not ROLE USERNAME:PASSWORD' || return
	name="$1 ${BASH_REMATCH[2],,} ${BASH_REMATCH[1]}" secret=${BASH_REMATCH[3]}
	[[ ! ${password[$name]} || ${password[$name]} == "$secret" ]] ||
		refuse 'gives a user a second password: use --destination-credentials' || return
	password[$name]=$secret
	case $secret in
	[[:blank:]]* | *[[:blank:]] | *[[:blank:]]'#'* | \"*\" | \'*\')
		cause='has blanks, quotes or a comment that count as part of the password'
		;;
	esac
}

# read_credentials SIDE FILE: takes byte order marks, CR LF and UTF-16.
read_credentials() {
	local +x line
	local number=0 is_utf16=false
	[[ -r $2 && ! -d $2 ]] || die "cannot read $2"
	while IFS= read -r line || [[ $line ]]; do
		number=$((number + 1))
		[[ $number != 1 || $line != @($'\xff\xfe'|$'\xfe\xff')* ]] || is_utf16=true line=${line:2}
		line=${line#$'\xef\xbb\xbf'} line=${line%"${line##*[!$'\r']}"} line=${line#"${line%%[![:blank:]]*}"}
		[[ $line && $line != '#'* ]] || continue
		{ ! $is_utf16 || [[ $line != *[![:blank:][:print:]]* ]] ||
			refuse 'has characters beyond ASCII: save the file as UTF-8'; } && add_credential "$1" "$line" ||
			die "line $number of $2 $cause. No user has logged in"
		[[ ! $cause ]] || warn "line $number of $2 $cause"
	done < <(tr -d '\000' <"$2")
}

# The destination has the passwords of the source, unless the user gives others.
read_all_credentials() {
	local name
	[[ $credentials ]] || add_credential source "$CLOUDHSM_ROLE $CLOUDHSM_PIN" ||
		die 'check CLOUDHSM_ROLE and CLOUDHSM_PIN'
	unset CLOUDHSM_ROLE CLOUDHSM_PIN
	[[ ! $credentials ]] || read_credentials source "$credentials"
	[[ ! $destination_credentials ]] || read_credentials destination "$destination_credentials"
	for name in "${!password[@]}"; do
		: "${password[destination ${name#* }]:=${password[$name]}}"
	done
}

### Files: the lock, and saved progress

# Each runner holds a FIFO open, and so do the commands that it has started. Opening a FIFO for writing without
# blocking fails once all of them have ended, however they ended. The FIFO is named after its runner's $work.
is_alone() {
	local other
	while IFS= read -r other; do
		other=$directory/state/$other
		[[ $other == */lock.* && $other != "$lock" && -p $other ]] || continue
		! dd if=/dev/null of="$other" oflag=nonblock conv=nocreat,notrunc 2>/dev/null || return 1
		[[ ! -O ${work%.*}.${other##*.} ]] || rm -rf "${work%.*}.${other##*.}"
		rm -f "$other"
	done < <(ls "$directory/state")
}

take_lock() {
	local new=$directory/state/new.${work##*.} try
	lock=$directory/state/lock.${work##*.}
	{ mkdir -p "$directory/state" && mkfifo "$new" && exec 9<>"$new" && mv "$new" "$lock"; } ||
		die "cannot make a lock in $directory/state"
	# The last commands of a killed run may still be at work.
	for try in 1 2 3 4 5; do
		! is_alone || return 0
		sleep "0.$((try * 2 - 1))"
	done
	die "another run of $directory/migrate.sh is at work. Wait until it ends"
}

# choose_directory NAME: sets $value to NAME, NAME-2 and so on: the first that is free, or has the script's mark.
choose_directory() {
	local number=1
	value=$directory/$1
	while [[ ( -e $value || -L $value ) && ! -f $value/.$TAG ]]; do
		number=$((number + 1)) value=$directory/$1-$number
	done
}

digest() {
	printf '%s\n' "$@" | sha256sum | cut -c 1-32
}

# A twin shares ids and references with its original, but not the cluster certificate. $marker therefore tells this
# migration from every other: it names the saved progress, and marks what the script makes. No option changes it.
# shellcheck disable=SC2012 # only names of this form count
find_progress() {
	source_identity=$(digest "${cluster_id[source]}" "${cluster[source certificate]}")
	marker=$(digest "$source_identity" "$kind" "${cluster_id[destination]}" "${region[destination]}" \
		"$hsm_type" "$hsm_mode")
	state=$directory/state/$mode-$marker
	$reads_only || mkdir -p "$state" || die "cannot make $state"
	# Earlier plans in this directory had other markers.
	own_markers=$marker$(ls "$directory/state" 2>/dev/null | sed -n "s/^$mode-\([0-9a-f]\{32\}\)$/|\1/p" | tr -d '\n')
}

# Another cluster uses the same references for other keys, so each destination has its own file.
load_saved_keys() {
	local old new how
	saved_keys=$state/keys-${cluster_id[destination]:-kms}
	[[ -f $saved_keys ]] || return 0
	while read -r old new how; do
		[[ $old == 0x* && $new ]] && saved_reference[$old]=$new saved_proof[$old]=$how saved_original[$new]=$old
	done <"$saved_keys"
}

# save NAME TEXT
save() {
	$reads_only || { printf '%s\n' "$2" >"$state/$1.new" && mv "$state/$1.new" "$state/$1"; } ||
		die "cannot write to $state"
}

# saved NAME
saved() {
	[[ ! -f $state/$1 ]] || cat "$state/$1"
}

forget() {
	$reads_only || rm -f "$state/$1"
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

# query_aws JQ_PROGRAM SIDE SERVICE OPERATION [OPTION...]: sets $answer to what the program makes of the JSON.
query_aws() {
	local is_ours="def is_ours: any(.TagList[]?; .Key == \"$TAG\" and .Value == \"$marker\");"
	aws_output=json call_aws "${@:2}" || return
	answer=$(printf '%s\n' "$answer" | jq -r "$is_ours $1" 2>"$work/errors") || explain_failure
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

aws_knows_hsm2m() {
	query_aws 'has("HsmType")' source cloudhsmv2 modify-cluster --generate-cli-skeleton input && [[ $answer == true ]]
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

# retry PATTERN COMMAND...: repeats it up to 5 times while the cause matches, unless it makes a copy of a key.
retry() {
	local seconds
	for seconds in 1 2 4 8 16; do
		! "${@:2}" || return 0
		! $makes_copy && [[ $cause =~ $1 ]] || return 1
		pause "$seconds"
	done
	"${@:2}"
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

# until_seen TEXT COMMAND...: repeats a command that looks at the HSMs, and repairs what it can, for up to 10 minutes.
until_seen() {
	local try
	for ((try = 0; try < repair_tries; try++)); do
		((try != 2)) || say "Waiting until $1: $cause"
		((try < 2)) || pause 30
		is_hopeless=false
		if "${@:2}" || $dry_run; then return 0; elif $is_hopeless; then return 1; fi
	done
	((repair_tries < 3)) || repair_tries=3 # The fault lasts, so do not wait as long again.
	return 1
}

### Running cloudhsm-cli

# member PATTERN: sets $value to the first string of that name in $answer. It is much faster than jq.
# shellcheck disable=SC2295 # a pattern
member() {
	[[ $answer == *\"$1\":* ]] && value=${answer#*\"$1\":*\"} && value=${value%%\"*}
}

# The client may report an error and still exit with 0.
check_answer() {
	[[ $answer != *'"error_code": 0'* ]] || return 0
	local pattern='"data": *"(([^"\\]|\\.)*)"'
	[[ ! $answer =~ \"error_code\":\ *0 ]] || return 0
	if [[ $answer =~ $pattern ]]; then refuse "${BASH_REMATCH[1]//[^[:print:]]/?}"; else explain_failure; fi
}

# capture COMMAND...: sets $answer. If $page names a file, that gets the output, and $answer only the outer members.
capture() {
	if [[ $page ]]; then "$@" >"$page"; answer=$(grep -a -v '^     ' "$page"); else answer=$("$@"); fi
}

# run_process LOGIN WORD...: a process and a login for one command. A command for both sides names their ids itself.
run_process() {
	local from=${1%,*} to=${1#*,}
	[[ $1 != *' '* ]] || local -x CLOUDHSM_ROLE=${role[$from]} CLOUDHSM_PIN=${pin[$from]}
	[[ $1 != *,* ]] || local -x DESTINATION_CLOUDHSM_ROLE=${role[$to]} DESTINATION_CLOUDHSM_PIN=${pin[$to]}
	capture "$cli" "${@:2}" ${cluster_option[${1% *}]} 2>"$work/errors" </dev/null
	check_answer
}

# is_plain WORD...: whether a session takes them without quotes.
is_plain() {
	local IFS=''
	[[ "$*" != *[^A-Za-z0-9_=./:,+@%!-]* ]]
}

# session_start SLOT SIDE: a session is one login that lasts for many commands. $slot names the current one.
session_start() {
	local input output
	slot=$1
	session_close
	mkfifo "$work/answers" || die "cannot write to $work"
	exec {input}> >(exec {output_copy}>&- {errors_copy}>&- >"$work/answers" 2>&1 &&
		exec "$cli" interactive ${cluster_option[$2]})
	session_pid[$slot]=$!
	exec {output}<"$work/answers"
	rm -f "$work/answers"
	session_input[$slot]=$input session_output[$slot]=$output
}

# session_close [SECONDS]: kills the client if it does not end in that time.
session_close() {
	local input=${session_input[$slot]} output=${session_output[$slot]}
	[[ $input ]] || return 0
	await_batch
	(printf 'quit\n' >&"$input" &) 2>/dev/null
	exec {input}>&-
	timeout "${1:-5}" cat <&"$output" >/dev/null || kill "${session_pid[$slot]}" 2>/dev/null
	exec {output}<&-
	session_input[$slot]='' session_login[$slot]=''
}

close_sessions() {
	for slot in "${!session_input[@]}"; do
		session_close
	done
}

# session_send WORD...: printf is a builtin, so no process gets a password as an argument.
session_send() {
	local +x word line=''
	local quote="'" escaped_quote="'\\''"
	for word; do
		if ! is_plain "$word"; then
			$reads_quotes && [[ $word != *[[:cntrl:]]* ]] ||
				refuse 'a session cannot take the special characters of a label, a path or a password' || return
			word=$quote${word//$quote/"$escaped_quote"}$quote
		fi
		line+="$word "
	done
	{ printf '%s\n' "${line% }" >&"${session_input[$slot]}"; } 2>/dev/null ||
		{ session_close; refuse 'the session of cloudhsm-cli has ended'; }
}

# session_read COUNT SECONDS: prints that many answers. An answer ends at a line "}", and a prompt may precede it.
# A usage error has a line "error:" instead, which may quote a password. bash would read the pipe byte by byte.
session_read() {
	timeout "$2" grep -a -i -m "$1" -B 99999999 -E '^}|^([^ ]+ > )?error:' <&"${session_output[$slot]}"
}

# session_receive [SECONDS]: sets $answer, and $remarks to what the client has printed before it.
session_receive() {
	local start=$'{\n'
	capture session_read 1 "${1:-$ANSWER_TIMEOUT}"
	answer=${answer//$'\r'/}
	if [[ ${answer: -2} != $'\n}' ]]; then
		session_close 0.1
		[[ $answer == *'Error: '* && ${answer##*Error: } != *password* ]] && answer=${answer##*Error: } ||
			answer='the session of cloudhsm-cli gave no answer'
		refuse "${answer//[^[:print:]]/?}"
	else
		remarks=${answer%%"$start"*} answer=$start${answer#*"$start"}
		check_answer
	fi
}

session_ask() {
	session_send "$@" && session_receive
}

# session_log_in SIDE USER
session_log_in() {
	local key file=$work/mfa.json try
	local words=(login ${cluster_option[$1]} --username "$2" --role "${role[$1 $2]}" "--password=${pin[$1 $2]#*:}")
	if [[ ${has_mfa[$1 $2]} != true ]]; then
		retry "$BUSY" session_ask "${words[@]}"
		return
	fi
	rm -f "$file"
	find_signing_key "$1" "$2" && session_send "${words[@]}" mfa-token-sign --token "$file" || return
	for ((try = 0; try < 300; try++)); do
		[[ ! -s $file ]] || break
		sleep 0.1
	done
	# The client then asks for the signed file. An empty line means the same one.
	[[ ! -s $file ]] || sign_challenges "$file" "$key" || return
	session_send && session_receive
}

# session_open LOGIN: each side has a slot for an admin and one for an owner. A failed login bars that user.
session_open() {
	local from=${1%,*} name page='' # The answer to a login goes to no file.
	await_batch
	if [[ $1 == *,* ]]; then slot=both; else slot="${1% *} ${role[$1]}"; fi
	[[ ${session_login[$slot]} != "$1" ]] || return 0
	$has_sessions || refuse "it takes a session, and $no_sessions" || return
	session_start "$slot" "${from% *}"
	for name in "$from" "${1#*,}"; do
		[[ $name != *' '* ]] || session_log_in $name || { session_close; bar $name && session_open "$1"; return; }
		[[ $1 == *,* ]] || break
	done
	session_login[$slot]=$1
}

# can_log_in SIDE USER
can_log_in() {
	[[ ! $2 || ! ${login_style[$1 $2]} ]] || return 0
	is_hopeless=true
	[[ $2 ]] || refuse "no admin can log in to the $1${admin_obstacle[$1]:+: ${admin_obstacle[$1]}}" || return
	refuse "$2 cannot log in to the $1: ${obstacle[$1 $2]:-there is no such user}"
}

# bar SIDE USER: repeated failures would lock the user out, and its applications too. The service has several texts for
# a refused login, so the list of users tells why it failed. It succeeds if an outage was the cause, and has ended.
bar() {
	local failure="the login failed ($cause), and is not tried again"
	if ! list_users "$1"; then
		[[ ! ${has_logged_in[$1 $2]} ]] || ! until_seen "the $1 answers" list_users "$1" || return 0
		failure+=". The cluster does not answer, so the password may be right"
	elif [[ ${is_disputed[$1 $2]} == true ]]; then
		failure+=". The HSMs disagree about the user, so the password may be right"
	elif [[ ${has_mfa[$1 $2]} == true ]]; then
		failure+=". Check the password and $2.pem of --signing-keys before the next run"
	elif [[ $1 == source ]]; then
		failure+='. Give the right password before the next run'
	else
		failure+='. Give the right password in --destination-credentials before the next run'
	fi
	login_style[$1 $2]='' obstacle[$1 $2]=$failure
	can_log_in "$1" "$2"
}

# try_login SIDE USER: any failure counts as a refusal. A login can succeed although one HSM has another password.
# The simulation warns of that. AWS's client may not, so its silence proves nothing.
try_login() {
	local remarks=''
	if [[ ${login_style[$1 $2]} != single ]]; then
		session_open "$1 $2" || return
	else
		retry "$BUSY" run_process "$1 $2" key list --max-items 1 && remarks=$(<"$work/errors") || bar "$1" "$2" || return
	fi
	[[ $remarks != *'refused the login'* ]] || disagreement "$1" "the password of $2"
}

# each_user LOGIN COMMAND: runs COMMAND SIDE USER for each user of the LOGIN, until it fails.
each_user() {
	[[ $1 != *' '* ]] || { "$2" ${1%,*} && { [[ $1 != *,* ]] || "$2" ${1#*,}; }; }
}

# in_session LOGIN WORD...: a second factor, a token and a new password need a session. Otherwise words that need
# quotes go as a single command.
in_session() {
	local +x word styles="${login_style[${1%,*}]} ${login_style[${1#*,}]}"
	for word; do
		case $word in --token | --signed-token | --approval | --payload-approval | --password=*) return 0 ;; esac
	done
	[[ $styles == *mfa* ]] || { [[ $styles == 'session session' ]] && is_plain "${@:2}"; }
}

# run_cli LOGIN WORD...: sets $answer. A single command does not show whether it or its login has failed: a list does.
run_cli() {
	local failure
	each_user "$1" can_log_in || return
	if in_session "$@"; then
		session_open "$1" && retry "$BUSY" session_ask "${@:2}"
	elif ! retry "$BUSY" run_process "$@"; then
		failure=$cause
		[[ $cause =~ $BUSY ]] || each_user "$1" try_login || return
		refuse "$failure"
	fi
}

# hsm_change LOGIN WORD...: a dry run prints the command, and makes up its answer.
hsm_change() {
	$dry_run || { run_cli "$@"; return; }
	local words=("${@:2}" ${cluster_option[${1% *}]}) user=nobody
	each_user "$1" can_log_in || return
	[[ $1 != *' '* ]] || user=${1##* }
	printf '%s  # as %s\n' "$(show cloudhsm-cli "${words[@]/#--password=*/--password=PASSWORD}")" "$user"
	answer='"key-reference": "NEW-KEY", "private_key": {"key-reference": "NEW-PRIVATE"}, "wrapped_key_data": "DATA"'
}

# password_change LOGIN PASSWORD WORD...: a command of an admin or of nobody, with a new password. A client that holds
# its answers back gets the whole session at once, and the next list of users shows the outcome.
password_change() {
	local interactive=("$cli" interactive ${cluster_option[${1% *}]})
	if $dry_run || $has_sessions; then
		hsm_change "$1" "${@:3}" "--password=$2"
	elif $allows_pipe && is_plain "$2" "${pin[$1]}"; then
		printf '%s\n' ${pin[$1]:+"login --username ${1#* } --role admin --password=${pin[$1]#*:}"} \
			"${*:3} --password=$2" quit | timeout "$ANSWER_TIMEOUT" "${interactive[@]}" >/dev/null 2>&1
		return 0
	else
		say "cloudhsm-cli ${*:3} now asks for the new password. Type the one from the credentials"
		answer=$([[ ! ${pin[$1]} ]] || export CLOUDHSM_ROLE=admin CLOUDHSM_PIN=${pin[$1]}
			"$cli" "${@:3}" ${cluster_option[${1% *}]} </dev/tty)
		check_answer
	fi
}

### Batches

# submit CALLBACK REF LOGIN WORD...: runs a command for a key now, or with the next batch, and then CALLBACK REF STATUS.
# A session goes on after an error. No command of a batch may therefore depend on another one in it.
submit() {
	local callback=$1 ref=$2 login=$3 makes_copy=false
	shift 3
	if ! $dry_run && { [[ $login == "$queue_login" ]] || in_session "$login"; } && is_plain "$@"; then
		[[ $login == "$queue_login" ]] || send_batch
		queue_login=$login queue+=("$*") callbacks+=("$callback $ref")
		((${#queue[@]} < BATCH_SIZE)) || send_batch
	else
		[[ $callback != take_copy ]] || makes_copy=true
		hsm_change "$login" "$@"
		$callback "$ref" $? || record_failure "$ref"
	fi
	return 0
}

# exchange COMMAND...: prints the members of their answers that the callbacks read.
exchange() {
	{ printf '%s\n' "$@" >&"${session_input[$slot]}"; } 2>/dev/null &
	session_read $# $((ANSWER_TIMEOUT + 2 * $#)) | grep -a -i -o -E -e '^}|^([^ ]+ > )?error:' \
		-e '"(error_code|data|signature|(payload.)?key.reference|wrapped.key.data)": *[^ {].*'
}

await_batch() {
	[[ ! $batch_process ]] || wait "$batch_process"
	batch_process=''
}

# Sets $answers to those of the last batch. After a line "error:" they may be out of step, so none is believed.
read_batch() {
	local line answer='' slot=$sent_slot
	await_batch
	while read -r line && [[ $line == [\"\}]* ]]; do
		[[ $line == '}' ]] && answers+=("$answer") answer='' || answer+=$line
	done <"$work/batch"
	[[ ! $line ]] || failure=''
	((${#answers[@]} == ${#sent[@]})) || session_close 0.1
}

# Sends the queue, and calls the callbacks of the batch before while the HSMs work.
send_batch() {
	local commands=("${sent[@]}") to_call=("${sent_callbacks[@]}") login=$sent_login failure=$sent_failure answers=() i
	[[ ! $sent_slot ]] || read_batch
	sent=("${queue[@]}") sent_callbacks=("${callbacks[@]}") sent_login=$queue_login sent_slot='' queue=() callbacks=()
	if ((${#sent[@]} > 0)) && each_user "$sent_login" can_log_in && session_open "$sent_login"; then
		exchange "${sent[@]}" >"$work/batch" &
		batch_process=$! sent_slot=$slot cause='the session of cloudhsm-cli gave no answer'
	fi
	sent_failure=$cause
	for i in "${!commands[@]}"; do
		answer=${answers[i]:-'"data": "'${failure:-the session has lost step}\"}
		check_answer || { [[ ${to_call[i]} != take_copy* && ( $cause =~ $BUSY || ! ${answers[i]}$failure ) ]] &&
			run_cli "$login" ${commands[i]}; }
		${to_call[i]} $? || record_failure "${to_call[i]##* }"
	done
}

# Afterwards every callback has run.
flush() {
	while ((${#queue[@]} + ${#sent[@]} > 0)); do
		send_batch
	done
}

# The callback of a change that may have happened although it failed. The next list tells.
take_doubt() {
	doubt[$1]=''
	(($2 == 0)) || doubt[$1]=$cause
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

# clear_approval: the folder is the script's own, but approvers may have put other files there.
clear_approval() {
	local name
	[[ -f $approval/.$TAG ]] || return 0
	for name in "${!role[@]}"; do
		[[ ! -e $approval/${name#* }.sig ]] || rm -f "$approval/${name#* }.sig"
	done
	rm -f "$approval"/{token.json,token.bin,".$TAG"}
	rmdir "$approval" 2>/dev/null || : >"$approval/.$TAG"
}

# approve SIDE USER COUNT PURPOSE GENERATE_OPTION...: has $approvers sign a new token, as $work/approved.json.
# The token serves once, and only in the session that has made it.
approve() {
	local deadline=$((SECONDS + approval_timeout)) signatures
	while :; do
		hsm_change "$1 $2" quorum token-sign generate --token "$work/token.json" "${@:5}" || return
		if $dry_run; then
			say "Wait until $3 of ${approvers[*]} have signed the token"
			return
		fi
		choose_directory approval
		approval=$value answer=$(<"$work/token.json")
		clear_approval
		mkdir -p "$approval" && : >"$approval/.$TAG" && cp "$work/token.json" "$approval" ||
			refuse "cannot write to $approval" || return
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
	jq ".signatures = [$signatures]" "$work/token.json" >"$work/approved.json" || refuse 'cannot write the token'
}

### Users

readonly USER_LINES='def is_split: any(..; . == "inconsistent");
	.data.users[] | [(.username | ascii_downcase), .role, .locked, (.mfa | length > 0),
		(.quorum | length > 0 and (is_split | not)), ."cluster-coverage" == "full",
		(."cluster-coverage" != "full" or (del(.username) | is_split))] | map(tostring | @uri) | join(" ")'

# list_users SIDE
list_users() {
	local answer page='' name its_role locked mfa registered whole disputed
	run_cli "$1" user list || return
	printf '%s\n' "$answer" | jq -r "$USER_LINES" >"$work/users" 2>"$work/errors" || explain_failure || return
	for name in ${usernames[$1]}; do
		role[$1 $name]='' is_whole[$1 $name]='' is_disputed[$1 $name]=''
	done
	usernames[$1]=''
	while read -r name its_role locked mfa registered whole disputed; do
		usernames[$1]+=" $name" name="$1 $name"
		role[$name]=$its_role is_locked[$name]=$locked has_mfa[$name]=$mfa is_registered[$name]=$registered
		is_whole[$name]=$whole is_disputed[$name]=$disputed
	done <"$work/users"
}

# users_of SIDE ROLE
users_of() {
	local name
	for name in ${usernames[$1]}; do
		[[ ${role[$1 $name]} != "$2" ]] || echo "$name"
	done
}

# KMS changes the password of kmsuser while a key store is connected. A lock-out would stop KMS.
has_idle_key_store() {
	call_aws "$1" kms describe-custom-key-stores \
		--query "CustomKeyStores[?CloudHsmClusterId == '${cluster_id[$1]}'].ConnectionState" &&
		[[ ${answer//DISCONNECTED/} != *[A-Z]* ]]
}

# find_obstacle SIDE USER: fails if a login would be in vain.
find_obstacle() {
	local name="$1 $2" key
	if [[ ! ${role[$name]} ]]; then
		refuse 'there is no such user'
	elif [[ $2 == kmsuser ]] && { [[ ! ${password[$name crypto-user]} ]] || ! has_idle_key_store "$1"; }; then
		refuse 'KMS has the password while a key store is connected. Disconnect it, and add the user to the credentials'
	elif [[ ! ${password[$name ${role[$name]}]} ]]; then
		refuse "the credentials have no line '${role[$name]} $2:PASSWORD'"
	elif [[ ${is_whole[$name]} != true ]]; then
		refuse 'the user is not on every HSM, so the password was not tried'
	elif [[ ${is_locked[$name]} != false ]]; then
		refuse 'the user is locked. An admin unlocks it with user change-password'
	elif [[ $1 == destination ]] && has_refused_password "$2" "${role[$name]}"; then
		refuse 'the source has refused the same password'
	elif [[ ${has_mfa[$name]} == true ]] && ! { find_signing_key "$1" "$2" && $has_sessions; }; then
		refuse "the user has a second factor, which takes a session and its private key as $2.pem in --signing-keys." \
			'Give both, or turn MFA off for the migration'
	fi
}

# has_refused_password USER ROLE
has_refused_password() {
	[[ ${obstacle[source $1]} == 'the login failed'* && ${password[source $1 $2]} == "${password[destination $1 $2]}" ]]
}

# check_login SIDE USER: the only login that is tried with an unproved password.
check_login() {
	local name="$1 $2"
	if [[ ! ${login_style[$name]} && ${obstacle[$name]} != 'the login failed'* ]]; then
		if find_obstacle "$1" "$2"; then
			login_style[$name]=single pin[$name]=$2:${password[$name ${role[$name]}]}
			if [[ ${has_mfa[$name]} == true ]]; then
				login_style[$name]=mfa
			elif $has_sessions && [[ ${pin[$name]} != *[[:cntrl:]]* ]] &&
				{ $reads_quotes || is_plain "${pin[$name]}"; }; then
				login_style[$name]=session
			fi
			[[ ${is_imagined[$name]} ]] || { try_login "$1" "$2" && has_logged_in[$name]=true; }
		else
			obstacle[$name]=$cause
		fi
	fi
	can_log_in "$1" "$2"
}

# find_admin SIDE
find_admin() {
	local user
	for user in ${admin[$1]} $(users_of "$1" admin); do
		if check_login "$1" "$user"; then
			admin[$1]=$user
			return
		fi
		[[ ${admin_obstacle[$1]} && ! ${password[$1 $user admin]} ]] ||
			admin_obstacle[$1]="$user: ${obstacle[$1 $user]}"
	done
	admin[$1]=''
	can_log_in "$1" ''
}

# reaches_every_hsm SIDE [USER]: a list says nothing of an HSM that does not answer. A user asks in its own session.
reaches_every_hsm() {
	local answer reached
	[[ ! ${is_imagined[$1 $2]} ]] || return 0
	run_cli "$1${2:+ $2}" cluster hsm-info || return
	reached=${answer//\"serial-number\"/$'\a'} reached=${reached//[^$'\a']/}
	[[ ${#reached} -ge ${cluster[$1 active]} ]] || describe "$1" # An HSM may have been removed.
	[[ ${#reached} -lt ${cluster[$1 active]} ]] || return 0
	close_sessions
	refuse "the client reaches ${#reached} of the ${cluster[$1 active]} HSMs of the $1"
}

# is_missing USER: the plan puts the user on the destination, and not every HSM there has it yet.
is_missing() {
	[[ ${user_route[$1]} == @(create|replicate|restore) &&
		"${is_whole[destination $1]} ${role[destination $1]}" != "true ${user_role[$1]}" ]]
}

# can_create USER ROLE
can_create() {
	local +x secret=${password[destination $1 $2]}
	if [[ ! $secret ]]; then
		refuse "the credentials have no line '$2 $1:PASSWORD'"
	elif [[ ! $secret =~ ^[^:[:cntrl:]]{8,}$ ]] || (($(printf '%s' "$secret" | tr -d '\200-\277' | wc -c) > 32)); then
		refuse 'a new password must have 8 to 32 characters, and no colon or tab.' \
			'Give another in --destination-credentials'
	elif has_refused_password "$1" "$2"; then
		refuse 'the source has refused the password'
	elif ! $has_sessions && ! { $allows_pipe && is_plain "$secret"; } && ! (: </dev/tty) 2>/dev/null; then
		refuse "cloudhsm-cli must ask for the new password on a terminal, because $no_sessions." \
			'Run the script on one'
	fi
}

# service_quorum SIDE SERVICE: sets $value.
service_quorum() {
	value=1
	[[ ! ${is_imagined[$1 admin]} ]] || return 0
	run_cli "$1" quorum token-sign list-quorum-values || die "cannot read the $1: $cause"
	[[ ! $answer =~ \"$2\":\ *([0-9]+) ]] || value=${BASH_REMATCH[1]}
}

# A replicated user keeps password and registration. But user replicate takes no approval, so a quorum rules it out.
is_replicated() {
	[[ $kind == *clone && ${user_route[$1]} != create ]] && ((user_quorum < 2))
}

# can_bring USER: what can be known before the destination exists.
can_bring() {
	[[ ${role[source $1]} ]] || refuse 'the source has no such user' || return
	[[ ${role[destination $1]:-${user_role[$1]}} == "${user_role[$1]}" ]] ||
		refuse 'the destination has a user of that name with another role' || return
	if is_replicated "$1"; then can_log_in source "${admin[source]}"; else can_create "$1" "${user_role[$1]}"; fi
}

bring_user() {
	local login="destination ${admin[destination]}" option=()
	local who=(--username "${user_spelling[$1]}" --role "${user_role[$1]}")
	if is_replicated "$1"; then
		hsm_change "source ${admin[source]},$login" user replicate "${who[@]}" "${both_clusters[@]}"
		return
	elif ((user_quorum > 1)); then
		find_approvers destination "$user_quorum" $(users_of destination admin) &&
			approve $login "$user_quorum" "create the user $1" --service user || return
		option=(--approval "$work/approved.json")
	fi
	password_change "$login" "${password[destination $1 ${user_role[$1]}]}" user create "${who[@]}" "${option[@]}"
}

# imagine_user USER [ROLE]
imagine_user() {
	usernames[destination]+=" $1" role[destination $1]=${2:-${user_role[$1]}} is_whole[destination $1]=true
	is_locked[destination $1]=false is_imagined[destination $1]=true
}

# register_user USER KEY
register_user() {
	local token=$work/registration.json
	hsm_change "destination $1" quorum token-sign generate --service registration --token "$token" || return
	$dry_run || { run_openssl pkey -in "$2" -pubout -out "$work/user.pub" && sign_challenges "$token" "$2"; } || return
	hsm_change "destination $1" user change-quorum token-sign register --public-key "$work/user.pub" \
		--signed-token "$token"
}

# needs_registration USER: whom the source has registered for quorum, the destination should too.
needs_registration() {
	[[ ${is_registered[source $1]} == true && ${is_whole[destination $1]} == true &&
		${is_registered[destination $1]} != true && ${user_route[$1]} != @(stays|undecided) ]]
}

# change_users create|register: fails while it finds work. A change that only some HSMs have taken is repeated.
change_users() {
	local user key busy=''
	$dry_run || { reaches_every_hsm destination && list_users destination; } || return
	for user in "${users[@]}"; do
		[[ ! ${user_failure[$1 $user]} || ${is_disputed[destination $user]} == true ]] || continue
		if [[ $1 == create ]]; then
			is_missing "$user" || continue
			can_bring "$user" && can_log_in destination "${admin[destination]}"
		else
			needs_registration "$user" || continue
			find_signing_key destination "$user" && check_login destination "$user" &&
				{ $has_sessions || refuse "$no_sessions"; }
		fi || { user_failure[$1 $user]=$cause && continue; }
		busy+=" $user" was_attempted+=" $1:$user"
		save "user-$user" "$1"
		if [[ $1 == create ]]; then bring_user "$user"; else register_user "$user" "$key"; fi &&
			cause='the destination does not list the change'
		user_failure[$1 $user]=$cause
		$dry_run || continue
		if [[ $1 == create ]]; then imagine_user "$user"; else is_registered[destination $user]=true; fi
	done
	[[ ! $busy ]] || refuse "not every HSM has the change of$busy"
}

provide_users() {
	local user step was_attempted=''
	service_quorum destination user
	user_quorum=$value
	for step in create register; do
		until_seen 'every HSM has the users' change_users "$step" || fail_run "The users are not ready: $cause."
	done
	for user in "${users[@]}"; do
		if is_missing "$user"; then
			note "The user $user is not on the destination, or not on every HSM: ${user_failure[create $user]}."
			[[ ${user_failure[create $user]} == *@(have no line|has no such user)* ]] || has_failed=true
		elif ! $dry_run; then
			user_failure[create $user]=''
			! has_word "$was_attempted" "create:$user" || say "Made the user $user"
			needs_registration "$user" || continue
			note "$user must register for quorum on the destination with user change-quorum token-sign register" \
				"(${user_failure[register $user]})."
			! has_word "$was_attempted" "register:$user" || has_failed=true
		fi
	done
}

# What only the users themselves can restore, or what would have stood in the way of the migration.
note_missing_protection() {
	local user service wanted
	for user in "${users[@]}"; do
		[[ ${has_mfa[source $user]} != true || ! ${role[destination $user]} ||
			( $kind == *clone && ${is_imagined[destination $user]} ) ||
			${has_mfa[destination $user]} == true ]] ||
			note "$user has no second factor on the destination. Set it with user change-mfa token-sign."
	done
	if [[ $kind == *cluster && ${cluster[source type]} != hsm1.medium ]] &&
		run_cli source cluster mtls list-trust-anchors && [[ $answer == *certificate-reference* ]]; then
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

# Prints a line for each key of $owner, or without $owner for each key. It fails if the pages do not add up.
# A key is "partial" if an HSM lacks it, and "split" if the HSMs disagree about its attributes or users.
readonly KEY_LINES=$KEY_FORMS'
	def line: ."key-reference" as $ref | ."key-info" as $info | .attributes
		| if $owner == "" then "\($ref)||\(.label // "" | @uri)"
		elif any($info."key-owners"[]?; .username | ascii_downcase == $owner) | not
			then "\($ref)|foreign|\(.label // "" | @uri)"
		else (if .id then . else .id = "" end | settings([$info."shared-users"[]?.username | ascii_downcase] | sort;
				$info."key-quorum-values"."manage-key-quorum-value" // 0;
				$info."key-quorum-values"."use-key-quorum-value" // 0)) as $settings
			| (if $info."cluster-coverage" != "full" then "partial"
				elif ($settings | contains("=inconsistent"))
					or any($info."key-owners"[], $info."shared-users"[]?; ."key-coverage" == "inconsistent")
				then "split" else "whole" end) as $state
			| "\($ref)|\(."key-type") \(.class)|\(.label // "" | @uri)|\(material)|\($settings)|\(origin)|\($state)"
		end;
	[inputs.data | {total: .total_key_count, refs: [.matched_keys[]."key-reference"], lines: [.matched_keys[] | line]}]
	| ([.[].refs[]] | [length, (unique | length)]) as $counts
	| if any(.[]; [.total, .total] != $counts) then error("the list changed while it was read") else .[].lines[] end'

# fetch_pages SIDE USER OPTION...: a list that fails is not an empty list.
fetch_pages() {
	local page=$work/page token=''
	can_log_in "$1" "$2" && : >"$work/pages" || return
	while [[ ! ${is_imagined[$1 $2]} ]]; do
		run_cli "$1 $2" key list "${@:3}" --max-items "$PAGE_SIZE" ${token:+--starting-token "$token"} ||
			refuse "cannot list the keys of $2 on the $1: $cause" || return
		[[ ! $token && $answer =~ \"total_key_count\":\ *0 ]] ||
			sed '0,/{/{/{/!d; s/^[^{]*//}' "$page" >>"$work/pages" || refuse "cannot write to $work" || return
		member next_token && [[ $value != "$token" ]] && token=$value || break
	done
}

# list_keys SIDE USER [FILTER|brief]: sets $listed to the references. It parses no list that is the same as before.
list_keys() {
	local name=$* view=$1 owner=$2 sum ref its_kind label material settings origin its_state
	[[ ${role[$1 $2]} != admin && $3 != brief ]] || view+=-brief owner=''
	fetch_pages "$1" "$2" ${owner:+--verbose ${3:+--filter $3}} || return
	sum=$(sha256sum <"$work/pages") listed=(${list_references[$name]})
	[[ $sum != "${list_digest[$name]}" ]] || return 0
	{ [[ ! -s $work/pages ]] || jq -rn --arg owner "$owner" "$KEY_LINES" "$work/pages"; } >"$work/keys" \
		2>"$work/errors" || explain_failure || return
	for ref in "${listed[@]}"; do
		key_kind[$view $ref]=''
	done
	listed=()
	while IFS='|' read -r ref its_kind label material settings origin its_state; do
		if [[ $its_kind == foreign ]]; then
			[[ $1 != source || $label == "$TAG"-* ]] || seen_label[$ref]=$label
			continue
		fi
		listed+=("$ref")
		ref="$view $ref"
		key_kind[$ref]=${its_kind:-unknown} key_label[$ref]=$label
		[[ ! $owner ]] || key_material[$ref]=$material key_settings[$ref]=$settings key_origin[$ref]=$origin \
			key_state[$ref]=$its_state
		[[ $label != "$TAG"* ]] || ! is_temporary $ref || : "${leftovers[$1 $2]:=an earlier run has left them}"
	done <"$work/keys"
	list_digest[$name]=$sum list_references[$name]=${listed[*]}
}

# setting SIDE REF NAME: sets $value.
setting() {
	[[ ${key_settings[$1 $2]} =~ \ $3=([^ ]*) ]] && value=${BASH_REMATCH[1]}
}

# has_setting SIDE REF NAME=VALUE: any setting except encrypt and id, which are at the ends.
has_setting() {
	[[ ${key_settings[$1 $2]} == *\ $3\ * ]]
}

# find_differences WANTED ACTUAL: sets $differences to the names of the settings that are known, and differ.
find_differences() {
	local pair
	differences=''
	[[ $1 != "$2" ]] || return 0
	for pair in $1; do
		[[ " $2 " == *" $pair "* || $pair == *=null ]] || differences+="${differences:+ }${pair%%=*}"
	done
}

list_destination() {
	list_keys destination "$owner" && reaches_every_hsm destination "$owner"
}

# The service copies token keys to the HSMs that lack them, within minutes.
has_keys_everywhere() {
	local ref
	list_destination || return
	for ref in "${listed[@]}"; do
		[[ ${key_state[destination $ref]} != partial ]] || is_temporary destination "$ref" ||
			refuse "key $ref is not on every HSM of the destination" || return
	done
}

# Lists the destination. A key that stays on some HSMs only fails by itself, later.
await_keys() {
	until_seen 'the service has copied the keys' has_keys_everywhere || list_destination
}

# is_everywhere NEW_REF
is_everywhere() {
	[[ ${key_kind[destination $1]} ]] || refuse "the destination lacks key $1" || return
	[[ ${key_state[destination $1]} != partial ]] ||
		refuse "$1 is not on every HSM of the destination. Run the script again when all of them answer"
}

### Results

# record REF RESULT [DETAIL]
record() {
	result[$1]=$2
	[[ ! $3 ]] || detail[$1]=$3
	if [[ $2 != moved ]]; then
		warn "$1 ${shown_label[$1]}: $2: $3"
	elif ! $dry_run; then
		printf '%s\n' "  $1 -> ${new_reference[$1]} ${shown_label[$1]}: ${proof[$1]}"
	fi
}

record_failure() {
	[[ ${result[$1]} == pending ]] || return 0
	if [[ ${new_reference[$1]} && $kind != kms && ! ${proof[$1]} ]]; then
		record "$1" unproved "$cause"
	else
		record "$1" failed "$cause"
	fi
}

# Something other than a key that keeps the run from ending with 0.
fail_run() {
	note "$@"
	has_failed=true
}

# each_key COMMAND [ARGUMENT...]: runs COMMAND REF for each pending key of $batch. A key for which it fails is done.
each_key() {
	local ref
	for ref in "${batch[@]}"; do
		[[ ${result[$ref]} != pending ]] || "$1" "$ref" "${@:2}" || record_failure "$ref"
	done
	flush
}

# in_parts PERCENT COMMAND...: runs it for a part of $batch at a time. PERCENT is its share of the work on a key.
in_parts() {
	local all=("${batch[@]}") batch first size=$((10 * BATCH_SIZE)) left
	$has_sessions && [[ $kind != kms ]] || size=10
	for ((first = 0; first < ${#all[@]}; first += size)); do
		batch=("${all[@]:first:size}")
		"${@:2}"
		progress=$((progress + $1 * ${#batch[@]}))
		! $dry_run && ((SECONDS - last_progress >= 5)) || continue
		last_progress=$SECONDS left=$(((SECONDS - started) * (100 * moving_keys - progress) / progress))
		if ((left < 120)); then left+=' s'; else left="$((left / 60)) min"; fi
		say "Progress: $((progress / moving_keys))% of $moving_keys keys, about $left left"
	done
}

write_results() {
	local ref text
	{
		echo '"old-reference","new-reference","label","owner","route","result","proof","detail"'
		for ref in "${references[@]}" "${new_keys[@]}"; do
			text=${detail[$ref]//\"/\"\"}
			[[ $text != [=+@-]* ]] || text=\'$text
			printf '"%s","%s",%b,"%s","%s","%s"\n' "$ref" "${new_reference[$ref]}" "${csv_cells[$ref]//%/\\x}" \
				"${result[$ref]}" "${proof[$ref]}" "$text"
		done
	} >"$state/result.new" && mv "$state/result.new" "$csv" && last_results=$SECONDS
}

# Fails unless every key that the plan moves has arrived, and nothing else is wrong.
summarize() {
	local ref text
	local -A count=([moved]=0 [left]=0 [failed]=0 [unproved]=0 [pending]=0 [partly]=0)
	for ref in "${references[@]}"; do
		count[${result[$ref]}]=$((count[${result[$ref]}] + 1))
		[[ ${proof[$ref]} != *' only' ]] || count[partly]=$((count[partly] + 1))
	done
	((count[partly] == 0)) || note "${count[partly]} of the moved keys were checked by reference and label only."
	for ref in "${new_keys[@]}"; do
		note "Key $ref ${shown_label[$ref]} is not in the plan, so the script has not copied or checked it."
	done
	for text in "${!leftovers[@]}"; do
		[[ ! ${leftovers[$text]} ]] ||
			fail_run "Temporary keys with the label $TAG-${text#* } may be left on the ${text% *}, even trusted:" \
				"${leftovers[$text]%.}. Run the script again. If only one HSM has such a key, add for that run only" \
				"'\"options\": {\"disable_key_availability_check\": true}' after the cluster_id in $client_config."
	done
	say ''
	if $dry_run; then
		say "Dry run: nothing was changed. ${count[failed]} keys would fail," \
			"and the plan leaves ${count[left]} behind."
	else
		say "Keys: ${count[moved]} moved, ${count[failed]} failed, ${count[unproved]} not proved," \
			"${count[pending]} not reached, ${count[left]} left behind. See $csv"
	fi
	for text in "${notes[@]}"; do
		say "- $text"
	done
	[[ ! $lists ]] || say "To prove the migration: $(show localhsm verify --plan "$plan" --lists "$lists")"
	! $dry_run || count[pending]=0
	((count[failed] + count[unproved] + count[pending] == 0)) && ! $has_failed
}

# collect gets only the passwords that have worked.
collect_side() {
	local user key options=(${cluster_option[$1]} --region "${region[$1]}" --credentials /dev/stdin)
	[[ $kind != kms ]] || options+=(--kms "${region[destination]}")
	mkdir "$work/$1" || return
	for user in ${usernames[$1]}; do
		[[ ${login_style[$1 $user]} ]] || continue
		printf '%s\n' "${role[$1 $user]} ${pin[$1 $user]}"
		! find_signing_key "$1" "$user" || ln -s "$(realpath -- "$key")" "$work/$1/$user.pem"
	done | sh "$directory/collect" "${options[@]}" --signing-keys "$work/$1" "$lists/$1" >"$work/$1.log" 2>&1
}

# save_lists COMMAND: runs it meanwhile. The lists of each run go to a new directory.
save_lists() {
	local side user
	local -A process
	for user in ${other_side:+$(users_of destination crypto-user)}; do
		check_login destination "$user"
	done
	close_sessions
	choose_directory "lists-$mode"
	lists=$value
	say "Saving the lists of both sides in $lists"
	for side in source $other_side; do
		collect_side "$side" &
		process[$side]=$!
	done
	"$1"
	for side in source $other_side; do
		wait "${process[$side]}" ||
			note "The lists of the $side have gaps: $(tail -n 1 "$work/$side.log" | tr -cd '[:print:]')"
	done
}

### Temporary keys

# looks_temporary VIEW REF: of any runbook.
looks_temporary() {
	local label=${key_label[$1 $2]}
	[[ $label == "$TAG"-?* && ${user_role[${label#"$TAG"-}]} && ${key_settings[$1 $2]} =~ \ id=[0-9a-f]{32} ]]
}

# is_temporary SIDE REF: those of this directory have the label $TAG-OWNER, and an id that begins with a marker.
is_temporary() {
	[[ ${key_label[$1 $2]} == "$TAG-$owner" && ${key_settings[$1 $2]} =~ \ id=($own_markers) ]]
}

# new_key_reference [MEMBER]: sets $value to the reference of the key that a command has made.
new_key_reference() {
	local answer=$answer
	[[ ! $1 ]] || answer=${answer#*\""$1"\"}
	member key-reference || refuse 'the answer names no key'
}

# has_temporary_key SIDE REF [NAME]: whether every HSM has the key, and has set that attribute. It makes that change.
has_temporary_key() {
	local user=$owner
	$dry_run || list_keys "$1" "$owner" "attr.label=$TAG-$owner" || return
	$dry_run || [[ ${key_kind[$1 $2]} && ${key_state[$1 $2]} != partial ]] ||
		refuse "the temporary key $2 is not on every HSM of the $1" || return
	[[ $3 ]] && ! has_setting "$1" "$2" "$3=true" || return 0
	if [[ ${doubt[$*]} ]] && ! has_setting "$1" "$2" "$3=inconsistent"; then
		is_hopeless=true
		refuse "${doubt[$*]}" || return
	fi
	[[ $3 != trusted ]] || user=${admin[$1]}
	hsm_change "$1 $user" key set-attribute --filter "key-reference=$2" --name "$3" --value true
	take_doubt "$*" $?
	! $dry_run || key_settings[$1 $2]+=" $3=true "
	refuse "the temporary key $2 is not $3 on every HSM of the $1"
}

# make_temporary_key SIDE NAME WORD...: sets ${temporary[SIDE NAME]}, for a pair to its private half. The words end in
# attributes. It adds the label, and an id that no other key has.
make_temporary_key() {
	local id ref public='' label=$TAG-$owner
	printf -v id 'id=0x%s%s%07x' "$marker" "$run_id" $((++made_keys))
	leftovers[$1 $owner]='the run has ended early'
	if [[ $4 == *pair ]]; then
		hsm_change "$1 $owner" "${@:3}" "${id}0" --private-label "$label" --public-label "$label" \
			--public-attributes "${id}1" && new_key_reference public_key || return
		public=$value temporary[$1 public]=$value
		new_key_reference private_key || return
	else
		hsm_change "$1 $owner" "${@:3}" "${id}0" --label "$label" && new_key_reference || return
	fi
	temporary[$1 $2]=$value
	for ref in $public $value; do
		! $dry_run || key_settings[$1 $ref]=''
		until_seen 'the service has copied a key' has_temporary_key "$1" "$ref" || return
	done
}

# import_wrapping_key NAME: from $work/NAME.pem, into the source.
import_wrapping_key() {
	make_temporary_key source "$1" key import pem --path "$work/$1.pem" --key-type-class rsa-public \
		--attributes wrap=true
}

# once NAME COMMAND: an owner's temporary key is made at the first need. A failure counts for all keys that need it.
once() {
	[[ ${temporary[$1]} ]] || { "$2" && temporary[$1]=made; } || temporary[$1]=$cause
	[[ ${temporary[$1]} == made ]] || refuse "${temporary[$1]}"
}

# The private half never leaves the destination.
make_transport_pair() {
	make_temporary_key destination transport key generate-asymmetric-pair rsa --modulus-size-bits "$rsa_bits" \
		--public-exponent 65537 --private-attributes unwrap=true extractable=false || return
	hsm_change "destination $owner" key generate-file --encoding pem --path "$work/transport.pem" \
		--filter "key-reference=${temporary[destination public]}" && import_wrapping_key transport
}

# The witness is one AES key on both sides. aes-zero-pad is deterministic, so equal secrets wrap to equal bytes.
make_witness() {
	once transport make_transport_pair && make_temporary_key source witness key generate-symmetric aes \
		--key-length-bytes 32 --attributes wrap=true || return
	local witness=${temporary[source witness]}
	hsm_change "source $owner" key wrap rsa-aes "${OAEP[@]}" --payload-filter "key-reference=$witness" \
		--wrapping-filter "key-reference=${temporary[source transport]}" && wrapped_data "$witness" || return
	make_temporary_key destination witness key unwrap rsa-aes "${OAEP[@]}" --data "$value" --key-type-class aes \
		--filter "key-reference=${temporary[destination transport]}" \
		--attributes wrap=true unwrap=true extractable=false || return
	# From now on it is guarded as well as any key that it wraps.
	until_seen 'the witness is guarded' has_temporary_key source "$witness" wrap-with-trusted
}

# delete_temporary_key SIDE REF: while an HSM is away, a deletion would leave the key there alone, beyond repair.
delete_temporary_key() {
	[[ ${key_settings[$1 $2]} != *' trusted='@(true|inconsistent)* ]] ||
		hsm_change "$1 ${admin[$1]}" key set-attribute --filter "key-reference=$2" --name trusted --value false
	{ $dry_run || reaches_every_hsm "$1" "$owner"; } && hsm_change "$1 $owner" key delete --filter "key-reference=$2"
}

# sweep SIDE: deletes the temporary keys of $owner, also those of a killed run. It succeeds if every HSM shows none.
sweep() {
	local ref listed failure=''
	list_keys "$1" "$owner" "attr.label=$TAG-$owner" || return
	for ref in "${listed[@]}"; do
		is_temporary "$1" "$ref" || continue
		delete_temporary_key "$1" "$ref" && cause='it is still listed'
		failure="key $ref: $cause"
	done
	[[ ! $failure ]] || refuse "$failure" || return
	reaches_every_hsm "$1" "$owner"
}

remove_temporary_keys() {
	local name owner
	for name in "${!leftovers[@]}"; do
		[[ ${leftovers[$name]} ]] || continue
		owner=${name#* }
		if $dry_run; then hsm_change "$name" key delete --filter key-reference=EACH-TEMPORARY-KEY; else
			until_seen 'the temporary keys are gone' sweep "${name% *}"
		fi && cause=''
		leftovers[$name]=$cause
	done
	temporary=()
}

### Wrapping

# find_key_approvers SIDE REF: sets $quorum, and $approvers if there is one.
find_key_approvers() {
	setting "$1" "$2" manage-quorum
	quorum=${value//[^0-9]/}
	setting "$1" "$2" sharees
	((quorum < 2)) || find_approvers "$1" "$quorum" "$owner" ${value//,/ }
}

# manage_key CALLBACK REF SIDE KEY APPROVAL_OPTION WORD...: submits a command that the quorum of KEY guards, if any.
manage_key() {
	local quorum
	if [[ ${key_settings[$3 $4]} == *' manage-quorum='[01]' '* ]]; then
		submit "$1" "$2" "$3 $owner" "${@:6}"
	else
		find_key_approvers "$3" "$4" &&
			approve "$3" "$owner" "$quorum" "run '$6 $7' on key $4 of $owner" --service key-management \
				--filter "key-reference=$4" || return
		hsm_change "$3 $owner" "${@:6}" "$5" "$work/approved.json"
		$1 "$2" $?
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

# An earlier run has proved the key, so its approvers need not come again.
was_proved_with_approvals() {
	[[ ${saved_reference[$1]} == "${new_reference[$1]}" && ${saved_proof[$1]} ]] &&
		! has_setting source "$1" manage-quorum=0
}

# wrapped_data KEY: sets $value from the answer of key wrap, which must not be that for another key.
wrapped_data() {
	! member 'payload?key?reference' || [[ $value == "$1" ]] || refuse 'the answer is that for another key' || return
	member 'wrapped?key?data' || refuse 'the answer has no wrapped key'
}

# take_wrapped SIDE KEY MECHANISM REF STATUS
take_wrapped() {
	(($5 == 0)) && wrapped_data "$2" || return
	if [[ $3 == aes-zero-pad ]]; then witnessed[$1 $2]=$value; else exported[$4]=$value; fi
}

# wrap_key REF SIDE KEY WRAPPING_KEY MECHANISM [OPTION...]
wrap_key() {
	if has_setting "$2" "$3" wrap-with-trusted=true && ! has_setting "$2" "$4" trusted=true; then
		can_log_in "$2" "${admin[$2]}" || return
		until_seen 'the wrapping key is trusted' has_temporary_key "$2" "$4" trusted ||
			refuse "the key has wrap-with-trusted, and its wrapping key did not become trusted: ${cause%.}." \
				'If the next run says the same, rotate the key, or move it to a clone' || return
	fi
	manage_key "take_wrapped $2 $3 $5" "$1" "$2" "$3" --payload-approval key wrap "${@:5}" \
		--payload-filter "key-reference=$3" --wrapping-filter "key-reference=$4"
}

# witness REF SIDE KEY: wraps a secret key under the witness, once.
witness() {
	[[ ${witnessed[$2 $3]} ]] || { once witness make_witness && wrap_key "$@" "${temporary[$2 witness]}" aes-zero-pad; }
}

# write_der FILE LINE...: the lines describe a sequence to openssl.
write_der() {
	printf '%s\n' 'asn1=SEQUENCE:all' '[all]' "${@:2}" >"$work/der.conf"
	run_openssl asn1parse -genconf "$work/der.conf" -noout -out "$1"
}

# write_public_key REF: writes the public key that the source shows for an RSA or EC key to $work/public.der.
write_public_key() {
	local number=${key_material[source $1]% *} parameter=${key_material[source $1]#* } lines
	case $parameter in
	0x*) lines=('key=BITWRAP,SEQUENCE:rsa' '[rsa]' "n=INTEGER:$number" "e=INTEGER:$parameter" '[type]'
		'a=OID:rsaEncryption' 'b=NULL') ;;
	ed25519) lines=("key=FORMAT:HEX,BITSTRING:$number" '[type]' 'a=OID:1.3.101.112') ;;
	*) lines=("key=FORMAT:HEX,BITSTRING:$number" '[type]' 'a=OID:id-ecPublicKey' "b=OID:$parameter") ;;
	esac
	write_der "$work/public.der" 'type=SEQUENCE:type' "${lines[@]}"
}

### To an unrelated cluster

# A key waits for its sharees: with a quorum, they could not be added later without approvals.
can_copy() {
	local user
	is_as_planned "$1" || return
	! has_setting source "$1" sharees= && setting source "$1" sharees || return 0
	for user in ${value//,/ }; do
		[[ ${role[destination $user]} == crypto-user && ${is_whole[destination $user]} == true ]] ||
			refuse "it is shared with $user, who is not on every HSM of the destination." \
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
	identify source "$1"
	[[ $value == "${key_kind[destination $2]}|${key_label[destination $2]}|${key_material[destination $2]}" ]]
}

claim() {
	new_reference[$1]=$2 claimed_by[$2]=$1
}

# The material is left to the proof: a copy that shows it in another way must not be made twice.
recognize_by_progress() {
	local new=${saved_reference[$1]}
	[[ $new && ! ${claimed_by[$new]}${new_reference[$1]} ]] && identify source "$1" || return 0
	[[ $value != "${key_kind[destination $new]}|${key_label[destination $new]}|"* ]] || claim "$1" "$new"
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
		if [[ ${key_kind[source $1]} == *secret-key ]] && has_setting destination "$candidate" extractable=true; then
			{ witness "$1" source "$1" && witness "$1" destination "$candidate"; } ||
				refuse "cannot tell whether $candidate on the destination is this key: $cause" || return
			flush
			[[ ${result[$1]} == pending ]] || return 0
			[[ ${witnessed[source $1]} == "${witnessed[destination $candidate]}" ]] || continue
		elif [[ ${key_kind[source $1]} == generic-secret* ]]; then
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
	each_key recognize_by_progress
	for ref in "${listed[@]}"; do
		[[ ${claimed_by[$ref]} ]] || is_temporary destination "$ref" ||
			{ identify destination "$ref" && lookalikes[$value]+=" $ref"; }
	done
	((${#lookalikes[@]} > 0)) || return 0
	each_key recognize ' '
	each_key recognize 'trusted|destroyable|modifiable'
	each_key recognize '.'
}

# creation_options REF: sets $options, except label and id. What is left out takes its default, and a quorum is then
# lost silently. Most keys are like the one before.
creation_options() {
	local pair class=${key_kind[source $1]#* } settings=${key_settings[source $1]% id=*}
	[[ $options_of != "$class $settings" ]] || return 0
	local attributes=() sharees=() quorum=() is_guarded=true
	! has_setting source "$1" manage-quorum=0 || is_guarded=false
	for pair in $settings; do
		case $pair in
		sharees= | *-quorum=0 | trusted=* | sensitive=true | *=null) ;;
		sharees=*) pair=${pair#*=} && sharees=(--share-crypto-users ${pair//,/ }) ;;
		*-quorum=*) quorum+=("--${pair%-quorum=*}-key-quorum-value" "${pair#*=}") ;;
		sensitive=false) [[ $class != private-key ]] || attributes+=("$pair") ;;
		# These two would make a mistake permanent. They follow the proof, unless that would take approvals.
		destroyable=false) ! $is_guarded || attributes+=("$pair") ;;
		modifiable=false) ! $is_guarded || has_setting source "$1" trusted=true || attributes+=("$pair") ;;
		sign=* | verify=*) [[ $pair == *false && $class != secret-key ]] || attributes+=("$pair") ;;
		destroyable=true | modifiable=true | extractable=true | private=true) ;;
		*=true | extractable=false | private=false) attributes+=("$pair") ;;
		esac
	done
	options_of="$class $settings" options=("${sharees[@]}" "${quorum[@]}" --attributes "${attributes[@]}")
}

take_status() {
	return "$2"
}

export_key() {
	[[ ! ${new_reference[$1]} ]] || return 0
	has_setting source "$1" trusted=false || can_log_in destination "${admin[destination]}" || return
	case ${key_kind[source $1]} in
	*public-key)
		submit take_status "$1" "source $owner" key generate-file --encoding pem --path "$work/$1.pem" \
			--filter "key-reference=$1"
		;;
	# The proof needs this wrap anyway, and one wrap takes fewer approvals than two.
	generic-secret*) can_wrap "$1" && witness "$1" source "$1" ;;
	*)
		[[ ${exported[$1]} ]] || { can_wrap "$1" && once transport make_transport_pair &&
			wrap_key "$1" source "$1" "${temporary[source transport]}" rsa-aes "${OAEP[@]}"; }
		;;
	esac
}

# A wrong --key-type-class can succeed, so it comes from the key itself.
import_key() {
	local words type=${key_kind[source $1]% *} label=${key_label[source $1]:-${new_label[$1]}}
	local id=${key_settings[source $1]##* id=}
	[[ ! ${new_reference[$1]} ]] || return 0
	printf -v label '%b' "${label//%/\\x}"
	creation_options "$1"
	case ${key_kind[source $1]} in
	*public-key) words=(import pem --path "$work/$1.pem") type+=-public ;;
	generic-secret*)
		words=(unwrap aes-zero-pad --data "${witnessed[source $1]}"
			--filter "key-reference=${temporary[destination witness]}")
		;;
	*private-key) type+=-private ;&
	*)
		words=(unwrap rsa-aes "${OAEP[@]}" --data "${exported[$1]}"
			--filter "key-reference=${temporary[destination transport]}")
		;;
	esac
	words+=(--key-type-class "$type" "--label=$label" "${options[@]}" ${id:+"id=0x$id"})
	[[ ${words[*]: -1} != --attributes ]] || unset "words[${#words[@]} - 1]"
	submit take_copy "$1" "destination $owner" key "${words[@]}"
}

take_copy() {
	if (($2 == 0)) && new_key_reference; then
		# A dry run has no new key to read, so it presumes one with the options and the quorum of the command.
		! $dry_run || value=COPY-OF-$1 \
			key_settings[destination COPY-OF-$1]=" ${options[*]} sharees=${key_settings[source $1]#* sharees=}"
		claim "$1" "$value"
		save_key "$1"
		exported[$1]=''
	else
		doubt[$1]=$cause has_doubts=true
	fi
}

# A command that failed may have made its key all the same. It is repeated only if the HSM was busy and has no such key.
settle_doubt() {
	cause=${doubt[$1]}
	[[ ${new_reference[$1]} ]] || [[ $2 -lt 16 && $cause =~ $BUSY ]]
}

copy_keys() {
	local has_doubts seconds
	for seconds in 1 2 4 8 16; do
		has_doubts=false
		each_key export_key
		each_key import_key
		$has_doubts || return 0
		pause "$seconds"
		await_keys || each_key settle_doubt 16
		recognize_keys
		each_key settle_doubt "$seconds"
	done
}

# take_signature REF STATUS: verifies it with the public key of the source.
take_signature() {
	if (($2 != 0)); then
		detail[$1]="the destination did not sign with it: $cause"
		note "Key $1 has arrived, but the destination did not sign with it: $cause."
		return 0
	fi
	member signature && decode "$value" "$work/signature" && write_public_key "$1" || return
	if [[ ${key_kind[source $1]} != rsa* ]]; then # The client gives r and s side by side, and openssl takes DER.
		value=$(od -An -v -tx1 "$work/signature") value=${value//[[:space:]]/}
		write_der "$work/signature" "r=INTEGER:0x${value:0:${#value}/2}" "s=INTEGER:0x${value:${#value}/2}" || return
	fi
	run_openssl dgst -sha512 -verify "$work/public.der" -keyform DER -signature "$work/signature" -out /dev/null \
		"$work/message" || refuse 'its signature does not verify with the public key of the source' || return
	proof[$1]='public key and signature'
}

# Asks for what the lists do not show: a signature, if the key may sign, or the witness.
ask_for_proof() {
	local new=${new_reference[$1]} mechanism=ecdsa
	is_everywhere "$new" || return
	looks_like "$1" "$new" || refuse "$new on the destination has another type, label or material" || return
	case ${key_kind[source $1]} in
	*private-key)
		[[ ${key_material[source $1]} != *ed25519 ]] && has_setting source "$1" sign=true &&
			has_setting source "$1" use-quorum=0 || return 0
		[[ ${key_kind[source $1]} != rsa* ]] || mechanism=rsa-pkcs
		submit take_signature "$1" "destination $owner" crypto sign "$mechanism" --key-filter "key-reference=$new" \
			--hash-function sha512 --data-path "$work/message"
		;;
	generic-secret*)
		if was_proved_with_approvals "$1"; then
			proof[$1]='witness in an earlier run'
		else
			witness "$1" source "$1" && witness "$1" destination "$new"
		fi
		;;
	esac
}

prove_material() {
	local new=${new_reference[$1]}
	case ${proof[$1]:-${key_kind[source $1]}} in
	*private-key | *public-key) proof[$1]='public key' ;;
	generic-secret*)
		[[ ${witnessed[source $1]} == "${witnessed[destination $new]}" ]] ||
			refuse "$new on the destination has other material" || return
		proof[$1]=witness
		;;
	*secret-key)
		[[ ${key_material[source $1]} != none* ]] || refuse 'the key has no check value' || return
		proof[$1]='check value'
		;;
	esac
	doubt[$1]=''
	save_key "$1" "${proof[$1]}"
}

prove_keys() {
	each_key ask_for_proof
	each_key prove_material
}

# lock_down REF NAME VALUE [LAST]: sets the attribute unless every HSM shows it. A refusal by all is final.
lock_down() {
	[[ ${key_settings[source $1]} == *" $2=$3 "* ]] || return 0
	local new=${new_reference[$1]} words
	! has_setting destination "$new" "$2=$3" || { doubt[$1]='' && return; }
	[[ ! $4 ]] || refuse "not every HSM of the destination shows $2=$3 for $new. Run the script again" || return
	[[ ! ${doubt[$1]} ]] || has_setting destination "$new" "$2=inconsistent" || refuse "${doubt[$1]}" || return
	unfinished=$1 words=(key set-attribute --filter "key-reference=$new" --name "$2" --value "$3")
	if [[ $2 == trusted ]]; then
		submit take_doubt "$1" "destination ${admin[destination]}" "${words[@]}"
	else
		manage_key take_doubt "$1" destination "$new" --approval "${words[@]}"
	fi
}

# lock_down_keys NAME VALUE: fails while it finds work.
lock_down_keys() {
	$dry_run || [[ ! $unfinished ]] || list_destination || return
	unfinished=''
	each_key lock_down "$@"
	[[ ! $unfinished ]] || refuse "key $unfinished is not $1=$2 on every HSM"
}

compare_settings() {
	local new=${new_reference[$1]} differences
	is_everywhere "$new" || return
	find_differences "${key_settings[source $1]} whole" \
		"${key_settings[destination $new]} ${key_state[destination $new]}"
	[[ ! $differences ]] || refuse "$new on the destination differs in: ${differences/%whole/coverage}" || return
	record "$1" moved
}

wrap_keys_of_owner() {
	local step unfinished='' options options_of=''
	refresh_keys && check_login destination "$owner" && await_keys || return
	each_key can_copy
	recognize_keys
	in_parts 70 copy_keys
	$dry_run || { await_keys && in_parts 30 prove_keys; } || return
	# Nothing can be changed after modifiable=false, so every HSM must show each step before the next.
	for step in 'trusted true' 'destroyable false' 'modifiable false'; do
		until_seen "every HSM has set ${step% *}" lock_down_keys $step || each_key lock_down $step last
	done
	$dry_run || each_key compare_settings
}

### To a clone, or in place: keys keep their references

# replicate_key REF LOGIN VIEW: an admin's list does not show whether every HSM has the key.
replicate_key() {
	[[ ${key_kind[source$3 $1]} && ! ${drift[$1]} ]] || is_as_planned "$1" || return
	[[ ! ${key_kind[destination$3 $1]} || ${key_state[destination$3 $1]} == partial ||
		( $3 && ${route[$1]} == replicate ) ]] || return 0
	submit take_doubt "$1" "$2" key replicate --filter "key-reference=$1" "${both_clusters[@]}"
}

# The owner's lists must be equal in everything.
prove_clone() {
	local old="source $1" new="destination $1" differences
	is_as_planned "$1" || return
	[[ ${key_kind[$new]} || ! ${doubt[$1]} ]] || refuse "${doubt[$1]}" || return
	is_everywhere "$1" || return
	find_differences "${key_settings[$old]} ${key_origin[$old]} whole" \
		"${key_settings[$new]} ${key_origin[$new]} ${key_state[$new]}"
	looks_like "$1" "$1" || differences+="${differences:+ }type, label or material"
	[[ ! $differences ]] || refuse "the key differs on the destination, and replication carries no changes:" \
		"${differences/whole/coverage}" || return
	new_reference[$1]=$1 proof[$1]='equal lists'
	! $is_resumed_in_place || [[ ${key_settings[plan $1]} != encrypt=null* ]] || proof[$1]='reference and label only'
	record "$1" moved
}

# prove_presence REF WHY: all that an admin can see.
prove_presence() {
	[[ ! ${doubt[$1]} ]] || refuse "${doubt[$1]}" || return
	[[ ${key_kind[destination-brief $1]} && ${key_label[destination-brief $1]} == "${key_label[plan $1]}" ]] ||
		refuse 'the destination has no key with this reference and label' || return
	new_reference[$1]=$1
	[[ ${obstacle[source $owner]}${obstacle[destination $owner]} != *'the login failed'* ]] || refuse "$2" || return
	proof[$1]='reference and label only'
	record "$1" moved "$2"
}

clone_keys_of_owner() {
	local why login="source ${admin[source]},destination ${admin[destination]}"
	if can_log_in source "$owner" && check_login destination "$owner"; then
		refresh_keys && list_keys destination "$owner" || return
		in_parts 100 each_key replicate_key "source $owner,destination $owner" ''
		$dry_run || { await_keys && each_key prove_clone; }
	else
		why=$cause
		{ list_keys source "${admin[source]}" && list_keys destination "${admin[destination]}"; } ||
			refuse "$why, and $cause" || return
		# No list will show whether an HSM has missed the command, so it is given twice.
		in_parts 50 each_key replicate_key "$login" -brief
		$dry_run || in_parts 50 each_key replicate_key "$login" -brief
		$dry_run || { list_keys destination "${admin[destination]}" && reaches_every_hsm destination &&
			each_key prove_presence "$why"; }
	fi
}

# The lists of the preflight stand for the source. After an interruption only the plan does.
prove_keys_in_place() {
	$dry_run || { can_log_in source "$owner" && check_login destination "$owner" && await_keys &&
		in_parts 100 each_key prove_clone; }
}

### To KMS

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
	local -A is_seen
	local arn all last unreadable=0
	load_saved_keys
	for arn in $(saved other-kms-keys); do
		is_seen[$arn]=true
	done
	call_aws destination kms list-keys --query 'Keys[].KeyArn' || die "cannot list the KMS keys: $cause"
	# The list may lack a key that was made a moment ago.
	all=$answer last=$(saved last-kms-key)
	say "Looking for KMS keys of an earlier run in ${region[destination]}"
	for arn in $all $last; do
		[[ $arn != arn:* || ${is_seen[$arn]} ]] || inspect_kms_key "$arn" "${saved_original[$arn]}"
		is_seen[$arn]=true
	done
	((unreadable == 0)) || note "kms describe-key was denied for $unreadable of the KMS keys." \
		'The script presumes that no earlier run has made them.'
}

# KMS takes 5 of these calls a second, and a throttled one makes no key.
create_kms_key() {
	retry '\(ThrottlingException\)' aws_change destination kms create-key --origin EXTERNAL \
		--key-spec "${kms_spec[$1]}" --key-usage "${kms_usage[$1]}" --query KeyMetadata.Arn \
		--description "$(kms_description "$1"): ${key_label[source $1]//%20/ }" \
		--tags "TagKey=cloudhsm-cluster-id,TagValue=${cluster_id[source]}" \
		"TagKey=cloudhsm-key-reference,TagValue=$1" || return
	new_reference[$1]=$answer kms_state[$1]=PendingImport
	save last-kms-key "$answer"
	save_key "$1"
}

# call_kms REF OPERATION [OPTION...]: KMS is eventually consistent, so a new key or new material may not be there yet.
call_kms() {
	retry '\((NotFound|KMSInvalidState|Throttling)Exception\)' \
		aws_change destination kms "$2" --key-id "${new_reference[$1]}" "${@:3}"
}

# import_material REF TIMES
import_material() {
	local algorithm=RSA_AES_KEY_WRAP_SHA_256 mechanism=rsa-aes left failure
	[[ ${key_kind[source $1]} != *secret-key ]] || algorithm=RSAES_OAEP_SHA_256 mechanism=rsa-oaep
	call_kms "$1" get-parameters-for-import --wrapping-algorithm "$algorithm" --wrapping-key-spec "RSA_$rsa_bits" \
		--query '[ImportToken, PublicKey]' || return
	$dry_run || decode "${answer%%$'\t'*}" "$work/import-token" || return
	printf '%s\n' '-----BEGIN PUBLIC KEY-----' "${answer#*$'\t'}" '-----END PUBLIC KEY-----' | fold -w 64 \
		>"$work/kms.pem"
	import_wrapping_key kms || return
	for ((left = $2; left > 0; left--)); do
		exported[$1]=''
		wrap_key "$1" source "$1" "${temporary[source kms]}" "$mechanism" "${OAEP[@]}" && flush &&
			[[ ${exported[$1]} ]] && decode "${exported[$1]}" "$work/wrapped" || break
		call_kms "$1" import-key-material --encrypted-key-material "fileb://$work/wrapped" \
			--import-token "fileb://$work/import-token" --expiration-model KEY_MATERIAL_DOES_NOT_EXPIRE || break
	done
	failure=$cause exported[$1]=''
	delete_temporary_key source "${temporary[source kms]}" # If this fails, the last sweep tries again.
	((left == 0)) || refuse "$failure"
}

move_key_to_kms() {
	local how='second import' imports=0
	is_as_planned "$1" || return
	[[ ! ${private_half[$1]} ]] || return 0
	[[ ${kms_state[$1]} == @(|Enabled|PendingImport) ]] || refuse "its KMS key is ${kms_state[$1]}. Enable it" || return
	[[ ${new_reference[$1]} ]] || { can_wrap "$1" && create_kms_key "$1"; } || return
	[[ ${kms_state[$1]} != PendingImport ]] || imports=1
	if [[ ${key_kind[source $1]} != *secret-key ]]; then
		how='public key'
	elif ((imports == 0)) && was_proved_with_approvals "$1"; then
		how+=' in an earlier run'
	else
		imports=$((imports + 1)) # KMS takes only the same material again, so a second import proves the first.
	fi
	((imports == 0)) || import_material "$1" "$imports" || {
		[[ ${kms_state[$1]} != PendingImport ]] ||
			note "${new_reference[$1]} may lack the material of key $1. Run the script again, or delete that KMS key."
		return 1
	}
	if [[ $how == 'public key' ]] && ! $dry_run; then
		write_public_key "$1" && call_kms "$1" get-public-key --query PublicKey || return
		[[ $answer == "$(base64 -w 0 "$work/public.der")" ]] || refuse 'the KMS key has another public key' || return
	fi
	proof[$1]=$how
	save_key "$1" "$how"
	record "$1" moved
}

import_keys_of_owner() {
	refresh_keys && in_parts 100 each_key move_key_to_kms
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

readonly CLUSTER_LINES='.Clusters[0] // empty | "state \(.State)", "type \(.HsmType)", "mode \(.Mode // "")",
	(.StateMessage // empty | "message \(tojson)"),
	"rollback \(.HsmTypeRollbackExpiration // "")", "group \(.SecurityGroup)",
	"zones \(.SubnetMapping | keys | join(" "))", "subnets \([.SubnetMapping[]] | join(" "))",
	"hsms \([.Hsms[]? | select(.State != "DELETED")
		| "\(.HsmId),\(.State),\(.AvailabilityZone),\(.EniIp)"] | join(" "))",
	"active \([.Hsms[]? | select(.State == "ACTIVE")] | length)",
	"certificate \(.Certificates.ClusterCertificate // "" | @base64)",
	"request \(.Certificates.ClusterCsr // "" | @base64)"'

# try_describe SIDE
try_describe() {
	local answer name text
	query_aws "$CLUSTER_LINES" "$1" cloudhsmv2 describe-clusters --filters "clusterIds=${cluster_id[$1]}" || return
	cluster[$1 state]=''
	while read -r name text; do
		cluster[$1 $name]=$text
	done < <(printf '%s\n' "$answer")
	[[ ${cluster[$1 state]} ]] || refuse "${region[$1]} has no ${cluster_id[$1]}"
}

describe() {
	try_describe "$1" || die "cannot describe the $1: $cause"
}

# is_settled SIDE [TEXT]: neither the cluster nor one of its HSMs is changing, and "state=STATE HSM..." has the text.
is_settled() {
	describe "$1"
	local now="state=${cluster[$1 state]} ${cluster[$1 hsms]}"
	[[ $now != *@(_IN_PROGRESS|PENDING_)* && $now == *"$2"* ]]
}

# add_hsms COUNT: fills the destination up, zone by zone.
add_hsms() {
	local hsms zones=(${cluster[destination zones]:-ZONE})
	while hsms=(${cluster[destination hsms]}) && ((${#hsms[@]} < $1)); do
		aws_change destination cloudhsmv2 create-hsm --cluster-id "${cluster_id[destination]}" \
			--availability-zone "${zones[${#hsms[@]} % ${#zones[@]}]}" --query Hsm.HsmId ||
			die "cannot add an HSM to ${cluster_id[destination]}: $cause. Fix that," \
				"and run the script again"
		! $dry_run || cluster[destination hsms]+=' NEW-ID'
		wait_until "$answer is active" 60 is_settled destination "$answer,ACTIVE"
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
	local zone neighbour address last pattern=",(${planned[zone]/any/[a-z0-9-]+}),([0-9.]+)"
	[[ ${cluster[source hsms]} =~ $pattern ]] || die "the source has no HSM in ${planned[zone]}. Plan again"
	zone=${BASH_REMATCH[1]} neighbour=${BASH_REMATCH[2]}
	for last in 14 13 12 11 10 9 8; do
		address=${neighbour%.*}.$((${neighbour##*.} / 16 * 16 + last))
		[[ "${cluster[source hsms]} " != *",$address "* ]] || continue
		save extra-hsm "$address"
		if aws_change source cloudhsmv2 create-hsm --cluster-id "${cluster_id[source]}" \
			--availability-zone "$zone" \
			--ip-address "$address" --query Hsm.HsmId; then
			extra_hsm=$answer
			save extra-hsm "$extra_hsm"
			wait_until "$extra_hsm is active" 60 is_settled source "$extra_hsm,ACTIVE"
			return
		fi
		[[ $cause == *CloudHsm*Exception* && $cause != *InternalFailure* ]] || break # It may have made the HSM.
		forget extra-hsm
		# The address may be in use. Any refusal of the request is worth another one, because it has made nothing.
		[[ $cause == *'(CloudHsmInvalidRequestException)'* ]] || break
	done
	die "cannot add an HSM to the source, which would cause a backup: $cause. Fix that, or give --backup-id"
}

remove_extra_hsm() {
	if $dry_run && [[ $extra_hsm ]] || find_extra_hsm; then
		aws_change source cloudhsmv2 delete-hsm --cluster-id "${cluster_id[source]}" --hsm-id "$extra_hsm" ||
			die "cannot remove $extra_hsm, which this script has added to the source: $cause"
		wait_until "$extra_hsm is gone" 60 is_settled source
	fi
	forget extra-hsm
}

# list_backups SIDE CONDITION [OPTION...]: sets $backups to those that are or become ready, newest first, as ID,STATE.
list_backups() {
	query_aws "[.Backups[] | select(.BackupState == (\"READY\", \"CREATE_IN_PROGRESS\")) | select($2)]"'
		| sort_by(.CreateTimestamp) | reverse | map("\(.BackupId),\(.BackupState)") | join(" ")' \
		"$1" cloudhsmv2 describe-backups "${@:3}" || die "cannot list the backups in ${region[$1]}: $cause"
	backups=$answer
}

# find_fresh_backup STATE: sets $backup to the newest. It must be newer than the extra HSM, and have the STATE, if any.
find_fresh_backup() {
	list_backups source true --filters "clusterIds=${cluster_id[source]}"
	backup=${backups%%,*}
	[[ $backup && $backups == "$backup,$1"* && -f $state/old-backups && $(saved old-backups) != *"$backup,"* ]]
}

# Sets $backup. No call makes a backup, but adding and removing an HSM does.
make_backup() {
	if ! find_extra_hsm && ! find_fresh_backup ''; then
		say 'Adding an HSM to the source and removing it, to cause a backup'
		save old-backups "$backups"
		add_extra_hsm
	fi
	remove_extra_hsm
	backup=NEW-BACKUP
	wait_until 'the backup is ready' 60 find_fresh_backup READY
}

# find_copy [BACKUP [STATE]]: sets $copy to the copy of that backup, or else to one that an earlier run has made.
find_copy() {
	local condition=${1:+.SourceBackup == \"$1\"}
	list_backups destination "${condition:-is_ours}"
	copy=${backups%%,*}
	[[ $copy && $backups == "$copy,$2"* ]]
}

# Sets $backup to one in the region of the destination.
provide_backup() {
	local copy
	backup=$given_backup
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
	wait_until "the backup is in ${region[destination]}" 120 find_copy "$backup" READY
	backup=${copy:-NEW-COPY}
}

# Looks for the cluster of an earlier run by its tag. Sets $clusters and $hsms of its region, and $own_hsms.
find_new_cluster() {
	local found
	query_aws '[.Clusters[] | select(.State | startswith("DELETE") | not)] | map(select(is_ours)) as $ours
		| "\(length) \([.[].Hsms[]?] | length) \([$ours[].Hsms[]?] | length) \($ours | map(.ClusterId) | join(" "))"' \
		destination cloudhsmv2 describe-clusters || return
	read -r clusters hsms own_hsms found < <(echo "$answer")
	[[ $found != *' '* ]] ||
		refuse "several have the tag $TAG=$marker: $found. Choose one with --destination-cluster-id" || return
	cluster_id[destination]=$found cluster_option[destination]="--cluster-id $found"
}

create_cluster() {
	local backup='' options tags
	[[ $kind != new-clone ]] || provide_backup
	say "Creating a cluster${backup:+ from $backup}"
	printf -v tags '%b' "${planned[tags]//%/\\x}"
	[[ $tags == '[]' ]] || tags=${tags%]},]
	options=(--subnet-ids ${subnets//,/ } ${backup:+--source-backup-id $backup}
		${planned[days]:+--backup-retention-policy Type=DAYS,Value=${planned[days]}})
	[[ $hsm_type == hsm1.medium ]] || options+=(--mode "$hsm_mode")
	aws_change destination cloudhsmv2 create-cluster --hsm-type "$hsm_type" "${options[@]}" --query Cluster.ClusterId \
		--tag-list "${tags%]}{\"Key\":\"$TAG\",\"Value\":\"$marker\"}]" || die "cannot create the cluster: $cause"
	cluster_id[destination]=$answer cluster_option[destination]="--cluster-id $answer"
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
	mkdir -p "$folder" && { [[ -e $ca_key ]] ||
		{ run_openssl genrsa -out "$state/ca.key" "$rsa_bits" && mv "$state/ca.key" "$ca_key"; }; } &&
		run_openssl req -x509 -new -key "$ca_key" -sha256 -days 3652 -subj "/CN=CloudHSM customer CA" \
			-out "$state/ca.crt" && mv "$state/ca.crt" "$ca_cert" || die "cannot make a CA in $folder: $cause"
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
	wait_until 'the cluster is initialized' 60 is_settled destination state=INITIALIZED
}

activate_cluster() {
	if [[ ${role[destination admin]} != admin && ${cluster[destination state]} != ACTIVE ]]; then
		password_change destination "${password[destination admin admin]}" cluster activate ||
			{ local failure=$cause && list_users destination && [[ ${role[destination admin]} == admin ]]; } ||
			die "cannot activate the cluster: $failure"
		close_sessions
	fi
	[[ ${cluster[destination state]} == ACTIVE ]] ||
		wait_until 'the cluster is active' 60 is_settled destination state=ACTIVE
}

# client_option SIDE NAME: prints what the client's configuration has for that cluster.
client_option() {
	[[ ! -r $client_config ]] || jq -r --arg id "${cluster_option[$1]#* }" --arg name "$2" \
		'first(.clusters[]?.cluster | select((.cluster_id // "") == $id)[$name]) // empty' "$client_config"
}

# It does not try a cluster that the configuration plainly lacks: a report would list that as a refused command.
reaches_destination() {
	[[ $(client_option destination cluster_id) || ! $(client_option source servers) ]] && list_users destination
}

# --groups replaces the instance's groups, so the command names the present ones too.
network_advice() {
	local group=${cluster[destination group]} where="--region ${region[source]} --instance-id INSTANCE_ID"
	printf '%s' "Attach its security group to this host:"$'\n'"    aws ec2 modify-instance-attribute $where" \
		" --groups $group \$(aws ec2 describe-instance-attribute $where --attribute groupSet" \
		" --query 'Groups[].GroupId' --output text)"$'\n  From another VPC, add a route, and admit this host:\n' \
		"    aws ec2 authorize-security-group-ingress --region ${region[destination]} --group-id $group" \
		$' --protocol tcp --port 2223-2225 --cidr HOST_ADDRESS/32\n'"  Also check hsm_ca_file in $client_config."
}

# configure WORD...: other users of the host must still be able to read the configuration.
configure() {
	local permissions
	! $dry_run || { show "$configure" "$@" && return; }
	permissions=$(stat -c %a -- "$client_config" 2>/dev/null)
	(umask 022 && exec "$configure" "$@" >/dev/null 2>"$work/errors" </dev/null) || explain_failure || return
	[[ ! $permissions || ! -O $client_config ]] || chmod "$permissions" -- "$client_config"
}

# Adds the destination to the client's configuration, and waits until the client reaches it.
configure_change() {
	local deadline=$((SECONDS + approval_timeout)) copy=${client_config%/*}/customerCA-${cluster_id[destination]}.crt
	! reaches_destination || return 0
	if [[ ! $(client_option destination cluster_id) ]]; then
		# A cluster from configure-cli -a has no id, and cannot have another beside it.
		[[ ${cluster_option[source]} ]] || configure --cluster-id "${cluster_id[source]}" \
			--region "${region[source]}" || die "configure-cli cannot give the source its id: $cause"
		$dry_run || cluster_option[source]="--cluster-id ${cluster_id[source]}"
		# The client must not depend on this directory.
		if ! $dry_run && [[ $ca_cert && $(realpath -- "$ca_cert") == "$directory"/* ]]; then
			[[ -e $copy ]] || install -m 644 -- "$ca_cert" "$copy" 2>/dev/null
			if [[ -r $copy && $(<"$copy") == "$(<"$ca_cert")" ]]; then local ca_cert=$copy; else
				note "The client reads $ca_cert. Do not move that file."
			fi
		fi
		configure add-cluster --cluster-id "${cluster_id[destination]}" --region "${region[destination]}" \
			"${mtls_options[@]}" ${ca_cert:+--hsm-ca-cert "$(realpath -m -- "$ca_cert")"} ||
			die "configure-cli add-cluster has failed: $cause"
		note "The client now knows ${cluster_id[destination]} too, so its commands need --cluster-id."
		$has_begun || $dry_run || say "${notes[*]: -1}"
	fi
	if $dry_run; then is_cluster_imagined=true; elif ! list_users destination; then
		say "cloudhsm-cli cannot reach ${cluster_id[destination]}: $cause. $(network_advice)"
		say "Waiting for up to $approval_timeout seconds"
		until sleep 2 9>&- && list_users destination; do
			((SECONDS < deadline)) || die "cloudhsm-cli still cannot reach ${cluster_id[destination]}: $cause." \
				'AWS charges for its HSMs. Open the network, and run the script again'
		done
	fi
}

# A clone has the CA of its source, and its trust anchors for mTLS.
find_source_certificates() {
	local cert key
	[[ $ca_cert ]] || ca_cert=$(client_option source hsm_ca_file)
	cert=$(client_option source client_cert_hsm_tls_path) key=$(client_option source client_key_hsm_tls_path)
	[[ ! $cert || ! $key ]] || mtls_options=(--client-cert-hsm-tls-file "$cert" --client-key-hsm-tls-file "$key")
}

provide_cluster() {
	note "${cluster_id[destination]} in ${region[destination]} is new. AWS charges for its HSMs by the hour."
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
	# The client must not depend on the first HSM alone.
	$dry_run || [[ ! $ca_cert || $(client_option destination servers | grep -c hostname) != 1 ]] ||
		configure remove-cluster --cluster-id "${cluster_id[destination]}"
	$dry_run && [[ $kind == new-cluster ]] || configure_change
	[[ $hsm_count == "${planned[hsms]}" ]] || note "It has $hsm_count HSMs by --hsms, not ${planned[hsms]}."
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
	is_resumed_in_place=$has_migrated
	if ! $has_migrated; then
		close_sessions
		aws_change source cloudhsmv2 modify-cluster --cluster-id "${cluster_id[source]}" --hsm-type "$hsm_type" ||
			die "the migration was refused: $cause"
		$dry_run || pause 30
		await_migration
		has_migrated=true
	fi
	! $dry_run || return 0
	cluster_option[destination]=${cluster_option[source]} cluster[destination active]=${cluster[source active]}
	list_users destination || die "cloudhsm-cli cannot reach the migrated cluster: $cause"
	note "A rollback is possible until ${cluster[source rollback]:-24 hours after the start}." \
		"It loses later changes."
}

### The preflight: it only reads

# finding LEVEL TEXT [SUBJECT]: TEXT ends with the next step. LEVEL is Stop, Warning or "Not checked".
finding() {
	local name="$1: $2"
	[[ ! ${is_found[$name $3]} ]] || return 0
	is_found[$name $3]=true
	[[ ${finding_subjects[$name]} ]] || findings+=("$name") finding_subjects[$name]=$'\n'
	[[ ! $3 ]] || finding_subjects[$name]+="    $3"$'\n'
}

# Prints the findings since the last call, the worst first. It fails if one of them has a level that matches a pattern.
report_findings() {
	local level name status=0
	for level in Stop Warning 'Not checked'; do
		for name in "${findings[@]}"; do
			[[ $name == "$level: "* ]] || continue
			printf '%s' "$name${finding_subjects[$name]}"
			[[ ! $level =~ ^($1) ]] || status=1
		done
	done
	findings=() finding_subjects=()
	return "$status"
}

# is_as_planned REF: a reference can name another key by now.
is_as_planned() {
	[[ ! ${drift[$1]} ]] || refuse "${drift[$1]}" || return
	[[ ${key_kind[source $1]} ]] || refuse 'the source has no such key. Run localhsm plan again'
}

# key_finding REF WHAT: a key of the plan is gone or has changed.
key_finding() {
	! looks_temporary plan "$1" || return 0
	drift[$1]="the key $2. Run localhsm plan again"
	finding Warning "These keys are not as in the plan, and do not move. $PLAN_AGAIN." \
		"$1 ${shown_label[$1]} $2"
}

# new_key REF LABEL [OWNER]
new_key() {
	local level=Stop step='or give --allow-new-keys'
	[[ ! ${result[$1]} ]] || return 0
	if [[ $kind == in-place ]]; then step='so that the plan stands for the source'; elif $allows_new_keys; then
		level=Warning step='to move them later'
	fi
	new_keys+=("$1")
	result[$1]=left detail[$1]='not in the plan' shown_label[$1]=\"${2//%20/ }\"
	csv_cells[$1]="\"${2//%22/%22%22}\",\"$3\",\"\""
	[[ $2 != @(%3D|%2B|-|%40|%09|%0D)* ]] || csv_cells[$1]=\"\'${csv_cells[$1]:1}
	$has_migrated || finding "$level" "The source has new keys that are not in the plan. $PLAN_AGAIN, $step." \
		"$1 ${shown_label[$1]}${3:+ of $3}"
}

# disagreement SIDE SUBJECT
disagreement() {
	finding Stop "The HSMs of the $1 disagree. Wait for new keys to be copied, and repeat other changes." "$2"
}

# is_transport_key SIDE REF: it names those of other runbooks.
is_transport_key() {
	local text='temporary key of another runbook, and may be trusted. Delete it, unless that runbook is at work.'
	looks_temporary "$1" "$2" || return 1
	! is_temporary "$1" "$2" || return 0
	finding Warning "Each of these is a $text" "$2 of $owner on the $1"
	note "Key $2 of $owner on the $1 is a $text"
}

# check_key REF: compares a key of $owner on the source with the plan. What the plan does not know reads none or null.
check_key() {
	local now="source $1" old="plan $1" material=${key_material[plan $1]/#none/*} differences
	! is_transport_key source "$1" || return 0
	if [[ ${key_state[$now]} != whole ||
		( ${key_label[$now]} == inconsistent && ${key_label[$old]} != inconsistent ) ]]; then
		disagreement source "key $1 \"${key_label[$now]//%20/ }\" of $owner"
		drift[$1]='the HSMs of the source disagree about the key'
	fi
	[[ ${key_kind[$old]} ]] || { new_key "$1" "${key_label[$now]}" "$owner"; return; }
	find_differences "${key_settings[$old]} ${key_origin[$old]}" "${key_settings[$now]} ${key_origin[$now]}"
	[[ ${key_kind[$old]} == @(' '|"${key_kind[$now]}") ]] || differences+=' type'
	[[ ${key_label[$old]} == "${key_label[$now]}" ]] || differences+=' label'
	# shellcheck disable=SC2053 # a pattern
	! $compares_material || [[ ! $material || ${key_material[$now]} == ${material/%null/*} ]] ||
		differences+=' material'
	[[ ! $differences ]] || key_finding "$1" "has changed in: ${differences# }"
}

# check_keys_of USER: lists the user's keys on the source, and compares them with the plan.
check_keys_of() {
	local owner=$1 ref known=${list_digest[source $1]}
	list_keys source "$1" || return
	[[ ${list_digest[source $1]} != "$known" ]] || return 0
	for ref in "${listed[@]}"; do
		check_key "$ref"
	done
	for ref in ${all_keys_of[$1]}; do
		[[ ${key_kind[source $ref]} ]] || key_finding "$ref" 'is gone'
	done
}

# The lists of the preflight serve for a minute.
refresh_keys() {
	{ ((SECONDS < 60)) && [[ ${list_digest[source $owner]} ]]; } || check_keys_of "$owner"
}

# check_unlisted_keys USER...: that an admin's list has every key is a guess, so it never counts as a check.
check_unlisted_keys() {
	local user ref is_narrow=false
	for ref in "${!seen_label[@]}"; do # public and shared keys in the lists of other users
		[[ ${key_kind[source $ref]}${key_kind[plan $ref]} ]] || new_key "$ref" "${seen_label[$ref]}"
	done
	[[ ${admin[source]} ]] && { [[ $* ]] || ! $has_begun; } || return 0
	list_keys source "${admin[source]}" || { finding 'Not checked' "$cause. Try again."; return; }
	for ref in "${listed[@]}"; do
		[[ ! ${key_kind[source $ref]}${key_kind[plan $ref]} ]] || continue
		user=${key_label[source-brief $ref]}
		if [[ $user == "$TAG"-* ]] && has_word "$*" "${user#"$TAG"-}"; then
			leftovers[source ${user#"$TAG"-}]='an earlier run has left them'
		else
			new_key "$ref" "$user"
		fi
	done
	[[ $* || ${all_keys_of[-]} ]] || return 0
	for user in ${usernames[source]}; do
		for ref in ${list_references[source $user]}; do
			[[ ${key_kind[source-brief $ref]} ]] || is_narrow=true
		done
	done
	for user in "$@" -; do
		for ref in ${all_keys_of[$user]}; do
			[[ ! ${key_kind[source $ref]} ]] || continue
			[[ ${key_kind[source-brief $ref]} ]] || { $is_narrow || key_finding "$ref" 'is gone'; continue; }
			[[ ${key_label[source-brief $ref]} == "${key_label[plan $ref]}" ]] ||
				key_finding "$ref" 'has changed in: label'
		done
	done
}

# check_agreement SIDE: the script's own unfinished users are no finding, because it repeats those changes.
check_agreement() {
	local user words hsms=(${cluster[$1 hsms]})
	reaches_every_hsm "$1" || finding Stop "Not every HSM answers: $cause. Check their state and the route to them."
	((${#hsms[@]} != 1)) || [[ $(client_option "$1" options) == *availability_check*true* ]] ||
		finding Stop "The $1 has one HSM, and the client uses no key that is on fewer than two. Add an HSM."
	for user in ${usernames[$1]}; do
		[[ ${is_disputed[$1 $user]} == true ]] || continue
		[[ $1 == destination && -f $state/user-$user ]] && ! $has_begun || disagreement "$1" "the user $user"
	done
	for words in 'quorum token-sign list-quorum-values' 'cluster mtls list-trust-anchors'; do
		[[ $words != cluster* || ${cluster[$1 type]} != hsm1.medium ]] || continue
		run_cli "$1" $words || { finding 'Not checked' "$words failed on the $1: $cause. Try again."; continue; }
		[[ $answer != *'"inconsistent"'* && $(<"$work/errors") != *'Fewer approvals'* ]] ||
			disagreement "$1" "what $words shows"
	done
}

check_source_users() {
	local user text="These users are not as in the plan. $PLAN_AGAIN."
	for user in $(users_of source admin) $(users_of source crypto-user); do
		[[ ${user_role[$user]} ]] || finding Warning "$text" "$user is new"
	done
	for user in "${users[@]}"; do
		if [[ ${role[source $user]} != "${user_role[$user]}" ]]; then
			finding Warning "$text" "the ${user_role[$user]} $user is gone"
		elif [[ ${user_protection[$user]} != "${has_mfa[source $user]} ${is_registered[source $user]}" ]]; then
			finding Warning "$text" "$user has changed the second factor or the registration for quorum"
		fi
	done
}

# login_finding SIDE USER: a refused password is a finding, and so is a missing one that keys need.
login_finding() {
	if [[ ${keys_of[$2]} && $2 != kmsuser || ${obstacle[$1 $2]} == 'the login failed'* ]]; then
		finding Warning 'These users cannot log in, so their keys cannot move or cannot be proved.' "$cause"
	else
		finding 'Not checked' 'The keys of these users. Without a login, new and changed keys may be missed.' "$cause"
	fi
}

check_admin() {
	find_admin "$1" || [[ ! ${planned[$1 admin]} && ${admin_obstacle[$1]} != *'the login failed'* ]] ||
		finding Warning "What needs an admin will fail: $cause."
}

# It runs before the first change, and again after the last.
check_source_contents() {
	local user unlisted=()
	list_users source || { finding Stop "cloudhsm-cli cannot reach the source: $cause. Check the client."; return 1; }
	check_agreement source
	check_source_users
	for user in $(users_of source crypto-user); do
		if ! check_login source "$user"; then
			login_finding source "$user"
		elif ! check_keys_of "$user"; then
			finding Stop "A list has failed: $cause. Fix that."
		else
			continue
		fi
		unlisted+=("$user")
	done
	for user in $(users_of source admin); do
		[[ ! ${password[source $user admin]} ]] || check_login source "$user" ||
			finding Warning 'These admins cannot log in.' "$cause"
	done
	check_admin source
	for user in ${admin[source]} ${usernames[source]}; do
		[[ ${login_style[source $user]} && ${cluster[source type]} != hsm1.medium ]] || continue
		run_cli "source $user" cluster mtls get-enforcement || finding 'Not checked' "Mutual TLS: $cause. Try again."
		[[ $answer != *'"inconsistent"'* ]] || disagreement source 'the enforcement of mutual TLS'
		break
	done
	check_unlisted_keys "${unlisted[@]}"
}

# A key that looks like one of the source is the work of an earlier run. It counts down $incoming.
check_destination_keys() {
	local owner=$1 ref
	local -A expected
	list_keys destination "$owner" || { finding Stop "A list has failed: $cause. Fix that."; return; }
	for ref in ${list_references[source $owner]}; do
		identify source "$ref" && expected[$value]=true
	done
	for ref in "${listed[@]}"; do
		identify destination "$ref"
		if is_transport_key destination "$ref"; then
			continue
		elif [[ ${expected[$value]} || ( $kind == *clone && ${key_kind[plan $ref]} ) ]]; then
			incoming=$((incoming - 1))
		elif [[ ${key_state[destination $ref]} != whole ]]; then
			disagreement destination "key $ref of $owner"
		elif [[ ! ${planned[key $ref]}${saved_original[$ref]} ]]; then
			finding Warning 'The destination has keys that are not in the plan. Check their origin and labels.' \
				"$ref \"${key_label[destination $ref]//%20/ }\" of $owner"
		fi
	done
}

check_destination_contents() {
	local user incoming=$((moving_keys + 3)) capacity=16666
	check_agreement destination
	service_quorum destination user
	user_quorum=$value
	for user in "${users[@]}"; do
		[[ ${user_route[$user]} != exists || ${role[destination $user]} == "${user_role[$user]}" ]] ||
			finding Warning 'These users have left the destination. Run localhsm plan again.' "$user"
		! is_missing "$user" || planned[destination admin]=needed
	done
	for user in $(users_of destination admin) $(users_of destination crypto-user); do
		[[ ${user_role[$user]} ]] || has_word "admin ${planned[users]}" "$user" ||
			finding Warning 'The destination has users that are not in the plan. Check who has made them.' "$user"
		[[ ${role[destination $user]} != admin ]] || continue
		if check_login destination "$user"; then
			check_destination_keys "$user"
		elif ! is_missing "$user" && [[ ${keys_of[$user]}${password[destination $user crypto-user]} ]]; then
			login_finding destination "$user"
		fi
	done
	check_admin destination
	[[ ${cluster[destination type]} != hsm1.medium ]] || capacity=3300
	! list_keys destination "${admin[destination]}" || ((incoming <= 3 || ${#listed[@]} + incoming <= capacity)) ||
		finding Warning "The destination has ${#listed[@]} keys, and no room for $incoming more. Delete some."
}

# check_cluster SIDE: the control plane's view.
check_cluster() {
	local id=${cluster_id[$1]}
	try_describe "$1" || { finding Stop "Cannot describe the $1: $cause. Check account and rights."; return 1; }
	if [[ $1 == source ]]; then
		# A killed run can leave these.
		$is_preflight || [[ $kind:${cluster[source state]} != in-place:@(MODIFY_IN_PROGRESS|*ROLLBACK*) ]] ||
			await_migration
		find_progress
		[[ ! $(saved extra-hsm) ]] || wait_until 'the HSMs of the source are ready' 60 is_settled source
	fi
	[[ $kind:${cluster[source type]} != "in-place:$hsm_type" ]] || has_migrated=true
	[[ ${cluster[$1 state]} == ACTIVE && ${cluster[$1 hsms]} != *_IN_PROGRESS* ]] ||
		finding Stop "$id or one of its HSMs is not ACTIVE. Wait until all of them are."
	# An old aws shows no mode.
	$has_migrated || [[ "${planned[$1 type]} ${planned[$1 mode]}" == "${cluster[$1 type]} ${cluster[$1 mode]}"* ]] ||
		finding Stop "The plan is for ${planned[$1 type]} in ${planned[$1 mode]} mode, and $id is not. Plan again."
	return 0
}

# A twin has another certificate than its original, and other key material.
check_source_identity() {
	local certificate hsms=(${cluster[source hsms]})
	certificate=$(printf '%s' "${cluster[source certificate]}" | base64 -d | tr -d '[:space:]' | sha256sum)
	if [[ ${certificate%% *} == "${planned[certificate]}" ]]; then
		:
	elif [[ $mode == rehearsal && ${planned[certificate]}${planned[twin]} ]]; then
		compares_material=false
		say 'The source is a twin, so the material of its keys is not compared with the plan'
	elif [[ ${planned[certificate]} ]]; then
		finding Stop "The source has another cluster certificate than the plan. $PLAN_AGAIN."
	fi
	[[ ${#hsms[@]} == "${planned[source hsms]}" || $(saved extra-hsm) ]] ||
		finding Warning "The source has ${#hsms[@]} HSMs, and ${planned[source hsms]} in the plan. $PLAN_AGAIN."
}

# After configure-cli -a the configuration has one cluster without an id. Its addresses show which one it is.
check_client() {
	local address
	cluster_option[source]="--cluster-id ${cluster_id[source]}"
	cluster_option[destination]="--cluster-id ${cluster_id[destination]}"
	[[ -r $client_config ]] || return 0
	for address in $(jq -r 'select(.clusters | length == 1) | .clusters[0].cluster | select(.cluster_id | not)
		| .servers[]?.hostname' "$client_config" 2>/dev/null); do
		[[ "${cluster[source hsms]} " != *",$address "* ]] || cluster_option[source]=''
	done
	[[ ! ${cluster_option[source]} || $(client_option source servers) ]] || list_users source ||
		finding Stop "$client_config does not have the source. Add it with configure-cli add-cluster."
}

# Whether the client answers at once on a pipe, and reads quotes there. Neither command needs a login.
check_sessions() {
	local began=$SECONDS took
	no_sessions='--single-commands forbids sessions'
	$allows_pipe && no_sessions='cloudhsm-cli does not answer on a pipe' || return 0
	run_cli source user list || no_sessions='the source does not answer' # Its time sets the limit.
	took=$((SECONDS - began))
	session_start probe source
	reads_quotes=true
	session_send user list && { session_receive $((5 + 3 * took)) || [[ $answer == *error_code* ]]; } &&
		has_sessions=true && echo "user 'list'" >&"${session_input[$slot]}" && session_receive || reads_quotes=false
	session_close
	! $has_sessions || return 0
	printf 'user list\nquit\n' | timeout $((5 + 3 * took)) "$cli" interactive ${cluster_option[source]} &>"$work/probe"
	grep -q error_code "$work/probe" || allows_pipe=false
	say "Each command logs in by itself, which is slower, because $no_sessions"
}

# check_quota SIDE NAME DEFAULT NEEDED: NAME is clusters or hsms, and NEEDED includes those that exist.
check_quota() {
	local level=Stop quota
	if [[ $mode == rehearsal ]]; then
		quota=$(localhsm status </dev/null | jq -r ".data.settings.\"quota-$2\" // $3")
	elif query_aws ".Quotas[] | select(.QuotaName | ascii_downcase | startswith(\"$2 per aws region\")).Value" \
		"$1" service-quotas list-service-quotas --service-code cloudhsm; then
		quota=$answer
	fi
	[[ ${quota%.*} =~ ^[0-9]+$ ]] || level=Warning quota=$3
	(($4 <= ${quota%.*})) || finding "$level" "${region[$1]} needs a quota of $4 ${2/hsms/HSMs}, and has $quota$(
		[[ $level == Stop ]] || echo ' by default'). Raise it with Service Quotas, or here with localhsm set quota-$2."
}

# The first admin of every cluster is called admin.
check_first_admin() {
	if [[ ! ${password[destination admin admin]} && ${admin[source]} ]]; then
		password[destination admin admin]=${password[destination ${admin[source]} admin]}
		note "The user admin of the new cluster has the password of ${admin[source]}."
	fi
	can_create admin admin || finding Stop "The new cluster cannot be activated: $cause."
}

# Without this, a wrong file would show only after the cluster and its first HSM were made.
check_ca() {
	[[ $ca_cert ]] || return 0
	[[ $ca_key ]] || usage_error 'a new cluster needs --ca-key with --ca-cert'
	[[ $(openssl x509 -in "$ca_cert" -noout -pubkey 2>&1) == "$(openssl pkey -in "$ca_key" -pubout)" ]] ||
		finding Stop '--ca-key is not the key of --ca-cert. Give the two PEM files of one CA.'
}

# check_client_for SIDE: the run will add the destination to the client, with the CA that has signed this side.
check_client_for() {
	local ca=${ca_cert:-${client_config%/*}/customerCA.crt} level=${ca_cert:+Warning}
	[[ $configure && ( ! -e $client_config || -w $client_config && -w ${client_config%/*} ) ]] ||
		finding Stop "configure-cli must add the destination to $client_config. Run as a user who can write there."
	[[ $kind != new-cluster && ${cluster[$1 certificate]} && ( $ca_cert || -r $client_config ) ]] || return 0
	{ decode "${cluster[$1 certificate]}" "$work/cluster.crt" &&
		openssl verify -CAfile "$ca" "$work/cluster.crt" >/dev/null 2>&1; } ||
		finding "${level:-Stop}" "$ca has not signed the $1's certificate, or has expired. Give its CA with --ca-cert."
}

check_new_destination() {
	local clusters hsms own_hsms extra=0
	find_new_cluster || { finding Stop "Cannot list the clusters in ${region[destination]}: $cause."; return; }
	[[ $subnets || $mode == real ]] || subnets=${planned[subnets]}
	[[ $subnets || ${region[destination]} != "${region[source]}" ]] || subnets=${cluster[source subnets]}
	if [[ ! $subnets && ! ${cluster_id[destination]} ]]; then
		$is_preflight || usage_error "give --subnet-ids: the new cluster is in ${region[destination]}"
		finding Stop "The new cluster is in ${region[destination]}. Give --subnet-ids."
	fi
	((hsm_count >= 2)) || finding Stop 'The plan has fewer than two HSMs, but a key must be on two. Give --hsms.'
	[[ ${cluster_id[destination]} ]] || check_quota destination clusters 4 $((clusters + 1))
	[[ $(saved extra-hsm) && ${region[source]} == "${region[destination]}" ]] && find_extra_hsm && extra=1
	((own_hsms >= hsm_count)) || check_quota destination hsms 6 $((hsms - extra - own_hsms + hsm_count))
	if [[ $kind == new-cluster ]]; then
		check_ca
		check_first_admin
	fi
	[[ ${cluster_id[destination]} && $(client_option destination cluster_id) ]] || check_client_for source
	if [[ ${cluster_id[destination]} ]]; then
		load_saved_keys
		! { ((own_hsms >= hsm_count)) && try_describe destination && [[ ${cluster[destination state]} == ACTIVE &&
			${cluster[destination hsms]} != *_IN_PROGRESS* ]] && reaches_destination; } || check_destination_contents
	elif [[ $kind == new-cluster ]]; then
		return
	elif [[ $given_backup ]]; then
		call_aws source cloudhsmv2 describe-backups --filters "clusterIds=${cluster_id[source]},states=READY" \
			--query 'Backups[].BackupId' && has_word "${answer//[[:space:]]/ }" "$given_backup" ||
			finding Stop "$given_backup is not a ready backup of the source. Give another."
	elif [[ ! ${planned[zone]} ]]; then
		finding Stop 'The plan adds no HSM to the source, so nothing causes a backup. Give --backup-id.'
	elif [[ ! -f $state/old-backups ]] &&
		call_aws source cloudhsmv2 describe-clusters --query 'length(Clusters[].Hsms[])'; then
		check_quota source hsms 6 $((${answer//[^0-9]/} + 1))
	fi
}

check_existing_destination() {
	[[ ${cluster_id[destination]} != "${cluster_id[source]}" ]] || usage_error 'the destination is the source'
	check_cluster destination || return
	[[ $kind != clone || ${cluster[destination certificate]} == "${cluster[source certificate]}" ]] ||
		finding Stop "${cluster_id[destination]} is not a clone of the source: their certificates differ. Give another."
	load_saved_keys
	if reaches_destination; then
		check_destination_contents
	elif [[ $(client_option destination cluster_id) ]]; then
		finding Stop "cloudhsm-cli cannot reach the destination: $cause. $(network_advice)"
	else
		finding 'Not checked' 'The users and keys of the destination. A run adds it to the client, and checks them.'
		check_client_for destination
	fi
}

# Reading calls show some rights. IAM's simulator, where the caller may use it, shows the others.
check_rights() {
	local side arn=$caller level=Warning # Only collect needs the backups, except for a new clone.
	[[ $kind != new-clone ]] || level=Stop
	for side in source $other_side; do
		[[ $side == source || ${region[$side]} != "${region[source]}" ]] || continue
		call_aws "$side" cloudhsmv2 describe-backups --query 'length(Backups)' ||
			finding "$level" "Cannot list the backups in ${region[$side]}: $cause. Grant cloudhsm:DescribeBackups."
	done
	# Without this right, a later run would not see the tag of the new cluster, and would make a second one.
	[[ $kind != new-* || ! ${cluster[source state]} ]] ||
		call_aws source cloudhsmv2 list-tags --resource-id "${cluster_id[source]}" ||
		finding Stop "Cannot list tags: $cause. Grant cloudhsm:ListTags."
	[[ $kind != kms ]] || call_aws destination kms list-keys --max-items 1 ||
		finding Stop "Cannot list the KMS keys: $cause. Grant kms:ListKeys."
	$checks_iam && [[ $mode == real && ${planned[actions]} ]] || return 0
	[[ ! $arn =~ ^(arn:[^:]+):sts::([0-9]+):assumed-role/([^/]+) ]] ||
		arn=${BASH_REMATCH[1]}:iam::${BASH_REMATCH[2]}:role/${BASH_REMATCH[3]}
	if ! call_aws source iam simulate-principal-policy --policy-source-arn "$arn" --action-names ${planned[actions]} \
		--query "EvaluationResults[?EvalDecision != 'allowed'].EvalActionName"; then
		# In place, the only change is one call, whose refusal does no harm.
		[[ $kind == in-place ]] || finding 'Not checked' "The rights for changes: $cause. See the plan's iam-actions."
	elif [[ $answer == *:* ]]; then
		finding Stop 'IAM denies these actions. Grant them, or give --skip-iam-check if a condition allows them.' \
			"${answer//[^[:graph:]]/ }"
	fi
}

check_planned_work() {
	local user ref text='These keys have a quorum. Their approvals take a session, and'
	for user in "${users[@]}"; do
		[[ $kind == new-cluster && $user != admin || $kind == @(clone|cluster) && ${usernames[destination]} ]] &&
			is_missing "$user" || continue
		can_bring "$user" || finding Warning 'These users cannot be made. The keys that they own or share will fail.' \
			"$user: $cause"
	done
	$has_sessions || for ref in "${references[@]}"; do
		[[ ${route[$ref]} != @(*wrap|kms) || ${key_settings[source $ref]} != *manage-quorum=[2-9]* ]] ||
			finding Warning "$text $no_sessions. Move them in a run with sessions." "$ref ${shown_label[$ref]}"
	done
	[[ $kind != in-place || ${planned[ready]} == true ]] || $has_migrated ||
		finding Warning 'The plan is incomplete, or asks for a repair. Do what it says first, and plan again.'
	$reads_only || [[ ! -e $csv || $(head -n 1 "$csv") == *old-reference* ]] ||
		finding Stop "$csv is not a result of this script. Move it away."
	[[ -f $directory/collect ]] || finding Warning "$directory lacks collect. Run localhsm plan --runbook again."
}

preflight() {
	[[ $mode == rehearsal ]] || check_account
	[[ $kind != @(new-*|in-place) ]] || teach_aws
	check_cluster source || find_progress
	[[ ! ${cluster[source state]} ]] || check_source_identity
	[[ ! $given_cluster ]] || kind=${kind#new-} cluster_id[destination]=$given_cluster
	[[ $kind == @(kms|in-place) ]] || other_side=destination
	check_client
	check_sessions
	check_source_contents
	[[ $kind != *clone ]] || find_source_certificates
	case $kind in
	clone | cluster) check_existing_destination ;;
	new-*) check_new_destination ;;
	esac
	check_rights
	check_planned_work
}

# No list shows a password. Only a key that its owner sees on every HSM proves that all of them took the login.
name_uncompared_passwords() {
	local user names=''
	for user in $(users_of source admin) $(users_of source crypto-user); do
		[[ ${role[source $user]} != admin && ${list_references[source $user]} ]] || names+=" $user"
	done
	say "The passwords of these users were not compared between the HSMs:$names. If an HSM has missed a change of" \
		'one, the migration may bring the old password back. Unless you are sure, set them again first.'
}

# A migration in place leaves no source, so everything stops it. Once it has happened, the last check tells the rest.
judge_findings() {
	local levels=Stop user
	! $is_preflight || levels='Stop|Warning'
	[[ $kind != in-place ]] || { levels=. && { $has_migrated || name_uncompared_passwords; }; }
	if $is_preflight; then
		report_findings "$levels" || die 'the preflight has findings. It has changed nothing'
		say 'The preflight has no findings in what it has checked.'
		exit 0
	fi
	$has_migrated || report_findings "$levels" >&2 || die 'the preflight has stopped the run. No cluster was changed'
	[[ ${#owners[@]} != 0 && ! ( $kind == *clone && ${admin[source]} ) ]] || return 0
	for user in "${owners[@]}"; do
		! can_log_in source "$user" || return 0
	done
	die 'no owner of a key can log in to the source. Nothing was changed'
}

### The migration

# each_owner ROUTES COMMAND: runs it with $owner, and that owner's keys on these routes as $batch.
# If the command fails, so do the keys that are still pending.
each_owner() {
	local ref
	for owner in "${owners[@]}"; do
		batch=()
		for ref in ${keys_of[$owner]}; do
			[[ " $1 " != *" ${route[$ref]} "* || ${result[$ref]} != pending ]] || batch+=("$ref")
		done
		((${#batch[@]} > 0)) || continue
		say "Keys of $owner"
		: "${started:=$SECONDS}"
		"$2" || each_key false
		remove_temporary_keys
		$dry_run || ((SECONDS - last_results < 60)) || write_results
	done
}

prepare_destination() {
	local user file=$directory/destination-$mode.txt
	[[ ! $given_cluster$given_backup ]] || remove_extra_hsm # of a killed run
	[[ ${cluster_id[destination]} ]] || create_cluster
	$dry_run || [[ ${planned[kind]} != new-* || ( -e $file && ! $(<"$file") =~ ^cluster-[a-z0-9]+$ ) ]] ||
		echo "${cluster_id[destination]}" >"$file"
	[[ $kind != new-* ]] || provide_cluster
	both_clusters=(--source-cluster-id "${cluster_id[source]}" --destination-cluster-id "${cluster_id[destination]}")
	load_saved_keys
	if $is_cluster_imagined; then
		if [[ $kind == *clone ]]; then
			say 'Replicate the users and keys of the plan that the clone lacks'
			owners=()
			return
		fi
		imagine_user admin admin
		for user in "${users[@]}"; do
			[[ ${user_route[$user]} != exists ]] || imagine_user "$user"
		done
	fi
	# An older backup brings back deleted keys and users.
	$dry_run || [[ ! $given_backup ]] || has_begun=false check_destination_contents
	report_findings Stop >&2 || die 'the new cluster is not ready'
	find_admin destination
	provide_users
	note_missing_protection
}

# Keys may have come or changed during the run, and an HSM may have missed something.
check_end_state() {
	local ref user levels=Stop
	[[ $kind != in-place ]] || levels=.
	check_source_contents
	if [[ $other_side ]]; then
		list_users destination || finding Stop "cloudhsm-cli cannot reach the destination: $cause. Run again."
		check_agreement destination
		for user in "${users[@]}"; do
			[[ ${user_failure[create $user]} || ${is_disputed[destination $user]} == true ]] ||
				! is_missing "$user" || fail_run "The destination now lacks $user."
		done
		for user in $(users_of destination crypto-user); do
			[[ ${keys_of[$user]} ]] && can_log_in destination "$user" || continue
			list_keys destination "$user" brief || { finding Stop "A list has failed: $cause. Fix that."; continue; }
			for ref in ${keys_of[$user]}; do
				[[ ${result[$ref]} != moved || ${key_kind[destination-brief ${new_reference[$ref]}]} ]] ||
					record "$ref" failed "${new_reference[$ref]} has left the destination"
			done
		done
	fi
	for ref in "${!drift[@]}"; do
		[[ ${result[$ref]} != moved ]] || record "$ref" failed "after it was copied, ${drift[$ref]}"
	done
	report_findings "$levels" >&2 || fail_run 'The last check has findings, which are listed above.'
}

migrate() {
	printf 'Proof of a key migration, %s\n' "$marker" >"$work/message"
	remove_temporary_keys # of a killed run
	case $kind in
	in-place)
		migrate_in_place
		each_owner in-place prove_keys_in_place
		;;
	kms)
		find_kms_keys
		each_owner kms import_keys_of_owner
		batch=("${references[@]}")
		each_key follow_private_key
		note 'KMS cannot export the keys, nor read what the cluster has encrypted with AES. Keep the source.'
		;;
	*)
		prepare_destination
		each_owner 'restore replicate' clone_keys_of_owner
		each_owner 'wrap trusted-wrap pem' wrap_keys_of_owner
		[[ ! ${planned[has trusted]} ]] ||
			note 'Trusted keys are trusted again, but without their wrap and unwrap templates. No list shows those.'
		;;
	esac
	$dry_run || save_lists check_end_state
}

conclude() {
	repair_tries=2 makes_copy=false page=''
	[[ $lists ]] || remove_temporary_keys
	close_sessions
	[[ ! $(saved extra-hsm) ]] ||
		note "The source may still have the HSM that this script has added ($(saved extra-hsm))." \
			"The next run removes it."
	$dry_run || write_results || fail_run "Cannot write $csv."
	summarize
}

# Runs at every exit except kill -9, even within a function that has redirected the output or changed IFS.
finish() {
	local status=$? IFS=$' \t\n'
	trap '' INT TERM HUP
	exec 1>&"$output_copy" 2>&"$errors_copy"
	close_sessions
	report_findings . >&2
	# In a trap, a bare return gives the status from before the trap. In a subshell it does not.
	! $has_begun || (conclude) || ((status != 0)) || status=1
	clear_approval
	[[ ! $work ]] || rm -rf "$work"
	[[ ! $lock ]] || rm -f "$lock"
	exit "$status"
}

main() {
	work='' lock='' approval='' lists='' owner='' slot='' page='' extra_hsm='' other_side='' aws_output=''
	marker='' queue_login='' sent_slot='' batch_process=''
	has_begun=false has_failed=false has_migrated=false has_sessions=false reads_quotes=false
	is_cluster_imagined=false is_resumed_in_place=false compares_material=true makes_copy=false
	repair_tries=22 user_quorum=1 moving_keys=0 made_keys=0 progress=0 started='' last_progress=-5 last_results=0
	read_options "$@"
	check_options
	directory=$(dirname -- "$(realpath -- "${BASH_SOURCE[0]}")")
	plan=$directory/plan.json csv=$directory/result-$mode.csv
	read_all_credentials
	find_tools
	"guard_$mode"

	exec {output_copy}>&1 {errors_copy}>&2
	trap finish EXIT
	trap 'exit 130' INT TERM HUP
	trap : PIPE
	work=$(mktemp -d -t "$TAG.XXXXXXXXXX") && run_id=$(openssl rand -hex 4) || die 'cannot make a temporary directory'
	read_plan
	$reads_only || take_lock
	preflight
	judge_findings
	if [[ $kind == @(clone|cluster) && ! ${usernames[destination]} ]]; then
		configure_change
		$dry_run || { check_destination_contents; check_planned_work; judge_findings; }
	fi
	close_sessions
	has_begun=true

	say "${mode^} run: from ${cluster_id[source]} to ${cluster_id[destination]:-$kind} in ${region[destination]}"
	$dry_run || write_results || die "cannot write $csv"
	migrate
}

main "$@"
