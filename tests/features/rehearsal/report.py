#!/usr/bin/env python3
"""Rehearses a migration of 2,000 keys, and checks 'localhsm report' against the HSM audit logs."""

import collections
import html.parser
import os
import re

import lab
import lists
from guess_list import GUESSES
from lab import ADMIN, ALICE, PASSWORD, LabTest

HERE = os.path.dirname(os.path.abspath(__file__))
USERS, KEYS = 40, 2_000
# Maps the audit log opcodes in this rehearsal to their descriptions in the report.
CHANGES = {
    "CN_GENERATE_KEY": "key generated",
    "CN_INSERT_MASKED_OBJECT_USER": None,  # An HSM received a copy of a generated or replicated key.
    "CN_TOMBSTONE_OBJECT": "key deleted",
}
NO_CHANGES = {"CN_LOGIN", "CN_LOGOUT", "CN_CLOSE_SESSION", "CN_EXTRACT_MASKED_OBJECT_USER", "CN_INIT_TOKEN",
              "CN_GEN_PSWD_ENC_KEY", "CN_CREATE_APPLIANCE_USER", "CN_INIT_DONE",
              "CN_BACKUP_BEGIN", "CN_BACKUP_END", "CN_RESTORE_BEGIN", "CN_RESTORE_END"}


def write_lists(estate):
    people = [lists.user("admin", "admin")]
    people += [lists.user(f"user{number + 1}", "crypto-user") for number in range(USERS)]
    keys = [lists.key(f"0x{0x40000 + number:016x}", f"key {number}", f"user{number % USERS + 1}")
            for number in range(KEYS)]
    lists.write(estate.path("lists"), {
        "clusters.json": lists.clusters(),
        f"{lists.CLUSTER}/users.json": {"error_code": 0, "data": {"users": people}},
        f"{lists.CLUSTER}/keys.json": {"error_code": 0, "data": {"matched_keys": keys}}})


class Rehearsal(LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = cls.lab.estate("none")
        write_lists(cls.estate)
        cls.estate.lab_command("set", "password-cost", "fast")
        cls.estate.lab_command("twin", "lists", "--password", PASSWORD)
        cls.before = {(event["hsm-id"], event["message"]) for event in cls.events(lists.CLUSTER)}
        cls.estate.run("bash", os.path.join(HERE, "report.sh"), lists.CLUSTER, check=True, timeout=600)
        cls.green = cls.estate.read("green").decode().strip()
        cls.report = cls.estate.lab_command("report").data

    @classmethod
    def events(cls, cluster_id):
        return cls.estate.lab_command("audit-log", "--cluster-id", cluster_id).data["events"]

    def told(self):
        """Returns the number of HSMs that logged each key change, keyed by (cluster ID, is deletion, key handle)."""
        told = collections.Counter()
        for cluster_id in (lists.CLUSTER, self.green):
            for event in self.events(cluster_id):
                if (event["hsm-id"], event["message"]) in self.before:
                    continue
                opcode = re.search("Opcode : ([A-Z_]+)", event["message"]).group(1)
                if opcode in NO_CHANGES:
                    continue
                self.assertIn(opcode, CHANGES)
                handle = re.search("Secret Key Handle : ([0-9]+)", event["message"])
                told[cluster_id, CHANGES[opcode] == "key deleted", int(handle.group(1))] += 1
        return told

    def test_reported_key_changes_match_the_audit_logs(self):
        named = collections.Counter()
        for command in self.report["commands"]:
            for change in command["changes"]:
                if change["what"].startswith("key "):
                    named[change["cluster-id"], change["what"] == "key deleted", int(change["name"], 16)] += \
                        change["hsms"]
        self.assertEqual(named, self.told())
        self.assertEqual(sum(deleted for _, deleted, _ in named), KEYS + 1)
        self.assertEqual(self.report["changes-without-command"], [])

    def test_every_failed_command_is_reported(self):
        refused = [f"{each['program']} {each['line']}" for each in self.report["commands"] if each["status"]]
        self.assertEqual(refused, self.estate.read("refused").decode().splitlines())
        self.assertEqual(self.report["refused"], 3)
        for command in self.report["commands"]:
            self.assertEqual(bool(command["status"]), "refusal" in command)

    def test_control_plane_changes_and_estimated_duration(self):
        made = [(change["what"], change["name"]) for command in self.report["commands"]
                for change in command["changes"] if "hsms" not in change]
        self.assertEqual([what for what, _ in made],
                         ["CreateHsm", "DeleteHsm", "CreateCluster", "CreateHsm", "CreateHsm"])
        self.assertIn(("CreateCluster", self.green), made)
        # The estimate uses the delays of 'set lag realistic': three CreateHsm calls, one DeleteHsm, and one
        # CreateCluster.
        commands = sum(each["program"] == "cloudhsm-cli" and each["status"] != 2 or
                       each["line"].startswith("cloudhsmv2 describe-") for each in self.report["commands"])
        self.assertEqual(self.report["seconds"], 3 * 313 + 120 + 30 + commands)

    def test_resource_counts_before_and_after(self):
        rows = {(each["cluster-id"], each.get("username"), each["kind"]): (each["before"], each["after"])
                for each in self.report["differences"]}
        self.assertEqual(rows[lists.CLUSTER, "user2", "aes keys, 256 bits"], (KEYS // USERS, 0))
        self.assertEqual(rows[self.green, "user1", "aes keys, 256 bits"], (0, KEYS // USERS + 1))
        self.assertEqual(rows[self.green, None, "HSMs, hsm2m.medium"], (0, 2))
        self.assertNotIn((lists.CLUSTER, "user2", "crypto-user"), rows)

    def test_report_lists_only_the_guesses_that_were_used(self):
        self.assertEqual({each.get("refusal") or each["guess"] for each in self.report["guesses"]},
                         {GUESSES["NO_KEY_MATCHES"].text})

    def test_text_report_of_2000_commands_is_short(self):
        page = self.estate.run("localhsm", "report", "--output", "text", check=True).stdout
        self.assertLess(len(page.split("\nFailed commands\n")[1].splitlines()), 400)
        self.assertIn(f"{KEYS + 1} of {KEYS + 1} keys were migrated.", page)
        self.assertRegex(page, rf"cloudhsm-cli key delete +{KEYS + 2} +1 +{KEYS + 1}\n")
        self.assertNotIn(PASSWORD, page + self.estate.run("localhsm", "report", check=True).stdout)


class Page(html.parser.HTMLParser):
    """Collects the tag names in an HTML page, and the text of its <code> elements."""

    def __init__(self):
        super().__init__()
        self.tags, self.code, self.is_code = set(), [], False

    def handle_starttag(self, tag, attrs):
        self.tags.add(tag)
        if tag == "code":
            self.is_code = True
            self.code.append("")

    def handle_endtag(self, tag):
        self.is_code &= tag != "code"

    def handle_data(self, data):
        if self.is_code:
            self.code[-1] += data


class Journal(LabTest):
    """Tests which commands the journal records, and that the report escapes user-supplied text."""

    def test_off_until_it_is_turned_on(self):
        estate = self.lab.estate("hsm2m")
        self.assertRefused(estate.run("localhsm", "report"), re.compile("There is no journal"))
        estate.lab_command("set", "journal", "on")
        estate.lab_command("set", "journal", "off")
        estate.ask("user", "list", as_user=ADMIN)
        self.assertEqual([each["line"] for each in estate.lab_command("report").data["commands"]], ["set journal on"])

    def test_labels_are_escaped_in_every_output_format(self):
        estate = self.lab.estate("hsm2m")
        estate.lab_command("set", "journal", "on")
        labels = ["<script>alert(1)</script>", "a\nb\u202egnp.exe", "=HYPERLINK(1)", "``` x `` `", "| a | b |",
                  "$x$ @all [x](http://x) &amp; <b>", "![x](x)", "``", " "]
        for label in labels:
            estate.ask("key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "32", as_user=ALICE)
        report = estate.lab_command("report").data
        self.assertEqual([change["label"] for command in report["commands"] for change in command["changes"]], labels)

        text, markdown, page = (estate.run("localhsm", "report", "--all", "--output", form, check=True).stdout
                                for form in ("text", "markdown", "html"))
        shown = [label.replace("\n", "\\n").replace("\u202e", "\\u{202e}") for label in labels]
        for label in shown:
            self.assertIn(f" {label} in cluster-", text)
        # Labels must appear only inside Markdown code spans. A span ends at the next backtick run of equal length.
        spans = re.compile(r"(?<!`)(`+)(?!`)(.*?)(?<!`)\1(?!`)")
        outside = spans.sub("", markdown)
        for sign in "<`$@[&=":
            self.assertNotIn(sign, outside)
        inside = [span[2].removeprefix(" ").removesuffix(" ") if "`" in span[2] else span[2]
                  for span in spans.finditer(markdown)]
        self.assertLessEqual({label for label in shown if label.strip()}, set(inside))

        reader = Page()
        reader.feed(page)
        self.assertLessEqual(reader.tags, {"html", "head", "meta", "style", "title", "body", "h1", "h2", "p", "ul",
                                           "li", "code", "div", "table", "thead", "tbody", "tr", "th", "td", "strong",
                                           "dl", "dt", "dd", "hr", "details", "summary", "span"})
        self.assertLessEqual(set(shown), set(reader.code))

    def test_session_opened_before_the_journal_is_recorded(self):
        """The journal also records a session that was already open when the journal was turned on."""
        estate = self.lab.estate("hsm2m")
        with lab.LiveSession(estate) as session:
            session.ask(lab.LOGIN_ALICE)
            estate.lab_command("set", "journal", "on")
            session.ask("key generate-symmetric aes --label x --key-length-bytes 32")
            session.end()
        command, = (each for each in estate.lab_command("report").data["commands"] if each["line"].startswith("key"))
        self.assertEqual([(each["what"], each["label"], each["hsms"]) for each in command["changes"]],
                         [("key generated", "x", 2)])


if __name__ == "__main__":
    lab.main()
