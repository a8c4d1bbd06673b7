#!/usr/bin/env bash
# This example migrates a 3DES key from a FIPS cluster to a non-FIPS cluster by wrapping it, and verifies the result
# with OpenSSL. It then replicates a key to a clone. In the source tree, scripts/demo builds localhsm and runs it.
#
# The example is based on the AWS blog post "How to migrate 3DES keys from a FIPS to a non-FIPS AWS CloudHSM cluster".
#
# usage: 3des.sh [--verbose] [--keep]
#
#   --verbose   Show every command, including the setup, with its full JSON output.
#   --keep      Keep the clusters, and explain how to use them.
#
# localhsm, cloudhsm-cli, openssl, and jq must be on the PATH.
#
# The commands are written as strings, which are printed and then evaluated, so the output shows exactly what ran.
# shellcheck disable=SC2016
verbose=false keep=false
for option; do
	case $option in
	--verbose) verbose=true ;;
	--keep) keep=true ;;
	*)
		echo 'usage: 3des.sh [--verbose] [--keep]' >&2
		exit 2
		;;
	esac
done
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

umask 077
output=$work/output

explain_kept_clusters() {
	cat <<-END

		The demo's clusters still exist. To list the keys of the old cluster, run:
		  export PATH=$(printf %q "${PATH%%:*}"):"\$PATH"
		  export LOCALHSM_HOME=$(printf %q "$LOCALHSM_HOME") LOCALHSM_CLIENT=$(printf %q "$work/old")
		  export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='alice:Passw0rd!'
		  cloudhsm-cli key list --verbose
		To remove the clusters, run: rm -r $(printf %q "$work")
	END
}
! $keep || trap 'echo "The files of the unfinished demo are in $work." >&2' EXIT

# explain TITLE [LINE...]: prints a heading for the next step of the demo, followed by any lines of explanation.
explain() {
	printf '\n== %s\n' "$1"
	shift
	[ $# -eq 0 ] || printf '%s\n' "$@"
}

# become USER HOST: runs the following commands as this HSM user, on the client host of the old or the new cluster.
become() {
	prompt="$1@$2\$"
	export LOCALHSM_CLIENT="$work/$2"
	case $1 in
	admin) export CLOUDHSM_ROLE=admin CLOUDHSM_PIN='admin:Adm1n-pass!' ;;
	*) export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN="$1:Passw0rd!" ;;
	esac
}

# setup COMMAND: runs a command that only --verbose shows, and saves its output for `field`.
setup() {
	! $verbose || printf '%s %s\n' "$prompt" "$1"
	if ! eval "$1" >"$output" 2>"$output.errors"; then
		cat "$output" "$output.errors" >&2
		fail "This command returned an error: $1"
	fi
	! $verbose || cat "$output" "$output.errors"
}

# field FILTER: applies a jq filter to the output of the last command.
field() {
	jq -er "$1" "$output"
}

# present COMMAND FILTER: prints and runs a command. Without --verbose, the jq filter shortens its result to one line.
present() {
	$verbose || printf '%s %s\n' "$prompt" "$1"
	setup "$1"
	if ! $verbose; then
		summary=$(field ".data | $2")
		printf '  -> %s\n' "$summary"
	fi
}

cluster_summary='"\(."cluster-id") is \(.state), with \(.hsms | length) HSMs"'
user_summary='"Created \(.role) \(.username)"'
key_summary='.key | "Created \(.attributes."key-type" | ascii_upcase) key \"\(.attributes.label)\" (\(."key-reference"))"'
oaep='-pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256'

# An application's key would already be in the old cluster. The demo imports one from OpenSSL, so that it knows the
# bytes and can check them at the end.
import_3des_key() {
	setup 'cloudhsm-cli key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 \
    --public-label import-public --private-label import-private --private-attributes unwrap=true'
	setup 'cloudhsm-cli key generate-file --encoding pem --path import.pem --filter attr.label=import-public'
	setup 'openssl rand -out original.key 24'
	setup "openssl pkeyutl -encrypt -pubin -inkey import.pem $oaep -in original.key -out original.wrapped"
	setup 'cloudhsm-cli key unwrap rsa-oaep --filter attr.label=import-private --hash-function sha256 \
    --mgf mgf1-sha256 --data-path original.wrapped --key-type-class des3 --label payments \
    --attributes encrypt=true decrypt=true'
}

# Has the cluster wrap the key for OpenSSL, which writes the bytes to migrated.key.
export_3des_key() {
	setup 'openssl genpkey -quiet -algorithm RSA -pkeyopt rsa_keygen_bits:2048 -out openssl.pem'
	setup 'openssl pkey -in openssl.pem -pubout -out openssl-public.pem'
	setup 'cloudhsm-cli key import pem --path openssl-public.pem --label openssl --key-type-class rsa-public \
    --attributes wrap=true'
	setup 'cloudhsm-cli key wrap rsa-oaep --payload-filter attr.label=payments --wrapping-filter attr.label=openssl \
    --hash-function sha256 --mgf mgf1-sha256 --path migrated.wrapped'
	setup "openssl pkeyutl -decrypt -inkey openssl.pem $oaep -in migrated.wrapped -out migrated.key"
}

# create_backup CLUSTER: prints the ID of a new backup. CloudHSM has no command that creates a backup, but it creates
# one whenever you delete an HSM.
create_backup() {
	local hsm
	hsm=$(add_hsm "$1" us-east-1a) && delete_hsm "$1" "$hsm" && newest_backup "clusterIds=$1"
}

cat <<'END'

Alice's application uses a 3DES key in a FIPS cluster. FIPS no longer approves
3DES, so she must move the key to a non-FIPS cluster. Restoring a backup can't
change a cluster's mode, so she has to wrap (encrypt) the key and carry it over.

The clusters are simulated, but the cryptography is real, and the cloudhsm-cli
commands are those that you would run on AWS. Each prompt names the HSM user
and the client host.
END
$verbose || echo 'Results are shortened to one line. Use --verbose to see the full JSON.'

explain 'Step 1: Create the old cluster, with Alice and her key'
become admin old
setup 'localhsm set password-cost fast'
present "localhsm up --hsm-type hsm1.medium --mode FIPS \\
    --admin-password 'Adm1n-pass!'" "$cluster_summary"
present "cloudhsm-cli user create --username alice --role crypto-user \\
    --password 'Passw0rd!'" "$user_summary"
become alice old
import_3des_key
echo 'The demo has imported a 3DES key from OpenSSL, with the label "payments".'
present 'cloudhsm-cli key list --filter attr.key-type=3des --verbose' \
	'.matched_keys[].attributes | "Found \"\(.label)\", with key check value \(."check-value")"'

explain 'Step 2: Create the new cluster'
become admin new
present "localhsm up --hsm-type hsm2m.medium --mode NON_FIPS \\
    --admin-password 'Adm1n-pass!'" "$cluster_summary"
new_cluster=$(field '.data."cluster-id"')
present "cloudhsm-cli user create --username alice --role crypto-user \\
    --password 'Passw0rd!'" "$user_summary"

explain 'Step 3: Generate a wrapping key pair in the new cluster' \
	'The private key stays in the new cluster, so only that cluster can unwrap.'
become alice new
present 'cloudhsm-cli key generate-asymmetric-pair rsa \
    --modulus-size-bits 2048 --public-exponent 65537 \
    --public-label wrapping --private-label unwrapping \
    --private-attributes unwrap=true' \
	'"Created keys \"\(.public_key.attributes.label)\" and \"\(.private_key.attributes.label)\""'
present 'cloudhsm-cli key generate-file --filter attr.label=wrapping \
    --encoding pem --path wrapping.pem' .message

explain 'Step 4: Import the public key into the old cluster'
become alice old
present 'cloudhsm-cli key import pem --path wrapping.pem --label wrapping \
    --key-type-class rsa-public --attributes wrap=true' "$key_summary"

explain 'Step 5: Wrap the 3DES key'
present 'cloudhsm-cli key wrap rsa-aes --payload-filter attr.label=payments \
    --wrapping-filter attr.label=wrapping \
    --hash-function sha256 --mgf mgf1-sha256 --path payments.wrapped' '"Wrote the encrypted key to \(.path)"'

explain 'Step 6: Unwrap the key in the new cluster' \
	'A wrapped key has no label or attributes, so Alice specifies them again.'
become alice new
present 'cloudhsm-cli key unwrap rsa-aes --data-path payments.wrapped \
    --filter attr.label=unwrapping --hash-function sha256 --mgf mgf1-sha256 \
    --key-type-class des3 --label payments \
    --attributes encrypt=true decrypt=true' \
	'.key.attributes | "Created \"\(.label)\", with key check value \(."check-value")"'

explain 'Step 7: Verify the result' \
	'The key check value has only 24 bits, so the demo also exports the migrated key' \
	'to OpenSSL and compares it with the original.'
export_3des_key
cmp -s original.key migrated.key || fail 'The migrated key differs from the original.'
echo '  -> All 24 bytes of the migrated key match the original'

explain 'Step 8: Replicate a key to a clone' \
	'A cluster that is restored from a backup is a clone. It has the keys that were' \
	'in the backup, and later keys can be replicated to it without wrapping.'
setup "(create_backup $new_cluster)"
backup=$(<"$output")
present "localhsm up --source-backup-id $backup" "$cluster_summary"
clone=$(field '.data."cluster-id"')
present "cloudhsm-cli key generate-symmetric aes --label payments-v2 \\
    --key-length-bytes 32 --attributes encrypt=true decrypt=true \\
    --cluster-id $new_cluster" "$key_summary"
echo 'Replication logs in to both clusters. The credentials for the clone are in'
echo 'DESTINATION_CLOUDHSM_ROLE and DESTINATION_CLOUDHSM_PIN.'
setup "export DESTINATION_CLOUDHSM_ROLE=crypto-user DESTINATION_CLOUDHSM_PIN='alice:Passw0rd!'"
present "cloudhsm-cli key replicate --filter attr.label=payments-v2 \\
    --source-cluster-id $new_cluster \\
    --destination-cluster-id $clone" .message
setup "cloudhsm-cli key list --cluster-id $clone"
field '[.data.matched_keys[].attributes.label] | index("payments") and index("payments-v2")' >/dev/null ||
	fail 'The clone is missing a key.'

printf '\nThe new cluster and its clone now have both the 3DES key and its AES successor.\n'
if $keep; then
	trap - EXIT
	explain_kept_clusters
fi

report_success
