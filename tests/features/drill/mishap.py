"""Lets one step of a script go wrong without the drill: by 'localhsm fault set', a signal, or a made-up error.

usage: mishap.py cloudhsm-cli|aws WORD...   in the place of that program
       mishap.py python SCRIPT              runs a script that uses boto3 or PKCS #11

MISHAP is "KIND STEP". It happens once, at the first command, line of a session or call that has the text STEP.
"""

import contextlib
import os
import pathlib
import runpy
import signal
import subprocess
import sys

STATE = pathlib.Path(os.environ["MISHAP_STATE"])
KIND, _, STEP = os.environ.get("MISHAP", "").partition(" ")
STEPS_MAX = 30
ONE_HSM = ["--hsm-id", os.environ["MISHAP_HSM"]]
# A client gives up at the fourth refusal.
FAULTS = {"throttled": ["--requests", "4"], "lost-answer": ["--requests", "1"], "lost-write": ONE_HSM,
          "unreachable": ONE_HSM, "refuses": ONE_HSM}


def is_due(step):
    with open(STATE / "steps", "ab") as steps:
        steps.write(b".")
        if steps.tell() > STEPS_MAX:
            (STATE / "endless").touch()
            kill_script()
    if not KIND or STEP not in step or (STATE / "happened").exists():
        return False
    (STATE / "happened").touch()
    return True


def kill_script():
    os.killpg(0, signal.SIGKILL)


def fault(*words):
    subprocess.run(["localhsm", "fault", *words], check=True, stdout=subprocess.DEVNULL, stdin=subprocess.DEVNULL)


@contextlib.contextmanager
def at_hsms(step):
    happens = is_due(step)
    if happens and KIND != "killed":
        fault("set", "--kind", KIND, *FAULTS[KIND])
    try:
        yield
    finally:
        if happens:
            kill_script() if KIND == "killed" else fault("clear")


@contextlib.contextmanager
def at_service(step, error):
    happens = is_due(step)
    if happens and KIND == "throttled":
        raise error
    yield
    if happens and KIND == "killed":
        kill_script()
    if happens:
        raise error


def session(program):
    """Passes on one line at a time. A session that cannot start takes none."""
    child = subprocess.Popen([program, "interactive"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    with contextlib.suppress(BrokenPipeError), child.stdin:
        for line in sys.stdin:
            with at_hsms(line):
                print(line, end="", file=child.stdin, flush=True)
                for answer in child.stdout:
                    print(answer, end="")
                    if answer == "}\n":
                        break
    return child.wait()


def cloudhsm_cli(*words):
    program = os.environ["MISHAP_CLI"]
    with at_hsms(" ".join(words)):
        return session(program) if words == ("interactive",) else subprocess.call([program, *words])


def aws(*words):
    with at_service(" ".join(words), SystemExit(255)):
        done = subprocess.run(["localhsm", *words], stdout=subprocess.PIPE, text=True, check=False)
    print(done.stdout, end="")
    return done.returncode


def intercept(owner, name, around):
    original = getattr(owner, name)

    def call(self, operation, *rest):
        with around(operation):
            return original(self, operation, *rest)

    setattr(owner, name, call)


def python(script):
    if "boto3" in pathlib.Path(script).read_text(encoding="utf-8"):
        import botocore.client
        intercept(botocore.client.BaseClient, "_make_api_call", lambda operation: at_service(
            operation, botocore.exceptions.ClientError({"Error": {"Code": "ThrottlingException"}}, operation)))
    else:
        import cryptoki
        intercept(cryptoki.Module, "ask", at_hsms)
    runpy.run_path(script)


if __name__ == "__main__":
    sys.exit({"cloudhsm-cli": cloudhsm_cli, "aws": aws, "python": python}[sys.argv[1]](*sys.argv[2:]))
