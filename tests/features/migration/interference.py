#!/usr/bin/env python3
"""Tests the runbook while other people use the same account.

A trial pauses the run before one of its commands, lets someone else act (shared_account.py), resumes the run, and then
runs it again. It judges from the API log, the audit logs, and a new inventory, never from the runbook's messages:

1. The run changes only what the plan names or it has created, and it doesn't leave the source with too few HSMs.
2. What someone revokes after it was recorded as finished stays revoked. Rerunning a finished migration changes nothing.
3. Exit status 0 means that 'localhsm verify' passes, unless the other person acted during or after the final check. It
   also means that the run has left no duplicate or temporary resource of its own.

Two operators who run the same plan at once are unsupported, so only the third invariant applies to them.

LOCALHSM_TEST_SEED selects the trials, and LOCALHSM_TEST_ROUNDS sets their number. LOCALHSM_TEST_TRIALS is a pattern
that restricts the choice by name, such as "^kms revoke-import .* import-key-material".
"""

import collections
import os
import pathlib
import random
import re
import select
import signal
import subprocess

import lab
from shared_account import ACTIONS, METHODS, Account

RUNBOOK = ["localhsm", "run", "--", "sh", "-c",
           'PATH=$PWD/shims:$PATH exec bash move/migrate.sh --rehearsal --credentials people --approval-timeout 0 '
           '"$@"', "sh"]
CHANGE = re.compile(r"cloudhsmv2 (?!describe|list)|kms (create|import)|(key|user) (?!'?list)|crypto|cluster activate")
HANG_SECONDS = 600


class ImpossibleAction(Exception):
    """The other person's command failed, for example because there is nothing to delete yet."""


class Trial:
    """The runs and actions on one copy of an account, and the invariants that they have violated."""

    def __init__(self, account):
        self.account, self.estate = account, account.estate
        self.estate.restore()
        for name in "paused", "resume":
            os.mkfifo(self.estate.path(name))
        self.violations, self.statuses, self.calls = [], [], []
        self._seen = set(account.events())
        self._own = set()  # The resources that the runs have created.
        self._revocations = []  # The names of the actions that revoked something finished.
        self._source_hsms = 2  # The number of active HSMs that the other person has left in the source.
        self._has_second_operator = False
        self._is_finished = False  # True if a run has exited with status 0.

    def _new_events(self):
        events = {name: event for name, event in self.account.events().items() if name not in self._seen}
        self._seen.update(events)
        return list(events.values())

    def act(self, name):
        action = ACTIONS[name]
        records = "".join(path.read_text() for path in pathlib.Path(self.estate.path("move/state")).glob("finished-*"))
        try:
            action.act(self.account)
        except lab.CommandFailed as failure:
            raise ImpossibleAction(failure) from None
        if action.item and (self._is_finished or f" {action.item(self.account)} " in records):
            self._revocations.append(name)
        self._source_hsms = len(self.account.active_hsms(self.account.source))
        self._has_second_operator |= name == "second-operator"
        self._new_events()

    def run(self, action=None, position=0):
        """Runs the runbook, and judges the run. The action happens before the command at this position."""
        self.estate.write("calls", "")
        # With O_RDWR, a FIFO doesn't block when no shim is waiting, which can happen if a paused command times out.
        paused, resume = (os.open(self.estate.path(name), os.O_RDWR) for name in ("paused", "resume"))
        events = []
        with open(self.estate.path("output"), "ab") as output:
            process = subprocess.Popen(
                [*RUNBOOK, *self.account.options], cwd=self.estate.work, stdin=subprocess.DEVNULL, stdout=output,
                stderr=output,
                env=self.estate.environment({"PAUSE_AT": f"{position} {position + 1}" if action else ""}),
                start_new_session=True)
        try:
            if action and self._await_pause(process, paused):
                events += self._new_events()
                self.act(action)
                os.write(resume, f"{ACTIONS[action].order}\n".encode())
                is_paused = self._await_pause(process, paused)
                self.account.localhsm("fault clear")
                if is_paused:
                    os.write(resume, b"\n")
            self.statuses.append(process.wait(HANG_SECONDS))
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
            os.close(paused)
            os.close(resume)
        self.calls = self.estate.read("calls").decode().splitlines()
        self._judge(events + self._new_events(),
                    is_action_late=any(call.startswith("collect") for call in self.calls[:position]))

    @staticmethod
    def _await_pause(process, paused):
        """Returns false if the run ends instead."""
        for _ in range(HANG_SECONDS * 20):
            if select.select([paused], [], [], 0.05)[0]:
                return bool(os.read(paused, 1))
            if process.poll() is not None:
                return False
        raise TimeoutError("The run hangs.")

    def _judge(self, events, is_action_late):
        self._own.update(*(event.created for event in events))
        status, names = self.statuses[-1], sorted({event.name for event in events})
        if status not in (0, 1) or b"Internal error" in self.estate.read("output"):
            self.violations.append(f"The run crashed with status {status}.")
        if not self._has_second_operator:
            self._judge_changes(events)
            if self._is_finished and events:
                self.violations.append(f"The rerun of a finished migration sent {', '.join(names)}.")
            self.violations += [f"The run undid {name}." for name in self._revocations
                                if ACTIONS[name].is_undone(self.account)]
        if status == 0:
            self._is_finished = True
            self._judge_leftovers()
            verification = None if is_action_late else self.account.verify()
            if verification and verification.status != 0:
                self.violations.append(f"The run exited with status 0, but verification fails:\n{verification.stdout}")

    def _judge_changes(self, events):
        account = self.account
        allowed = {account.source, account.plan["destination"].get("cluster-id"), *self._own}
        self.violations += [f"{event.name} changed {target}, which belongs to someone else."
                            for event in events for target in event.targets - allowed]
        if len(account.active_hsms(account.source)) < min(2, self._source_hsms) and account.method != "in-place":
            self.violations.append("The run left the source with too few HSMs.")

    def _judge_leftovers(self):
        """Verification itself fails for a temporary key, and for a duplicate key in a cluster."""
        account, clusters = self.account, self.account.clusters()
        leftovers = self._own.intersection(account.active_hsms(account.source))
        if len(clusters) > 2:
            leftovers |= self._own & clusters.keys()
        kms_keys = account.kms_keys() if account.method == "kms" else []
        descriptions = collections.Counter(key["Description"] for key in kms_keys)
        leftovers |= self._own & {key["Arn"] for key in kms_keys if descriptions[key["Description"]] > 1}
        self.violations += [f"The run exited with status 0, but left {resource}." for resource in leftovers]


class InterferenceTest(lab.LabTest):
    accounts, baselines = {}, {}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.lab.cache_runbook_bytecode()

    def start_trial(self, method):
        if method not in self.accounts:
            self.accounts[method] = Account(self.lab, method)
        return Trial(self.accounts[method])

    def assertSound(self, trial):
        self.assertFalse(trial.violations, "\n".join([*trial.violations, trial.estate.read("output").decode()]))

    def run_baseline(self, method):
        trial = self.start_trial(method)
        trial.run()
        self.assertEqual(trial.statuses, [0], trial.estate.read("output").decode())
        self.baselines[method] = trial.calls
        return trial

    def test_finished_migrations_are_read_only(self):
        for method in METHODS:
            with self.subTest(method=method):
                trial = self.run_baseline(method)
                trial.run()
                for name, action in ACTIONS.items():
                    # With one HSM, the run would stop before it looks at the users and keys.
                    if action.item and re.search(action.methods, method) and name != "revoke-hsm":
                        trial.act(name)
                trial.run()
                self.assertSound(trial)
                self.assertEqual(trial.statuses, [0, 0, 1])

    def combinations(self, method):
        """Yields the name, action, position, and weight of each trial. Position 0 is between the run and the rerun."""
        if method not in self.baselines:
            self.run_baseline(method)
        calls = self.baselines[method]
        for position, call in enumerate(["(the rerun)", *calls]):
            earlier = calls[:position - 1] if position else calls
            # A race is most likely to matter around a change.
            weight = (100 if not position or re.match("cloudhsmv2|kms", call) and CHANGE.match(call) else
                      20 if CHANGE.match(call) else
                      10 if any(map(CHANGE.match, calls[max(position - 2, 0):position + 2])) else 1)
            for name, action in ACTIONS.items():
                if (re.search(action.methods, method) and re.search(action.after, "\n".join(earlier))
                        and re.search(action.at, call)):
                    yield f"{method} {name} before command {position}, {call}", name, position, weight

    def test_random_interference(self):
        chance, pattern = random.Random(lab.SEED), os.environ.get("LOCALHSM_TEST_TRIALS", "")
        remaining = int(os.environ.get("LOCALHSM_TEST_ROUNDS", "6"))
        candidates = [(chance.expovariate(weight), title, method, action, position) for method in METHODS
                      for title, action, position, weight in self.combinations(method) if re.search(pattern, title)]
        self.assertTrue(candidates)
        for _, title, method, action, position in sorted(candidates):
            trial = self.start_trial(method)
            try:
                if position:
                    trial.run(action, position)
                else:
                    trial.run()
                    trial.act(action)
                    trial.account.localhsm("fault clear")
            except ImpossibleAction:
                continue
            trial.run()
            print(f"{title}: exit statuses {trial.statuses}", *trial.violations, sep="\n    ", flush=True)
            with self.subTest(seed=lab.SEED, trial=title):
                self.assertSound(trial)
            remaining -= 1
            if not remaining:
                break


if __name__ == "__main__":
    lab.main()
