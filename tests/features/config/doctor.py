#!/usr/bin/env python3
"""Breaks a setup in many ways, and tests that 'localhsm doctor' names each cause and suggests a working repair.

Also tests that the error messages quoted in docs/troubleshooting.md exist in the source code.
"""

import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

import advice
import lab
import namespaces
from lab import PASSWORD, LabTest

ROOT = pathlib.Path(__file__).resolve().parents[3]
NOBODY = 65534

# Shell code that runs before each test command. $ID is the cluster ID, $HSM1 and $HSM2 are its HSM IDs, $CFG is the
# cloudhsm-cli configuration file, $SDK3 is that of key_mgmt_util, and $CA is the CA certificate file.
PRELUDE = f"""set -e
export LOCALHSM_ADMIN_PASSWORD='{PASSWORD}'
CFG=$LOCALHSM_CLIENT/etc/cloudhsm-cli.cfg CA=$LOCALHSM_CLIENT/etc/customerCA.crt
SDK3=$LOCALHSM_CLIENT/etc/cloudhsm_client.cfg
stranger() {{ openssl req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout other.key -out "$1"; }}
lock() {{ for _ in $(seq 12); do CLOUDHSM_ROLE=$1 CLOUDHSM_PIN=$2:wrong-one cloudhsm-cli user list || :; done; }}
as_admin() {{ CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:$LOCALHSM_ADMIN_PASSWORD cloudhsm-cli "$@"; }}
delete_hsm() {{ localhsm cloudhsmv2 delete-hsm --cluster-id "$ID" --hsm-id "$1"; }}
"""
LIST = "cloudhsm-cli user list"
LOGIN = "as_admin user list"
KEY = (f"CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='alice:{PASSWORD}' "
       "cloudhsm-cli key generate-symmetric aes --label new --key-length-bytes 16")
# This command tests a library's configuration file by making cloudhsm-cli use it.
LIBRARY = 'CLOUDHSM_CONFIG_FILENAME=$LOCALHSM_CLIENT/etc/cloudhsm-{}.cfg cloudhsm-cli user list'
KMU = f"key_mgmt_util singlecmd loginHSM -u CU -s alice -p '{PASSWORD}' findKey"
PROVIDER = "printf '%s\\n' 'openssl_conf = i' '[i]' 'providers = p' '[p]' 'cloudhsm = c' '[c]' 'activate = 1'"
STALE = """sed -i 's/"10\\.[0-9.]*"/"10.9.9.9"/'"""
# The address of the HSM $HSM1.
ADDRESS = "$(localhsm cloudhsmv2 describe-clusters --query 'Clusters[0].Hsms[0].EniIp' --output text)"
UNREACHABLE = 'localhsm fault set --kind unreachable --hsm-id "$HSM1"'
SDK3_CA = 'sed -i "s|$CA|$PWD/a.crt|" "$SDK3"'
ENFORCE = "as_admin cluster mtls set-enforcement --level cluster"

# Each case has a fixture name, a command that breaks the setup, the check that must fail, part of that check's message,
# and a client command that fails until the setup is repaired.
BROKEN = {
    "no_estate": ("hsm2m", 'rm -r "$LOCALHSM_HOME"', "estate", "There is no estate", LOGIN),
    "no_key": ("hsm2m", 'rm "$LOCALHSM_HOME/estate.key"', "estate", "is missing", LOGIN),
    "open_key": ("hsm2m", 'chmod 644 "$LOCALHSM_HOME/estate.key"', "estate", "read by other users", KEY),
    "damaged": ("hsm2m", 'seq 9999 >"$LOCALHSM_HOME/estate.db"', "estate", "cannot be read", LOGIN),
    "no_home": ("hsm2m", 'mv "$LOCALHSM_HOME" estate; unset LOCALHSM_HOME', "estate", "Cannot locate", KEY),
    "no_config": ("hsm2m", 'rm "$CFG"', "cli", "does not exist", KEY),
    "template": ("hsm2m", 'configure-cli remove-cluster --cluster-id "$ID"', "cli", "placeholder values", KEY),
    "invalid_config": ("hsm2m", 'echo { >"$CFG"', "cli", "is not valid", KEY),
    "odd_path": ("hsm2m", "export LOCALHSM_CLIENT=$PWD/$'a b\\'$(touch ran)\\n\\e[2J';"
                 "mkdir -p \"$LOCALHSM_CLIENT/etc\";"
                 'echo { >"$LOCALHSM_CLIENT/etc/cloudhsm-cli.cfg"', "cli", "is not valid", KEY + " && [ ! -e ran ]"),
    "no_ca": ("hsm2m", 'rm "$CA"', "cli", "No such file", KEY),
    "wrong_ca": ("hsm2m", 'stranger "$CA"', "cli", "correct CA", KEY),
    "chosen_ca": ("hsm2m", "stranger a.crt; configure-cli --hsm-ca-cert a.crt", "cli", "correct CA", KEY),
    "only_ca": ("hsm2m", 'stranger a.crt; configure-cli --hsm-ca-cert a.crt; rm "$CA"', "cli", "correct CA", KEY),
    "stale": ("hsm2m", STALE + ' "$CFG"', "cli", "are stale", KEY),
    "wrong_address": ("hsm2m", "configure-cli -a 10.9.9.9", "cli", "10.9.9.9, which doesn't exist", KEY),
    "other_cluster": ("hsm2m", 'sed -i "s/$ID/cluster-aaaaaaaaaaa/" "$CFG"', "cli", "doesn't exist", KEY),
    "outage": ("hsm2m", 'localhsm fault set --kind unreachable --cluster-id "$ID"', "cli", "'unreachable' fault", KEY),
    "configured_away": ("hsm2m", f"configure-cli -a {ADDRESS} --disable-key-availability-check; {UNREACHABLE}", "cli",
                        "every configured HSM", KEY),
    "one_away": ("hsm2m", UNREACHABLE, "cli", "availability check", KEY),
    "one_hsm": ("hsm2m", 'delete_hsm "$HSM1"', "cli", "availability check", KEY),
    "no_hsm": ("hsm2m", 'configure-cli --disable-key-availability-check; delete_hsm "$HSM1"; delete_hsm "$HSM2"',
               "cli", "no active HSM", KEY),
    "throttled": ("hsm2m", 'localhsm fault set --kind throttled --hsm-id "$HSM1";'
                  "configure-cli --default-retry-mode off", "faults", "throttled", KEY),
    "not_activated": ("initialized", "configure-cli --disable-key-availability-check", "users", "not activated", LOGIN),
    "locked_admin": ("saved", "lock admin admin", "users", "Every admin", LOGIN),
    "mtls_key": ("mtls", "mv ssl-client.key moved.key", "cli", "Mutual TLS", KEY),
    "mtls_enforced": ("mtls", ENFORCE + '; rm "$CFG"; localhsm join; cp ssl-client.key moved.key', "cli",
                      "requires a client certificate", KEY),
    "pkcs11": ("hsm2m", "configure-pkcs11 -a 10.9.9.9", "pkcs11", "doesn't exist", LIBRARY.format("pkcs11")),
    "jce": ("hsm2m", "stranger a.crt; configure-jce --hsm-ca-cert a.crt", "jce", "correct CA",
            LIBRARY.format("jce")),
    "dyn": ("hsm2m", 'echo [] >"${CFG/-cli.cfg/-dyn.cfg}"', "dyn", "is not valid", LIBRARY.format("dyn")),
    "variable": ("hsm2m", "export CLOUDHSM_CONFIG_FILENAME=/none", "config-variable", "/none", KEY),
    "sdk3_address": ("hsm1", "configure -a 10.9.9.9", "sdk3", "no HSM has that address", KMU),
    "sdk3_away": ("hsm1", f"configure-cli --disable-key-availability-check; {UNREACHABLE}; configure -a {ADDRESS}",
                  "sdk3", "doesn't respond", KMU),
    "sdk3_ca": ("hsm1", f"configure -a {ADDRESS}; stranger a.crt; {SDK3_CA}", "sdk3", "can't verify", KMU),
    "sdk3_no_ca": ("hsm1", f"configure -a {ADDRESS}; {SDK3_CA}", "sdk3", "a.crt", KMU),
    "sdk3_invalid": ("hsm1", f'configure -a {ADDRESS}; echo {{ >"$SDK3"', "sdk3", "never closed", KMU),
    "no_role": ("hsm2m", f"export CLOUDHSM_PIN='alice:{PASSWORD}'", "credentials", "CLOUDHSM_ROLE is not",
                "cloudhsm-cli key list"),
    "no_pin": ("hsm2m", "export CLOUDHSM_ROLE=admin", "credentials", "CLOUDHSM_PIN is not", LIST),
    "swapped": ("hsm2m", f"export CLOUDHSM_ROLE='{PASSWORD}' CLOUDHSM_PIN='admin:{PASSWORD}'", "credentials",
                "must be set to admin or", LIST),
    "other_role": ("hsm2m", f"export CLOUDHSM_ROLE=admin CLOUDHSM_PIN='Alice:{PASSWORD}'", "credentials",
                   "alice (role: crypto-user). A login would fail", "cloudhsm-cli key list"),
    "password_first": ("hsm2m", f"export CLOUDHSM_ROLE=admin CLOUDHSM_PIN='{PASSWORD}:admin'", "credentials",
                       "doesn't exist in any", LIST),
    "openssl_syntax": ("hsm2m", "echo '[open' >a.cnf; export OPENSSL_CONF=a.cnf", "openssl-config", "line 1",
                       "openssl req -x509 -newkey ed25519 -nodes -subj /CN=a -keyout a.key"),
    "openssl_missing": ("hsm2m", "export OPENSSL_CONF=/none", "openssl-config", "by OPENSSL_CONF",
                        "openssl req -x509 -newkey ed25519 -nodes -subj /CN=a -keyout a.key"),
    "openssl_path": ("hsm2m", "export OPENSSL_MODULES=/none", "openssl-paths", "does not exist",
                     "openssl list -provider legacy -providers"),
}
# Values for the placeholders in repair commands, and for the password that a user would enter at a prompt.
BLANKS = {"<FILE>": "lab.snapshot", "<CERTIFICATE>": "ssl-client.pem", "<KEY>": "moved.key",
          "cluster activate": f"cluster activate --password '{PASSWORD}'"}


class DoctorTest(LabTest):
    def start(self, recipe="hsm2m"):
        self.estate = self.lab.estate(recipe)
        cluster = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]
        self.env = {"ID": cluster["ClusterId"], **{f"HSM{n}": hsm["HsmId"] for n, hsm in enumerate(cluster["Hsms"], 1)}}

    def type(self, line, check=True):
        """Runs a shell command, and keeps its environment variables for the next command, as one shell would."""
        result = self.estate.shell(f"{PRELUDE}{line} || exit\nenv -0 >{self.lab.dir}/env", env=self.env, check=check)
        if result.status == 0:
            lines = pathlib.Path(self.lab.dir, "env").read_text().split("\0")[:-1]
            self.env = {**dict.fromkeys(self.estate.environment()), **dict(line.split("=", 1) for line in lines)}
        return result

    def doctor(self):
        result = self.estate.run("localhsm", "doctor", env=self.env)
        self.assertEqual(result.stderr, "")
        self.assertNotIn(PASSWORD, result.stdout)
        checks = result.data["checks"]
        broken = any(check["result"] == "broken" for check in checks)
        self.assertEqual((result.status, result.data["healthy"]), (int(broken), not broken))
        for check in checks:
            if check["result"] != "skipped":
                self.assertEqual("command" in check, check["result"] != "ok", check)
        return checks

    def findings(self, result="broken"):
        return [check for check in self.doctor() if check["result"] == result]

    def repair(self, check, cause, result="broken"):
        finding = next((each for each in self.findings(result) if result == "broken" or each["check"] == check), None)
        self.assertIsNotNone(finding)
        self.assertEqual(finding["check"], check, finding)
        self.assertIn(cause, finding["message"])
        command = finding["command"]
        for blank, value in BLANKS.items():
            command = command.replace(blank, value)
        self.type(command)
        self.assertNotIn(finding, self.doctor())

    @lab.exhaustive
    def test_each_problem_is_diagnosed_and_its_repair_works(self):
        for name, (recipe, damage, check, cause, client) in BROKEN.items():
            with self.subTest(name):
                self.start(recipe)
                self.type(damage)
                self.assertNotEqual(self.type(client, check=False).status, 0)
                self.repair(check, cause)
                self.assertEqual(self.findings(), [])
                self.type(client)

    def test_repair_for_a_mistyped_estate_directory_comes_with_a_caution(self):
        self.start()
        for configure in ":", f"configure-cli -a {ADDRESS}":
            self.type(f'{configure}; export LOCALHSM_HOME="$LOCALHSM_HOME-typo"')
            finding, = self.findings()
            variable = re.search(r"leave it unchanged, and correct .*(LOCALHSM_HOME)", finding["message"])[1]
            self.env[variable] = self.estate.home
            self.assertEqual(self.findings(), [])
            self.type(LOGIN)

    def test_sdk3_with_an_unsupported_hsm_type_is_broken_only_if_another_cluster_would_work(self):
        cause = "does not support hsm2m.medium"
        self.start()
        self.type(f"configure -a {ADDRESS}")
        self.assertEqual(self.findings(), [])
        for _ in "cloudhsm_client.cfg", "cloudhsm_mgmt_util.cfg":
            self.repair("sdk3", cause, "warning")
        self.assertNotIn("sdk3", [each["check"] for each in self.findings("warning")])

        self.type(f"address={ADDRESS}; localhsm up --hsm-type hsm1.medium; configure -a $address")
        self.assertNotEqual(self.type("key_mgmt_util singlecmd getHSMInfo", check=False).status, 0)
        self.repair("sdk3", cause)
        self.assertEqual(self.findings(), [])
        self.type("key_mgmt_util singlecmd getHSMInfo")

    @lab.exhaustive
    def test_unusable_credentials_are_diagnosed(self):
        self.start()
        self.type("lock crypto-user bob")
        usual = self.env
        for variables, cause in (
                ({"HSM_USER": "alice", "HSM_PASSWORD": PASSWORD, "n3fips_password": f"alice:{PASSWORD}"}, None),
                ({"HSM_USER": "alice", "HSM_PASSWORD": "7-chars"}, None),
                ({"HSM_USER": "alice", "HSM_PASSWORD": "6chars"}, "characters long"),
                ({"HSM_USER": "alice", "HSM_PASSWORD": "x" * 33}, "characters long"),
                ({"HSM_USER": PASSWORD, "HSM_PASSWORD": "alice"}, "doesn't exist in any"),
                ({"HSM_USER": "admin", "HSM_PASSWORD": PASSWORD}, "the required role"),
                ({"n3fips_password": PASSWORD}, "doesn't exist in any"),
                ({"DESTINATION_CLOUDHSM_ROLE": "crypto-user", "DESTINATION_CLOUDHSM_PIN": f"bob:{PASSWORD}"},
                 "bob (role: crypto-user). This user is locked")):
            with self.subTest(variables):
                self.env = {**usual, **variables}
                if cause:
                    self.repair("credentials", cause)
                self.assertEqual(self.findings(), [])

    def test_environment_credentials_of_an_mfa_user_are_diagnosed(self):
        self.start("mfa")
        self.env.update(CLOUDHSM_ROLE="crypto-user", CLOUDHSM_PIN=f"alice:{PASSWORD}")
        self.assertNotEqual(self.type("cloudhsm-cli key list", check=False).status, 0)
        self.repair("credentials", "has MFA enabled")

    def test_credentials_may_be_for_any_configured_cluster(self):
        self.start()
        self.type(f"localhsm up; export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='alice:{PASSWORD}'")
        self.assertEqual(self.findings(), [])

    @lab.exhaustive
    def test_password_change_missed_by_one_hsm_is_diagnosed(self):
        self.start()
        self.type('localhsm fault set --kind unreachable --hsm-id "$HSM2";'
                  "as_admin user change-password --username admin --role admin --password New-passw0rd;"
                  "localhsm fault clear; export CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:New-passw0rd")
        self.assertIn("credentials", [finding["check"] for finding in self.findings("warning")])
        self.type("for _ in $(seq 80); do cloudhsm-cli user list || :; done; unset CLOUDHSM_ROLE CLOUDHSM_PIN")
        locked = self.findings()[0]
        self.assertEqual(locked["check"], "users")
        self.assertRegex(locked["command"], f"delete-hsm .*{self.env['HSM2']}")

    def test_repair_uses_full_paths_if_programs_are_not_on_path(self):
        self.start()
        self.type('export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN="alice:$LOCALHSM_ADMIN_PASSWORD";'
                  "cloudhsm-cli key generate-symmetric aes --label old --key-length-bytes 32;"
                  "localhsm fault set --hsm-id $HSM2 --kind lost-write;"
                  "cloudhsm-cli key delete --filter attr.label=old; localhsm fault clear --hsm-id $HSM2")
        checks = self.estate.run("localhsm", "doctor", env={"PATH": "/none"}).data["checks"]
        command, = {each["command"] for each in checks if "key delete" in each.get("command", "")}
        self.assertEqual(command.count("/configure-cli --"), 3, command)

    @lab.exhaustive
    def test_doctor_agrees_with_status_and_summarizes_findings(self):
        self.start()
        self.type("for name in a b c d; do as_admin user create --username $name --role crypto-user --password "
                  '"$LOCALHSM_ADMIN_PASSWORD"; lock crypto-user $name; done')
        users = [finding for finding in self.findings("warning") if finding["check"] == "users"]
        self.assertEqual(len(users), 2)
        self.assertRegex(f"{users[1]['message']}; {users[1]['command']}", "locked: a and 3 more; localhsm check")
        cluster = self.estate.lab_command("status").data["clusters"][0]
        self.assertEqual((cluster["health"], cluster["findings"]), ("ok", {"critical": 0, "warning": 5}))
        self.type('delete_hsm "$HSM1"')
        self.assertEqual(self.estate.lab_command("status").data["clusters"][0]["health"], "one-hsm")
        self.assertRegex(self.type("localhsm doctor --output table || :").stdout,
                         r"\nFailed with 1 broken check and \d+ warnings\.\n$")
        self.type("configure-cli --disable-key-availability-check")
        self.assertEqual(self.estate.lab_command("status").data["clusters"][0]["health"], "ok")
        self.assertRegex(self.type("localhsm doctor").data["verdict"], r"^Passed with \d+ warnings\.$")

    def test_each_component_has_its_own_key_availability_check(self):
        self.start()
        self.type('configure-pkcs11 --cluster-id "$ID"; configure-cli --disable-key-availability-check;'
                  'delete_hsm "$HSM1"')
        self.assertEqual([finding["check"] for finding in self.findings()], ["pkcs11"])

    def test_repairs_initialize_and_activate_a_new_cluster(self):
        self.start("bare")
        self.type('localhsm cloudhsmv2 create-hsm --cluster-id "$ID" --availability-zone us-east-1a;'
                  'configure-cli --cluster-id "$ID" --disable-key-availability-check')
        self.repair("cli", "been initialized")
        self.repair("users", "not activated")
        self.assertEqual(self.findings(), [])
        self.type(LOGIN)

    def test_repair_adds_an_hsm_in_an_unused_availability_zone(self):
        for gone in "$HSM1", "$HSM2":
            self.start()
            self.type(f"delete_hsm {gone}")
            self.repair("cli", "availability check")
            hsms = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]["Hsms"]
            self.assertEqual(len({hsm["AvailabilityZone"] for hsm in hsms}), 2)

    def test_wrong_ca_for_one_of_two_clusters_is_repaired(self):
        self.start()
        self.type('localhsm up; cp "$CFG" "${CFG/-cli.cfg/-pkcs11.cfg}"')
        self.assertEqual(self.findings(), [])
        self.type('stranger "$CA"')
        self.repair("cli", self.env["ID"])
        self.repair("pkcs11", self.env["ID"])
        self.assertEqual(self.findings(), [])
        self.type(LIBRARY.format("pkcs11") + ' --cluster-id "$ID"')

    def test_repair_keeps_the_cluster_and_the_ca_file(self):
        self.start()
        other = self.type("localhsm up").data["cluster-id"]
        self.type(f'cp "${{CA%.crt}}-{other}.crt" own.crt; export LOCALHSM_CLIENT=$PWD/application;'
                  "configure-cli -a 10.9.9.9 --hsm-ca-cert own.crt")
        self.repair("cli", "doesn't exist")
        entry = self.type('jq ".clusters[0].cluster" "$CFG"').answer
        self.assertEqual((other, self.estate.path("own.crt")), (entry["cluster_id"], entry["hsm_ca_file"]))
        self.repair("pkcs11", "its own configuration file", "skipped")
        self.type(f'{LIBRARY.format("pkcs11")} --cluster-id {other}')

    def test_user_chooses_a_cluster_that_cannot_be_inferred(self):
        for damage in ('configure-jce -a 10.9.9.9; localhsm up --clone-of "$ID"',
                       "stranger a.crt; configure-jce -a 10.9.9.9 --hsm-ca-cert a.crt"):
            self.start()
            self.type(damage)
            finding, = self.findings()
            self.assertIn(self.env["ID"], finding["message"])
            self.assertNotEqual(self.type(finding["command"], check=False).status, 0)
            self.type(finding["command"].replace("<CLUSTER_ID>", self.env["ID"]))
            self.type(LIBRARY.format("jce") + ' --cluster-id "$ID"')

    def test_repair_of_one_of_several_clusters_keeps_every_setting(self):
        self.start("mtls")
        self.type('export FILE=${CFG/-cli.cfg/-pkcs11.cfg}; configure-pkcs11 --enable-certificate-storage;'
                  'configure-pkcs11 add-cluster --cluster-id "$(localhsm up | jq -r \'.data."cluster-id"\')";'
                  'cp ssl-client.key moved.key; sed -i s/ssl-client.key/moved.key/ "$FILE"')
        before = self.type('cat "$FILE"').answer
        self.type(STALE + ' "$FILE"')
        for _ in before["clusters"]:
            self.repair("pkcs11", "are stale")
        self.type('sed -i s/moved.key/missing.key/ "$FILE"')
        self.repair("pkcs11", "Mutual TLS")
        self.assertEqual(before, self.type('cat "$FILE"').answer)

    def test_sdk3_repair_keeps_the_cluster_and_the_settings(self):
        self.start("hsm1")
        address = self.type("localhsm up --hsm-type hsm1.medium").data["hsms"][0]["eni-ip"]
        self.type(f"""configure -a {address}; sed -i '/minimum_nodes/s/1/2/' "$SDK3" """)
        before = self.type('cat "$SDK3"').answer
        self.type(STALE + ' "$SDK3"')
        self.repair("sdk3", "no HSM has that address")
        self.assertEqual(before, self.type('cat "$SDK3"').answer)

    def test_each_library_gets_a_whole_command_without_a_warning(self):
        self.start("mtls")
        self.type(f'{ENFORCE}; delete_hsm "$HSM2"; cp "$CA" own.crt; export LOCALHSM_CLIENT=$PWD/application;'
                  'configure-cli --cluster-id "$ID" --hsm-ca-cert own.crt --disable-key-availability-check'
                  " --client-cert-hsm-tls-file ssl-client.pem --client-key-hsm-tls-file ssl-client.key")
        libraries = {"pkcs11", "jce", "dyn", "openssl-provider"}
        self.assertLessEqual(libraries, {each["check"] for each in self.findings("skipped")})
        self.type("configure-dyn --log-level warn")
        self.repair("dyn", "placeholder values")
        for library in libraries - {"dyn"}:
            self.repair(library, "its own configuration file", "skipped")
        self.assertLessEqual(libraries, {each["check"] for each in self.findings("ok")})

    def test_sdk3_gets_a_whole_command(self):
        self.start("hsm1")
        self.type('cp "$CA" own.crt; export LOCALHSM_CLIENT=$PWD/application;'
                  'configure-cli --cluster-id "$ID" --hsm-ca-cert own.crt')
        self.assertNotEqual(self.type(KMU, check=False).status, 0)
        self.repair("sdk3", "not configured", "skipped")
        self.type(KMU)

    def test_sdk3_repair_works_after_configure_ran_without_the_ca_file(self):
        self.start("hsm1")
        self.type('cp "$CA" own.crt; export LOCALHSM_CLIENT=$PWD/application;'
                  'configure-cli --cluster-id "$ID" --hsm-ca-cert own.crt;'
                  """configure -a "$(localhsm cloudhsmv2 describe-clusters | jq -r '.Clusters[0].Hsms[0].EniIp')" """)
        self.assertNotEqual(self.type(KMU, check=False).status, 0)
        self.repair("sdk3", "hsm_ca_file")
        self.type(KMU)

    def test_the_pkcs11_library_gets_every_cluster_of_the_client(self):
        self.start()
        self.type("""export NEW=$(localhsm up | jq -r '.data."cluster-id"'); cp "$CA" first.crt;"""
                  """cp "$(jq -r '.clusters[1].cluster.hsm_ca_file' "$CFG")" second.crt;"""
                  'export LOCALHSM_CLIENT=$PWD/application; configure-cli --cluster-id "$ID" --hsm-ca-cert first.crt;'
                  'configure-cli add-cluster --cluster-id "$NEW" --hsm-ca-cert second.crt')
        self.repair("pkcs11", "its own configuration file", "skipped")
        clusters = self.type("cat application/etc/cloudhsm-pkcs11.cfg").answer["clusters"]
        self.assertEqual([each["cluster"]["cluster_id"] for each in clusters], [self.env["ID"], self.env["NEW"]])
        self.assertEqual(self.findings(), [])

    def test_the_cluster_certificate_is_not_a_ca(self):
        self.start()
        self.type("localhsm cloudhsmv2 describe-clusters --query 'Clusters[0].Certificates.ClusterCertificate' "
                  "--output text >own.crt; configure-cli --hsm-ca-cert own.crt")
        self.assertIn("cluster's own certificate", self.type(f"LOCALHSM_ERROR_DETAIL=1 {LIST}", check=False).stderr)
        self.repair("cli", f"the certificate of cluster {self.env['ID']}, not a CA")
        self.type(KEY)

    def test_a_full_disk_is_reported_while_an_application_keeps_the_estate_open(self):
        if not namespaces.WITH_MOUNTS.get("root"):
            self.skipTest("user namespaces cannot be created here")
        self.start()
        script = f"""mkdir disk && mount -t tmpfs -o size=8m none disk && cp -a "$LOCALHSM_HOME" disk/estate
            export LOCALHSM_HOME=$PWD/disk/estate
            coproc cloudhsm-cli interactive
            echo 'user list' >&"${{COPROC[1]}}" && grep -q error_code <&"${{COPROC[0]}}"
            cat /dev/zero >disk/fill || localhsm doctor --output text || rm disk/fill
            localhsm doctor >/dev/null && {KEY}"""
        done = self.estate.run(*namespaces.WITH_MOUNTS["root"], "unshare", "--mount", "bash", "-ec", script,
                               check=True)
        self.assertRegex(done.stdout, r"(?m)^broken +estate .*[Nn]o space")

    def test_the_write_test_leaves_an_almost_full_disk_usable(self):
        if not namespaces.WITH_MOUNTS.get("root"):
            self.skipTest("user namespaces cannot be created here")
        self.start()
        script = f"""mkdir disk && mount -t tmpfs -o size=8m none disk && cp -a "$LOCALHSM_HOME" original
            export LOCALHSM_HOME=$PWD/disk/estate
            for free in $(seq 70 15 160) 1000; do
                rm -rf disk/* && cp -a original disk/estate && {KEY} >/dev/null
                head -c $((($(df -k --output=avail disk | tail -n 1) - free) * 1024)) /dev/zero >disk/fill
                localhsm doctor >/dev/null && status=0 || status=$?
                {KEY} >/dev/null
                echo $free $status
            done"""
        done = self.estate.run(*namespaces.WITH_MOUNTS["root"], "unshare", "--mount", "bash", "-ec", script,
                               check=True)
        self.assertEqual("1000 0", done.stdout.splitlines()[-1])

    def test_expiring_client_certificate_of_a_library_is_reported(self):
        self.start("mtls")
        self.type("openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=app -keyout app.key |"
                  "openssl x509 -req -CA root.crt -CAkey root.key -days 5 -out app.crt"
                  " -extfile <(echo basicConstraints=CA:FALSE);"
                  'configure-pkcs11 --cluster-id "$ID" --client-cert-hsm-tls-file app.crt'
                  " --client-key-hsm-tls-file app.key")
        self.assertEqual([each["check"] for each in self.findings("warning") if "to expire" in each["message"]],
                         ["pkcs11"])

    def test_a_missing_http_library_is_a_warning(self):
        self.start()
        self.assertIn("http-server", [each["check"] for each in self.findings("ok")])
        self.estate.write("libmicrohttpd.so.12", "not a library")
        self.env["LD_LIBRARY_PATH"] = self.estate.work
        finding, = (each for each in self.findings("warning") if each["check"] == "http-server")
        self.assertIn("needs libmicrohttpd", finding["message"])
        self.assertRegex(finding["command"], "install libmicrohttpd")

    def test_missing_namespaces_are_reported_with_the_remedy_for_ubuntu(self):
        if not namespaces.WITH_MOUNTS.get("root"):
            self.skipTest("user namespaces cannot be created here")
        self.start()
        done = self.estate.run(*namespaces.REFUSING, "localhsm", "doctor", "--output", "text", env=self.env)
        self.assertRegex(done.stdout, r"(?s)skipped +isolation .*apparmor_restrict_unprivileged_userns=0")
        self.type("mkdir .aws; touch .aws/credentials; export HOME=$PWD")
        done = self.estate.run(*namespaces.REFUSING, "localhsm", "doctor", "--output", "text", env=self.env)
        self.assertRegex(done.stdout, r"skipped +isolation .*refuse to start without --network")

    def test_an_outdated_jar_in_the_maven_cache_is_replaced(self):
        self.start()
        self.type('eval "$(localhsm env)"; export HOME=$PWD')
        if not self.env.get("LOCALHSM_JCE_JAR"):
            self.skipTest("it needs the JCE provider")
        cached = pathlib.Path(self.estate.path(".m2/repository/com/amazonaws/cloudhsm/5.18.1/cloudhsm-5.18.1.jar"))
        cached.parent.mkdir(parents=True)
        cached.write_text("AWS's own provider must never be overwritten")
        self.assertIn("maven", [each["check"] for each in self.findings("skipped")])
        cached.write_text("localhsm/internal/Native.class")
        self.repair("maven", "differs from the installed JAR file", "warning")
        self.assertIn("maven", [each["check"] for each in self.findings("ok")])

    def test_the_algorithms_that_are_reported_missing_are_those_that_fail(self):
        self.start("nonfips_keys")
        message, = (each["message"] for each in self.findings("ok") if each["check"] == "algorithms")
        self.assertIn("OpenSSL {}.{}.".format(*lab.openssl_version()), message)
        missing = message.partition(" lacks ")[2]
        self.estate.write("digest", "x" * 64)
        for algorithm, command in (
                ("ML-DSA", "key generate-asymmetric-pair ml-dsa --mldsa-algorithm ML-DSA-44 --public-label a "
                 "--private-label b"),
                ("Ed25519ph", "crypto sign ed25519ph --key-filter attr.label=ed-priv --data-type digest "
                 "--hash-function sha512 --data-path digest")):
            answer = self.estate.run("cloudhsm-cli", *command.split(), env=lab.ALICE).answer
            self.assertTrue(lab.lacks_openssl(answer) if algorithm in missing else answer["error_code"] == 0, answer)

    def test_warnings_do_not_change_the_exit_status(self):
        self.start()
        self.type("lock crypto-user bob; configure-cli --log-file \"$CFG/log\"; mkdir aws;"
                  "touch aws/cloudhsm-cli; chmod +x aws/cloudhsm-cli;"
                  f"printf '[work]\\naws_access_key_id = AKIA{PASSWORD}\\n' >keys;"
                  'localhsm fault set --kind lost-write --hsm-id "$HSM1";'
                  "export AWS_SHARED_CREDENTIALS_FILE=$PWD/keys PATH=$PWD/aws:$PATH")
        self.assertEqual(self.findings(), [])
        self.assertIn(f"localhsm fault clear --hsm-id {self.env['HSM1']} && "
                      f"{self.lab.bin}/cloudhsm-cli user change-password --username bob --role crypto-user",
                      [finding["command"] for finding in self.findings("warning")])
        for check, cause in (("log", "Not a directory"), ("faults", "lost-write"), ("aws-sdk", "aws/cloudhsm-cli"),
                             ("aws-profile", "profile work")):
            self.repair(check, cause, "warning")

    def test_openssl_provider_configuration_is_repaired(self):
        self.start()
        modules = pathlib.Path(self.lab.prefix, "lib", "ossl-modules")
        modules.mkdir(parents=True)
        (modules / "cloudhsm.so").touch()
        self.addCleanup((modules / "cloudhsm.so").unlink)
        self.type(PROVIDER + " | sed '/^providers/d; s/\\[p]/[provider_sect]/' >a.cnf;"
                  "export OPENSSL_CONF=$PWD/a.cnf OPENSSL_MODULES=$PWD")
        self.repair("openssl-config", "providers = provider_sect")
        self.repair("openssl-config", "loads the provider 'cloudhsm'")
        self.assertEqual(self.findings(), [])
        self.assertEqual(self.type("tail -n 2 a.cnf").stdout, f"[c]\nmodule = {modules}/cloudhsm.so\n")
        # Don't suggest setting OPENSSL_MODULES, because that would hide OpenSSL's own providers.
        self.assertNotIn("OPENSSL_MODULES", str(self.doctor()))
        self.type("unset OPENSSL_CONF OPENSSL_MODULES")
        self.assertIn(f"module = {modules}/cloudhsm.so", str(self.doctor()))

    def test_suggested_openssl_setting_works_in_a_directory_with_an_odd_name(self):
        self.start()
        self.type("odd='a b#$c'; mkdir -p \"$odd\"/{bin,lib/ossl-modules}; touch \"$odd/lib/ossl-modules/cloudhsm.so\";"
                  'cp -L "$(command -v localhsm)" "$odd/bin"')

        def checks():
            return self.estate.run(self.estate.path("a b#$c/bin/localhsm"), "doctor", env=self.env).data["checks"]

        setting, = (found for each in checks() for found in re.findall("add '(module = .*)' to", each["message"]))
        self.type(f"{PROVIDER} {shlex.quote(setting)} >a.cnf; export OPENSSL_CONF=$PWD/a.cnf")
        self.assertEqual([each["result"] for each in checks() if each["check"] == "openssl-config"], ["ok"])

    def test_stopped_process_that_holds_the_lock_is_reported(self):
        self.start()
        script = "import fcntl, os, sys; f = open(sys.argv[1]); fcntl.flock(f, fcntl.LOCK_EX); os.kill(os.getpid(), 19)"
        with subprocess.Popen([sys.executable, "-c", script, f"{self.estate.home}/estate.lock"]) as holder:
            self.addCleanup(holder.kill)
            os.waitid(os.P_PID, holder.pid, os.WSTOPPED)
            try:
                self.repair("estate", f"process {holder.pid} ")
            finally:
                holder.kill()
        self.type(KEY)

    def test_process_with_a_deleted_database_file_is_reported(self):
        self.start()
        with lab.LiveSession(self.estate) as session:
            session.must(lab.LOGIN_ALICE)
            session.must("key generate-symmetric aes --key-length-bytes 16 --label kept")
            for name in "shm", "wal":
                os.remove(f"{self.estate.database()}-{name}")
            finding, = [each for each in self.findings() if each["check"] == "estate"]
            self.assertIn(f"process {session.process.pid} ", finding["message"])
            session.end()
        self.assertEqual(self.findings(), [])
        self.assertEqual(self.estate.ask("key", "list", as_user=lab.ALICE)["total_key_count"], 1)

    def test_file_permission_problems_are_repaired(self):
        for name, damage, check, command in (
                ("read-only", 'chmod -R a-w "$LOCALHSM_HOME"', "rights", "chmod"),
                ("configuration", 'chmod 0 "$CFG"', "cli", "chmod"),
                ("CA", 'chmod 0 "$CA"', "cli", "chmod")):
            with self.subTest(name):
                self.start()
                self.type(damage)
                finding = next(each for each in json.loads(self.unprivileged("localhsm doctor || :"))["data"]["checks"]
                               if each["result"] == "broken")
                self.assertEqual((finding["check"], finding["command"].split()[0]), (check, command))
                self.unprivileged(f"{finding['command']} && localhsm doctor && {KEY}")

    def test_database_owned_by_root_is_repaired_with_chown(self):
        if os.geteuid() != 0:
            self.skipTest("only root can give files away")
        self.start()
        self.unprivileged("localhsm doctor")
        os.chown(self.estate.database(), 0, 0)
        finding = json.loads(self.as_nobody("localhsm doctor || :"))["data"]["checks"][0]
        self.assertIn("is owned by another user", finding["message"])
        self.assertEqual(finding["command"], f"sudo chown -h {NOBODY} {self.estate.database()}")
        self.type(finding["command"].removeprefix("sudo "))
        self.as_nobody(f"localhsm doctor && {KEY}")

    def unprivileged(self, line):
        """Runs a shell command as a non-root user who owns the estate, and returns its output."""
        if os.geteuid() != 0:
            return self.type(line).stdout
        os.chmod(self.lab.dir, 0o755)
        self.type(f"chown -R {NOBODY} {self.estate.dir}")
        return self.as_nobody(line)

    def as_nobody(self, line):
        return subprocess.run(["bash", "-c", line], env=self.estate.environment(), cwd=self.estate.work, user=NOBODY,
                              check=True, capture_output=True, encoding="utf-8").stdout

    def test_doctor_changes_nothing_and_attempts_no_login(self):
        self.start("hsm1")
        self.type('configure -a "$(jq -r ".clusters[0].cluster.servers[0].hostname" "$CFG")";'
                  'rm -r "$LOCALHSM_CLIENT/run";'
                  "localhsm fault set --kind throttled --requests 3;"
                  "export CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:wrong-one")

        def state():
            return (sorted(pathlib.Path(self.estate.client).rglob("*")),
                    [self.estate.sql(f"SELECT * FROM {table}") for table in self.estate.tables()])
        before = state()
        self.assertEqual(self.findings(), [])
        self.assertEqual(state(), before)

    def test_doctor_does_not_create_an_estate(self):
        estate = self.lab.estate("none")
        result = estate.run("localhsm", "doctor", "--output", "table")
        self.assertEqual(result.status, 1)
        self.assertRegex(result.stdout, r"(?m)^broken +estate +There is no estate at .*\n +localhsm up\nskipped +cli ")
        self.assertEqual(os.listdir(estate.dir), ["work"])

    def test_messages_in_troubleshooting_guide_exist_in_the_source(self):
        texts = [advice.read("include/base/errors.def"), advice.read("src/config/client-log.c")]
        messages = re.findall(r"(?m)^\| `([^`]+)` \|.*\|.*\|$", (ROOT / "docs/troubleshooting.md").read_text())
        self.assertGreater(len(messages), 15)
        for message in messages:
            self.assertTrue(any(message.replace("…", "{}") in text for text in texts), message)


if __name__ == "__main__":
    lab.main()
