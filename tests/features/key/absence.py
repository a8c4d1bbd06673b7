#!/usr/bin/env python3
"""Tests that when cloudhsm-cli can't find a key, it returns AWS's error, and the hint and the log explain why."""

import sys

import lab
from lab import ALICE, BOB, LOGIN_ALICE, LabTest

NO_MATCH = "Key selection criteria matched 0 keys. Refine selection criteria to select a single key."
DETAIL = {"LOCALHSM_ERROR_DETAIL": "1"}
AES = "key generate-symmetric aes --key-length-bytes 16 --label"
UNSHARED = "(hidden) belongs to bob, and is not shared with alice"


class AbsenceTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.reference = self.estate.ask(*AES.split(), "hidden", as_user=BOB)["key"]["key-reference"]

    def hint(self, line, text=NO_MATCH):
        answer = self.estate.cli(*line.split(), as_user={**ALICE, **DETAIL}).answer
        self.assertTrue(answer["data"].startswith(text), answer)
        return answer["error"]["hint"]

    def hsms(self):
        return [hsm["HsmId"] for hsm in self.estate.lab_command("cloudhsmv2", "describe-clusters").answer[
            "Clusters"][0]["Hsms"]]

    def test_hint_names_the_owner_of_an_unshared_key(self):
        for line in ("key delete --filter attr.label=hidden",
                     f"key set-attribute --filter key-reference={self.reference} --name wrap --value true",
                     "key generate-file --encoding pem --path out --filter attr.label=hidden attr.key-length-bytes=16",
                     "key wrap aes-zero-pad --payload-filter attr.label=hidden --wrapping-filter attr.label=hidden"):
            self.assertIn(f"Key {self.reference} {UNSHARED}", self.hint(line), line)

    def test_no_cause_is_reported_if_no_key_matches(self):
        for words in "attr.label=nowhere", "attr.label=hidden attr.key-length-bytes=32":
            self.assertNotIn("belongs to", self.hint(f"key delete --filter {words}"))
        self.assertNotIn("No key was found", self.estate.log())

    def test_key_list_logs_the_cause_once(self):
        search = "key list --filter attr.label=hidden"
        answers = self.estate.session(LOGIN_ALICE, search, search, f"{AES} more", search).answers
        self.assertEqual(answers[1]["data"], {"matched_keys": [], "total_key_count": 0, "returned_key_count": 0})
        self.assertEqual(self.estate.log().count(UNSHARED), 1)

    def test_key_list_shows_a_hint_on_a_terminal(self):
        shown = self.estate.run(sys.executable, "-c", "import pty, sys; pty.spawn(sys.argv[1:])", "cloudhsm-cli",
                                "key", "list", "--filter", "attr.label=hidden", env=ALICE).stdout
        self.assertIn(UNSHARED, " ".join(shown.split()))

    def test_key_mgmt_util_shows_a_hint_on_a_terminal(self):
        estate = self.lab.estate("sdk3")
        reference = estate.ask(*AES.split(), "hidden", as_user=BOB)["key"]["key-reference"]
        for line in "findKey -l hidden", f"getKeyInfo -k {int(reference, 16)}":
            shown = estate.run(sys.executable, "-c", "import pty, sys; pty.spawn(sys.argv[1:])", "key_mgmt_util",
                               *f"singlecmd loginHSM -u CU -s alice -p {lab.PASSWORD} {line}".split()).stdout
            self.assertIn(UNSHARED, " ".join(shown.split()), line)

    def test_hint_names_the_cluster_that_has_the_key(self):
        source = self.estate.clusters["source"]
        self.estate.up("destination")
        other = self.estate.clusters["destination"]
        self.estate.make_users("alice", cluster=other)
        self.assertIn(f"is in another cluster, {source}, where it belongs to bob. This connection is to {other}.",
                      self.hint(f"key delete --filter attr.label=hidden --cluster-id {other}"))

    def test_hint_names_the_unreachable_hsm_that_has_the_key(self):
        first, second = self.hsms()
        self.estate.lab_command("set", "lag", "realistic")
        self.estate.lab_command("fault", "set", "--hsm-id", second, "--kind", "lost-write")
        self.estate.ask(*AES.split(), "alone", as_user=ALICE)
        self.estate.lab_command("fault", "clear")
        self.estate.lab_command("fault", "set", "--hsm-id", first, "--kind", "unreachable")
        self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
        self.assertIn(f"(alone) is on too few HSMs. It exists on {first}, but the client cannot reach that HSM",
                      self.hint("key delete --filter attr.label=alone"))

    def test_hint_names_the_only_hsm_that_has_the_key(self):
        first, second = self.hsms()
        self.estate.lab_command("fault", "set", "--hsm-id", second, "--kind", "lost-write")
        self.estate.ask(*AES.split(), "alone", as_user=ALICE)
        self.assertIn(f"only on {first}", self.hint("key delete --filter attr.label=alone", "Cannot perform"))


if __name__ == "__main__":
    lab.main()
