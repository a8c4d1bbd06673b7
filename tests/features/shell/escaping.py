#!/usr/bin/env python3
"""Tests that user-supplied text is escaped.

Labels, tags, file names, and arguments can contain terminal escape sequences, invisible characters, and line breaks.
None of these may reach a terminal or a log unescaped, but JSON output must still decode to the original text.
"""

import json
import os
import re
import unicodedata

import lab
import signing
from lab import ADMIN, ALICE, LOGIN_ALICE, PASSWORD, LabTest
from terminal import Terminal

# Contains escape sequences that set the window title and clear the screen (with both ESC and U+009B), followed by
# invisible and bidirectional control characters.
HOSTILE = "x\x1b]0;owned\x07\x1b[2J\x9b2Jy\u202egnp\u200b\u2066\ufeff\u2028\U000e0041z\x7f"
UNSEEN_LETTERS = "\u115f\u1160\u3164\uffa0"
FORGED = "Error: forged"
LABEL = f"{HOSTILE}\n{FORGED}\r{FORGED}\t'\"\\ $(id) é🔑"
# A file name doesn't have to be valid UTF-8.
BYTES = os.fsdecode(b"b\xff\x9b31m\xe2\x80")
OWN_COLOURS = re.compile(rb"\x1b\[(2|32|33|1;31)?m")


def forbidden(text):
    """Returns the characters in 'text' that must never appear in terminal output or in a log."""
    return {character for character in text if character not in "\r\n\t" and
            (unicodedata.category(character) in ("Cc", "Cf", "Zl", "Zp") or character in UNSEEN_LETTERS)}


def is_bare(text):
    """Returns True if no line starts with the forged error message, which would look like a real one."""
    return not re.search(f"^{FORGED}", text.replace("\r", "\n"), re.M)


class TextLab(LabTest):
    recipe = "clones"

    def setUp(self):
        self.estate = self.lab.estate(self.recipe)
        self.source, self.destination = (self.estate.clusters[name] for name in ("source", "destination"))

    def assertHarmless(self, raw, what, has_lines=False):
        text = raw.decode("utf-8")
        self.assertEqual(forbidden(text), set(), what)
        self.assertTrue(has_lines or is_bare(text), text)

    def show(self, *words, env=None, says=None, has_lines=False):
        """Runs a command on a terminal, asserts that its output is escaped, and returns the output."""
        environment = self.estate.environment(env or {})
        with Terminal(list(words), environment, self.estate.work) as terminal:
            terminal.wait()
            self.assertHarmless(OWN_COLOURS.sub(b"", terminal.raw), words, has_lines)
            if says:
                self.assertIn(says, " ".join(terminal.everything.split()))
            return terminal.everything

    def make_key(self, label, cluster=None):
        self.estate.ask("key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "32",
                        "--cluster-id", cluster or self.source, as_user=ALICE)


class KeyTest(TextLab):
    def setUp(self):
        super().setUp()
        self.make_key(LABEL)

    def test_key_list_output_is_escaped(self):
        words = ("cloudhsm-cli", "key", "list", "--verbose", "--cluster-id", self.source)
        self.show(*words, env=ALICE, says="owned")
        listed = self.estate.run(*words, env=ALICE, check=True)
        self.assertIn(LABEL, [key["attributes"]["label"] for key in listed.data["matched_keys"]])
        self.assertHarmless(listed.stdout.encode(), "a pipe")

    def test_compare_output_is_escaped(self):
        words = ("localhsm", "compare", "--source-cluster-id", self.source, "--destination-cluster-id",
                 self.destination)
        self.show(*words, env=ALICE, says="owned")
        self.assertIn(LABEL, [row.get("label") for row in self.estate.lab_verdict(*words[1:]).data["differences"]])

    def test_completion(self):
        """Tab completion must escape key labels and file names."""
        self.make_key("xylophone")
        self.estate.write(LABEL.replace("/", ""), "")
        self.estate.write("xylophone", "")
        with Terminal(["cloudhsm-cli", "interactive", "--cluster-id", self.source], self.estate.environment(),
                      self.estate.work) as session:
            session.expect("> ")
            session.line(LOGIN_ALICE)
            session.expect('"error_code": 0')
            session.expect("> ")
            for typed in "key list --filter attr.label=x", "key import pem --path x":
                session.send(f"{typed}\t\t")
                session.expect("owned")
                session.settle()
                session.send("\x03")
                session.expect("> ")
            # The line editor writes these four control characters itself.
            self.assertLessEqual(forbidden(session.everything), {"\x1b", "\x07", "\b", "\x0f"})
            self.assertNotIn("\x1b]0;", session.everything)
            self.assertTrue(is_bare(session.everything))


class ArgumentTest(TextLab):
    def test_arguments_quoted_in_errors_are_escaped(self):
        """Errors must escape the arguments that they quote, which may come from an untrusted source."""
        cli = ["cloudhsm-cli"]
        for words in (
                [*cli, LABEL], [*cli, "user", LABEL], [*cli, "key", "list", LABEL], [*cli, "key", "list", f"--{LABEL}"],
                [*cli, "key", "list", f"--verbose={LABEL}"], [*cli, "key", "list", "--max-items", LABEL],
                [*cli, "user", "list", "--cluster-id", LABEL],
                [*cli, "user", "create", "--username", LABEL, "--role", "crypto-user", "--password", PASSWORD],
                [*cli, "user", "delete", "--username", "eve", "--role", LABEL],
                [*cli, "key", "delete", "--cluster-id", self.source, "--filter", f"attr.label={LABEL}"],
                [*cli, "key", "delete", "--cluster-id", self.source, "--filter", f"attr.{LABEL}=x"],
                [*cli, "key", "delete", "--cluster-id", self.source, "--filter", LABEL],
                [*cli, "key", "import", "pem", "--cluster-id", self.source, "--path", LABEL, "--label", "x",
                 "--key-type-class", "rsa-public"],
                [*cli, "key", "import", "pem", "--cluster-id", self.source, "--path", BYTES, "--label", "x",
                 "--key-type-class", "rsa-public"],
                ["configure-cli", LABEL], ["configure-cli", "-a", LABEL], ["configure-cli", "--log-level", LABEL],
                ["configure-cli", "-a", "127.0.0.1", "--hsm-ca-cert", f"{LABEL}/"],
                ["configure-cli", "-a", "127.0.0.1", "--hsm-ca-cert", BYTES],
                ["localhsm", LABEL], ["localhsm", "up", f"--{LABEL}"], ["localhsm", "audit-log", "--cluster-id", LABEL],
                ["localhsm", "snapshot", "save", f"none/{LABEL}"], ["localhsm", "snapshot", "load", BYTES],
                ["localhsm", "apply", LABEL], ["localhsm", "clock", LABEL],
                ["localhsm", "cloudhsmv2", LABEL], ["localhsm", "cloudhsmv2", "describe-clusters", LABEL],
                ["localhsm", "cloudhsmv2", "describe-clusters", "--region", LABEL],
                ["localhsm", "cloudhsmv2", "describe-clusters", "--output", LABEL],
                ["localhsm", "cloudhsmv2", "describe-clusters", "--query", LABEL],
                ["localhsm", "cloudhsmv2", "describe-clusters", "--max-results", LABEL],
                ["localhsm", "cloudhsmv2", "delete-cluster", "--cluster-id", LABEL]):
            with self.subTest(words=words):
                self.show(*words, env=ALICE)
                refused = self.estate.run(*words, env=ALICE)
                self.assertNotEqual(refused.status, 0)
                self.assertHarmless((refused.stdout + refused.stderr).encode(), words)

    def test_path_in_the_missing_certificate_warning_is_escaped(self):
        self.show("configure-cli", "-a", "127.0.0.1", "--hsm-ca-cert", LABEL, says="doesn't exist yet",
                  env={"LOCALHSM_CLIENT": self.estate.path("image")})

    def test_control_plane_input_in_errors_is_escaped(self):
        """Like the AWS CLI, these errors echo their input with its line breaks, so line breaks are allowed."""
        command = ("localhsm", "cloudhsmv2")
        for words in (["tag-resource", "--resource-id", "x", "--tag-list", LABEL],
                      ["tag-resource", "--resource-id", "x", "--tag-list", "[" + LABEL],
                      ["tag-resource", "--resource-id", "x", "--tag-list", f"Key={LABEL}"],
                      ["tag-resource", "--resource-id", "x", "--tag-list", json.dumps([{LABEL: LABEL}])],
                      ["describe-clusters", "--cli-input-json", json.dumps({LABEL: [LABEL]})],
                      ["describe-clusters", "--cli-input-json", f"file://{LABEL}"],
                      ["describe-clusters", "--filters", LABEL]):
            with self.subTest(words=words):
                self.show(*command, *words, says="owned", has_lines=True)

    def test_estate_and_client_paths_are_escaped(self):
        """Puts the estate and the client configuration in a directory with a malicious name."""
        home = self.estate.path(LABEL.replace("/", ""))
        os.mkdir(home)
        env = {"LOCALHSM_HOME": os.path.join(home, "estate"), "LOCALHSM_CLIENT": os.path.join(home, "client")}
        for words in (["localhsm", "status"], ["cloudhsm-cli", "user", "list"], ["localhsm", "clock"],
                      ["localhsm", "up", "--admin-password", PASSWORD], ["localhsm", "status"],
                      ["cloudhsm-cli", "user", "list"], ["localhsm", "destroy", "--help"]):
            with self.subTest(words=words):
                self.show(*words, env={**env, **ADMIN})
        self.estate.lab_command("snapshot", "save", "saved")
        self.show("localhsm", "snapshot", "load", "saved", env={**env, "LOCALHSM_HOME": os.path.join(home, "other")},
                  says="wasn't changed")
        config = os.path.join(home, "client", "etc", "cloudhsm-cli.cfg")
        with open(config, "a", encoding="utf-8") as file:
            file.write("x")
        self.show("cloudhsm-cli", "user", "list", env={**env, **ADMIN}, says="is not valid")

    def test_sessions(self):
        """Sessions must escape rejected commands, and also history entries that an earlier version saved."""
        typed = LABEL.replace("\n", "").replace("'", "")
        history = os.path.join(self.estate.client, "run", "cloudhsm-cli.history")
        os.makedirs(os.path.dirname(history), exist_ok=True)
        with open(history, "w", encoding="utf-8") as file:
            file.write(f"key list --filter 'attr.label={typed}'\n")
        refused = self.estate.session(f"key '{typed}'", f"key list '{typed}", "quit",
                                      words=["--cluster-id", self.source])
        self.assertHarmless((refused.stdout + refused.stderr).encode(), "a session")
        with Terminal(["cloudhsm-cli", "interactive", "--cluster-id", self.source], self.estate.environment(),
                      self.estate.work) as session:
            session.expect("> ")
            session.send("\x1b[A")
            session.expect("owned")
            session.settle()
            self.assertLessEqual(forbidden(session.everything), {"\x1b", "\x07", "\b", "\x0f"})
            self.assertNotIn("\x1b]0;", session.everything)


class RecordTest(TextLab):
    def test_client_log_is_escaped(self):
        """Each log record must be a single line, whatever text it contains."""
        for label in LABEL, HOSTILE:
            self.estate.cli("key", "delete", "--cluster-id", self.source, "--filter", f"attr.label={label}",
                            as_user=ALICE)
            self.estate.cli("user", "list", "--cluster-id", label, as_user=ALICE)
        log = self.estate.log()
        self.assertEqual(forbidden(log), set())
        for line in log.splitlines():
            self.assertRegex(line, r"^\d{4}-\d\d-\d\dT[\d:.]+Z +[A-Z]+ \[\d+\] ")

    def test_tags(self):
        # Tags are limited to characters such as letters and spaces, but some Unicode letters are invisible.
        tag = {"Key": "owned\u3164by", "Value": "owned\u115fby"}
        tagged = self.estate.run("localhsm", "cloudhsmv2", "tag-resource", "--resource-id", self.source,
                                 "--tag-list", json.dumps([tag]))
        self.assertEqual(tagged.status, 0, tagged)
        listing = ("localhsm", "cloudhsmv2", "list-tags", "--resource-id", self.source)
        self.assertIn(tag, self.estate.lab_command(*listing[1:]).answer["TagList"])
        for output in "json", "text", "table", "yaml", "yaml-stream":
            for query in [], ["--query", "TagList[].Value"], ["--query", "TagList[0]"]:
                with self.subTest(output=output, query=query):
                    self.show(*listing, *query, "--output", output, says="owned")
        self.show("localhsm", "cloudhsmv2", "describe-clusters", "--output", "text", says="owned")
        self.show("localhsm", "status")
        self.show("localhsm", "api-log", says="owned")


class ApprovalTest(LabTest):
    def test_username_in_a_token_file_cannot_forge_an_audit_log_entry(self):
        """A username in a token file must not be able to forge an audit log entry."""
        estate = self.lab.estate("quorum")
        name = "x\u202e\nOpcode : CN_LOGIN"
        with signing.Member(estate, "admin") as admin:
            admin.enter()
            admin.data("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2")
            path = admin.token("user", "user.token")
            signing.approve(path, {"username": name, "role": "admin", "signature": "AAAA"})
            refusal = admin.answer("user", "create", "--username", "eve", "--role", "crypto-user", "--password",
                                   PASSWORD, "--approval", path)
            self.assertEqual(refusal["error_code"], 1)
        events = estate.lab_command("audit-log", "--cluster-id", estate.clusters["source"]).data["events"]
        refused = [event["message"] for event in events if "RET_MXN_AUTH_FAILED" in event["message"]]
        self.assertEqual(len(refused), len(signing.hsm_ids(estate)))
        for message in refused:
            self.assertEqual(forbidden(message), set())
            self.assertEqual(len(re.findall("^Opcode", message, re.M)), 1)
            self.assertIn("User Name : admin\n", message)


if __name__ == "__main__":
    lab.main()
