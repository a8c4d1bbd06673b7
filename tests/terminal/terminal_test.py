#!/usr/bin/env python3
"""cloudhsm-cli on a real pseudo-terminal: prompts, passwords that are not shown, completion, history,
interruption."""

import json
import os
import re
import signal

import lab
from lab import ADMIN, ALICE, LOGIN_ALICE, PASSWORD, LabTest
from terminal import Terminal

PROMPT = "aws-cloudhsm > "
TAB, CTRL_C, CTRL_D, UP = "\t", "\x03", "\x04", "\x1b[A"
# What is asked for, and what must never be seen: long enough not to turn up by chance.
SECRET = "Sesame-0pen-42!"


class TerminalLab(LabTest):
    recipe = "hsm2m"

    def setUp(self):
        self.estate = self.lab.estate(self.recipe)

    def terminal(self, *words, env=None):
        """A program on a terminal; words may be a shell's, so that it can be given redirections."""
        return Terminal(list(words), self.estate.environment(env or {}), self.estate.work)

    def repl(self, *words):
        terminal = self.terminal("cloudhsm-cli", "interactive", *words)
        terminal.expect(PROMPT)
        return terminal

    def history(self):
        path = os.path.join(self.estate.client, "run", "cloudhsm-cli.history")
        if not os.path.exists(path):
            return ""
        with open(path, encoding="utf-8") as file:
            return file.read()


class PromptTest(TerminalLab):
    def test_a_login_asks_without_echo(self):
        with self.repl() as terminal:
            terminal.line("login --username alice --role crypto-user")
            terminal.expect("Enter password:")
            self.assertFalse(terminal.echoes())
            terminal.line(PASSWORD)
            terminal.expect('"role": "crypto-user"')
            terminal.expect("> ")
            terminal.line("quit")
            self.assertEqual(terminal.wait(), 0)
            self.assertNotIn(PASSWORD, terminal.everything)
            self.assertNotIn("Confirm password", terminal.everything)

    def test_a_new_password_is_asked_for_twice(self):
        command = "cloudhsm-cli user create --username carol --role crypto-user > out.json"
        with self.terminal("sh", "-c", command, env=ADMIN) as terminal:
            terminal.expect("Enter password:")
            terminal.line(SECRET)
            terminal.expect("Confirm password:")
            terminal.line(SECRET)
            self.assertEqual(terminal.wait(), 0)
            self.assertNotIn(SECRET, terminal.everything)
        # The prompts are for the person, standard output for the answer alone.
        self.assertEqual(json.loads(self.estate.read("out.json"))["data"],
                         {"username": "carol", "role": "crypto-user"})
        self.estate.ask("key", "list", as_user={"CLOUDHSM_ROLE": "crypto-user",
                                                "CLOUDHSM_PIN": f"carol:{SECRET}"})

    def test_two_that_differ_are_refused(self):
        with self.terminal("cloudhsm-cli", "user", "create", "--username", "carol", "--role",
                           "crypto-user", env=ADMIN) as terminal:
            terminal.expect("Enter password:")
            terminal.line(SECRET)
            terminal.expect("Confirm password:")
            terminal.line(SECRET + "x")
            terminal.expect("Passwords do not match")
            self.assertEqual(terminal.wait(), 1)

    def test_a_password_is_changed_by_the_script_of_the_service(self):
        with self.repl() as terminal:
            terminal.line("login --username admin --role admin")
            terminal.expect("Enter password:")
            terminal.line(PASSWORD)
            terminal.expect('"error_code": 0')
            terminal.line("user change-password --username admin --role admin")
            terminal.expect("Enter password:")
            terminal.line(SECRET)
            terminal.expect("Confirm password:")
            terminal.line(SECRET)
            terminal.expect('"error_code": 0')
            terminal.line("quit")
            self.assertEqual(terminal.wait(), 0)
        self.estate.ask("key", "list", as_user={**ADMIN, "CLOUDHSM_PIN": f"admin:{SECRET}"})

    def test_without_a_terminal_it_fails_at_once(self):
        self.assertRefused(self.estate.cli("user", "create", "--username", "carol", "--role",
                                           "crypto-user", as_user=ADMIN),
                           "Cannot prompt for the password, because there is no terminal. Use --password")

    def test_standard_input_is_no_place_for_a_password(self):
        with self.terminal("sh", "-c", "echo wrong-password | cloudhsm-cli login --username alice"
                           " --role crypto-user") as terminal:
            terminal.expect("Enter password:")
            terminal.line(PASSWORD)
            terminal.expect('"username": "alice"')
            self.assertEqual(terminal.wait(), 0)

    def test_the_prompt_names_user_and_cluster_when_there_are_several(self):
        self.estate = self.lab.estate("clones")
        source, destination = (self.estate.clusters[name] for name in ("source", "destination"))
        with self.repl("--cluster-id", source) as terminal:
            terminal.line(LOGIN_ALICE)
            terminal.expect('"error_code": 0')
            terminal.expect(f"alice@{source} > ")
            terminal.line(f"{LOGIN_ALICE} --cluster-id {destination}")
            terminal.expect('"error_code": 0')
            terminal.expect(f"alice@{source} > ")
            terminal.line("logout")
            terminal.expect("Logout successful")
            # The login to the other cluster is none that a command without --cluster-id uses.
            terminal.expect(PROMPT)
            terminal.send(CTRL_D)
            self.assertEqual(terminal.wait(), 0)

    def test_one_cluster_keeps_the_plain_prompt(self):
        with self.repl() as terminal:
            terminal.line(LOGIN_ALICE)
            terminal.expect('"error_code": 0')
            terminal.expect(PROMPT)
            self.assertNotIn("alice@", terminal.everything)


class FirstStepTest(TerminalLab):
    """What the programs say to a newcomer, at a terminal only."""

    recipe = "none"

    def test_from_help_to_a_login(self):
        for words in (), ("--help",):
            with self.terminal("cloudhsm-cli", *words) as terminal:
                terminal.expect("Usage: cloudhsm-cli")
                terminal.expect("Hint: No cluster is configured yet. Run 'localhsm up'")
                terminal.wait()
        with self.terminal("localhsm", "up", "--hsms", "1") as terminal:
            terminal.expect("Hint: .*first admin.*Enter password:")
            terminal.line(PASSWORD)
            terminal.expect("Confirm password:")
            terminal.line(PASSWORD)
            begin = terminal.expect(r"\}\r\n\}\r\nCreated cluster-\w+ in us-east-1 with 1 HSM\.\r\n"
                                    r"Hint: To begin, run '([^']*)', and then enter\s+'([^']*)'\r\n")
            keys = terminal.expect(r"(?s)at least two HSMs.*'(configure-cli [^']*)',\s+or\s+'(localhsm [^']*)'")
            self.assertEqual(terminal.wait(), 0)
        with self.terminal("sh", "-c", begin[1]) as terminal:
            terminal.expect(PROMPT)
            terminal.line(begin[2])
            terminal.expect("Enter password:")
            terminal.line(PASSWORD)
            terminal.expect('"error_code": 0')
            terminal.line(f"user create --username alice --role crypto-user --password {PASSWORD}")
            terminal.expect('"error_code": 0')
            # Before the prompt it would be lost.
            terminal.expect(PROMPT)
            terminal.send(CTRL_D)
            self.assertEqual(terminal.wait(), 0)
        self.assertRefused(self.estate.cli("key", "list", as_user=ALICE))
        # Either of the two will do.
        for step in keys[1], keys[2]:
            self.estate.shell(step.replace("\r\n", "\n"))
            self.estate.shell("while localhsm cloudhsmv2 describe-clusters | grep -q CREATE_IN_PROGRESS; do :; done")
            self.estate.ask("key", "list", as_user=ALICE)
            self.estate.run("configure-cli", "--enable-key-availability-check", check=True)
        with self.terminal("cloudhsm-cli") as terminal:
            terminal.wait()
            self.assertNotIn("Hint", terminal.everything)


class EndTest(TerminalLab):
    def test_ctrl_d_ends_the_session(self):
        with self.repl() as terminal:
            terminal.send(CTRL_D)
            self.assertEqual(terminal.wait(), 0)

    def test_ctrl_c_drops_the_line_and_nothing_else(self):
        with self.repl() as terminal:
            terminal.line(LOGIN_ALICE)
            terminal.expect('"error_code": 0')
            terminal.expect(PROMPT)
            terminal.send("key delete --filter attr.la")
            terminal.settle()
            terminal.send(CTRL_C)
            terminal.expect(PROMPT)
            terminal.line("key list")
            terminal.expect('"total_key_count": 0')
            terminal.expect(PROMPT)
            terminal.line("quit")
            self.assertEqual(terminal.wait(), 0)

    def test_ctrl_c_at_a_password_keeps_the_session_and_the_echo(self):
        with self.repl() as terminal:
            terminal.line("login --username alice --role crypto-user")
            terminal.expect("Enter password:")
            terminal.send("half")
            terminal.send(CTRL_C)
            terminal.expect("Interrupted")
            terminal.expect(PROMPT)
            terminal.line("user list")
            terminal.expect('"app_user"')
            terminal.expect(PROMPT)
            terminal.line("quit")
            self.assertEqual(terminal.wait(), 0)
            self.assertNotIn("half", terminal.everything)

    def test_ctrl_c_ends_the_wait_for_hsms_and_nothing_else(self):
        self.estate.lab_command("set", "lag", "realistic")
        self.estate.shell("lose-hsm " + self.estate.clusters["source"])
        with self.repl() as terminal:
            terminal.line(LOGIN_ALICE)
            terminal.expect('"error_code": 0')
            terminal.expect(PROMPT)
            terminal.line("key list")
            # One that comes between two waits is not heard.
            for _ in range(20):
                terminal.settle()
                if '"error_code": 1' in terminal.everything:
                    break
                terminal.send(CTRL_C)
            terminal.expect("available on at least 2 HSMs")
            terminal.expect(PROMPT)
            terminal.line("quit")
            self.assertEqual(terminal.wait(), 0)

    def test_ctrl_c_at_a_password_ends_a_single_command(self):
        with self.terminal("cloudhsm-cli", "login", "--username", "alice", "--role",
                           "crypto-user") as terminal:
            self.assertTrue(terminal.echoes())
            terminal.expect("Enter password:")
            self.assertFalse(terminal.echoes())
            terminal.send(CTRL_C)
            terminal.expect("Interrupted")
            self.assertEqual(terminal.wait(), -signal.SIGINT)
            self.assertTrue(terminal.echoes())

    def test_whatever_ends_it_at_a_password_the_echo_comes_back(self):
        keys = {signal.SIGQUIT: "\x1c"}
        for number in (signal.SIGQUIT, signal.SIGTERM, signal.SIGHUP, signal.SIGALRM, signal.SIGUSR1):
            with self.subTest(signal=number), self.terminal(
                    "cloudhsm-cli", "login", "--username", "alice", "--role",
                    "crypto-user") as terminal:
                terminal.expect("Enter password:")
                self.assertFalse(terminal.echoes())
                if number in keys:
                    terminal.send(keys[number])
                else:
                    os.kill(terminal.process, number)
                self.assertEqual(terminal.wait(), -number)
                self.assertTrue(terminal.echoes())

    def test_an_end_of_input_at_a_password(self):
        with self.repl() as terminal:
            terminal.line("login --username alice --role crypto-user")
            terminal.expect("Enter password:")
            terminal.send(CTRL_D)
            terminal.expect("Interrupted")
            terminal.expect(PROMPT)


class EditTest(TerminalLab):
    recipe = "keys"

    def complete(self, terminal, typed, expected):
        """What TAB makes of a beginning; the line is dropped afterwards."""
        terminal.send(typed + TAB)
        terminal.expect_line(expected)
        terminal.send(CTRL_C)
        terminal.expect(PROMPT)

    def test_tab_completes_commands_options_and_values(self):
        with self.repl() as terminal:
            self.complete(terminal, "us", "> user ?")
            self.complete(terminal, "key gen", "key generate-")
            self.complete(terminal, "key generate-a", "key generate-asymmetric-pair ?")
            self.complete(terminal, "key list --max", "--max-items ?")
            self.complete(terminal, "login --role cry", "--role crypto-user ?")
            self.complete(terminal, "key wrap rsa-aes --hash-function sha25", "sha256 ?")

    def test_a_second_tab_lists_what_is_possible(self):
        with self.repl() as terminal:
            terminal.send("key wrap " + TAB + TAB)
            terminal.expect("rsa-aes.*rsa-oaep|rsa-oaep.*rsa-aes")

    def test_tab_knows_live_names(self):
        with self.repl() as terminal:
            terminal.line(LOGIN_ALICE)
            terminal.expect('"error_code": 0')
            terminal.expect(PROMPT)
            self.complete(terminal, "key list --filter attr.label=unw", "attr.label=unwrapping ?")
            self.complete(terminal, "key share --filter attr.label=data --username bo", "--username bob ?")

    def test_a_label_with_a_line_break_is_typed_completed_and_recalled(self):
        with self.repl() as terminal:
            terminal.line(LOGIN_ALICE)
            terminal.expect('"error_code": 0')
            terminal.expect(PROMPT)
            terminal.line(r"key generate-symmetric aes --key-length-bytes 16 --label $'zwei\nquit'")
            terminal.expect('"error_code": 0')
            terminal.expect(PROMPT)
            for typed in ("key list --filter attr.label=zw" + TAB, UP):
                terminal.send(typed)
                terminal.expect(r"ei\\nquit' ?")
                terminal.line("")
                terminal.expect('"total_key_count": 1')
                terminal.expect(PROMPT)
            terminal.line(r"key delete --filter attr.label=$'zwei\nquit'")
            terminal.expect('"error_code": 0')

    def test_history_brings_back_commands_and_no_secrets(self):
        with self.repl() as terminal:
            terminal.line("user list")
            terminal.expect('"app_user"')
            terminal.expect(PROMPT)
            terminal.line(LOGIN_ALICE)
            terminal.expect('"error_code": 0')
            terminal.expect(PROMPT)
            terminal.line("user change-password --username alice --role crypto-user"
                          f" --password '{SECRET}'")
            terminal.expect('"error_code": 0')
            terminal.expect(PROMPT)
            terminal.line("key list --filter attr.label=nothing")
            terminal.expect('"total_key_count": 0')
            terminal.expect(PROMPT)
            shown = len(terminal.everything)
            terminal.send(UP)
            terminal.expect("attr.label=nothing")
            for _ in range(5):
                terminal.send(UP)
                terminal.settle(0.1)
            self.assertNotIn(SECRET, terminal.everything[shown:])
            self.assertNotIn(PASSWORD, terminal.everything[shown:])
            terminal.send(CTRL_C)
            terminal.expect(PROMPT)
            terminal.line("quit")
            self.assertEqual(terminal.wait(), 0)
        history = self.history()
        self.assertIn("user list", history)
        for secret in (SECRET, PASSWORD):
            self.assertNotIn(secret, history)
        with self.repl() as terminal:
            terminal.send(UP)
            terminal.settle()
            terminal.send(UP)
            terminal.expect("attr.label=nothing|user list|login")

    def test_a_misspelt_command_with_a_password_is_not_kept(self):
        with self.repl() as terminal:
            for line in (f"logn --username alice --password {SECRET}",
                         f"login --username alice --role crypto-user --pasword {SECRET}",
                         f"login --username alice --role crypto-user --password '{SECRET}"):
                terminal.line(line)
                terminal.expect("error:")
                terminal.expect("> ")
                terminal.send(CTRL_C)
                terminal.expect(PROMPT)
            terminal.line("quit")
            terminal.wait()
        self.assertNotIn(SECRET, self.history())

    def test_a_backslash_goes_on_in_the_next_line(self):
        with self.repl() as terminal:
            terminal.line("user \\")
            terminal.expect("> ")
            terminal.line("list")
            terminal.expect('"app_user"')
            terminal.expect(PROMPT)
            terminal.send(UP)
            terminal.expect_line("> user +list")

    def test_pasted_lines_are_taken_one_by_one(self):
        with self.repl() as terminal:
            terminal.send("\r".join([LOGIN_ALICE, "key list --filter \\", "attr.label=data",
                                     "nonsense", "logout", "quit", ""]))
            terminal.expect('"error_code": 0')
            terminal.expect('"total_key_count": 1')
            terminal.expect("nonsense")
            terminal.expect("Logout successful")
            self.assertEqual(terminal.wait(), 0)

    def test_a_session_says_that_no_real_hsm_is_reached(self):
        with self.terminal("cloudhsm-cli", "interactive") as terminal:
            terminal.expect("This is localhsm")
            terminal.expect(PROMPT)
        self.assertEqual(self.estate.session("quit").stderr, "")

    def test_an_error_has_its_hint_for_a_person(self):
        with self.repl() as terminal:
            terminal.line("key list")
            terminal.expect('"error_code": 1')
            terminal.expect("Hint")
        piped = self.estate.session("key list")
        self.assertNotIn("Hint", piped.stderr + piped.stdout)

    def test_a_status_is_a_table_for_a_person(self):
        with self.terminal("localhsm", "status") as terminal:
            self.assertEqual(terminal.wait(), 0)
            self.assertNotIn('"error_code"', terminal.everything)
            self.assertIn(self.estate.clusters["source"], terminal.everything)
        self.assertEqual(self.estate.run("localhsm", "status").answer["error_code"], 0)

    def test_a_status_names_what_was_left_over(self):
        made = self.estate.lab_command(
            "cloudhsmv2", "create-cluster", "--hsm-type", "hsm2m.medium", "--mode", "FIPS",
            "--subnet-ids", "subnet-0000000000000001a").answer["Cluster"]["ClusterId"]
        os.remove(self.estate.config_path())
        with self.terminal("localhsm", "status") as terminal:
            self.assertEqual(terminal.wait(), 0)
            self.assertIn(f"ready to use yet: {made}.", terminal.everything)
            self.assertIn(f"not configured for these clusters: {self.estate.clusters['source']}.",
                          " ".join(terminal.everything.split()))


class KeyTest(TerminalLab):
    """Each line is one quoted word, so the usage error shows exactly what the editor produced."""

    recipe = "keys"

    def press(self, terminal, *keys):
        """Sends each key after the previous one has been read, so that they don't look like pasted text."""
        for key in keys:
            terminal.send(key)
            terminal.await_read()

    def assertEdits(self, terminal, keys, expected):
        self.press(terminal, *keys, "\r")
        self.assertEqual(terminal.expect(r"unrecognized subcommand '([^\r]*)'\r")[1], expected, keys)
        terminal.expect(PROMPT)

    def test_word_motion_on_each_terminal(self):
        pairs = (("\x1b[1;5D", "\x1b[1;5C"), ("\x1b[1;3D", "\x1b[1;3C"), ("\x1bOd", "\x1bOc"),
                 ("\x1b\x1b[D", "\x1b\x1b[C"), ("\x1b[5D", "\x1b[5C"), ("\x1bb", "\x1bf"))
        with self.repl() as terminal:
            for left, right in pairs:
                self.assertEdits(terminal, ["'a attr.label=x-y'", left, left, left, "1", right, "2"],
                                 "a attr.1label2=x-y")

    def test_home_end_and_delete_on_each_terminal(self):
        with self.repl() as terminal:
            for home, end in ("\x1b[H", "\x1b[F"), ("\x1bOH", "\x1bOF"), ("\x1b[1~", "\x1b[4~"), ("\x1b[7~", "\x1b[8^"):
                self.assertEdits(terminal, ["xab", home, "\x1b[3~", end, "\x1b[3~", "c"], "abc")

    def test_no_key_becomes_text(self):
        keys = ("[5~ [6~ [2~ [5;5~ [6^ [2$ [5@ [1;2A [1;8B [a Ob [Z [E [G OP [1;2Q [15~ [24;5~ [34~ [11^ [[A [[E "
                "[27;5;9~ [97;5u [I [O x z \u00e9").split()
        with self.repl() as terminal:
            self.assertEdits(terminal, ["a", *("\x1b" + key for key in keys), "\x00", "b"], "ab")
            self.assertEdits(terminal, ["a" + "".join("\x1b" + key for key in keys) + "b"], "ab")
            self.assertEdits(terminal, ["ac", "\x1b", "[", "D", "b", "\x18", "\x1b[C", "d"], "abcd")

    def test_cutting_and_pasting_work_as_in_bash(self):
        with self.repl() as terminal:
            self.assertEdits(terminal, ["one.two", "\x1bb", "\x15", "\x05", "-", "\x19"], "two-one.")
            self.assertEdits(terminal, ["a b.c=d", "\x17", "\x7f"], "a")
            self.assertEdits(terminal, ["a.b.c", "\x1b\x7f", "\x1b\x7f", "\x19", "\x19"], "a.b.cb.c")
            self.assertEdits(terminal, ["a.b.c", "\x01", "\x1bd", "\x1b[3;5~", "\x0b", "x", "\x19"], "xa.b.c")

    def test_a_key_ends_a_search_and_acts(self):
        with self.repl() as terminal:
            self.assertEdits(terminal, ["first"], "first")
            self.assertEdits(terminal, ["\x12", "fir", "\x1b[C", "\x1b[F", "1"], "first1")
            self.assertEdits(terminal, ["\x12", "st1", "\x1b[1~", "2"], "2first1")
            self.assertEdits(terminal, ["\x12", "2fi", "\x1bf", "3"], "2first13")

    def test_up_recalls_a_mistyped_line_without_its_password(self):
        typo = "key generate-symetric aes --label orders --key-length-bytes 32"
        with self.repl() as terminal:
            for line, recalled in ((typo, typo), ("user create --username carol",) * 2, ("quit now",) * 2,
                                   ("key list --filter 'attr.label=a",) * 2,
                                   (f"logn --password {SECRET} --username alice", "logn --username alice"),
                                   (f"login --username 'alice --pasword={SECRET}", "login --username 'alice"),
                                   (f"loginHSM CU alice {SECRET}", "loginHSM CU alice")):
                terminal.line(line)
                terminal.expect("error:.*" + PROMPT)
                terminal.send(UP)
                terminal.expect_line(PROMPT + recalled)
                terminal.send(CTRL_C)
                terminal.expect(PROMPT)
        self.assertEqual(self.history(), "")

    def test_tab_inside_a_line_duplicates_nothing(self):
        with self.repl() as terminal:
            for keys in ["key list --verbose", *["\x02"] * 12], ["key lis --verbose", *["\x02"] * 10]:
                self.press(terminal, *keys, TAB, "\x01", "'", "\x05")
                self.assertEdits(terminal, ["'"], "key list --verbose")

    def test_the_line_is_redrawn_after_a_resize(self):
        with Terminal(["cloudhsm-cli", "interactive"], self.estate.environment(), self.estate.work, columns=30,
                      is_sized=True) as terminal:
            terminal.expect(PROMPT)
            self.press(terminal, "a" * 50)
            terminal.resize(40)
            self.press(terminal, "b")
            terminal.expect(re.escape("\x1b[A\r\x1b[J") + PROMPT + "a{25}")
            self.assertEdits(terminal, [], "a" * 50 + "b")

    def test_no_key_becomes_part_of_a_password(self):
        with self.repl() as terminal:
            terminal.line("login --username alice --role crypto-user")
            terminal.expect("Enter password:")
            terminal.line(UP + PASSWORD[:3] + "\x1b[1;5D\x1bOP\x1b[5~" + PASSWORD[3:])
            self.assertEqual(terminal.expect(r'"error_code": (\d)')[1], "0")

    def test_editrc(self):
        self.estate.write(".editrc", 'nonsense\nbind -v\nbind ^I rl_complete\nother:bind -e\n'
                                     'bind "\\e[5~" ed-move-to-beg\n')
        with self.terminal("cloudhsm-cli", "interactive", env={"HOME": self.estate.work}) as terminal:
            terminal.expect(r"Ignoring line 1 of.*" + PROMPT)
            # A password makes the session replace its editor.
            terminal.line(LOGIN_ALICE)
            terminal.expect('"error_code": 0.*' + PROMPT)
            self.assertEdits(terminal, ["xbd", "\x1b[D", "c", "\x1b0", "x", "A", "e", "\x1b[5~", "a"], "abcde")
            self.assertEdits(terminal, ["logo", TAB, "\x7f", "x"], "logoutx")
            self.assertEqual(terminal.everything.count("Ignoring"), 1)


class CompletionTest(TerminalLab):
    recipe = "keys"
    AES = "key generate-symmetric aes --label a --key-length-bytes 32 --attributes "

    def offered(self, line):
        return self.estate.cli("__complete", *line.split(" ")).stdout.split()

    def test_a_new_key_accepts_each_offered_attribute(self):
        self.estate.lab_command("set", "strict", "on")
        pair = "key generate-asymmetric-pair ec --curve secp256r1 --public-label a --private-label b "
        for line in self.AES, pair + "--public-attributes ", pair + "--private-attributes ":
            names = self.offered(line)
            self.assertIn("extractable=", names)
            values = [(self.offered(line + name) or [name + "0x01"])[-1] for name in names]
            self.estate.ask(*line.split(), *values, as_user=ALICE)

    def test_values(self):
        for line, expected in ((self.AES + "extractable=f", "extractable=false"),
                               (self.AES + "wrap=true wr", "wrap-with-trusted="),
                               ("key list --filter attr.class=priv", "attr.class=private-key"),
                               ("key list --filter attr.key-type=r", "attr.key-type=rsa"),
                               ("key list --filter attr.local=", "attr.local=false attr.local=true"),
                               ("key generate-symmetric aes --key-length-bytes ", "16 24 32"),
                               ("key set-attribute --name l", "label"),
                               ("key set-attribute --name extractable --value ", "false"),
                               ("key set-attribute --name sign --value ", "false true")):
            self.assertEqual(self.offered(line), expected.split(), line)

    def test_keys_and_paths_in_a_session(self):
        self.estate.write("notes.txt", "")
        key = self.estate.ask("key", "list", "--filter", "attr.label=unwrapping", as_user=ALICE)["matched_keys"][0]
        with self.terminal("cloudhsm-cli", "interactive", env={"HOME": self.estate.work}) as terminal:
            terminal.line(LOGIN_ALICE)
            terminal.expect('"error_code": 0.*' + PROMPT)
            terminal.send("key list --filter key-reference=0x" + TAB)
            terminal.await_read()
            terminal.send(TAB)
            terminal.expect(key["key-reference"])
            terminal.send(CTRL_C)
            terminal.expect(r"\^C.*" + PROMPT)
            terminal.send("key wrap aes-gcm --wrapping-filter attr.label=" + TAB)
            self.assertNotIn("unwrapping", terminal.expect("label=data.*" + PROMPT)[0])
            terminal.send(CTRL_C)
            terminal.expect(r"\^C.*" + PROMPT)
            terminal.send("key import pem --path ~/not" + TAB)
            terminal.await_read()
            terminal.line("--label n --key-type-class ec-public")
            terminal.expect(f"Invalid PEM file {self.estate.work}/notes.txt")

    def test_lists_fit_the_terminal_and_long_ones_ask_first(self):
        for number in range(120):
            self.estate.write(f"file-{number:03}", "")
        with Terminal(["cloudhsm-cli", "interactive"], self.estate.environment(), self.estate.work, columns=50,
                      is_sized=True) as terminal:
            terminal.expect(PROMPT)
            terminal.send("key import pem --path file-" + TAB)
            terminal.expect(r"Display all 120 possibilities\? \(y or n\)")
            terminal.send("n")
            self.assertNotIn("file-000", terminal.expect(".*?" + PROMPT)[0])
            terminal.send(TAB)
            terminal.expect(r"\(y or n\)")
            terminal.send("y")
            rows = terminal.expect(r"\r\n(.*?)\r\n" + PROMPT)[1].split("\r\n")
            self.assertEqual((len(rows), max(map(len, rows))), (24, 48))


class ShellSyntaxTest(TerminalLab):
    def test_tips(self):
        for line, tip in (("aws-cloudhsm > user list", "pasted prompt"), ("$ cloudhsm-cli user list", "pasted prompt"),
                          ("[ec2-user@host ~]$ cloudhsm-cli user list", "pasted prompt"),
                          ("# list the users", "comment"), ("user list # don't", "comment"),
                          ("key list --filter attr.label=a # mine", "comment"), ("user list | jq .", "pipes"),
                          ("key list --filter attr.label=a | jq .", "pipes"), ("user list >out", "redirection"),
                          ("user list; logout", "one command per line"),
                          ("(venv) me@host:~$ cloudhsm-cli user list", "pasted prompt"),
                          (r"PS C:\> .\cloudhsm-cli.exe user list", "pasted prompt"), (r"\q", "'quit'"),
                          ("clear", "Ctrl-L"), ("CLOUDHSM_ROLE=admin cloudhsm-cli user list", "'login'"),
                          ("localhsm approve token", "Ctrl-Z"), ("?", "'help'"), ("whoami", "prompt"),
                          ("user add --username bob", "user create"),
                          ("crypto sign ecdsa --path out", "no option to write a file")):
            self.assertRegex(self.estate.session(line).stderr, "tip: .*" + tip, line)
        self.assertNotIn("comment", self.estate.session("key generate-symmetric aes --label '#1'").stderr)


if __name__ == "__main__":
    lab.main()
