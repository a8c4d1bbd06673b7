#!/usr/bin/env python3
"""Tests the user interface of key_mgmt_util and cloudhsm_mgmt_util: syntax, help, prompts, and password handling.

usage: look.py LOOK_TOY
"""

import glob
import os
import pathlib
import subprocess
import sys

import tables
import lab
from lab import PASSWORD
from terminal import Terminal

KMU = ("key_mgmt_util",)
CMU = ("cloudhsm_mgmt_util", "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg")
LOGIN = ("singlecmd", "loginHSM", "-u", "CU", "-s", "alice", "-p", PASSWORD)
QUESTION = r"Do you want to continue\(y/n\)\?"


class UserInterfaceTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("sdk3")

    def session(self, tool, *lines):
        return self.estate.run(*tool, stdin="".join(line + "\n" for line in lines), check=True)

    def terminal(self, program, *words):
        return Terminal([self.lab.program(program), *words], self.estate.environment(), self.estate.work)

    def users(self):
        return [user["username"] for user in self.estate.ask("user", "list")["users"]]

    def test_every_command_has_help_a_usage_error_and_a_man_section(self):
        for tool in KMU, CMU:
            listed = self.session(tool, "help").stdout
            page = self.estate.run(tool[0], "__man").stdout.replace("\\&", "")
            for command in tables.programs(with_look=True)[tool[0]][0]:
                with self.subTest(command=command.name):
                    self.assertRegex(listed, rf"(?m)^ +{command.path} ")
                    self.assertIn(f'.Ss "{command.path}"\n', page)
                    if command.path == "help":
                        continue
                    result = self.session(tool, f"{command.path} -h", f"help {command.path}", f"{command.path} -zz")
                    self.assertEqual(result.stdout.count(f"Syntax: {command.path}"), 2)
                    self.assertLessEqual(max(map(len, result.stdout.splitlines())), 80)
                    for name in command.option_names():
                        self.assertRegex(result.stdout, rf"(?m)^ {{7}}-{name} ")
                    self.assertRegex(result.stderr, rf"(?s)^Error: unknown option.*\nSyntax: {command.path}")

    def test_usage_errors_come_before_the_login(self):
        for line, text in (("genSymKey -t 31", "missing -s"), ("deleteKey -k", "requires a value"),
                           ("deleteKey -k x", "invalid value 'x'"), ("deleteKey -k 6 -k 7", "more than once"),
                           ("genSymKey -l -t 31", "requires a value"), ("genSymKey \u2013nex", "ASCII hyphen"),
                           ("findKey findKey", "unexpected argument"), ("findKey -l=x", "unknown option"),
                           ("findkey", "Did you mean 'findKey'?"), ("-hpswd findKey", "cannot be used with")):
            with self.subTest(line=line):
                result = self.estate.run(*KMU, *LOGIN, *line.split())
                self.assertEqual((result.status, result.stdout), (2, ""))
                self.assertIn(text, result.stderr)

    def test_a_failed_login_stops_singlecmd(self):
        result = self.estate.run(*KMU, *LOGIN[:-1], "wrong-one", "listUsers")
        self.assertEqual(result.status, 1)
        self.assertNotIn("alice", result.stdout)

    def test_values_may_look_like_commands_and_options(self):
        self.session(CMU, f"loginHSM CO admin {PASSWORD}", "createUser CU sign -min_srv", "y")
        result = self.estate.run(*KMU, *LOGIN[:4], "-p", "-min_srv", "-s", "sign",
                                 *"genSymKey -s 16 -t 31 -l -findKey".split(), check=True)
        self.assertIn("Key Handle", result.stdout)

    def test_only_cloudhsm_mgmt_util_accepts_unique_prefixes(self):
        self.assertIn("alice", self.session(CMU, "listU").stdout)
        self.assertIn("unknown command", self.session(CMU, "list").stderr)
        self.assertIn("unknown command", self.session(KMU, "listU").stderr)

    def test_prompts_read_responses_from_a_pipe(self):
        result = self.session(CMU, "loginHSM CO admin -hpswd", PASSWORD + "\r", f"createUser CU carol {PASSWORD}",
                              "", " y\r", f"createUser CU dave {PASSWORD}")
        self.assertEqual(result.stdout.count("Invalid option"), 1)
        self.assertIn("The input ended before the prompt was answered", result.stderr)
        self.assertEqual({"carol", "dave"} & set(self.users()), {"carol"})
        self.estate.run(*KMU, *LOGIN[:-2], "-hpswd", "findKey", stdin=PASSWORD, check=True)

    def test_hsm2m_is_rejected(self):
        estate = self.lab.estate("hsm2m")
        estate.run("configure", "-m", check=True)
        for words in KMU, CMU, (*KMU, *LOGIN, "findKey"):
            result = estate.run(*words)
            self.assertEqual(result.status, 1)
            self.assertIn("Client SDK 3 does not support hsm2m.medium. Use cloudhsm-cli, or a cluster of hsm1.medium",
                          result.stderr)

    def test_completion(self):
        for words, offered in ((["s"], ["singlecmd"]), (["singlecmd", "loginH"], ["loginHSM"]),
                               ([*LOGIN[:4], "-"], ["-h", "-hpswd", "-p", "-s"]), ([*LOGIN, "genS"], ["genSymKey"]),
                               ([*LOGIN, "genSymKey", "-n"], ["-nex"]), (["singlecmd", "help", "wr"], ["wrapKey"])):
            self.assertEqual(self.estate.run(*KMU, "__complete", *words).stdout.split(), offered)

    def test_prompts_on_a_terminal(self):
        with self.terminal(*CMU) as terminal:
            terminal.expect("aws-cloudhsm>")
            terminal.line("loginH\tCO admin -hpswd")
            terminal.expect("Enter password:")
            terminal.line(PASSWORD)
            terminal.expect("loginHSM success.*aws-cloudhsm>")
            self.assertNotIn(PASSWORD, terminal.everything)
            for name, answers in ("carol", ["maybe\r", "y\r"]), ("dave", ["n\r"]), ("erin", ["\x03"]):
                terminal.line(f"createUser CU {name} {PASSWORD}")
                for answer in answers:
                    terminal.expect(QUESTION)
                    terminal.send(answer)
                terminal.expect("aws-cloudhsm>")
            terminal.line("server 1")
            terminal.expect("server1>")
            terminal.send("\x04")
            self.assertEqual(terminal.wait(), 0)
            self.assertTrue(terminal.echoes())
        self.assertEqual({"carol", "dave", "erin"} & set(self.users()), {"carol"})

    def test_singlecmd_hides_the_password_and_shows_a_hint_on_error(self):
        with self.terminal(*KMU, *LOGIN[:-2], "-hpswd", "deleteKey", "-k", "6") as terminal:
            terminal.expect("Enter password: ")
            terminal.line(PASSWORD)
            terminal.expect("0xa8.*Hint: ")
            self.assertEqual(terminal.wait(), 1)
            self.assertNotIn(PASSWORD, terminal.everything)

    def test_commands_without_login_fail_when_hsms_are_unreachable(self):
        with self.terminal(*KMU) as kmu, self.terminal(*CMU) as cmu:
            kmu.expect("Command:")
            cmu.expect("aws-cloudhsm>")
            for hsm in self.estate.lab_command("status").data["clusters"][0]["hsms"]:
                self.estate.lab_command("fault", "set", "--hsm-id", hsm["hsm-id"], "--kind", "unreachable")
            for command in "getHSMInfo", "getPartitionInfo", "listUsers":
                kmu.line(command)
                kmu.expect("Error: HSM is disconnected.*Command:")
                cmu.line(command)
                cmu.expect(f"{command} failed on server 0.*{command} failed on server 1.*aws-cloudhsm>")

    def test_hints_refer_to_the_sdk3_configuration(self):
        os.remove(self.estate.client + "/etc/customerCA.crt")
        for address, hint in ("10.9.9.9", "bin/configure -a"), ("10.0.1.4", "owner_cert_path"):
            self.estate.run("configure", "-a", address, check=True)
            with self.terminal(*KMU) as terminal:
                terminal.expect("Hint: .*" + hint)
        self.estate.run("configure", "-m", check=True)
        with self.terminal(*CMU) as terminal:
            terminal.expect("Hint: In.*owner_cert_path")

    def test_no_password_in_history_or_journal(self):
        self.estate.lab_command("set", "journal", "on")
        for tool, prompt, lines in (
                (KMU, "Command:", ["loginHSM -u CU -s alice -p {}", "loginHSM -h -p {}", "loginHSM -p{}", "{}",
                                   "loginHMS -p {}", "loginHSM -p two {}", "help loginHSM -p {}", "help -p{}"]),
                (CMU, "aws-cloudhsm>", ["loginH CO admin {}", "loginHSM admin {}", "loginHSM CO admin x {}",
                                        "loginHSM CO admin -hpswd {}"])):
            with self.terminal(*tool) as terminal:
                for line in *lines, "listUsers":
                    terminal.expect("\n" + prompt)
                    terminal.line(line.format(PASSWORD))
                terminal.expect("\n" + prompt)
                terminal.send("\x04")
                terminal.wait()
        self.estate.run(*KMU, *LOGIN, "findKey", check=True)
        self.estate.run(*KMU, *LOGIN[1:])
        self.estate.run(*KMU, *LOGIN[:-1], "two", PASSWORD, "findKey")
        self.estate.run(*CMU, "loginHSM", "CO", "admin", PASSWORD)
        self.estate.run(*KMU, "singlecmd", "findKey", *LOGIN[1:])
        self.estate.lab_command("translate", *LOGIN[1:])
        kept = [pathlib.Path(path).read_text("utf-8") for path in glob.glob(self.estate.client + "/run/*.history")]
        self.assertEqual(len(kept), 2)
        for text in *kept, self.estate.lab_command("report").stdout:
            self.assertIn("listUsers", text)
            self.assertNotIn(PASSWORD[:-1], text)

    def test_syntax_and_prompt_options_of_a_sample_program(self):
        def toy(*words, stdin=""):
            result = subprocess.run([TOY, *words], input=stdin, capture_output=True, text=True, check=False)
            return result.returncode, result.stdout

        self.assertEqual(toy("B", "INIT", "-NEWlabel=a=\n\t\x1b%s", stdin="pro\nQuit\n"),
                         (0, "Sure?\n> \nType proceed or quit\nSure?\n> \n\t1\ta=\\n\\t\\u{1b}%s\nResult: OK\n"))
        self.assertEqual(toy("box", "init", "-newLabel", "x"), (1, "Sure?\n> \nResult: NO_ANSWER\n"))
        self.assertEqual(toy("box", "-h"), (0, "init Names the box\n"))
        self.assertEqual([toy(), toy("box")], [(2, "")] * 2)


if __name__ == "__main__":
    TOY = os.path.abspath(sys.argv.pop(1))
    lab.main()
