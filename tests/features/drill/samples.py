#!/usr/bin/env python3
"""Pastes each code sample of 'localhsm drill' into a faulty script. The trial that printed the sample must then pass.

A row without a sample follows the words of a fix instead.
"""

import os
import pathlib
import sys
from typing import NamedTuple

import lab
import recipes
import signing
import unavailable
from drill_case import make_estate
from lab import ADMIN, ALICE, PASSWORD

OUTPUT = pathlib.Path(__file__).resolve().parents[3] / "src/lab/drill/output"
JDK, JAR = os.environ.get("LOCALHSM_TEST_JDK"), os.environ.get("LOCALHSM_TEST_JAR")


def make_estate_with_more_users(estate):
    make_estate(estate)
    estate.make_users("bob", "dave")
    estate.ask("key", "share", "--filter", "attr.label=kek", "--username", "bob", "--role", "crypto-user",
               as_user=ALICE)
    estate.ask("key", "generate-symmetric", "generic-secret", "--key-length-bytes", "32", "--label", "mac",
               "--attributes", "sign=true", as_user=ALICE)
    recipes.make_admins(estate, "officer")
    estate.lab_command("approve", "--register", f"admin:{PASSWORD}", "--register", f"officer:{PASSWORD}")


def make_two_clusters(estate):
    make_estate_with_more_users(estate)
    estate.up("other", "--hsms", "1")


ONE_CLUSTER = signing.recipe("drilled-samples", make_estate_with_more_users)
TWO_CLUSTERS = signing.recipe("drilled-samples-two-clusters", make_two_clusters)


class Row(NamedTuple):
    sample: str  # The name of the sample's file, or "" if the fix has none.
    cause: str
    trial: str
    script: str  # The script, in which BODY stands for the faulty or the repaired code.
    faulty: str
    repaired: str  # The repaired code, in which SAMPLE stands for the sample that the drill printed.
    login: dict = ALICE
    estate: str = ONE_CLUSTER
    language: str = "sh"
    stays_stuck: bool = False  # True if the repaired script can only report the failure.


def shell(function, command, variables):
    """Returns a script that defines the function and the variables that a sample uses."""
    return (f"set -eu; {variables}\n"
            f"{function}() {{ cloudhsm-cli {command} ${{cluster_id:+--cluster-id $cluster_id}}; }}\nBODY")


def change(sample, trial, command, variables, **more):
    """Returns a row for a script that doesn't check whether its change reached every HSM."""
    return Row(sample, "coverage", trial, shell("repeat_change", command, variables), "repeat_change",
               "repeat_change\nSAMPLE", **more)


GENERATE = "key generate-symmetric aes --key-length-bytes 32 --label new"
LOGIN = f"login --username alice --role crypto-user --password {PASSWORD}"
CREATE_KEY = shell("create_key", GENERATE, "label=new")
DELETE_KEY = shell("delete_key", "key delete --filter attr.label=data", "label=data")
DELETE_AND_LIST = """(delete_key) || true
cloudhsm-cli key list ${cluster_id:+--cluster-id $cluster_id} --filter attr.label=data |
    jq -e '.error_code == 0 and .data.total_key_count == 0'"""
SET = "key set-attribute --filter attr.label=data --name"
SET_TWICE = """[ -s reference ] || cloudhsm-cli key list --filter attr.label=data | grep -o '0x[0-9a-f]*' >reference
for _ in 1 2; do cloudhsm-cli key set-attribute --filter key-reference=$(cat reference) --name {}; done"""
BOB, CAROL = "--username bob --role crypto-user", f"--username carol --role crypto-user --password {PASSWORD}"
CHECKED = "hsm() {\nSAMPLE}\n"
WRAP = "key wrap aes-no-pad --payload-filter attr.label=data --wrapping-filter attr.label=kek"
EXPORT_KEY = f"""label=data
delete_key() {{ cloudhsm-cli key delete --filter attr.label=data || exit 1; }}
cloudhsm-cli {WRAP} --path new && mv new data.wrapped || exit 1
BODY"""
SET_VALUE = "quorum token-sign set-quorum-value --value 2 --service"
SET_WITH_APPROVAL = f"""cloudhsm-cli {SET_VALUE} quorum
mkfifo lines answers
cloudhsm-cli interactive <lines >answers &
exec 3>lines 4<answers
hsm() {{ echo "$*" >&3; sed '/^}}$/q' <&4 | grep '"error_code": 0' || exit 1; }}
hsm login --username admin --role admin --password {PASSWORD}
hsm quorum token-sign generate --service quorum --token token
localhsm approve token
hsm {SET_VALUE} quorum --approval token"""
REGISTER_ANCHOR = """set -e
[ -e ca.pem ] || openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -keyout ca.key -subj /CN=ca -out ca.pem
register() { cloudhsm-cli cluster mtls register-trust-anchor --path ca.pem; }
coverage() { cloudhsm-cli cluster mtls list-trust-anchors | jq -r '.data.trust_anchors[]."cluster-coverage"'; }
BODY"""
COPY_BACKUP = """set -e
source=$(localhsm cloudhsmv2 describe-backups --query 'Backups[0].BackupId' --output text)
localhsm cloudhsmv2 copy-backup-to-region --backup-id "$source" --destination-region eu-west-1
is_ready() {
    state=$(localhsm cloudhsmv2 describe-backups --region eu-west-1 --query 'Backups[0].BackupState' --output text)
    [ "$state" = READY ]
}
BODY"""

PYKCS11 = """import os, sys, time
from PyKCS11 import *
library = PyKCS11Lib()
library.load(os.environ["PKCS11_MODULE"])
slot, pin, mechanism = library.getSlotList()[0], os.environ["CLOUDHSM_PIN"], Mechanism(CKM_SHA256_HMAC)
session = library.openSession(slot)
session.login(pin)
def find_key(session):
    return session.findObjects([(CKA_LABEL, "mac")])[0]
key = find_key(session)
BODY
for _ in range(6):
    try:
        sign(b"data")
    except PyKCS11Error as error:
        print(error)
"""
JAVA = """import java.security.*;
import javax.crypto.*;
import javax.security.auth.login.FailedLoginException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.*;

class Script {
    static Provider provider;
    static KeyStore keyStore;
    static char[] pin = System.getenv("CLOUDHSM_PIN").toCharArray();
    static String alias = "mac";
    static Key key;

    static Key findOrCreateKey() throws Exception {
        KeyGenerator generator = KeyGenerator.getInstance("GenericSecret", provider);
        generator.init(new KeyAttributesMapBuilder().put(KeyAttribute.SIZE, 256).build());
        return generator.generateKey();
    }

    static byte[] sign(Key key, byte[] data) throws Exception {
        Mac mac = Mac.getInstance("HmacSHA256", provider);
        mac.init(key);
        return mac.doFinal(data);
    }

    static byte[] serve(byte[] data) throws Exception {
        BODY
    }

    public static void main(String[] arguments) throws Exception {
        CONNECT
        for (int i = 0; i < 6; i++) {
            try {
                serve(new byte[16]);
            } catch (Exception e) {
                System.err.println(e);
            }
        }
    }
}
"""
JCE = JAVA.replace("CONNECT", "provider = new CloudHsmProvider(); key = findOrCreateKey();")
SUNPKCS11 = JAVA.replace("CONNECT", r"""provider = Security.getProvider("SunPKCS11").configure(
            "--name=hsm\nlibrary=" + System.getenv("PKCS11_MODULE"));
        keyStore = KeyStore.getInstance("PKCS11", provider);
        keyStore.load(null, pin);
        key = keyStore.getKey(alias, null);""")

ROWS = {
    "exit status": Row("check-response", "exit-status", "key-generate:1:throttled+CLI_EXIT_STATUS", "set -e\nBODY",
                       f"cloudhsm-cli {GENERATE}", f"{CHECKED}hsm {GENERATE}"),
    "ignored change": Row("check-response", "ignored-failure", "key-generate:1:throttled", "BODY; echo done",
                          f"cloudhsm-cli {GENERATE}", f"{CHECKED}hsm {GENERATE}"),
    "piped session": Row("check-response", "ignored-failure", "key-generate:1:throttled", "BODY",
                         f"cloudhsm-cli interactive <<END\n{LOGIN}\n{GENERATE}\nEND", f"{CHECKED}hsm {GENERATE}"),
    "ignored operation": Row("check-response", "ignored-error", "key-wrap:1:throttled", "BODY; echo done",
                             f"cloudhsm-cli {WRAP}", f"{CHECKED}hsm {WRAP}"),
    "duplicate key": Row("create-key", "doubled", "key-generate:1:killed", CREATE_KEY, "create_key", "SAMPLE"),
    "duplicate key in one of two clusters": Row("create-key", "doubled", "key-generate:1:refuses", CREATE_KEY,
                                                "create_key", "SAMPLE", estate=TWO_CLUSTERS),
    "key on one HSM": Row("", "single-copy", "key-delete:1:refuses", EXPORT_KEY, "delete_key", DELETE_AND_LIST,
                          stays_stuck=True),
    "key on one HSM of two clusters": Row("", "single-copy", "key-delete:1:lost-write", DELETE_KEY, "delete_key",
                                          DELETE_AND_LIST, estate=TWO_CLUSTERS, stays_stuck=True),
    "partial share": change("key-coverage", "key-share:1:lost-write", f"key share --filter attr.label=data {BOB}",
                            "label=data", estate=TWO_CLUSTERS),
    "partial unshare": change("key-coverage", "key-unshare:1:lost-write", f"key unshare --filter attr.label=kek {BOB}",
                              "label=kek"),
    "partial attribute": change("key-coverage", "key-set-attribute:1:lost-write", f"{SET} extractable --value false",
                                "label=data"),
    "partial label": Row("", "coverage", "key-set-attribute:1:lost-write+INCONSISTENT_LABEL", "set -e\nBODY",
                         f"cloudhsm-cli {SET} label --value old", SET_TWICE.format("label --value old")),
    "partial ID": Row("", "coverage", "key-set-attribute:1:lost-write", "set -e\nBODY",
                      f"cloudhsm-cli {SET} id --value 0x01", SET_TWICE.format("id --value 0x01")),
    "partial user": change("user-coverage", "user-create:1:unreachable", f"user create {CAROL}", "name=carol",
                           login=ADMIN, estate=TWO_CLUSTERS),
    "partial deletion of a user": change("user-coverage", "user-delete:1:lost-write",
                                         "user delete --username dave --role crypto-user", "name=dave", login=ADMIN),
    "PyKCS11": Row("pykcs11", "no-login", "sign:1:unreachable", PYKCS11,
                   "def sign(data):\n    return session.sign(key, data, mechanism)", "SAMPLE", language="py"),
    "JCE": Row("jce", "no-recovery", "sign:1:unreachable", JCE, "return sign(key, data);", "SAMPLE", language="java"),
    "SunPKCS11": Row("sunpkcs11", "no-login", "sign:1:unreachable", SUNPKCS11, "return sign(key, data);", "SAMPLE",
                     language="java"),
    "quorum value": Row("", "coverage", "quorum-set-value:1:lost-write", "set -e\nBODY",
                        f"cloudhsm-cli {SET_VALUE} user", f"cloudhsm-cli {SET_VALUE} user\n" * 2, login=ADMIN),
    "value of the quorum service": Row("", "coverage", "quorum-set-value:1:lost-write", "set -e\nBODY",
                                       f"cloudhsm-cli {SET_VALUE} quorum", SET_WITH_APPROVAL, login=ADMIN),
    "partial trust anchor": Row("", "coverage", "mtls-register:1:refuses", REGISTER_ANCHOR,
                                '[ -n "$(coverage)" ] || register',
                                '[ -n "$(coverage)" ] || register\n[ "$(coverage)" = full ] || register || true\n'
                                '[ "$(coverage)" = full ]', login=ADMIN),
    "wait for a backup": Row("", "missing-wait", "waits", COPY_BACKUP, "is_ready", "until is_ready; do :; done"),
}


class SamplesTest(signing.SharedLab):
    def drill(self, row, body):
        """Drills the row's script in a new estate, and returns the report."""
        estate = self.lab.estate(row.estate)
        estate.write("Script." + row.language, row.script.replace("BODY", body))
        env = {**row.login, "HSM_USER": "alice", "HSM_PASSWORD": PASSWORD,
               "PKCS11_MODULE": os.environ["LOCALHSM_TEST_PKCS11"]}
        command = ["sh", "Script.sh"]
        if row.estate == TWO_CLUSTERS:
            env["cluster_id"] = estate.clusters["source"]
        if row.language == "py":
            unavailable.need_package("python3-pykcs11")
            command = [sys.executable, "Script.py"]
        elif row.language == "java":
            if not JDK:
                self.skipTest("it needs a JDK")
            estate.run(f"{JDK}/bin/javac", "-J-XX:TieredStopAtLevel=1", "-cp", JAR, "Script.java", check=True)
            command = [f"{JDK}/bin/java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", f"{JAR}:.", "Script"]
        result = estate.run("localhsm", "drill", "--only", row.trial, "--fail-on", "stuck", "--", *command, env=env,
                            timeout=280)
        self.assertEqual(result.answer["error_code"], 0, result)
        return result.data

    def follow(self, row):
        finding, = (each for each in self.drill(row, row.faulty)["findings"] if row.trial in each["trials"])
        sample = (OUTPUT / "samples" / f"{row.sample}.txt").read_text() if row.sample else ""
        self.assertEqual((finding["cause"], finding["example"]), (row.cause, sample))
        report = self.drill(row, row.repaired.replace("SAMPLE", sample))
        if row.stays_stuck:
            self.assertEqual([(each["verdict"], each["harmed"]) for each in report["trials"]], [("stuck", False)])
        else:
            self.assertEqual((report["passed"], report["findings"]), (True, []), report["trials"])

    def test_every_sample_has_a_row(self):
        self.assertEqual({path.stem for path in (OUTPUT / "samples").iterdir()},
                         {row.sample for row in ROWS.values() if row.sample})
        self.assertNotIn(r"\n", (OUTPUT / "advice.c").read_text(), "A sample must be a file in the directory 'samples'")


def define_test(title, row):
    def test(self):
        self.follow(row)

    name = title.lower().replace(" ", "_")
    setattr(SamplesTest, f"test_{name}", test if name in ("duplicate_key", "pykcs11") else lab.exhaustive(test))


for title, one in ROWS.items():
    define_test(title, one)

if __name__ == "__main__":
    lab.main()
