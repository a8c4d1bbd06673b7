#!/usr/bin/env bash
# Runs the example key ceremony script, and verifies the evidence that it saves as an auditor would.
set -euo pipefail
published=$(realpath -- "$(dirname -- "$0")/published.sh")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

bash "$published" key-ceremony "$folder/the evidence"
if bash "$published" key-ceremony "$folder/the evidence"; then
	echo 'A second ceremony wrote into the evidence of the first' >&2
	exit 1
fi

cd "$folder/the evidence"
sha256sum --quiet --check SHA256SUMS
openssl dgst -sha256 -verify root.pem -signature restore.sig restore.txt
jq -r .token approvals/restore.json | base64 -d >../digest
for name in custodian2 custodian3; do
	jq -r --arg name "$name" '.signatures[] | select(.username == $name).signature' approvals/restore.json |
		base64 -d >../signature
	openssl pkeyutl -verify -pubin -inkey "public-keys/$name.pub" -pkeyopt digest:sha256 -in ../digest \
		-sigfile ../signature
done
[ "$(grep -c ' alone$' minutes.txt)" = 3 ]
jq -e '.data | .counts.critical == 0 and (.clusters | length) == 2' check.json
if grep -rE 'PRIVATE KEY|Passw0rd' .; then
	echo 'The evidence holds a secret' >&2
	exit 1
fi
