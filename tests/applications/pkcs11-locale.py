#!/usr/bin/env python3
"""Tests that the programs and the PKCS #11 library read names in the same way in a Turkish locale."""

import pathlib

import lab
from lab import ADMIN, PASSWORD
from run_case import LOAD, RunCase

# This small locale has only Turkish's case rules, so that the test doesn't need the system's locale sources.
CHARMAP = r"""<code_set_name> UTF-8
<mb_cur_min> 1
<mb_cur_max> 6
CHARMAP
<U0000>..<U007F> \x00
<U0130>..<U0131> \xc4\xb0
END CHARMAP
"""
CASES = [*((code, code - 32) for code in b"abcdefghjklmnopqrstuvwxyz"), (ord("i"), 0x130), (0x131, ord("I"))]
DEFINITION = f"""LC_CTYPE
upper <U0041>..<U005A>;<U0130>
lower <U0061>..<U007A>;<U0131>
toupper {";".join(f"(<U{lower:04X}>,<U{upper:04X}>)" for lower, upper in CASES)}
END LC_CTYPE
"""


class TurkishTest(RunCase):
    def setUp(self):
        super().setUp()
        work = pathlib.Path(self.estate.work)
        (work / "charmap").write_text(CHARMAP, encoding="ascii")
        (work / "definition").write_text(DEFINITION, encoding="ascii")
        # localedef exits with status 1, because the other categories are missing.
        done = self.estate.run("localedef", "--force", "-f", "./charmap", "-i", "./definition", "./tr_TEST")
        self.assertTrue((work / "tr_TEST" / "LC_CTYPE").exists(), done.stderr)
        self.turkish = {"LOCPATH": str(work), "LC_ALL": "", "LC_CTYPE": "tr_TEST"}

    def test_the_programs_ignore_the_locale(self):
        created = self.estate.run("cloudhsm-cli", "user", "create", "--username", "CI_user", "--role", "crypto-user",
                                  "--password", PASSWORD, env={**self.turkish, **ADMIN}, check=True)
        self.assertIn('"ci_user"', created.stdout)
        described = self.estate.run("localhsm", "kms", "describe-key", "--key-id", "alias/none", env=self.turkish)
        self.assertIn("NotFoundException", described.stderr)

    def test_the_library_ignores_the_locale_and_restores_it(self):
        self.estate.run(*self.application(f"""
module.open().login("ALICE:{PASSWORD}")
assert ctypes.CDLL(None).towlower(ord("I")) == 0x131
""", status=0, prelude=LOAD), env=self.turkish, check=True)


if __name__ == "__main__":
    lab.main()
