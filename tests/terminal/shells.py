"""Tests Tab completion in real shells, and checks that completed text is quoted and never executed.

A mock program offers labels that contain shell metacharacters, and records its arguments. Each shell loads the
completion file by name from a directory, as it does after installation.
"""

import os
import shutil
import tempfile
import time
import unittest

import lab
from terminal import TIMEOUT, Terminal

COMPLETIONS = os.path.join(lab.BUILD, "cli")

STAND_IN = r"""#!/bin/bash
if [[ $1 != __describe ]]; then
    printf '%s\n' "$@" >called.new
    mv called.new called
    exit
fi
[[ ! -e real ]] || exec real/"${0##*/}" "$@"
word=${!#}
[[ $2 != --path || $# -eq 2 ]] || exit 3
while IFS= read -r label; do
    [[ $label != "$word"* ]] || printf '%s\n' "$label"
done <<'END'
attr.label=blank and blank
attr.label=colon:and=more
attr.label=quote's "$(touch ran)" `touch ran` \ $HOME
--path
END
"""

LABELS = {
    "b": "attr.label=blank and blank",
    "c": "attr.label=colon:and=more",
    "q": "attr.label=quote's \"$(touch ran)\" `touch ran` \\ $HOME",
}


class ShellTest:
    """A mixin with the tests for every shell. Subclasses set 'start' to run the shell and 'prepare' to load completion.
    """

    def setUp(self):
        if not shutil.which(self.shell):
            self.skipTest(f"{self.shell} is not installed")
        self.dir = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.dir)
        program = self.path("bin/cloudhsm-cli")
        os.makedirs(self.path("bin"))
        os.makedirs(self.path("found"))
        with open(program, "w", encoding="utf-8") as file:
            file.write(STAND_IN)
        os.chmod(program, 0o755)
        # Completion runs cloudhsm-cli only if localhsm is in the same directory. Otherwise, it assumes that the program
        # is AWS's.
        shutil.copy(program, self.path("bin/localhsm"))
        shutil.copy(os.path.join(COMPLETIONS, self.source), self.path("found/" + self.found))
        self.terminal = self.open_terminal()

    def path(self, name):
        return os.path.join(self.dir, name)

    def open_terminal(self):
        env = {"HOME": self.dir, "PATH": self.path("bin") + ":" + os.environ["PATH"], "LC_ALL": "C.UTF-8",
               "XDG_DATA_HOME": self.dir, "XDG_CONFIG_HOME": self.dir, "PS1": "ready> "}
        terminal = Terminal(self.start, env, self.dir, columns=200)
        self.addCleanup(terminal.__exit__)
        for command in self.prepare:
            terminal.line(command)
        # The empty quotes distinguish the terminal's echo of this command from its output.
        terminal.line("echo rea''dy")
        terminal.expect("[\r\n]ready[\r\n]")
        return terminal

    def type(self, line):
        """Types 'line', including any Tab characters, and returns the arguments that the mock program received."""
        called = self.path("called")
        end = time.monotonic() + TIMEOUT
        self.terminal.send(line + "\r")
        while not os.path.exists(called):
            self.assertLess(time.monotonic(), end, self.terminal.everything)
            self.terminal.read_some(0.05)
        with open(called, encoding="utf-8") as file:
            words = file.read().splitlines()
        os.remove(called)
        self.assertFalse(os.path.exists(self.path("ran")), "what was completed was carried out")
        return words

    def test_completed_labels_are_quoted_and_not_executed(self):
        for key, label in LABELS.items():
            for begin in ("attr.label=", "'attr.label=", '"attr.label='):
                with self.subTest(key=key, begin=begin):
                    self.assertEqual(self.type(f"cloudhsm-cli x {begin}{key}\t"), ["x", label])

    def test_completion_continues_after_an_escaped_space(self):
        self.assertEqual(self.type("cloudhsm-cli 'a b' attr.label=blank\\ an\t"), ["a b", LABELS["b"]])

    def test_completed_file_names_are_quoted(self):
        for name in ("here 'pem' $(touch ran).pem", "tilde 'pem' #1.pem"):
            with open(self.path(name), "w", encoding="utf-8"):
                pass
        self.assertEqual(self.type("cloudhsm-cli --path he\t"), ["--path", "here 'pem' $(touch ran).pem"])
        self.assertEqual(self.type("cloudhsm-cli --path ~/ti\t"), ["--path", self.path("tilde 'pem' #1.pem")])

    def test_real_programs_offer_files(self):
        os.symlink(lab.BUILD, self.path("real"))
        os.mkdir(self.path("folder"))
        with open(self.path("folder/my file"), "w", encoding="utf-8"):
            pass
        for line in ("cloudhsm-cli cluster mtls register-trust-anchor --path ",
                     "cloudhsm-cli cluster mtls register-trust-anchor --path first ",
                     "localhsm run -- ./", "localhsm run ./", "localhsm drill -- sh -e ", "localhsm translate ",
                     "localhsm kms create-key --policy file://", "localhsm kms encrypt --plaintext=fileb://",
                     "localhsm run -- aws kms encrypt --plaintext fileb://~/"):
            with self.subTest(line):
                self.assertEqual(self.type(f"{line}fol\tm\t")[-1], line.split(" ")[-1] + "folder/my file")
        for operator in "> ", ">>", "2> ", "< ":
            with self.subTest(operator):
                self.assertEqual(self.type(f"cloudhsm-cli key list {operator}folder/m\t"), ["key", "list"])
                self.assertEqual(os.listdir(self.path("folder")), ["my file"])


class BashTest(ShellTest, unittest.TestCase):
    shell, source, found = "bash", "cloudhsm-cli.bash", "cloudhsm-cli"
    start = ["bash", "--noprofile", "--norc", "-i"]
    prepare = ["source found/cloudhsm-cli"]


class ZshTest(ShellTest, unittest.TestCase):
    shell, source, found = "zsh", "_cloudhsm-cli", "_cloudhsm-cli"
    start = ["zsh", "-f", "-i"]
    prepare = ["fpath=($PWD/found $fpath)", "autoload -U compinit && compinit -u -D"]


class FishTest(ShellTest, unittest.TestCase):
    shell, source, found = "fish", "cloudhsm-cli.fish", "cloudhsm-cli.fish"
    start = ["fish", "--no-config", "-i"]
    prepare = ["set -p fish_complete_path $PWD/found"]


if __name__ == "__main__":
    unittest.main(verbosity=2)
