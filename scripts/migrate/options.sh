### Options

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
	given_cluster='' subnets='' hsm_count='' given_backup='' ca_cert='' ca_key='' overrides=''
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
		--allow-connected-key-store | --allow-missing-passwords | --allow-warnings) overrides+=" $1" ;;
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
