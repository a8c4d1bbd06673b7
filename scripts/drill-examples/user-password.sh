#!/bin/bash
# Sets a new random password for the crypto user "alice", and saves it in the file alice.pw.
# Set CLOUDHSM_ROLE and CLOUDHSM_PIN to the credentials of an admin.

# Runs cloudhsm-cli, and stops unless the response reports success. The exit status alone is not reliable.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }
trap '[ $? = 0 ] || echo "$answer" >&2' EXIT

change() { hsm user change-password --username alice --role crypto-user --password "$new"; }

# Save the password before setting it, so that it survives a crash. A rerun reuses the saved password.
umask 077
[ -s alice.new ] || openssl rand -hex 12 >alice.new
new=$(cat alice.new)
# No list shows whether an HSM missed a password change, so set the password twice.
change
change
mv alice.new alice.pw
