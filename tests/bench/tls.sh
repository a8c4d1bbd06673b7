#!/usr/bin/env bash
# Compares the TLS handshake rate of nginx with the OpenSSL engine, with the OpenSSL provider, and with the same keys in
# plain files.
bench=$(dirname -- "$(realpath -- "$0")")
# shellcheck source=tests/applications/servers.sh
. "$bench/../applications/servers.sh" provider

export OPENSSL_ENGINES=$lab/engines
mkdir "$OPENSSL_ENGINES" file engine provider
cp "$LOCALHSM_TEST_ENGINE" "$OPENSSL_ENGINES/cloudhsm.so"

openssl genrsa -out carrier.key 2048
openssl pkey -in carrier.key -pubout -out carrier.pub
key import pem --path carrier.pub --label carrier --key-type-class rsa-public --attributes wrap=true
for name in rsa ec; do
	key wrap rsa-aes --payload-filter attr.label=$name attr.class=private-key --wrapping-filter attr.label=carrier \
		--hash-function sha1 --mgf mgf1-sha1 --path wrapped
	aes=$(head -c 256 wrapped | openssl pkeyutl -decrypt -inkey carrier.key -pkeyopt rsa_padding_mode:oaep | hex)
	tail -c +257 wrapped >payload
	openssl enc -d -id-aes256-wrap-pad -K "$aes" -iv A65959A6 -in payload |
		openssl pkey -inform DER -out file/$name.key
	cp $name.key engine
	cp $name.key provider
done
[ "$(id -u)" -ne 0 ] || localhsm set access --group www-data >/dev/null

trap 'jobs -p | xargs -r kill; wait; rm -rf "$lab"' EXIT
for way in file engine provider; do
	cd "$lab/work/$way" || exit
	cp ../*.crt ../hsm.cnf .
	[ $way = provider ] || providers default
	address=(-unix s.sock)
	start_nginx
done
python3 "$bench/handshakes.py" "$lab"/work/{file,engine,provider}
