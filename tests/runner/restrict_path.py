"""Populates a directory that becomes the tests' only PATH entry, so that they see only a minimal Debian's programs.

usage: restrict_path.py DIRECTORY GROUP...

Each program that these scripts/deps groups install gets a symbolic link. Any other installed program whose name appears
in the tests gets a stub that records the call. supervise.py then fails the test, even if the test ignores the stub's
exit status. The link named node leads to the newest Node.js in PATH, because scripts/deps doesn't install Node.js.
"""

import os
import re
import shutil
import subprocess
import sys

import packages

# Optional programs. Tests check for them, and report what they skip if one is missing.
OPTIONAL = {"fish", "go", "moto_server", "puttygen", "terraform", "tofu"}
TRAP = """#!/bin/sh
echo "${0##*/}" >>"${0%/*}.calls"
echo "${0##*/}: not installed by scripts/deps" >&2
exit 127
"""


def programs_on_path():
    return {entry.name: os.path.abspath(entry.path)
            for folder in reversed(os.get_exec_path()) if os.path.isdir(folder) and os.access(folder, os.R_OK)
            for entry in os.scandir(folder) if os.access(entry.path, os.X_OK) and entry.is_file()}


def node_version(program):
    printed = subprocess.run([program, "--print", "process.versions.node"], capture_output=True, check=False).stdout
    return [int(number) for number in re.findall(rb"\d+", printed)]


def newest_node():
    programs = filter(None, (shutil.which("node", path=folder) for folder in os.get_exec_path()))
    return os.path.abspath(max(programs, key=node_version))


def fill(directory, provided):
    words = {word for _, text in packages.test_sources() for word in re.findall(r"\w[\w.+-]*", text)}
    for name, path in programs_on_path().items():
        place = os.path.join(directory, name)
        if name == "node" and "nodejs" in provided.declared:
            os.symlink(newest_node(), place)
        elif name in OPTIONAL or provided.has_program(name):
            os.symlink(path, place)
        elif name in words:
            with open(place, "w", encoding="utf-8") as file:
                file.write(TRAP)
            os.chmod(place, 0o755)


if __name__ == "__main__":
    fill(sys.argv[1], packages.Provided(sys.argv[2:]))
