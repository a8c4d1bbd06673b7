#!/usr/bin/env python3
"""Runs the examples of every command as they stand in help and manual, each in a session of its own over the
estate that the manual describes."""

import functools
import grp
import os
import re
import shlex
import sys

import tables
import lab
from lab import ADMIN, ALICE, LOGIN_ADMIN, LOGIN_ALICE, LabTest
from recipes import with_classic_arns

# Examples that speak of another place than that, and the recipe that has it.
ESTATES = {
    "cloudhsm-cli cluster activate": "initialized",
    "cloudhsm-cli cluster mtls deregister-trust-anchor": "mtls",
    "cloudhsm-cli cluster mtls register-trust-anchor": "certificates",
    "cloudhsm-cli cluster mtls set-enforcement": "mtls",
    "cloudhsm-cli crypto sign ed25519": "nonfips_keys",
    "cloudhsm-cli crypto sign ed25519ph": "nonfips_keys",
    "cloudhsm-cli crypto sign ml-dsa": "nonfips_keys",
    "cloudhsm-cli crypto verify ed25519": "nonfips_keys",
    "cloudhsm-cli crypto verify ed25519ph": "nonfips_keys",
    "cloudhsm-cli crypto verify ml-dsa": "nonfips_keys",
    "cloudhsm-cli key generate-asymmetric-pair ec": "nonfips_keys",
    "cloudhsm-cli key generate-asymmetric-pair ml-dsa": "nonfips_keys",
    "cloudhsm-cli key replicate": "clones",
    "cloudhsm-cli key unwrap rsa-pkcs": "nonfips_keys",
    "cloudhsm-cli key wrap rsa-pkcs": "nonfips_keys",
    "cloudhsm-cli login mfa-token-sign": "mfa",
    "cloudhsm-cli user change-quorum token-sign register": "registered",
    "cloudhsm-cli user replicate": "user_clones",
    "configure-cli add-cluster": "absent",
    "localhsm apply": "declared",
    "localhsm approve": "unsigned",
    "localhsm parity": "probed",
    "localhsm plan": "clones",
    "localhsm run": "declared",
    "localhsm twin": "listed",
    "localhsm verify": "migrated",
    "localhsm report": "rehearsed",
    "localhsm cloudhsmv2 delete-cluster": "bare",
    "localhsm compare": "user_clones",
    "localhsm cloudhsmv2 describe-clusters": "signed",
    "localhsm cloudhsmv2 initialize-cluster": "signed",
    "localhsm cloudhsmv2 restore-backup": "pending",
    "localhsm snapshot load": "saved",
}

# Commands that work with keys which no older OpenSSL can make.
OPENSSL = {"cloudhsm-cli crypto sign ml-dsa": (3, 5), "cloudhsm-cli crypto verify ml-dsa": (3, 5)}


def cloudhsm_commands():
    return [command for command in tables.programs()["cloudhsm-cli"][0]
            if lab.openssl_version() >= OPENSSL.get(command.name, ())]

# Examples that speak of keys which cannot be made with an OpenSSL below this.
KEYS_SINCE = {"cloudhsm-cli crypto sign ml-dsa": (3, 5), "cloudhsm-cli crypto verify ml-dsa": (3, 5)}

# What may be said of an example that leads to several clusters.
# The example that restores a backup also gets a warning, because the keys were created after that backup.
SEVERAL = re.compile(r"\A(Warning: The configuration now has \d+ clusters,.*\n(  --cluster-id \S+( \(\w+\))?\n){2,}"
                     r"(Warning: Cluster \S+ has changed since backup .*\n)?)?\Z")
# The example lists show only the label of one key.
ONE_GAP = r"\AWarning: The twin is incomplete .* has 1 problem\..*\nWarning: key 0x0000000000040007: .*\n\Z"
PLANNED_GAP = r"\AWarning: .* the inventory is missing data\..*\nWarning: key 0x0000000000040007: .*\n\Z"
# tests/postgres/commands.py runs these.
NEEDS_DATABASE = re.compile(r"(share|join|leave) ")
WARNINGS = {"twin": ONE_GAP, "serve": r"\AWarning: The AWS SDKs for Java 1.*\n\Z",
            "set access": r"\A(Warning: The mode of a parent directory .*\n  (sudo )?chmod .*\n)?\Z",
            "compare": r"\A(Warning: The clusters have .*\n)?\Z",
            "env": r"\AWarning: No variable is set for .*\n  localhsm .*\n\Z",
            "audit-log": r"\A(Warning: No event matches\. If the key .*\n  localhsm .*\n)?\Z"}


class ExampleTest(LabTest):
    def estate_of(self, command):
        return self.lab.estate(ESTATES.get(command.name, "keys"))

    def in_session(self, command, estate, text):
        """One example of cloudhsm-cli, by a user whom its roles allow."""
        lines = [text]
        words = []
        if command.path in ("key replicate", "user replicate"):
            login = LOGIN_ALICE if command.path == "key replicate" else LOGIN_ADMIN
            users = [f"{login} --cluster-id {cluster}" for cluster in estate.clusters.values()]
            lines = users + lines
            words = ["--cluster-id", estate.clusters["source"]]
        elif command.roles & tables.BY_CRYPTO_USER or command.path == "logout":
            lines.insert(0, LOGIN_ALICE)
        elif command.roles & tables.BY_ADMIN:
            lines.insert(0, LOGIN_ADMIN)
        result = estate.session(*lines, words=words)
        self.assertEqual(len(result.answers), len(lines), str(result))
        return result

    def asked_for_token(self, estate, text):
        """One that asks for its token file, signed by the user whom it is about."""
        name, token = (re.search(option + r" (\S+)", text)[1] for option in ("--username", "--token"))
        with lab.LiveSession(estate) as session:
            session.write(text)
            estate.shell(f"sign-token {token} {name}")
            out, err = session.watch("")
            return lab.Result([text], session.end(), out, err)

    def assert_works(self, command, result):
        """Only an OpenSSL that cannot do it may stand in the way of an example."""
        if result.answers and lab.lacks_openssl(result.answers[-1]):
            return
        if lab.openssl_version() < KEYS_SINCE.get(command.name, ()):
            self.assertRegex(str(result), "matched 0 keys")
            return
        self.assertEqual((result.status, result.stderr), (0, ""), str(result))
        for answer in result.answers:
            self.assertEqual(answer["error_code"], 0, str(result))

    def test_examples_in_sessions(self):
        for command in cloudhsm_commands():
            for example in command.examples:
                with self.subTest(example=example["command"]):
                    estate = self.estate_of(command)
                    text = substitute(estate, example["command"])
                    if asks_for_password(command, text) or command.path == "interactive":
                        continue
                    run = self.asked_for_token if asks_for_token(command) else functools.partial(
                        self.in_session, command)
                    self.assert_works(command, run(estate, text))

    def test_examples_as_single_commands(self):
        for command in cloudhsm_commands():
            if command.path == "logout":
                continue
            for example in command.examples:
                with self.subTest(example=example["command"]):
                    estate = self.estate_of(command)
                    text = substitute(estate, example["command"])
                    if asks_for_password(command, text) or asks_for_token(command):
                        continue
                    user = ADMIN if command.roles == tables.BY_ADMIN else ALICE
                    if not command.roles:
                        user = {}
                    destination = {f"DESTINATION_{name}": value for name, value in user.items()}
                    result = estate.cli(*shlex.split(text), env={**user, **destination})
                    self.assert_works(command, result)

    def test_keys_that_openssl_wraps(self):
        """The lines for a shell in what is said of key unwrap make the file that its first example unwraps."""
        seen = 0
        for command in cloudhsm_commands():
            if not command.path.startswith("key unwrap "):
                continue
            estate = self.estate_of(command)
            text = estate.cli(*command.path.split(), "--help").stdout.partition("\nUsage: ")[0]
            lines = [line for line in text.splitlines() if line.startswith(" ")]
            if not lines:
                continue
            seen += 1
            # Later ones have no cipher that wraps.
            if "openssl enc" in "".join(lines) and lab.openssl_version() >= (3, 5):
                continue
            with self.subTest(command=command.path):
                self.bring_kek(estate)
                key = estate.write("key.bin", os.urandom(32))
                os.remove(estate.path(re.search(r"--data-path (\S+)", command.examples[0]["command"])[1]))
                estate.shell("set -e\n" + "\n".join(lines))
                answer = estate.ask(*shlex.split(command.examples[0]["command"]), as_user=ALICE)
                value = estate.shell(f"head -c 16 /dev/zero | openssl enc -aes-256-ecb -nopad "
                                     f"-K $(basenc --base16 -w0 {key}) | head -c 3 | basenc --base16").stdout
                self.assertEqual(answer["key"]["attributes"]["check-value"], "0x" + value.strip().lower())
        self.assertEqual(seen, 6)

    @staticmethod
    def bring_kek(estate):
        """Makes kek the key in kek.bin."""
        estate.write("kek.bin", os.urandom(32))
        estate.ask("key", "delete", "--filter", "attr.label=kek", as_user=ALICE)
        estate.shell("openssl pkeyutl -encrypt -pubin -inkey wrapping.pem -pkeyopt rsa_padding_mode:oaep "
                     "-pkeyopt rsa_oaep_md:sha256 -in kek.bin -out kek.wrapped")
        estate.ask("key", "unwrap", "rsa-oaep", "--filter", "attr.label=unwrapping", "--hash-function", "sha256",
                   "--mgf", "mgf1-sha256", "--key-type-class", "aes", "--label", "kek", "--data-path", "kek.wrapped",
                   "--attributes", "unwrap=true", as_user=ALICE)

    def test_examples_of_the_classic_tools(self):
        answers = {"create-hsm": "5000\n", "clone-hsm": "password\nlocalhsm\n" * 2}
        for command in tables.programs()["cloudhsm"][0]:
            with self.subTest(command=command.path):
                estate = self.lab.estate("classic")
                words = shlex.split(with_classic_arns(estate, command.examples[0]["command"]))
                result = estate.run("cloudhsm", *words, stdin=answers.get(command.path, ""))
                self.assertEqual((result.status, result.stderr), (0, ""), str(result))

    def test_examples_of_the_other_programs(self):
        for name in ("configure", "configure-cli", "localhsm"):
            for command in tables.programs()[name][0]:
                for example in command.examples:
                    if NEEDS_DATABASE.match(example["command"]):
                        continue
                    with self.subTest(example=f"{name} {example['command']}"):
                        is_listed = example["command"].startswith("plan --inventory")
                        estate = self.lab.estate("listed") if is_listed else self.estate_of(command)
                        text = f"{name} {substitute(estate, example['command'])}"
                        # Only root can give files to a group of which it is no member.
                        text = text.replace("www-data", grp.getgrgid(os.getgid()).gr_name)
                        # Where namespaces are blocked, 'localhsm run' would warn that it can't isolate the command.
                        text = text.replace("localhsm run ", "localhsm run --network ")
                        result = estate.shell(text, check=False,
                                              env={"LOCALHSM_ADMIN_PASSWORD": lab.PASSWORD})
                        differs = command.path == "compare" and not result.data["equal"]
                        self.assertEqual(result.status, int(differs), str(result))
                        warnings = PLANNED_GAP if is_listed else WARNINGS.get(command.path, SEVERAL)
                        self.assertRegex(result.stderr, warnings)


def asks_for_password(command, text):
    secrets = [option for option in command.options if option["secret"]]
    return bool(secrets) and "--password" not in text and "--change-password" not in text


def asks_for_token(command):
    """Whether a path is asked for in the middle, which takes a session or a terminal."""
    return command.path == "login mfa-token-sign"


def substitute(estate, text):
    """Puts ids in the places that the manual marks, <CLUSTER_ID>, <hsm-id>, and the IV that a key was wrapped with
    in the place of the manual's."""
    def find(match):
        mark = match[1].lower().replace("_", "-")
        if mark in ("cluster-id", "source-cluster-id"):
            name = "destination" if "add-cluster" in text else "source"
            return estate.clusters[name]
        if mark == "destination-cluster-id":
            return estate.clusters["destination"]
        query = {"hsm-id": ("describe-clusters", "Clusters[0].Hsms[0].HsmId"),
                 "backup-id": ("describe-backups", "Backups[0].BackupId")}
        operation, path = query[mark]
        return estate.lab_command("cloudhsmv2", operation, "--query", path, "--output",
                                  "text").stdout.strip()

    text = re.sub(r"<([A-Za-z_-]+)>", find, text)
    return re.sub(r"(?<=--iv )0x[0-9a-f]{24}\b", lambda _: estate.iv, text)


if __name__ == "__main__":
    lab.main()
