# Functions that start web servers with the RSA and EC keys from references.sh. Tests source this file from Bash. If
# root starts a server, the workers run as the user nobody in the group www-data.
#
# The start_* functions set these variables:
# - server: the server's process ID
# - address: the options that connect 'openssl s_client' to the server
# - reload: the signal that reloads the server
# shellcheck shell=bash
# shellcheck source=tests/applications/references.sh
. "$(dirname -- "${BASH_SOURCE[0]}")/references.sh"

server='' reload='' jail='' address=(-unix "$PWD/s.sock")

stop() {
	[ -n "$server" ] || return 0
	kill "$server" || :
	wait "$server" || :
	server=''
	rm -f s.sock
}
trap 'stop; rm -rf "$lab"' EXIT

# eventually COMMAND...: retries the command until it succeeds. Fails if the server exits or after 600 attempts.
eventually() {
	for _ in $(seq 600); do
		! "$@" || return 0
		kill -0 "$server" || break
		sleep 0.05
	done
	fail "$*: $(tail server.log)"
}

# request OPTION...: sends an HTTPS request to the server, passing the options to 'openssl s_client'.
request() {
	printf 'GET /data HTTP/1.0\r\n\r\n' |
		timeout 60 openssl s_client "${address[@]}" -CAfile trusted.crt -verify_return_error -ign_eof "$@"
}

is_listening() {
	[[ $(request -tls1_3 2>&1) == *CONNECTED* ]]
}

launch() {
	OPENSSL_CONF=$PWD/hsm.cnf setsid "$@" >server.log 2>&1 &
	server=$!
	eventually is_listening
}

workers() {
	cat "/proc/$server/task/$server/children"
}

has_ended() {
	[ ! -e "/proc/$1" ]
}

reload_server() {
	local old worker
	old=$(workers)
	kill "-$reload" "$server"
	for worker in $old; do
		eventually has_ended "$worker"
	done
	eventually is_listening
}

for_root() {
	[ "$(id -u)" -ne 0 ] || printf '%s\n' "$@"
}

for_engine() {
	[ "$way" != engine ] || echo "$1"
}

# Starts nginx with the configuration that AWS CloudHSM needs. The workers must find the estate without an 'env
# LOCALHSM_HOME' directive.
start_nginx() {
	cat >nginx.conf <<-END
		$(for_engine 'ssl_engine cloudhsm;')
		$(for_root 'user nobody www-data;')
		env CLOUDHSM_PIN;
		daemon off;
		worker_processes 2;
		pid nginx.pid;
		error_log stderr info;
		events { }
		http {
			access_log off;
			$(printf '%s_temp_path tmp; ' client_body proxy fastcgi uwsgi scgi)
			server {
				listen unix:$PWD/s.sock ssl;
				ssl_protocols TLSv1.2 TLSv1.3;
				ssl_certificate rsa.crt;
				ssl_certificate_key rsa.key;
				ssl_certificate ec.crt;
				ssl_certificate_key ec.key;
				return 200;
			}
		}
	END
	reload=HUP
	launch nginx -p "$PWD" -e stderr -c "$PWD/nginx.conf"
}

start_apache() {
	local port modules=/usr/lib/apache2/modules
	port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
	cat >apache.conf <<-END
		LoadModule mpm_event_module $modules/mod_mpm_event.so
		LoadModule authz_core_module $modules/mod_authz_core.so
		LoadModule ssl_module $modules/mod_ssl.so
		$(for_engine 'SSLCryptoDevice cloudhsm')
		$(for_root 'User nobody' 'Group www-data')
		ServerName localhost
		Listen 127.0.0.1:$port
		DefaultRuntimeDir .
		PidFile apache.pid
		ErrorLog server.log
		LogLevel info
		DocumentRoot $PWD
		SSLEngine on
		SSLCertificateFile rsa.crt
		SSLCertificateKeyFile rsa.key
		SSLCertificateFile ec.crt
		SSLCertificateKeyFile ec.key
	END
	reload=USR1 address=(-connect "127.0.0.1:$port")
	launch apache2 -d "$PWD" -f apache.conf -DFOREGROUND
}

# Starts HAProxy, which loads the provider itself. If $jail is set, HAProxy uses that directory as a chroot. The RSA key
# uses the cloudhsm-reference-pem encoding and the EC key uses reference-pem, so that both encodings are tested.
start_haproxy() {
	[ "$way" = provider-first ] || providers default
	key_files rsa cloudhsm-reference-pem
	cat rsa.crt rsa.key >rsa.pem
	cat ec.crt ec.key >ec.pem
	cat >haproxy.cfg <<-END
		global
			ssl-provider cloudhsm
			maxconn 100
			${jail:+chroot $jail}
			$(for_root 'user nobody' 'group www-data')
		frontend web
			mode http
			timeout client 60s
			bind unix@$PWD/s.sock ssl crt rsa.pem crt ec.pem
			http-request return status 200
	END
	reload=USR2 address=(-unix "$PWD/s.sock" -servername localhost)
	launch haproxy -W -db -f "$PWD/haproxy.cfg"
}

certify rsa
certify ec
cat rsa.crt ec.crt >trusted.crt
chmod 755 "$lab" .
chmod 644 data
