#!/usr/bin/env python3
"""Tests Ctrl-Z, signals, and lost output at each kind of prompt.

Each scenario runs twice in one shell: directly, through a pipeline, and under a wrapper script. The shell is dash,
because bash would hide a bug by restoring the terminal's mode itself.
"""

import os
import pathlib
import pty
import re
import signal
import subprocess
import termios
import time

import lab
from lab import PASSWORD
from terminal import TIMEOUT, Terminal

SHELL, PROMPT, CTRL_C, CTRL_Z = "shell: ", "aws-cloudhsm > ", "\x03", "\x1a"
LOGIN = "login --username alice --role crypto-user"
LAUNCHERS = ("sh start {}", "sh start {} | tee log", "sh wrapper {}")


def twice_with_each_launcher(scenario):
    def test(self):
        for launcher in LAUNCHERS:
            with self.subTest(launcher), self.open_shell(launcher):
                scenario(self)
                scenario(self)
    return test


class JobControlTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.estate.write("start", 'echo $$ >pid; exec cloudhsm-cli "$@"')
        self.estate.write("wrapper", 'sh start "$@"; echo "wrapper saw $?"')

    def open_shell(self, launcher):
        self.launcher = launcher
        self.terminal = Terminal(["dash", "-i"], self.estate.environment({"PS1": SHELL}), self.estate.work,
                                 is_sized=True)
        self.terminal.expect(SHELL)
        self.original_mode = self.mode()
        return self.terminal

    def mode(self):
        return termios.tcgetattr(self.terminal.master)[:4]

    def type(self, keys, expected):
        self.terminal.send(keys)
        return self.terminal.expect(expected)

    def start(self, command="interactive", prompt=PROMPT):
        self.type(self.launcher.format(command) + "\r", prompt)
        self.pid = int(self.estate.read("pid"))
        self.await_state("S")

    def state(self):
        """Returns the program's process state, which is Z once the program has ended."""
        try:
            return pathlib.Path(f"/proc/{self.pid}/stat").read_text("utf-8").rpartition(") ")[2][0]
        except (FileNotFoundError, ProcessLookupError):
            return "Z"

    def await_state(self, state):
        end = time.monotonic() + TIMEOUT
        while self.state() != state:
            self.assertLess(time.monotonic(), end, self.terminal.everything)
            self.terminal.read_some(0.01)

    def suspend(self):
        self.type(CTRL_Z, "Stopped.*" + SHELL)
        self.await_state("T")
        self.assertEqual(self.mode(), self.original_mode)

    def complete_and_quit(self):
        """Finishes the typed text "user li" with Tab, which works only if the line editor does."""
        self.type("\t", "st")
        self.type("\r", '"app_user"')
        self.type("quit\r", SHELL)
        self.assertEqual(self.mode(), self.original_mode)

    @twice_with_each_launcher
    def test_ctrl_z_keeps_the_line_and_the_editor(self):
        self.start()
        self.type("user li", "li")
        for _ in range(2):
            self.suspend()
            self.type("fg\r", PROMPT + "user li")
        self.complete_and_quit()

    @twice_with_each_launcher
    def test_background_session_waits_for_the_terminal(self):
        self.start()
        self.type("user li", "li")
        for _ in range(2):
            self.suspend()
            self.type("bg; wait\r", SHELL)
            self.await_state("T")
            self.assertEqual(self.mode(), self.original_mode)
            self.type("fg\r", PROMPT + "user li")
        self.complete_and_quit()

    @twice_with_each_launcher
    def test_stop_signals_from_another_process(self):
        self.start()
        self.type("user li", "li")
        for number in (signal.SIGTSTP, signal.SIGSTOP) * 2:
            self.await_state("S")
            os.killpg(os.getpgid(self.pid), number)
            self.terminal.expect("Stopped.*" + SHELL)
            self.await_state("T")
            # Reset the terminal, as bash would.
            mode = self.original_mode + termios.tcgetattr(self.terminal.master)[4:]
            termios.tcsetattr(self.terminal.master, termios.TCSANOW, mode)
            self.type("fg\r", PROMPT + "user li")
        self.complete_and_quit()

    @twice_with_each_launcher
    def test_kill_ends_a_suspended_job(self):
        for command, prompt in ("interactive", PROMPT), (LOGIN, "Enter password:"):
            self.start(command, prompt)
            self.suspend()
            # 'kill %1' in bash sends both signals.
            self.type("kill %%; kill -CONT %%\r", SHELL)
            self.await_state("Z")

    @twice_with_each_launcher
    def test_fatal_signal_restores_the_terminal_and_spares_the_caller(self):
        for number in signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT:
            self.start()
            os.kill(self.pid, number)
            if "wrapper" in self.launcher:
                self.terminal.expect(f"wrapper saw {128 + number}")
            self.terminal.expect(SHELL)
            self.assertEqual(self.mode(), self.original_mode)

    @twice_with_each_launcher
    def test_resize_redraws_without_a_keystroke(self):
        self.start()
        self.type("user li", "li")
        for columns in 60, 80:
            self.await_state("S")
            self.terminal.resize(columns)
            self.terminal.expect(PROMPT + "user li")
        self.complete_and_quit()

    @twice_with_each_launcher
    def test_ctrl_z_restarts_a_password(self):
        self.start(LOGIN, "Enter password:")
        for _ in range(2):
            self.terminal.send("Xyzzy")
            self.suspend()
            self.type("fg\r", "Enter password:")
        self.assertEqual(self.type(PASSWORD + "\r", r'"error_code": (\d).*' + SHELL)[1], "0")
        for secret in "Xyzzy", PASSWORD:
            self.assertNotIn(secret, self.terminal.everything)

    @twice_with_each_launcher
    def test_ctrl_z_restarts_a_path(self):
        self.type(f"export CLOUDHSM_ROLE=admin CLOUDHSM_PIN='admin:{PASSWORD}'\r", SHELL)
        self.start(f"user change-mfa token-sign --username admin --role admin --change-password '{PASSWORD}' "
                   "--token token", "Enter signed token")
        for _ in range(2):
            self.terminal.send("half")
            self.suspend()
            self.type("fg\r", "Enter signed token")
        self.type("absent\r", "Enter public key")
        self.assertRegex(self.type("absent\r", '"data": (.*)' + SHELL)[1], '[" ]absent')

    def test_ctrl_z_is_ignored_without_job_control(self):
        with Terminal(["cloudhsm-cli", "interactive"], self.estate.environment(), self.estate.work) as self.terminal:
            self.terminal.expect(PROMPT)
            self.type(LOGIN + CTRL_Z * 2 + "\r", "Enter password:")
            self.assertEqual(self.type(PASSWORD[:3] + CTRL_Z * 2 + PASSWORD[3:] + "\r", r'"error_code": (\d)')[1], "0")

    def test_signal_restores_a_terminal_that_is_not_the_controlling_one(self):
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, slave)
        before, screen = termios.tcgetattr(slave)[:4], b""
        with subprocess.Popen(["cloudhsm-cli", "interactive"], stdin=slave, stdout=slave, stderr=slave,
                              env=self.estate.environment({"TERM": "xterm"}), start_new_session=True) as session:
            while PROMPT.encode() not in screen:
                screen += os.read(master, 4096)
            session.terminate()
        self.assertEqual((session.returncode, termios.tcgetattr(slave)[:4]), (-signal.SIGTERM, before))

    def test_session_ends_when_its_reader_does(self):
        for script in ("start", "wrapper") * 2:
            with self.subTest(script), self.open_shell(f"sh {script} {{}} | head -n 1"):
                self.start()
                self.type("user list\r", "no program is reading.*" + SHELL)
                self.assertEqual(self.mode(), self.original_mode)
        with self.open_shell("sh start {} | tee log"):
            for _ in range(2):
                self.start()
                self.type(LOGIN + "\r", "Enter password:")
                self.type(CTRL_C, "no program is reading.*" + SHELL)

    def test_session_without_the_editor_ends_when_its_reader_does(self):
        with self.open_shell("sh start {} 2>&1 | sh -c 'echo started; head -n 1; sleep 0.2'"):
            for _ in range(2):
                self.type(self.launcher.format("interactive") + "\r", r"started\s*\n")
                self.type("user list\r", SHELL)

    def test_background_session_asks_for_the_terminal(self):
        """In a pipeline, sudo forwards input only after the command has stopped for the terminal."""
        with self.open_shell("sh start {} >log 2>&1 &"):
            self.type(self.launcher.format("interactive") + " echo started=$!\r", r"started=\d+\s")
            self.pid = int(re.search(r"started=(\d+)", self.terminal.everything)[1])
            self.await_state("T")
            self.type("fg\ruser list\rquit\r", "")
            self.await_state("Z")
            self.assertIn(b'"alice"', self.estate.read("log"))

    def test_piped_session_runs_to_its_end_without_a_reader(self):
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        subprocess.run(["cloudhsm-cli", "interactive"], stdout=writer, env=self.estate.environment(), check=True,
                       input=f"{lab.LOGIN_ADMIN}\nuser delete --username alice --role crypto-user\n".encode())
        self.assertNotIn("alice", self.estate.cli("user", "list").stdout)


if __name__ == "__main__":
    lab.main()
