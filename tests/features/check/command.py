#!/usr/bin/env python3
"""Tests that all output formats of 'localhsm check' agree, escape key labels, and honor the ignore file."""

import csv
import html.parser
import io
import os
import re
import time

import lab
import lists
from lists import CLUSTER, NEW_CLUSTER
from terminal import Terminal

RULE = "extractable-key"
FORMATS = ("text", "markdown", "html", "csv")
ODD_LABELS = ("<script>alert(1)</script>", "=cmd|' /C calc'!A0", "two\nlines", "\x1b[2Jclear", "a\u202eb",
              "[link](http://example.invalid) *bold* `code` @somebody", 'say "x", y')


def reference(number):
    return f"0x{0x40000 + number:016x}"


class Page(html.parser.HTMLParser):
    def __init__(self, source):
        super().__init__()
        self.tags, self.text = set(), ""
        self.feed(source)

    def handle_starttag(self, tag, attrs):
        self.tags.add(tag)

    def handle_data(self, data):
        self.text += data


class CommandTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("none")
        self.certificate = self.estate.shell("openssl req -x509 -newkey ed25519 -nodes -keyout /dev/null -days 3650 "
                                             "-subj /CN=cluster").stdout
        self.save(["orders", "old export", "bob's", "größe", "cluster-certificate",
                   *(f"tenant-{number}" for number in range(5))])

    def save(self, labels, cluster=CLUSTER):
        """Writes an inventory that has one admin, and one extractable key for each label."""
        users = [{**lists.user(name, role), "quorum": []}
                 for name, role in (("admin", "admin"), ("alice", "crypto-user"))]
        keys = [lists.key(reference(number), label) for number, label in enumerate(labels)]
        for key in keys:
            key["key-info"]["key-quorum-values"] = {"manage-key-quorum-value": 0, "use-key-quorum-value": 0}
        backup = {"BackupId": cluster.replace("cluster", "backup"), "ClusterId": cluster, "BackupState": "READY",
                  "CreateTimestamp": time.time()}
        lists.write(self.estate.path("lists", cluster), {
            **lists.collected(cluster, users, keys, HsmType="hsm2m.medium",
                              Certificates={"ClusterCertificate": self.certificate}),
            "backups.json": {"Backups": [backup]}, "key-stores.json": {"CustomKeyStores": []}})

    def check(self, *words, ignore=None):
        if ignore is not None:
            words += ("--ignore", self.estate.write("accepted", ignore))
        return self.estate.run("localhsm", "check", "--inventory", "lists", *words)

    def ignored(self, entries, *words):
        data = self.check(*words, ignore=entries).data
        self.assertEqual(data["unused-ignores"], [])
        return [(each["cluster-id"], each["label"], each["reason"]) for each in data["ignored"]]

    def rows(self, **more):
        return list(csv.DictReader(io.StringIO(self.check("--output", "csv", **more).stdout)))

    def on_terminal(self, *words, **env):
        command = [self.lab.program("localhsm"), "check", "--inventory", "lists", *words]
        with Terminal(command, self.estate.environment({"TERM": "xterm"}, env), self.estate.work) as terminal:
            terminal.wait()
            return terminal.raw.decode()

    def test_exit_status_depends_on_fail_on_in_every_format(self):
        for threshold, status in ("never", 0), ("critical", 0), ("warning", 1), ("advice", 1):
            for form in ("json", *FORMATS):
                self.assertEqual(self.check("--fail-on", threshold, "--output", form).status, status, (threshold, form))
        self.assertFalse(os.path.exists(self.estate.home) and os.path.exists(self.estate.database()))

    def test_ignored_findings_do_not_fail(self):
        findings = self.check().data["findings"]
        result = self.check("--fail-on", "advice",
                            ignore="".join(f'{each["rule"]} "{each["subject"]}" known\n' for each in findings))
        self.assertEqual((result.status, result.data["findings"], result.data["unused-ignores"]), (0, [], []))
        self.assertEqual(result.data["ignored"], [{**each, "reason": "known"} for each in findings])
        self.assertEqual(result.data["counts"], {"critical": 0, "warning": 0, "advice": 0, "ignored": len(findings)})

    def test_text_groups_keys_and_ends_with_the_result(self):
        text, verdict = self.check("--output", "text").stdout, self.check().data["verdict"]
        self.assertLess(text.index("(one-admin, 1 finding)"), text.index(f"({RULE}, 10 findings)"))
        self.assertIn("and 7 more", text)
        self.assertNotIn("tenant-", text)
        self.assertEqual([line for line in text.splitlines()[:-1] if len(line) > 80 and not re.match(
            r" +(\w+=\S+ )*(cloudhsm-cli|aws|localhsm) ", line)], [])
        self.assertEqual(text.splitlines()[-2:], ["", verdict])
        self.assertRegex(verdict, r"^Passed with 1 warning and \d+ advisory findings\.$")

    def test_a_pass_with_a_warning_is_not_green(self):
        self.assertIn("\x1b[33mPassed with 1 warning", self.on_terminal())
        self.assertRegex(self.check("--output", "html").stdout, r'"verdict warning">\s*<p><strong>Passed with 1 warn')

    def test_html_separates_problem_fix_and_command(self):
        finding, = (each for each in self.check().data["findings"] if each["rule"] == "one-admin")
        problem, fix, command = re.search(
            r"(?s)one-admin.*?<dt>Problem</dt><dd>(.*?)</dd>\s*<dt>Fix</dt><dd>(.*?)</dd>\s*"
            r"<dt>Command</dt><dd><code>(.*?)</code>", self.check("--output", "html").stdout).groups()
        self.assertEqual((f"{problem} {fix}", re.sub("</?span>", "", command)),
                         (finding["message"], finding["command"]))

    def test_html_starts_with_a_summary_table(self):
        findings = self.check().data["findings"]
        page = self.check("--output", "html").stdout
        table = re.search(r'(?s)id="summary".*?<tbody>(.*?)</tbody>', page)
        rows = [[re.sub("<.*?>", "", cell) for cell in re.findall("<td>(.*?)</td>", row)]
                for row in table[1].strip().splitlines()]
        self.assertEqual([(row[0], row[2]) for row in rows],
                         list(dict.fromkeys((each["severity"], each["rule"]) for each in findings)))
        self.assertLess(table.end(), page.index("<h2>"))

    def test_color_is_used_only_on_a_terminal(self):
        self.assertIn("\x1b[33mwarning\x1b[m", self.on_terminal())
        self.assertNotIn("\x1b[33m", self.on_terminal(NO_COLOR="1"))
        self.assertNotIn("\x1b", self.check("--output", "text").stdout)

    def test_reports_list_resources_ignored_findings_and_skipped_rules(self):
        entries = f"{RULE} orders exported on purpose\nlocked-user carol has left\n"
        data = self.check(ignore=entries).data
        for form in FORMATS:
            text = self.check("--output", form, ignore=entries).stdout
            wanted = ["exported on purpose", "carol", "inconsistent-password"]
            for words in wanted + ([each["subject"] for each in data["findings"]] if form != "text" else []):
                self.assertIn(words, " ".join(text.split()), form)
        kinds = [row["kind"] for row in self.rows(ignore=entries)]
        self.assertEqual(kinds, ["finding"] * len(data["findings"]) + ["ignored"] +
                         ["not-checked"] * len(data["not-checked"]) + ["limit"] * len(data["limits"]) +
                         ["stale-ignore"])

    def test_labels_are_escaped_in_every_format(self):
        # Use each label twice to trigger the duplicate-label rule, whose message quotes the label.
        self.save(ODD_LABELS * 2)
        self.assertEqual([each["label"] for each in self.check().data["findings"] if each["rule"] == RULE],
                         list(ODD_LABELS * 2))
        self.assertEqual([row["label"] for row in self.rows() if row["rule"] == RULE],
                         ["'" + label if label[0] == "=" else label for label in ODD_LABELS * 2])
        entries = f"{RULE} {reference(0)} <b>\x1b[2J *so* [x](y)\nlocked-user <i> <u>\n"
        text, markdown, source = (self.check("--output", form, ignore=entries).stdout for form in FORMATS[:3])
        for shown in text, markdown, source, self.on_terminal("--output", "csv"):
            self.assertNotRegex(shown, "\x1b\\[2J|\u202e|two\r?\nlines")
        page = Page(source)
        self.assertEqual(page.tags & {"script", "a", "b", "i", "u"}, set())
        self.assertIn(ODD_LABELS[0], page.text)
        prose = re.sub(r"(?<!`)(`+)(?!`).*?(?<!`)\1(?!`)|</?(details|summary)>|(?m:^> \*\*.*)", "", markdown)
        self.assertNotRegex(prose, r"[<*\[`@]|http:")

    def test_ignore_entry_matches_a_key_by_label_or_reference(self):
        for subject, label in (("orders", "orders"), (reference(0), "orders"), ("0X40000", "orders"),
                               ("262144", "orders"), (f'"{reference(0)} (orders)"', "orders"), ("bob's", "bob's"),
                               ("'old export'", "old export"), (f'{CLUSTER}/"old export"', "old export"),
                               (f'"{CLUSTER}/old export"', "old export"), ("cluster-certificate",) * 2):
            with self.subTest(subject=subject):
                self.assertEqual(self.ignored(f"{RULE} {subject} it's fine"), [(CLUSTER, label, "it's fine")])

    def test_most_specific_ignore_entry_supplies_the_reason(self):
        reasons = self.ignored(f"{RULE} orders one\n{RULE} * all\n{RULE} * all\n")
        self.assertEqual([reason for _, _, reason in reasons], ["one"] + ["all"] * 9)

    def test_ignore_entry_can_set_a_maximum_severity(self):
        for severity, count in (":advice", 0), (":warning", 1), (":critical", 1), ("", 1):
            data = self.check(ignore=f"one-admin{severity} * why").data
            self.assertEqual((len(data["ignored"]), data["unused-ignores"]), (count, []))

    def test_ignore_entry_can_be_limited_to_one_cluster(self):
        self.save(["orders"], NEW_CLUSTER)
        entry = f"{RULE} {NEW_CLUSTER}/orders why\n"
        self.assertEqual(self.ignored(entry), [(NEW_CLUSTER, "orders", "why")])
        self.assertEqual(self.ignored(entry + f"one-hsm {NEW_CLUSTER} why", "--cluster-id", CLUSTER), [])

    def test_unused_ignore_entries_are_reported_but_do_not_fail(self):
        result = self.check(ignore=f"{RULE} order part of a label\n\ninconsistent-password alice not in lists\n")
        self.assertEqual((result.status, result.data["ignored"]), (0, []))
        self.assertEqual(result.data["unused-ignores"], [
            {"rule": RULE, "subject": "order", "reason": "part of a label", "line": 1, "stale": True},
            {"rule": "inconsistent-password", "subject": "alice", "reason": "not in lists", "line": 3, "stale": False}])

    def test_ignore_file_encodings_and_line_endings(self):
        text = f"# accepted\n\n  {RULE}\tgröße\u00a0 # why not  \n"
        for encoding, newline in ("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("utf-8", "\r"):
            with self.subTest(encoding=encoding):
                self.assertEqual(self.ignored(text.replace("\n", newline).encode(encoding)),
                                 [(CLUSTER, "größe", "why not")])
        self.assertEqual(self.ignored(""), [])

    def test_invalid_ignore_entry_is_rejected_with_its_line_number(self):
        for entry, words in ((b"one-admn * why", "Did you mean 'one-admin'"), (b"xyzzy * why", "man localhsm-check"),
                             (b"one-admin:bad * why", "Unknown severity 'bad'"),
                             (b"one-admin", "missing a resource name"), (b"one-admin * ", "missing your reason"),
                             (b"one-admin 'a b why", "missing its closing quote"),
                             (b"one-admin 'a b'why", "Add a space"), (b"one-admin \xe4 why", "not valid UTF-8")):
            with self.subTest(entry=entry):
                self.assertRefused(self.check(ignore=b"# first\r\n\r\n" + entry), re.compile(", line 3: .*" + words))
        self.assertRefused(self.check(ignore=b"one-admin * a\0b"), re.compile(", line 1: .* Save the file as UTF-8"))
        for encoding in "utf-16-be", "utf-32":
            self.assertRefused(self.check(ignore="one-admin * why".encode(encoding)), re.compile("as UTF-8"))

    def test_ignore_entry_can_name_a_damaged_file_in_the_directory_of_a_cluster(self):
        self.save(["orders"], NEW_CLUSTER)
        self.estate.write(f"lists/{NEW_CLUSTER}/notes", "")
        finding, = (each for each in self.check().data["findings"] if each["severity"] == "critical")
        self.assertEqual(finding["subject"], f"{NEW_CLUSTER}/notes")
        self.assertEqual(self.check(ignore=f"damaged-list {finding['subject']} known").status, 0)

    def test_the_old_name_of_the_inventory_option_is_refused(self):
        for command in "check", "plan", "verify":
            result = self.estate.run("localhsm", command, "--lists", "lists")
            self.assertEqual(result.status, 2)
            self.assertRegex(result.stderr, "tip: .*--inventory")

    def test_check_does_not_pass_without_clusters(self):
        self.assertEqual(self.estate.run("localhsm", "check").status, 1)
        self.assertFalse(os.path.exists(self.estate.database()))
        self.estate.lab_command("set", "password-cost", "fast")
        result = self.estate.run("localhsm", "check")
        self.assertEqual((result.status, result.data["passed"], result.data["verdict"]),
                         (1, False, "Nothing was checked, because there are no clusters."))
        result = self.estate.run("localhsm", "check", "--fail-on", "never")
        self.assertEqual((result.status, result.data["passed"]), (0, False))

    def test_check_is_not_recorded_in_the_journal(self):
        estate = self.lab.estate("rehearsed")
        before = estate.lab_command("report", "--output", "json").data["commands"]
        estate.lab_command("check")
        self.assertEqual(estate.lab_command("report", "--output", "json").data["commands"], before)


if __name__ == "__main__":
    lab.main()
