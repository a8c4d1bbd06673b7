#!/bin/bash
# Gives alice a new password, and keeps it in alice.pw. No list shows whether an HSM has missed it, so it is set twice.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }
change() { hsm user change-password --username alice --role crypto-user --password "$new"; }

[ -s alice.new ] || openssl rand -hex 12 >alice.new
new=$(cat alice.new)
change
change
mv alice.new alice.pw
