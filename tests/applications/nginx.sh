#!/usr/bin/env bash
# Tests the PKCS #11 library in nginx with two worker processes. Each worker logs in separately after it is forked.
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

export PATH=$PATH:/usr/sbin
openssl_config
rsa_pair web 0x01
openssl req -new -x509 -days 30 -engine pkcs11 -keyform engine -key 'pkcs11:token=hsm1;object=web;type=private' \
	-subj /CN=localhost -addext subjectAltName=DNS:localhost -out web.pem 2>/dev/null

cat >nginx.conf <<END
ssl_engine pkcs11;
env OPENSSL_CONF;
env LOCALHSM_HOME;
worker_processes 2;
pid $PWD/nginx.pid;
error_log $PWD/error.log info;
events { }
http {
	access_log off;
	client_body_temp_path $PWD/tmp;
	proxy_temp_path $PWD/tmp;
	fastcgi_temp_path $PWD/tmp;
	uwsgi_temp_path $PWD/tmp;
	scgi_temp_path $PWD/tmp;
	server {
		listen unix:$PWD/s.sock ssl;
		ssl_certificate $PWD/web.pem;
		ssl_certificate_key "engine:pkcs11:pkcs11:token=hsm1;object=web;type=private";
		ssl_session_cache off;
		location / { return 200 "worker \$pid\n"; }
	}
}
END
# When nginx is started by root, keep the workers running as root so that they can open the estate.
[ "$(id -u)" -ne 0 ] || sed -i '1i user root;' nginx.conf

step 'two workers answer'
nginx -p "$PWD" -e "$PWD/error.log" -c "$PWD/nginx.conf"
trap 'kill "$(cat nginx.pid)" 2>/dev/null || :; sleep 0.2; rm -rf "$lab"' EXIT
for _ in $(seq 20); do
	curl -s --unix-socket s.sock --cacert web.pem https://localhost/ || fail "$(tail -n 5 error.log)"
done >answers
same 'answers' 20 "$(grep -c '^worker' answers)"

step 'a key that is deleted is not used any more'
key delete --filter attr.label=web attr.class=private-key
! curl -s --unix-socket s.sock --cacert web.pem https://localhost/ >/dev/null || fail 'it was used'
