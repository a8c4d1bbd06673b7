#!/usr/bin/env python3
"""Tests which files 'localhsm plan --runbook' writes, replaces, and keeps, and tests the migrate.sh launcher."""

import hashlib
import json
import os
import pathlib
import shutil
import sys
import tarfile

import lab
import recipes
from lab import LabTest

ROOT = pathlib.Path(__file__).resolve().parents[3]
PACKAGE = ROOT / "scripts" / "migrate" / "runbook"
INSTALLED = pathlib.Path(os.environ.get("LOCALHSM_TEST_BUILD", lab.BUILD), "scripts", "migrate", "migrate.sh")
IN_PLACE, TO_KMS = ("--to", "cluster"), ("--to", "kms")
ROUTES = {"to_cluster": ("--to", "cluster", "--unrelated"), "to_clone": ("--to", "cluster", "--region", "eu-west-1"),
          "to_kms": TO_KMS, "in_place": IN_PLACE}


class Case(LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = lab.Estate(cls.lab, "estate")
        recipes.fast(cls.estate)
        cls.cluster = cls.estate.up("source", "--hsm-type", "hsm1.medium")["cluster-id"]
        cls.estate.freeze()

    def setUp(self):
        self.estate.restore()
        self.book = pathlib.Path(self.estate.path("new/the runbook"))

    def plan(self, *options, status=0):
        result = self.estate.run("localhsm", "plan", *options, "--runbook", str(self.book))
        self.assertEqual(result.status, status, str(result))
        return result

    def files(self):
        return {str(path.relative_to(self.book)): path.read_bytes() for path in self.book.rglob("*") if path.is_file()}

    def saved_plans(self):
        return sorted(self.book.glob("plan-*.json"))


class FilesTest(Case):
    def test_each_method_gets_exactly_the_modules_that_it_imports(self):
        used = set()
        for route, options in ROUTES.items():
            with self.subTest(route=route):
                plan = self.plan(*options).data
                self.assertEqual(json.loads((self.book / "plan.json").read_text()), plan)
                self.assertEqual((self.book / "collect").read_bytes(), (ROOT / "scripts" / "collect").read_bytes())
                imported = self.estate.run(
                    sys.executable, "-I", "-B", "-c", f"import sys; sys.path.append(sys.argv[1]); "
                    f"import runbook.main, runbook.{route}; "
                    "print(*(module.__file__ for name, module in sys.modules.items() if name.startswith('runbook')))",
                    str(self.book), check=True).stdout
                modules = list((self.book / "runbook").iterdir())
                self.assertEqual([path.name for path in modules if str(path) not in imported], [])
                for path in modules:
                    self.assertTrue(path.read_bytes().startswith((PACKAGE / path.name).read_bytes()), path)
                used |= {path.name for path in modules}
        self.assertEqual(used, {path.name for path in PACKAGE.glob("*.py")})
        self.assertFalse({"to_kms.py", "to_cluster.py", "temporary.py"} & set(os.listdir(self.book / "runbook")))

    def test_edited_or_unknown_file_prevents_regeneration(self):
        self.plan(*TO_KMS)
        for name in "migrate.sh", "collect", "runbook/gate.py", "runbook/to_kms.py", "runbook/notes.txt":
            with self.subTest(name=name):
                path, original = self.book / name, self.files().get(name)
                path.write_bytes((original or b"") + b"# mine\n")
                before = self.files()
                self.assertIn(f"{name} was edited or was not generated", self.plan(*IN_PLACE, status=1).data)
                self.assertEqual(self.files(), before)
                path.unlink()
                if original:
                    path.write_bytes(original)

    def test_unrecognized_plan_json_is_not_overwritten(self):
        self.book.mkdir(parents=True)
        (self.book / "plan.json").write_text("mine")
        self.assertRegex(self.plan(*TO_KMS, status=1).data, r"would have to overwrite the file .*plan\.json")
        self.assertEqual(self.files(), {"plan.json": b"mine"})

    def test_unedited_scripts_of_each_release_are_replaced(self):
        self.plan(*TO_KMS)
        current = self.files()
        for archive_name, directory in (("version-0.3.0.tar.xz", "migration/work/first"),
                                        ("version-0.4.0.tar.xz", "killed_create/work/move"),
                                        ("version-0.5.0.tar.xz", "killed_create/work/move"),
                                        ("version-0.13.2.tar.xz", "killed_create/work/move")):
            with self.subTest(archive=archive_name), tarfile.open(ROOT / "tests/released" / archive_name) as archive:
                for name in "migrate.sh", "collect":
                    (self.book / name).write_bytes(archive.extractfile(f"{directory}/{name}").read())
                self.plan(*TO_KMS)
                self.assertEqual({**self.files(), "plan.json": None}, {**current, "plan.json": None})
        shutil.copyfile(INSTALLED, self.book / "migrate.sh")
        self.plan(*TO_KMS)
        self.assertEqual(self.files()["migrate.sh"], current["migrate.sh"])

    def test_an_edited_launcher_does_not_vouch_for_an_edited_collect_script(self):
        self.plan(*TO_KMS)
        launcher, collect = self.book / "migrate.sh", self.book / "collect"
        digest = hashlib.sha256(collect.read_bytes()).hexdigest()
        collect.write_bytes(b"# mine\n")
        launcher.write_text(launcher.read_text().replace(digest, hashlib.sha256(b"# mine\n").hexdigest()))
        self.assertIn("collect was edited", self.plan(*TO_KMS, status=1).data)

    def test_the_earlier_plan_is_saved_once_a_run_has_changed_something(self):
        self.plan(*TO_KMS)
        log = self.book / "real-20260102T030405Z.log"
        log.write_text("2026-01-02T03:04:05Z Stop: The source has new keys.\n")
        self.plan(*TO_KMS)
        self.assertEqual(self.saved_plans(), [])
        log.write_text("2026-01-02T03:04:05Z Change 1: aws kms create-key\n2026-01-02T03:04:06Z Exited with status 0\n")
        for name, options in ("plan-19700102T000000Z.json", IN_PLACE), ("plan-19700102T000000Z-2.json", TO_KMS):
            os.utime(self.book / "plan.json", (86400, 86400))
            earlier = self.files()["plan.json"]
            self.assertIn(name, self.plan(*options).stderr)
            self.assertEqual(self.files()[name], earlier)

    def test_the_plan_is_kept_if_only_its_date_would_change(self):
        self.plan(*TO_KMS)
        self.write_log("real-20260102T030405Z", "Change 1: aws kms create-key")
        before = self.files()
        (self.book / "runbook" / "gate.py").unlink()
        self.estate.lab_command("clock", "advance", "--by", "1m")
        self.plan(*TO_KMS, "--output", "text")
        self.assertEqual(self.files(), before)
        self.plan(*TO_KMS, "--region", "eu-west-1")
        self.assertNotEqual(self.files()["plan.json"], before["plan.json"])

    def write_log(self, name, *lines):
        (self.book / f"{name}.log").write_text("".join(f"2026-01-02T03:04:05Z {line}\n" for line in lines))

    def test_the_method_of_an_unfinished_migration_is_kept(self):
        for mode in "real", "rehearsal":
            with self.subTest(mode=mode):
                self.plan(*IN_PLACE)
                self.write_log(f"{mode}-20260102T030405Z", "Change 1: aws cloudhsmv2 modify-cluster")
                before = self.files()
                self.assertRegex(self.plan(*TO_KMS, status=1).data, "from 'in-place' to 'kms'.*another directory")
                self.assertEqual(self.files(), before)
                self.plan(*IN_PLACE)
                self.write_log(f"{mode}-20260102T030405Z-2", "Exited with status 0")
                self.plan(*TO_KMS)

    def test_a_rehearsal_blocks_only_a_plan_for_its_own_estate(self):
        self.plan(*IN_PLACE)
        self.write_log("rehearsal-20260102T030405Z", "Change 1: aws cloudhsmv2 modify-cluster")
        shutil.copyfile(self.book / "plan.json", self.book / "rehearsal-20260102T030405Z.json")
        self.estate.lab_command("snapshot", "save", "before")
        self.estate.lab_command("cloudhsmv2", "describe-clusters")
        call = self.estate.lab_command("api-log").data["Records"][-1]
        (self.book / "state").mkdir()
        (self.book / "state" / "last-call-0").write_text(f"{call['eventID']} {2 ** 33}\n")
        self.estate.write("people", f"admin admin:{lab.PASSWORD}\n")
        self.estate.run("localhsm", "run", "--", "sh", str(self.book / "collect"), "--credentials", "people", "lists")
        self.plan("--inventory", "lists", *TO_KMS)
        self.plan(*TO_KMS, status=1)
        self.estate.lab_command("snapshot", "load", "--replace", "before")
        self.plan(*TO_KMS)

    def test_a_temporary_hsm_is_not_counted(self):
        self.plan(*ROUTES["to_clone"])
        created = self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.cluster,
                                          "--availability-zone", "us-east-1a").answer["Hsm"]
        cluster, = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
        hsm, = (each for each in cluster["Hsms"] if each["HsmId"] == created["HsmId"])
        record = self.book / "state" / "real-0" / "extra-hsm"
        record.parent.mkdir(parents=True)
        for text, count in (hsm["HsmId"], 2), (f"{hsm['EniIp']} 1798676698", 2), (f"{hsm['EniIp']} 0", 3):
            record.write_text(f"{text}\n")
            self.assertEqual(self.plan(*ROUTES["to_clone"]).data["destination"]["hsms"], count)

    def test_only_a_plan_without_a_runbook_says_how_to_generate_one(self):
        self.assertIn("--runbook DIR", self.estate.run("localhsm", "plan", *TO_KMS, "--output", "text").stdout)
        self.assertIn("The runbook (migrate.sh) performs", self.plan(*TO_KMS, "--output", "text").stdout)

    def test_an_in_place_plan_is_saved_after_a_migration_without_the_script(self):
        self.plan(*IN_PLACE)
        earlier = self.files()["plan.json"]
        self.estate.lab_command("cloudhsmv2", "modify-cluster", "--cluster-id", self.cluster, "--hsm-type",
                                "hsm2m.medium")
        self.assertEqual(self.plan(*IN_PLACE).data["destination"]["kind"], "new-clone")
        self.assertEqual([path.read_bytes() for path in self.saved_plans()], [earlier])


class LauncherTest(Case):
    def setUp(self):
        super().setUp()
        self.plan(*IN_PLACE)

    def launch(self, status=0, script=None, env=None):
        result = self.estate.run("bash", str(script or self.book / "migrate.sh"), "--help", env=env)
        self.assertEqual(result.status, status, str(result))
        self.assertEqual("--credentials FILE" in result.stdout, status == 0)
        return result.stderr

    def test_it_finds_a_suitable_python_or_says_what_to_install(self):
        programs = pathlib.Path(self.estate.path("bin"))
        programs.mkdir()
        for name in "bash", "realpath":
            (programs / name).symlink_to(shutil.which(name))
        before, env = self.files(), {"PATH": str(programs)}
        self.assertRegex(self.launch(1, env=env), "needs Python 3.7 or later.*Install Python.*Nothing was changed")
        # Simulate an outdated Python with a program that fails the launcher's version check.
        (programs / "python3").symlink_to(shutil.which("false"))
        self.assertIn("needs Python 3.7 or later", self.launch(1, env=env))
        (programs / "python3.12").symlink_to(sys.executable)
        self.launch(env=env)
        self.assertEqual(self.files(), before)

    def test_it_rejects_other_files_in_the_package(self):
        for name in "__pycache__", "gate", ".hidden", "to_kms.py":
            with self.subTest(name=name):
                (self.book / "runbook" / name).mkdir()
                self.assertIn(f"runbook/{name}. Python might load it instead", self.launch(1))
                (self.book / "runbook" / name).rmdir()
        (self.book / "runbook" / "gate.py").unlink()
        self.assertIn("runbook/gate.py is missing", self.launch(1))

    def test_it_ignores_python_modules_outside_the_package(self):
        # The standard library tries to import msvcrt on every system.
        for name in "json.py", "msvcrt.py", "sitecustomize.py":
            (self.book / name).write_text("raise SystemExit(9)\n")
            self.estate.write(name, "raise SystemExit(9)\n")
        self.launch(env={"PYTHONPATH": str(self.book), "SHELLOPTS": "errexit:noglob:nounset"})

    def test_it_works_through_a_symbolic_link(self):
        os.symlink(self.book / "migrate.sh", self.estate.path("link.sh"))
        self.launch(script="link.sh")

    def test_the_installed_script_needs_no_package_beside_it(self):
        shutil.rmtree(self.book / "runbook")
        shutil.copyfile(INSTALLED, self.book / "migrate.sh")
        self.launch()


if __name__ == "__main__":
    lab.main()
