#!/usr/bin/env python3
"""Tests that errors still show their reason when a value is very long, show empty values, and state exceeded limits."""

import json

import lab
from lab import ADMIN, ALICE, PASSWORD

VALUES = "x" * 300, "x" * 2000, "\u00e4" * 1001, "x" * 100000
LONGER = "failed to satisfy constraint: Member must have length less than or equal to"


class LongValueTest(lab.LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = cls.lab.estate("sdk3")

    def assertSays(self, result, *parts):
        said = result.stdout + result.stderr
        self.assertNotEqual(result.status, 0)
        self.assertNotIn("\ufffd", said)
        for part in parts:
            self.assertIn(part, said)

    def kms(self, *words, **more):
        return self.estate.run("localhsm", "kms", *words, **more)

    def test_each_violation_keeps_its_reason(self):
        for value in VALUES:
            tags = self.estate.write("tags.json", json.dumps([{"TagKey": value, "TagValue": value}]))
            self.assertSays(self.kms("create-key", "--tags", "file://" + tags), "2 validation errors detected",
                            f"' at 'tags.1.member.tagKey' {LONGER} 128; Value '",
                            f"' at 'tags.1.member.tagValue' {LONGER} 256\n")

    def test_each_client_side_validation_error_keeps_its_reason(self):
        for value in VALUES:
            path = self.estate.write("input.json", json.dumps({"Description": [value], value: 1, "Tags": value}))
            self.assertSays(self.kms("create-key", "--cli-input-json", "file://" + path), '", must be one of: Policy',
                            "'], type: <class 'list'>, valid types: <class 'str'>", "valid types: <class 'list'>")

    def test_value_that_fits_is_not_truncated(self):
        self.assertSays(self.kms("create-key", "--tags", f"TagKey={'x' * 700},TagValue=a"),
                        f"1 validation error detected: Value '{'x' * 700}' at 'tags.1.member.tagKey' {LONGER} 128\n")

    def test_first_of_many_violations_keep_their_reasons(self):
        self.assertSays(self.kms("create-key", "--tags", *[f"TagKey={'x' * 2000},TagValue=a"] * 40),
                        "40 validation errors", *(f"'tags.{n}.member.tagKey' {LONGER} 128;" for n in range(1, 7)))

    def test_errors_for_long_option_values_keep_their_reasons(self):
        for value in VALUES:
            self.assertSays(self.estate.cli("key", "list", "--filter", f"attr.class={value}", as_user=ALICE),
                            "': attr.class must be secret-key, public-key or private-key")
            self.assertSays(self.estate.run("localhsm", "apply", value), "the limit is 255 bytes for a name")
            self.assertSays(self.kms("list-keys", "--query", f"a a{value}"), "unexpected text in the query: a")

    def test_errors_for_long_values_in_files_keep_their_reasons(self):
        for value in VALUES:
            self.estate.write("estate.json", json.dumps({"kms": {"keys": [{"aliases": ["alias/" + value]}]}}))
            reason = f"' {LONGER} " if value.isascii() else "Member must satisfy regular expression pattern: ^"
            self.assertSays(self.estate.run("localhsm", "apply", "estate.json"), reason)
            self.estate.write("estate.json", json.dumps({value: 1}))
            self.assertSays(self.estate.run("localhsm", "apply", "estate.json"), ": unknown field")

    def test_empty_values(self):
        for said, *words in (("no group '' on", "localhsm", "set", "access", "--group"),
                             ("Invalid account ID ''. Specify", "localhsm", "set", "account-id", "--id"),
                             ("no cluster '' in", "configure-cli", "--cluster-id"),
                             ("no region ''. Use", "configure-cli", "--cluster-id", "a", "--region"),
                             ("'': No such", "cloudhsm-cli", "cluster", "mtls", "register-trust-anchor", "--path")):
            self.assertSays(self.estate.run(*words, "", env=ADMIN), said)

    def test_hint_states_limits_that_the_aws_error_omits(self):
        detail = {"LOCALHSM_ERROR_DETAIL": "1"}
        self.assertSays(self.kms("create-key", "--tags", *(f"TagKey={n},TagValue=a" for n in range(51)), env=detail),
                        "Too many tags", "at most 50 tags")
        line = f"singlecmd loginHSM -u CU -s alice -p {PASSWORD} genSymKey -t 31 -s 16 -l a -id {'x' * 129}"
        self.assertSays(self.estate.run("key_mgmt_util", *line.split(), env=detail), "at most 128 bytes")


if __name__ == "__main__":
    lab.main()
