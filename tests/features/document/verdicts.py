#!/usr/bin/env python3
"""Tests that each tool reports the same result in its exit status, its JSON output, and its JUnit XML output."""

import csv
import json
import os
import re
from xml.etree import ElementTree

import lab
from lab import ALICE, LabTest

MARKUP = "]]></failure><x a=\"&amp;'\">"
LABEL = MARKUP + "\x1b[2J\n\t\uffff\ufffe\u202e\u00fc"
SHOWN = MARKUP + r"\u{1b}[2J\n\t\u{ffff}\u{fffe}\u{202e}" + "\u00fc"
VERIFY = ("--plan", "runbook/plan.json", "--inventory", "runbook/lists-real")
TAGS = {"testsuites", "testsuite", "testcase", "failure", "skipped", "system-out"}


def undated(text):
    """Removes the numbers from a report, because its times differ from one run to the next."""
    return re.sub(r"\d+", "", text)


class VerdictTest(LabTest):
    def verdict(self, estate, *words, **more):
        result = estate.run("localhsm", *words, **more)
        self.assertIs(result.data["passed"], result.status == 0, str(result))
        self.assertRegex(result.data["summary"], r"\A[^\n]+\Z")
        self.assertNotIn(". ", result.data["summary"])
        return result.data

    def junit(self, estate, tool, *words, **more):
        """Runs a tool with JUnit and JSON output. Returns {test name: (result tag, text)} and the JSON data."""
        data = self.verdict(estate, tool, "--save", "junit.xml", *words, **more)
        root = ElementTree.parse(estate.path("junit.xml")).getroot()
        self.assertLessEqual({element.tag for element in root.iter()}, TAGS)
        for group in root, *root:
            self.assertEqual(int(group.get("tests")), len(group.findall(".//testcase")))
            self.assertEqual(int(group.get("failures")), len(group.findall(".//failure")))
        for suite in root:
            self.assertEqual(int(suite.get("skipped")), len(suite.findall(".//skipped")))
        self.assertEqual(root.get("failures") == "0", data["passed"])
        tests = {test.get("name"): (test[0].tag if len(test) else "", "".join(test.itertext()))
                 for test in root.iter("testcase")}
        self.assertEqual(len(tests), int(root.get("tests")), "two tests have one name")
        return tests, data

    @staticmethod
    def having(tests, tag):
        return {name for name, (result, _) in tests.items() if result == tag}

    def test_check(self):
        estate = self.lab.estate("hsm2m")
        estate.ask("key", "generate-symmetric", "aes", "--label", LABEL, "--key-length-bytes", "16", as_user=ALICE)
        tests, data = self.junit(estate, "check", "--fail-on", "advice")
        self.assertEqual(self.having(tests, "failure"), {finding["rule"] for finding in data["findings"]})
        self.assertIn(SHOWN, tests["extractable-key"][1])
        estate.write("accepted", "one-admin * We are few\n")
        tests, _ = self.junit(estate, "check", "--fail-on", "warning", "--ignore", "accepted")
        self.assertEqual((tests["one-admin"][0], tests["extractable-key"][0]), ("skipped", "system-out"))
        self.assertIn("We are few", tests["one-admin"][1])

    def test_check_with_an_inventory_and_without_clusters(self):
        estate = self.lab.estate("listed")
        tests, data = self.junit(estate, "check", "--inventory", "lists", "--fail-on", "never")
        self.assertEqual(self.having(tests, "skipped") & {row.get("rule") for row in data["not-checked"]},
                         {row["rule"] for row in data["not-checked"] if "rule" in row})
        tests, _ = self.junit(estate, "check")
        self.assertEqual(self.having(tests, "failure"), {"verdict"})

    def test_check_skips_only_the_rules_that_lack_their_input(self):
        estate = self.lab.estate("hsm2m")
        self.assertEqual(self.having(self.junit(estate, "check")[0], "skipped"), set())
        rules = {"one-zone", "admins-locked", "duplicate-label"}
        estate.shell("mkdir saved; localhsm cloudhsmv2 describe-clusters >saved/clusters.json")
        tests, _ = self.junit(estate, "check", "--inventory", "saved")
        self.assertEqual(self.having(tests, "skipped") & rules, {"admins-locked", "duplicate-label"})
        estate.shell("cloudhsm-cli user list >saved/users.json")
        tests, _ = self.junit(estate, "check", "--inventory", "saved")
        self.assertEqual(self.having(tests, "skipped") & rules, {"duplicate-label"})

    def test_check_names_a_cluster_in_the_same_way_in_every_temporary_estate(self):
        estate = self.lab.estate("hsm2m")
        result = estate.run("localhsm", "run", "--fresh", "--", "sh", "-c",
                            "{ localhsm up --name blue && localhsm up; } >/dev/null && localhsm check --output junit",
                            env={"LOCALHSM_ADMIN_PASSWORD": lab.PASSWORD})
        self.assertEqual([suite.get("name") for suite in ElementTree.fromstring(result.stdout)][:2],
                         ["localhsm.check.blue", "localhsm.check.cluster 2"])

    def test_error_deletes_the_report_of_an_earlier_run(self):
        estate = self.lab.estate("hsm2m")
        os.symlink("target.xml", estate.path("link.xml"))
        for words in (("check", "missing"), ("doctor", "--unknown"), ("verify", *VERIFY), ("drill", "--", "false"),
                      ("drill", "--timeout", "soon", "--", "true"), ("check", "--save", "unknown.txt")):
            with self.subTest(words=words):
                estate.write("target.xml", "<testsuites/>")
                self.assertNotEqual(estate.run("localhsm", words[0], "--save", "link.xml", *words[1:]).status, 0)
                self.assertFalse(os.path.exists(estate.path("target.xml")))
        estate.run("localhsm", "check", "--save", "link.xml")
        self.assertIn(b"<testcase", estate.read("target.xml"))

    def test_report_can_be_saved_through_a_link_to_standard_output(self):
        estate = self.lab.estate("hsm2m")
        os.symlink("/dev/stdout", estate.path("link.xml"))
        estate.write("log", "earlier\n")
        estate.run("sh", "-c", "localhsm check --save link.xml >>log")
        self.assertRegex(estate.read("log"), b"(?s)^earlier\n.*<testcase")

    def test_doctor(self):
        estate = self.lab.estate("hsm2m")
        tests, data = self.junit(estate, "doctor")
        self.assertEqual((len(tests), data["passed"]), (len(data["checks"]), True))
        tests, data = self.junit(estate, "doctor", env={"LOCALHSM_HOME": estate.path("<a>\udcff\x01")})
        self.assertFalse(data["passed"])
        self.assertIn("<a>\ufffd\\u{1}", "".join(text for _, text in tests.values()))

    def test_verify(self):
        estate = self.lab.estate("migrated")
        tests, data = self.junit(estate, "verify", *VERIFY)
        self.assertTrue(data["passed"])
        self.assertEqual((tests["orders"][0], tests["mac"][0]), ("system-out", "skipped"))
        self.assertIn("0x0000000000040005", tests["orders"][1])
        self.assertIn("alice (crypto-user)", tests)
        plan = json.loads(estate.read("runbook/plan.json"))
        plan["keys"] += [{"key-reference": f"0x000000000004000{number}", "label": label, "owner": "alice",
                          "route": route}
                         for number, label, route in ((7, LABEL, "restore"), (8, "old", "rotate"),
                                                      (9, LABEL, "restore"))]
        estate.write("runbook/plan.json", json.dumps(plan))
        tests, _ = self.junit(estate, "verify", *VERIFY)
        self.assertEqual([tests[name][0] for name in (SHOWN, "old", f"{SHOWN} (2)")], ["failure", "skipped", "failure"])

    def test_drill(self):
        estate = self.lab.estate("listed")
        script = ("--", "sh", "-c", r"localhsm kms create-key && printf '<b>\377\033'", "<\udcff>")
        tests, data = self.junit(estate, "drill", "--timeout", "2m", *script)
        self.assertTrue(all(float(element.get("time")) > 0
                            for element in ElementTree.parse(estate.path("junit.xml")).iter() if element.get("time")))
        silent = {trial["trial"] for trial in data["trials"] if trial["verdict"] == "silent"}
        self.assertEqual((set(tests), self.having(tests, "failure")),
                         ({trial["trial"] for trial in data["trials"]}, silent))
        self.assertRegex(data["summary"], rf"^Drill failed: .* in {len(silent)} of {len(tests)} trials")
        self.assertIn("localhsm drill --timeout 2m --only " + min(silent), tests[min(silent)][1])
        data = self.verdict(estate, "drill", "--fail-on", "never", "--only", min(silent), *script)
        self.assertEqual((data["passed"], data["counts"]["silent"]), (True, 1))

    def test_saved_files_have_the_formats_that_output_prints(self):
        estate = self.lab.estate("saved")
        estate.lab_command("set", "journal", "on")
        formats = {"html": "html", "md": "markdown", "csv": "csv", "xml": "junit"}
        for words, extensions in ((("report",), "html md"), (("check",), "html md csv xml"), (("doctor",), "xml"),
                                  (("plan", "--to", "kms"), "html md csv"), (("status",), "html"),
                                  (("compare", "--source-snapshot", "lab.snapshot"), "html md")):
            with self.subTest(command=words[0]):
                saves = [word for extension in extensions.split() for word in ("--save", f"a.{extension}")]
                both = estate.run("localhsm", *words, "--output", "text", *saves)
                alone = estate.run("localhsm", *words, "--output", "text")
                self.assertEqual((both.status, undated(both.stdout)), (alone.status, undated(alone.stdout)))
                for extension in extensions.split():
                    printed = estate.run("localhsm", *words, "--output", formats[extension]).stdout
                    self.assertEqual(undated(estate.read(f"a.{extension}").decode()).splitlines(),
                                     undated(printed).splitlines())

    def test_formula_after_spaces_gets_an_apostrophe_in_csv(self):
        estate = self.lab.estate("hsm2m")
        cells = {" =1+1": "' =1+1", "  @a": "'  @a", "\tb": "'\tb", " plain": " plain", "a =1": "a =1"}
        for label in cells:
            estate.ask("key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "16", as_user=ALICE)
        for words in ("check",), ("plan", "--to", "kms"):
            rows = csv.DictReader(estate.run("localhsm", *words, "--output", "csv").stdout.splitlines())
            self.assertEqual({row["label"] for row in rows} - {""}, set(cells.values()), words)

    def test_a_file_that_cannot_be_saved(self):
        estate = self.lab.estate("hsm2m")
        for name, status in ("a.json", 2), ("a.csv", 2), ("missing/a.xml", 1):
            result = estate.run("localhsm", "drill", "--output", "text", "--save", name, "--", "false")
            self.assertEqual((result.status, result.stdout), (status, ""))
            self.assertIn(name, result.stderr)
        os.symlink("/dev/full", estate.path("full.xml"))
        result = estate.run("localhsm", "check", "--fail-on", "never", "--save", "full.xml")
        self.assertEqual((result.status, result.data["passed"]), (1, True))
        self.assertIn("full.xml", result.stderr)

    def test_compare_and_plan(self):
        estate = self.lab.estate("saved")
        compare = ("compare", "--source-snapshot", "lab.snapshot")
        self.assertEqual(self.verdict(estate, *compare)["summary"], "The clusters match.")
        estate.ask("key", "generate-symmetric", "aes", "--label", LABEL, "--key-length-bytes", "16",
                   "--attributes", "extractable=false", as_user=ALICE)
        self.assertEqual(self.verdict(estate, *compare)["summary"], "The clusters have 1 difference.")
        self.assertEqual(estate.run("localhsm", *compare).status, 1)
        self.assertRegex(estate.lab_verdict(*compare, "--output", "text").stdout,
                         r"\nKey 0x\w+ \(" + re.escape(MARKUP))
        self.assertTrue(self.verdict(estate, "plan", "--to", "cluster", "--region", "eu-west-1", "--check")["passed"])
        self.assertEqual(self.verdict(estate, "plan", "--to", "kms", "--check")["summary"],
                         "0 of 1 key can be migrated; 1 key can't be migrated; "
                         "after the migration, 1 key will exist only on the source.")
        self.assertIs(estate.lab_command("plan", "--to", "kms").data["passed"], False)
        self.assertFalse(self.verdict(estate, "plan", "--to", "kms", "--filter", "attr.label=x", "--check")["passed"])


if __name__ == "__main__":
    lab.main()
