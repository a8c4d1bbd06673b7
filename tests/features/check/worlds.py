#!/usr/bin/env python3
"""Compares check with an oracle in generated clusters, to find false passes, false alarms, and harmful repairs.

Each generated cluster (a "world") has two to six problems from mishaps.py. The oracle (oracle.py) tests which
operations still work in it. check then examines the estate and its inventory, and a simulated operator runs the
suggested commands, singly and in several orders (people.py). A world that fails is reduced to the problems that cause
the failure.

usage: worlds.py [FIRST_SEED COUNT]

Without arguments, this runs some fixed seeds and the tests of the oracle itself. If LOCALHSM_TEST_ROUNDS is set, that
many seeds from LOCALHSM_TEST_SEED on replace the fixed ones.
"""

import collections
import copy
import os
import random
import shutil
import sys

import lab
import recipes
from checking import COLLECT, role_of
from mishaps import FAR_REGION, SOUND_WORLDS, draw, make_world
from oracle import MIXED, find_truth
from people import State, follow

# All but the first have failed once.
SEEDS = (1, 2019, 2022, 2087, 2203, 4076, 4094, 5114, 6001, 6172, 7305, 8022, 8066, 8254, 8337)
# Of the oracle, before a failure counts. Chance decides which HSM hears a login or signs, so what works on one HSM of
# three fails 41 times in a row once in 16 million.
RETRIES = 40
ORDERS = 3    # each begins with another command, which is so tried alone
ROUNDS = 8    # of checking and repairing, after which no command may be left

NO_CLIENT = {"no-hsm", "unreachable", "mtls-anchor", "mtls-client"}
# These say "may", so they are right as warnings. So is key-owner for a key that another user can still use.
DOUBTS = {"admin-password", "hsm-fault", "key-unusable", "key-owner", "key-store", "no-backup"}
# For each ability: the rules that report its loss for the whole cluster, and those that name its subject.
REPORTED_BY = {
    "service": (NO_CLIENT | {"admins-locked", "admin-password", "hsm-fault"}, {"quorum-unmet"}),
    "use": (NO_CLIENT | {"key-availability"}, {"key-owner", "key-unusable", "key-quorum-unmet"}),
    "kms": ({"key-store", "key-store-broken", "kms-key"}, set()),
    "restore": ({"no-backup"}, set()),
}


def subject_of(finding):
    return finding.get("key-reference", finding["subject"])


def owed(known):
    """What the owner of the cluster expects to be able to do."""
    return {("service", "user"), ("restore", "now"), ("restore", "next week"), *[("kms",)] * bool(known.store),
            *(("use", reference, key.owner) for reference, key in known.keys.items()
              if key.is_wanted and known.people[key.owner].is_wanted)}


def gone(known, truth):
    """The keys that only deleted or wiped HSMs had, or whose owners only those had. The cluster has no trace."""
    return {("use", reference, key.owner) for reference, key in known.keys.items() if known.has_deleted_hsms and
            False in (truth.seen.get(("user", key.owner)), truth.seen.get(("key", reference)))}


def reporting(report, ability):
    general, specific = REPORTED_BY[ability[0]]
    return {each["rule"] for each in report["findings"]
            if (each["severity"] == "critical" or each["rule"] in DOUBTS) and
            (each["rule"] in general or each["rule"] in specific and subject_of(each) == ability[1])}


def is_disclaimed(listed, own, ability):
    """Whether the check of the lists says that it lacks a list, or that no list shows what the estate does."""
    return (any(each["rule"] == "damaged-list" for each in listed["findings"]) or
            bool(reporting(own, ability) & {each.get("rule") for each in listed["limits"]}))


def is_refuted(finding, known, can):
    """Whether a critical finding says that something cannot be done that can."""
    rule, subject = finding["rule"], subject_of(finding)
    key, users = known.keys.get(subject), {each[2] for each in can if each[:2] == ("use", subject)}
    if "key-reference" in finding:
        return bool(key) and {"key-owner": bool(users), "key-unusable": key.owner in users,
                              "key-quorum-unmet": key.owner in users and ("change", subject) in can}[rule]
    if rule == "key-availability":
        return any(each[0] == "use" for each in can)
    return {"quorum-unmet": ("service", subject), "no-backup": ("restore", "now"), "key-store-broken": ("kms",),
            "kms-key": ("kms",)}.get(rule, ("service", "user")) in can


def wishes(known):
    """For each entry of Truth.seen, the value that the people have asked for last."""
    return {**{("user", name): person.is_wanted for name, person in known.people.items()},
            **{("quorum", service): value for service, value in known.quorum.items()},
            **{("key", reference): key.is_wanted for reference, key in known.keys.items()},
            **{("key", reference, what): value for reference, key in known.keys.items()
               for what, value in key.wanted.items() if what not in known.people or known.people[what].is_wanted}}


def harm(known, before, after):
    """What could be done and no longer can, and the wishes that were undone."""
    def matters(ability):
        if ability[0] in ("use", "change", "list"):
            key = known.keys[ability[1]]
            return key.is_wanted and known.people[key.owner].is_wanted and ability[2:] in ((), (key.owner,))
        return ability[0] not in ("newest password", "export") or known.people[ability[1]].is_wanted

    undone = {(*what, "undone") for what, wanted in wishes(known).items() if what in before.seen and what in after.seen
              and after.seen[what] not in (wanted, MIXED, before.seen[what])}
    return set(filter(matters, before.can - after.can)) | undone


class Trial:
    """One world and its faults. ignore is a line for an ignore file, which makes check blind."""

    def __init__(self, made, name, mishaps, ignore=""):
        self.world = make_world(made, name, mishaps)
        self.estate, self.known = self.world.estate, self.world.known
        self.faults, self.counts = [], collections.Counter()
        self.estate.write("ignore", ignore)

    def check(self, *words):
        return self.estate.run("localhsm", "check", "--ignore", "ignore", *words).data

    def check_lists(self):
        estate, people = self.estate, self.known.people
        shutil.rmtree(estate.path("lists"), ignore_errors=True)
        os.makedirs(estate.path("signing"), exist_ok=True)
        for name in (name for name, person in people.items() if person.has_had_mfa):
            shutil.copy(f"{recipes.KEYS}/{people[name].keys[0]}.key", estate.path("signing", f"{name}.pem"))
        estate.write("people", "".join(f"{role_of(name)} {name}:{person.passwords[0]}\n" for name, person in
                                       people.items() if person.is_wanted and role_of(name) != "admin"))
        estate.run("sh", COLLECT, "--credentials", "people", "--signing-keys", "signing", "--region", "us-east-1",
                   "--region", FAR_REGION, "lists", env={"XDG_STATE_HOME": estate.path("state")})
        return self.check("--lists", "lists")

    def truth(self, state, expected, with_backups=True):
        """What has worked once can be done, so the oracle tries again while expected abilities are missing."""
        truth = find_truth(state, self.known, with_backups)
        for _ in range(RETRIES):
            if not expected(truth):
                break
            truth.can |= find_truth(state, self.known, False).can
        return truth

    def judge(self, state, where, with_lists):
        state.restore()
        own = self.check()
        listed = self.check_lists() if with_lists else None

        def missed(truth):
            lost = owed(self.known) - truth.can - gone(self.known, truth)
            return ([(where, ability) for ability in lost if not reporting(own, ability)] +
                    [("lists", ability) for ability in lost if listed and not reporting(listed, ability) and
                     not is_disclaimed(listed, own, ability)])

        truth = self.truth(state, missed)
        self.faults += [("false pass", *each) for each in missed(truth)]
        for place, report in ((where, own), ("lists", listed))[:1 + with_lists]:
            self.faults += [("false alarm", place, each["rule"], each["message"]) for each in report["findings"]
                            if each["severity"] == "critical" and is_refuted(each, self.known, truth.can)]
        return truth, own, listed

    def paste(self, finding, where):
        self.counts["commands"] += 1
        if not follow(self.estate, self.known, finding):
            self.faults.append(("failing repair", where, finding["rule"], finding["command"]))
        if finding["rule"] == "no-quorum":
            self.known.quorum.pop("user", None)
            self.known.quorum.pop("quorum", None)

    def weigh(self, before, done, where):
        """Compares what can be done now with the truth before those commands."""
        state, with_backups = State(self.estate), any("cloudhsmv2" in each["command"] for each in done)
        before = copy.copy(before)
        before.can = {each for each in before.can if with_backups or each[0] != "restore"}
        after = self.truth(state, lambda truth: harm(self.known, before, truth), with_backups)
        if lost := harm(self.known, before, after):
            self.faults.append(("harmful repair", where, sorted(lost), [each["command"] for each in done]))

    def repair(self, state, truth, repairs, where, orders):
        """The estate is then as the last order has left it."""
        known = self.known
        for number, first in enumerate(random.Random(len(repairs)).sample(repairs, min(orders, len(repairs)))):
            state.restore()
            self.known = copy.deepcopy(known)
            rest = [each for each in repairs if each is not first][::-1 if number % 2 else 1]
            self.paste(first, where)
            self.weigh(truth, [first], where)
            for finding in rest:
                self.paste(finding, where)
            if rest:
                self.weigh(truth, [first, *rest], where)

    def repair_to_the_end(self, truth, last):
        """A command keeps its promise if the next check does not offer it for the same finding again."""
        done = []
        for _ in range(ROUNDS):
            repairs = commands_of(self.check())
            self.faults += [("broken promise", each["rule"], each["command"]) for each in repairs
                            if any(each["message"] == earlier["message"] and each["command"] == earlier["command"] and
                                   each["subject"] == earlier["subject"] for earlier in last)]
            if not repairs or self.faults:
                break
            for finding in repairs:
                self.paste(finding, "later")
            done, last = done + repairs, repairs
        else:
            self.faults.append(("endless repairs", [each["command"] for each in last]))
        if done:
            self.weigh(truth, done, "later")
        return self.judge(State(self.estate), "after the repairs", False)[0]

    def run(self):
        state, known = State(self.estate), self.known
        truth, own, listed = self.judge(state, "estate", True)
        self.counts.update({"worlds": 1, "broken": int(bool(owed(known) - truth.can)),
                            **{f"rule {each['rule']}": 1 for each in own["findings"]}})
        self.counts["broken beyond the lists"] += any(not reporting(listed, each) for each in owed(known) - truth.can)
        self.repair(state, truth, commands_of(listed), "lists", 1)
        self.known = known
        if repairs := commands_of(own):
            self.repair(state, truth, repairs, "estate", ORDERS)
            end = self.repair_to_the_end(truth, repairs)
            self.counts["made whole"] += bool(owed(known) - truth.can) and owed(known) <= end.can
        return self


def commands_of(report):
    """One finding for each command."""
    return list({each["command"]: each for each in report["findings"] if "command" in each}.values())


def shrink(made, name, mishaps, trial, ignore=""):
    """Leaves out each mishap without which the same kind of fault still occurs."""
    for mishap in list(mishaps):
        fewer = [each for each in mishaps if each is not mishap]
        smaller = Trial(made, name, fewer, ignore).run()
        if trial.faults[0][0] in (fault[0] for fault in smaller.faults):
            mishaps, trial = fewer, smaller
    return mishaps, trial


def tell(seed, name, trial):
    return "\n".join((f"Seed {seed}, in the world '{name}':", *(f"  {line}" for line in trial.world.story),
                      *(f"! {' | '.join(map(str, fault))}" for fault in trial.faults)))


def try_seeds(made, seeds):
    """Prints the story of each world that fails, and returns the counts."""
    counts = collections.Counter()
    for seed in seeds:
        name, mishaps = draw(seed)
        trial = Trial(made, name, mishaps).run()
        counts.update(trial.counts)
        counts.update({fault[0] for fault in trial.faults}, failed=bool(trial.faults))
        if trial.faults:
            print(tell(seed, name, shrink(made, name, mishaps, trial)[1]), flush=True)
    print(*(f"{count} {what}" for what, count in sorted(counts.items())), sep=", ")
    return counts


class Worlds(lab.LabTest):
    def test_sound_worlds_can_do_everything(self):
        for name in SOUND_WORLDS:
            trial = Trial(self.lab, name, [])
            truth, own, _ = trial.judge(State(trial.estate), "estate", False)
            self.assertEqual((owed(trial.known) - truth.can, own["counts"]["critical"]), (set(), 0), name)
            self.assertIn(("export", "alice", "for-escrow"), truth.can)

    def test_a_repair_that_breaks_an_export_counts_as_harm(self):
        trial = Trial(self.lab, "pair", [])
        before = find_truth(State(trial.estate), trial.known, False)
        finding = {"rule": "extractable-key", "run-as": "alice", "command": "cloudhsm-cli key set-attribute "
                   "--filter attr.label=for-escrow --name wrap-with-trusted --value true"}
        trial.paste(finding, "estate")
        after = find_truth(State(trial.estate), trial.known, False)
        self.assertEqual(harm(trial.known, before, after), {("export", "alice", "for-escrow")})

    def test_seeds(self):
        rounds = int(os.environ.get("LOCALHSM_TEST_ROUNDS", "0"))
        counts = try_seeds(self.lab, range(lab.SEED, lab.SEED + rounds) if rounds else SEEDS)
        self.assertEqual(counts["failed"], 0)
        self.assertGreater(min(counts["broken"], counts["made whole"]), 0)

    def test_a_check_without_a_rule_fails_and_the_world_is_shrunk(self):
        mishaps, ignore = [("keep_briefly", 0), ("lock_admin", 0)], "admins-locked * to blind the check"
        trial = Trial(self.lab, "solo", mishaps, ignore).run()
        self.assertIn(("false pass", "estate", ("service", "user")), trial.faults)
        self.assertEqual(shrink(self.lab, "solo", mishaps, trial, ignore)[0], mishaps[1:])


if __name__ == "__main__":
    if not "".join(sys.argv[1:2]).isdigit():
        lab.main()
    with lab.Lab() as laboratory:
        start = int(sys.argv[1])
        sys.exit(bool(try_seeds(laboratory, range(start, start + int(sys.argv[2])))["failed"]))
