#!/usr/bin/env python3
"""Checks that the hints and tips in error messages are correct.

Every command that the source quotes must exist in the command tables. Every hint in errors.def or hints.def that quotes
a command must have a test case, which triggers the error and then follows the hint as the same user. Cases that need a
longer script are in hint_scripts.py. For hints that depend on the estate's state, see next_steps.py.
"""

import base64
import hashlib
import json
import os
import re
import shlex

import advice
import hint_scripts
import lab
import signing
from lab import ADMIN, ALICE, LOGIN_ADMIN, LOGIN_ALICE, PASSWORD, LabTest

DETAIL = {"LOCALHSM_ERROR_DETAIL": "1"}
CLI, CMU, KMU = "cloudhsm-cli", "cloudhsm_mgmt_util", "key_mgmt_util"
SESSIONS = {CLI: "cloudhsm-cli interactive", CMU: "cloudhsm_mgmt_util {etc}/cloudhsm_mgmt_util.cfg", KMU: KMU,
            "lunash": "lunash"}
VALUES = {"<USERNAME>": "alice", "<ROLE>": "crypto-user", "<PASSWORD>": PASSWORD, "<CLUSTER ID>": "{source}",
          "<ZONE>": "us-east-1a", "<HSM IP>": "10.0.1.4", "<CERTIFICATE>": "ssl-client.pem", "<KEY>": "ssl-client.key",
          "-hpswd": f"-p {PASSWORD}"}
# Matches the commands that would prompt for a password, so that the test can add --password.
ASKS_PASSWORD = re.compile(r"(cloudhsm-cli )?(login|user create|user change-password|cluster activate)\b")

CREATE = f"user create --username carol --role crypto-user --password {PASSWORD}"
AES = "key generate-symmetric aes --label k --key-length-bytes 16"
REPLICATE = "--source-cluster-id {source} --destination-cluster-id {destination}"
ANCHOR = "cloudhsm-cli cluster mtls register-trust-anchor --path"
# Locks alice out. This takes 12 failed logins, because each attempt may reach only one of the two HSMs.
LOCK = "for _ in {{1..12}}; do cloudhsm-cli login --username alice --role crypto-user --password wrong-one; done; :"
CO, CU = f"loginHSM CO admin {PASSWORD}", f"loginHSM CU alice {PASSWORD}"
KMU_CU, KMU_AES = f"loginHSM -u CU -s alice -p {PASSWORD}", "genSymKey -t 31 -s 16 -l k"
CREATE_USER = f"createUser CU carol {PASSWORD}\ny"
SO = "hsm login -password so-password"


class RegisteredKey(signing.KeyPair):
    """A user's signing key, read from the file that the estate's setup function created."""

    def __init__(self, folder, name):
        self.private = os.path.join(folder, f"{name}.key")


class Case:
    """A test case in which the command 'line' fails, and succeeds after the user follows the hint.

    prepare: shell commands to run first.
    session, before: the interactive program to use, if any, and the lines to send before 'line'.
    only: the indexes of the hint's commands to run. By default, all are run.
    retry: the command that must succeed afterward, if it isn't 'line'.
    shows: True if the hint's commands only display information, so nothing is retried.
    """

    def __init__(self, recipe, line, **more):
        self.recipe, self.line = recipe, line
        self.session, self.before = more.pop("session", None), more.pop("before", ())
        self.prepare, self.user = more.pop("prepare", ":"), more.pop("user", {})
        self.values, self.only = more.pop("values", {}), more.pop("only", None)
        self.retry = None if more.pop("shows", False) else more.pop("retry", line)
        self.helper = more.pop("helper", self.user)
        assert not more, more


CASES = {
    "ALREADY_LOGGED_IN": Case("hsm2m", LOGIN_ALICE, session=CLI, before=[LOGIN_ADMIN]),
    "NOT_LOGGED_IN": Case("hsm2m", "logout", session=CLI),
    "USER_REQUIRED": Case("hsm2m", "cloudhsm-cli key list", retry="key list"),
    "ADMIN_REQUIRED": Case("hsm2m", "cloudhsm-cli " + CREATE, retry=CREATE),
    "CRYPTO_USER_REQUIRED": Case("hsm2m", "cloudhsm-cli " + AES, retry=AES, helper=ADMIN,
                                 values={"<USERNAME>": "carol"}),
    "USER_REQUIRED cloudhsm-cli SESSION": Case(
        "clones", "key replicate --filter attr.label=k " + REPLICATE, session=CLI,
        before=[f"{line} --cluster-id {{source}}" for line in (LOGIN_ALICE, AES)]),
    "ADMIN_REQUIRED cloudhsm-cli SESSION": Case("hsm2m", CREATE, session=CLI),
    "ADMIN_REQUIRED cloudhsm-cli SESSION LOGGED_IN": Case(
        "clones", CREATE + " --cluster-id {destination}", session=CLI,
        before=[LOGIN_ALICE + " --cluster-id {destination}"]),
    "CRYPTO_USER_REQUIRED cloudhsm-cli SESSION": Case("hsm2m", AES, session=CLI),
    "CRYPTO_USER_REQUIRED cloudhsm-cli SESSION LOGGED_IN": Case("hsm2m", AES, session=CLI, before=[LOGIN_ADMIN]),
    "USER_UNKNOWN": Case("clones", "cloudhsm-cli user delete --username nobody --role admin --cluster-id {source}",
                         user=ADMIN, shows=True),
    "USER_LOCKED": Case("hsm2m", "cloudhsm-cli key list", prepare=LOCK, user=ALICE, helper=ADMIN),
    "NOT_ACTIVATED": Case("initialized", "cloudhsm-cli " + LOGIN_ADMIN),
    "KEY_AVAILABILITY": Case("single", "cloudhsm-cli " + AES, user=ALICE, only=[1]),
    "MECHANISM": Case(
        "hsm2m", "cloudhsm-cli crypto sign ecdsa --key-filter attr.label=s --hash-function sha1 --data YQ==",
        user=ALICE, prepare="cloudhsm-cli key generate-asymmetric-pair ec --public-label p --private-label s "
                            "--curve secp256r1 --private-attributes sign=true"),
    "QUORUM_PROOF": Case(
        "unsigned",
        "cloudhsm-cli user change-quorum token-sign register --public-key admin.pub --signed-token new.token",
        prepare="sed -i 's/\"signed\": \"\"/\"signed\": \"AAAA\"/' new.token", user=ADMIN,
        values={"<FILE>": "new.token", "<PEM>": "admin.key"}),
    "QUORUM_TOKEN_EXISTS": Case(
        "hsm2m", "quorum token-sign generate --service user --token t", session=CLI,
        before=[LOGIN_ADMIN, "quorum token-sign generate --service user --token t"]),
    "MTLS_EXISTS": Case("mtls", ANCHOR + " root.crt", user=ADMIN, shows=True),
    "MTLS_UNKNOWN": Case("mtls", "cloudhsm-cli cluster mtls deregister-trust-anchor --certificate-reference 2",
                         user=ADMIN, shows=True),
    "MTLS_LIMIT": Case("mtls", ANCHOR + " third.crt", prepare=ANCHOR + " second.crt", user=ADMIN,
                       values={"<REFERENCE>": "2"}),
    "MTLS_CONNECTION": Case("certificates", "cloudhsm-cli cluster mtls set-enforcement --level cluster",
                            prepare=ANCHOR + " root.crt", user=ADMIN),
    "CONFIG_CERTIFICATE": Case("mtls", "cloudhsm-cli user list", values={"<KEY>": "kept.key"},
                               prepare="cp ssl-client.key kept.key; echo none >ssl-client.key"),
    "CERTIFICATE": Case("mtls", "cloudhsm-cli user list", prepare="configure-cli --hsm-ca-cert root.crt"),
    "CONFIG_FILE": Case("hsm2m", "cloudhsm-cli user list", prepare="mv {etc}/customerCA.crt ca.crt",
                        values={"<FILE>": "ca.crt"}),
    "HSM_DISCONNECTED": Case("hsm2m", "cloudhsm-cli user list", prepare="configure-cli -a 10.9.9.9"),
    "CONFIG_HOSTNAME": Case("hsm2m", "cloudhsm-cli user list", only=[0],
                            prepare="configure-cli remove-cluster --cluster-id {source}"),
    "CONFIG_DUPLICATE": Case("clones", "configure-pkcs11 add-cluster --cluster-id {source}",
                             prepare="configure-pkcs11 --cluster-id {source}"),
    "PUBLIC_KEY_KIND": Case(
        "hsm2m", "cloudhsm-cli user change-quorum token-sign register --public-key user.pub --signed-token t",
        prepare="openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 | openssl pkey -pubout -out user.pub\n"
                "cloudhsm-cli quorum token-sign generate --service registration --token t\n"
                "sed -i 's/\"signed\": \"\"/\"signed\": \"AAAA\"/' t", user=ADMIN, shows=True),
    "THROTTLED": Case("single", "cloudhsm-cli user list", shows=True,
                      prepare="localhsm fault set --kind throttled --hsm-id {hsm}"),
    "HSM_REFUSED": Case("single", "cloudhsm-cli user create --username carol --role admin --password Passw0rd!",
                        user=ADMIN, shows=True, prepare="localhsm fault set --kind refuses --hsm-id {hsm}"),

    "SDK3_CONFIG": Case("hsm1", SESSIONS[CMU], shows=True),
    "SDK3_HSM_TYPE": Case("hsm2m", KMU + " singlecmd " + KMU_CU + " findKey", prepare="configure -a 10.0.1.4",
                          shows=True, only=[1], user={"LOCALHSM_ADMIN_PASSWORD": PASSWORD}),
    "USER_REQUIRED cloudhsm_mgmt_util": Case("sdk3", "server 0", session=CMU, values={"<TYPE>": "CU"}),
    "ADMIN_REQUIRED cloudhsm_mgmt_util": Case("sdk3", CREATE_USER + "\nA", session=CMU, before=[CU],
                                              values={"<USERNAME>": "admin"}, retry=CREATE_USER),
    "NOT_ACTIVATED cloudhsm_mgmt_util": Case("sdk3_initialized", CO, session=CMU, retry="listUsers",
                                             values={"<PASSWORD>": PASSWORD + "\ny"}),
    "ALREADY_LOGGED_IN cloudhsm_mgmt_util": Case("sdk3", CU, session=CMU, before=[CO]),
    "LOGIN_UNKNOWN": Case("sdk3", f"loginHSM CU nobody {PASSWORD}", session=CMU, shows=True),
    "USER_UNKNOWN cloudhsm_mgmt_util": Case("sdk3", "deleteUser CU nobody\nI\nI", session=CMU, before=[CO],
                                            shows=True),
    "SERVER_MODE": Case("sdk3", "syncUser 3 1", session=CMU, before=[CO], values={"<NUMBER>": "0"}, shows=True),
    "USER_REQUIRED key_mgmt_util": Case("sdk3", KMU_AES, session=KMU),
    "CRYPTO_USER_REQUIRED key_mgmt_util": Case("sdk3", KMU_AES, session=KMU,
                                               before=[f"loginHSM -u CO -s admin -p {PASSWORD}"]),
    "ALREADY_LOGGED_IN key_mgmt_util": Case("sdk3", KMU_CU, session=KMU, before=[KMU_CU]),
    "LOGIN_UNKNOWN key_mgmt_util": Case("sdk3", KMU_CU.replace("alice", "nobody"), session=KMU, shows=True),

    "LUNA_MISSING": Case("luna", "LOCALHSM_LUNA=nowhere lunash hsm show", shows=True),
    "LUNA_ZEROIZED": Case("luna", "lunash " + SO, prepare="lunash hsm factoryReset -force", values={
        "hsm init": "hsm init -label new -domain domain -password so-password -force"}),
    "LUNA_LOGIN": Case("luna", "partition delete -partition partition1 -force", session="lunash",
                       values={"hsm login": SO}),
}


class HintTest(LabTest):
    def fill(self, text):
        return text.format(etc=os.path.join(self.estate.client, "etc"), **self.estate.clusters,
                           hsm=signing.hsm_ids(self.estate)[0] if "{hsm}" in text else None)

    def type_in(self, session, lines, user):
        """Runs 'lines' in an interactive session of the program 'session', or in the shell if 'session' is None."""
        env = {**DETAIL, **user}
        if not session:
            return self.estate.shell("set -e\n" + self.fill("\n".join(lines)), check=False, env=env)
        start = SESSIONS[session] + (" --cluster-id {source}" if "destination" in self.estate.clusters else "")
        return self.estate.run(*shlex.split(self.fill(start)), stdin=self.fill("\n".join(lines)) + "\n", env=env)

    def error_of(self, result):
        """Returns the (name, hint) of the first error, from either the JSON output or standard error."""
        said = re.search(r"^Detail: code \d+, name (\w+)\n(?:Hint: (.*))?", result.stderr, re.M)
        answered = re.search(r'"error": (\{.*?\n  \})', result.stdout, re.S)
        if answered:
            return tuple(json.loads(answered[1])[member] for member in ("name", "hint"))
        return said.groups("") if said else (None, "")

    def must(self, session, lines, user):
        self.assertWorks(self.type_in(session, lines, user))

    def assertWorks(self, result):
        self.assertEqual((result.status, self.error_of(result)[0]), (0, None), str(result))
        self.assertNotRegex(result.stdout + result.stderr, r"(?m)^(error|Error): ", str(result))

    def steps_of(self, hint, session, values):
        """Yields (is typed inside the session, command line) for each command that 'hint' quotes."""
        for program, words in advice.commands_in(hint):
            is_inside = f"'{words}'" in hint and f"'{program} {words}'" not in hint
            line = words if is_inside else f"{program} {words}"
            for mark, value in (*values.items(), *VALUES.items()):
                line = line.replace(mark, value)
            self.assertNotIn("<", line, hint)
            if is_inside and not session and program == "lunash":
                is_inside, line = False, f"{program} {line}"
            self.assertTrue(session or not is_inside or words.startswith("login"), hint)
            yield is_inside, line + (f" --password {PASSWORD}" if ASKS_PASSWORD.match(line) else "")

    def follow(self, key, case):
        self.estate = self.lab.estate(case.recipe)
        self.estate.shell(self.fill(case.prepare), env=case.user)
        refusal = self.type_in(case.session, [*case.before, case.line], case.user)
        name, hint = self.error_of(refusal)
        self.assertEqual(name, key.split()[0], str(refusal))
        if " " in key:
            self.assertEqual(re.sub(r" --cluster-id [\w-]+", "", hint), advice.hints()[key][1])
        if case.before:
            self.estate = self.lab.estate(case.recipe)
        steps = list(self.steps_of(hint, case.session, case.values))
        steps = [steps[index] for index in case.only] if case.only else steps
        self.assertTrue(steps, hint)
        inside = [line for is_inside, line in steps if is_inside]
        self.must(None, [line for is_inside, line in steps if not is_inside], case.helper)
        self.must(case.session or (CLI if inside else None),
                  [*case.before, *inside, *filter(None, [case.retry])], case.user)

    def test_hint_to_add_a_second_hsm_can_be_followed(self):
        self.follow("KEY_AVAILABILITY", Case("single", "cloudhsm-cli " + AES, user=ALICE, only=[0]))

    def test_hints_can_be_followed(self):
        for key, case in CASES.items():
            with self.subTest(key):
                self.follow(key, case)

    def follow_script(self, key, script):
        self.estate = self.lab.estate(script.recipe)
        result = self.estate.shell(script.text(), check=False, env={**DETAIL, **self.estate.clusters})
        said = (self.estate.read(name).decode() for name in ("refusal.out", "refusal.err"))
        refusal = lab.Result([script.refused], 1, *said)
        name, hint = self.error_of(refusal)
        self.assertEqual(name, script.error or key.split()[0], f"{refusal}\n{result}")
        for words in (words for _, words, case in hint_scripts.ADVISED if case == key):
            self.assertIn(words, hint)
        reader, standing = advice.hints().get(key, (None, hint))
        if key in advice.hints():
            self.assertIn(standing, re.sub(r" --cluster-id [\w-]+", "", hint).replace("'cloudhsm-cli ", "'"))
        # The description of a leniency can quote the name of a service, which isn't a command.
        commands = list(advice.commands_in(standing.replace("'user' or 'cluster' service", "service"), reader))
        self.assertEqual(bool(commands), script.quotes, hint)
        for _, words in [] if script.follows else commands:
            typed = re.sub(r"<[^>]*>|\bcluster-\w{11}\b", "", words).split()
            self.assertRegex(script.steps, ".*".join(map(re.escape, typed)), hint)
        self.assertWorks(result)

    def test_hints_that_need_a_script_can_be_followed(self):
        for key, script in hint_scripts.SCRIPTS.items():
            with self.subTest(key):
                self.follow_script(key, script)

    def approve(self, key, line, option, service):
        """Follows the hint to get quorum approval for 'line', from alice and bob or from two admins."""
        role, *names = ("admin", "admin", "officer1") if key == "QUORUM_REQUIRED" else ("crypto-user", "alice", "bob")
        with lab.LiveSession(self.estate, env=DETAIL) as session:
            session.must(LOGIN_ADMIN if role == "admin" else LOGIN_ALICE)
            error = session.ask(line)["error"]
            hint = advice.hints()[key][1].replace("<SERVICE>", service).replace("--approval", option)
            self.assertEqual((error["name"], error["hint"]), (key.split()[0], hint))
            self.assertIn(option, error["hint"])
            (_, step), (_, sign) = self.steps_of(error["hint"], CLI, {"<FILE>": "token", "<FILTER>": "attr.label=k"})
            session.must(step)
            for name, refusal in zip(names, ("QUORUM_NO_SIGNATURES", "QUORUM_TOO_FEW")):
                error = session.ask(f"{line} {option} token")["error"]
                self.assertEqual(error["name"], refusal)
                self.assertEqual(list(self.steps_of(error["hint"], CLI, {"<FILE>": "token"})), [(False, sign)])
                self.estate.shell(f"{sign} --key {name}.key")
            session.must(f"{line} {option} token")
            # A used token is unknown to the HSM. The hint for that error must suggest only commands that this role can
            # run.
            again = session.ask(f"{line} {option} token")["error"]
            self.assertEqual(again["name"], "QUORUM_SIGNATURE")
            for _, more in self.steps_of(again["hint"], CLI, {}):
                session.must(more)

    def test_hints_about_approvals_can_be_followed(self):
        self.estate = self.lab.estate("quorum")
        self.must(CLI, [LOGIN_ALICE, AES + " --share-crypto-users bob --manage-key-quorum-value 2 "
                        "--use-key-quorum-value 2 --attributes wrap=true",
                        AES.replace("label k", "label w") + " --attributes wrap=true",
                        "logout", LOGIN_ADMIN, "quorum token-sign set-quorum-value --service user --value 2"], {})
        self.approve("QUORUM_REQUIRED", CREATE.replace("create", "change-password"), "--approval", "user")
        self.approve("QUORUM_FAILED", "key set-attribute --filter attr.label=k --name encrypt --value true",
                     "--approval", "key-management")
        wrap = "key wrap aes-zero-pad --payload-filter attr.label={} --wrapping-filter attr.label={}".format
        self.approve("QUORUM_FAILED", wrap("k", "w"), "--payload-approval", "key-management")
        self.approve("QUORUM_FAILED", wrap("w", "k"), "--wrapping-approval", "key-management")

    def test_missing_user_is_created_with_an_approval(self):
        self.estate = self.lab.estate("quorum")
        self.must(CLI, [LOGIN_ADMIN, "quorum token-sign set-quorum-value --service user --value 2"], {})
        self.estate.up("destination", "--clone-of", self.estate.clusters["source"])
        source, destination = self.fill("--cluster-id {source}"), self.fill("--cluster-id {destination}")
        self.estate.shell(f"""cloudhsm-cli quorum token-sign set-quorum-value --service user --value 1 {source}
                          cloudhsm-cli {CREATE.replace("carol", "dave")} {source}""", env=ADMIN)
        replicate = self.fill("user replicate --username dave --role crypto-user " + REPLICATE)
        with lab.LiveSession(self.estate, *source.split(), env=DETAIL) as session:
            for cluster in source, destination:
                session.must(f"{LOGIN_ADMIN} {cluster}")
            hint = session.ask(replicate)["error"]["hint"]
            (_, generate), (_, sign), (_, create) = self.steps_of(hint, CLI, {"<FILE>": "token"})
            session.must(generate)
            self.estate.shell(f"{sign} --key admin.key; {sign} --key officer1.key")
            session.must(create)
            session.must(f"logout {destination}")
            session.must(f"{LOGIN_ALICE.replace('alice', 'dave')} {destination}")

    def test_key_is_shared_with_another_user_before_it_is_unshared(self):
        self.estate = self.lab.estate("quorum")
        sharing = "key {} --filter attr.label=k --username {} --role crypto-user --approval token".format
        with lab.LiveSession(self.estate, env=DETAIL) as session:
            def approved(line):
                session.must("quorum token-sign generate --service key-management --filter attr.label=k --token token")
                self.estate.shell("localhsm approve token --key alice.key; localhsm approve token --key bob.key")
                return session.ask(line)

            session.must(LOGIN_ALICE)
            session.must(AES + " --share-crypto-users bob --manage-key-quorum-value 2 --use-key-quorum-value 2")
            self.assertIn("share the key with another", approved(sharing("unshare", "bob"))["error"]["hint"])
            for line in sharing("share", "carol"), sharing("unshare", "bob"):
                self.assertEqual(approved(line)["error_code"], 0, line)

    def test_hints_under_the_alternatives_of_quorum_guesses_can_be_followed(self):
        self.estate = self.lab.estate("quorum")
        set_value = "quorum token-sign set-quorum-value --service {} --value {}".format
        trust = "key set-attribute --filter attr.label={} --name trusted --value true".format
        self.must(CLI, [LOGIN_ALICE, AES + " --share-crypto-users bob --manage-key-quorum-value 2 "
                        "--use-key-quorum-value 2", AES.replace("label k", "label plain"),
                        "logout", LOGIN_ADMIN, set_value("user", 2)], {})
        for guess, line, hint, step in (
                ("TRUSTED_WITHOUT_QUORUM", trust("k"), "Use a key without a quorum", trust("plain")),
                ("UNGUARDED_QUORUM_VALUE", set_value("user", 1), "for the 'quorum' service", set_value("quorum", 2))):
            env = {"LOCALHSM_GUESS": guess}
            self.assertIn(hint, self.error_of(self.type_in(CLI, [LOGIN_ADMIN, line], env))[1])
            self.must(CLI, [LOGIN_ADMIN, step], env)
        self.approve("QUORUM_REQUIRED", set_value("user", 1), "--approval", "quorum")

    def summary_of(self, line):
        """Returns what 'localhsm run' says about a shell command whose own output is discarded."""
        return self.estate.run("localhsm", "run", "--network", "--", "sh", "-c", f"{line} >/dev/null 2>&1").stderr

    def test_a_missing_address_is_traced_to_describe_clusters(self):
        self.estate = self.lab.estate("hsm2m")
        for value in "None", "null", "''", "":
            with self.subTest(value):
                self.assertIn("EniIp field of describe-clusters", self.summary_of(f"configure-cli -a {value}"))
        self.assertEqual("", self.summary_of("configure-cli -a 10.0.1.4"))

    def test_a_resource_in_another_region_is_located(self):
        self.estate = self.lab.estate("hsm2m")
        backup = self.estate.lab_command("cloudhsmv2", "describe-backups").answer["Backups"][0]
        add_region = "is in Region us-east-1, so add --region us-east-1."
        for line, hint in (
                ("list-tags --resource-id {ClusterId}", f"The cluster {add_region}"),
                ("list-tags --resource-id {BackupId}", f"The backup {add_region}"),
                ("delete-backup --backup-id {BackupId}", f"The backup {add_region}"),
                ("get-resource-policy --resource-arn {BackupArn}", f"The backup {add_region}"),
                ("create-cluster --hsm-type hsm2m.medium --mode FIPS --subnet-ids subnet-0000000000000091a "
                 "--source-backup-id {BackupId}", "The backup is in Region us-east-1. Run copy-backup-to-region")):
            with self.subTest(line):
                self.assertIn(hint, self.summary_of(f"localhsm cloudhsmv2 {line.format(**backup)} --region eu-west-1"))

    def hint_for(self, session, line, *signers):
        """Runs 'line' with an approval, and returns the error's hint. Each signer is (name, role, key file's owner)."""
        token = signing.read_json(self.estate.path("token"))
        signing.write_json(self.estate.path("approval"), {**token, "signatures": [
            signing.entry(self.estate.path("token"), name, role, RegisteredKey(self.estate.work, key))
            for name, role, key in signers]})
        return session.ask(line + " --approval approval")["error"]["hint"]

    def test_rejected_admin_approval_names_the_approver(self):
        self.estate = self.lab.estate("quorum")
        first, late = ("admin", "admin", "admin"), ("late", "admin", "bob")
        with lab.LiveSession(self.estate, env=DETAIL) as session:
            for line in (LOGIN_ADMIN, CREATE.replace("carol", "late").replace("crypto-user", "admin"),
                         "quorum token-sign set-quorum-value --service user --value 2",
                         "quorum token-sign set-quorum-value --service quorum --value 4",
                         "quorum token-sign generate --service user --token token"):
                session.must(line)
            create = CREATE.replace("carol", "dave")
            for second, words in ((late, "late has not registered"),
                                  (("nobody", "admin", "bob"), "nobody does not exist"),
                                  (("bob", "admin", "bob"), "bob has a different role"),
                                  (("bob", "crypto-user", "bob"), "bob is not an admin"),
                                  (("officer1", "admin", "bob"), "officer1 has not signed this token with the"),
                                  (first, "admin has signed twice")):
                self.assertIn(words, self.hint_for(session, create, first, second))
            self.assertRegex(self.hint_for(session, create, first), r": officer1, officer2\.$")
            lower = "quorum token-sign set-quorum-value --service quorum --value 2"
            self.assertIn("another service. This request needs one for quorum", self.hint_for(session, lower, first))
            hint = session.ask(lower)["error"]["hint"]
            self.assertIn("only 3 can sign. These users have not registered a signing key: late.", hint)
            _, (_, register) = self.steps_of(hint, CLI, {"<NAME>": "late"})
            self.must(None, ["cloudhsm-cli quorum token-sign generate --service registration --token t",
                             "sign-token t bob", f"cloudhsm-cli {register} --public-key bob.pub --signed-token t"],
                      {**ADMIN, "CLOUDHSM_PIN": f"late:{PASSWORD}"})
            self.assertNotIn("late", session.ask(lower)["error"]["hint"])

    def test_rejected_key_approval_names_the_approver(self):
        self.estate = self.lab.estate("quorum")
        owner, bob = ((name, "crypto-user", name) for name in ("alice", "bob"))
        change = "key set-attribute --filter attr.label=k --name id --value 0x01"
        with lab.LiveSession(self.estate, env=DETAIL) as session:
            for line in (LOGIN_ALICE,
                         AES + " --share-crypto-users carol --manage-key-quorum-value 2 --use-key-quorum-value 2",
                         "quorum token-sign generate --service key-management --filter attr.label=k --token token"):
                session.must(line)
            self.assertIn("bob is neither the key's owner", self.hint_for(session, change, owner, bob))
            self.assertRegex(self.hint_for(session, change, owner),
                             r"not registered a signing key: carol\..*'localhsm approve --register <NAME>'")

    def test_wrap_explains_a_failed_quorum_and_names_the_option(self):
        self.estate = self.lab.estate("quorum")
        wrap = "key wrap aes-zero-pad --payload-filter attr.label={} --wrapping-filter attr.label={}".format
        with lab.LiveSession(self.estate, env=DETAIL) as session:
            for line in (LOGIN_ALICE, AES.replace("label k", "label w") + " --attributes wrap=true",
                         AES + " --share-crypto-users carol --manage-key-quorum-value 2 --use-key-quorum-value 2 "
                         "--attributes wrap=true",
                         "quorum token-sign generate --service key-usage --filter attr.label=k --token token"):
                session.must(line)
            self.estate.shell("localhsm approve token --key alice.key")
            for line, option in (wrap("k", "w"), "--payload-approval"), (wrap("w", "k"), "--wrapping-approval"):
                for more, cause in (("", "not registered a signing key: carol."), (" --path out", "carol."),
                                    (f" {option} token", "The token is for another service.")):
                    hint = session.ask(line + more)["error"]["hint"]
                    self.assertIn(cause, hint)
                    self.assertEqual(re.findall(r"--[\w-]*approval", hint), [option])

    def test_each_hint_with_a_command_has_a_case(self):
        needed = {key for key, (program, hint) in advice.hints().items() if any(advice.commands_in(hint, program))}
        approvals = {"QUORUM_REQUIRED", "QUORUM_FAILED", "QUORUM_NO_SIGNATURES", "QUORUM_TOO_FEW"}
        self.assertEqual(sorted(needed - {*CASES, *hint_scripts.SCRIPTS, *approvals}), [])

    def test_each_error_advise_call_with_a_command_has_a_case(self):
        calls = [(file, text) for file, text in advice.situational_hints() if any(advice.commands_in(text))]
        listed = hint_scripts.ADVISED
        self.assertEqual([(file, text) for file, text in calls
                          if not any(file == name and words in text for name, words, _ in listed)], [])
        for name, words, case in listed:
            self.assertTrue(any(file == name and words in text for file, text in calls), words)
            if case not in hint_scripts.SCRIPTS:
                self.assertTrue(case[1] in (advice.ROOT / "tests" / case[0]).read_text(), case)

    def test_quoted_commands_are_in_the_tables(self):
        quoted = [(key, *command) for key, (program, hint) in advice.hints().items()
                  for command in advice.commands_in(hint, program)]
        quoted += [(file, program, words) for file, text in advice.texts()
                   for program, words in advice.commands_in(text) if f"'{program} {words}'" in text]
        quoted += [(file, *command) for file, text in advice.situational_hints()
                   for command in advice.commands_in(text)]
        self.assertGreater(len(quoted), 200)
        faults = [(where, advice.fault_of(program, words)) for where, program, words in quoted if program != "openssl"]
        self.assertEqual([fault for fault in faults if fault[1]], [])

    def test_quoted_aws_api_commands_are_validated(self):
        self.assertIsNone(advice.fault_of("localhsm", "kms replicate-key --key-id k --region r"))
        self.assertEqual(advice.fault_of("localhsm", "kms replicate"), "localhsm kms has no command replicate")
        self.assertEqual(advice.fault_of("localhsm", "cloudhsm list-hsms --key-id k"),
                         "localhsm cloudhsm list-hsms has no option key-id")

    def test_tips_suggest_valid_commands(self):
        for program, file in (CLI, "commands/cloudhsm-cli/mistakes.c"), ("localhsm", "commands/localhsm/table.c"):
            self.assertGreater(len(advice.tips(file)), 30)
            for words, instead in advice.tips(file):
                for offer in instead.split(";")[0].split(", "):
                    owner, _, rest = offer.partition(" ")
                    typed = (owner, rest) if owner in advice.programs() else (program, offer)
                    self.assertIsNone(advice.fault_of(*typed), words)
                    self.assertNotRegex(offer, r"(?<!-)\b(for|and|or|of|in)\b|[()/]", words)

    def tip(self, line):
        refusal = self.estate.run(*line.split())
        self.assertEqual(refusal.status, 2, str(refusal))
        return "".join(re.findall(r"tip: (.*)", refusal.stderr))

    def test_tips(self):
        self.estate = self.lab.estate("none")
        for word in "stop", "halt", "shutdown", "kill", "pause", "restart":
            self.assertRegex(self.tip(f"localhsm {word}"), r"^use 'fault set [^']*'; ")
        self.assertEqual(self.tip("cloudhsm-cli --cluster-id c user list"), "put '--cluster-id' after 'user list'")
        self.assertEqual(self.tip("cloudhsm-cli user --role=admin delete"), "put '--role' after 'user delete'")
        self.assertEqual(self.tip("cloudhsm-cli --role admin user list"), "")
        self.assertEqual(self.tip("cloudhsm-cli key list --user alice"), "")
        self.assertEqual(self.tip("cloudhsm-cli key wrap rsa"), "use 'key wrap rsa-aes' or 'key wrap rsa-oaep'")
        self.assertRegex(self.tip("localhsm delete"), "^use 'down'; ")
        for tool in "jce", "dyn", "openssl-provider":
            self.assertRegex(self.tip(f"configure-{tool} add-cluster"), "^use '--cluster-id <CLUSTER ID>'; ")
        self.assertEqual(self.tip("cloudhsm-cli verify"), "use 'crypto verify'")
        for program, other in (CLI, "localhsm"), ("localhsm", CLI):
            for word in {path.split()[0] for path in advice.programs()[other]} - {"verify"}:
                self.assertIn(f"use '{other} ", self.tip(f"{program} {word}"), word)

    def test_common_wrong_commands_get_an_alias_or_a_tip(self):
        self.estate = self.lab.estate("none")
        for word in "version", "-v":
            self.assertEqual(self.estate.lab_command(word).stdout, self.estate.lab_command("--version").stdout)
        for line, offer in (("logs", "audit-log"), ("help logs", "audit-log"), ("backup", "snapshot save"),
                            ("ps", "status"), ("up blue", "--name <NAME>"), ("down -y", "--yes")):
            self.assertIn(f"use '{offer}'", self.tip(f"localhsm {line}"))
        self.assertEqual(self.tip("localhsm down --nonsense"), "")

    def test_file_argument_instead_of_standard_input(self):
        self.estate = self.lab.estate("none")
        for name in "old.txt", "listUsers":
            self.estate.write(name, "getHSMInfo\n")
        for word, command in ("old.txt", "cluster hsm-info"), ("-", "key list"), ("listUsers", "user list"):
            self.assertIn(command, self.estate.lab_command("translate", word, stdin="findKey\n").stdout)
        for line in "interactive old.txt", "interactive missing", "old.txt":
            self.assertEqual(self.tip(f"cloudhsm-cli {line}"), "use 'cloudhsm-cli interactive < FILE'")
        self.assertEqual(self.tip("cloudhsm-cli user list old.txt"), "")
        for program in "key_mgmt_util", "ckdemo", "lunash":
            self.assertIn(f"'{program} < FILE'", self.estate.run(program, "old.txt").stderr)

    def test_destroy_and_down_do_not_suggest_creating_an_estate(self):
        self.estate = self.lab.estate("none")
        for command in "destroy", "down":
            refusal = self.estate.run("localhsm", command, "--yes", env=DETAIL)
            self.assertEqual(self.error_of(refusal), ("ESTATE_MISSING", ""))
            self.assertIn("Nothing was removed. If the estate is stored in another", refusal.stderr)

    def test_error_detail_follows_the_aws_error_line(self):
        self.estate = self.lab.estate("hsm2m")
        self.estate.run("configure-cli", "-a", "10.9.9.9", check=True)
        plain, detailed = (self.estate.cli("user", "list", env=env) for env in ({}, DETAIL))
        self.assertEqual(plain.stderr, 'Error: "HSM is disconnected"\n')
        self.assertEqual((detailed.status, detailed.stdout), (1, ""))
        self.assertTrue(detailed.stderr.startswith(plain.stderr + "Detail: code 300, name HSM_DISCONNECTED\nHint: "))


class ProcedureTest(LabTest):
    """Tests common beginner mistakes. Each hint must name the key or file, and its suggested fix must work."""

    def start(self, recipe, login=LOGIN_ALICE):
        self.estate = self.lab.estate(recipe)
        self.session = lab.LiveSession(self.estate, env={**DETAIL, "HOME": self.estate.work}).__enter__()
        self.addCleanup(self.session.__exit__, None, None, None)
        # Let the session exit normally, because a killed process reports neither leaks nor coverage.
        self.addCleanup(self.session.end)
        self.session.must(login)

    def hint(self, line, *parts):
        hint = self.session.ask(line)["error"]["hint"]
        for part in parts:
            self.assertIn(part, hint, line)
        return hint

    def follow(self, line, *parts):
        """Runs the command that the hint quotes, and then retries 'line', which must now succeed."""
        self.session.must(re.search(r"'(key [^']*)'", self.hint(line, *parts))[1])
        self.session.must(line)

    def test_users(self):
        self.start("hsm2m", LOGIN_ADMIN)
        self.hint(CREATE.replace("carol", "Alice"), "Alice is already taken", "'user change-password'")
        self.session.must(CREATE.replace("create", "change-password").replace("carol", "alice"))
        self.hint(CREATE.replace("carol", "app_user"), "app_user is reserved")
        self.hint(CREATE.replace(PASSWORD, "short"), "8 to 32")
        self.hint(CREATE.replace(PASSWORD, "with:a-colon"), "without a colon")
        self.hint(CREATE.replace("carol", "carol.b"), "underscores")

    def test_user_who_is_logged_in(self):
        self.start("hsm2m", LOGIN_ADMIN)
        self.hint("user delete --username admin --role admin", "ask another admin to delete it")
        change = CREATE.replace("create", "change-password").replace("carol", "alice")
        with lab.LiveSession(self.estate) as other:
            other.must(LOGIN_ALICE)
            self.assertEqual(self.hint(change), "The user must log out of all sessions first.")
            other.must("logout")
        self.session.must(change)

    def test_value_1_is_offered_only_where_it_turns_off_approvals(self):
        self.start("hsm2m")
        self.assertNotRegex(self.hint(AES + " --manage-key-quorum-value 2 --use-key-quorum-value 2", "2 to 8"), "1")
        self.session.must("logout")
        self.session.must(LOGIN_ADMIN)
        self.hint("quorum token-sign set-quorum-value --service user --value 8", "number of admins", "specify 1")
        self.session.must("quorum token-sign set-quorum-value --service user --value 1")

    def test_unwrapped_key_that_cannot_be_shared(self):
        self.start("nonfips_keys")
        self.session.must("key wrap aes-zero-pad --payload-filter attr.label=data --wrapping-filter attr.label=kek "
                          "--path wrapped")
        unwrap = ("key unwrap aes-zero-pad --filter attr.label=kek --key-type-class aes --label copy "
                  "--data-path wrapped --share-crypto-users bob")
        self.assertEqual(self.hint(unwrap + " --session"), "Only token keys can be replicated or shared.")
        self.assertFalse(self.session.ask(unwrap + " bob")["error"].get("hint"))
        self.session.must(unwrap)

    def test_paths_with_spaces_can_be_pasted(self):
        self.start("hsm2m")
        self.session.must("key generate-asymmetric-pair ec --curve secp256r1 --public-label p --private-label s "
                          "--private-attributes sign=true")
        self.estate.write("bob's message", "hello")
        sign = "crypto sign ecdsa --hash-function sha256 --key-filter attr.label=s "
        for mistake, pattern in (("--data-path \"~/bob's message\"", "instead: (.*)"),
                                 ("--data-path \"fileb://bob's message\"", "just the path: (.*)"),
                                 ("--data \"bob's message\"", "use --data-path (.*) instead"),
                                 ("--data \"file://~/bob's message\"", "use --data-path (.*) instead")):
            line = sign + "--data-path " + re.search(pattern, self.hint(sign + mistake))[1]
            self.session.must(line)
            self.estate.shell("cloudhsm-cli " + line, env=ALICE)

    def test_private_key_in_another_format(self):
        self.start("hsm2m")
        self.session.must("key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 "
                          "--public-label t.pub --private-label t --private-attributes unwrap=true")
        self.session.must("key generate-file --encoding pem --filter attr.label=t.pub --path t.pem")
        wrap = "openssl pkeyutl -encrypt -pubin -inkey t.pem -pkeyopt rsa_padding_mode:oaep -in ec.der -out ec.bin"
        unwrap = ("key unwrap rsa-oaep --filter attr.label=t --hash-function sha1 --mgf mgf1-sha1 --data-path ec.bin "
                  "--key-type-class ec-private --label imported")
        self.estate.shell("openssl ecparam -name prime256v1 -genkey -noout -out ec.pem; "
                          f"openssl ec -in ec.pem -outform DER -out ec.der; {wrap}")
        convert = re.search("'(openssl .*?)'", self.hint(unwrap, "PKCS #8"))[1]
        self.estate.shell(convert.replace("<KEY>", "ec.pem").replace("<FILE>", "ec.der") + f"; {wrap}")
        self.session.must(unwrap)

    def test_import_wrap_and_unwrap(self):
        self.start("hsm2m")
        self.session.must(AES)
        self.session.must("key generate-asymmetric-pair rsa --public-label pair --private-label pair "
                          "--modulus-size-bits 2048 --public-exponent 65537")
        self.session.must("key generate-file --encoding pem --path w.pem --filter attr.label=pair")
        imports = "key import pem --label transport --key-type-class rsa-public --path "
        for path, part in (("~/w.pem", "not expanded"), ("$HOME/w.pem", "not expanded"),
                           ("fileb://w.pem", "just the path: w.pem"), ("x.pem", "/x.pem doesn't exist"),
                           (".", "is a directory"), ("fileb://~/w.pem", f"just the path: {self.estate.work}/w.pem")):
            self.hint(imports + path, part)
        self.hint(imports.replace("rsa-", "ec-") + "w.pem", "w.pem", "--key-type-class rsa-public")
        self.hint(imports + "w.pem --attributes unwrap=true", "Remove unwrap=true", "public key")
        self.session.must(imports + "w.pem")

        oaep = " --hash-function sha256 --mgf mgf1-sha256 "
        wrap = f"key wrap rsa-aes{oaep}--path k.bin --payload-filter attr.label=k --wrapping-filter attr.label="
        self.hint(wrap + "tranport", "--wrapping-filter", 'label "transport"', "'key list'")
        self.hint(wrap + "pair", "2 keys match --wrapping-filter", "an RSA private key", "attr.class=public-key")
        for _ in range(2):
            self.session.must(imports.replace("transport", "twice") + "w.pem")
        self.assertRegex(self.hint(wrap + "twice"), r"Select one by its key reference\.$")
        self.hint(wrap + "k", '"k" is an AES key', "aes-zero-pad")
        self.hint(wrap + "pair attr.class=private-key", "other key of the pair")
        self.hint(wrap.replace("mgf1-sha256", "mgf1-sha1") + "transport", "--mgf mgf1-sha256")
        self.follow(wrap + "transport", '"transport" has wrap=false')
        self.hint(wrap.replace("rsa-aes" + oaep, "rsa-pkcs ") + "transport", "rsa-oaep or rsa-aes")
        self.hint(wrap.replace("k.bin", "no/k.bin") + "transport", "/no/ doesn't exist")
        self.session.must(AES.replace("label k", "label sealed") + " --attributes extractable=false")
        self.hint(wrap.replace("label=k", "label=sealed") + "transport", '"sealed" has extractable=false')

        unwrap = (f"key unwrap rsa-aes{oaep}--filter attr.label=pair attr.class=private-key --label copy "
                  "--key-type-class aes --data-path ")
        self.follow(unwrap + "k.bin", '"pair" has unwrap=false')
        self.estate.shell("base64 k.bin >k.b64; basenc --base16 k.bin >k.hex; : >k.empty")
        self.estate.shell(re.search("'(base64 .*?)'", self.hint(unwrap + "k.b64", "k.b64 contains base64"))[1])
        self.session.must(unwrap + "decoded.bin")
        self.estate.shell(r"sed '1s/^/\xef\xbb\xbf/; s/$/\r/' k.b64 >k.txt")
        self.estate.shell(re.search("'(base64 .*?)'", self.hint(unwrap + "k.txt", "k.txt contains base64"))[1])
        self.assertEqual(self.estate.read("decoded.bin"), self.estate.read("k.bin"))
        self.hint(unwrap + "k.hex", "k.hex contains hexadecimal")
        self.estate.shell(r"""{ cat k.bin; printf '\r\n'; } >k.line
                          { printf '\377\376'; iconv -t UTF-16LE k.b64; } >k.utf16""")
        self.hint(unwrap + "k.line", "k.line ends with a line break", "first 280 bytes")
        self.hint(unwrap + "k.utf16", "k.utf16 contains UTF-16")
        self.hint(unwrap + "A" * 42 + "==", "Pass it with --data instead")
        self.hint(unwrap.replace("data-path", "data") + "0a" * 280, "--data is hexadecimal")
        self.hint(unwrap + "k.empty", "k.empty is empty")
        self.hint(unwrap.replace("data-path", "data") + "k.bin", "--data-path k.bin")
        self.hint(unwrap.replace("rsa-aes", "rsa-oaep") + "k.bin", "exactly 256 bytes", "try the rsa-aes")
        self.hint(unwrap.replace("256", "384") + "k.bin", "k.bin", '"pair"', "--hash-function")

    def test_sign_and_verify(self):
        self.start("hsm2m")
        self.session.must("key generate-asymmetric-pair ec --curve secp256r1 --public-label p --private-label s")
        self.estate.shell("echo hello >message; openssl ecparam -name secp521r1 -genkey -noout -out ec.key\n"
                          "openssl pkey -in ec.key -pubout -out ec.pem; head -c 132 ec.key | gzip >short\n"
                          "openssl dgst -sha256 -sign ec.key -out der message; base64 der >der.b64")
        sign = "crypto sign ecdsa --hash-function sha256 --data-path message --key-filter attr.label="
        self.follow(sign + "s", '"s" has sign=false')
        self.session.must(sign + "s " + self.hint(sign + "p", '"p" is an EC public key').split()[-1].rstrip("."))
        self.hint(sign.replace("ecdsa", "rsa-pkcs") + "s", "use the ecdsa mechanism")
        self.hint(sign + "s --data-type digest", "content of message", "--data-type raw")
        self.hint(sign.replace("-path message", " hello") + "s", "--data must be base64")

        self.session.must("key import pem --path ec.pem --label e --key-type-class ec-public --attributes verify=true")
        verify = "crypto verify ecdsa --key-filter attr.label=e --hash-function sha256 --data-path message "
        for file in "der", "der.b64":
            converted = self.hint(verify + "--signature-path " + file, f"file {file} ", "DER").split(": ")[-1]
            self.session.must(verify + converted)
        self.hint(verify.replace("sha256", "sha512") + converted, '"e"', "of message", "--hash-function")
        self.estate.shell("openssl dgst -sha256 -hex -sign ec.key -out hex message\n"
                          r"{ head -c 132 /dev/zero; echo; } >line")
        self.hint(verify + "--signature-path hex", "file hex", "-binary")
        self.hint(verify + "--signature-path line", "file line", "first 132 bytes")
        self.hint(verify + "--signature " + "a-b_" * 44, "URL-safe base64")
        self.hint(verify + "--signature-path short", "file short", '"e" is 132 bytes')

    def test_key_attributes_and_sharing(self):
        self.start("hsm2m")
        change = "key set-attribute --filter attr.label=k --name "
        share = "key share --filter attr.label=k --username bob --role crypto-user"
        self.hint(AES + " --attributes local=true", "Remove local=true from --attributes")
        self.session.must(AES + " --session --attributes destroyable=false wrap-with-trusted=true wrap=true")
        self.follow(share, '"k" is a session key')
        self.session.must(re.search("'(.*)'", self.hint(share, 'who key "k" is shared with'))[1])
        self.hint(change + "wrap-with-trusted --value false", '"k"', "from false to true")
        self.hint(change + "trusted --value true", 'Only an admin can mark key "k"')
        wrap = "key wrap aes-zero-pad --payload-filter attr.label=k --wrapping-filter attr.label=k"
        trust = re.search("'(key .*)'", self.hint(wrap, '"k" is not trusted'))[1]
        self.estate.ask(*trust.split(), as_user=ADMIN)
        self.session.must(wrap)
        self.follow("key delete --filter attr.label=k", '"k" has destroyable=false')

    def make_aes(self, label, options=""):
        self.session.must(f"{AES.replace('label k', f'label {label}')} {options}")

    def test_attributes_of_new_keys(self):
        self.start("hsm2m")
        pair = "key generate-asymmetric-pair ec --curve secp256r1 --public-label p --private-label s"
        for line, option, attribute, reason in (
                (AES, "--attributes", "label=other", "its own option"),
                (AES, "--attributes", "trusted=true", "only an admin"),
                (AES, "--attributes", "sensitive=false", "a secret key is sensitive"),
                (pair, "--public-attributes", "unwrap=true", "a public key cannot unwrap"),
                (pair, "--private-attributes", "wrap=true", "a private key cannot wrap")):
            line += f" {option} destroyable=true"
            self.hint(f"{line} {attribute}", f"Remove {attribute} from {option}, ", reason)
            self.session.must(line)

    def test_refused_attribute_changes(self):
        self.start("hsm1")
        self.make_aes("k")
        self.make_aes("sealed", "--attributes extractable=false")
        self.make_aes("fixed", "--attributes modifiable=false")
        self.session.must("key generate-asymmetric-pair ec --curve secp256r1 --public-label p --private-label s")
        for label, name, value, reason, needs_new_key in (
                ("k", "extractable", "true", "already has extractable=true", False),
                ("k", "token", "true", "already has token=true", False),
                ("sealed", "extractable", "false", "already has extractable=false", False),
                ("k", "sensitive", "false", "a secret key is sensitive", False),
                ("s", "wrap", "true", "a private key cannot wrap", False),
                ("sealed", "extractable", "true", "can never be made extractable", True),
                ("s", "sensitive", "false", "fixed when the key is created", True),
                ("k", "id", "0x01", "this HSM type doesn't allow it", True),
                ("fixed", "encrypt", "true", "has modifiable=false", True)):
            hint = self.hint(f"key set-attribute --filter attr.label={label} --name {name} --value {value}",
                             f'"{label}"', reason)
            self.assertEqual("Create a new key" in hint, needs_new_key, hint)

    def test_no_command_is_suggested_for_a_key_that_cannot_be_changed(self):
        self.start("hsm2m")
        self.make_aes("k", "--attributes wrap-with-trusted=true")
        self.make_aes("fixed", "--attributes modifiable=false destroyable=false")
        self.make_aes("fixed-kek", "--attributes modifiable=false wrap=true")
        self.make_aes("session-kek", "--session --attributes wrap=true")
        self.make_aes("session", "--session --attributes modifiable=false")
        wrap = "key wrap aes-zero-pad --payload-filter attr.label={} --wrapping-filter attr.label={}"
        share = "key share --username bob --role crypto-user --filter attr.label="
        for line, *parts in (
                (wrap.format("fixed-kek", "fixed"), "wrap=false", "modifiable=false. Use another key."),
                ("key delete --filter attr.label=fixed", "destroyable=false", "modifiable=false"),
                (wrap.format("k", "fixed-kek"), "Use a trusted key.", "modifiable=false"),
                (wrap.format("k", "session-kek"), "Use a trusted key.", "is a session key"),
                (share + "session", "modifiable=false", "without --session")):
            self.assertNotIn("set-attribute", self.hint(line, *parts))
        self.session.must(share + "fixed-kek")

    def test_owner_of_a_shared_key_must_change_it(self):
        self.start("hsm2m")
        self.make_aes("k", "--share-crypto-users bob")
        self.session.must("logout")
        self.session.must(lab.LOGIN_BOB)
        self.hint("key set-attribute --filter attr.label=k --name trusted --value true", "Only an admin")
        self.make_aes("data")
        wrap = "key wrap aes-zero-pad --payload-filter attr.label=data --wrapping-filter attr.label=k"
        command = re.search("'(key .*)'", self.hint(wrap, "ask its owner, alice, to run"))[1]
        self.estate.ask(*command.split(), as_user=ALICE)
        self.session.must(wrap)

    def test_wrong_type_of_key(self):
        self.start("nonfips_keys")
        sign = "crypto sign {} --hash-function sha256 --data-path message.txt --key-filter attr.label={}".format
        self.hint(sign("ecdsa", "rsa-priv"), "an RSA private key, but", "the rsa-pkcs or rsa-pkcs-pss mechanism")
        self.session.must(sign("rsa-pkcs", "rsa-priv"))
        self.hint(sign("ecdsa", "ed-priv"), "an Ed25519 private key, but", "the ed25519 mechanism")
        self.session.must("crypto sign ed25519 --data-path message.txt --key-filter attr.label=ed-priv")
        self.assertRegex(self.hint(sign("ecdsa", "kek"), "an AES key, but"), r"Select another key\.$")

        export = "key generate-file --path out.pem --encoding {} --filter attr.label={}".format
        self.hint(export("pem", "kek"), '"kek" is an AES key. Select an RSA, EC, or ML-DSA key.')
        self.hint(export("reference-pem", "ed-priv"), '"ed-priv" is an Ed25519 private key', "change --encoding")
        self.session.must(export("cloudhsm-reference-pem", "ed-priv"))

        wrap = "key wrap {} --payload-filter attr.label={} --wrapping-filter attr.label={}".format
        oaep = " --hash-function sha256 --mgf mgf1-sha256"
        self.hint(wrap("rsa-oaep" + oaep, "rsa-priv", "wrapping"), "an RSA private key. Use the rsa-aes mechanism")
        self.session.must(wrap("rsa-aes" + oaep, "rsa-priv", "wrapping"))
        self.session.must("key delete --filter attr.label=sign-priv")
        self.hint(wrap("aes-zero-pad", "sign-pub", "kek"), "use key generate-file --encoding pem")
        self.session.must(export("pem", "sign-pub"))

    def test_unsupported_keys(self):
        self.start("hsm2m")
        pair = "key generate-asymmetric-pair ec --public-label p --private-label s --curve "
        self.hint(pair + "ed25519", "Choose another algorithm", "localhsm-policy(7)")
        self.session.must(pair + "secp256r1")
        self.estate.shell("for bits in 2048 2056; do openssl genrsa $bits | openssl pkey -pubout -out $bits.pem; done")
        imports = "key import pem --label k --key-type-class rsa-public --path "
        self.hint(imports + "2056.pem", "the key in 2056.pem", "Use a 2048-bit")
        self.session.must(imports + "2048.pem")

    def test_data_of_the_wrong_length(self):
        self.start("nonfips_keys")
        sign = "crypto sign rsa-pkcs --key-filter attr.label=rsa-priv --hash-function sha256 --data-type digest --data "
        digest = hashlib.sha256(self.estate.read("message.txt")).digest()
        self.hint(sign + base64.b64encode(digest).decode(), "value of --data must be the DigestInfo prefix")
        prefix = bytes.fromhex("3031300d060960864801650304020105000420")
        signature = self.session.must(sign + base64.b64encode(prefix + digest).decode())["signature"]
        self.assertEqual(base64.b64decode(signature), self.estate.read("message.rsa"))

        self.estate.write("long", "x" * 16001)
        sign = "crypto sign {} --key-filter attr.label=ed-priv --data-path long".format
        mechanism = re.search("with (.*) instead", self.hint(sign("ed25519"), "The file long is too long"))[1]
        answer = self.session.ask(sign(mechanism))
        self.assertTrue(answer["error_code"] == 0 or lab.lacks_openssl(answer), answer)

    def test_ml_dsa(self):
        self.start("hsm2m")
        answer = self.session.ask("key generate-asymmetric-pair ml-dsa --mldsa-algorithm ML-DSA-44 --public-label p "
                                  "--private-label s --private-attributes sign=true")
        if lab.lacks_openssl(answer):
            self.skipTest(answer["data"])
        self.make_aes("k", "--attributes wrap=true")
        self.hint("key wrap aes-zero-pad --payload-filter attr.label=s --wrapping-filter attr.label=k",
                  '"s" is an ML-DSA key', "replicate it")
        sign = "crypto sign {} --key-filter attr.label=s --data YQ==".format
        self.hint(sign("ecdsa --hash-function sha256"), "use the ml-dsa mechanism")
        self.hint(sign("ml-dsa --hash-function shake256 --data-type external-mu"), "64-byte binary value mu",
                  "--data-type raw")
        self.session.must(sign("ml-dsa --hash-function shake256 --data-type raw"))

    def test_wrapped_key_in_a_text_format(self):
        self.start("nonfips_keys")
        wrapped = self.session.must("key wrap aes-zero-pad --payload-filter attr.label=data "
                                    "--wrapping-filter attr.label=kek")
        text = wrapped["wrapped_key_data"]
        unwrap = "key unwrap aes-zero-pad --filter attr.label=kek --key-type-class aes --label copy "
        for content, *parts in (
                (json.dumps(wrapped), "contains JSON", "pass that base64 text with --data"),
                (f"-----BEGIN KEY-----\n{text}\n-----END KEY-----\n", "is in PEM format", "binary wrapped key"),
                (f'"{text}"\n', "contains text", "remove any quotes")):
            self.estate.write("k.txt", content)
            self.hint(unwrap + "--data-path k.txt", "The file k.txt ", *parts)
        self.hint(unwrap + "--data " + base64.b64encode(text.encode()).decode(), "base64 twice")
        self.session.must(unwrap + "--data " + text)

    def test_replicate(self):
        self.estate = self.lab.estate("empty_strangers")
        script = hint_scripts.FUNCTIONS + r"""set -e
            quoted() { jq -r .error.hint | grep -oP " '\K(localhsm|cloudhsm-cli) [^']*"; }
            alice key generate-symmetric aes --label data --key-length-bytes 16 --cluster-id $source
            (replicate_key || :) | quoted >steps
            destination=$(eval "$(cat steps)" | jq -r '.data."cluster-id"')
            replicate_key

            admin user create --username frank --role crypto-user --password $P --cluster-id $source
            alice key generate-symmetric aes --label shared --key-length-bytes 16 --share-crypto-users frank \
                --cluster-id $source
            shared() { replicate crypto-user alice key replicate --filter attr.label=shared; }
            admin $(shared | quoted | sed 's/^cloudhsm-cli//; s/<USERNAME>/frank/') --password $P >&2
            shared"""
        self.estate.shell(script, env={**DETAIL, **self.estate.clusters})


if __name__ == "__main__":
    lab.main()
