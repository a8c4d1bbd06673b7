#!/usr/bin/env python3
"""Runs the shell steps of the GitHub Action and the release workflow, and checks the CI workflow.

The tests work on a copy of the scripts. They replace scripts/package, apt-get, sudo, and gh with fakes that record
their arguments, so nothing is compiled, installed, or published.
"""

import os
import pathlib
import platform
import re
import shutil
import subprocess
import tarfile
import tempfile
import unittest

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
ACTION = yaml.safe_load((ROOT / "action.yml").read_text(encoding="utf-8"))["runs"]["steps"]
JOBS = yaml.safe_load((ROOT / ".github/workflows/release.yml").read_text(encoding="utf-8"))["jobs"]
CI_JOBS = yaml.safe_load((ROOT / ".github/workflows/ci.yml").read_text(encoding="utf-8"))["jobs"]
COPIED = ("meson.build", "debian/changelog", "scripts/release", "packaging/fetch-sources.sh",
          "packaging/github-action.sh", "packaging/private-apt.sh", "packaging/smoke-test.sh")
VERSION = re.search(r"(?m)^  version: '(.*)',$", (ROOT / "meson.build").read_text(encoding="utf-8"))[1]
NAME = f"localhsm-{VERSION}-linux-{platform.machine()}"
JAR = f"localhsm-jce-{VERSION}-linux-{platform.machine()}.jar"
SOURCES = f"{NAME}-lgpl-sources.tar"
DEB = f"localhsm_{VERSION}_test.deb"

RECORD = 'echo "${0##*/} $*" >>"$CALLS"\n'
FAKE_PACKAGE = RECORD + f"""
if [ "${{1-}}" = --tarball ]; then
    mkdir -p {NAME}/java {NAME}/bin {NAME}/licenses
    echo 'License: LGPL-3+' >{NAME}/licenses/libgmp10.txt
    printf '%s\\n' 'Files: *' 'License: MIT' '' 'Files: test.c' 'License: LGPL-3+' >{NAME}/licenses/libcjson1.txt
    printf '%s: licence in %s, built from the source package %s\\n' >{NAME}/licenses/NOTICE \\
        libgmp.so.10 libgmp10.txt 'gmp 2:6.2.1+dfsg1-1.1' libcjson.so.1 libcjson1.txt 'cjson 1.7.15-1'
    echo provider >{NAME}/java/cloudhsm-jce-5.jar
    cp "$(command -v localhsm)" {NAME}/bin
    tar -czf {NAME}.tar.gz {NAME} && rm -r {NAME}
else
    [ -z "${{BREAK_BUILD-}}" ] || exit 1
    echo package >{DEB}
fi
"""
# Imitates a Debian 12 mirror. A source package is one file, which contains the requested name and version.
FAKE_MIRROR = """
for last; do :; done
case " $* " in
*' indextargets '*) echo 'http://mirror.invalid/debian/ bookworm' ;;
*' source '*) [ -z "${SUPERSEDED-}" ] && echo "$last" >"${last%=*}.dsc" ;;
esac
"""


class ScriptTest(unittest.TestCase):
    def setUp(self):
        temporary = tempfile.TemporaryDirectory(prefix="runner ")
        self.addCleanup(temporary.cleanup)
        self.top = pathlib.Path(temporary.name)
        self.source, self.temp, self.log = self.top / "source", self.top / "temp", self.top / "calls"
        for name in COPIED:
            (self.source / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.source / name)
        (self.top / "bin").mkdir()
        self.temp.mkdir()
        self.log.touch()
        self.write_script("source/scripts/package", FAKE_PACKAGE)
        for program in ("apt-get", "gh", "localhsm"):
            self.write_script(f"bin/{program}", RECORD)
        self.write_script("bin/sudo", 'echo sudo >>"$CALLS"; "$@"')
        self.write_script("bin/id", "echo 1000")
        self.write_script("bin/dpkg", "echo amd64")
        self.environment = {
            "PATH": f"{self.top}/bin:{os.environ['PATH']}", "CALLS": str(self.log), "RUNNER_TEMP": str(self.temp),
            "GITHUB_ACTION_PATH": str(self.source), "GITHUB_OUTPUT": str(self.top / "output"),
            "GITHUB_REF_NAME": f"v{VERSION}", "GITHUB_REPOSITORY": "example/localhsm", "TMPDIR": str(self.temp)}

    def write_script(self, name, text):
        (self.top / name).write_text(f"#!/bin/sh\n{text}\n", encoding="utf-8")
        (self.top / name).chmod(0o755)

    def calls(self):
        """Returns the calls to the fakes since the last time that this method was called."""
        lines = self.log.read_text(encoding="utf-8").splitlines()
        self.log.write_text("", encoding="utf-8")
        return [line.strip() for line in lines]

    def run_step(self, steps, name, cwd=None, status=0, **variables):
        """Runs a step as GitHub does, checks its exit status, and returns its output."""
        script, = (step["run"] for step in steps if step.get("name") == name)
        result = subprocess.run(["sh", "-ec", script], cwd=cwd or self.source, env=self.environment | variables,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(result.returncode, status, result.stdout)
        return result.stdout


class ActionTest(ScriptTest):
    def identify(self):
        self.run_step(ACTION, "Identify the localhsm package", INPUT_CACHE="true")
        return dict(line.split("=", 1) for line in (self.top / "output").read_text(encoding="utf-8").splitlines())

    def test_no_expression_is_expanded_in_a_script(self):
        for step in ACTION + [step for job in JOBS.values() for step in job["steps"]]:
            self.assertNotIn("${{", step.get("run", ""))

    def test_builds_into_the_cached_directory_and_installs_from_it(self):
        outputs = self.identify()
        self.run_step(ACTION, "Build the package")
        self.assertEqual(self.calls(), ["package"])
        self.assertEqual(os.listdir(outputs["directory"]), [DEB])
        self.assertEqual(self.identify(), outputs)

        installation = ["apt-get -qq update", f"apt-get -qq install --yes --reinstall {outputs['directory']}/{DEB}"]
        self.run_step(ACTION, "Install the package")
        self.assertEqual(self.calls(), ["sudo", installation[0], "sudo", installation[1]])
        self.write_script("bin/id", "echo 0")
        self.run_step(ACTION, "Install the package")
        self.assertEqual(self.calls(), installation)

    def test_installation_waits_only_for_a_lock(self):
        self.identify()
        self.run_step(ACTION, "Build the package")
        self.write_script("bin/sleep", RECORD)
        self.write_script("bin/apt-get", '[ ! -e "$TMPDIR/$2" ] || exit 0; touch "$TMPDIR/$2"; '
                                         'echo "E: $ERROR" >&2; exit 100')
        output = self.run_step(ACTION, "Install the package", ERROR="Could not get lock")
        self.assertEqual(output.count("Another process holds apt's lock"), 1)
        self.assertEqual(self.calls().count("sleep 5"), 2)

        self.write_script("bin/apt-get", 'echo "E: $ERROR" >&2; exit 100')
        for error, seconds in ("Could not get lock", 300), ("Failed to fetch", 0):
            self.assertIn(error, self.run_step(ACTION, "Install the package", status=100, ERROR=error))
            self.assertEqual(5 * self.calls().count("sleep 5"), seconds)

    def test_cache_key_depends_on_the_source_and_the_architecture(self):
        keys = [self.identify()["key"]]
        (self.source / "build").mkdir()
        (self.source / "build/log").touch()
        self.source = self.source.rename(self.top / "moved")
        self.environment["GITHUB_ACTION_PATH"] = str(self.source)
        self.assertEqual(self.identify()["key"], keys[0])

        (self.source / "new.c").touch()
        keys.append(self.identify()["key"])
        (self.source / "new.c").write_text("int changed;\n", encoding="utf-8")
        keys.append(self.identify()["key"])
        self.write_script("bin/dpkg", "echo arm64")
        keys.append(self.identify()["key"])
        self.assertEqual(len(set(keys)), 4, keys)

    def test_builds_with_a_newer_jdk_than_that_of_the_job(self):
        shutil.copy(ROOT / "scripts/package", self.source / "scripts")
        (self.top / "jdk").mkdir()
        self.write_script("bin/javac", "echo javac 11.0.25")
        self.write_script("jdk/javac", "echo javac 17.0.13")
        self.write_script("source/scripts/deps", f"[ \"$1\" != --jdk ] || echo '{self.top}/jdk'")
        self.write_script("bin/dpkg-buildpackage", f"javac -version >../{DEB}")
        self.run_step(ACTION, "Build the package")
        package = pathlib.Path(self.identify()["directory"], DEB)
        self.assertEqual(package.read_text(encoding="utf-8"), "javac 17.0.13\n")

    def test_failures_stop_the_action(self):
        self.assertIn("must be true or false",
                      self.run_step(ACTION, "Identify the localhsm package", status=1, INPUT_CACHE="yes"))
        self.run_step(ACTION, "Build the package", status=1, BREAK_BUILD="1")
        self.assertIn("doesn't contain a localhsm package", self.run_step(ACTION, "Install the package", status=1))
        self.assertEqual(self.calls(), ["package"])


class ReleaseTest(ScriptTest):
    def setUp(self):
        super().setUp()
        self.release = self.source / "build/release"
        self.write_script("bin/apt-get", FAKE_MIRROR)

    def build(self, **arguments):
        return self.run_step(JOBS["build"]["steps"], "Build the release files", **arguments)

    def publish(self, **arguments):
        return self.run_step(JOBS["publish"]["steps"], "Create a draft release", cwd=self.release, **arguments)

    def test_builds_tests_and_publishes_the_files(self):
        files = {DEB, JAR, SOURCES, f"{NAME}.tar.gz", f"{NAME}.sha256"}
        self.build()
        self.assertEqual(self.calls(), ["package --tarball", "package"])
        self.assertEqual(set(os.listdir(self.release)), files)
        self.assertEqual((self.release / JAR).read_text(encoding="utf-8"), "provider\n")
        with tarfile.open(self.release / SOURCES) as sources:
            self.assertEqual([sources.extractfile(member).read() for member in sources if member.isfile()],
                             [b"gmp=2:6.2.1+dfsg1-1.1\n"])

        self.write_script("bin/apt-get", RECORD)
        self.run_step(JOBS["build"]["steps"], "Test the tarball and the package")
        self.assertEqual([call.split()[0] for call in self.calls()],
                         ["localhsm", "localhsm", "apt-get", "apt-get", "localhsm"])

        self.assertEqual(self.publish().count(": OK\n"), 4)
        call, = self.calls()
        self.assertTrue(call.startswith(f"gh release create v{VERSION} --repo example/localhsm "), call)
        self.assertEqual(set(call.split()[-5:]), files)

    def test_damaged_file_is_not_published(self):
        self.build()
        self.calls()
        (self.release / JAR).write_text("damaged", encoding="utf-8")
        self.publish(status=1)
        self.assertEqual(self.calls(), [])

    def test_versions_must_agree(self):
        self.assertIn(f"use the tag v{VERSION}", self.build(status=1, GITHUB_REF_NAME="v0.0.1"))
        (self.source / "debian/changelog").write_text("localhsm (0.0.1) unstable; urgency=medium\n", encoding="utf-8")
        self.assertIn(f"Add an entry for {VERSION}", self.build(status=1))
        self.assertEqual(self.calls(), [])

    def test_failed_build_leaves_no_files_and_can_be_repeated(self):
        self.build(status=1, BREAK_BUILD="1")
        self.assertEqual(os.listdir(self.release) + os.listdir(self.temp), [])
        self.build()
        self.assertIn("is not empty", self.build(status=1))

    def test_no_release_without_the_source_of_the_bundled_version(self):
        self.assertIn("source package gmp=2:6.2.1+dfsg1-1.1", self.build(status=1, SUPERSEDED="1"))
        self.assertEqual(os.listdir(self.release) + os.listdir(self.temp), [])


class WorkflowTest(unittest.TestCase):
    def test_the_jobs_run_every_part_of_the_local_script_and_the_exhaustive_tests(self):
        lines = re.findall(r"(?m)^sh scripts/test(.*)$", (ROOT / ".ci/run").read_text(encoding="utf-8"))
        self.assertCountEqual(" ".join(CI_JOBS["parts"]["strategy"]["matrix"]["parts"]).split(),
                              " ".join(line or "gcc" for line in lines).split() + ["exhaustive"])

    def test_the_parts_use_gcc_16_and_every_job_that_may_skip_nothing_has_node_26(self):
        for name in "parts", "new-seeds":
            self.assertEqual("gcc:16", CI_JOBS[name]["container"]["image"])
        for name in "debian", "parts", "new-seeds":
            self.assertIn({"node-version": 26}, [step.get("with") for step in CI_JOBS[name]["steps"]], name)

    def test_container_jobs_can_use_overlays_and_user_namespaces(self):
        # The bare build must also pass without these privileges.
        jobs = [job for name, job in CI_JOBS.items() if "container" in job and name != "bare"]
        self.assertTrue(jobs)
        for job in jobs:
            self.assertIn("/tmp", job["container"]["volumes"])
            self.assertIn({"run": "sh .ci/allow-namespaces"}, job["steps"][:-1])


if __name__ == "__main__":
    unittest.main()
