#!/usr/bin/env bash
# Tests Bash completion by checking the candidates that pressing Tab would offer for each command line.
# shellcheck source=tests/runbooks/runbook.sh
. "$(dirname -- "$0")/../runbooks/runbook.sh"
cd - >/dev/null
# shellcheck source=cli/completions/cloudhsm-cli.bash
. "$LOCALHSM_TEST_BUILD/cli/cloudhsm-cli.bash"

# offers LINE CANDIDATE...: checks that completing LINE offers exactly these candidates, in this order.
offers() {
	local line=$1
	shift
	COMP_LINE=$line COMP_POINT=${#line} COMPREPLY=() COMP_WORDBREAKS=$' \t\n"\'><=;|&(:'
	_localhsm_complete "${line%% *}"
	same "completion of '$line'" "$*" "${COMPREPLY[*]}"
}

offers 'cloudhsm-cli us' user
offers 'cloudhsm-cli key wr' wrap
offers 'cloudhsm-cli key wrap ' aes-gcm aes-no-pad aes-pkcs5-pad aes-zero-pad cloudhsm-aes-gcm help rsa-aes \
	rsa-oaep rsa-pkcs
offers 'cloudhsm-cli quorum ' token-sign
offers 'cloudhsm-cli quorum h' help
offers 'cloudhsm-cli key list --max' --max-items
offers 'cloudhsm-cli key list >keys 2> errors --max' --max-items
offers 'cloudhsm-cli login --role ' admin crypto-user
offers 'cloudhsm-cli key generate-asymmetric-pair ml-dsa --mldsa-algorithm ' ML-DSA-44 ML-DSA-65 ML-DSA-87
offers 'cloudhsm-cli key unwrap aes-gcm --key-type-class e' ec-private
offers 'cloudhsm-cli key list --filter attr.ml' attr.mldsa-algorithm=
offers 'cloudhsm-cli key list --filter attr.wrap-' attr.wrap-with-trusted=
# Bash treats only the text after the last "=" as the word to complete.
offers 'cloudhsm-cli key list --filter attr.lab' attr.label=
offers 'cloudhsm-cli key wrap rsa-aes --hash-function=sha25' sha256
offers 'localhsm cloudhsmv2 describe-b' describe-backups
offers 'configure-cli add' add-cluster
offers 'cloudhsm-cli nonsense '
# No candidates are expected for a path, because Bash completes file names itself.
offers 'cloudhsm-cli key import pem --path '

# IDs are completed from the estate and the configuration. If those don't exist, completion must print nothing.
silent=$(localhsm __complete audit-log --cluster-id '' 2>&1; cloudhsm-cli __complete user list --cluster-id '' 2>&1)
same 'ids without an estate' '' "$silent"
offers 'localhsm audit-log --cluster-id '
[ ! -e "$LOCALHSM_HOME/estate.db" ] || fail 'completion made an estate'

localhsm set password-cost fast >/dev/null
cluster=$(localhsm up --admin-password 'Passw0rd!' | jq -r '.data["cluster-id"]')
hsms=$(localhsm status | jq -r '.data.clusters[0].hsms | map(.["hsm-id"]) | sort | join(" ")')
backups=$(localhsm cloudhsmv2 describe-backups | jq -r '.Backups | map(.BackupId) | sort | join(" ")')
for command in 'cloudhsm-cli user list --cluster-id' 'cloudhsm-cli key replicate --source-cluster-id' \
	'configure-cli --cluster-id' 'configure-cli add-cluster --cluster-id' \
	'configure-cli remove-cluster --cluster-id' 'localhsm audit-log --cluster-id' \
	'localhsm compare --destination-cluster-id' 'localhsm cloudhsmv2 create-hsm --cluster-id'; do
	offers "$command " "$cluster"
	offers "$command=clu" "$cluster"
done
# The ID lists are unquoted on purpose, so that each ID becomes one argument.
# shellcheck disable=SC2086
{
	offers 'localhsm fault set --hsm-id ' $hsms
	offers 'localhsm cloudhsmv2 delete-backup --backup-id ' $backups
	offers 'localhsm cloudhsmv2 list-tags --resource-id ' $backups "$cluster"
}
offers 'localhsm cloudhsmv2 create-hsm --availability-zone ' us-east-1a us-east-1b us-east-1c
offers 'localhsm cloudhsmv2 create-cluster --subnet-ids subnet-0000000000000001a subnet-0000000000000001b' \
	subnet-0000000000000001b
offers 'localhsm --region eu-west-' eu-west-1 eu-west-2 eu-west-3
offers 'localhsm cloudhsmv2 copy-backup-to-region --destination-region eu-west-' eu-west-1 eu-west-2 eu-west-3
offers 'configure-cli -a ' 10.0.1.4 10.0.2.4
offers 'cloudhsm-cli login --username '

# Exit status 3 tells the shell's completion function to offer file names.
status=0
localhsm __complete snapshot load '' >/dev/null || status=$?
same 'status where a file is wanted' 3 "$status"
localhsm __complete snapshot '' >/dev/null
