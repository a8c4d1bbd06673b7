#!/usr/bin/env python3
"""Tests that scripts/probe changes nothing before its safety checks pass, cleans up, and records no secrets.

LOCALHSM_TEST_FULL_SIZE=1 extends the tests. It kills the probe after each step that changes something or logs in,
corrupts each response to a safety check in every way, and tries each alternative behavior of cloudhsm-cli.
"""

import json
import os
import pathlib
import subprocess
import time
import unittest

import lab
import recipes
from guess_list import GUESSES
from lab import LabTest

PROBE = str(pathlib.Path(__file__).resolve().parents[3] / "scripts" / "probe")
IS_FULL_SIZE = bool(os.environ.get("LOCALHSM_TEST_FULL_SIZE"))

SECRET = r'Zq"7\x&*[k 9w'
ADMIN = {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": f"morgana:{SECRET}"}
LEFTOVER = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"lhprobe_old:{lab.PASSWORD}"}
SKIP_WAIT = {"PROBE_SLEEP": "localhsm clock advance --by 11m"}

# Shell functions that work on the cluster of the "empty" fixture.
FUNCTIONS = f"""
admin() {{ CLOUDHSM_ROLE=admin CLOUDHSM_PIN='admin:{lab.PASSWORD}' cloudhsm-cli "$@"; }}
create() {{ admin user create --username "$1" --role "$2" --password '{lab.PASSWORD}'; }}
fault() {{
    hsm=$(localhsm status | jq -r '.data.clusters[0].hsms[-1]["hsm-id"]')
    localhsm fault set --kind "$1" --hsm-id "$hsm" >/dev/null
}}
"""
LEAVE_KEY = f"""create lhprobe_old crypto-user
CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='{LEFTOVER["CLOUDHSM_PIN"]}' \\
    cloudhsm-cli key generate-symmetric aes --label lhprobe-old --key-length-bytes 16"""

# This wrapper logs private data, as a careless client might. It also saves all arguments and session input.
TALKATIVE = r"""
echo "$*" >>"$NOTES/arguments"
echo "INFO {pin=$CLOUDHSM_PIN} $* in $PWD: fe80::4a:1ff:fe00:7 $(cat "$NOTES/private")" >&2
[ "$1" != interactive ] || { tee -a "$NOTES/arguments" | cloudhsm-cli "$@"; exit; }
"""
# This wrapper exits with status 0 on errors, adds prompts and log lines, and withholds session output until EOF.
CONTRARY = r"""
printf 'INFO connected {"hsms": 2}\naws-cloudhsm > '
if [ "$1" = interactive ]; then lines=$(cat); echo "$lines" | cloudhsm-cli "$@"; else cloudhsm-cli "$@"; fi
echo 'INFO closed }'
exit 0
"""
QUORUM_STEPS = ["token-quorum", "approval", "approval-used", "token-unshare", "unshare-quorum", "token-to-expire",
                "approval-expired"]


def recipe_empty(estate, *options):
    """Creates a cluster with a second admin, whose name and password must not appear in the probe's output."""
    recipes.fast(estate)
    estate.up("source", *options)
    estate.ask("user", "create", "--username", "morgana", "--role", "admin", "--password", SECRET, as_user=lab.ADMIN)
    estate.write("people", f"# for the probe\r\ncrypto-user nobody:unused\r\nadmin morgana:{SECRET}\r\n")
    estate.lab_command("set", "journal", "on")


recipes.RECIPES["empty"] = recipe_empty
recipes.RECIPES["empty_single"] = lambda estate: recipe_empty(estate, "--mode", "NON_FIPS", "--hsms", "1")

# The date command of uutils 0.8 ignores the width in %3N.
UUTILS_DATE = '#!/bin/bash\nPATH=${PATH#*:}\nexec date "${@//3N/N}"\n'


class Case(LabTest):
    def begin(self, commands=":", recipe="empty"):
        self.estate = self.lab.estate(recipe)
        os.makedirs(self.estate.path("bin"))
        os.makedirs(self.estate.path("tmp"))
        self.estate.shell(f"set -e\n{FUNCTIONS}\n{commands}")
        self.cluster = self.estate.clusters["source"]
        self.level_2 = ["--throw-away", self.cluster, "--credentials", "people"]

    def wrap(self, script):
        """Wraps cloudhsm-cli so that the shell code 'script' runs before each call. It can call the real program."""
        text = f'#!/bin/sh\nPATH=${{PATH#*:}}\n{FUNCTIONS}\n{script}\nexec cloudhsm-cli "$@"\n'
        os.chmod(self.estate.write("bin/cloudhsm-cli", text), 0o700)

    def variables(self):
        return {"PATH": f"{self.estate.path('bin')}:{self.estate.environment()['PATH']}", "NOTES": self.estate.work,
                "TMPDIR": self.estate.path("tmp"), **SKIP_WAIT}

    def probe(self, *words, status=0, before=()):
        result = self.estate.run(*before, "bash", PROBE, *words, env=self.variables(), timeout=280)
        self.assertEqual(result.status, status, result.stderr)
        self.records = [json.loads(line) for line in result.stdout.splitlines()]
        self.steps = {each["step"]: each for each in self.records if "step" in each}
        return result

    def journal(self):
        commands = self.estate.lab_command("report").data["commands"]
        return [each for each in commands if each["program"] == "cloudhsm-cli"]

    def lists(self):
        return self.estate.ask("user", "list"), self.estate.ask("key", "list", as_user=lab.ADMIN)

    def blocked(self):
        return [name for name, step in self.steps.items() if step.get("blocked")]

    def assertNothingLeft(self):
        users, keys = self.lists()
        self.assertEqual(sorted((each["username"], each["locked"]) for each in users["users"]),
                         [("admin", "false"), ("app_user", "false"), ("morgana", "false")])
        self.assertEqual(keys["matched_keys"], [])


class Guards(Case):
    def assertGuarded(self, text, *words):
        count = len(self.journal())
        result = self.probe(*self.level_2, *words, status=3)
        self.assertRegex(result.stderr, text)
        self.assertEqual(result.stdout, "")
        self.assertNotRegex(result.stderr, "morgana|mallory|" + self.cluster)
        commands = self.journal()[count:]
        self.assertEqual([each["line"] for each in commands if each["changes"] and each["status"] == 0], [])
        return [each["line"] for each in commands]

    def test_usage(self):
        self.begin()
        self.assertIn("--throw-away ID", self.probe_text("--help", status=0).stdout)
        self.estate.write("two", "admin a:password1\nadmin b:password2\n")
        self.estate.write("bare", "hunter2\n")
        throw_away = self.level_2[:3]
        for words in (["--clean"], ["--wait"], ["--credentials", "people"], ["--cluster-id"], ["--cluster-id", "-x"],
                      self.level_2[:2], [*self.level_2, "--wait", "--clean"],
                      [*self.level_2, "--cluster-id", "cluster-a"],
                      [*throw_away, "none"], [*throw_away, "two"], [*throw_away, "bare"], ["hunter2"]):
            with self.subTest(words):
                result = self.probe_text(*words, status=2)
                self.assertNotIn("hunter2", result.stdout + result.stderr)
        self.assertEqual(self.journal(), [])

    def probe_text(self, *words, status):
        result = self.estate.run("bash", PROBE, *words)
        self.assertEqual(result.status, status, str(result))
        return result

    @lab.exhaustive
    def test_level_2_rejects_a_cluster_that_is_in_use(self):
        anchor = ("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -keyout k -out c; "
                  "admin cluster mtls register-trust-anchor --path c")
        lock = "for _ in {1..11}; do ! CLOUDHSM_ROLE=admin CLOUDHSM_PIN=morgana:incorrect cloudhsm-cli key list; done"
        for commands, text in (("create mallory crypto-user", "has crypto users"),
                               ("fault lost-write; create mallory admin; localhsm fault clear", "inconsistent"),
                               ("fault lost-write; create lhprobe_old admin; localhsm fault clear", "with --clean"),
                               (LEAVE_KEY, "has keys"),
                               (anchor, "without mutual TLS"),
                               (lock, "locked|inconsistent"),
                               ("create lhprobe_me admin; echo 'admin lhprobe_me:password' >people", "not named")):
            with self.subTest(text):
                self.begin(commands)
                self.assertGuarded(text)

    def test_clean_also_runs_the_safety_checks(self):
        self.begin(f"create mallory crypto-user; {LEAVE_KEY}")
        self.assertGuarded("(?s)has crypto users.*key delete.*\n  cloudhsm-cli user delete --username lhprobe_old "
                           "--role crypto-user\n$", "--clean")

    @lab.exhaustive
    def test_hsm_model_alone_does_not_skip_the_trust_anchor_check(self):
        self.begin()
        wrapper = """case $2 in
            hsm-info) cloudhsm-cli "$@" | jq '.data.hsms[].model = "NITROX"'; exit;;
            mtls) echo '{"error_code": 1, "data": "No"}'; exit 1;;
        esac
        """
        self.wrap(wrapper)
        self.assertGuarded("without mutual TLS")
        self.wrap(wrapper + """[ "$1" != quorum ] || { cloudhsm-cli "$@" | jq 'del(.data.cluster)'; exit; }""")
        self.probe(*self.level_2, "--clean")

    @lab.exhaustive
    def test_localhsm_configuration_is_ignored_with_a_real_client(self):
        self.begin("configure-cli --disable-key-availability-check", "empty_single")
        self.wrap('[ "$1" != --version ] || exec echo cloudhsm-cli 5.18.1')
        os.mkdir(self.estate.path("etc"))
        self.estate.write("etc/cloudhsm-cli.cfg", '{"clusters": []}')
        self.assertGuarded("--disable-key-availability-check")

    @lab.exhaustive
    def test_cluster_with_a_quorum_or_mfa_is_rejected(self):
        for command, change, text in (("quorum token-sign", ".data.user = 2", "must show 1"),
                                      ("user list", '.data.users[1].mfa = [{strategy: "token-sign"}]', "MFA")):
            with self.subTest(text):
                self.begin()
                self.wrap(f"""[ "$1 $2" != '{command}' ] || {{ cloudhsm-cli "$@" | jq '{change}'; exit; }}""")
                self.assertFalse([line for line in self.assertGuarded(text) if line.startswith("key")])

    def test_single_hsm_requires_disabling_the_availability_check(self):
        self.begin(recipe="empty_single")
        self.assertGuarded("--disable-key-availability-check")

    @lab.exhaustive
    def test_a_wrong_password_is_tried_once(self):
        self.begin("echo 'admin morgana:incorrect' >people")
        self.wrap('[ -z "$CLOUDHSM_PIN" ] || echo >>"$NOTES/logins"; cloudhsm-cli "$@"; exit 0')
        self.assertGuarded("cannot log in")
        self.assertEqual(self.estate.read("logins"), b"\n")

    @lab.exhaustive
    def test_unreadable_safety_check_output_stops_the_probe(self):
        commands = ("cluster hsm-info", "user list", "quorum token-sign", "cluster mtls", "key list")
        spoilers = ("""echo '{"error_code": 0, "data": {}}'""", "echo", 'cloudhsm-cli "$@" | head -n -2',
                    """echo '{"error_code": 1, "data": "No"}'""", """cloudhsm-cli "$@" | jq '.data[] = null'""")
        for i, command in enumerate(commands):
            for spoiler in spoilers if IS_FULL_SIZE else {spoilers[0], spoilers[i]}:
                with self.subTest(command=command, spoiler=spoiler):
                    self.begin()
                    self.wrap(f"""[ "$1 $2" != '{command}' ] || {{ {spoiler}; exit 0; }}""")
                    self.assertGuarded("Nothing was changed")


class Recording(Case):
    def assertKeepsSecrets(self, *words):
        """Runs the probe with a client that prints private data, and asserts that none of that data is recorded."""
        private = [self.cluster, "morgana", *(each["hostname"] for each in
                                              self.estate.config()["clusters"][0]["cluster"]["servers"]),
                   *(each["serial-number"] for each in self.estate.ask("cluster", "hsm-info")["hsms"])]
        self.estate.write("private", " ".join(private))
        self.wrap(TALKATIVE)
        result = self.probe(*words)
        texts = result.stderr + "".join(f"{each['out']}{each['err']}{each['file']}" for each in self.steps.values())
        lines = [*texts.splitlines(), json.dumps([self.records[0], self.records[-1]])]
        # Search for "fe80:" rather than "fe80", because a random RSA modulus can contain any four hex digits.
        for word in (*private, SECRET, "Lh1-", "fe80:", "fe00:7", "mallory", self.estate.dir):
            self.assertEqual([line for line in lines if word in line], [], word)
        self.assertIn("<cluster-id> <user> <address> <address> <serial> <serial>", self.steps["user-list"]["err"])
        self.assertNotIn(SECRET, self.estate.read("arguments").decode())
        self.assertEqual(os.listdir(self.estate.path("tmp")), [])

    @lab.exhaustive
    def test_level_1_on_a_cluster_in_use(self):
        self.begin(f"create mallory crypto-user; create data crypto-user; {LEAVE_KEY}")
        before = self.lists()
        os.chmod(self.estate.write("bin/date", UUTILS_DATE), 0o700)
        start = time.time()
        self.assertKeepsSecrets()
        self.assertTrue(0 < sum(step["ms"] for step in self.steps.values()) <= (time.time() - start) * 1000)
        self.assertEqual((self.lists(), self.records[0]["level"], self.blocked()), (before, 1, []))
        self.assertEqual([each["username"] for each in json.loads(self.steps["user-list"]["out"])["data"]["users"]],
                         ["admin", "lhprobe_old", "app_user"])

    @lab.exhaustive
    def test_private_data_is_masked_without_word_boundaries(self):
        self.begin("create mallory crypto-user")
        line = '{"%s": 1, "%s": 2} \x1b[1m%s \\n%s x%s \x1b[31m%s \\n%s {"mallory": "mallorys"}\n'
        self.estate.write("log", line % ("10.0.1.5", "hsm-abcdefghijk", "10.0.1.55", "10.0.1.6", "cluster-abcdefghijk",
                                         "mallory", "mallory"))
        self.wrap('cat "$NOTES/log" >&2')
        self.probe()
        self.assertEqual(self.steps["hsm-info"]["err"],
                         line % ("<address>", "<hsm-id>", "<address>", "<address>", "<cluster-id>", "<user>", "<user>"))

    @lab.exhaustive
    def test_accounts_interfaces_hosts_and_users_are_masked_in_any_case(self):
        self.begin("create mallory crypto-user")
        masks = {"123456789012": "<account-id>", "1234-5678-9012": "<account-id>", "ENI-0A1B2C3D": "<interface-id>",
                 "eni-0a1b2c3d4e5f67890": "<interface-id>", "subnet-0a1b2c3d": "<resource-id>",
                 "ip-10-0-1-5.ec2.internal": "<host>", "HSM1.Corp.Example.COM": "<host>", "hsm.example.co.uk": "<host>",
                 "BUILD7": "<host>", "build7.Office": "<host>", "MALLORY": "<user>", "Mallory": "<user>",
                 "jdoe": "<user>", "jsmith@acme.de": "<user>", "hsm.acme.bank": "<host>", "for_mallory": "for_<user>",
                 "CLUSTER-ABCDEFGHIJK": "<cluster-id>"}
        kept = "attr.id=0x123456789012 0x0000123456789012 hsm2m.medium src/main.rs 2026-12-27T07:00:00.123456Z\n"
        form = "{0} arn:aws:iam::{0}:role/{1} \\n{0},{0}\n"
        self.estate.write("log", "".join(form.format(each, "Ops/JSmith") for each in masks) + kept)
        self.wrap('cat "$NOTES/log" >&2')
        self.probe(before=("env", "HOSTNAME=Build7.office", "USER=JDoe"))
        self.assertEqual(self.steps["hsm-info"]["err"],
                         "".join(form.format(each, "<user>") for each in masks.values()) + kept)

    @lab.exhaustive
    def test_random_data_that_resembles_an_address_or_a_name_is_kept(self):
        self.begin()
        address = self.estate.config()["clusters"][0]["cluster"]["servers"][0]["hostname"]
        kept = json.dumps({"modulus": f"0xc3{address.replace('.', 'e')}7f", "signature": "Ab+vm/Cd",
                           "wrapped_key_data": "VM+A/jd=", "wrapped-key-data": "Ab/jD+Cd"})
        self.estate.write("log", f'{kept} {{"path": "/srv/jd/vm"}} ec2-{address.replace(".", "-")}\n')
        self.wrap('cat "$NOTES/log" >&2')
        self.probe(before=("env", "HOSTNAME=vm", "USER=jd"))
        self.assertEqual(self.steps["hsm-info"]["err"], f'{kept} {{"path": "/srv/<user>/<host>"}} ec2-<address>\n')

    @lab.exhaustive
    def test_masking_does_not_reveal_a_password_that_is_a_common_word(self):
        self.begin("admin user change-password --username morgana --role admin --password cloudhsm; "
                   "echo 'admin morgana:cloudhsm' >people")
        # The probe stops after three timeouts.
        self.wrap('echo "$CLOUDHSM_PIN" >&2; case $* in *--label*) exit 124; esac')
        self.probe(*self.level_2, status=1)
        self.assertEqual(self.steps["user-owner"]["err"], "<user>:<password>\n")
        self.assertIn("cloudhsm-cli", self.steps["usage-error"]["err"])

    @lab.exhaustive
    def test_level_2_in_strict_mode(self):
        self.begin("localhsm set strict on")
        self.assertKeepsSecrets(*self.level_2, "--wait")
        self.assertEqual({name: self.records[0][name] for name in ("simulated", "level", "mode", "hsms", "wait")},
                         {"simulated": True, "level": 2, "mode": "FIPS", "hsms": 2, "wait": True})
        self.assertEqual(len(self.steps), len(self.records) - 2)
        # These steps are blocked because strict mode rejects admin tokens while the quorum value is 1.
        self.assertEqual(self.blocked(), ["token-user-twice", "token-cluster-twice", "token-list-admin"])
        self.assertEqual(self.records[-1]["left"], [])
        self.assertNothingLeft()
        self.assertEqual([name for name in QUORUM_STEPS if json.loads(self.steps[name]["out"])["error_code"]],
                         ["approval-used", "unshare-quorum", "approval-expired"])

    @lab.exhaustive
    def test_one_hsm_without_fips(self):
        self.begin("configure-cli --disable-key-availability-check; create lhprobe_old crypto-user", "empty_single")
        count = len(self.journal())
        self.probe(*self.level_2, "--wait")
        self.assertEqual(sum(each["commands"] for each in self.records), len(self.journal()) - count)
        self.assertEqual([self.records[0][name] for name in ("mode", "hsms", "availability-check")],
                         ["NON_FIPS", 1, False])
        self.assertEqual((self.blocked(), self.steps["ed25519"]["status"], self.steps["des3"]["status"]),
                         ([], 0, 0))
        self.assertNothingLeft()

    @lab.exhaustive
    def test_probe_cleans_up_after_a_client_that_hangs_and_fails(self):
        self.begin()
        self.wrap("""case $* in *'--label lhprobe-kek '*) echo '{"error_code": 1, "data": "No"}'; exit 0; esac
                     case $* in *'--label lhprobe-fixed '*) exit 124; esac # as timeout does""" + CONTRARY)
        self.assertIn("incomplete", self.probe(*self.level_2, "--wait", status=1).stderr)
        self.assertEqual([name for name, step in self.steps.items() if step.get("timeout")], ["fixed"])
        self.assertLessEqual({"wrap", "wrap-fixed", "session-quotes", "login-owner", "quorum-key"}, set(self.blocked()))
        self.assertFalse({"session", "session-whole", "wrap-rsa-oaep", "share-twice"} & set(self.blocked()))
        self.assertNothingLeft()

    @unittest.skipUnless(IS_FULL_SIZE, "it needs LOCALHSM_TEST_FULL_SIZE=1")
    def test_probe_cleans_up_under_each_alternative_behavior(self):
        for name in [name for name, guess in GUESSES.items() if guess.other and
                     not name.startswith(("KMS_", "REPLICATE_", "SDK3_", "API_", "BACKUP_", "DELAYS", "PKCS11_",
                                          "OPENSSL_"))]:
            with self.subTest(name):
                self.begin()
                self.probe(*self.level_2, "--wait",
                           before=["localhsm", "run", "--fail-on", "never", "--guess", name, "--"])
                self.assertNothingLeft()


class CleanUp(Case):
    def signal_after(self, step, how):
        """Runs the probe, and calls how(process) after 'step'. Returns the exit status and the last output line."""
        with subprocess.Popen(["bash", PROBE, *self.level_2, "--wait"], cwd=self.estate.work, start_new_session=True,
                              env=self.estate.environment(self.variables()), stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, encoding="utf-8") as process:
            self.assertTrue(any(json.loads(line).get("step") == step for line in process.stdout), step)
            how(process)
            lines = process.stdout.readlines()
            return process.wait(), lines[-1:]

    @lab.exhaustive
    def test_clean_removes_leftovers_after_sigkill(self):
        steps = ["second-factor-a"]  # By this step, the probe has created every type of test resource.
        if IS_FULL_SIZE:
            self.begin()
            self.probe(*self.level_2, "--wait")
            journal, steps = self.journal(), []
            for record in self.records:
                entries, journal = journal[:record["commands"]], journal[record["commands"]:]
                if "step" in record and any(each["changes"] or each["line"].startswith("login") for each in entries):
                    steps.append(record["step"])
        for step in steps:
            with self.subTest(step):
                self.begin()
                self.signal_after(step, subprocess.Popen.kill)
                self.probe(*self.level_2, "--clean")
                self.assertEqual([(each["end"], each["left"]) for each in self.records], [(True, [])])
                self.assertNothingLeft()

    @lab.exhaustive
    def test_probe_cleans_up_after_sigterm(self):
        self.begin()
        status, lines = self.signal_after("kek", subprocess.Popen.terminate)
        self.assertEqual((status, json.loads(lines[0])["left"]), (1, []))
        self.assertNothingLeft()

    @lab.exhaustive
    def test_deletions_that_miss_an_hsm(self):
        self.begin(LEAVE_KEY)
        self.wrap('if [ "$2" = delete ] && mkdir "$NOTES/$1" 2>/dev/null; then fault lost-write; cloudhsm-cli "$@"; '
                  'localhsm fault clear >/dev/null; exit; fi')
        advice = "configure-cli --disable-key-availability-check"
        self.assertIn(advice, self.probe(*self.level_2, "--clean", status=1).stderr)
        self.estate.shell(advice)
        self.probe(*self.level_2, "--clean")
        self.assertTrue(os.path.isdir(self.estate.path("key")) and os.path.isdir(self.estate.path("user")))
        self.assertNothingLeft()

    @lab.exhaustive
    def test_owner_of_an_undeleted_key_is_not_deleted(self):
        self.begin(LEAVE_KEY)
        self.wrap("""[ "$1 $2" != 'key delete' ] || { echo '{"error_code": 0, "data": {}}'; exit; }
                     [ "$1 $2" != 'user delete' ] || : >"$NOTES/deleted" """)
        self.assertRegex(self.probe(*self.level_2, "--clean", status=1).stderr, r"\n  bash .*probe .*--clean")
        self.assertRegex(",".join(self.records[-1]["left"]), r"^user lhprobe_old,key 0x\w+$")
        self.assertFalse(os.path.exists(self.estate.path("deleted")))

    @lab.exhaustive
    def test_ownerless_key_is_deleted_only_with_the_probe_prefix(self):
        self.begin(LEAVE_KEY)
        self.estate.ask("key", "generate-symmetric", "aes", "--label", "theirs", "--key-length-bytes", "16",
                        as_user=LEFTOVER)
        self.wrap("""[ "$1 $2 $3" != 'key list --verbose' ] ||
                     { cloudhsm-cli "$@" | jq '.data.matched_keys[]["key-info"]["key-owners"] = []'; exit; }
                     [ "$1 $2" != 'user delete' ] || exit 1""")
        self.probe(*self.level_2, "--clean", status=1)
        self.assertEqual([each["attributes"]["label"] for each in self.lists()[1]["matched_keys"]], ["theirs"])

    @lab.exhaustive
    def test_cleanup_stops_at_the_first_timeout(self):
        self.begin(LEAVE_KEY)
        self.wrap('[ "$2" != change-password ] && [ ! -e "$NOTES/hung" ] || { echo >>"$NOTES/hung"; exit 124; }')
        self.assertRegex(self.probe(*self.level_2, "--clean", status=1).stderr,
                         f"(?s)cleaning up.*user lhprobe_old.*probe {' '.join(self.level_2)} --clean\n")
        self.assertEqual(self.estate.read("hung"), b"\n")

    @lab.exhaustive
    def test_cleanup_fails_if_an_hsm_is_unreachable(self):
        self.begin("create lhprobe_old admin; configure-cli --disable-key-availability-check")
        self.wrap("""[ "$2" != hsm-info ] || { cloudhsm-cli "$@" | jq '.data.hsms |= .[:1]'; exit; }""")
        self.assertIn("is not responding", self.probe(*self.level_2, "--clean", status=1).stderr)

    @lab.exhaustive
    def test_password_rejected_during_cleanup_is_not_retried(self):
        self.begin(LEAVE_KEY)
        self.wrap('case $CLOUDHSM_PIN$1 in morgana:*user) echo >>"$NOTES/logins"; CLOUDHSM_PIN=morgana:incorrect; esac')
        self.assertIn("did not try again", self.probe(*self.level_2, "--clean", status=1).stderr)
        self.assertEqual(self.estate.read("logins"), b"\n")


if __name__ == "__main__":
    lab.main()
