"""A laboratory for the tests: the programs as they are installed, estates that are made once and put
back between cases, and ways to run commands.

The programs come from LOCALHSM_TEST_PROGRAMS (paths divided by ":"), which meson sets, or from the build
directory BUILD, and are copied to the bin directory of a prefix of their own. Nothing of the
caller's environment reaches them, except PATH. sharing.py says how the estates get into PostgreSQL.
"""

import contextlib
import fcntl
import functools
import json
import os
import pathlib
import re
import select
import shlex
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import unittest

import recipe_cache
import sanitizers
import sharing
import unavailable

ROOT = pathlib.Path(__file__).resolve().parents[2]


def latest_build():
    """Returns the directory of 'meson setup build' or that of scripts/test, whichever was built last."""
    candidates = ROOT / "build", pathlib.Path(os.environ.get("LOCALHSM_BUILD") or ROOT / "build", "gcc")
    logs = filter(os.path.exists, (directory / ".ninja_log" for directory in candidates))
    return max(logs, key=os.path.getmtime, default=ROOT / "build" / ".ninja_log").parent


BUILD = os.path.abspath(os.environ.get("LOCALHSM_TEST_BUILD") or latest_build())
PKCS11_MODULE = os.path.join(BUILD, "libraries", "pkcs11", "libcloudhsm_pkcs11.so")
# Meson passes the library only to the tests that depend on it. A test that is run directly always gets it.
if "LOCALHSM_TEST_PROGRAMS" not in os.environ and os.path.exists(PKCS11_MODULE):
    os.environ.setdefault("LOCALHSM_TEST_PKCS11", PKCS11_MODULE)
with open(ROOT / "meson.build") as build_file:
    # The rows of program_folders.
    PROGRAMS = tuple(sorted(re.findall(r"^  \['(.+)', '.+'\],$", build_file.read(), re.M)))
# Scripts that do what an operator does beside the programs.
TOOLS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "bin")

PASSWORD = "Passw0rd!"
ADMIN = {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": f"admin:{PASSWORD}"}
ALICE = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"alice:{PASSWORD}"}
BOB = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"bob:{PASSWORD}"}
NOBODY = {}

# Of random walks. It is fixed, so that a test fails because of a change, and not by chance.
SEED = int(os.environ.get("LOCALHSM_TEST_SEED") or 1)

# The status of a program in which a sanitizer found something: see tests/runner/supervise.py.
SANITIZER_STATUS = 99

LOGIN_ALICE = f"login --username alice --role crypto-user --password {PASSWORD}"
LOGIN_BOB = f"login --username bob --role crypto-user --password {PASSWORD}"
LOGIN_ADMIN = f"login --username admin --role admin --password {PASSWORD}"

# The first OpenSSL that will do.
OPENSSL_OR_NEWER = re.compile(r"OpenSSL ([0-9.]+) or newer")
# A refusal for the sake of the OpenSSL that the programs are linked with.
NEEDS_OPENSSL = re.compile(r"(?:ML-DSA|Ed25519ph(?: of a digest)?) needs " + OPENSSL_OR_NEWER.pattern +
                           r", but localhsm is using OpenSSL ([0-9.]+)")


class Result:
    """What a program left behind."""

    def __init__(self, command, status, stdout, stderr):
        self.command, self.status, self.stdout, self.stderr = command, status, stdout, stderr

    def __str__(self):
        return (f"{' '.join(self.command)}\nstatus {self.status}\nstdout:\n{self.stdout}\n"
                f"stderr:\n{self.stderr}")

    @property
    def answer(self):
        return json.loads(self.stdout)

    @property
    def data(self):
        return self.answer["data"]

    @property
    def answers(self):
        """All answers of a session, in order; text between them is left out."""
        decoder, found, at = json.JSONDecoder(), [], 0
        while (at := self.stdout.find("{", at)) >= 0:
            value, at = decoder.raw_decode(self.stdout, at)
            found.append(value)
        return found


class CommandFailed(AssertionError):
    pass


def version_of(text):
    """(3, 0) of "3.0.2"."""
    return tuple(int(number) for number in text.split(".")[:2])


@functools.cache
def openssl_version():
    """The version of OpenSSL here, which the programs are linked with, too."""
    words = subprocess.run(["openssl", "version"], check=True, capture_output=True,
                           encoding="utf-8").stdout.split()
    return version_of(words[1])


def lacks_openssl(answer):
    """Whether a command was refused for the sake of OpenSSL, and rightly so."""
    match = NEEDS_OPENSSL.fullmatch(answer["data"]) if answer["error_code"] == 1 else None
    return (match is not None and version_of(match[2]) == openssl_version()
            and openssl_version() < version_of(match[1]))


def built(variable, place):
    """Paths from a variable that meson sets, or else of what each program has at a place in BUILD."""
    if variable in os.environ:
        return os.environ[variable].split(":")
    paths = [os.path.join(BUILD, place.format(program)) for program in PROGRAMS]
    for path in paths:
        if not os.path.exists(path):
            sys.exit(f"{path} doesn't exist. Build localhsm as HACKING.md describes, or set LOCALHSM_TEST_BUILD to the "
                     "directory of a complete build.")
    return paths


class Lab:
    """One temporary directory that holds everything; a context manager."""

    def __init__(self):
        programs = built("LOCALHSM_TEST_PROGRAMS", "{}")
        self.dir = os.path.realpath(tempfile.mkdtemp(prefix="localhsm-test-"))
        self.prefix = os.path.join(self.dir, "prefix")
        self.bin = os.path.join(self.prefix, "bin")
        self.estates = {}
        os.makedirs(self.bin)
        for program in programs:
            # Some tests run the programs as other users, even if the build's umask was 077.
            os.chmod(shutil.copy2(program, self.bin), 0o755)
        if python := os.environ.get("LOCALHSM_TEST_PYTHON"):
            # Only the runbook's launcher passes the options -I and -S.
            self._wrap_python(f'"-I -S "*) exec {shlex.quote(python)} "$@"')

    def cache_runbook_bytecode(self):
        """Makes the runbook start faster, unless LOCALHSM_TEST_PYTHON has chosen its interpreter."""
        if os.environ.get("LOCALHSM_TEST_PYTHON"):
            return
        directory = os.path.join(self.prefix, "bytecode")
        os.mkdir(directory)
        options = "-I -S -B -X utf8"  # These are the options in scripts/migrate/launcher.sh.
        command = shlex.join([sys.executable, *options.split(), str(ROOT / "tests/lib/runbook_bytecode.py"), directory])
        self._wrap_python(f'"{options} -c "*) shift 6; exec {command} "$@"')

    def _wrap_python(self, clause):
        """Installs a python3 that applies a shell 'case' clause to its arguments, or else runs the tests' Python."""
        wrapper = pathlib.Path(self.program("python3"))
        wrapper.write_text(f'#!/bin/sh\ncase $* in {clause} ;; esac\nexec {shlex.quote(sys.executable)} "$@"\n')
        wrapper.chmod(0o755)

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        self.close()

    def close(self):
        shutil.rmtree(self.dir, ignore_errors=True)

    def program(self, name):
        return os.path.join(self.bin, name)

    def estate(self, recipe):
        """The estate of a recipe of recipes.py, as it was when it was made."""
        import recipes  # which is made of what stands here

        if recipe not in self.estates:
            estate = Estate(self, recipe)
            recipe_cache.follow(recipes.RECIPES[recipe], estate)
            estate.freeze()
            self.estates[recipe] = estate
        else:
            self.estates[recipe].restore()
        return self.estates[recipe]


class LiveSession:
    """A session that is fed line by line over pipes; a context manager that ends it."""

    # An invalid command, whose error message marks the end of the previous answer. Its first word is valid, because
    # the session hides any other line that follows a missing password.
    MARK = "key ~"
    # Seconds in which a command must have said something.
    PATIENCE = 120
    MARKED = re.compile(r"error: unrecognized subcommand '~'\n.*?try '--help'\.\n", re.S)

    def __init__(self, estate, *words, env=None):
        self.process = subprocess.Popen(
            [estate.lab.program("cloudhsm-cli"), "interactive", *words], cwd=estate.work,
            env=estate.environment(env or {}), start_new_session=True, encoding="utf-8",
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        self.process.kill()
        self.end()
        for stream in (self.process.stdout, self.process.stderr):
            stream.close()

    def end(self):
        """Ends the input, and gives the exit status."""
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()
        return self.process.wait()

    def write(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def ask(self, line):
        """The answer to a line that gets one on standard output."""
        self.write(line)
        text = ""
        for row in self.process.stdout:
            text += row
            if row == "}\n":
                return json.loads(text)
        raise CommandFailed(f"{line}: the session ended: {text}{self.process.stderr.read()}")

    def must(self, line):
        """The data of a line that must succeed."""
        answer = self.ask(line)
        if answer["error_code"] != 0:
            raise CommandFailed(f"{line}: {answer['data']}")
        return answer["data"]

    def watch(self, line):
        """What a line puts on standard output and on standard error."""
        try:
            self.write(line)
            self.write(self.MARK)
        except BrokenPipeError:
            return "", ""
        seen = {self.process.stdout: "", self.process.stderr: ""}
        live = set(seen)
        while live and not self.MARKED.search(seen[self.process.stderr]):
            ready, _, _ = select.select(list(live), [], [], self.PATIENCE)
            if not ready:
                raise CommandFailed(f"{line}: the session says no more: {list(seen.values())}")
            for stream in ready:
                seen[stream] += self.take(stream, live)
        while self.process.stdout in select.select(list(live), [], [], 0)[0]:
            seen[self.process.stdout] += self.take(self.process.stdout, live)
            if self.process.stdout not in live:
                break
        return (seen[self.process.stdout],
                self.MARKED.sub("", seen[self.process.stderr]))

    @staticmethod
    def take(stream, live):
        data = os.read(stream.fileno(), 65536)
        if not data:
            live.discard(stream)
        return data.decode("utf-8", "replace")


class Estate:
    """A home, a client host and a working directory under one directory."""

    def __init__(self, lab, name):
        self.lab = lab
        self.dir = os.path.join(lab.dir, name)
        self.home = os.path.join(self.dir, "home")
        self.client = os.path.join(self.dir, "client")
        self.work = os.path.join(self.dir, "work")
        self.frozen = os.path.join(lab.dir, "frozen", name)
        # Ids of clusters by the names that recipes and cases give them.
        self.clusters = {}
        # The IV that wrapped-gcm.bin was made with.
        self.iv = None
        os.makedirs(self.work)
        # Where its rows are, unless they are in SQLite.
        self.schema = None
        if sharing.DATABASE:
            self.schema = sharing.Schema(sharing.DATABASE)
            self.schema.share(self)

    def environment(self, *more):
        """No HOME, no locale but C.UTF-8, no terminal, no settings of AWS CLI; more are dictionaries."""
        env = {
            "PATH": f"{self.lab.bin}:{TOOLS}:{os.environ['PATH']}",
            "LC_ALL": "C.UTF-8",
            "LOCALHSM_HOME": self.home,
            "LOCALHSM_CLIENT": self.client,
            "AWS_CONFIG_FILE": os.devnull,
            "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
            **sanitizers.inherited(),
            **unavailable.inherited(),
        }
        for variables in more:
            env.update(variables)
        return {name: value for name, value in env.items() if value is not None}

    def run(self, program, *words, env=None, stdin="", timeout=120, check=False, cwd=None):
        """Runs one program to its end, in a session of its own: there is no terminal to ask on.
        check: anything but status 0 is a CommandFailed."""
        command = [program, *words]
        done = subprocess.run(command, input=stdin, env=self.environment(env or {}),
                              executable=shutil.which(program, path=self.environment()["PATH"]),
                              cwd=cwd or self.work, timeout=timeout, check=False,
                              start_new_session=True, capture_output=True, encoding="utf-8", errors="surrogateescape")
        result = Result(command, done.returncode, done.stdout, done.stderr)
        if done.returncode == SANITIZER_STATUS or done.returncode < 0:
            raise CommandFailed(f"crashed: {result}")
        unavailable.skip_if_endpoint_was_needed(done.stdout + done.stderr)
        if self.schema:
            self.schema.check(self)
        if check and done.returncode != 0:
            raise CommandFailed(str(result))
        return result

    def cli(self, *words, as_user=None, **more):
        """A single command of cloudhsm-cli."""
        env = {**(as_user or NOBODY), **more.pop("env", {})}
        return self.run("cloudhsm-cli", *words, env=env, **more)

    def ask(self, *words, as_user=None, **more):
        """The data of a single command that must succeed."""
        return self.cli(*words, as_user=as_user, check=True, **more).data

    def lab_command(self, *words, **more):
        return self.run("localhsm", *words, check=True, **more)

    def lab_verdict(self, *words, **more):
        """A command of localhsm that judges something. Its status must agree with its verdict, which may be either."""
        result = self.run("localhsm", *words, **more)
        if result.stdout.startswith("{"):
            is_valid = result.answer["error_code"] == 0 and result.status == int(not result.data["passed"])
        else:
            is_valid = result.stdout != "" and result.status in (0, 1)
        if not is_valid:
            raise CommandFailed(str(result))
        return result

    def session(self, *lines, **more):
        """A here-document to `cloudhsm-cli interactive`."""
        text = "".join(line + "\n" for line in lines)
        words = more.pop("words", [])
        return self.run("cloudhsm-cli", "interactive", *words, stdin=text, **more)

    def shell(self, script, check=True, **more):
        """A bash script in the working directory."""
        return self.run("bash", "-c", "set -o pipefail\n" + script, check=check, **more)

    def path(self, *names):
        return os.path.join(self.work, *names)

    def write(self, name, data):
        with open(self.path(name), "wb") as file:
            file.write(data if isinstance(data, bytes) else data.encode())
        return self.path(name)

    def read(self, name):
        with open(self.path(name), "rb") as file:
            return file.read()

    def config_path(self):
        return os.path.join(self.client, "etc", "cloudhsm-cli.cfg")

    def config(self):
        with open(self.config_path(), encoding="utf-8") as file:
            return json.load(file)

    def log(self):
        path = os.path.join(self.client, "run")
        text = ""
        for name in sorted(os.listdir(path)) if os.path.isdir(path) else []:
            if name.startswith("cloudhsm-cli.log"):
                with open(os.path.join(path, name), encoding="utf-8", errors="replace") as file:
                    text += file.read()
        return text

    def freeze(self):
        shutil.copytree(self.dir, self.frozen, symlinks=True)
        if self.schema:
            self.lab_command("snapshot", "save", self.frozen + ".snapshot", "--replace")

    def restore(self):
        kept = self.schema.load(self, self.frozen + ".snapshot") if self.schema else {}
        shutil.rmtree(self.dir)
        shutil.copytree(self.frozen, self.dir, symlinks=True)
        for path, data in kept.items():
            path.write_bytes(data)

    # What recipes are made of.

    def up(self, name, *options):
        """Makes a cluster ready and remembers its id under name."""
        answer = self.lab_command("up", *options, "--admin-password", PASSWORD).data
        self.clusters[name] = answer["cluster-id"]
        return answer

    def make_users(self, *names, cluster=None):
        where = ["--cluster-id", cluster] if cluster else []
        for name in names:
            self.ask("user", "create", "--username", name, "--role", "crypto-user",
                     "--password", PASSWORD, *where, as_user=ADMIN)

    def newest_backup(self):
        """The id of the newest backup, made by an HSM that comes and goes."""
        cluster = self.clusters["source"]
        made = self.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", cluster,
                                "--availability-zone", self.zone()).answer["Hsm"]["HsmId"]
        self.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", cluster, "--hsm-id", made)
        backups = self.lab_command("cloudhsmv2", "describe-backups").answer["Backups"]
        return max(backups, key=lambda backup: backup["CreateTimestamp"])["BackupId"]

    def zone(self):
        clusters = self.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
        return sorted(clusters[0]["SubnetMapping"])[0]

    def destroy(self):
        self.lab_command("destroy", "--yes", *(["--name", self.schema.name] if self.schema else []))

    def database(self):
        return os.path.join(self.home, "estate.db")

    def sql(self, statement, *values):
        """Reads or edits rows from outside of the programs. Returns the rows. Write SQL that both databases take."""
        if self.schema:
            return self.schema.sql(statement, *values)
        with contextlib.closing(sqlite3.connect(self.database(), timeout=30)) as database, database:
            return database.execute(statement, values).fetchall()

    @contextlib.contextmanager
    def writers_lock(self):
        """No program can change the estate until the block ends."""
        if self.schema:
            with self.schema.writers_lock():
                yield
        else:
            with open(os.path.join(self.home, "estate.lock"), "rb") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                yield

    def tables(self):
        query = ("SELECT tablename FROM pg_tables WHERE schemaname = current_schema" if self.schema else
                 "SELECT name FROM sqlite_master WHERE type = 'table'")
        return [name for name, in self.sql(query)]

    def stored(self):
        """All bytes of the files in the home, and of the rows that are elsewhere."""
        files = b"".join(path.read_bytes() for path in pathlib.Path(self.home).rglob("*") if path.is_file())
        return files + (self.schema.dump() if self.schema else b"")


class LabTest(unittest.TestCase):
    """A test case over one lab for the whole class."""

    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()

    @classmethod
    def tearDownClass(cls):
        cls.lab.close()

    def assertRefused(self, result, text=None, status=1):
        """An answer with error_code 1 and exactly this text, or matching a compiled pattern."""
        self.assertEqual(result.status, status, str(result))
        answer = result.answer
        self.assertEqual(answer["error_code"], 1, str(result))
        self.assertIsInstance(answer["data"], str)
        self.assertText(answer["data"], text)

    def assertUsage(self, result, *words):
        """A usage error on stderr that has these words in it."""
        self.assertEqual(result.status, 2, str(result))
        self.assertEqual(result.stdout, "", str(result))
        for word in words:
            self.assertIn(word, result.stderr)

    def assertStartError(self, result, text=None):
        """One line on stderr, nothing on stdout, status 1."""
        self.assertEqual(result.status, 1, str(result))
        self.assertEqual(result.stdout, "", str(result))
        line, *hints = result.stderr.splitlines()
        self.assertEqual(hints, [], str(result))
        match = re.fullmatch(r'Error: "(.*)"', line)
        self.assertIsNotNone(match, str(result))
        self.assertText(match[1], text)

    def assertText(self, actual, text):
        if isinstance(text, re.Pattern):
            self.assertRegex(actual, text)
        elif text is not None:
            self.assertEqual(actual, text)


def exhaustive(method):
    """Marks a test case for the suite 'exhaustive'. See "Exhaustive tests" in tests/README.md."""
    method.is_exhaustive = True
    return method


def main():
    """Runs the test cases. It accepts the arguments of unittest, which may follow these options:

    --except TEXT     Run the cases that `-k TEXT` doesn't select.
    --exhaustive      Run only the cases that are marked as exhaustive.
    --no-exhaustive   Run only the cases that aren't marked.
    """
    arguments, loader = list(sys.argv), unittest.TestLoader()
    names_of, excluded, wanted_marks = loader.getTestCaseNames, [], {False, True}
    while arguments[1:2] in (["--except"], ["--exhaustive"], ["--no-exhaustive"]):
        option = arguments.pop(1)
        if option == "--except":
            excluded.append(arguments.pop(1))
        else:
            wanted_marks = {option == "--exhaustive"}
    loader.getTestCaseNames = lambda case: [name for name in names_of(case)
                                            if not any(text in name for text in excluded)
                                            and hasattr(getattr(case, name), "is_exhaustive") in wanted_marks]
    unittest.main(argv=arguments, testLoader=loader, verbosity=2)
