#!/usr/bin/env python3
"""Runs every command of a manual page in one shell session, and compares the output with what the page shows.

usage: run.py PAGE BLOCKS_NOT_RUN [SHELL]

The session imitates a reader who has just installed the package. It belongs to an ordinary user, even if root starts
the test, and has the programs in its PATH and an empty working directory. Like an AWS operator, the reader has a
profile, a proxy, and XDG directories. SHELL defaults to bash, and the test is skipped if that shell isn't installed.
BLOCKS_NOT_RUN is the expected number of blocks marked "not run" (see markdown.py).

bash is interactive, and reads the commands from its standard input. As with pasted text, history expansion applies, and
a command that reads its standard input consumes the lines that follow. The session has no terminal.
"""

import collections
import os
import pathlib
import re
import shutil
import socket
import stat
import subprocess
import sys
import tempfile

import lab
import markdown
import postgres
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
SHARE_OF_THE_PAGE = "/usr/share/localhsm"
# An interactive bash reports some errors, such as a failed history expansion, without a nonzero exit status.
SHELL_ERROR = re.compile(r"(?m)^bash: .*")
# 'localhsm run' prints this warning where an ordinary user can't create namespaces, such as in a chroot.
NETWORK_WARNING = re.compile(r"(?m)^Warning: The command can reach the network, because this system .*\n")
# Each call of the AWS CLI takes most of a second, so only sessions that include one of these pages use it. The others
# use the substitute that 'localhsm run' supplies on a host without the AWS CLI, unless LOCALHSM_TEST_FULL_SIZE is 1.
WITH_AWS_CLI = {"docs/aws.md", "docs/scripts.md"}
AWS_CONFIG = """[profile ops]
region = eu-west-1
output = table
cli_binary_format = raw-in-base64-out
"""


def script(blocks):
    """Returns a shell script that runs the page's commands, and prints each one's number and exit status after it."""
    lines = [f"ended() {{ status_of_it=$?; printf '\\n{END}%s %s\\n' \"$1\" $status_of_it; return $status_of_it; }}"]
    lines.append("ended startup")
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


def install_file(source, target):
    """Copies a file so that every user can run it. A link wouldn't do, because the reader may have no access to it."""
    os.makedirs(os.path.dirname(target), exist_ok=True)
    shutil.copyfile(source, target)
    os.chmod(target, 0o755)


def install(top, substitutes_aws):
    """Copies the programs, libraries, and examples to 'top', where they find each other as in an installation."""
    root = pathlib.Path(markdown.ROOT)
    programs = [*lab.built("LOCALHSM_TEST_PROGRAMS", "{}"), unavailable.NEED_PACKAGE]
    if substitutes_aws:
        programs.append(root / "tests/lib/bin/aws")
    folders = {"bin": programs, "lib": map(os.environ.get, LIBRARY_VARIABLES),
               "java": [os.environ.get("LOCALHSM_TEST_JAR")]}
    for folder, files in folders.items():
        for file in filter(None, files):
            install_file(file, top / folder / os.path.basename(file))
    for folder in root / "scripts", root / "share":
        for file in filter(os.path.isfile, folder.rglob("*")):
            install_file(file, top / "share/localhsm" / file.relative_to(folder))


def openssl_directories(top):
    """Returns environment variables that let OpenSSL find both its own modules and ours, as after installation."""
    variables = {}
    for ours, variable, option in (("LOCALHSM_TEST_ENGINE", "OPENSSL_ENGINES", "-enginesdir"),
                                   ("LOCALHSM_TEST_PROVIDER", "OPENSSL_MODULES", "-modulesdir")):
        if ours in os.environ:
            system = subprocess.check_output(["openssl", "info", option], text=True).strip()
            variables[variable] = shutil.copytree(system, os.path.join(top, variable))
            install_file(os.environ[ours], os.path.join(variables[variable], "cloudhsm.so"))
    return variables


def public_temporary_directory():
    """Returns a directory for temporary files that the reader can reach, even if root's TMPDIR is private."""
    directory = pathlib.Path(tempfile.gettempdir()).resolve()
    is_public = all(path.stat().st_mode & stat.S_IXOTH for path in (directory, *directory.parents))
    return directory if is_public or os.geteuid() != 0 else "/tmp"


def create_reader(top):
    """Creates the reader's directories, and returns a command prefix that runs a program as an ordinary user."""
    prefix = []
    for name in "home", "work", "tmp", "crypto":
        (top / name).mkdir()
        # A sanitizer reads its suppressions from the checkout, to which another user may have no access.
        if not sanitizers.RUNTIME:
            prefix = postgres.give_away(top / name)
    # With ~/.aws/config, 'localhsm run' would refuse to start wherever the reader can't create namespaces.
    (top / "home/aws-config").write_text(AWS_CONFIG, encoding="utf-8")
    return prefix


def readers_environment(top, proxy_port):
    environment = sanitizers.inherited() | unavailable.inherited() | openssl_directories(top)
    environment |= {"PATH": f"{top}/bin:{os.environ['PATH']}", "HOME": f"{top}/home", "TMPDIR": f"{top}/tmp",
                    "LC_ALL": "C.UTF-8", "PS1": "", "PS2": "", "AWS_PROFILE": "ops",
                    "AWS_CONFIG_FILE": f"{top}/home/aws-config"}
    environment |= dict.fromkeys(("http_proxy", "https_proxy"), f"http://127.0.0.1:{proxy_port}")
    environment |= {f"XDG_{kind.upper()}_HOME": f"{top}/home/{kind}" for kind in ("cache", "config", "data", "state")}
    # The reader may be unable to write to the other tests' cache of primes, or to the counters of a coverage build.
    if environment.get("LOCALHSM_TEST_CRYPTO"):
        environment["LOCALHSM_TEST_CRYPTO"] = f"{top}/crypto"
    environment["GCOV_ERROR_FILE"] = os.devnull
    return environment


def adapt(text, top):
    """Points a script at the installation in 'top', and restores the cache of primes after each guide's opening."""
    text = text.replace(JAR_OF_THE_PAGE, f"{top}/java/{os.path.basename(JAR_OF_THE_PAGE)}")
    text = text.replace(SHARE_OF_THE_PAGE, f"{top}/share/localhsm")
    if os.environ.get("LOCALHSM_TEST_CRYPTO"):
        text = text.replace(markdown.OPENING, f"{markdown.OPENING} LOCALHSM_TEST_CRYPTO={top}/crypto")
    return text


def run(shell, text, substitutes_aws=False):
    """Runs the script 'text'. Returns a dict from command number to (exit status, output), and any later output."""
    os.umask(0o022)
    # Ignore cleanup errors, because a process that the page started may still be writing to the directory.
    with tempfile.TemporaryDirectory(prefix="localhsm-page-", dir=public_temporary_directory(),
                                     ignore_cleanup_errors=True) as name:
        top = pathlib.Path(name).resolve()
        top.chmod(0o755)
        install(top, substitutes_aws)
        typed = top / "typed"
        typed.write_text(adapt(text, top), encoding="utf-8")
        options, source = (["--norc", "--noediting", "-i"], typed) if shell == "bash" else ([typed], os.devnull)
        # Capture the output in a file. If a failed page left a server running, the server would keep a pipe open.
        with open(source, "rb") as commands, tempfile.TemporaryFile("a+b") as output, socket.socket() as proxy:
            # The socket reserves a port but doesn't listen, so every request to the proxy is refused.
            proxy.bind(("127.0.0.1", 0))
            environment = readers_environment(top, proxy.getsockname()[1])
            subprocess.run([*create_reader(top), shell, *options], cwd=top / "work", env=environment,
                           stdin=commands, stdout=output, stderr=subprocess.STDOUT, start_new_session=True, check=False)
            output.seek(0)
            printed = output.read().decode().replace(f"{top}/home", HOME_OF_THE_PAGE)
    unavailable.skip_if_endpoint_was_needed(printed)
    return split_output(NETWORK_WARNING.sub("", printed))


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
            yield from (f"{block.place}: {error}" for error in SHELL_ERROR.findall(found[str(number)][1]))
            continue
        for place, (command, shown) in enumerate(block.commands):
            name = f"{number}.{place}"
            if name not in found:
                yield f"{block.place}: the session ended in: {command}\n{rest}"
                return
            status, printed = found[name]
            yield from (f"{block.place}: {error}" for error in SHELL_ERROR.findall(printed) if error not in shown)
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
    pasted = [block for block in markdown.blocks(page) if block.language in ("sh", "console")]
    faults += [f"{block.place}: a comment, which an interactive zsh takes for words of the command"
               for block in pasted if not block.is_file and COMMENT.search("\n".join(block.lines))]
    faults += [f"{block.place}: a tab, which starts completion when it is pasted"
               for block in to_run if not block.is_file and "\t" in script([block])]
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
        is_full_size = os.environ.get("LOCALHSM_TEST_FULL_SIZE") == "1"
        substitutes_aws = not is_full_size and WITH_AWS_CLI.isdisjoint(block.page for block in blocks)
        faults = list(faults_of(blocks, *run(shell, prologue + script(blocks), substitutes_aws)))
    for fault in faults:
        print(fault)
    print(f"{len(blocks)} blocks run by {shell}, {len(faults)} fault(s)")
    return 1 if faults else 0


def main(page, not_run, shell="bash"):
    return check(shell, runnable(page), markup_faults(page, not_run))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
