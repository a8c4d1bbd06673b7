#!/usr/bin/env python3
"""Tests terminal input.

Pasted text must either run, or cause an error that names the offending character. Overlong lines must be rejected, and
Ctrl-C must also stop the calling script.
"""

import os
import signal

import lab
import unavailable
from lab import ALICE, LOGIN_ALICE, PASSWORD
from terminal import Terminal

CLI = ("cloudhsm-cli", "interactive")
CMU = ("cloudhsm_mgmt_util", "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg")
GENERATE = "key generate-symmetric aes --key-length-bytes 16"
LOGIN = "login --username alice --role crypto-user"
NAMES = {"\u00a0": "U+00A0", "\u200b": "U+200B", "\ufeff": "U+FEFF", "\u201c": "U+201C", "\u2013": "U+2013",
         "\u2014": "U+2014", "\u0085": "U+0085", "\x01": "U+0001", "\x1b[0m": "U+001B", "\udce4": "byte 0xE4"}


class InputTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("sdk3")

    def add_appliance(self):
        self.estate.lab_command("up", "--hsm-type", "luna", "--admin-password", PASSWORD,
                                "--partition-password", PASSWORD)

    def terminal(self, *words):
        return Terminal(list(words), self.estate.environment({"LC_ALL": "C"}), self.estate.work)

    def paste(self, start, text):
        with self.terminal(*start) as terminal:
            terminal.expect("> ?$|Command: +$")
            os.write(terminal.master, text.encode(errors="surrogateescape"))
            self.assertEqual(terminal.wait(120), 0)
            self.assertTrue(terminal.echoes())
            return terminal.everything

    def labels(self):
        return sorted(key["attributes"]["label"]
                      for key in self.estate.ask("key", "list", as_user=ALICE)["matched_keys"])

    def test_tabs_line_endings_and_passwords(self):
        for number, ending in enumerate(("\n", "\r", "\r\n", "\r\r")):
            self.paste(CLI, ending.join([LOGIN, PASSWORD, GENERATE + " \\", f"\t\t--label\t'\u00e4\t{number}'",
                                         "quit", ""]))
        self.assertEqual(self.labels(), [f"\u00e4\t{number}" for number in range(4)])

    def test_bracketed_paste(self):
        self.paste(CLI, f"\x1b[200~{LOGIN_ALICE}\r{GENERATE} --label a\x15b\t\x1b[201~\rquit\r")
        self.assertEqual(self.labels(), ["a\x15b"])

    def test_input_after_quit_is_left_for_the_shell(self):
        self.assertIn("[next]", self.paste(("bash", "-c", "cloudhsm-cli interactive; read -n 4 x; echo [$x]"),
                                           "quit\rnext\r"))

    def test_errors_name_the_offending_character(self):
        self.add_appliance()
        for start, end in (CLI, "quit"), (("key_mgmt_util",), "exit"), (CMU, "quit"), (("lunash",), "exit"):
            text = "".join(f"he{character}lp\n" for character in NAMES) + f"help \\ \n{end}\n"
            for said in self.paste(start, text), self.estate.run(*start, stdin=text).stderr:
                for name in *NAMES.values(), "U+0020":
                    self.assertIn(name, said, start)
        self.assertIn("U+000D", self.estate.cli("user", "list\r").stderr)
        self.assertIn("U+00A0", self.estate.cli(*LOGIN.split(), "--password", PASSWORD + "\u00a0").stderr)
        self.assertIn("U+2019", self.estate.session("key list --filter 'attr.label=a\u2019").stderr)
        self.assertIn("U+00A0", self.estate.run("ckdemo", stdin="1\u00a0\n0\n").stderr)

    def test_legacy_tools_reject_overlong_lines(self):
        self.add_appliance()
        scripts = [f"{tool} </dev/zero" for tool in ("key_mgmt_util", " ".join(CMU), "lunash", "ckdemo", "cmu list")]
        for script in *scripts, "yes 'a \\' | key_mgmt_util":
            result = self.estate.shell(script, check=False)
            self.assertEqual(result.status, 1, script)
            self.assertIn("the limit is 262144 bytes", result.stdout + result.stderr, script)
        self.assertIn("alice", self.estate.run("key_mgmt_util", stdin="listUsers".ljust(262144), check=True).stdout)

    def test_line_truncated_by_the_terminal_is_rejected(self):
        with self.terminal("cloudhsm-cli", *LOGIN.split()) as terminal:
            terminal.expect("Enter password:")
            terminal.line("x" * 5000)
            terminal.expect("the limit is 4094 bytes")

    def test_ctrl_c_ends_the_script(self):
        unavailable.need_endpoint()
        self.add_appliance()
        for command, prompt in (
                (f"cloudhsm-cli {LOGIN}", "password:"), ("localhsm up", "password:"),
                (f"cloudhsm-cli interactive <<<'{LOGIN}\nuser list'", "password:"),
                ("key_mgmt_util singlecmd loginHSM -u CU -s alice -hpswd listUsers", "password:"),
                ("lunash hsm login", "> "), ("cmu list", "choice"), ("ckdemo", "choice"),
                ("localhsm serve --port 0", "http://")):
            with self.subTest(command=command), self.terminal("bash", "-c", f"{command}\necho app_user") as terminal:
                terminal.expect(prompt)
                terminal.send("\x03")
                self.assertEqual(terminal.wait(), -signal.SIGINT)
                self.assertTrue(terminal.echoes())
                self.assertNotIn("app_user", terminal.everything)


if __name__ == "__main__":
    lab.main()
