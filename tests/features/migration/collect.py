#!/usr/bin/env python3
"""Tests that scripts/collect saves a complete inventory or reports what is missing, and never leaks passwords."""

import json
import os
import pathlib
import re
import shlex
import shutil

import lab
import recipes
from lab import PASSWORD, LabTest

COLLECT = pathlib.Path(__file__).resolve().parents[3] / "scripts" / "collect"
ALICE, BOB = (f"crypto-user {name}:{PASSWORD}\n" for name in ("alice", "bob"))
ADMIN = f"admin admin:{PASSWORD}\n"
GENERATE = "key generate-symmetric aes --key-length-bytes 16 --label"
SMALL_PAGES = 'set -- $(echo "$*" | sed "s/--max-items [0-9]*/--max-items 2/")\n'
NOTE_LOGINS = '[ -z "$CLOUDHSM_PIN" ] || echo "${CLOUDHSM_PIN%%:*}" >>logins\n'


KMS_USER = "crypto-user kmsuser:kmsPassw0rd\n"
NO_KMS = '[ "$1" != kms ] || { echo "An error occurred (AccessDeniedException)" >&2; exit 254; }'


class Case(LabTest):
    def files(self, directory="lists"):
        return {path: path.read_text() for path in pathlib.Path(self.estate.path(directory)).rglob("*")
                if path.is_file() and path.name not in ("gaps.json", "origin.json")}

    def wrap(self, program, script):
        """Wraps 'program' so that the shell code 'script' runs before each call. The script can call the real program.
        """
        text = f'#!/bin/sh\nPATH=${{PATH#*:}}\n{script}\nexec {program} "$@"\n'
        os.makedirs(self.estate.path("bin"), exist_ok=True)
        os.chmod(self.estate.write(f"bin/{program}", text), 0o700)

    def collect(self, words="lists", people=ALICE + BOB, shell="sh"):
        self.estate.write("people", people)
        os.makedirs(self.estate.path("tmp"), exist_ok=True)
        return self.estate.shell(f"(export COLLECT_PID=$BASHPID TMPDIR=$PWD/tmp PATH=$PWD/bin:$PATH\n"
                                 "export XDG_STATE_HOME=$PWD/state\n"
                                 f"exec {shell} '{COLLECT}' --credentials people {words}); exit $?", check=False)

    def load(self, name):
        return json.loads(self.estate.read(name))

    def keys(self, directory="lists"):
        return self.load(f"{directory}/cluster/keys.json")["data"]

    def assertWhole(self, result, directory="lists"):
        self.assertEqual(result.status, 0, str(result))
        self.assertEqual(self.load(f"{directory}/gaps.json"), {"collect-gaps": []})

    def assertGap(self, result, text, directory="lists"):
        self.assertNotEqual(result.status, 0, str(result))
        gaps = self.load(f"{directory}/gaps.json")["collect-gaps"]
        self.assertIn(text, "\n".join(f"{gap['file']}: {gap['reason']}" for gap in gaps))

    def marks(self, directory="lists"):
        return [gap.get("keys-of") for gap in self.load(f"{directory}/gaps.json")["collect-gaps"]]

    def twin(self, directory="lists", *words):
        """Runs 'localhsm twin' on the inventory in a new estate, and returns the response data."""
        twin = lab.Estate(self.lab, f"twin-{len(os.listdir(os.path.dirname(self.estate.dir)))}")
        twin.lab_command("set", "password-cost", "fast")
        return twin.lab_command("twin", self.estate.path(directory), "--password", PASSWORD, *words).data


class CollectTest(Case):
    """Each test starts with a complete inventory of a cluster in which alice has three keys and bob has one."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = estate = lab.Estate(cls.lab, "real")
        estate.lab_command("set", "password-cost", "fast")
        cls.cluster = estate.up("source", "--hsm-type", "hsm1.medium")["cluster-id"]
        estate.make_users("alice", "bob")
        estate.session(lab.LOGIN_ALICE, *(f"{GENERATE} payroll{number}" for number in range(3)), "logout",
                       lab.LOGIN_BOB, f"{GENERATE} 'payroll \"{{[\\'", check=True)
        estate.run("sh", str(COLLECT), "--credentials", "/dev/stdin", "lists", stdin=ALICE + BOB, check=True)
        estate.freeze()

    def setUp(self):
        self.estate.restore()
        self.before = self.files()

    @lab.exhaustive
    def test_throttled_commands_are_retried(self):
        self.wrap("sleep", "exit 0")
        self.estate.run("configure-cli", "--default-retry-mode", "off", check=True)
        self.estate.lab_command("fault", "set", "--kind", "throttled", "--requests", "3")
        self.assertWhole(self.collect())
        self.assertEqual(self.files(), self.before)
        self.estate.lab_command("fault", "set", "--kind", "throttled")
        self.assertGap(self.collect(), "Response Code: 187")

    def test_single_line_json_pages_between_log_lines_are_parsed(self):
        self.wrap("cloudhsm-cli", SMALL_PAGES + 'echo "INFO {x}"; cloudhsm-cli "$@" | tr -d "\\n"; echo bye; exit')
        self.assertWhole(self.collect(shell="bash"))
        self.assertEqual(self.files(), self.before)
        keys = [key for user in (lab.ALICE, lab.BOB)
                for key in self.estate.ask("key", "list", "--verbose", as_user=user)["matched_keys"]]
        self.assertEqual(self.keys(), {"matched_keys": keys, "total_key_count": 4, "returned_key_count": 4,
                                       "listed_by": ["alice", "bob"]})

    @lab.exhaustive
    def test_failures_do_not_overwrite_existing_files(self):
        refusal = """{ echo '{"error_code": 1, "data": "No \\"HSM\\""}'; exit 0; }"""
        for program, script, gap in (
                ("cloudhsm-cli", f'[ "$1" != quorum ] || {refusal}', "list-quorum-values' failed: No"),
                ("cloudhsm-cli", '[ "$1" != key ] || { cloudhsm-cli "$@" | head -n 20; exit; }',
                 "alice: the 'key list' command failed"),
                ("cloudhsm-cli", "exit 1", "the cluster did not respond"),
                ("cloudhsm-cli", "kill -KILL $COLLECT_PID", "did not finish"),
                ("cp", 'case $1 in */keys.json) head -c 9 "$1" >"$2"; exit 1; esac', "did not finish"),
                ("aws", "export AWS_REGION=eu-west-1", "Check that the Region"),
                ("aws", "echo expired >&2; exit 255", "backups.json: describe-backups failed: expired")):
            with self.subTest(script=script):
                self.estate.restore()
                self.wrap(program, script)
                self.assertGap(self.collect(), gap)
                self.assertEqual(self.files(), self.before)

    @lab.exhaustive
    def test_a_deleted_user_does_not_keep_the_earlier_files(self):
        """Carol has no credentials, so every run has missing data, as it does with a connected key store."""
        self.estate.ask("user", "create", "--username", "carol", "--role", "crypto-user", "--password", PASSWORD,
                        as_user=lab.ADMIN)
        self.collect("--mask masked")
        self.assertGap(self.collect(people=ALICE), "kept the previously saved files")
        self.assertGap(self.collect("masked", ALICE), "kept the previously saved files", "masked")
        key, = self.estate.ask("key", "list", as_user=lab.BOB)["matched_keys"]
        self.estate.ask("key", "delete", "--filter", f"key-reference={key['key-reference']}", as_user=lab.BOB)
        self.estate.ask("user", "delete", "--username", "bob", "--role", "crypto-user", as_user=lab.ADMIN)
        self.assertGap(self.collect("--mask lists", ALICE), "kept the previously saved files")
        self.assertGap(self.collect(people=ALICE), "carol: no credentials")
        self.assertEqual((self.keys()["listed_by"], self.keys()["total_key_count"]), (["alice"], 3))

    @lab.exhaustive
    def test_the_keys_that_only_a_deleted_admin_saw_are_kept_until_another_admin_lists_them(self):
        officer = "--username", "officer", "--role", "admin"
        self.estate.ask("user", "create", *officer, "--password", PASSWORD, as_user=lab.ADMIN)
        self.collect("new", f"{ALICE}admin officer:{PASSWORD}\n")
        self.estate.ask("user", "delete", *officer, as_user=lab.ADMIN)
        self.assertGap(self.collect("new", ALICE), "kept the previously saved files", "new")
        self.estate.ask("key", "delete", "--filter", "attr.label=payroll0", as_user=lab.ALICE)
        self.collect("new", ALICE + ADMIN)
        self.assertEqual(self.keys("new")["listed_by"], ["admin", "alice"])

    def test_outdated_trust_anchors_are_removed(self):
        # The cluster is hsm1.medium, which has no trust anchors. The file is left over from before a rollback.
        self.estate.write("lists/cluster/trust-anchors.json", '{"error_code": 0, "data": {"trust_anchors": []}}')
        self.assertWhole(self.collect())
        self.assertEqual(self.files(), self.before)

    def test_key_list_that_changes_between_pages_is_incomplete(self):
        first = self.keys()["matched_keys"][0]["key-reference"]
        self.wrap("cloudhsm-cli", SMALL_PAGES + f"""case $* in *--verbose*--starting-token*)
            cloudhsm-cli key delete --filter key-reference={first} >&2; cloudhsm-cli {GENERATE} late >&2; esac""")
        self.assertGap(self.collect("new"), "alice: the key list is incomplete", "new")
        self.assertEqual(self.keys("new")["listed_by"], ["bob"])

    def test_repeated_pagination_token_leaves_the_key_list_incomplete(self):
        self.wrap("cloudhsm-cli", '[ "$1" != key ] || set -- key list --verbose --max-items 1')
        self.assertGap(self.collect("new"), "the key list is incomplete", "new")
        self.assertEqual((self.keys("new")["returned_key_count"], self.keys("new")["total_key_count"]), (2, 3))

    @lab.exhaustive
    def test_unknown_user_in_credentials_fails_only_if_it_may_be_a_typo(self):
        stale = f"admin officer:{PASSWORD}\n"
        self.assertGap(self.collect("new", people=ALICE + BOB + stale), "on the cluster with the role admin", "new")
        self.assertWhole(self.collect("new", people=ALICE + BOB + ADMIN + stale), "new")
        self.assertWhole(self.collect("new", people=ALICE + BOB + f"crypto-user carol:{PASSWORD}\n"), "new")
        self.assertGap(self.collect("other", people=ALICE + BOB + f"crypto-user admin:{PASSWORD}\n"),
                       "on the cluster with the role crypto-user", "other")

    def test_keys_of_a_user_with_an_inconsistent_role_are_reported_as_missing(self):
        edit = '/"username": "bob"/{n;s/crypto-user/inconsistent/;}'
        self.wrap("cloudhsm-cli", f"""[ "$1" != user ] || {{ cloudhsm-cli "$@" | sed '{edit}'; exit; }}""")
        self.assertGap(self.collect("new", ALICE), "bob: the user has different roles on different HSMs", "new")
        self.assertEqual(self.marks("new"), ["bob"])

    @lab.exhaustive
    def test_user_without_credentials_leaves_the_inventory_incomplete(self):
        self.assertGap(self.collect(people=ALICE + ADMIN), "only an admin saw 1 of the keys")
        self.assertEqual(self.files(), self.before)
        self.assertGap(self.collect("new", ALICE), "bob: no credentials", "new")
        self.estate.ask("key", "delete", "--filter", "attr.label=payroll0", as_user=lab.ALICE)
        self.assertGap(self.collect("new", ALICE), "bob: no credentials", "new")
        self.assertEqual(len(self.keys("new")["matched_keys"]), 2)

    @lab.exhaustive
    def test_complete_admin_key_list_makes_up_for_missing_credentials(self):
        self.estate.make_users("carol")
        self.estate.ask(*"key generate-asymmetric-pair ec --curve secp256r1 --public-label pub --private-label priv"
                        .split(), as_user=lab.ALICE)
        result = self.collect(people=ALICE + BOB + ADMIN)
        self.assertWhole(result)
        self.assertIn("note: no credentials were specified for user carol", result.stderr)
        twin = self.twin()
        self.assertTrue(twin["complete"])
        self.assertEqual([each["what"] for each in twin["differences"] if "admin's key list" in each["reason"]],
                         ["user carol"])
        for number, (lister, only) in enumerate((("admin", "class=public-key"), ("admin", "class=secret-key"),
                                                 ("*", "class=public-key"), ("*", "label=none"))):
            self.wrap("cloudhsm-cli", f'case $CLOUDHSM_ROLE-$1 in {lister}-key) set -- "$@" --filter attr.{only}; esac')
            self.assertGap(self.collect(f"new{number}", ADMIN + ALICE + BOB), "carol: no credentials", f"new{number}")
            self.assertEqual(self.marks(f"new{number}"), ["carol"])
            self.assertIs(self.keys(f"new{number}")["admin_list_is_whole"], False)

    @lab.exhaustive
    def test_large_page_size_is_tried_only_after_a_successful_login(self):
        small = "100 20000" + 4 * " 100"
        for refusal, sizes in ((":", "100 20000 100"), ("echo error: invalid value >&2; exit 2", small),
                               ('set -- "$@" --filter attr.label=none', small)):
            self.wrap("cloudhsm-cli", f"""echo "$*" | sed -n 's/.*--max-items \\([0-9]*\\).*/\\1/p' >>sizes
                case $* in *20000*) {refusal};; *) {SMALL_PAGES} esac""")
            self.estate.write("sizes", "")
            self.assertWhole(self.collect())
            self.assertEqual(self.files(), self.before)
            self.assertEqual(self.estate.read("sizes").decode().split(), sizes.split())

    def test_locked_user_is_skipped_and_inconsistent_user_is_tried_once(self):
        for _ in range(14):
            self.estate.cli("key", "list", as_user={**lab.BOB, "CLOUDHSM_PIN": "bob:mistaken"})
        self.estate.run("lose-hsm", self.cluster, check=True)
        self.estate.make_users("carol")
        self.estate.run("lose-hsm", "--mend", check=True)
        self.wrap("cloudhsm-cli", NOTE_LOGINS)
        result = self.collect("new", ALICE + BOB + "crypto-user carol:mistaken\n")
        self.assertGap(result, "carol: the 'key list' command failed, possibly because the user", "new")
        self.assertGap(result, "bob: the user is locked", "new")
        self.assertNotIn("check the password", result.stderr)
        self.assertEqual(self.estate.read("logins").split(), [b"alice", b"carol"])

    def test_key_stores_are_omitted_if_kms_denies_access(self):
        self.assertEqual(self.load("lists/key-stores.json"), {"CustomKeyStores": []})
        self.wrap("aws", NO_KMS)
        result = self.collect()
        self.assertWhole(result)
        self.assertIn("won't include KMS custom key stores", result.stderr)
        self.assertFalse(os.path.exists(self.estate.path("lists/key-stores.json")))

    def test_key_stores_are_requested_again_after_a_connection_failure(self):
        self.wrap("aws", '[ "$1" != kms ] || [ -e tried ] || { : >tried; echo Could not connect >&2; exit 255; }')
        self.assertWhole(self.collect("new"), "new")
        self.assertEqual(self.load("new/key-stores.json"), {"CustomKeyStores": []})

    @lab.exhaustive
    def test_kmsuser_without_a_key_store_logs_in_each_time(self):
        self.estate.make_users("kmsuser")
        self.wrap("aws", NO_KMS)
        people = ALICE + BOB + f"crypto-user kmsuser:{PASSWORD}"
        self.assertWhole(self.collect(people=people))
        self.assertEqual(os.listdir(self.estate.path("state/localhsm-collect")), [])
        shutil.rmtree(self.estate.path("state"))
        self.estate.write("state", "")
        result = self.collect(people=people)
        self.assertWhole(result)
        self.assertIn("might try it again and lock user kmsuser", result.stderr)

    @lab.exhaustive
    def test_two_regions(self):
        other = self.estate.up("other", "--region", "eu-west-1")["cluster-id"]
        self.estate.make_users("alice", "bob", cluster=other)
        self.estate.newest_backup()
        first, second = f"--cluster-id {self.cluster} --region us-east-1", f"--cluster-id {other} --region eu-west-1"
        self.assertWhole(self.collect(f"{first} {second} both"), "both")
        self.assertWhole(self.collect(f"{first} apart/source"), "apart/source")
        self.assertWhole(self.collect(f"{second} apart/destination"), "apart/destination")
        self.assertWhole(self.collect(f"{first} twice"), "twice")
        self.assertWhole(self.collect(f"{second} twice"), "twice")
        for directory in ("both", "apart", "twice"):
            self.assertEqual({each["cluster-id"]: (each["region"], each["keys"], each["complete"])
                              for each in self.twin(directory)["clusters"]},
                             {self.cluster: ("us-east-1", 4, True), other: ("eu-west-1", 0, True)})
        before = self.estate.read("both/clusters.json")
        self.wrap("aws", 'case $* in *eu-west-1*) exit 255; esac')
        self.assertGap(self.collect(f"{first} {second} both"), "describe-clusters in eu-west-1 failed", "both")
        self.assertEqual(self.estate.read("both/clusters.json"), before)

    def test_inventory_of_another_account_is_named(self):
        origin = self.estate.read("lists/cluster/origin.json").decode()
        self.estate.write("lists/cluster/origin.json", origin.replace(self.cluster, "cluster-aaaaaaaaaaa"))
        result = self.collect(f"--cluster-id {self.cluster} lists")
        self.assertIn("lists/cluster contains an earlier inventory of cluster-aaaaaaaaaaa", result.stderr)

    @lab.exhaustive
    def test_inventory_with_a_cluster_id_replaces_one_without(self):
        self.estate.ask("key", "delete", "--filter", "attr.label=payroll0", as_user=lab.ALICE)
        self.assertWhole(self.collect(f"--cluster-id {self.cluster} lists"))
        self.assertEqual([(each["keys"], each["complete"]) for each in self.twin()["clusters"]], [(3, True)])
        self.estate.ask("key", "delete", "--filter", "attr.label=payroll1", as_user=lab.ALICE)
        self.assertWhole(self.collect("--kms us-east-1 lists"))
        self.assertEqual([(each["keys"], each["complete"]) for each in self.twin()["clusters"]], [(2, True)])
        self.assertGreaterEqual(self.load("lists/kms-keys.json")["kms-keys"]["date"],
                                self.load("lists/cluster/origin.json")["collect-origin"]["Date"])

    @lab.exhaustive
    def test_files_and_gaps_of_another_cluster_are_kept(self):
        self.assertGap(self.collect(people=ALICE), "cluster/keys.json: can't list the keys of user bob")
        before, gaps = self.files(), self.load("lists/gaps.json")
        other = self.estate.up("other", "--region", "eu-west-1")["cluster-id"]
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", self.cluster, check=True)
        self.wrap("aws", "exit 255")
        self.assertIn("might describe another cluster", self.collect(people=ADMIN).stderr)
        self.assertEqual((self.files(), self.load("lists/gaps.json")), (before, gaps))
        self.wrap("aws", "")
        self.assertGap(self.collect("--region eu-west-1 lists", ADMIN), f"{self.cluster}/keys.json: can't list")
        self.assertEqual({each["cluster-id"]: (each["keys"], each["complete"]) for each in self.twin()["clusters"]},
                         {self.cluster: (4, False), other: (0, True)})

    @lab.exhaustive
    def test_cluster_collected_without_an_id_is_identified_among_others(self):
        address = self.estate.config()["clusters"][0]["cluster"]["servers"][0]["hostname"]
        ca = shutil.copy(self.estate.config()["clusters"][0]["cluster"]["hsm_ca_file"], self.estate.work)
        other = self.estate.up("other")["cluster-id"]
        self.assertWhole(self.collect(f"--cluster-id {other} run/destination", ADMIN), "run/destination")
        os.remove(self.estate.config_path())
        self.estate.run("configure-cli", "-a", address, "--hsm-ca-cert", ca, check=True)
        self.assertWhole(self.collect("run/source"), "run/source")
        self.assertEqual(self.load("run/source/cluster/origin.json")["collect-origin"]["ClusterId"], self.cluster)
        for is_presumed in (False, True):
            twin = self.twin("run")
            self.assertEqual({each["cluster-id"]: (each["keys"], each["complete"]) for each in twin["clusters"]},
                             {self.cluster: (4, True), other: (0, True)})
            self.assertEqual("source/cluster/ is not named after a cluster ID" in str(twin["differences"]), is_presumed)
            self.estate.write("run/source/cluster/origin.json", '{"collect-origin": {}}')

    @lab.exhaustive
    def test_kms_keys(self):
        def create(*words):
            return self.estate.lab_command("kms", "create-key", "--region", "eu-west-1", *words).answer["KeyMetadata"]

        self.estate.write("kms.json", json.dumps({"kms": {"keys": [
            {"aliases": ["alias/signer"], "key-spec": "RSA_2048", "key-usage": "SIGN_VERIFY", "region": "eu-west-1",
             "description": f"CloudHSM key 0x5 of {self.cluster} ({32 * 'a'}): payroll1", "material":
             self.estate.shell(f"openssl pkcs8 -topk8 -nocrypt -in '{recipes.KEYS}/alice.key' -outform DER | "
                               "base64 -w 0").stdout}]}}))
        self.estate.lab_command("apply", "kms.json")
        signer = self.estate.lab_command("kms", "get-public-key", "--key-id", "alias/signer", "--region", "eu-west-1")
        pending, _, hidden = (create("--origin", "EXTERNAL", "--description", "payroll"), create(), create())
        self.wrap("sleep", "exit 0")
        self.wrap("aws", f"""echo "$2" >>calls
            fail() {{ echo "An error occurred ($1) when calling the DescribeKey operation" >&2; exit 254; }}
            [ "$4" != {hidden["Arn"]} ] || fail AccessDeniedException
            [ "$4" != {pending["Arn"]} ] || ! mkdir throttled 2>/dev/null || fail ThrottlingException""")
        self.assertWhole(self.collect("--kms eu-west-1 lists"))
        saved = self.load("lists/kms-keys.json")["kms-keys"]
        self.assertEqual({key["KeyMetadata"]["Arn"]: key.get("PublicKey") for key in saved["keys"]},
                         {pending["Arn"]: None, signer.answer["KeyId"]: signer.answer["PublicKey"]})
        self.assertEqual((saved["region"], saved["unreadable"]), ("eu-west-1", [hidden["Arn"]]))
        calls = self.estate.read("calls")
        self.assertEqual((calls.count(b"describe-key\n"), calls.count(b"get-public-key")), (5, 1))
        self.assertTrue(self.twin()["complete"])
        self.assertWhole(self.collect("--kms eu-west-1 --mask masked"), "masked")
        self.assertNotIn("payroll", "".join(self.files("masked").values()))
        labels = [[key["attributes"]["label"] for key in self.keys(name)["matched_keys"]]
                  for name in ("lists", "masked")]
        self.assertIn(f"({32 * 'a'}): {dict(zip(*labels))['payroll1']}", str(self.load("masked/kms-keys.json")))
        for message in ("AccessDeniedException in DescribeKey", "no route"):
            self.wrap("aws", f'[ "$2" != describe-key ] || {{ echo {message} >&2; exit 255; }}')
            self.assertGap(self.collect("--kms eu-west-1 lists"), "kms-keys.json: some KMS keys could not")
        self.assertEqual(self.load("lists/kms-keys.json")["kms-keys"], saved)
        self.assertGap(self.collect(), "kms-keys.json: some KMS keys could not")

    @lab.exhaustive
    def test_collect_and_twin_accept_the_same_credentials_files(self):
        both = "# ours\r\n\r\n  " + ALICE.replace(" ", " \t") + ALICE.replace("alice", "ALICE") + BOB.rstrip()
        for text, is_taken in ((both.encode("utf-8-sig"), True), (both.encode("utf-16"), True),
                               (b"\xfe\xff" + both.encode("utf-16-be"), True), ((both + "é").encode("utf-16"), True),
                               (f"{both}\nadmin alice:another\nadmin no.such-user:x", True),
                               (f"{both}\ncrypto-user Bob:another", False), (f"{both}\nuser carol:x", False),
                               (f"{both}\nadmin admin:", False), (ALICE.replace("\n", "\r") + BOB, False)):
            with self.subTest(text):
                by_collect = self.collect("--plan new", text)
                # 'localhsm twin' validates the credentials first. It then rejects the inventory, which keeps the test
                # fast.
                by_twin = self.estate.run("localhsm", "twin", "lists", "--credentials", "people")
                self.assertEqual((by_collect.status == 0, "people: line" not in by_twin.stdout), 2 * (is_taken,))
        self.estate.write("people", f"admin alice:short\n{ALICE}crypto-user bob:'{PASSWORD}'".encode("utf-16"))
        self.assertEqual([each["what"] for each in self.twin("lists", "--credentials", self.estate.path("people"))
                          ["differences"] if "part of the password" in each["reason"]], ["user bob"])

    def test_rejected_password_is_tried_once(self):
        other = self.estate.lab_command("up", "--source-backup-id", self.estate.newest_backup()).data["cluster-id"]
        self.wrap("cloudhsm-cli", NOTE_LOGINS)
        result = self.collect(f"--cluster-id {self.cluster} --cluster-id {other} new",
                              2 * "crypto-user alice:mistaken\n" + BOB)
        self.assertGap(result, "alice: the 'key list' command failed: Incorrect authentication credentials", "new")
        self.assertIn("lock out user alice", result.stderr)
        self.assertEqual(self.estate.read("logins").split(), [b"alice"] + 3 * [b"bob"])
        os.remove(re.search("and then remove the file (.*)", result.stderr)[1])
        self.assertGap(self.collect(f"--cluster-id {self.cluster} new"),
                       "alice: the login was skipped to avoid a lockout", "new")
        self.assertEqual([gap["cluster-id"] for gap in self.load("new/gaps.json")["collect-gaps"]], [other])

    @lab.exhaustive
    def test_a_nightly_job_does_not_repeat_a_rejected_login(self):
        def night(script="sh '{}' --credentials nightly new"):
            result = self.estate.shell("export PATH=$PWD/bin:$PATH XDG_STATE_HOME=$PWD/state; "
                                       + script.format(COLLECT), check=False)
            return result, self.estate.read("logins").count(b"admin")

        self.wrap("cloudhsm-cli", NOTE_LOGINS)
        self.estate.write("nightly", "admin admin:outdated\n" + ALICE + BOB)
        self.assertEqual(night()[1], 1)
        result, logins = night()
        self.assertEqual((logins, self.keys("new")["listed_by"]), (1, ["alice", "bob"]))
        self.assertGap(result, "an earlier login was rejected", "new")
        marker = pathlib.Path(re.search("and then remove the file (.*)", result.stderr)[1])
        self.assertRegex(marker.read_text(), r"\AA login was rejected at [-\d:TZ]+\.\n\Z")
        marker.unlink()
        self.assertEqual([night()[1], night()[1]], [2, 2])
        # New credentials might be just as outdated, so only the removal of the marker allows another attempt.
        self.estate.write("nightly", ADMIN + ALICE + BOB)
        marker.write_text("A login was rejected with this version of the credentials file: inode 1, modified 2026\n")
        self.assertEqual([night()[1], night("cat nightly | sh '{}' --credentials /dev/stdin new")[1]], [2, 2])
        marker.unlink()
        self.assertWhole(night()[0], "new")
        self.assertEqual(self.spare_markers(), [])

    def spare_markers(self):
        return [path.name for path in pathlib.Path(self.estate.path("new")).glob(".rejected-*")]

    def run_job(self, words, people):
        """Runs collect with a new state directory. Returns the result, and the users who tried to log in."""
        shutil.rmtree(self.estate.path("state"), ignore_errors=True)
        self.estate.write("logins", "")
        self.wrap("cloudhsm-cli", NOTE_LOGINS)
        return self.collect(words, people), self.estate.read("logins").decode().split()

    @lab.exhaustive
    def test_the_output_directory_remembers_a_rejected_login(self):
        wrong = "crypto-user alice:outdated\n" + BOB
        self.assertEqual(self.run_job("new", wrong)[1], ["alice", "bob"])
        self.assertEqual(self.run_job("new", wrong)[1], ["bob"])
        # Another user's rejection creates a state directory, which knows nothing about alice.
        self.run_job("new", "admin admin:outdated\n" + wrong)
        result = self.collect("new", ALICE + BOB)
        self.assertGap(result, "alice: an earlier login was rejected", "new")
        os.remove(self.estate.path(re.search("and then remove the file (.*)", result.stderr)[1]))
        self.assertWhole(self.run_job("new", ALICE + BOB)[0], "new")
        self.assertEqual(len(self.spare_markers()), 1)
        self.assertTrue(self.twin("new")["complete"])

    @lab.exhaustive
    def test_an_unwritable_state_directory_is_not_needed(self):
        self.estate.write("state", "")
        result = self.collect("new", "crypto-user alice:outdated\n" + BOB)
        again = self.collect("new")
        self.assertGap(again, "alice: an earlier login was rejected", "new")
        self.assertNotIn("grep:", again.stderr)
        os.remove(self.estate.path(re.search("and then remove the file (.*)", result.stderr)[1]))
        self.assertWhole(self.collect("new"), "new")

    @lab.exhaustive
    def test_a_masked_spare_marker_names_nobody_and_outlasts_a_change_of_placeholders(self):
        self.estate.make_users("carol", "dave")
        wrong = ALICE + "crypto-user dave:outdated\n"
        self.assertEqual(self.run_job("--mask new", wrong)[1], ["alice", "dave"])
        self.assertEqual(self.spare_markers(), [f".rejected-{self.cluster}-crypto-user-user0004-of-4"])
        self.assertEqual(self.run_job("--mask new", wrong)[1], ["alice"])
        self.assertNotRegex("".join(self.files("new").values()) + self.estate.read("new/gaps.json").decode(),
                            r"dave|\.rejected")
        self.estate.ask("user", "delete", "--username", "carol", "--role", "crypto-user", as_user=lab.ADMIN)
        self.assertEqual(self.run_job("--mask new", wrong)[1], [])
        self.assertEqual(self.run_job("new", wrong)[1], [])

    def test_only_a_rejected_login_skips_a_user_on_the_next_cluster(self):
        other = self.estate.lab_command("up", "--source-backup-id", self.estate.newest_backup()).data["cluster-id"]
        self.wrap("cloudhsm-cli", f"""case $* in "key list "*{self.cluster})
            echo '{{"error_code": 1, "data": "Add an HSM, or disable the key availability check."}}'; exit 1; esac""")
        result = self.collect(f"--cluster-id {self.cluster} --cluster-id {other} new", ADMIN + ALICE + BOB)
        self.assertGap(result, "admin: the 'key list' command failed: Add an HSM", "new")
        self.assertEqual(self.load(f"new/{other}/keys.json")["data"]["listed_by"], ["admin", "alice", "bob"])
        self.assertNotRegex(result.stderr, "password|lock")

    def test_output_of_the_aws_cli_is_saved_as_utf8_in_every_locale(self):
        # Like the AWS CLI's own build, this stand-in chooses the encoding by the locale alone.
        self.wrap("aws", 'case $LC_ALL in *.utf8 | *.UTF-8) ;; *) aws "$@" | iconv -f UTF-8 -t LATIN1; exit; esac')
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", self.cluster,
                                "--tag-list", "Key=site,Value=Zürich")
        self.assertWhole(self.collect("new", shell="env LC_ALL=de_DE.ISO-8859-1 sh"), "new")
        self.assertIn({"Key": "site", "Value": "Zürich"}, self.load("new/clusters.json")["Clusters"][0]["TagList"])

    def test_the_advised_command_converts_an_inventory_in_latin_1(self):
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", self.cluster,
                                "--tag-list", "Key=site,Value=Zürich")
        self.assertWhole(self.collect("'my inventory'"), "my inventory")
        path = pathlib.Path(self.estate.path("my inventory/clusters.json"))
        text = json.dumps(json.loads(path.read_bytes()), indent=2, ensure_ascii=False)
        path.write_text(text, "latin-1")
        result = self.estate.run("localhsm", "check", "--inventory", "my inventory")
        message, = (each["message"] for each in result.data["findings"] if each["subject"] == "clusters.json")
        self.assertIn(f"line {text[:text.index('ü')].count(chr(10)) + 1} ", message)
        self.estate.shell(re.search("run '(iconv .*)'", message)[1])
        self.assertEqual(path.read_text("utf-8"), text)
        self.estate.lab_command("check", "--inventory", "my inventory")

    @lab.exhaustive
    def test_only_a_possible_password_rejection_is_recorded(self):
        def refuse(text):
            return f"""{{ echo '{{"error_code": 1, "data": "{text}"}}'; exit 1; }}"""

        self.wrap("sleep", "exit 0")
        for script, is_remembered in (
                (f'[ "$1" != key ] || {refuse("Response Code: 187")}', False),
                (f'[ "$1" != key ] || {refuse("Disable the key availability check.")}', False),
                (f'[ "$1" != key ] || touch down; [ ! -e down ] || {refuse("An outage")}', False),
                (f'[ "$1" != key ] || {refuse("An unfamiliar message")}', True)):
            with self.subTest(script=script):
                self.estate.shell("rm -f down")
                self.wrap("cloudhsm-cli", script)
                self.assertGap(self.collect(people=ALICE), "alice: the 'key list' command failed")
                self.assertEqual(os.path.exists(self.estate.path("state")), is_remembered)

    def test_log_lines_in_local_time(self):
        for zone in "+02:00", "-09:30":
            line = f"2026-01-02T03:04:05.204{zone} INFO  [7] ThreadId(2) [pool] Added Hsm {{ Port: 2223 }}"
            self.wrap("cloudhsm-cli", f"""cloudhsm-cli "$@" | sed '/"matched_keys"/a {line}'; exit""")
            self.assertWhole(self.collect())
            self.assertEqual(self.files(), self.before)

    def test_credentials_from_windows(self):
        text = ("# ours\n\n  " + ALICE.replace(" ", "\t") + BOB.rstrip()).replace("\n", "\r\n")
        for encoding in ("utf-8-sig", "utf-16"):
            self.assertWhole(self.collect(people=text.encode(encoding)))

    @lab.exhaustive
    def test_malformed_credentials_are_rejected_before_any_login(self):
        self.wrap("cloudhsm-cli", NOTE_LOGINS)
        for line in (PASSWORD, "crypto-user alice:another", "crypto-user bob:", (BOB + ADMIN).replace("\n", "\r")):
            result = self.collect(people=ALICE + line)
            self.assertEqual(result.status, 1)
            self.assertIn("credentials, line 2", result.stderr)
            self.assertNotIn(PASSWORD, result.stderr)
        self.assertFalse(os.path.exists(self.estate.path("logins")))

    @lab.exhaustive
    def test_credentials_file_is_limited_to_1_mib(self):
        largest = (1023 * "#" + "\n") * 1023 + ALICE.rjust(1024)
        self.assertEqual(self.collect("--plan new", largest).status, 0)
        for result in self.collect("--plan new", largest + "\n"), self.collect("--credentials /dev/zero new"):
            self.assertEqual(result.status, 1)
            self.assertIn("is larger than 1 MiB", result.stderr)

    def test_cause_of_a_crash_of_aws_is_quoted(self):
        self.wrap("aws", "printf '%s\\n' 'Traceback (most recent call last):' '  from errors import x' "
                         "'KeyError: cause' >&2; exit 1")
        self.assertGap(self.collect("new"), "describe-clusters failed: KeyError: cause", "new")

    def test_passwords_are_not_written_to_files_or_stderr(self):
        self.wrap("cloudhsm-cli", 'case $CLOUDHSM_PIN in bob:*) echo "error: $CLOUDHSM_PIN" >&2; exit 1; esac')
        self.wrap("aws", f"""env >new/environment; cp -r tmp new
            aws "$@" | sed 's/"BackupPolicy"/"PreCoPassword": "{PASSWORD}", &/'; exit""")
        result = self.collect("new", shell="sh -ax")
        self.assertGap(result, "bob: the 'key list' command failed: the error message is hidden", "new")
        self.assertNotIn(PASSWORD, result.stderr + "".join(self.files("new").values()))

    @lab.exhaustive
    def test_mask_hides_user_names_labels_and_tags(self):
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", self.cluster,
                                "--tag-list", "Key=payroll,Value=alice")
        self.estate.newest_backup()
        result = self.collect("--mask new", ALICE)
        self.assertGap(result, "user0002: no credentials", "new")
        self.assertIn("--mask doesn't hide", result.stderr)
        self.assertEqual(self.estate.shell("grep -rE 'alice|bob|payroll' new", check=False).stdout, "")
        self.assertEqual(self.keys("new")["listed_by"], ["user0001"])
        cluster, = self.load("new/clusters.json")["Clusters"]
        self.assertEqual(cluster["TagList"], [{"Key": "tag-0001", "Value": "user0001"}])
        self.assertEqual(cluster["BackupRetentionPolicy"]["Value"], "90")

    @lab.exhaustive
    def test_mask_reports_files_left_by_earlier_runs(self):
        os.makedirs(self.estate.path("elsewhere/lists"))
        result = self.collect("--mask lists", ALICE, shell="env CDPATH=elsewhere sh")
        self.assertGap(result, "cluster/keys.json: this run didn't write this file")
        self.assertWhole(self.collect("--mask lists"))


class KeyStore(Case):
    @lab.exhaustive
    def test_kmsuser_is_not_locked_out(self):
        self.estate = lab.Estate(self.lab, "store")
        self.estate.lab_command("set", "password-cost", "fast")
        self.estate.lab_command("apply", recipes.DECLARED_KMS)
        self.wrap("cloudhsm-cli", NOTE_LOGINS)
        for people in (ADMIN, ADMIN + KMS_USER):
            self.assertGap(self.collect(people=people), "kmsuser: KMS has changed")
            self.assertEqual(self.marks(), 2 * ["kmsuser"])
        self.assertEqual(self.load("lists/key-stores.json")["CustomKeyStores"][0]["CustomKeyStoreName"], "store")
        self.assertIn("only KMS knows", str(self.twin()["differences"]))
        self.assertNotIn(b"kmsuser", self.estate.read("logins"))
        self.wrap("aws", NO_KMS)
        for number, directory in enumerate(("lists", "lists", "other")):
            result = self.collect(directory, ADMIN + KMS_USER)
            self.assertGap(result, "kmsuser: the 'key list' command failed", directory)
            self.assertEqual(self.marks(directory), 2 * ["kmsuser"])
            before_failure = result.stderr.partition("kmsuser: the 'key list' command failed")[0]
            self.assertEqual("KMS could no longer use" in before_failure, number == 0)
        shutil.rmtree(self.estate.path("state"))
        self.wrap("aws", "export AWS_REGION=eu-west-1")
        self.assertGap(self.collect(people=ADMIN + KMS_USER),
                       "kmsuser: the 'key list' command failed in an earlier run")
        self.assertEqual(self.estate.read("logins").count(b"kmsuser"), 1)


class MfaTest(Case):
    """Tests MFA logins. Alice uses MFA, owns a key, and has a password that needs quoting."""
    PASSWORD = "it's a \\ \"$unexpanded\" #1"
    ALICE = f"crypto-user alice:{PASSWORD}\n"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = estate = cls.lab.estate("hsm2m")
        estate.ask(*GENERATE.split(), "payroll", as_user=lab.ALICE)
        recipes.make_user_keys(estate, "alice", "bob")
        with lab.LiveSession(estate) as session:
            session.must(lab.LOGIN_ALICE)
            session.write("user change-mfa token-sign --username alice --role crypto-user --token mfa.token "
                          f"--change-password {shlex.quote(cls.PASSWORD)}")
            estate.shell("sign-token mfa.token alice")
            session.write("")
            session.must("alice.pub")
        estate.shell("mkdir keys && cp alice.key keys/alice.pem")

    def setUp(self):
        self.estate.shell("rm -rf bin lists logins state")

    @lab.exhaustive
    def test_login_with_mfa_does_not_leak_the_password(self):
        self.wrap("cloudhsm-cli", 'echo "$*" >>logins')
        self.wrap("openssl", 'echo "$*" >>logins; cat tmp/*/session/* >>logins; env >>logins')
        result = self.collect("--signing-keys keys lists", self.ALICE, shell="sh -ax")
        self.assertGap(result, "bob: no credentials")
        self.assertEqual((self.keys()["listed_by"], self.keys()["total_key_count"]), (["alice"], 1))
        self.assertEqual(self.load("lists/cluster/mtls-enforcement.json")["data"], {"mtls-enforcement-level": "none"})
        self.assertNotIn("$unexpanded", result.stderr + self.estate.read("logins").decode(errors="replace"))
        self.assertEqual(os.listdir(self.estate.path("tmp")), [])

    @lab.exhaustive
    def test_key_for_mfa_is_found_under_another_cluster_id(self):
        self.estate.shell("mkdir -p old/cluster-aaaaaaaaaaa && cp alice.key old/cluster-aaaaaaaaaaa/alice.pem")
        self.assertWhole(self.collect("--signing-keys old lists", self.ALICE + BOB, shell="bash"))

    @lab.exhaustive
    def test_failed_mfa_logins_are_reported(self):
        self.estate.shell("mkdir -p wrong broken && cp bob.key wrong/alice.pem && cp bob.pub broken/alice.pem")
        for words, gap in (("", "directory has no private key"), ("--signing-keys broken", "openssl cannot sign"),
                           ("--signing-keys wrong",
                            "alice: the 'key list' command failed: Incorrect authentication credentials")):
            self.assertGap(self.collect(f"{words} lists", self.ALICE + BOB), gap)
        self.assertGap(self.collect("--signing-keys keys lists", self.ALICE + BOB), "an earlier login was rejected")
        self.estate.shell("rm state/localhsm-collect/rejected-*-alice")
        self.wrap("sleep", "exit 0")
        for script, gap in ((f"exec {shutil.which('sleep')} 600", "did not write an MFA token file"),
                            ("exit 1", "alice: the 'key list' command failed")):
            self.wrap("cloudhsm-cli", f'[ "$1" != interactive ] || {script}')
            self.assertGap(self.collect("--signing-keys keys lists", self.ALICE + BOB), gap)


if __name__ == "__main__":
    lab.main()
