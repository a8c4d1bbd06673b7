"""Runs scripts/probe against simulated clusters, to produce recordings for the tests of `localhsm parity`."""

import json
import os

from lab import PASSWORD

PROBE = os.path.join(os.path.dirname(os.path.abspath(__file__)), os.pardir, os.pardir, "scripts", "probe")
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
    return estate.run("localhsm", "run", "--fresh", "--", "bash", "-c", SCRIPT, PROBE, str(level), *options,
                      env={"UP": up, **(env or {})}, timeout=600)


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


def parity(estate, recording, *options, **more):
    estate.write("recording.jsonl", recording if isinstance(recording, bytes) else str(recording))
    return estate.run("localhsm", "parity", "recording.jsonl", *options, timeout=600, **more)


def verdicts(report):
    """Maps each step that didn't match to its result or, if the step wasn't compared, to the reason."""
    return {step["step"]: step.get("reason", step["verdict"]) for step in report["steps"] if step["verdict"] != "same"}


def guesses(report, result):
    return {guess["name"]: guess for guess in report["guesses"] if guess["result"] == result}
