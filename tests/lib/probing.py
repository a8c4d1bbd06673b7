"""Runs scripts/probe against simulated clusters, to produce recordings for the tests of `localhsm parity`.

A recording of a real cluster can settle any guess either way. The tests therefore derive each difference from
localhsm's current response, with invert() or reword(), instead of spelling out a guessed outcome or message.
"""

import json
import os
import pathlib
import re

from lab import PASSWORD
from leniency_list import LENIENCIES

PROBE = os.path.join(os.path.dirname(os.path.abspath(__file__)), os.pardir, os.pardir, "scripts", "probe")
ERRORS = (pathlib.Path(__file__).resolve().parents[2] / "include/base/errors.def").read_text(encoding="utf-8")
REWORDED = 'The "HSM" says: '
SCRIPT = f"""set -e
id=$(localhsm up --admin-password '{PASSWORD}' $UP | jq -r '.data["cluster-id"]')
echo 'admin admin:{PASSWORD}' >"$LOCALHSM_HOME/../credentials"
export REAL_CLI=$(command -v cloudhsm-cli) PROBE_SLEEP='localhsm clock advance --by 11m'
PATH=$PWD/wrapper:$PATH
[ ! -d wrapper ] || ln -s "$LOCALHSM_CLIENT/etc" etc # where a real client has its configuration
[ "$1" = 2 ] || exec bash "$0" --cluster-id "$id"
exec bash "$0" --throw-away "$id" --credentials "$LOCALHSM_HOME/../credentials" "${{@:2}}"
"""


def record(estate, level, *options, up="", wrapper=None, env=None):
    """Runs scripts/probe against a temporary cluster.

    'wrapper' is the text of a script that replaces cloudhsm-cli. It can call the original program as $REAL_CLI.
    """
    if wrapper:
        os.mkdir(estate.path("wrapper"))
        os.chmod(estate.write("wrapper/cloudhsm-cli", wrapper), 0o755)
    # The probe sends invalid commands on purpose.
    return estate.run("localhsm", "run", "--fresh", "--fail-on", "never", "--no-warn", "doubtful-request", "--",
                      "bash", "-c", SCRIPT, PROBE, str(level), *options, env={"UP": up, **(env or {})}, timeout=600)


class Recording:
    """A parsed recording from scripts/probe, whose steps a test can edit."""

    def __init__(self, text):
        self.header, *steps, self.end = map(json.loads, text.splitlines())
        self.steps = {step["step"]: step for step in steps}

    def __str__(self):
        return "".join(json.dumps(record) + "\n" for record in (self.header, *self.steps.values(), self.end))

    def data(self, name):
        return json.loads(self.steps[name]["out"])["data"]

    def answer(self, name, data, code=0):
        self.steps[name].update(out=json.dumps({"error_code": code, "data": data}), err="", status=code)

    def refuse(self, name, text):
        self.answer(name, text, 1)

    def invert(self, name):
        """Gives a step the opposite outcome, and returns the result that `localhsm parity` must report for it."""
        if '"error_code": 0' in self.steps[name]["out"]:
            self.refuse(name, "Rejected")
            return "lenient"
        self.answer(name, {})
        return "too strict"

    def reword(self, name, text=None):
        """Replaces the error message of a step that failed. By default, the message gets the prefix REWORDED."""
        step = self.steps[name]
        message = re.search(r'"data": (".*")', step["out"])[1]
        step["out"] = step["out"].replace(message, json.dumps(text or REWORDED + json.loads(message)))


def error_row(name):
    return re.search(rf"(?m)^(?:ERROR|GUESS)\(\d+, {name}, .*", ERRORS)[0]


def reworded_row(name):
    """Returns the row of errors.def that `localhsm parity` must suggest after Recording.reword()."""
    return error_row(name).replace("GUESS(", "ERROR(", 1).replace('"', json.dumps(REWORDED)[:-1], 1)


def is_judged(kind, name):
    """Returns False for a settled message or leniency. Reports judge a guessed behavior even after it is settled."""
    if kind == "leniency":
        return name in LENIENCIES
    return kind != "text" or error_row(name).startswith("GUESS")


def parity(estate, recording, *options, **more):
    estate.write("recording.jsonl", recording if isinstance(recording, bytes) else str(recording))
    return estate.run("localhsm", "parity", "recording.jsonl", *options, timeout=600, **more)


def verdicts(report):
    """Maps each step that didn't match to its result or, if the step wasn't compared, to the reason."""
    return {step["step"]: step.get("reason", step["verdict"]) for step in report["steps"] if step["verdict"] != "same"}


def guesses(report, result):
    return {guess["name"]: guess for guess in report["guesses"] if guess["result"] == result}
