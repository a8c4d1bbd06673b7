#!/usr/bin/env python3
"""Runs every command of a manual page in one shell session, and compares the output with what the page shows.

usage: run.py PAGE BLOCKS_NOT_RUN [SHELL]

The session imitates a reader who has just installed the package. It has the programs in its PATH, an empty home
directory, and an empty working directory outside the checkout. SHELL defaults to bash, and the test is skipped if that
shell isn't installed. BLOCKS_NOT_RUN is the expected number of blocks marked "not run" (see markdown.py).
"""

import collections
import os
import re
import shutil
import subprocess
import sys
import tempfile

import lab
import markdown
import sanitizers
import unavailable

SKIPPED = 77
END = "== end of "
# IDs and timestamps differ between runs. Timestamps are ignored, but each ID on the page must always correspond to the
# same ID in the actual output.
NAMES = re.compile(r"\b(?:cluster|hsm|backup|subnet|vpc|sg|eni)-[0-9a-z]{8,17}\b|\b0x[0-9a-f]{16}\b")
TIMES = re.compile(r"\b20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)?")
COMMENT = re.compile(r"(?m)(?:^|\s)#(?:\s|$)")
JAR_OF_THE_PAGE = "/opt/cloudhsm/java/cloudhsm-jce-5.18.1.jar"
HOME_OF_THE_PAGE = "/home/you"
LIBRARY_VARIABLES = ("LOCALHSM_TEST_PKCS11", "LOCALHSM_TEST_ENGINE", "LOCALHSM_TEST_PROVIDER")
# Matches the installed paths of scripts and examples, which the test replaces with paths in the source tree.
SHARED_FILE = re.compile(r"/usr/share/localhsm/([\w.-]+)")
# These pages reach the AWS CLI only through the runbook or 'collect', which call it many times. Each call takes most of
# a second, and docs/runbook.md tests both scripts with it, so these pages use the substitute that 'localhsm run'
# supplies on a host without the AWS CLI. With LOCALHSM_TEST_FULL_SIZE=1, they use the AWS CLI too.
WITHOUT_AWS_CLI = {"README.md", "docs/check.md", "docs/migrating.md", "docs/twin.md", "docs/verify.md"}


def in_the_tree(match):
    return os.path.join(markdown.ROOT, "share" if match[1].endswith(".json") else "scripts", match[1])


def script(blocks):
    """Returns a shell script that runs the page's commands, and prints each one's number and exit status after it."""
    lines = [f"ended() {{ status_of_it=$?; printf '\\n{END}%s %s\\n' \"$1\" $status_of_it; return $status_of_it; }}"]
    for number, block in enumerate(blocks):
        if block.language == "sh":
            typed = block.lines
            if block.is_file:
                typed = ["sh <<'END OF THE FILE'", *typed, "END OF THE FILE"]
            lines += ["set -e", *typed, "set +e", f"ended {number}"]
            continue
        for place, (command, _) in enumerate(block.commands):
            lines += [command, f"ended {number}.{place}"]
    return "\n".join(lines) + "\n"


def openssl_directories(top):
    """Returns environment variables that let OpenSSL find both its own modules and ours, as after installation."""
    variables = {}
    for ours, variable, option in (("LOCALHSM_TEST_ENGINE", "OPENSSL_ENGINES", "-enginesdir"),
                                   ("LOCALHSM_TEST_PROVIDER", "OPENSSL_MODULES", "-modulesdir")):
        if ours in os.environ:
            system = subprocess.check_output(["openssl", "info", option], text=True).strip()
            variables[variable] = shutil.copytree(system, os.path.join(top, variable))
            shutil.copy(os.environ[ours], os.path.join(variables[variable], "cloudhsm.so"))
    return variables


def run(shell, text, substitutes_aws=False):
    """Runs the script 'text'. Returns a dict from command number to (exit status, output), and any later output."""
    # Ignore cleanup errors, because a process that the page started may still be writing to the directory.
    with tempfile.TemporaryDirectory(prefix="localhsm-page-", ignore_cleanup_errors=True) as top:
        top = os.path.realpath(top)
        programs, home, work, scratch = (os.path.join(top, name) for name in ("bin", "home", "work", "tmp"))
        for folder in (programs, home, work, scratch):
            os.mkdir(folder)
        for program in lab.built("LOCALHSM_TEST_PROGRAMS", "{}"):
            shutil.copy2(program, programs)
        shutil.copy2(unavailable.NEED_PACKAGE, programs)
        if substitutes_aws:
            shutil.copy2(os.path.join(markdown.ROOT, "tests", "lib", "bin", "aws"), programs)
        # `localhsm run` looks for the libraries next to the programs, as in an installation.
        os.mkdir(os.path.join(top, "lib"))
        for library in filter(None, map(os.environ.get, LIBRARY_VARIABLES)):
            os.symlink(library, os.path.join(top, "lib", os.path.basename(library)))
        if "LOCALHSM_TEST_JAR" in os.environ:
            os.symlink(os.path.dirname(os.environ["LOCALHSM_TEST_JAR"]), os.path.join(top, "java"))
        text = text.replace(JAR_OF_THE_PAGE, os.environ.get("LOCALHSM_TEST_JAR", JAR_OF_THE_PAGE))
        text = SHARED_FILE.sub(in_the_tree, text)
        typed = os.path.join(top, "typed")
        with open(typed, "w", encoding="utf-8") as file:
            file.write(text)
        environment = sanitizers.inherited() | unavailable.inherited()
        environment |= {"PATH": f"{programs}:{os.environ['PATH']}", "LC_ALL": "C.UTF-8"}
        environment |= {"HOME": home, "TMPDIR": scratch}
        environment |= openssl_directories(top)
        # Capture the output in a file. If a failed page left a server running, the server would keep a pipe open.
        with tempfile.TemporaryFile("a+b") as output:
            subprocess.run([shell, typed], cwd=work, env=environment, stdin=subprocess.DEVNULL, stdout=output,
                           stderr=subprocess.STDOUT, check=False)
            output.seek(0)
            printed = output.read().decode().replace(home, HOME_OF_THE_PAGE)
    return split_output(printed)


def split_output(printed):
    """Splits the output of a script from script() into the results that run() returns."""
    found, begin = {}, 0
    for match in re.finditer(rf"\n{END}(\S+) (\d+)\n", printed):
        found[match[1]] = int(match[2]), printed[begin:match.start()].removesuffix("\n")
        begin = match.end()
    return found, printed[begin:]


class Names:
    """Maintains a one-to-one mapping between the IDs shown on the page and the IDs printed in this run."""

    def __init__(self):
        self.here, self.there = {}, {}

    def same(self, shown, printed):
        """Returns True if the two lines match, apart from timestamps and consistently renamed IDs."""
        shown, printed = TIMES.sub("<time>", shown), TIMES.sub("<time>", printed)
        if NAMES.sub("<name>", shown) != NAMES.sub("<name>", printed):
            return False
        return all(self.here.setdefault(ours, theirs) == theirs and self.there.setdefault(theirs, ours) == ours
                   for ours, theirs in zip(NAMES.findall(shown), NAMES.findall(printed)))

    def matches_at(self, passage, printed, at):
        """Returns True if 'passage' was printed starting at line 'at'. New ID mappings are kept only on a match."""
        before = dict(self.here), dict(self.there)
        lines = printed[at:at + len(passage)]
        if len(lines) == len(passage) and all(map(self.same, passage, lines)):
            return True
        self.here, self.there = before
        return False

    def differ(self, shown, printed):
        """Returns the first passage that is shown but wasn't printed, or None. Lines of "..." separate passages."""
        passages = [[]]
        for line in shown:
            if line == "...":
                passages.append([])
            else:
                passages[-1].append(line)
        at = 0
        for number, passage in enumerate(passages):
            last_start = len(printed) - len(passage)
            starts = range(at, last_start + 1) if number else [0]
            if number == len(passages) - 1:
                starts = [start for start in starts if start == last_start]
            start = next((start for start in starts if self.matches_at(passage, printed, start)), None)
            if start is None:
                return "\n".join(passage) or "(no output)"
            at = start + len(passage)
        return None


def faults_of(blocks, found, rest):
    """Yields a message for each command whose result differs from what the page shows."""
    names = collections.defaultdict(Names)
    for number, block in enumerate(blocks):
        if block.language == "sh":
            if str(number) not in found:
                yield f"{block.place}: a command failed:\n{rest}"
                return
            continue
        for place, (command, shown) in enumerate(block.commands):
            name = f"{number}.{place}"
            if name not in found:
                yield f"{block.place}: the session ended in: {command}\n{rest}"
                return
            status, printed = found[name]
            line = names[block.page].differ(shown, printed.split("\n") if printed else [])
            if line is not None:
                yield f"{block.place}: $ {command}\nshown and not printed:\n{line}\nprinted:\n{printed}\n"
            elif status != 0 and not shown:
                yield f"{block.place}: $ {command}\nstatus {status}, and the page does not show why\n"


def runnable(page):
    return [block for block in markdown.blocks(page) if not block.not_run]


def markup_faults(page, not_run):
    to_run = runnable(page)
    faults = [f"{block.place}: a block of '{block.language}' is not run, and has no comment that says why"
              for block in to_run if block.language not in ("sh", "console")]
    faults += [f"{block.place}: a comment, which an interactive zsh takes for words of the command"
               for block in to_run if not block.is_file and COMMENT.search("\n".join(block.lines))]
    left = len(markdown.blocks(page)) - len(to_run)
    if left != int(not_run):
        faults.append(f"{page}: {left} blocks are marked as not run, and tests/docs/meson.build says {not_run}")
    return faults


def check(shell, blocks, faults, prologue=""):
    """Runs the blocks unless 'faults' already lists errors. Prints all errors, and returns the exit status."""
    if not shutil.which(shell):
        print(f"{shell} is not installed")
        return SKIPPED
    if not faults and blocks:
        substitutes_aws = blocks[-1].page in WITHOUT_AWS_CLI and os.environ.get("LOCALHSM_TEST_FULL_SIZE") != "1"
        faults = list(faults_of(blocks, *run(shell, prologue + script(blocks), substitutes_aws)))
    for fault in faults:
        print(fault)
    print(f"{len(blocks)} blocks run by {shell}, {len(faults)} fault(s)")
    return 1 if faults else 0


def main(page, not_run, shell="bash"):
    return check(shell, runnable(page), markup_faults(page, not_run))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
