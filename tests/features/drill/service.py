#!/usr/bin/env python3
"""Drills a small service with 'localhsm drill --request', and checks the report in every format."""

import re
from xml.etree import ElementTree

import lab
from service_case import LOGIN_GUESS, ServiceCase


class ServiceTest(ServiceCase):
    def test_service_that_reconnects_passes_every_scenario(self):
        result = self.run_service("", "--requests", "11", "--output", "text", "--save", "drill.html", "--save",
                                  "drill.xml", "--save", "drill.md")
        self.assertEqual(0, result.status, result)
        self.assertLessEqual(len(result.stdout.splitlines()), 30)
        lines = dict(re.findall(r"^([a-z-]+)  +([.x\[\]R~]+) ", result.stdout, re.M))
        self.assertEqual(["load", "throttle", "outage", "idle-outage", "start-in-outage", "replace", "password"],
                         list(lines))
        self.assertLessEqual(set(lines), set(re.findall(r"(?m)^drill: Finished the scenario '(.*?)'", result.stderr)))
        self.assertEqual("." * 11, lines["load"])
        self.assertEqual("....[xxx]" + "." * 11, lines["throttle"])
        self.assertEqual("....[xxxxxxxx]" + "." * 11, lines["outage"])
        self.assertEqual("....[]x" + "." * 11, lines["idle-outage"])
        self.assertEqual("....[Rxxxx]" + "." * 11, lines["start-in-outage"])
        self.assertIn("No user was locked out", result.stdout)

        tests = [case.get("name") for case in ElementTree.parse(self.estate.path("drill.xml")).iter("testcase")]
        self.assertLessEqual({*lines, "outage+" + LOGIN_GUESS}, set(tests))
        self.assertEqual(len(tests), self.estate.read("drill.html").count(b'<svg class="plot"'))
        self.assertIn(b"| throttle | `....[xxx]...........` | Back at once; 3 of 18 failed |",
                      self.estate.read("drill.md"))

    def test_service_that_creates_its_session_key_once_fails_under_both_behaviors(self):
        trials = self.scenarios("one-key", "--only", "idle-outage", "--recover-within", "1s", status=1)
        self.assertEqual(dict.fromkeys(["idle-outage", "idle-outage+" + LOGIN_GUESS], ("stuck", "no-recovery")),
                         {name: (trial["verdict"], trial["reason"]) for name, trial in trials.items()})
        self.assertEqual(["no-recovery"], self.causes())
        self.assertIn("create your session keys again", self.report["findings"][0]["advice"])
        self.assertIn("CKR_KEY_HANDLE_INVALID", trials["idle-outage"]["errors"])

    def test_service_that_retries_a_rejected_pin_fails(self):
        result = self.run_service("retries-pin", "--only", "password", "--output", "text")
        self.assertEqual(1, result.status, result)
        self.assertRegex(" ".join(result.stdout.split()),
                         r"alice was locked out \(problem 1\).*Don't retry.*the service locked its user out in 1 of 1 ")

    def test_only_option_shows_the_last_lines_of_the_log(self):
        result = self.run_service("verbose", "--only", "load", "--output", "text")
        self.assertEqual(8, result.stdout.count("| Received request"), result)

    def test_request_that_uses_the_hsm_only_by_itself_is_an_error(self):
        result = self.run_service("", "--fail-on", "never", "--requests", "2", request=(
            "test -S socket && "
            "cloudhsm-cli key wrap aes-pkcs5-pad --payload-filter attr.label=data --wrapping-filter attr.label=kek"))
        self.assertEqual(1, result.status, result)
        self.assertIn("never reached an HSM", result.data)
        self.assertRegex(result.stderr, r"(?s)The service printed.*The request printed.*wrapped_key_data")


if __name__ == "__main__":
    lab.main()
