#!/usr/bin/env python3
"""Tests ckdemo's prompts and output, both through a pipe and on a terminal.

Pass --update to regenerate the expected output in entries.out, and then review the diff.
"""

import os
import pathlib
import re
import sys

from demo import AES, ALL, LOGIN, DemoTest, codes, main

HERE = pathlib.Path(__file__).resolve().parent
APPENDIX = HERE.parents[2] / "scripts" / "runbooks" / "classic-appendix.txt"
UPDATE = "--update" in sys.argv

# Input for one session that uses every menu entry. It covers successful calls, failing calls, and the invalid response
# "?".
ENTRIES = f"""
    2   3 1 password   4   13   26 6   44 3 message   62 1   7 password   18   90   10   14
    1 ? 9 1   1 1 3 1   3 ? 1 mistaken   3 0 password   3 2 password   3 1 password   3 1 password   13
    5 password short   5 password new-password   4   4   3 1 new-password
    8 ? 9   8 1   9 1 ? 2   9 1 0x1081   11 ? 9   11 1
    45 ? 1 16 17 {ALL}   {AES}   20 ? 0   20 1 0 ? 0 1 5 ? cafe 1 3 gone 2 3 0   12 ? 9   12 1
    21 ? 9 0   21 2 0   22 ? 9   22 -1 6   23 ? 9   23 2   24 ? 9 0   24 2 1 3 0
    25 ? 9 0   25 4 1 3 note 0   26 ? 1   27 ? 9   27 4
    40 ? 21 message 9   40 21 missing 2   40 21 message 2   41 ? 21 message 9   41 21 ENCRYPT.BIN 2
    42 ? 13 text 9   42 13 text 2   43 ? 13 other 2   43 13 text 2   44 ? 3 message
    60 ? 21 2 4   60 21 2 2   61 ? 21 2 wrapped.key 3 {ALL}   61 21 2 wrapped.key 16 32 {ALL}
    62 0 16   63 ? 1 2 00 3 {ALL}   63 3 2 {'00' * 32} 3 {ALL}   1 1 1   2 ? 1   90   7 password   2
    1 1 0   3 0 so-password   7 short   7 password
    6 ? 9 label so-password   6 1 {'x' * 33} so-password   6 1 label mistaken   6 1 label so-password   14   99   0
"""


def settled(text):
    text = re.sub(r"(SHA1=)[0-9a-f]{40}|(SHA256=)[0-9a-f]{64}|(OUID=)[0-9a-f]{24}|^[0-9a-f]{32}$",
                  r"\1\2\3COMPUTED", text, flags=re.M)
    return [line.rstrip() for line in text.splitlines() if line.strip()]


class DialogueTest(DemoTest):
    maxDiff = None

    def test_every_menu_entry(self):
        text = self.feed(ENTRIES, check=True).stdout
        tried = {entry.split()[0] for entry in re.split(r"\s{3,}", ENTRIES.strip())}
        self.assertLessEqual(set(re.findall(r"\( ?(\d+)\) ", text)), tried)
        # Omit the attribute and mechanism lists, because test_appendix_on_a_terminal() checks them.
        lines = settled(re.sub(r" 0 - CKA_CLASS.*?SHA256|\[1\]DES-ECB.*?SET_OAEP", "(list)", text, flags=re.S))
        if UPDATE:
            (HERE / "entries.out").write_text("\n".join(lines) + "\n")
        self.assertEqual(lines, (HERE / "entries.out").read_text().splitlines())

    def test_appendix_on_a_terminal(self):
        self.add_appliance()
        key, public, _ = self.make(f"{AES} 45 7 2048 {ALL}")
        appendix = re.sub("^#.*\n", "", APPENDIX.read_text(), flags=re.M)
        appendix = appendix.replace("DATA_KEY", key).replace("WRAPPING_KEY", public)
        with self.terminal() as screen:
            for question, answer in re.findall("(.*)<(.*)>", appendix) + [("Enter your choice : ", "0")]:
                screen.expect(re.escape(question))
                screen.line(answer)
            self.assertEqual(screen.wait(), 0)
        self.assertEqual(settled(screen.everything[screen.everything.index("Enter your choice"):])[:-1],
                         settled(re.sub("<password>|[<>]", "", appendix)))
        self.assertEqual(len(self.estate.read("wrapped.key")), 256)

    def test_terminal_shows_the_cause_of_an_error(self):
        with self.terminal() as screen:
            self.log_in(screen, 1)
            self.estate.run("lunash", "hsm", "factoryReset", "-force", check=True)
            screen.line("13")
            screen.expect(r"open\s+a\s+new\s+session.*CKR_DEVICE_ERROR.*Enter your choice : ")
            screen.send("\x04")
            self.assertEqual(screen.wait(), 0)

    def test_incomplete_input_changes_nothing(self):
        self.make(AES)
        for answers in ("45", AES[:-1], "25 2 1 3 new", "25 2 1", "60", "60 21 2", "26", "1", "1 1 1 22"):
            result = self.feed(f"{LOGIN} {answers}")
            self.assertEqual((result.status, set(codes(result.stdout))), (1, {"OK"}), result)
        self.assertEqual((self.handles(), self.attributes(2)["LABEL"]), (["2"], "Generated AES Key"))
        self.assertFalse(os.path.exists(self.estate.path("wrapped.key")))

    def test_init_pin_unlocks_and_keeps_keys(self):
        keys = self.make(AES)
        self.policy(20, 1)
        text = self.feed("1 1 1 3 1 mistaken 3 1 password 2 1 1 0 7 another 3 0 so-password 7 another").stdout
        self.assertEqual([code for code in codes(text) if code != "OK"],
                         ["PIN_INCORRECT", "PIN_LOCKED", "USER_NOT_LOGGED_IN"])
        self.login = "1 1 1 3 1 another"
        self.assertEqual(self.handles(), keys)

    def test_init_pin_needs_the_policy(self):
        self.lunash("hsm changePolicy -policy 15 -value 0 -force")
        self.create_partition()
        self.login = "1 1 0 3 0 so-password"
        self.demo("7 another", "FUNCTION_REJECTED")

    def create_partition(self):
        self.lunash("partition create -partition partition1 -password different -domain localhsm -force")
        self.lunash("client assignPartition -client localhost -partition partition1")

    def test_login_ends_when_the_partition_is_deleted(self):
        with self.terminal() as screen:
            self.log_in(screen, 1)
            self.lunash("partition delete -partition partition1 -force")
            self.create_partition()
            screen.line("13")
            screen.expect("CKR_DEVICE_ERROR")

    def test_output_contains_no_passwords_or_escape_sequences(self):
        result = self.feed(f"password {LOGIN} {AES} 25 password 2 1 3 a\0b %s\x1b[2J 0 26 6 27 2")
        self.assertIn("label: %s", result.stdout)
        self.assertNotRegex(result.stdout + result.stderr, "password|\x1b")

    def test_command_line_and_open_session_errors(self):
        self.assertEqual(self.estate.run("ckdemo", "-slot").status, 2)
        self.assertIn("Syntax: ckdemo", self.estate.run("ckdemo", "-h", check=True).stdout)
        self.assertEqual(codes(self.feed("1 1 1", env={"LOCALHSM_LUNA_CLIENT": "other"}).stdout), ["SLOT_ID_INVALID"])
        self.assertEqual(codes(self.feed("1 1 1 " * 65).stdout)[-2:], ["OK", "SESSION_COUNT"])


if __name__ == "__main__":
    sys.argv = [word for word in sys.argv if word != "--update"]
    main()
