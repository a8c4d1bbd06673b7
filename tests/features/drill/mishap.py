"""Makes one step of a script fail without using 'localhsm drill', so that mutation.py has an independent check.

usage: mishap.py cloudhsm-cli|aws ARGUMENT...   replaces that program
       mishap.py python SCRIPT                  runs a script that uses boto3 or PKCS #11

The variable MISHAP has the form "KIND STEP". The failure occurs once, at the first command, session line, or API call
that contains the text STEP. It is injected with 'localhsm fault set', a signal, or a simulated error.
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
STEPS_MAX = 40
ONE_HSM = ["--hsm-id", os.environ["MISHAP_HSM"]]
# Maps each fault to its 'localhsm fault set' options. Throttle four requests, because the client then stops retrying.
FAULTS = {"throttled": ["--requests", "4"], "lost-answer": ["--requests", "1"], "lost-write": ONE_HSM,
          "unreachable": ONE_HSM, "refuses": ONE_HSM, "outage": []}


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
        fault("set", "--kind", "unreachable" if KIND == "outage" else KIND, *FAULTS[KIND])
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
    """Relays an interactive session one line at a time, so that a failure can be injected at any line."""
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
        intercept(cryptoki.Module, "ask", lambda function: at_hsms(function + "()"))
    runpy.run_path(script)


if __name__ == "__main__":
    sys.exit({"cloudhsm-cli": cloudhsm_cli, "aws": aws, "python": python}[sys.argv[1]](*sys.argv[2:]))
