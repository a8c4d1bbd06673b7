#!/usr/bin/env python3
"""Checks that a password typed in the wrong position on a command line is never written to a file.

The mistyped commands are derived from the examples in the command tables. All of them are tried in interactive
sessions, but only a sample is tried as separate processes. To try them all, set LOCALHSM_TEST_SLIPS=all.
"""

import os
import pathlib
import random
import re
import shlex

import tables
import lab
from lab import ADMIN, ALICE, LOGIN_ADMIN, LOGIN_ALICE, PASSWORD
from terminal import Terminal

SECRET = "Xyzzy-77!"
SAMPLE = 40
CMU = ("cloudhsm_mgmt_util", "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg")
# Skip these commands because they end the session, destroy data, or accept any extra argument as a tag or host.
SKIPPED = {"exit", "quit", "destroy", "down", "cloudhsmv2 untag-resource", "remove-tags-from-resource"}


def slips(command):
    """Yields argument lists that contain a misplaced password. The command must reject each of them."""
    words = shlex.split(command.examples[0]["command"].partition(" | ")[0]) if command.examples else command.words
    yield [*words, "--pasword", SECRET]
    yield [*words, f"--pasword={SECRET}"]
    yield [*command.words, f"--{SECRET}"]
    takes_word = command.positionals() or any(option["also_positional"] for option in command.options)
    if not takes_word and not command.program.startswith("configure"):
        yield [*words, SECRET]
    for option in command.options:
        flag = next((word for word in words if option["name"] and word.lstrip("-") == option["name"] != word), None)
        if flag and (option["secret"] or option["choices"]):
            at = words.index(flag)
            yield [*words[:at], SECRET, *words[at + 2:]]
            yield [*words[:at + 1], SECRET, SECRET, *words[at + 2:]]


def joined(name, secret=SECRET):
    """Yields argument lists in which a wrong dash, separator, or letter case detaches the secret from its option."""
    for joint in ":", " ", "\t", "\u00a0", "\u2009", "\u3000", "\u200b", "\uff1d", ";", ",", "-", "_", ".", "", "\r":
        yield [f"--{name}{joint}{secret}"]
    for dash in "-", "\u2013", "\u2014", "\u2212", "\u2013\u2013", "\uff0d\uff0d", "---", "\u00a0--", "\ufeff--":
        yield from ([f"{dash}{name}{joint}{secret}"] for joint in ("=", ":", "\u00a0", ""))
        yield [dash + name, secret]
    yield [f"--{name}".replace("-", "\u2011") + f":{secret}"]
    yield [f"--{name.upper()}:{secret}"]
    yield [f"--{name.upper()}", secret]
    yield [f"--{name[:-2]}{name[-1]}:{secret}"]
    yield [f"--{name}:", secret]
    yield [f"--{name[:-2]}{name[-1]}-{secret}"]
    yield from ([f"--{blank}{name}:{secret}"] for blank in "\u200b\u00a0")


def pasted(before, name, secret=SECRET):
    """Yields command lines that end with the typos from joined(), or whose last spaces are no-break spaces."""
    yield from ([*before, *words] for words in joined(name, secret))
    for at in range(len(before)):
        yield [*before[:at], "\u00a0".join([*before[at:], f"--{name}", secret])]


class MisplacedPasswordTest(lab.LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.programs = {**tables.programs(), **tables.programs(with_look=True)}

    def begin(self, recipe):
        self.estate = self.lab.estate(recipe)
        self.estate.lab_command("set", "journal", "on")

    def slips_of(self, program):
        return [[SECRET]] + [words for command in self.programs[program][0] if command.path not in SKIPPED
                             for words in slips(command)]

    def journal(self):
        return self.estate.lab_command("report").data["commands"][1:]

    def assertNothingStored(self, commands):
        journal = self.journal()
        self.assertGreaterEqual(len(journal), commands)
        self.assertEqual([entry for entry in journal if "xyzzy" in str(entry).lower()], [])
        for path in pathlib.Path(self.estate.dir).rglob("*"):
            if path.is_file():
                self.assertEqual(re.findall(rb"xyzzy.{0,60}", path.read_bytes().lower()), [], path)

    def test_sessions(self):
        for recipe, start, login in (
                ("sdk3", ("cloudhsm-cli", "interactive"), LOGIN_ALICE),
                ("sdk3", ("key_mgmt_util",), f"loginHSM -u CU -s alice -p {PASSWORD}"),
                ("sdk3", CMU, f"loginHSM CO admin {PASSWORD}"),
                ("luna", ("lunash",), "hsm login -password so-password")):
            with self.subTest(program=start[0]):
                self.begin(recipe)
                lines = [shlex.join(words) for words in self.slips_of(start[0])]
                self.estate.run(*start, stdin="\n".join([login, *lines]))
                self.assertNothingStored(len(lines))
        self.assertNotIn(SECRET, self.estate.run("lunash", "syslog", "tail", check=True).stdout)

    def test_single_commands(self):
        self.begin("sdk3")
        lines = [[program, *words] for program in sorted(self.programs) for words in self.slips_of(program)]
        if os.environ.get("LOCALHSM_TEST_SLIPS") != "all":
            lines = random.Random(os.environ.get("LOCALHSM_TEST_SEED", "1")).sample(lines, SAMPLE)
        for words in lines:
            self.estate.run(*words, env=ALICE)
        self.assertNothingStored(len(lines) // 2)

    def assertNotRepeated(self, result):
        self.assertEqual(re.findall(".*xyzzy.*", (result.stdout + result.stderr).lower()), [], result.command)

    def test_password_on_the_next_line_of_a_piped_session(self):
        self.begin("sdk3")
        bob = "--username bob --role crypto-user"
        commands = ((f"login {bob}", 1), (f"login {bob} mfa-token-sign --token t", 1), ("cluster activate", 2),
                    (f"user create {bob}", 2), (f"user change-password {bob}", 2),
                    (f"user change-mfa token-sign {bob} --deregister", 2))
        secrets = SECRET, f"{SECRET} {SECRET}", f"--{SECRET}", f"{SECRET}'", f"help {SECRET}"
        # Without a login, most of the commands fail before they reach their prompt.
        for login in "", LOGIN_ADMIN:
            lines = [line for command, count in commands for secret in secrets
                     for line in (command, *[secret] * count, "frobnicate")]
            result = self.estate.run("cloudhsm-cli", "interactive", stdin="\n".join([login, *lines]))
            self.assertNotRepeated(result)
            self.assertEqual(result.stderr.count("unrecognized subcommand 'frobnicate'"), len(commands) * len(secrets))
        self.assertNothingStored(2 * len(commands) * len(secrets))

    def test_commands_after_a_missing_password_are_not_hidden(self):
        self.begin("sdk3")
        login = "login --username alice --role crypto-user"
        result = self.estate.session(login, "user list", "first", login, "key second", f"{login} --password wrong-one",
                                     "third")
        self.assertIn("users", result.answers[1]["data"])
        self.assertEqual(re.findall("unrecognized subcommand '(.*)'", result.stderr), ["first", "second", "third"])

    def test_password_joined_to_its_option_in_sessions(self):
        for recipe, start, login, commands in (
                ("sdk3", ("cloudhsm-cli", "interactive"), LOGIN_ALICE,
                 ["", "user", "login --username alice --role admin", "user list", "key list --filter attr.class=x"]),
                ("sdk3", ("key_mgmt_util",), "", ["", "loginHSM -u CU -s alice", "findKey", "findKey -c"]),
                ("sdk3", CMU, "", ["", "listUsers", "getKeyInfo 3", "server"]),
                ("luna", ("lunash",), "", ["hsm", "hsm show", "partition show -partition"])):
            with self.subTest(program=start[0]):
                self.begin(recipe)
                lines = [shlex.join(words) for line in commands for words in pasted(line.split(), "password")
                         if "\r" not in words[-1]]
                result = self.estate.run(*start, stdin="\n".join([login, *lines]), env={"LOCALHSM_ERROR_DETAIL": "1"})
                self.assertNotRepeated(result)
                self.assertNothingStored(len(lines) // 2)

    def test_password_joined_to_its_option_in_single_commands(self):
        self.begin("sdk3")
        address = f"postgresql://bob:{SECRET}@host/db"
        lines = [[line.split()[0], *words] for line, name, secret in (
            ("cloudhsm-cli cluster activate", "password", SECRET),
            ("configure-cli --log-level", "password", SECRET),
            ("localhsm up --mode FIPS --hsms", "admin-password", SECRET),
            ("localhsm up --mode FIPS --hsms", "crypto-user", f"bob:{SECRET}"),
            ("localhsm twin", "password", SECRET),
            ("localhsm join", "database", address),
            ("localhsm kms create-custom-key-store --custom-key-store-name a", "key-store-password", SECRET),
            ("localhsm kms list-keys", "password", SECRET),
            ("cmu list", "password", SECRET),
            ("cloudhsm clone-hapg", "hapg-password", SECRET),
            ("cloudhsm initialize-hsm", "cloning-domain", SECRET),
        ) for words in pasted(line.split()[1:], name, secret)]
        if os.environ.get("LOCALHSM_TEST_SLIPS") != "all":
            lines = random.Random(os.environ.get("LOCALHSM_TEST_SEED", "1")).sample(lines, 3 * SAMPLE)
        lines += [["cloudhsm", "list-hsms", f"\u2013s{SECRET}"], ["localhsm", "kms", "list-keys", address],
                  ["localhsm", "kms", "update-custom-key-store", "--custom-key-store-id", "a", f"--k={SECRET}"],
                  ["localhsm", "kms", "create-custom-key-store", "--custom-key-store-name", "a",
                   "--key-store-password", "=", SECRET, SECRET]]
        for words in lines:
            with self.subTest(words=words):
                self.assertNotRepeated(self.estate.run(*words, env={"LOCALHSM_ERROR_DETAIL": "1"}))
        self.assertNothingStored(len(lines) // 2)

    def test_redacted_error_still_names_the_option(self):
        self.begin("sdk3")
        for word, said in ((f"--password:{SECRET}", "'--password...' found\n\n  tip: a similar argument exists: "),
                           (f"\u2013password={SECRET}", "'\u2013password=...' found"),
                           (f"--pasword={SECRET}", "'--pasword' found"), ("--passwords", "'--passwords' found"),
                           ("--password-file", "'--password-file' found"), ("--pinned", "'--pinned' found"),
                           ("--passwordP@ssw0rd", "'--password...' found"), (f"password:{SECRET}", "'password...'"),
                           (f"/password\u00a0{SECRET}", "'/password...'"), ("--role admin", "'--role admin' found")):
            self.assertIn(said, self.estate.cli("cluster", "activate", word).stderr)
        self.assertIn("my-password.json: ", self.estate.run("localhsm", "apply", "my-password.json").stdout)

    def test_secrets_with_special_characters_or_spaces_are_redacted(self):
        self.begin("sdk3")
        for secret in "\u043f\u0430\u0440\u043e\u043b\u044c123", "#$%&!?*+", "#$%Secret":
            result = self.estate.run("localhsm", "apply", f"a --admin-password:{secret}")
            self.assertIn('"a --admin-password:...: No such file', result.stdout)
        result = self.estate.run("localhsm", "kms", "list-keys", "--password:my", SECRET)
        self.assertNotRepeated(result)
        self.assertNotRepeated(self.estate.run("localhsm", "up", f"crypto-user=app:{SECRET}"))

    def test_values_that_resemble_secret_options_are_not_redacted(self):
        self.begin("sdk3")
        for label in "card--pin-key", "caf\u00e9-pin-criteria", "a --pin criteria":
            result = self.estate.cli("key", "delete", "--filter", f"attr.label={label}", as_user=lab.ALICE)
            self.assertIn("Key selection criteria matched 0 keys. Refine selection criteria to select a single key.",
                          result.stdout)
        for path in "caf\u00e9-pinned/key.json", "prod--database.json", "team--pin-encryption":
            self.assertIn(f"{path}: ", self.estate.run("localhsm", "apply", path).stdout)

    def test_password_swapped_with_another_value(self):
        self.begin("sdk3")
        for secret in SECRET, "Xyzzy_77", "Xyzzy\t\"xyzzy:\u00e4xyzzy":
            word = shlex.quote(secret)
            self.estate.session(f"login --username {word} --role admin --password admin", LOGIN_ADMIN,
                                f"user create --username {word} --role admin --password bob",
                                f"user delete --username {word} --role admin", f"key list --filter attr.id=0x01 {word}")
            self.estate.run(*CMU, stdin=f"loginHSM CO {word} admin\nloginHSM {word} CO admin\n"
                                        f"loginHSM CO admin {PASSWORD}\ncreateUser CU {word} carol-carol\nn\n")
            self.estate.run("key_mgmt_util", "singlecmd", "loginHSM", "-u", "CU", "-s", secret, "-p", "alice")
            self.estate.cli("key", "list", env={**ADMIN, "CLOUDHSM_PIN": f"{secret}:admin"})
            self.estate.cli("key", "list", env={"CLOUDHSM_ROLE": f"admin:{secret}", "CLOUDHSM_PIN": "admin"})
            self.estate.run("localhsm", "kms", "encrypt", "--key-id", secret, "--plaintext", "AAAA")
        self.assertNothingStored(36)

    def test_password_in_a_json_input_file(self):
        self.begin("sdk3")
        self.estate.write("estate.json", '{"clusters": [{"name": "a", "admin-password-env": "Xyzzy"}]}')
        self.assertIn("Xyzzy", self.estate.run("localhsm", "apply", "estate.json").stdout)
        os.remove(self.estate.path("estate.json"))
        for document in '{"Description": ["Xyzzy"]}', '{"KeySpec": "Xyzzy"}':
            path = self.estate.write("input.json", document)
            result = self.estate.run("localhsm", "kms", "create-key", "--cli-input-json", "file://" + path)
            self.assertIn("Xyzzy", result.stderr)
            os.remove(path)
        self.assertNothingStored(3)

    def test_history(self):
        self.begin("sdk3")
        with Terminal(["cloudhsm-cli", "interactive"], self.estate.environment(), self.estate.work) as terminal:
            for line in ("key list --password {}", "key list --help {}", "key list --filter attr.label=a {}", "{}",
                         "login --role admin --username {} --password admin", LOGIN_ALICE, "quit"):
                terminal.expect("aws-cloudhsm > ")
                terminal.line(line.format(SECRET))
            self.assertEqual(terminal.wait(), 0)
        self.assertEqual(pathlib.Path(self.estate.client, "run", "cloudhsm-cli.history").read_text("utf-8"),
                         "login --username alice --role crypto-user\n")
        self.assertNothingStored(5)

    def test_journal_keeps_the_recognized_arguments(self):
        self.begin("sdk3")
        result = self.estate.session(f"key list --max-items 3 {SECRET}", LOGIN_ADMIN,
                                     f"user create --username bob --role crypto-user --password {PASSWORD}")
        self.assertIn(f"unexpected argument '{SECRET}' found", result.stderr)
        stray, _, twice = self.journal()
        self.assertEqual((stray["line"], stray["refusal"]),
                         ("key list --max-items 3 ...", "unexpected argument '...' found"))
        self.assertEqual((twice["line"], twice["refusal"]),
                         ("user create --username bob --role crypto-user", result.answers[-1]["data"]))

    def test_journal_keeps_ordinary_errors_and_apply_output(self):
        self.begin("sdk3")
        create = "user create --username carol --role crypto-user"
        generate = "key generate-symmetric aes --label key --key-length-bytes 33"
        self.estate.session(f"{create} --password {SECRET}", generate, f"key list --filter attr.class={SECRET}")
        self.estate.write("estate.json", '{"kms": {"keys": [{"aliases": ["alias/a"]}]}}')
        applied = self.estate.lab_command("apply", "estate.json")
        journal = self.journal()
        self.assertEqual([entry["line"] for entry in journal[:2]], [create, generate])
        self.assertIn("--key-length-bytes", journal[1]["refusal"])
        self.assertEqual(journal[3]["answer"], applied.stdout)
        self.assertNothingStored(4)


if __name__ == "__main__":
    lab.main()
