#!/usr/bin/env bash
# Tests the installed package on a minimal Debian system. tests/packaging/package runs this script there as root.
set -euo pipefail

fail() {
	echo "FAILED: $*" >&2
	exit 1
}

step() {
	echo "== $*" >&2
}

# as_user COMMAND: runs COMMAND in an ordinary user's login shell.
as_user() {
	su --login user --command "$1"
}

main_job='set -eu
	localhsm up --admin-password "Adm1n-pass!" | jq -r .data.config
	export CLOUDHSM_ROLE=admin CLOUDHSM_PIN="admin:Adm1n-pass!"
	cloudhsm-cli user create --username alice --role crypto-user --password "Passw0rd!" >/dev/null
	export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN="alice:Passw0rd!"
	cloudhsm-cli key generate-symmetric aes --label first --key-length-bytes 32 | jq -e ".error_code == 0" >/dev/null
	/opt/cloudhsm/bin/cloudhsm-cli key list | jq -e ".data.total_key_count == 1" >/dev/null'

step 'programs, man pages, and what examples need'
for program in /usr/lib/localhsm/bin/*; do
	program=${program##*/}
	if [ "$program" = configure ]; then
		! command -v configure || fail 'configure is on the PATH'
	else
		[ "$(command -v "$program")" = "/usr/bin/$program" ] || fail "no $program on the PATH"
	fi
	[ -x "/opt/cloudhsm/bin/$program" ] || fail "no $program under /opt/cloudhsm/bin"
	man --where "$program" >/dev/null || fail "no man page of $program"
done
command -v jq openssl >/dev/null
[ -s /opt/cloudhsm/java/cloudhsm-jce-5.18.1.jar ] || fail 'no jar'
openssl list -providers -provider cloudhsm >/dev/null
openssl engine cloudhsm >/dev/null
! dpkg-query --listfiles localhsm | grep '^/opt' || fail 'the package owns files under /opt'
grep -q HSM_IP_ADDRESS /opt/cloudhsm/etc/cloudhsm-cli.cfg

step 'an ordinary user'
useradd --create-home --shell /bin/bash user
config=$(as_user "$main_job")
[ "$config" = /home/user/.local/state/localhsm/client/etc/cloudhsm-cli.cfg ] || fail "configured: $config"
grep -q HSM_IP_ADDRESS /opt/cloudhsm/etc/cloudhsm-cli.cfg || fail 'a user has changed the machine'

step 'the endpoint, whose library the programs load only when they need it'
as_user 'localhsm run -- true'

step 'the runbooks and the manual'
as_user /usr/share/localhsm/runbooks/sdk3-custodian.sh
! find /usr/share/doc/localhsm -name '*.gz' ! -name 'changelog*' | grep . || fail 'links do not find compressed files'

step 'root, under /opt/cloudhsm'
config=$(sh -c "$main_job")
[ "$config" = /opt/cloudhsm/etc/cloudhsm-cli.cfg ] || fail "configured: $config"

step 'an application'
apt-get -qq install -y --no-install-recommends opensc >/dev/null 2>&1
pkcs11-tool --module /opt/cloudhsm/lib/libcloudhsm_pkcs11.so --login --pin 'alice:Passw0rd!' --list-objects | grep -q first ||
	fail 'the PKCS #11 library does not work'

step 'completion, as a new shell has it'
apt-get -qq install -y --no-install-recommends zsh fish python3-minimal libpython3-stdlib >/dev/null 2>&1
cat >tab.py <<'END'
# Types a line and TAB into an interactive shell, and prints all that it shows in a few seconds.
import os, pty, select, sys, time

pid, terminal = pty.fork()
if pid == 0:
    os.environ.update(TERM='xterm', HOME='/home/user', COLUMNS='80')
    os.chdir('/home/user')
    os.execvp(sys.argv[1], sys.argv[1:-1])
shown, begun, typed = b'', time.monotonic(), False
while time.monotonic() < begun + 15:
    if select.select([terminal], [], [], 0.2)[0]:
        try:
            shown += os.read(terminal, 65536)
        except OSError:
            break
    if not typed and time.monotonic() > begun + 5:
        typed = True
        os.write(terminal, sys.argv[-1].encode() + b'\t')
    if typed and b'generate-sym' in shown.split(sys.argv[-1].encode())[-1]:
        break
os.kill(pid, 9)
sys.stdout.buffer.write(shown)
END
echo 'autoload -U compinit; compinit -u' >/home/user/.zshrc
for shell in 'bash -i' 'zsh -i' 'fish -i'; do
	# $shell is unquoted on purpose, because it contains both the program and its option.
	# shellcheck disable=SC2086
	python3 tab.py $shell 'cloudhsm-cli key generate-s' >shown
	grep -q 'generate-symmetric' shown || mute="${mute-} $shell"
done

step 'the Client SDK comes and goes'
apt-get -qq install -y ./client-sdk.deb >log 2>&1 || fail "$(cat log)"
grep 'are in /usr/lib/localhsm/bin' log
[ "$(/opt/cloudhsm/bin/cloudhsm-cli)" = 'the real cloudhsm-cli' ] || fail 'our program is run for the real one'
! command -v cloudhsm-cli || fail 'our program is still on the PATH'
[ "$(cat /opt/cloudhsm/etc/cloudhsm-cli.cfg)" = 'the real template' ] || fail 'the configuration is ours'
as_user 'CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN="alice:Passw0rd!" /usr/lib/localhsm/bin/cloudhsm-cli key list' |
	jq -e '.data.total_key_count == 1' >/dev/null || fail 'our programs do not work beside the real ones'
for shell in 'bash -i' 'zsh -i' 'fish -i'; do
	# shellcheck disable=SC2086
	python3 tab.py $shell '/opt/cloudhsm/bin/cloudhsm-cli key generate-s' >shown
	! grep '__describe' shown || fail "$shell runs the real program to complete it"
done
apt-get -qq purge -y cloudhsm-cli >log 2>&1 || fail "$(cat log)"
CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='alice:Passw0rd!' cloudhsm-cli key list |
	jq -e '.data.total_key_count == 1' >/dev/null || fail 'the configuration did not come back'

step 'purged'
apt-get -qq purge -y localhsm >log 2>&1 || fail "$(cat log)"
for path in /opt/cloudhsm /var/lib/localhsm /usr/lib/localhsm /usr/share/localhsm /usr/bin/cloudhsm-cli \
	/usr/lib/*/*/cloudhsm.so /usr/bin/configure-* /usr/bin/localhsm; do
	if [ -e "$path" ] || [ -L "$path" ]; then
		fail "$path is left"
	fi
done
[ -z "${mute-}" ] || fail "these shells completed nothing:$mute"
