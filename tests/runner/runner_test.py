"""Tests the test runner's own scripts."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

import names
import packages
import restrict_path
import stub_packages
import undeclared

HERE = pathlib.Path(__file__).parent
SUPERVISE = [sys.executable, HERE / "supervise.py", "sh", "-c"]
# Starts a daemon in a new session, with a worker that ignores SIGTERM and keeps the test's standard error open.
DAEMON = """setsid -f sh -c 'trap "" TERM; sleep 900 & echo $$ $! "$(mktemp)"; wait' | head -n 1"""


def supervise(script, **variables):
    environment = os.environ | {"LOCALHSM_TEST_STUBS": ""} | variables
    return subprocess.run([*SUPERVISE, script], env=environment, capture_output=True, text=True, check=False)


class SuperviseTest(unittest.TestCase):
    def assertCleanedUp(self, line):
        server, worker, file = line.split()
        self.assertEqual([], list(filter(os.path.exists, (f"/proc/{server}", f"/proc/{worker}", file))))

    def test_processes_and_files_are_cleaned_up_after_a_test(self):
        for ending, status in {"exit 0": 0, "exit 1": 1, "exit 77": 77, "kill -KILL $$": 137}.items():
            with self.subTest(ending):
                done = supervise(f"{DAEMON}; {ending}")
                self.assertEqual(status, done.returncode)
                self.assertCleanedUp(done.stdout)

    def test_processes_and_files_are_cleaned_up_after_a_timeout(self):
        with subprocess.Popen([*SUPERVISE, f"{DAEMON}; sleep 900"], stdout=subprocess.PIPE, text=True) as process:
            line = process.stdout.readline()
            process.terminate()
        self.assertEqual(128 + signal.SIGTERM, process.returncode)
        self.assertCleanedUp(line)

    def test_the_processor_time_includes_daemons(self):
        busy = f"{sys.executable} -c 'import time\nwhile time.process_time() < 0.3: pass'"
        last = supervise(f"setsid -f {busy} | cat").stderr.splitlines()[-1]
        self.assertGreater(float(last.removeprefix("Processor time: ").removesuffix(" s")), 0.25)

    def test_signals_reach_a_test(self):
        for number in (signal.SIGPIPE, signal.SIGTERM):
            self.assertEqual(128 + number, supervise(f"kill -{number:d} $$").returncode)


class EnvironmentTest(unittest.TestCase):
    def inherited(self, variables):
        """Returns those of the variables that reach a test with their values."""
        received = supervise("env -0", **variables).stdout.split("\0")
        return {name: value for name, value in variables.items() if f"{name}={value}" in received}

    def test_the_users_settings_do_not_reach_a_test(self):
        settings = ("HOME", "XDG_STATE_HOME", "LOCALHSM_HOME", "CLOUDHSM_PIN", "AWS_PROFILE", "AWS_CONFIG_FILE",
                    "AWS_SECRET_ACCESS_KEY", "http_proxy", "CDPATH", "TZ", "PGHOST", "ANY_OTHER_SETTING")
        self.assertEqual({}, self.inherited(dict.fromkeys(settings, "/operator")))

    def test_the_tests_own_settings_reach_a_test(self):
        settings = dict.fromkeys(("LOCALHSM_TEST_SEED", "CK_DEFAULT_TIMEOUT", "MALLOC_PERTURB_", "PYTHONPATH"), "7")
        self.assertEqual(settings, self.inherited(settings))
        self.assertIn(":verbosity=1:", supervise("echo $ASAN_OPTIONS", ASAN_OPTIONS="verbosity=1").stdout)

    def test_a_test_gets_a_standard_umask_and_an_empty_home_directory(self):
        self.assertEqual("0022\n", subprocess.check_output([*SUPERVISE, "umask && ls -A ~"], umask=0o077, text=True))


class SanitizerTest(unittest.TestCase):
    """A sanitizer report must fail a test, even if the test itself exits successfully."""

    def assertFound(self, text, sanitizer, source):
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run(["gcc", "-x", "c", f"-fsanitize={sanitizer}", "-pthread", "-o", f"{folder}/faulty", "-"],
                           input="#include <pthread.h>\n#include <stdlib.h>\n" + source, text=True, check=True)
            done = supervise(f"{folder}/faulty >/dev/null 2>&1 & wait; true")
        self.assertEqual(1, done.returncode)
        self.assertIn(text, done.stderr)

    def test_memory_leak_fails_the_test(self):
        self.assertFound("detected memory leaks", "address", "int main(void) { for (int i = 9; i--;) malloc(9); }")

    def test_data_race_fails_the_test(self):
        self.assertFound("data race", "thread", """
            int count, is_done;
            void *add(void *unused) { count++; __atomic_store_n(&is_done, 1, __ATOMIC_RELAXED); return unused; }
            int main(void) {
                pthread_t thread;
                pthread_create(&thread, NULL, add, NULL);
                while (!__atomic_load_n(&is_done, __ATOMIC_RELAXED));
                count++;
                pthread_join(thread, NULL);
            }""")


@unittest.skipUnless(shutil.which("dpkg-query"), "this system has no Debian packages")
class UndeclaredTest(unittest.TestCase):
    """Tests the detection of undeclared dependencies. Only the 'build' group is declared, which excludes curl and
    boto3.
    """

    @classmethod
    def setUpClass(cls):
        cls.provided = packages.Provided(["build"])
        cls.path = tempfile.mkdtemp()
        cls.addClassCleanup(shutil.rmtree, cls.path)
        restrict_path.fill(cls.path, cls.provided)

    def test_declared_essential_and_implied_programs_run(self):
        done = supervise("openssl version && sed --version && awk 'BEGIN {}' && ld -v", LOCALHSM_TEST_PATH=self.path)
        self.assertEqual(0, done.returncode, done.stderr)

    def test_an_undeclared_program_fails_the_test(self):
        for script in ("curl -V", "! curl -V 2>/dev/null", "curl -V || exit 77", 'env -i PATH="$PATH" curl -V | cat'):
            with self.subTest(script):
                done = supervise(script, LOCALHSM_TEST_PATH=self.path)
                self.assertEqual(1, done.returncode)
                self.assertIn("the test called curl", done.stderr)

    def test_an_old_node_does_not_hide_a_newer_one(self):
        with tempfile.TemporaryDirectory() as top:
            programs = [pathlib.Path(top, version, "node") for version in ("18.20.4", "26.1.0", "8.17.0")]
            for program in programs:
                program.parent.mkdir()
                program.write_text(f"#!/bin/sh\necho {program.parent.name}\n", encoding="utf-8")
                program.chmod(0o755)
            provided = unittest.mock.Mock(declared={"nodejs"})
            with unittest.mock.patch.dict(os.environ, PATH=":".join(str(program.parent) for program in programs)):
                restrict_path.fill(top, provided)
            self.assertEqual(programs[1], pathlib.Path(top, "node").readlink())

    def test_dependencies_that_bypass_path_are_detected(self):
        for line in ("/usr/bin/curl -V", 'run(["/bin/curl"])', "#!/bin/zsh", "-cp a:/usr/share/java/bcpkix.jar",
                     "import os, boto3", "from boto3.session import Session", "PATH=/usr/bin:$PATH",
                     '{"PATH": f"{ours}:/usr/bin:/bin"}'):
            with self.subTest(line):
                self.assertEqual(1, len(list(undeclared.faults({"test": line}, self.provided))))

    def test_harmless_lines_pass(self):
        text = '#!/bin/sh\n/usr/bin/openssl\n"$lab"/bin/curl\nimport json\nPATH=$PATH:/usr/sbin\nPATH=$lab/bin:$PATH'
        self.assertEqual([], list(undeclared.faults({"test": text}, self.provided)))


class UnavailablePackageTest(unittest.TestCase):
    """A test that uses an unavailable package is skipped, and no other test is affected."""

    AWSCLI = "the package awscli is 1.22.34, and has to be 2.9 or newer"

    @classmethod
    def setUpClass(cls):
        cls.top = pathlib.Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.top)
        stub_packages.fill(cls.top / "stubs", ["awscli is 1.22.34, and has to be 2.9 or newer", "haproxy is missing"])

    def supervise(self, script, **variables):
        return supervise(script, LOCALHSM_TEST_STUBS=str(self.top / "stubs"), **variables)

    def assertSkipped(self, reason, done):
        self.assertEqual((77, reason), (done.returncode, done.stderr.splitlines()[-2]))

    def test_each_use_of_the_package_skips_the_test(self):
        for script in ("aws --version", "! aws 2>/dev/null", 'env -i PATH="$PATH" aws | cat',
                       f"{sys.executable} -Bc 'import awscli.clidriver'", f"{HERE}/../lib/bin/need-package awscli"):
            with self.subTest(script):
                self.assertSkipped(self.AWSCLI, self.supervise(script))

    def test_the_users_own_program_does_not_run(self):
        (self.top / "aws").symlink_to(shutil.which("echo"))
        done = self.supervise("aws ran", PATH=f"{self.top}:{os.environ['PATH']}")
        self.assertSkipped(self.AWSCLI, done)
        self.assertEqual("", done.stdout)

    def test_a_test_does_not_wait_for_a_missing_server(self):
        self.assertSkipped("the package haproxy is missing", self.supervise("haproxy & sleep 900"))

    def test_other_tests_keep_their_results(self):
        for status in 0, 1:
            done = self.supervise(f"{HERE}/../lib/bin/need-package junit5 && exit {status}")
            self.assertEqual(status, done.returncode)

    def test_nothing_is_skipped_on_debian_12_and_13_or_in_ci(self):
        for environment, system, version, must_run in (
                ({}, "debian", "12", True), ({}, "debian", "13", True), ({"CI": "true"}, "ubuntu", "24.04", True),
                ({}, "ubuntu", "24.04", False), ({"CI": ""}, "ubuntu", "24.04", False), ({}, "debian", "14", False)):
            reason = stub_packages.why_all_tests_must_run(environment, {"ID": system, "VERSION_ID": version}, ["zip"])
            self.assertEqual(must_run, reason is not None, (environment, system, version))
        done = subprocess.run([sys.executable, HERE / "stub_packages.py", self.top / "none"], input="zip is missing\n",
                              env=os.environ | {"CI": "true"}, capture_output=True, text=True, check=False)
        self.assertEqual(1, done.returncode)
        self.assertIn("No test may be skipped here, because the variable CI is set", done.stderr)

    def test_only_ci_requires_node(self):
        debian = {"ID": "debian", "VERSION_ID": "13"}
        self.assertIsNone(stub_packages.why_all_tests_must_run({}, debian, ["nodejs"]))
        self.assertIsNotNone(stub_packages.why_all_tests_must_run({}, debian, ["nodejs", "zip"]))
        self.assertIsNotNone(stub_packages.why_all_tests_must_run({"CI": "true"}, debian, ["nodejs"]))

    def test_the_contents_of_each_optional_package_are_known(self):
        def probes(*groups):
            listed = subprocess.check_output(["sh", f"{packages.ROOT}/scripts/deps", "--list", *groups], text=True)
            return {name: probe for name, *probe in map(str.split, listed.splitlines())}

        required = {"check", "postgresql", *probes("build")}
        for name, probe in probes("test", "postgres", "browser", "static", "portability").items():
            if name not in required and name not in stub_packages.CONTENTS:
                self.assertIn(name, probe, f"add the programs and modules of {name} to stub_packages.CONTENTS")


class FormatCheckTest(unittest.TestCase):
    def test_a_missing_or_different_clang_format_fails_the_check(self):
        with tempfile.TemporaryDirectory() as top:
            def status():
                command = [sys.executable, "-B", HERE / "../checks/lint.py", "clang-format", top, "cli/diagnose.c"]
                return subprocess.run(command, env={"PATH": top}, capture_output=True, check=False).returncode

            self.assertEqual(1, status())
            program = pathlib.Path(top, "clang-format-22")
            for version, expected in ("14.0.6", 1), ("23.1.0", 1), ("22.1.8", 0):
                program.write_text(f'#!/bin/sh\n[ "$1" != --version ] || echo clang-format version {version}\n')
                program.chmod(0o755)
                self.assertEqual(expected, status(), version)


class SummaryTest(unittest.TestCase):
    def summary(self, *results):
        members = ("name", "result", "stdout", "duration")
        lines = [json.dumps(each if isinstance(each, dict) else dict(zip(members, each))) for each in results]
        done = subprocess.run([sys.executable, HERE / "summary.py"], input="\n".join(lines), capture_output=True,
                              text=True, check=False)
        return done.returncode, done.stdout.splitlines()

    def test_skipped_tests_are_listed_with_reasons(self):
        self.assertEqual(
            (0, ["Skipped: a: no root", "Skipped in part: b: 1 case(s): no fish", "1 passed, 0 failed, 1 skipped"]),
            self.summary(("localhsm:unit / a", "SKIP", "no root\n"), ("b", "OK", "test_x ... skipped 'no fish'\n")))

    def test_times_are_summed_up_by_suite(self):
        _, lines = self.summary(("localhsm:unit+long / a", "OK", "Processor time: 1.00 s\n", 5),
                                ("unit - localhsm:b", "SKIP", "no root\nProcessor time: 2.50 s\n", 3))
        self.assertEqual(["3.5 8.0 all tests", "3.5 8.0 suite unit", "1.0 5.0 suite long", "2.5 3.0 b", "1.0 5.0 a", "",
                          "Skipped: b: no root"], [" ".join(line.split()) for line in lines[1:-1]])

    def test_duration_of_each_part_is_shown(self):
        results = {"part": "gcc"}, ("a", "OK"), {"seconds": 90}, {"part": "static"}, {"seconds": 6}
        self.assertEqual((0, ["Minutes: gcc 1.5, static 0.1", "1 passed, 0 failed, 0 skipped"]), self.summary(*results))

    def test_a_timeout_is_a_failure(self):
        self.assertEqual((1, ["Failed: a", "1 passed, 1 failed, 0 skipped"]),
                         self.summary(("a", "TIMEOUT"), ("b", "OK")))

    def test_failure_shows_the_last_lines_of_output(self):
        _, lines = self.summary(("a", "FAIL", "".join(f"line {number}\n" for number in range(100))))
        self.assertEqual(["Failed: a", "    line 70"], lines[:2])
        self.assertEqual(["    line 99", "0 passed, 1 failed, 0 skipped"], lines[-2:])

    def test_empty_results_count_as_a_failure(self):
        self.assertEqual((1, ["0 passed, 0 failed, 0 skipped"]), self.summary())


class NamedTestsTest(unittest.TestCase):
    def groups_for(self, *names):
        """Returns the package groups that `scripts/test one` requests from a mock scripts/deps, which then fails."""
        with tempfile.TemporaryDirectory() as directory:
            root = pathlib.Path(directory)
            (root / "tests").symlink_to(HERE.parent.resolve())
            (root / "scripts").mkdir()
            (root / "scripts/deps").write_text('echo "$@" >&2; exit 1')
            script = shutil.copy(HERE / "../../scripts/test", root / "scripts")
            return subprocess.run(["sh", script, "one", *names], capture_output=True, text=True).stderr.split()

    def test_a_named_test_gets_the_packages_of_its_suite(self):
        self.assertEqual(["build", "test"], self.groups_for("unit/client/wait"))
        self.assertEqual(["build", "static", "test"], self.groups_for("checks/lint/flake8"))
        self.assertEqual(["browser", "build", "postgres", "test"],
                         self.groups_for("browser/status_page", "postgres/page"))


class TranscriptDirectoriesTest(unittest.TestCase):
    def check(self, *suites):
        """Runs `names.py check` on a mock build that has 'transcripts/wrap' in these suites, or nowhere if none."""
        tests = [{"name": f"transcripts/{path.name}", "suite": ["localhsm:transcripts"]}
                 for path in (names.TESTS / "transcripts").iterdir() if any(path.glob("*.in")) and path.name != "wrap"]
        if suites:
            tests.append({"name": "transcripts/wrap", "suite": [f"localhsm:{suite}" for suite in suites]})
        with tempfile.TemporaryDirectory() as build:
            pathlib.Path(build, "meson-info").mkdir()
            pathlib.Path(build, "meson-info/intro-tests.json").write_text(json.dumps(tests))
            done = subprocess.run([sys.executable, names.__file__, "check", build, "--partial"], capture_output=True,
                                  text=True, check=False)
        return done.returncode, done.stderr.partition(". ")[0]

    def test_a_directory_in_the_default_tests_passes(self):
        self.assertEqual((0, ""), self.check("transcripts", "long"))

    def test_an_unregistered_directory_fails(self):
        self.assertEqual((1, "The default tests don't run tests/transcripts/wrap"), self.check())

    def test_a_directory_in_another_suite_fails(self):
        for suite in "thorough", "exhaustive", "static", "postgres", "browser":
            with self.subTest(suite=suite):
                self.assertEqual((1, "The default tests don't run tests/transcripts/wrap"),
                                 self.check("transcripts", suite))


class ReleaseTest(unittest.TestCase):
    """Tests what `scripts/test release` records and repeats, using mock parts that each report two results."""

    SCRIPT = """
        set -eu
        root=$PWD builds=$PWD/build scratch=$PWD/build results=$PWD/build/results
        title() { :; }
        run_part() {
            echo "running $1"
            case $1 in "$FAILING") result=FAIL ;; "$SKIPPING") result=SKIP ;; *) result=OK ;; esac
            printf '{"name": "%s", "result": "%s"}\\n' first OK "$1" "$result" >>"$results"
        }
        . "$0"
        release_parts='sanitize-all seeds portability'
        : >"$results"
        run_release
        print_release_table >build/table
    """
    PARTS = ["sanitize-all", "seeds", "portability"]

    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        (self.root / "build").mkdir()
        (self.root / "tests").symlink_to(HERE.parent.resolve())
        self.git("init", "--quiet")
        self.first = self.commit("source.c")

    def git(self, *arguments):
        return subprocess.check_output(["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *arguments],
                                       cwd=self.root, env={"PATH": os.environ["PATH"]}, text=True).strip()

    def commit(self, name):
        (self.root / name).touch()
        self.git("add", name)
        self.git("commit", "--quiet", "--message", name)
        return self.git("rev-parse", "--short", "HEAD")

    def parts_run(self, failing="", skipping=""):
        output = subprocess.check_output(["sh", "-c", self.SCRIPT, HERE.resolve() / "release.sh"], cwd=self.root,
                                         env=os.environ | {"FAILING": failing, "SKIPPING": skipping}, text=True)
        return [line.split()[1] for line in output.splitlines() if line.startswith("running ")]

    def table(self):
        return [" ".join(line.split()) for line in (self.root / "build/table").read_text().splitlines()[1:]]

    def test_only_the_failed_part_is_repeated_after_an_edit_to_the_manual(self):
        self.assertEqual(self.PARTS, self.parts_run(failing="seeds"))
        second = self.commit("README.md")
        self.assertEqual(["seeds"], self.parts_run())
        self.assertEqual([f"{part} {commit} unchanged 2 passed, 0 failed, 0 skipped"
                          for part, commit in zip(self.PARTS, (self.first, second, self.first))], self.table())
        results = map(json.loads, (self.root / "build/results").read_text().splitlines())
        self.assertEqual({"first", *self.PARTS}, {result["name"] for result in results})

    def test_changed_code_repeats_the_passed_parts_last(self):
        self.parts_run(failing="seeds")
        self.commit("new.c")
        self.assertEqual(["seeds", "sanitize-all", "portability"],
                         self.parts_run(failing="sanitize-all", skipping="portability"))
        self.assertEqual(["sanitize-all not passed", f"portability {self.first} changed 2 passed, 0 failed, 0 skipped"],
                         self.table()[::2])

    def test_a_skipped_step_is_not_a_pass(self):
        self.parts_run(failing="sanitize-all", skipping="portability")
        self.assertEqual("portability not passed", self.table()[2])
        self.assertEqual(["sanitize-all", "portability"], self.parts_run(skipping="sanitize-all"))
        self.assertEqual(f"sanitize-all {self.first} unchanged 1 passed, 0 failed, 1 skipped", self.table()[0])

    def test_uncommitted_code_is_not_recorded(self):
        (self.root / "source.c").write_text("int changed;")
        self.parts_run()
        self.assertEqual([f"{part} not passed" for part in self.PARTS], self.table())


class PortabilityTest(unittest.TestCase):
    """Tests how the part 'portability' reports its steps, using mock steps."""

    SCRIPT = """
        set -eu
        root=$PWD builds=$PWD/build scratch=$PWD results=$PWD/results
        title() { :; }
        . "$0"
        run_portability
    """

    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp()).resolve()
        self.addCleanup(shutil.rmtree, self.root)
        (self.root / "tests/portability").mkdir(parents=True)

    def summary(self, **steps):
        """Runs steps that consist of the given commands, and returns the summary's exit status and lines."""
        for name, commands in steps.items():
            script = self.root / "tests/portability" / name
            script.write_text(f"#!/bin/sh\nset -eu\n. '{HERE.resolve()}/../lib/portability.sh'\n{commands}\n")
            script.chmod(0o755)
        subprocess.run(["sh", "-c", self.SCRIPT, HERE.resolve() / "release.sh"], cwd=self.root, check=True,
                       stdout=subprocess.DEVNULL)
        done = subprocess.run([sys.executable, HERE / "summary.py"], input=(self.root / "results").read_text(),
                              capture_output=True, text=True, check=False)
        return done.returncode, done.stdout.splitlines()

    def test_a_missing_program_skips_the_step_with_the_reason(self):
        status, lines = self.summary(one="echo starting; need sh no-such-program; false", two="true")
        self.assertEqual((0, "1 passed, 0 failed, 1 skipped"), (status, lines[-1]))
        self.assertIn("Skipped: portability/one: no-such-program is not installed", lines)

    def test_a_failure_is_reported_and_the_next_step_runs(self):
        status, lines = self.summary(one=r"""printf 'a "quoted" \\ cause\n' >&2; exit 3""", two='touch "$work/ran"')
        self.assertEqual(1, status)
        self.assertEqual(["Failed: portability/one", r'    a "quoted" \ cause', "1 passed, 1 failed, 0 skipped"],
                         lines[-3:])
        self.assertTrue((self.root / "build/portability/two/ran").exists())


if __name__ == "__main__":
    unittest.main(verbosity=2)
