"""Shared fixtures for the tests of 'localhsm drill': a test cluster, and helpers that run a drill on a script."""

import json
import os

import recipes
import signing
import unavailable
from lab import ALICE, PASSWORD

PRELUDE = f"""set -u
admin() {{ CLOUDHSM_ROLE=admin CLOUDHSM_PIN='admin:{PASSWORD}' cloudhsm-cli "$@"; }}
alice() {{ CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='alice:{PASSWORD}' cloudhsm-cli "$@"; }}
aes() {{ alice key generate-symmetric aes --key-length-bytes 32 --label "$1"; }}
carol() {{ admin user create --username carol --role crypto-user --password '{PASSWORD}'; }}
keys() {{ alice key list --verbose --filter "attr.label=$1" |
    jq -c '[.data.matched_keys[]."key-info"."cluster-coverage"]'; }}
"""


def make_estate(estate):
    recipes.fast(estate)
    estate.up("source", "--hsms", "3")
    estate.make_users("alice")
    for label in "data", "kek":
        estate.ask("key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label", label, "--attributes",
                   "wrap=true", "unwrap=true", as_user=ALICE)


DRILLED = signing.recipe("drilled", make_estate)


class DrillCase(signing.SharedLab):
    def setUp(self):
        unavailable.need_endpoint()
        self.estate = self.lab.estate(DRILLED)

    def shared_file(self, name):
        """Returns a path outside the directories that the drill copies for each run, so that all runs share the file.
        """
        folder = os.path.join(self.lab.dir, "shared")
        os.makedirs(folder, exist_ok=True)
        return os.path.join(folder, name)

    def run_drill(self, script, *options, **more):
        self.estate.write("script.sh", PRELUDE + script)
        return self.estate.run("localhsm", "drill", *options, "--", "bash", "script.sh", timeout=280, **more)

    def drill(self, script, *options, status=0, **more):
        """Runs a drill on a shell script, and returns its trials by name."""
        result = self.run_drill(script, *options, **more)
        self.assertEqual((result.status, result.answer["error_code"]), (status, 0), str(result))
        return {trial["trial"]: trial for trial in result.data["trials"]}

    def trial(self, script, name, status=0, **more):
        return self.drill(script, "--only", name, status=status, **more)[name]

    def assertVerdicts(self, trials, expected):
        """Asserts that 'expected' lists exactly the trials whose result isn't 'same' or 'recovered'.

        Variants of another trial, which have a '+' in their names, are ignored.
        """
        found = {name: trial["verdict"] for name, trial in trials.items()
                 if trial["verdict"] not in ("same", "recovered") and "+" not in name}
        self.assertEqual(found, expected, json.dumps([trials[name] for name in found], indent=1))
