#!/usr/bin/env bash
# Tests what the openssl program, nginx, and 'localhsm run' do if the OpenSSL engine can't start.
# shellcheck source=tests/applications/references.sh
. "$(dirname -- "$0")/references.sh"

"$applications/../lib/bin/need-package" libmicrohttpd-dev
config=$LOCALHSM_HOME/client/etc/cloudhsm-dyn.cfg
add_engine 'default_algorithms = ALL'
printf '%s\n' 'ssl_engine cloudhsm;' 'pid nginx.pid;' 'events { }' >nginx.conf

# refuses CAUSE COMMAND...: checks that the command exits with status 1, names the cause, and writes no new.key.
refuses() {
	local status=0
	rm -f new.key
	"${@:2}" >said 2>&1 || status=$?
	same "the status of ${*:2}" 1 "$status"
	grep -qF -- "$1" said || fail "${*:2}: no '$1' in $(cat said)"
	[ ! -s new.key ] || fail "${*:2} wrote a key"
}

# under_run COMMAND...: runs the command with an openssl.cnf that loads the engine.
under_run() {
	localhsm run --network -- env OPENSSL_CONF="$PWD/hsm.cnf" "$@"
}

# no_warning: checks that the previous command's output doesn't have the warning.
no_warning() {
	! grep -qF 'ignored-engine' said || fail "$(cat said)"
}

# cannot_start CAUSE: checks each way to load the engine.
cannot_start() {
	local engine
	for engine in cloudhsm "$LOCALHSM_TEST_ENGINE"; do
		refuses "$1" openssl genrsa -engine "$engine" -out new.key 2048
		refuses "$1" openssl genrsa -engine "$engine" -out new.key 1024
		refuses "$1" openssl genpkey -engine "$engine" -algorithm RSA -out new.key
		refuses "$1" openssl genpkey -engine "$engine" -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out new.key
		refuses "$1" openssl ecparam -engine "$engine" -genkey -name prime256v1 -noout -out new.key
		refuses "$1" openssl req -engine "$engine" -new -newkey rsa:2048 -nodes -keyout new.key -subj /CN=new
		refuses "$1" openssl req -engine "$engine" -new -x509 -key ec.key -subj /CN=old
	done
	says '[ unavailable ]' openssl engine -t cloudhsm
	refuses "$1" localhsm run --network -- nginx -t -p "$PWD" -e stderr -c "$PWD/nginx.conf"
	no_warning

	says 'OpenSSL continued without the HSM' under_run openssl genrsa -out new.key 2048
	grep -A1 -F 'Warning 1 of 1 [ignored-engine]' said | grep -qF -- "$1" || fail "$(cat said)"
	refuses "$1" under_run openssl genrsa -engine cloudhsm -out new.key 2048
	no_warning
}

step 'an engine that starts causes no warning'
under_run openssl genrsa -out new.key 2048 >said 2>&1
no_warning
fails_with 'Error signing' openssl dgst -sign new.key -out sig data

step 'no reachable HSM'
for hsm in $(localhsm cloudhsmv2 describe-clusters --query 'Clusters[0].Hsms[].HsmId' --output text); do
	localhsm fault set --kind unreachable --hsm-id "$hsm" >/dev/null
done
cannot_start 'HSM is disconnected'
localhsm fault clear >/dev/null

step 'a client that only configure-cli has configured'
(
	cluster=$(localhsm cloudhsmv2 describe-clusters --query 'Clusters[0].ClusterId' --output text)
	export LOCALHSM_CLIENT=$lab/by-hand
	configure-cli --cluster-id "$cluster" --hsm-ca-cert "$LOCALHSM_HOME/client/etc/customerCA.crt"
	cannot_start 'Config key hostname has invalid value'
)

step 'an invalid configuration'
echo '{' >"$config"
cannot_start cloudhsm-dyn.cfg

step 'only the openssl program starts the engine with SET_USER_INTERFACE'
/usr/bin/python3 - <<-'END'
	import ctypes
	crypto = ctypes.CDLL("libcrypto.so.3")
	crypto.ENGINE_by_id.restype = ctypes.POINTER(ctypes.c_char)
	engine = crypto.ENGINE_by_id(b"cloudhsm")
	assert crypto.ENGINE_ctrl_cmd(engine, b"SET_USER_INTERFACE", ctypes.c_long(0), None, None, 1)
	assert not crypto.ENGINE_init(engine)
END

step "a later failure of the script doesn't hide the warning"
fails_with '[ignored-engine]' under_run sh -c 'openssl genrsa -out new.key 2048; false'

step 'config_diagnostics makes the failure fatal'
sed -i '1i config_diagnostics = 1' hsm.cnf
refuses cloudhsm-dyn.cfg under_run openssl genrsa -out new.key 2048
no_warning
