#!/usr/bin/env python3
"""Mutation test: 'localhsm drill' must pass each correct script, and fail it after each edit in edits.py.

Each edit is first shown to be a real bug without the drill. After the edit's failure is injected, the correct script
must finish its work. The edited script must cause damage, or report success without finishing. The drill may
name only the causes that the edit lists. Set LOCALHSM_TEST_FULL_SIZE=1 to test all scripts and edits.
"""

import glob
import json
import os
import pathlib
import shutil
import sys

import lab
import recipes
import signing
import unavailable
from drill_case import make_estate
from edits import EDITS
from lab import ADMIN, ALICE, PASSWORD

HERE = pathlib.Path(__file__).resolve().parent
EXAMPLES = HERE.parents[2] / "scripts" / "drill-examples"
IS_FULL_SIZE = bool(os.environ.get("LOCALHSM_TEST_FULL_SIZE"))
DEFAULT_CASES = {
    "root-key.sh": ("safe", "refusing to run twice by grep"),
    "admin-password.sh": ("safe", "a new one in each run"),
    "hsms.sh": ("safe", "counting only active HSMs"),
    "users.sh": ("safe",),
    "user-password.sh": ("safe",),
    "retire.sh": ("a failed wrap is only logged",),
    "token-key.py": ("a failed search finds nothing",),
    "service.py": ("safe", "no new login", "an ignored return code"),
}
# .ci/run tests only the script named here. The cases for every other script are in the suite 'exhaustive'.
SCRIPT_IN_CI = "root-key.sh"
DONE, UNFINISHED, HARMED = "done", "unfinished", "harmed"


def make_strict_estate(estate):
    make_estate(estate)
    recipes.make_admins(estate, "officer")
    estate.lab_command("set", "strict", "on")
    estate.lab_command("set", "lag", "short")


def make_estate_of_one_admin(estate):
    recipes.fast(estate)
    estate.up("source", "--hsms", "1")
    estate.lab_command("set", "strict", "on")
    estate.write("admin.pw", PASSWORD)


def make_slow_estate(estate):
    make_strict_estate(estate)
    estate.lab_command("set", "lag", "realistic")


def make_estate_with_old_hsm(estate):
    make_strict_estate(estate)
    estate.write("old-hsm", hsms_of(estate)[0])


STRICT = signing.recipe("drilled-strict", make_strict_estate)
ESTATES = {"admin-password.sh": signing.recipe("drilled-one-admin", make_estate_of_one_admin),
           "hsms.sh": signing.recipe("drilled-slow", make_slow_estate),
           "replace-hsm.sh": signing.recipe("drilled-old-hsm", make_estate_with_old_hsm)}
LOGINS = {"admin-password.sh": {}, "user-password.sh": ADMIN, "users.sh": {**ADMIN, "PASSWORD": PASSWORD},
          "quorum.sh": ADMIN}


# The following functions use public commands to determine the state in which a script left the cluster.

def hsms_of(estate):
    return [hsm["HsmId"] for hsm in estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]["Hsms"]]


def each_hsm_alone(estate):
    hsms = hsms_of(estate)
    for alone in hsms:
        for other in set(hsms) - {alone}:
            estate.lab_command("fault", "set", "--kind", "unreachable", "--hsm-id", other)
        yield alone
        estate.lab_command("fault", "clear")


def logs_in(estate, name, role, password):
    return estate.session(f"login --username {name} --role {role} --password {password}").answer["error_code"] == 0


def labels_of(estate):
    return [key["attributes"]["label"] for key in estate.ask("key", "list", as_user=ALICE)["matched_keys"]]


def by_count(count, wanted=1):
    return HARMED if count > wanted else DONE if count == wanted else UNFINISHED


def state_of_users(estate):
    works = [logs_in(estate, name, "crypto-user", PASSWORD)
             for _ in each_hsm_alone(estate) for name in ("signer", "auditor")]
    return DONE if all(works) else UNFINISHED


def state_of_move(estate):
    labels = [label for label in labels_of(estate) if label != "kek"]
    return HARMED if not labels or labels.count("moved") > 1 else DONE if labels == ["moved"] else UNFINISHED


def state_of_retirement(estate):
    if "data" in labels_of(estate):
        return UNFINISHED
    unwrapped = estate.cli("key", "unwrap", "aes-no-pad", "--filter", "attr.label=kek", "--data-path", "data.wrapped",
                           "--key-type-class", "aes", "--label", "back", as_user=ALICE)
    return DONE if unwrapped.status == 0 else HARMED


def state_of_password(estate, name, role):
    kept = [pathlib.Path(path).read_text(encoding="utf-8").strip() for path in glob.glob(estate.path(name + ".*"))]
    working = [[password for password in kept if logs_in(estate, name, role, password)] for _ in each_hsm_alone(estate)]
    return HARMED if not all(working) else UNFINISHED if len(kept) > 1 or PASSWORD in kept else DONE


def state_of_quorum(estate):
    values = [estate.ask("quorum", "token-sign", "list-quorum-values", as_user=ADMIN) for _ in each_hsm_alone(estate)]
    return DONE if all(value["user"] == value["cluster"] == 2 for value in values) else UNFINISHED


def state_of_replacement(estate):
    hsms = hsms_of(estate)
    return UNFINISHED if estate.read("old-hsm").decode() in hsms else by_count(len(hsms), 3)


def state_of_kms(estate):
    count = len(estate.lab_command("kms", "list-keys").answer["Keys"])
    works = estate.run("localhsm", "kms", "encrypt", "--key-id", "alias/orders", "--plaintext", "eA==").status == 0
    return by_count(count) if works or count > 1 else UNFINISHED


def state_of_service(estate):
    responses = [pathlib.Path(path).read_bytes() for path in glob.glob(estate.path("response-*"))]
    return by_count(sum(len(response) == 16 and any(response) for response in responses), 6)


STATES = {
    "root-key.sh": lambda estate: by_count(labels_of(estate).count("root")),
    "token-key.py": lambda estate: by_count(labels_of(estate).count("root")),
    "dated-key.sh": lambda estate: by_count(sum(label.startswith("signer-") for label in labels_of(estate))),
    "users.sh": state_of_users,
    "retire.sh": state_of_retirement,
    "move.sh": state_of_move,
    "admin-password.sh": lambda estate: state_of_password(estate, "admin", "admin"),
    "user-password.sh": lambda estate: state_of_password(estate, "alice", "crypto-user"),
    "quorum.sh": state_of_quorum,
    "hsms.sh": lambda estate: by_count(len(hsms_of(estate)), 4),
    "replace-hsm.sh": state_of_replacement,
    "kms-key.py": state_of_kms,
    "service.py": state_of_service,
}


class MutationTest(signing.SharedLab):
    def prepare(self, script, edit=None):
        """Creates an estate that contains the script. Returns the estate and the script's environment."""
        estate = self.lab.estate(ESTATES.get(script, STRICT))
        folder = EXAMPLES if (EXAMPLES / script).exists() else HERE / "safe"
        text = (folder / script).read_text(encoding="utf-8")
        if edit:
            self.assertEqual(text.count(edit.old), 1, edit.old)
            text = text.replace(edit.old, edit.new)
        if "import boto3" in text:
            # Skip the test now if boto3 is missing. The test runner can't detect a failed import inside a drill.
            unavailable.need_package("python3-boto3")
        estate.write(script, text)
        return estate, {**LOGINS.get(script, ALICE), "CLUSTER": estate.clusters["source"],
                        "PKCS11_MODULE": os.environ["LOCALHSM_TEST_PKCS11"],
                        "PYTHONPATH": os.path.dirname(lab.__file__), "PYTHONDONTWRITEBYTECODE": "1"}

    def drill(self, script, edit, *options):
        estate, env = self.prepare(script, edit)
        result = estate.run("localhsm", "drill", *options, "--", sys.executable if script.endswith(".py") else "bash",
                            script, env=env, timeout=1800)
        self.assertEqual(result.answer["error_code"], 0, str(result))
        return result.data

    def make_shims(self):
        shims = pathlib.Path(self.lab.dir, "shims")
        shutil.rmtree(shims, ignore_errors=True)
        shims.mkdir()
        for name in "cloudhsm-cli", "aws", "python", "sleep":
            action = "" if name == "sleep" else f'exec {sys.executable} {HERE / "mishap.py"} {name} "$@"'
            (shims / name).write_text(f"#!/bin/sh\n{action}\n", encoding="utf-8")
            (shims / name).chmod(0o755)
        return shims

    def suffer(self, script, edit, is_edited):
        """Runs the script with the edit's failure injected, and reruns it if it fails.

        Returns the last exit status and the resulting state.
        """
        estate, env = self.prepare(script, edit if is_edited else None)
        shims = self.make_shims()
        env.update(MISHAP_STATE=str(shims), MISHAP_HSM=hsms_of(estate)[0], MISHAP_CLI=self.lab.program("cloudhsm-cli"))
        guess = ["--guess", edit.setting] if edit.setting.isupper() else []

        def run(mishap="", waits=True):
            (shims / "steps").unlink(missing_ok=True)
            # The timeout command puts the script in its own process group, which mishap.py can then kill.
            line = f'PATH={shims}:$PATH timeout 600 {"python" if script.endswith(".py") else "bash"} {script}; exit'
            status = estate.run("localhsm", "run", "--fail-on", "never", *guess, "--", "sh", "-c", line,
                                env={**env, "MISHAP": mishap}, timeout=600).status
            if waits:
                estate.lab_command("clock", "advance", "--by", "1h")
            return status

        if edit.setting == "again":
            self.assertEqual(run(), 0)
        status = run(edit.mishap, waits=edit.setting != "at once") and run()
        self.assertTrue((shims / "happened").exists())
        return status, HARMED if (shims / "endless").exists() else STATES[script](estate)

    def check_safe(self, script):
        data = self.drill(script, None)
        self.assertTrue(data["passed"], json.dumps(data["findings"], indent=1))
        self.assertEqual([trial["trial"] for trial in data["trials"] if "missing-changes" in trial], [])

    def check_edit(self, script, edit):
        self.assertEqual(self.suffer(script, edit, is_edited=False), (0, DONE))
        status, state = self.suffer(script, edit, is_edited=True)
        self.assertTrue(state == HARMED or (status, state) == (0, UNFINISHED), (status, state))
        data = self.drill(script, edit, "--fail-fast")
        self.assertTrue(any(finding["fails"] for finding in data["findings"]), data["summary"])
        self.assertFalse(data["passed"])
        self.assertEqual([finding for finding in data["findings"] if finding["cause"] not in edit.causes.split()], [])


def add_test(script, name, check):
    if IS_FULL_SIZE or name in DEFAULT_CASES.get(script, ()):
        setattr(MutationTest, "_".join(["test", *script.partition(".")[0].split("-"), *name.split()]),
                check if script == SCRIPT_IN_CI else lab.exhaustive(check))


for path, edits in EDITS.items():
    add_test(path, "safe", lambda self, script=path: self.check_safe(script))
    for title, one in edits.items():
        add_test(path, title, lambda self, script=path, edit=one: self.check_edit(script, edit))

if __name__ == "__main__":
    lab.main()
