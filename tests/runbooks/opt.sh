#!/usr/bin/env bash
# Tests the commonly published CloudHSM setup steps, unchanged. The programs and a template configuration are in
# /opt/cloudhsm. The user copies the CA certificate there, runs configure-cli with sudo, and then works without root.
# The test runs in its own mount namespace with an empty /opt, and is skipped if it can't create that namespace.
# shellcheck source=tests/runbooks/runbook.sh
if [ "${1-}" != inside ]; then
	for unshare in 'unshare -m' 'unshare -rm'; do
		$unshare mount -t tmpfs none /opt 2>/dev/null || continue
		$unshare bash "$0" inside
		exit
	done
	echo 'no mount namespace can be made here' >&2
	exit 77
fi
. "$(dirname -- "$0")/runbook.sh"

step 'what the package leaves'
mount -t tmpfs -o mode=755 none /opt
mkdir -p /opt/cloudhsm/{bin,etc,run}
cp "$lab"/bin/* /opt/cloudhsm/bin
rm "$lab"/bin/*
cat >/opt/cloudhsm/etc/cloudhsm-cli.cfg <<'END'
{
  "clusters": [
    {
      "type": "hsm1",
      "cluster": {
        "hsm_ca_file": "/opt/cloudhsm/etc/customerCA.crt",
        "servers": [ { "hostname": "%%HSM_IP_ADDRESS%%", "port": 2223, "enable": true } ]
      }
    }
  ],
  "logging": {
    "log_type": "file",
    "log_file": "/opt/cloudhsm/run/cloudhsm-cli.log",
    "log_level": "info",
    "log_interval": "daily"
  }
}
END

# Set up unprivileged users, if possible, and a mock sudo. Like the real sudo, it switches to root and drops almost all
# environment variables.
chmod 755 "$lab"
mkdir "$lab/ann" "$lab/bob"
cat >"$lab/bin/sudo" <<'END'
#!/bin/bash
set -u
keep=(PATH="$PATH" HOME=/root SUDO_UID="$(id -u)" SUDO_GID="$(id -g)")
case $1 in
-E) shift && keep+=(LOCALHSM_HOME="${LOCALHSM_HOME-}" LOCALHSM_CLIENT="${LOCALHSM_CLIENT-}") ;;
esac
become=()
[ "$(id -u)" = 0 ] || become=(setpriv --reuid 0 --regid 0 --clear-groups)
# env takes the first words that have a = in them for variables, as sudo does.
"${become[@]}" env -i "${keep[@]}" "$@"
END
chmod 755 "$lab/bin/sudo"
if grep -q '^ *0 *0 *4294967295' /proc/self/uid_map; then
	{
		cat /etc/passwd
		echo "ann:x:4711:4711::$lab/ann:/bin/sh"
		echo "bob:x:4712:4712::$lab/bob:/bin/sh"
	} >"$lab/passwd"
	chmod 644 "$lab/passwd"
	mount --bind "$lab/passwd" /etc/passwd
	chown 4711:4711 "$lab/ann"
	chown 4712:4712 "$lab/bob"
	# Runs a command as an ordinary user. It keeps only the setuid and setgid capabilities, which the mock sudo
	# needs.
	as_user() {
		local user=$1 number=$2
		shift 2
		(cd "$lab/$user" && env -u LOCALHSM_HOME HOME="$lab/$user" setpriv --reuid "$number" --regid "$number" \
			--clear-groups --inh-caps=+setuid,+setgid --ambient-caps=+setuid,+setgid "$@")
	}
	ann() { as_user ann 4711 "$@"; }
	bob() { as_user bob 4712 "$@"; }
	own_home=$lab/ann
else
	# Root is the only user in this namespace. Mount an empty home directory to protect the machine's real /root.
	mount -t tmpfs none /root
	ann() { (cd "$lab/ann" && env -u LOCALHSM_HOME HOME=/root "$@"); }
	bob() { return 0; }
	own_home=/root
fi

step 'a template is no configuration'
ann /opt/cloudhsm/bin/cloudhsm-cli user list 2>err.txt && fail 'a template was taken for a configuration'
same 'the refusal' 'Error: "Config key hostname has invalid value %%HSM_IP_ADDRESS%%"' "$(cat err.txt)"

step 'a cluster, as the user makes it'
cat >"$lab/cluster.sh" <<'END'
set -euo pipefail
PATH=/opt/cloudhsm/bin:$PATH
localhsm set lag none >/dev/null
subnet=$(localhsm status --output json | jq -r '.data.subnets[0]."subnet-id"')
CLUSTER_ID=$(localhsm cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode FIPS \
	--subnet-ids "$subnet" --query Cluster.ClusterId --output text)
echo "$CLUSTER_ID" >cluster-id
localhsm cloudhsmv2 create-hsm --cluster-id "$CLUSTER_ID" --availability-zone us-east-1a \
	--ip-address 10.0.1.4 >/dev/null
localhsm cloudhsmv2 describe-clusters --filters clusterIds="$CLUSTER_ID" \
	--output text --query 'Clusters[].Certificates.ClusterCsr' >ClusterCsr.csr
openssl genrsa -out customerCA.key 2048 2>/dev/null
openssl req -new -x509 -days 3652 -key customerCA.key -out customerCA.crt -subj /CN=ca
openssl x509 -req -days 3652 -in ClusterCsr.csr -CA customerCA.crt -CAkey customerCA.key -CAcreateserial \
	-out CustomerHsmCertificate.crt 2>/dev/null
localhsm cloudhsmv2 initialize-cluster --cluster-id "$CLUSTER_ID" \
	--signed-cert file://CustomerHsmCertificate.crt --trust-anchor file://customerCA.crt >/dev/null
END
chmod 644 "$lab/cluster.sh"
ann /opt/cloudhsm/bin/localhsm set password-cost fast >/dev/null
ann bash "$lab/cluster.sh"

step 'the published order'
cat >"$lab/published.sh" <<'END'
set -e
CLUSTER_ID=$(cat cluster-id)
HSM_IP=$(/opt/cloudhsm/bin/localhsm cloudhsmv2 describe-clusters --filters clusterIds=$CLUSTER_ID \
	--query 'Clusters[0].Hsms[0].EniIp' --output text)
admin_password='Adm1n-pass#2'
sudo cp customerCA.crt /opt/cloudhsm/etc/customerCA.crt
sudo /opt/cloudhsm/bin/configure-cli -a $HSM_IP
sudo /opt/cloudhsm/bin/cloudhsm-cli cluster activate --password "${admin_password}"
export CLOUDHSM_ROLE=admin
export CLOUDHSM_PIN="admin:${admin_password}"
/opt/cloudhsm/bin/cloudhsm-cli user create \
  --username kmsuser --role crypto-user --password 'Cu-Passw0rd'
sudo /opt/cloudhsm/bin/configure-cli --disable-key-availability-check
/opt/cloudhsm/bin/cloudhsm-cli user list | jq -r '.data.users[] | .username'
CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=kmsuser:Cu-Passw0rd \
	/opt/cloudhsm/bin/cloudhsm-cli key generate-symmetric aes --label first --key-length-bytes 32 >/dev/null
END
chmod 644 "$lab/published.sh"
ann bash "$lab/published.sh" >out.txt 2>err.txt || fail "the order: $(cat out.txt err.txt)"
same 'what it says on standard error' '' "$(cat err.txt)"
same 'its users' 'admin app_user kmsuser' "$(tail -n 3 out.txt | sort | paste -sd ' ')"
[ ! -e "$own_home/.local/state/localhsm/client/etc" ] || fail 'a second configuration was written'

step 'what root has made can be read by everybody, also under a strict umask'
(umask 077 && ann sudo /opt/cloudhsm/bin/configure-cli --log-level debug)
same modes '644 755 755' "$(stat -c %a /opt/cloudhsm/etc/cloudhsm-cli.cfg /opt/cloudhsm/etc /opt/cloudhsm/run | paste -sd ' ')"
same owner 0 "$(stat -c %u /opt/cloudhsm/etc/cloudhsm-cli.cfg)"

step 'another user has a client and an estate of their own'
if [ "$own_home" != /root ]; then
	bob /opt/cloudhsm/bin/configure-cli --log-level info 2>err.txt && fail 'bob changed what is of everybody'
	grep -q 'Cannot write /opt/cloudhsm/etc/cloudhsm-cli.cfg: Permission denied' err.txt || fail "$(cat err.txt)"
	for line in 'configure-cli --log-level info' 'configure -a 10.0.1.4'; do
		ann bash -c "LOCALHSM_ERROR_DETAIL=1 /opt/cloudhsm/bin/$line" 2>err.txt && fail "$line needs no sudo"
		grep -q '^Hint: .*run the command with sudo' err.txt || fail "$(cat err.txt)"
		ann bash -c "sudo /opt/cloudhsm/bin/$line" >/dev/null
	done
	bob /opt/cloudhsm/bin/localhsm up --admin-password 'Passw0rd!' >up.json
	same 'the configuration of bob' "$lab/bob/.local/state/localhsm/client/etc/cloudhsm-cli.cfg" \
		"$(jq -r .data.config up.json)"
	bob /opt/cloudhsm/bin/cloudhsm-cli user list >users.json 2>err.txt
	same 'the users of bob' 'admin app_user' "$(jq -r '.data.users[].username' users.json | sort | paste -sd ' ')"
	rm "$(jq -r .data.config up.json)"
	bob env LOCALHSM_ERROR_DETAIL=1 /opt/cloudhsm/bin/configure-cli --log-level info 2>err.txt && fail 'no sudo'
	grep -qF "To create a private configuration instead, run 'configure-cli --cluster-id " err.txt ||
		fail "$(cat err.txt)"
	bob /opt/cloudhsm/bin/configure-cli --cluster-id "$(jq -r '.data."cluster-id"' up.json)"
	bob /opt/cloudhsm/bin/configure-cli --log-level info
	bob /opt/cloudhsm/bin/cloudhsm-cli user list | grep -q app_user || fail 'bob has no client of his own'
	ann /opt/cloudhsm/bin/cloudhsm-cli user list | grep -q kmsuser || fail 'ann lost her cluster'
	# A private client configuration must also find the CA certificate that was copied to /opt/cloudhsm/etc.
	ann env LOCALHSM_CLIENT="$lab/ann/.local/state/localhsm/client" /opt/cloudhsm/bin/configure-cli -a 10.0.1.4
	ann /opt/cloudhsm/bin/cloudhsm-cli user list | grep -q kmsuser || fail 'the CA of the prefix was not found'
fi

step 'sudo drops what names another estate, and is caught at it'
status=0
ann env LOCALHSM_HOME="$lab/ann/second one" sudo /opt/cloudhsm/bin/localhsm status 2>err.txt || status=$?
same 'exit status' 1 "$status"
# Check the fixed parts of the error message.
for part in 'sudo removed' \
	'so localhsm would use a different estate or client configuration. Run the command with sudo -E, or with sudo'; do
	grep -qF "$part" err.txt || fail "$(cat err.txt)"
done
advice=$(sed -n "s/.* or with \(sudo .*\)\"$/\1/p" err.txt)
same 'the advice' "sudo LOCALHSM_HOME='$lab/ann/second one'" "$advice"
ann bash -c "$advice /opt/cloudhsm/bin/localhsm set password-cost fast" >/dev/null
[ -e "$lab/ann/second one/estate.db" ] || fail 'the advice made no estate there'
ann env LOCALHSM_HOME="$lab/ann/second one" sudo -E /opt/cloudhsm/bin/localhsm status >/dev/null
if [ "$own_home" != /root ]; then
	ann env LOCALHSM_HOME="$lab/ann/second one" /opt/cloudhsm/bin/localhsm set password-cost standard >/dev/null ||
		fail 'what sudo made is not for the user who called it'
fi
ann env LOCALHSM_CLIENT=host sudo /opt/cloudhsm/bin/configure-cli -a 10.0.0.1 2>err.txt && fail 'two client hosts'
grep -qF "with sudo LOCALHSM_CLIENT=$lab/ann/host" err.txt || fail "$(cat err.txt)"

step 'sudo finds no estate, and says how to name one'
if [ "$own_home" != /root ]; then
	mv "$lab/bob/.local/state/localhsm" "$lab/bob/moved"
	configure=(LOCALHSM_ERROR_DETAIL=1 /opt/cloudhsm/bin/configure-cli --cluster-id "$(jq -r '.data."cluster-id"' up.json)")
	bob sudo "${configure[@]}" 2>err.txt && fail 'an estate was found'
	grep -qF "with 'sudo -E' or 'sudo LOCALHSM_HOME=<DIRECTORY>'" err.txt || fail "$(cat err.txt)"
	bob env LOCALHSM_HOME="$lab/bob/moved" sudo -E "${configure[@]}"
	bob sudo LOCALHSM_HOME="$lab/bob/moved" "${configure[@]}"
fi

step 'a lab of its own has its own client, also for root'
LOCALHSM_HOME=$lab/lab /opt/cloudhsm/bin/localhsm up --admin-password 'Passw0rd!' >up.json
same 'its configuration' "$lab/lab/client/etc/cloudhsm-cli.cfg" "$(jq -r .data.config up.json)"
