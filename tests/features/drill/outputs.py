#!/usr/bin/env python3
"""Tests which files 'localhsm drill' requires of a command that reports success."""

import pathlib
import shutil
import tempfile

import lab
from drill_case import PRELUDE, DrillCase
from namespaces import WITH_MOUNTS, WITHOUT_MOUNTS, one_of

LOST_ANSWER = "key-generate:1:lost-answer"
OLD_EXPORT = "-----BEGIN PUBLIC KEY-----\nlast year\n-----END PUBLIC KEY-----\n"
FUNCTIONS = """set -e
lacks() { [ "$(keys "$1")" = '[]' ]; }
pair() { alice key generate-asymmetric-pair ec --curve secp256r1 --public-label web --private-label web-private; }
pem() { alice key generate-file --encoding pem --filter attr.label=web --path "$1"; }
wrap() {
    alice key wrap cloudhsm-aes-gcm --tag-length-bits 128 --payload-filter "attr.label=$1" \\
        --wrapping-filter attr.label=kek --path "$2"
}
"""


class OutputTest(DrillCase):
    def report(self, script, trial=LOST_ANSWER, *options, machine=()):
        self.estate.write("script.sh", PRELUDE + FUNCTIONS + script)
        result = self.estate.run(*machine, "localhsm", "drill", "--only", trial, *options, "--", "bash", "script.sh",
                                 env={"HOME": self.estate.dir}, timeout=280)
        self.assertEqual(result.answer["error_code"], 0, result)
        return result.data

    def differences(self, *arguments, **more):
        data = self.report(*arguments, **more)
        found = [f"{each['subject']} {each['detail']}" for each in data["trials"][0]["differences"]]
        self.assertEqual(data["passed"], not found, data)
        return found

    def test_earlier_export_does_not_hide_a_missing_one(self):
        outside = pathlib.Path(tempfile.mkdtemp(dir=self.estate.dir), "web.pem")
        self.addCleanup(shutil.rmtree, outside.parent)
        outside.write_text(OLD_EXPORT)
        self.estate.write("data.bin", "last year's wrapped key")
        script = f"lacks web || exit 0; pair; pem ~/{outside.parent.name}/web.pem; wrap web-private data.bin"
        for machine in one_of(self, WITH_MOUNTS, WITHOUT_MOUNTS):
            self.assertCountEqual(self.differences(script, machine=machine),
                                  [f'the output file "{name}" is still the earlier export'
                                   for name in (outside, "data.bin")])

    def test_earlier_export_does_not_hide_that_of_an_imported_key(self):
        self.estate.write("web.pem", OLD_EXPORT)
        script = """lacks web || exit 0
            openssl ecparam -name prime256v1 -genkey | openssl pkey -pubout -out "$TMPDIR/new"
            alice key import pem --path "$TMPDIR/new" --label web --key-type-class ec-public; pem web.pem"""
        self.assertEqual(self.differences(script, "key-import:1:lost-answer"),
                         ['the output file "web.pem" is still the earlier export'])

    def test_correct_rerun_replaces_an_earlier_export(self):
        self.estate.write("web.pem", OLD_EXPORT)
        self.assertEqual(self.differences("! lacks web || pair; pem web.pem"), [])

    def test_correct_rerun_keeps_a_state_file_and_the_export_of_an_existing_key(self):
        self.estate.shell(PRELUDE + FUNCTIONS + "pair")
        self.estate.write("web.pem", OLD_EXPORT)
        self.estate.write("created", "last year\n")
        self.assertEqual(self.differences("lacks new || exit 0; aes new; pem web.pem; date +%N >created"), [])

    def test_correct_job_keeps_its_last_backup_of_an_unchanged_key(self):
        self.estate.write("data.bin", "yesterday's wrapped key")
        self.assertEqual(self.differences("! wrap data new || mv new data.bin", "key-wrap:1:throttled",
                                          "--allow-failed-requests"), [])

    def test_export_with_a_varying_name_is_optional(self):
        script = "if lacks web; then pair; pem web-$$.pem; fi; pem web.pem"
        self.assertEqual(self.differences(script), [])

    def test_limits_name_an_export_with_a_varying_name(self):
        limit, = self.report("! lacks web || pair; pem web-$$.pem; pem fixed.pem; date >state-$$")["limits"]
        self.assertRegex(limit["reason"], r"names differ from run to run: web-\d+\.pem\. ")

    def test_log_is_no_output_file(self):
        self.assertEqual(self.differences("lacks new || exit 0; aes new; echo created | tee job.log >result.txt"),
                         ['the output file "result.txt" is missing'])


if __name__ == "__main__":
    lab.main()
