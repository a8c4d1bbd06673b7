"""Helpers for the tests of ckdemo, the menu-driven PKCS #11 tool for Luna HSMs.

Tests write their responses to ckdemo's prompts as one string, separated by spaces. For example, "45 16 32" selects menu
entry 45 (generate a key), key type 16 (AES), and a length of 32 bytes.
"""

import re

import lab
import terminal

LOGIN = "1 1 1 3 1 password"
FLAGS = ("token", "sensitive", "private", "encrypt", "sign", "wrap", "derive", "extractable", "modifiable")


def flags(*off):
    return " ".join("0" if name in off else "1" for name in FLAGS)


ALL = flags()
AES = f"45 16 32 {ALL}"
EC = f"45 15 2 {ALL}"


def codes(text):
    return re.findall(r"^Status: .*\(CKR_(\w+)\)", text, re.M)


class DemoTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("luna")
        self.estate.write("message", "0123456789abcdef")
        self.login = LOGIN

    def feed(self, answers, **more):
        return self.estate.run("ckdemo", stdin="".join(word + "\n" for word in answers.split()), **more)

    def demo(self, answers, last="OK"):
        """Runs a ckdemo session and returns its output.

        The last menu entry must return the PKCS #11 code 'last', and all other entries must succeed.
        """
        text = self.feed(f"{self.login} {answers} 0", check=True).stdout
        self.assertEqual(codes(text), ["OK"] * (text.count("Enter your choice") - 2) + [last], answers)
        self.assertNotIn("Please enter", text)
        return text

    def make(self, answers):
        return re.findall(r": +(\d+) \(0x", self.demo(answers))

    def attributes(self, handle):
        return dict(re.findall(r"^CKA_(\w+)=(.*)", self.demo(f"27 {handle}"), re.M))

    def handles(self, search="6"):
        return re.findall(r"^Handle (\d+)", self.demo(f"26 {search}"), re.M)

    def lunash(self, line, serial="150001"):
        self.estate.run("lunash", *f"hsm login -password so-password {line}".split(), check=True,
                        env={"LOCALHSM_LUNA": serial})

    def policy(self, code, value, **more):
        self.lunash(f"partition changePolicy -partition partition1 -policy {code} -value {value}", **more)

    def add_appliance(self, *options):
        self.estate.lab_command("up", "--hsm-type", "luna", "--admin-password", "so-password",
                                "--partition-password", "password", *options)

    def terminal(self):
        return terminal.Terminal([self.lab.program("ckdemo")], self.estate.environment(), self.estate.work)

    @staticmethod
    def log_in(screen, slot):
        screen.line(f"1\r{slot}\r1\r3\r1")
        screen.expect("Enter PIN +: ")
        screen.line("password")
        screen.expect("CKR_OK")


main = lab.main
