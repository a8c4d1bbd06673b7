#!/usr/bin/python3
"""Runs the same commands with the AWS CLI and with localhsm, and compares the output and exit status.

Each program uses its own copy of the same estate. The commands in same.txt must produce identical results. The commands
in different.txt are known to differ, and that file gives the reasons.

usage: compare.py [LINE...]

If you pass command lines, the script prints both programs' output for them instead of running the tests.
"""

import os
import re
import shlex
import shutil
import sys
import unittest

import lab
from awscli_judge import Judge

HERE = os.path.dirname(os.path.abspath(__file__))
API_CALL = os.environ.get("LOCALHSM_TEST_API_CALL") or os.path.join(lab.BUILD, "tests", "aws", "api-call")
# These are dummy credentials. The signed requests never leave this machine.
CREDENTIALS = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_EC2_METADATA_DISABLED": "true"}

CONFIG = """\
[default]
region = us-east-1

[profile europe]
region = eu-west-1
output = text

[profile "two words"]
output=yaml

[profile odd]
output = xml

[profile commented]
region = eu-west-1 # mine

[other]
region = eu-west-1
"""
SHARED = """\
[default]
aws_access_key_id = test

[asia]
region = ap-east-1
"""

FILES = {
    "filters.json": '{"states": ["ACTIVE"]}\n',
    "filters.txt": "states=ACTIVE",
    "tag.txt": "from a file, as it stands",
    "tags.json": '[{"Key": "a", "Value": "1"}, {"Key": "b", "Value": "2"}]',
    "input.json": '{"Filters": {"states": ["ACTIVE"]}}',
    "list.json": "[1]",
    "bytes": "bytes\n",
}

# These patterns match newly generated values, which differ between the AWS CLI's run and localhsm's run.
IDENTIFIER = re.compile(r"\b(cluster|hsm|backup|eni|sg)-([0-9a-z]{8,17})\b")
MOMENT = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?\+00:00")
REQUEST = re.compile(r"-----BEGIN CERTIFICATE REQUEST-----.*?-----END CERTIFICATE REQUEST-----", re.S)
# Matches the usage text that precedes a usage error. The text differs because it contains the program name.
FRAME = re.compile(r"\nusage: .*?\n\n(?:  \S.* help\n)+\n?", re.S)


class Both:
    """Runs commands with both the AWS CLI and localhsm, each on its own copy of an estate."""

    def __init__(self):
        self.lab = lab.Lab()
        self.estate = lab.Estate(self.lab, "ours")
        self.make()
        self.known = self.words_of(self.dump())
        self.theirs = os.path.join(self.lab.dir, "theirs")
        self.estate.freeze()
        self.judge = Judge(API_CALL, os.path.join(self.theirs, "home"))
        self.restore()

    def close(self):
        self.lab.close()

    def make(self):
        """Creates an active cluster, its clone, a tagged uninitialized cluster, and backups in two Regions."""
        estate, aws = self.estate, ("cloudhsmv2",)
        estate.lab_command("set", "password-cost", "fast")
        estate.lab_command("set", "lag", "none")
        estate.up("one", "--hsms", "2")
        backup = estate.lab_command(*aws, "describe-backups").answer["Backups"][0]["BackupId"]
        estate.lab_command("up", "--source-backup-id", backup, "--hsms", "1")
        new = estate.lab_command(
            *aws, "create-cluster", "--hsm-type", "hsm2m.medium", "--mode", "FIPS", "--subnet-ids",
            "subnet-0000000000000001b", "--tag-list", "Key=Team,Value=payments",
            "Key=Örtlich,Value=ja").answer["Cluster"]["ClusterId"]
        estate.lab_command(*aws, "create-hsm", "--cluster-id", new, "--availability-zone", "us-east-1b")
        estate.lab_command(*aws, "copy-backup-to-region", "--destination-region", "eu-west-1",
                           "--backup-id", backup)
        self.names = {"ID": estate.clusters["one"], "NEW": new, "BACKUP": backup}
        for name, text in FILES.items():
            estate.write(name, text)
        estate.write("config", CONFIG)
        estate.write("credentials", SHARED)

    def dump(self):
        return "".join(self.estate.lab_command("cloudhsmv2", operation, "--region", region).stdout
                       for operation in ("describe-clusters", "describe-backups")
                       for region in ("us-east-1", "eu-west-1"))

    @staticmethod
    def words_of(text):
        return {match[0] for pattern in (IDENTIFIER, MOMENT) for match in pattern.finditer(text)}

    def restore(self):
        self.estate.restore()
        shutil.rmtree(self.theirs, ignore_errors=True)
        shutil.copytree(self.estate.frozen, self.theirs, symlinks=True)

    def settled(self, text):
        """Replaces newly generated IDs, timestamps, and certificate requests in the text with placeholders."""
        text = IDENTIFIER.sub(lambda found: found[0] if found[0] in self.known
                              else found[1] + "-" + "x" * len(found[2]), text)
        text = MOMENT.sub(lambda found: found[0] if found[0] in self.known else "<time>", text)
        return REQUEST.sub("<request>", text)

    def environment(self, work, variables):
        return {**CREDENTIALS, "AWS_CONFIG_FILE": os.path.join(work, "config"), "AWS_PAGER": "",
                "AWS_SHARED_CREDENTIALS_FILE": os.path.join(work, "credentials"), "HOME": work, **variables}

    def has_new_whole_second(self, text):
        return any("." not in moment and moment not in self.known for moment in MOMENT.findall(text))

    def run(self, line):
        """Runs a command with the AWS CLI and with localhsm, and returns (status, stdout, stderr) for each."""
        results = self.run_once(line)
        # One timestamp in a thousand falls on a whole second. Both programs then omit the fraction, which changes the
        # layout of a table, so the two outputs can't be compared.
        if any(self.has_new_whole_second(out) for _, out, _ in results):
            self.restore()
            results = self.run_once(line)
        return tuple((status, self.settled(out), FRAME.sub("<usage>", self.settled(err)).strip())
                     for status, out, err in results)

    def run_once(self, line):
        for name, value in self.names.items():
            line = line.replace(f"<{name}>", value)
        words, variables = shlex.split(line), {}
        while "=" in words[0] and not words[0].startswith("-"):
            name, variables[name] = words.pop(0).split("=", 1)
        # Add the service name if it is missing. Lines include it only to test options that precede it.
        if "cloudhsmv2" not in words:
            words.insert(0, "cloudhsmv2")
        work = os.path.join(self.theirs, "work")
        theirs = self.judge.run(words, {
            "PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", **self.environment(work, variables)}, work)
        done = self.estate.run("localhsm", *words,
                               env=self.environment(self.estate.work, variables))
        ours = done.status, done.stdout, re.sub(r"\blocalhsm\b", "aws", done.stderr)
        return theirs, ours


def lines(name):
    """Yields each command line in the file, together with the nearest comment above that line."""
    said = ""
    with open(os.path.join(HERE, name), encoding="utf-8") as file:
        for line in file.read().splitlines():
            if line.startswith("#"):
                said = line[1:].strip()
            elif line:
                yield line, said


def changes(line):
    return not re.search(r"\b(describe|list|get)-", line)


class CompareTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.both = Both()

    @classmethod
    def tearDownClass(cls):
        cls.both.close()

    def compared(self, name):
        for line, said in lines(name):
            theirs, ours = self.both.run(line)
            if changes(line):
                self.both.restore()
            yield line, said, theirs, ours

    def test_output_matches_the_aws_cli(self):
        for line, _, theirs, ours in self.compared("same.txt"):
            with self.subTest(line):
                self.assertEqual(theirs, ours)

    def test_known_differences_still_exist(self):
        """Checks that the known differences still exist. If a command no longer differs, move it to same.txt."""
        for line, said, theirs, ours in self.compared("different.txt"):
            with self.subTest(line):
                self.assertTrue(said, "no reason is given")
                self.assertNotEqual(theirs, ours)


def show(given):
    both = Both()
    try:
        for line in given:
            for who, (status, out, err) in zip(("AWS CLI", "localhsm"), both.run(line)):
                print(f"== {who}: {line}\n{out}{err}\n## {status}")
    finally:
        both.close()


if __name__ == "__main__":
    if len(sys.argv) > 1 and not sys.argv[1].startswith("-"):
        show(sys.argv[1:])
    else:
        unittest.main(verbosity=1)
